# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: quota-fill
description: Fills the database until etcd rejects writes (NOSPACE), then compacts, defragments and disarms the alarm
leavesOut: client retries of rejected writes

memberFlags:
  - --quota-backend-bytes=67108864 # 64 MiB: small enough to fill within seconds (etcd's default is 2 GiB)

phases:
  - { name: fill, kind: hold, duration: 15s } # assumed: at about 12 MB/s, 64 MiB fills up in six seconds
  - { name: recovered, kind: hold, duration: 10s, level: 0.05 } # assumed: writes must succeed again, but not fill the database again

objects:
  filler:
    resource: configmaps
    count: 64 # few keys, because their history fills the database and compaction can free it
    preload: 64 # all are preloaded
    size: 64KiB # assumed
    entropy: 0.35 # assumed

sources:
  - name: writes
    model: update
    object: filler
    arrivals: { kind: constant, rate: 200/s } # assumed: about 12 MB/s

actions:
  - { at: 14s, do: recover-space } # same steps as the runbook: compact, defragment each member, disarm the alarm

thresholds:
  - metric: operations.update configmaps.errors
    comparison: '>'
    value: 0
    source: a cluster over its quota must refuse writes
  # This profile expects rejected writes, so it overrides the default thresholds for failed requests.
  - {
      metric: total.completedShare,
      comparison: '>',
      value: 0,
      source: writes succeed before the quota is reached and after the recovery,
    }
  - { metric: total.errorShare, comparison: '<', value: 1, source: as above }
