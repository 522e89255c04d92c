# Image for deploy/backup-check.yaml, with etcd, the etcd tools and etcdmark.
#   npm run build:executable && docker build -t etcdmark-backup -f deploy/backup.Dockerfile .

# Use the etcd version that your cluster runs. The images in registry.k8s.io/etcd also work.
ARG ETCD=gcr.io/etcd-development/etcd:v3.6.18
ARG NODE=node:26-trixie-slim
ARG BASE=debian:trixie-slim

FROM ${ETCD} AS etcd

FROM ${NODE} AS libraries
# The executable contains Node.js, which needs libatomic. Slim images do not have it.
RUN cp "$(ldd "$(command -v node)" | grep -o '/.*/libatomic[^ ]*')" /tmp/

FROM ${BASE}
# The glob makes etcdutl optional: some etcd 3.5 images do not include it, and restore with etcdctl instead.
COPY --from=etcd /usr/local/bin/etcd /usr/local/bin/etcdctl /usr/local/bin/etcdut[l] /usr/local/bin/
COPY --from=libraries /tmp/libatomic.so.1 /usr/lib/
COPY dist/etcdmark /usr/local/bin/etcdmark
# Fails the build, instead of the first backup, if the executable is for another system.
RUN ["/usr/local/bin/etcdmark", "--version"]
