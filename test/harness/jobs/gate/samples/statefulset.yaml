apiVersion: apps/v1 # unchecked
kind: StatefulSet
metadata:
  name: etcd # unchecked
spec:
  replicas: 3
  template:
    metadata:
      labels:
        app: etcd # unchecked
    spec:
      tolerations:
        - key: dedicated
          effect: NoSchedule
      containers:
        - name: etcd # editable
          image: quay.io/coreos/etcd:v3.6.16
          command:
            - sh
            - -ec
            - |
              sleep 5
              ETCD_NAME=$(hostname)
              exec etcd --name $ETCD_NAME --max-wals 5
          env:
            - name: INITIAL_CLUSTER_SIZE
              value: '3'
            - name: ETCD_BACKEND_BATCH_LIMIT
              valueFrom:
                configMapKeyRef:
                  name: tuning
                  key: limit
          volumeMounts:
            - name: data
              mountPath: /data
        - name: backup
          image: backup:1
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        storageClassName: nvme
---
kind: ConfigMap
metadata:
  name: tuning
data:
  limit: '10000'
  password: s3cret # outside
