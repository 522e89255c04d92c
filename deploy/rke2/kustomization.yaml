# Selects the RKE2 etcd nodes and data directory.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: Job|DaemonSet }
    patch: |
      - op: replace
        path: /spec/template/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms/0/matchExpressions/0/key
        value: node-role.kubernetes.io/etcd
      - op: replace
        path: /spec/template/spec/volumes/0/hostPath/path
        value: /var/lib/rancher/rke2/server/db/etcd
  - target: { kind: Job }
    patch: |
      - op: replace
        path: /spec/template/spec/volumes/1/hostPath/path
        value: /var/lib/rancher/rke2/server/db/etcd/etcdmark-probe
  - target: { kind: DaemonSet }
    patch: |
      - op: replace
        path: /spec/template/spec/volumes/1/hostPath/path
        value: /var/lib/rancher/rke2/server/db/etcd/etcdmark-watch
