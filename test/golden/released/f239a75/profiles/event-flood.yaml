# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: event-flood
description: Crash-looping pods write events faster than they expire. Up to 1,000 events share a lease
leavesOut: status updates from the crashing pods

parameters:
  events-per-second:
    default: 500/s # assumed
    description: Event write rate in the flood phase. The surge phase doubles it

warmup: 3s # assumed: connections open and the first lease is granted; not measured

phases:
  - { name: rise, kind: ramp, duration: 5s, from: 0.1, to: 1 } # assumed: the back-off spreads the first restarts
  - { name: flood, kind: hold, duration: 20s } # assumed: long enough for about 10,000 samples
  - { name: surge, kind: burst, duration: 3s, level: 2 } # assumed: a node also fails
  - { name: recovery, kind: hold, duration: 5s, level: 0.2 } # assumed: shows how fast the cluster recovers

objects:
  event:
    resource: events
    namespaces: 20 # assumed
    size: { p50: 547B, p99: 4KiB, max: 76KiB } # median recorded from kube-apiserver 1.34.4; a 76 KB event was seen in production
    entropy: 0.3 # assumed: messages repeat, names and UIDs do not

sources:
  - name: events
    model: create
    object: event
    arrivals: { kind: bursts, rate: $events-per-second, burst: 4 } # 15,000 pods caused over 60,000 events: about four per pod, close together
    repeats: 0.25 # assumed: kubelets update the count of an earlier event; recorded: a Get and a Txn
    lease:
      ttl: 1h # apiserver's --event-ttl
      reuseFor: 60s # apiserver shares one lease for at most 60 s
      reuseObjects: 1000 # and at most 1,000 objects
  - name: event-list
    model: list
    object: event
    page: 500 # kubectl get events pages by 500; recorded: apiserver passes these pages on to etcd
    pace: steady
    arrivals: { kind: constant, rate: 6/min } # assumed: users run kubectl get events
  - name: event-count
    model: count
    object: event
    pace: steady
    arrivals: { kind: constant, rate: 1/min } # recorded from kube-apiserver 1.34.4: it counts only events, once a minute
  - name: health
    model: health
    pace: steady
    arrivals: { kind: constant, rate: 2/s } # recorded from kube-apiserver 1.34.4: two Ranges (etcd, etcd-readiness) per readiness probe, one probe per second

watches:
  - name: exporters
    object: event
    cached: false # recorded from kube-apiserver 1.34.4
    count: 3 # assumed: event exporters and one kubectl user; events are not cached, so each watch goes to etcd

thresholds:
  - metric: total.responseMs.p99
    comparison: <
    value: 150
    unit: ms
    source: etcd's published Prometheus alerts, etcdGRPCRequestsSlow - p99 above 150 ms
  - { metric: total.errors, comparison: '=', value: 0, source: assumed - a healthy cluster answers every request }
