schemaVersion: 1
name: lease-renewals
description: 60,000 leases that are renewed every 3 s
phases:
  - { name: usual, kind: hold, duration: 30s }
objects:
  lock: { resource: locks, size: 100B }
sources:
  - name: agents
    model: lease
    object: lock
    ttl: 10s
    keepAlives: 400
    keepAliveEvery: 3s
    arrivals: { kind: poisson, rate: 50/s }
