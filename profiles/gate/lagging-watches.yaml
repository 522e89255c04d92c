# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: lagging-watches
description: writes with slow watchers

phases:
  - { name: load, kind: hold, duration: 800ms } # assumed: etcd syncs slow watchers every 100 ms

objects:
  # Builds up history. Assumed: as much as a short run allows, but fewer than the 5,000 raft entries that etcd 3.6 keeps in memory.
  configmap: { resource: configmaps, namespaces: 10, count: 1200, preload: 1200, size: 40KiB }
  pod: { resource: pods, namespaces: 10, count: 100, preload: 100, size: 10KiB } # same size as in steady-state

sources:
  - { name: updates, model: update, object: pod, arrivals: { kind: constant, rate: 300/s } } # assumed: more than etcd buffers for a watch
  # Go's heap grows to twice its live size only if there is garbage. Assumed: these lists create enough in a short run.
  - { name: lists, model: list, object: pod, page: 500, arrivals: { kind: constant, rate: 150/s } }

watches:
  # For each of these watchers, etcd reads the history of all keys while holding the write lock: etcd-io/etcd#22264, #21355.
  - { name: late, object: pod, count: 2, behind: 1300 } # assumed
  - { name: slow, object: pod, count: 1, readEvery: 50ms } # assumed
