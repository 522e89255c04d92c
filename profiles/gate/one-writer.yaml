# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: one-writer
description: single-client writes

phases:
  - { name: load, kind: hold, duration: 700ms } # assumed: hundreds of writes on a fast disk

objects:
  pod: { resource: pods, namespaces: 10, count: 100, preload: 100, size: 2300B } # assumed: a small pod

sources:
  - name: client
    model: apply
    object: pod
    arrivals: { kind: closed, clients: 1 } # writes never share an fsync, so per-write counts do not depend on the disk
