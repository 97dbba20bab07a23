# shellcheck shell=bash
# bats runs this before the test files of this directory.

setup_suite() {
	export LIFEBOAT_HOST_ROOT=off   # never discover an etcd of this machine
	export LIFEBOAT_PROFILE=off     # never read or write the profiles of this user
}
