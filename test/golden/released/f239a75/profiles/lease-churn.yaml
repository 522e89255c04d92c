# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: lease-churn
description: Grants, attaches, renews and revokes leases, as locks and service registries do. Use --set for standing leases
leavesOut: leases that expire because their holder is gone

parameters: # setting any parameter switches to the workload under whenSet, at the end of this file
  leases:
    default: 10000 # assumed: a large service registry
    description: Standing leases, each with one key. They are granted before the load starts
  ttl:
    default: 15s # same as the default workload
    description: TTL of the standing leases. Each is renewed after a third of it, as etcd's client does

warmup: 3s # assumed

phases:
  - { name: churn, kind: hold, duration: 20s } # assumed
  - { name: expire, kind: pause, duration: 5s } # the last leases are revoked

objects:
  holder:
    resource: holders
    size: 128B # assumed: an address and a term
    entropy: 0.5 # assumed

sources:
  - name: leases
    model: lease
    object: holder
    ttl: 15s # kube-apiserver masterleases have a 15 s TTL
    keepAlives: 3 # assumed
    keepAliveEvery: 1s # assumed: more often than etcd's client (a third of the TTL), so that a short run has enough samples
    arrivals: { kind: poisson, rate: 100/s } # assumed

thresholds:
  - { metric: total.errors, comparison: '=', value: 0, source: assumed - a healthy cluster answers every request }

whenSet:
  description: Renews standing leases, as a service registry does, while locks are taken and released
  phases:
    - { name: renew, kind: hold, duration: 20s } # assumed: longer than the default TTL
  objects:
    instance:
      resource: instances
      size: 128B # assumed: an address and a few labels
      entropy: 0.5 # assumed
  sources:
    - { name: registry, model: standing-leases, object: instance, leases: $leases, ttl: $ttl }
    - name: leases
      model: lease
      object: holder
      ttl: 15s # same as the default workload
      keepAlives: 0 # assumed: a lock is released at once, so that all renewals are those of the standing leases
      keepAliveEvery: 1s # same as the default workload
      arrivals: { kind: poisson, rate: 100/s } # same as the default workload
