# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: check-perf-m
description: Same workload and thresholds as etcdctl check perf --load=m, with percentiles and incompressible values
leavesOut: reads, transactions and watches, which Kubernetes uses

phases:
  - { name: check, kind: hold, duration: 60s } # etcdctl check perf runs for 60 s

objects:
  key:
    resource: check-perf
    size: 1024B # etcdctl check perf writes values of 1,024 bytes
    entropy: 1 # random bytes; etcdctl writes zeros, which compress to almost nothing

sources:
  - name: writes
    model: mixed
    object: key
    reads: 0 # writes only
    keyBytes: 256 # etcdctl check perf writes keys of 256 bytes
    pick: sequential # a new key each time
    arrivals: { kind: closed, clients: 200, rate: 1000/s } # 200 clients share a limit of 1000 writes/s

thresholds:
  - { metric: total.errors, comparison: '=', value: 0, source: etcdctl check perf - any error fails }
  - { metric: total.ratePerS, comparison: '>', value: 900, unit: /s, source: etcdctl check perf - over 0.9 of 1000/s }
  - {
      metric: total.serviceMs.max,
      comparison: <=,
      value: 500,
      unit: ms,
      source: etcdctl check perf - slowest request at most 0.5 s,
    }
  - {
      metric: total.serviceMs.stdDev,
      comparison: <=,
      value: 100,
      unit: ms,
      source: etcdctl check perf - standard deviation at most 0.1 s,
    }
