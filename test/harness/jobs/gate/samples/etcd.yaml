name: a # unchecked
data-dir: /var/lib/etcd
snapshot-count: 10000
backend-batch-interval: 200000000
auto-compaction-mode: revision
auto-compaction-retention: '1'
initial-cluster-token: s3cret # unchecked
initial-cluster-state: existing # unchecked
listen-client-urls: https://10.0.0.1:2379 # unchecked
advertise-client-urls: https://a.example:2379 # unchecked
enable-pprof: true
log-outputs:
  - /var/log/etcd.log
client-transport-security:
  cert-file: /pki/a.crt # editable
  key-file: /pki/a.key # editable
  client-cert-auth: true
