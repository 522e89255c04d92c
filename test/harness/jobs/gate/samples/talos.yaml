version: v1alpha1
machine:
  type: controlplane
  token: s3cret # unchecked
  install:
    disk: /dev/nvme0n1
cluster:
  clusterName: a # unchecked
  scheduler:
    image: kube-scheduler:v1.35.1 # outside
  apiServer:
    extraArgs:
      etcd-compaction-interval: 5m
      oidc-client-id: s3cret # outside
  etcd:
    image: registry.k8s.io/etcd:v3.6.16
    extraArgs:
      max-wals: 3
---
kind: VolumeConfig
name: EPHEMERAL
provisioning:
  maxSize: 40GiB
