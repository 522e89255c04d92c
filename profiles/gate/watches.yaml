# yaml-language-server: $schema=../profile.schema.json
schemaVersion: 1
name: watches
description: writes, deletes, watch delivery, lease grants and renewals

phases:
  - { name: load, kind: hold, duration: 1s } # assumed: enough samples for a median per request type

objects:
  pod: { resource: pods, namespaces: 10, count: 100, preload: 100, size: 2300B } # assumed: a small pod
  job: { resource: jobs, namespaces: 10, count: 50, preload: 50, size: 2415B } # same size as in ci-200-jobs
  event: { resource: events, namespaces: 10, size: 547B } # median recorded from kube-apiserver 1.34.4
  lock: { resource: locks, size: 62B } # size of a masterlease

# The rates have no common divisor, so that requests rarely coincide. Twice these rates queue up on a busy host, which adds noise.
sources:
  - { name: updates, model: update, object: pod, arrivals: { kind: constant, rate: 73/s } } # assumed
  - { name: deletes, model: replace, object: job, arrivals: { kind: constant, rate: 29/s } } # assumed
  - name: events
    model: create
    object: event
    lease: { ttl: 1h, reuseFor: 60s, reuseObjects: 1000 } # kube-apiserver's defaults
    arrivals: { kind: constant, rate: 53/s } # assumed
  - name: locks
    model: lease
    object: lock
    ttl: 15s # TTL of a masterlease
    keepAlives: 5 # assumed
    keepAliveEvery: 0ms # no delay, so that all renewals fit into one 100 ms turn
    arrivals: { kind: constant, rate: 23/s } # assumed

watches:
  - { name: caches, object: pod, count: 10, progressEvery: 100ms } # assumed: enough that delivery costs more than the write
  - { name: single, object: pod, count: 100, scope: one, cached: false } # one per pod
