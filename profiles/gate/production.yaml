# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: production
description: latency of a 3-member cluster with simulated delays

phases:
  - { name: load, kind: hold, duration: 400ms } # assumed: dozens of requests, which is enough for a median

# The resources differ only so that each source has its own request type.
objects:
  pod: { resource: pods, count: 10, preload: 10, size: 2300B } # assumed: a small pod
  node: { resource: nodes, count: 10, preload: 10, size: 2300B } # assumed: the same size as the pods
  lease: { resource: leases, count: 20, preload: 20, size: 256B } # same size as in gate/many-writers

# The gate runs these sources one at a time. It sends the first to the leader, and the others to one follower.
sources:
  - { name: leader-writes, model: apply, object: pod, arrivals: { kind: closed, clients: 1 } } # never queues
  - { name: follower-writes, model: apply, object: node, arrivals: { kind: closed, clients: 1 } } # never queues
  - { name: follower-reads, model: get, object: pod, arrivals: { kind: closed, clients: 1 } } # never queues
  - name: concurrent-clients
    model: mixed
    object: lease
    reads: 0.25 # assumed: enough for a median of the reads that wait behind writes
    arrivals: { kind: closed, clients: 16 } # assumed: needs batching and pipelining, but does not saturate two CPUs
