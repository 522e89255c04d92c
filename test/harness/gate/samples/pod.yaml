apiVersion: v1
kind: Pod
metadata:
  name: etcd # editable
  namespace: kube-system
  labels:
    tier: control-plane # harmless
  annotations:
    kubernetes.io/description: The database # harmless
    kubernetes.io/egress-bandwidth: 100M
spec:
  hostNetwork: true
  priorityClassName: system-node-critical
  containers:
    - name: etcd # editable
      image: registry.k8s.io/etcd:3.6.16-0
      command:
        - etcd
        - --name=a # harmless
        - --data-dir=/var/lib/etcd
        - --cert-file=/pki/a.crt # editable
        - --client-cert-auth=true
        - --initial-cluster-token=s3cret # harmless
        - --snapshot-count=10000
      env:
        - name: GOGC
          value: '100'
      resources:
        requests:
          cpu: 100m
      livenessProbe:
        periodSeconds: 10 # harmless
        timeoutSeconds: 15 # harmless
      volumeMounts:
        - name: data
          mountPath: /var/lib/etcd
        - name: certs
          mountPath: /pki
  volumes:
    - name: data
      hostPath:
        path: /mnt/nvme
    - name: certs
      hostPath:
        path: /etc/pki # editable
        type: Directory
