# The Job requires a namespace that allows hostPath volumes and hostNetwork. If Pod Security Admission rejects them: kubectl label namespace etcdmark pod-security.kubernetes.io/enforce=privileged
# Set completions and parallelism to the number of etcd nodes. Each result is labeled with its node.
# If a node appears twice, another node was cordoned, tainted or down.
# Read the results: kubectl logs --selector app.kubernetes.io/instance=etcdmark-probe --container probe
apiVersion: batch/v1
kind: Job
metadata:
  name: etcdmark-probe
  labels:
    app.kubernetes.io/name: etcdmark
    app.kubernetes.io/instance: etcdmark-probe
spec:
  completionMode: Indexed
  completions: 3
  parallelism: 3
  backoffLimitPerIndex: 0
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcdmark
        app.kubernetes.io/instance: etcdmark-probe
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      hostNetwork: true
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: node-role.kubernetes.io/control-plane
                    operator: Exists
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: etcdmark
                  app.kubernetes.io/instance: etcdmark-probe
      tolerations:
        - key: node-role.kubernetes.io/etcd
          operator: Exists
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
        - key: node-role.kubernetes.io/master
          operator: Exists
        - key: CriticalAddonsOnly
          operator: Exists
      initContainers:
        - name: cleaner
          image: etcdmark
          imagePullPolicy: Never
          restartPolicy: Always
          args:
            - fleet
            - clean
            - /parent/etcdmark-probe
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - DAC_OVERRIDE
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: parent
              mountPath: /parent
        - name: image-check
          image: etcdmark
          imagePullPolicy: Never
          args:
            - fleet
            - --help
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
            limits:
              memory: 256Mi
      containers:
        - name: probe
          image: etcdmark
          imagePullPolicy: Never
          args:
            - probe
            - --quiet
            - --rate=30
            - --budget=etcd
            - --turn=$(JOB_COMPLETION_INDEX)
            - --label=node=$(NODE_NAME)
            - /disk
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 1Gi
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
            path: /var/lib/etcd/etcdmark-probe
