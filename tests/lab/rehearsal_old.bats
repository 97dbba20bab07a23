#!/usr/bin/env bats
# A rehearsal with kubeadm 1.32, whose kubelet.conf names production's endpoint.

load reference
load rehearsal

export LAB_KUBEADM=1.32.3

@test "a copy of kubeadm 1.32 has no contact with production" {
	long "another cluster"
	keeps_an_isolated_copy
}
