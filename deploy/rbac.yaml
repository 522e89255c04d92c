# What `etcdmark fleet probe --kubernetes --namespace etcdmark` needs, for a user who is not an administrator.
# Bind more users or groups to both roles by their subjects. The probes themselves need no rights.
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
  # With --storage-class, to name the volume of a claim.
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
  # With --storage-class, to name the classes that exist and a volume that stays. It measures without these.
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
