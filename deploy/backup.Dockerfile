# Image for deploy/backup-check.yaml, with etcd, the etcd tools and etcdmark.
#   npm run build:executable && docker build -t etcdmark-backup -f deploy/backup.Dockerfile .

# Use the etcd version that your cluster runs.
ARG ETCD=registry.k8s.io/etcd:3.6.6-0
FROM ${ETCD} AS etcd
FROM debian:stable-slim
# The glob makes etcdutl optional: etcd 3.5 images do not include it, and restore with etcdctl instead.
COPY --from=etcd /usr/local/bin/etcd /usr/local/bin/etcdctl /usr/local/bin/etcdut[l] /usr/local/bin/
COPY dist/etcdmark /usr/local/bin/etcdmark
