# The Talos kubelet cannot see /var/lib/etcd, so the hostPath type check must be disabled.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: Job|DaemonSet }
    patch: |
      - op: remove
        path: /spec/template/spec/volumes/0/hostPath/type
