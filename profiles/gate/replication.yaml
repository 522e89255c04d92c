# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: replication
description: max write throughput and peer traffic of a 3-member cluster

phases:
  - { name: load, kind: hold, duration: 600ms } # assumed: over a thousand writes, which is enough for thresholds of 20%

objects:
  lease: { resource: leases, count: 100, size: 256B } # same size as in gate/many-writers

sources:
  - name: clients
    model: mixed
    object: lease
    reads: 0 # writes only
    arrivals: { kind: closed, clients: 100 } # keeps several Raft appends in flight, as in etcd-io/etcd#22483
