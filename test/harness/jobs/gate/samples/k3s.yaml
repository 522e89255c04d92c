cluster-init: true
token: s3cret # unchecked
server: https://a.example:6443 # editable
tls-san:
  - a.example # unchecked
etcd-snapshot-retention: 5 # unchecked
etcd-snapshot-dir: /backups
cni: cilium # outside
etcd-arg:
  - quota-backend-bytes=8589934592
  - listen-metrics-urls=http://0.0.0.0:2381 # unchecked
etcd-extra-env:
  - GOGC=50
  - ETCD_MAX_WALS=3 # unchecked
kube-apiserver-arg:
  - event-ttl=1h
  - oidc-client-id=s3cret # outside
