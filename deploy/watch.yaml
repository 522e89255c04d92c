# Measures one sync per second on the disk of each control-plane node, and exports the latencies to Prometheus. They show what
# a single probe misses: a neighbour at night, or the end of burst credits. prometheus.yaml has the alerts.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: etcdmark-watch
  labels:
    app.kubernetes.io/name: etcdmark-watch
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdmark-watch
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcdmark-watch
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '9980'
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - { key: node-role.kubernetes.io/control-plane, operator: Exists }
      tolerations:
        - { key: node-role.kubernetes.io/etcd, operator: Exists }
        - { key: node-role.kubernetes.io/control-plane, operator: Exists }
        - { key: node-role.kubernetes.io/master, operator: Exists }
        - { key: CriticalAddonsOnly, operator: Exists }
      initContainers:
        # Removes the folder when the pod ends. The other container sees only this folder, not the data of etcd.
        - name: cleaner
          image: etcdmark
          imagePullPolicy: Never
          restartPolicy: Always
          args: [fleet, clean, /parent/etcdmark-watch]
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [DAC_OVERRIDE]
          resources:
            requests:
              cpu: 1m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: parent
              mountPath: /parent
        - name: image-check
          image: etcdmark
          imagePullPolicy: Never
          args: [fleet, --help]
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 1m
              memory: 64Mi
            limits:
              memory: 256Mi
      containers:
        - name: watch
          image: etcdmark
          imagePullPolicy: Never
          args: [fleet, watch, /disk, --port=9980]
          ports:
            - name: metrics
              containerPort: 9980
          readinessProbe:
            httpGet:
              path: /metrics
              port: metrics
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 10m
              memory: 128Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: disk
              mountPath: /disk
      volumes:
        - name: parent
          hostPath:
            path: /var/lib/etcd
            type: Directory
        - name: disk
          hostPath:
            # Without a type, it is made with its container, and not before the image has run.
            path: /var/lib/etcd/etcdmark-watch
