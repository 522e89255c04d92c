# yaml-language-server: $schema=./profile.schema.json
schemaVersion: 1
name: mixed-read-write
description: Single-key gets and puts, like etcd's benchmark tool. Use --set for clients, rate, reads, sizes and watchers
leavesOut: transactions, lists and (without --set watchers) watches, which Kubernetes uses

parameters:
  rate:
    description: Total requests/s across all clients. By default, each client sends its next request as soon as it gets a response
  clients:
    default: 100 # assumed: between the 1 and 1,000 clients of etcd's performance page
    description: Concurrent clients, each with one request in flight
  reads:
    default: 0.75 # assumed: Kubernetes reads more than it writes; etcd's mixed benchmark tries many ratios
    description: Fraction of requests that are reads, such as 90%. Use 0 for puts only
  serializable:
    default: 'false' # as in etcd's benchmark tool
    description: Use true for serializable reads, which a member answers without the leader. By default, reads are linearizable
  keys:
    default: 10000 # assumed
    description: Number of keys. All are preloaded, so every read finds its key
  key-size:
    description: Size of each key, including its prefix, such as 256B. By default, a key has about 41 B
  value-size:
    default: 256B # as in the examples of etcd's benchmark tool
    description: Size of each value
  watchers:
    default: 0 # assumed
    description: Watches on all keys. Each put sends one event to every watcher

warmup: 3s # assumed: connections open and caches fill; not measured

phases:
  - { name: mix, kind: hold, duration: 30s } # assumed

objects:
  key:
    resource: mixed
    count: $keys
    preload: $keys
    keySize: $key-size
    size: $value-size
    entropy: 1 # assumed: random bytes, as in etcd's benchmark tool

sources:
  - name: mix
    model: mixed
    object: key
    reads: $reads
    serializable: $serializable
    arrivals: { kind: closed, clients: $clients, rate: $rate }

watches:
  - { name: watchers, object: key, cached: false, count: $watchers }

thresholds:
  - { metric: total.errors, comparison: '=', value: 0, source: assumed - a healthy cluster answers every request }
