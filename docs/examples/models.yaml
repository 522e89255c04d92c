# One source of every model. See docs/reference/profiles.md#models.
schemaVersion: 1
name: models
description: One source of every model
phases:
  - { name: usual, kind: hold, duration: 45s }
# prettier-ignore
objects:
  pod: { resource: pods, count: 1000, preload: 1000, size: 10KiB }
  event: { resource: events, size: 1KiB }
  job: { resource: jobs, size: 3KiB }
  worker: { resource: workers, size: 10KiB }
  runner: { resource: runners, size: 10KiB }
  replica: { resource: replicas, size: 10KiB }
  deploy: { resource: deployments, size: 5KiB }
  set: { resource: replicasets, size: 5KiB }
  instance: { resource: instances, size: 128B }
# prettier-ignore
sources:
  - { name: updates, model: update, object: pod, arrivals: { kind: poisson, rate: 200/s } }
  - { name: kubectl, model: apply, object: pod, unchanged: 50%, arrivals: &usual { kind: poisson, rate: 5/s } }
  - { name: events, model: create, object: event, lease: &hour { ttl: 1h, reuseFor: 60s, reuseObjects: 1000 }, arrivals: *usual }
  - { name: churn, model: replace, object: pod, arrivals: *usual }
  - { name: reads, model: get, object: pod, arrivals: *usual }
  - { name: pages, model: list, object: pod, page: 500, arrivals: &rare { kind: constant, rate: 6/min } }
  - { name: keys, model: list-keys, object: pod, arrivals: *rare }
  - { name: cached, model: cached-list, object: pod, arrivals: *usual }
  - { name: counts, model: count, object: pod, arrivals: *rare }
  - { name: watchers, model: watch, object: pod, arrivals: *usual }
  - { name: tool, model: mixed, object: pod, reads: 80%, arrivals: *usual }
  - { name: writes, model: put, object: pod, arrivals: *usual }
  - { name: cleanup, model: delete, object: pod, arrivals: *usual }
  - { name: locks, model: lease, object: job, ttl: 15s, keepAlives: 2, keepAliveEvery: 5s, arrivals: *usual }
  - { name: registry, model: standing-leases, object: instance, leases: 100, ttl: 15s }
  - { name: masters, model: masterlease, object: pod, arrivals: *rare }
  - { name: compactor, model: compact, arrivals: *rare }
  - { name: size, model: status, arrivals: *rare }
  - { name: checks, model: health, arrivals: *rare }
  - { name: pods, model: pod, object: worker, statusWrites: 4, events: 0, bindAfter: 100ms, statusEvery: 1s, runFor: 5s, arrivals: *usual }
  - { name: ci, model: jobs, object: runner, ownerObject: job, eventObject: event, eventLease: *hour, jobs: 20, jobDuration: 20s, bindAfter: 100ms, statusEvery: 1s }
  - { name: release, model: rollout, object: deploy, replicaSetObject: set, podObject: replica, eventObject: event, eventLease: *hour, deployments: 20, replicas: 3, change: new, podStart: 2s }
