# Writing to a hostPath requires the SELinux type spc_t. The pods need a security context constraint that allows both:
#   oc adm policy add-scc-to-user privileged -z default -n etcdmark
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: Job|DaemonSet }
    patch: |
      - op: replace
        path: /spec/template/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms/0/matchExpressions/0/key
        value: node-role.kubernetes.io/master
      - op: add
        path: /spec/template/spec/initContainers/0/securityContext/seLinuxOptions
        value: { type: spc_t }
      - op: add
        path: /spec/template/spec/containers/0/securityContext/seLinuxOptions
        value: { type: spc_t }
  # The OpenShift restore aborts on unknown directories in /var/lib/etcd, so the DaemonSet uses a sibling directory. The cleaner
  # is replaced by a check that both are on the same disk. The empty directory remains after the DaemonSet is deleted.
  - target: { kind: DaemonSet }
    patch: |
      - op: replace
        path: /spec/template/spec/volumes/1/hostPath/path
        value: /var/lib/etcdmark-watch
      - op: replace
        path: /spec/template/spec/initContainers/0/name
        value: same-disk
      - op: remove
        path: /spec/template/spec/initContainers/0/restartPolicy
      - op: add
        path: /spec/template/spec/initContainers/0/command
        value: [/bin/sh, -c]
      - op: replace
        path: /spec/template/spec/initContainers/0/args
        value:
          - |
            test "$(stat -c %d /parent)" = "$(stat -c %d /disk)" && exit
            echo 'etcd has a dedicated disk, which this DaemonSet cannot monitor: remove watch.yaml and use etcdmark alerts' >&2
            exit 1
      - op: replace
        path: /spec/template/spec/initContainers/0/volumeMounts
        value:
          - { name: parent, mountPath: /parent, readOnly: true }
          - { name: disk, mountPath: /disk, readOnly: true }
