cluster-init: true
token: s3cret # harmless
server: https://a.example:6443 # editable
tls-san:
  - a.example # harmless
etcd-snapshot-retention: 5 # harmless
etcd-snapshot-dir: /backups
cni: cilium # outside
etcd-arg:
  - quota-backend-bytes=8589934592
  - listen-metrics-urls=http://0.0.0.0:2381 # harmless
etcd-extra-env:
  - GOGC=50
  - ETCD_MAX_WALS=3
kube-apiserver-arg:
  - event-ttl=1h
  - oidc-client-id=s3cret # outside
