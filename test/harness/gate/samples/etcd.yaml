name: a # harmless
data-dir: /var/lib/etcd
snapshot-count: 10000
backend-batch-interval: 100000000
auto-compaction-mode: periodic
auto-compaction-retention: '1'
initial-cluster-token: s3cret # harmless
initial-cluster-state: existing # harmless
listen-client-urls: https://10.0.0.1:2379 # harmless
advertise-client-urls: https://a.example:2379 # editable
enable-pprof: true
log-outputs:
  - /var/log/etcd.log
client-transport-security:
  cert-file: /pki/a.crt # editable
  key-file: /pki/a.key # editable
  client-cert-auth: true
