apiVersion: v2
name: lifeboat
description: Verified etcd backups with point-in-time recovery
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.21.0-0"
keywords: [etcd, backup, disaster-recovery]
