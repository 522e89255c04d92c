# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: large-objects
description: Objects near etcd's request size limit, mixed with small writes that must not be delayed by them
leavesOut: lists and watches of the large objects

warmup: 3s # assumed

phases:
  - { name: mix, kind: hold, duration: 20s } # assumed

objects:
  large:
    resource: customresources
    count: 20 # assumed: few, so that the database does not reach its quota
    preload: 20 # all are preloaded
    size: { p50: 300KiB, p99: 1000KiB, max: 1MiB } # assumed; Kubernetes rejects ConfigMaps and Secrets over 1 MiB, and etcd rejects requests over 1.5 MiB
    entropy: 0.5 # assumed: base64 and compressed parts
  small:
    resource: leases/kube-node-lease
    count: 100 # assumed
    preload: 100 # all are preloaded
    size: 498B # recorded from kube-apiserver 1.34.4 with kwok nodes; Leases from real kubelets can reach 870 B
    entropy: 0.2 # assumed

sources:
  - name: large-writes
    model: update
    object: large
    pick: uniform
    arrivals: { kind: poisson, rate: 4/s } # assumed: about 1.3 MB/s
  - name: large-reads
    model: get
    object: large
    arrivals: { kind: poisson, rate: 10/s } # assumed
  - name: heartbeats
    model: update
    object: small
    arrivals: { kind: constant, rate: 50/s } # assumed: 500 nodes every 10 s

thresholds:
  - metric: operations.update leases/kube-node-lease.responseMs.p99
    comparison: <
    value: 150
    unit: ms
    source: etcd's published Prometheus alerts, etcdGRPCRequestsSlow - p99 above 150 ms; small writes must not wait for large ones
  - { metric: total.errors, comparison: '=', value: 0, source: assumed - a healthy cluster answers every request }
