# Probes write to the node disks, so the namespace must allow hostPath volumes and hostNetwork.
apiVersion: v1
kind: Namespace
metadata:
  name: etcdmark
  labels:
    pod-security.kubernetes.io/enforce: privileged
