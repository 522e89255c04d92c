# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: watch-fanout
description: Many clients watch a whole resource type or a single key. Each write fans out to all matching watches
leavesOut: the initial list that each watcher sends

warmup: 3s # assumed

phases:
  - { name: fan-out, kind: hold, duration: 20s } # assumed

objects:
  config:
    resource: configmaps
    namespaces: 20 # assumed
    count: 200 # assumed
    preload: 200 # all are preloaded
    size: 2277B # recorded from kube-apiserver 1.34.4, a ConfigMap with 2 KiB of text
    entropy: 0.35 # assumed

sources:
  - name: writes
    model: update
    object: config
    pick: uniform
    arrivals: { kind: poisson, rate: 20/s } # assumed: 2,000 events/s with 100 watches

watches:
  - { name: everything, object: config, cached: false, count: 100 } # assumed: clients that watch etcd directly, or resources that apiserver does not cache
  - { name: single, object: config, cached: false, count: 200, scope: one } # a kubelet watches each ConfigMap that its pods mount; kube-apiserver 1.34.4 serves these from its cache (recorded), so this models a cluster without that cache

thresholds:
  - { metric: total.errors, comparison: '=', value: 0, source: assumed - a healthy cluster answers every request }
