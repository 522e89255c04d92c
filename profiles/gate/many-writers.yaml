# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: many-writers
description: max write throughput

phases:
  - { name: load, kind: hold, duration: 1s } # longer than other scenarios, because CPU time per write has a tight threshold

objects:
  lease: { resource: leases, count: 100, size: 256B } # assumed: small, so that the disk is not the bottleneck

sources:
  - name: clients
    model: mixed
    object: lease
    reads: 0 # writes only
    arrivals: { kind: closed, clients: 100 } # saturates the member, because idle waiting also uses CPU time
