# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: many-readers
description: reads of 1,000 clients

phases:
  - { name: load, kind: hold, duration: 300ms } # assumed: several reads of each client

objects:
  lease: { resource: leases, count: 100, preload: 100, size: 256B } # the size of etcd-io/etcd#11783

sources:
  - name: clients
    model: mixed
    object: lease
    reads: 0.9 # assumed: a read costs more while there are writes that are not committed
    arrivals: { kind: closed, clients: 1000 } # as in etcd-io/etcd#11783
