# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: defrag-under-load
description: Defragments one member at a time under load. A blocking defragmentation delays the member's requests until it ends
leavesOut: client failover to another member during defragmentation

warmup: 3s # assumed

phases:
  - { name: load, kind: hold, duration: 25s } # assumed

objects:
  item:
    resource: configmaps
    namespaces: 20 # assumed
    count: 4000 # assumed: 32 MB, so that a defragmentation takes long enough to measure
    preload: 4000 # all are preloaded
    size: 8KiB # assumed
    entropy: 0.35 # assumed

sources:
  - name: writes
    model: update
    object: item
    pick: uniform
    arrivals: { kind: poisson, rate: 50/s } # assumed
  - name: reads
    model: get
    object: item
    arrivals: { kind: poisson, rate: 50/s } # assumed

actions:
  - { at: 10s, do: defragment } # assumed

thresholds:
  - {
      metric: total.errors,
      comparison: '=',
      value: 0,
      source: assumed - requests wait during a defragmentation but do not fail,
    }
