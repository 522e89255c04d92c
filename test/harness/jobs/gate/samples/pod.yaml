apiVersion: v1 # unchecked
kind: Pod
metadata:
  name: etcd # unchecked
  namespace: kube-system # unchecked
  labels:
    tier: control-plane # unchecked
  annotations:
    kubernetes.io/description: The database # unchecked
    kubernetes.io/egress-bandwidth: 100M
spec:
  hostNetwork: true
  priorityClassName: system-node-critical # unchecked
  containers:
    - name: etcd # unchecked
      image: registry.k8s.io/etcd:3.6.16-0
      command:
        - etcd
        - --name=a # unchecked
        - --data-dir=/var/lib/etcd
        - --cert-file=/pki/a.crt # editable
        - --client-cert-auth=true
        - --initial-cluster-token=s3cret # unchecked
        - --snapshot-count=10000
      env:
        - name: GOGC
          value: '100'
      resources:
        requests:
          cpu: 100m
      livenessProbe:
        periodSeconds: 10 # unchecked
        timeoutSeconds: 15 # unchecked
      volumeMounts:
        - name: data
          mountPath: /var/lib/etcd
        - name: certs
          mountPath: /pki # editable
  volumes:
    - name: data
      hostPath:
        path: /mnt/nvme
    - name: certs # editable
      hostPath:
        path: /etc/pki # unchecked
        type: Directory # unchecked
