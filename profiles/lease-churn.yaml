# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: lease-churn
description: Grants, attaches, renews and revokes leases, as locks and service registries do
leavesOut: leases that expire because their holder is gone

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
