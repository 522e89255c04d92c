# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: compaction
description: request latency during compaction

warmup: 100ms # assumed: long enough to open the connections

phases:
  - { name: load, kind: hold, duration: 2min } # upper bound: the gate stops when the compaction finishes

objects:
  lease: { resource: leases/kube-node-lease, count: 500, preload: 500, size: 498B } # same size as in steady-state

sources:
  - { name: heartbeats, model: update, object: lease, arrivals: { kind: constant, rate: 500/s } } # heartbeat rate of 5,000 nodes
  - { name: gets, model: get, object: lease, arrivals: { kind: constant, rate: 301/s } } # assumed

actions:
  - { at: 0s, do: compact } # right after the warm-up
