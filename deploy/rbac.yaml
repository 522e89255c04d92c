# Permissions that a non-admin user needs for `etcdmark fleet probe --kubernetes --namespace etcdmark`.
# Add users or groups to the subjects of both bindings. The probe pods need no permissions.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcdmark-coordinator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcdmark-coordinator
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, get, list, watch, delete]
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch, delete]
  - apiGroups: ['']
    resources: [events]
    verbs: [get, list, watch]
  # Lets --storage-class report the volume that is bound to a PVC.
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [get, list]
  - apiGroups: ['']
    resources: [pods/attach]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcdmark-coordinator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcdmark-coordinator
subjects:
  - kind: ServiceAccount
    name: etcdmark-coordinator
    namespace: etcdmark
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcdmark-nodes
rules:
  - apiGroups: ['']
    resources: [nodes]
    verbs: [get, list]
  # Optional. Lets --storage-class list the available classes and report leftover volumes.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [list]
  - apiGroups: ['']
    resources: [persistentvolumes]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcdmark-nodes
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: etcdmark-nodes
subjects:
  - kind: ServiceAccount
    name: etcdmark-coordinator
    namespace: etcdmark
