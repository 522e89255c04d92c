# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: many-writers
description: writes at the highest rate

phases:
  - { name: load, kind: hold, duration: 1s } # the longest, because CPU time per write has the smallest effect

objects:
  lease: { resource: leases, count: 100, size: 256B } # assumed: small, so that the disk is not the limit

sources:
  - name: clients
    model: mixed
    object: lease
    reads: 0 # only writes
    arrivals: { kind: closed, clients: 100 } # a member that waits for requests uses CPU time for waiting, too
