# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: many-readers
description: reads from 1,000 concurrent clients

phases:
  - { name: load, kind: hold, duration: 300ms } # assumed: several reads per client

objects:
  lease: { resource: leases, count: 100, preload: 100, size: 256B } # same size as in etcd-io/etcd#11783

sources:
  - name: clients
    model: mixed
    object: lease
    reads: 0.9 # assumed: reads cost more while writes are uncommitted
    arrivals: { kind: closed, clients: 1000 } # as in etcd-io/etcd#11783
