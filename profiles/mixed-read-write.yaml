# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: mixed-read-write
description: Plain gets and puts of single keys, like etcd's benchmark tool; --set changes the rate, clients, share of reads, keys and value size
leavesOut: transactions, lists and watches, which Kubernetes uses

parameters:
  rate:
    description: Requests per second of all clients together. Without it, each client sends as fast as it is answered
  clients:
    default: 100 # assumed: etcd's performance page uses 100 and 1,000 clients
    description: Concurrent clients, each with one request in flight
  reads:
    default: 0.75 # assumed: Kubernetes reads more than it writes; etcd's mixed benchmark tries many ratios
    description: Share of the requests that are reads, such as 90%. With 0, all are puts
  keys:
    default: 10000 # assumed
    description: Number of keys. They are written before the run, so that every read finds one
  value-size:
    default: 256B # as in the examples of etcd's benchmark tool
    description: Size of each value

warmup: 3s # assumed: connections open and caches fill; not measured

phases:
  - { name: mix, kind: hold, duration: 30s } # assumed

objects:
  key:
    resource: mixed
    count: $keys
    preload: $keys
    size: $value-size
    entropy: 1 # assumed: random bytes, as in etcd's benchmark tool

sources:
  - name: mix
    model: mixed
    object: key
    reads: $reads
    arrivals: { kind: closed, clients: $clients, rate: $rate }

thresholds:
  - { metric: total.errors, comparison: '=', value: 0, source: assumed - a healthy cluster answers every request }
