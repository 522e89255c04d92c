# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: rolling-restart
description: Restarts one member at a time under load, as in an upgrade. No acknowledged write may be lost
leavesOut: version changes, and clients relisting after they reconnect

warmup: 3s # assumed

phases:
  - { name: load, kind: hold, duration: 30s } # assumed

objects:
  item:
    resource: configmaps
    namespaces: 20 # assumed
    count: 500 # assumed
    preload: 500 # all are preloaded
    size: 2KiB # assumed
    entropy: 0.35 # assumed

sources:
  - name: writes
    model: apply # reads the current revision first, which is needed after a write with an unknown outcome
    object: item
    arrivals: { kind: poisson, rate: 50/s } # assumed

watches:
  - { name: cache, object: item, count: 2 } # assumed: two apiservers, which resume their watches

actions:
  - { at: 5s, do: restart-members, for: 2s } # assumed: the time to replace a binary
