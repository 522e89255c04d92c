# Times one fsync per second on each control-plane node's disk, and exports the latency to Prometheus. This catches what a single
# probe misses, such as a noisy neighbor at night or exhausted burst credits. The alerts are in prometheus.yaml.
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
        # Removes the test directory when the pod terminates. The watch container sees only that directory, not etcd's data.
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
            # No type is set, so the directory is created only when its container starts, after the image check.
            path: /var/lib/etcd/etcdmark-watch
