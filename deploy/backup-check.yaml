# Backs up etcd every night on a kubeadm control-plane node, and verifies the backup with a test restore.
# The Job fails if either step fails. Build the image from deploy/backup.Dockerfile, push it, and set it below.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-backup
  namespace: kube-system
spec:
  schedule: '30 1 * * *'
  concurrencyPolicy: Forbid
  failedJobsHistoryLimit: 5
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 3600
      template:
        spec:
          restartPolicy: Never
          hostNetwork: true
          nodeSelector:
            node-role.kubernetes.io/control-plane: ''
          tolerations:
            - key: node-role.kubernetes.io/control-plane
              operator: Exists
              effect: NoSchedule
          containers:
            - name: backup
              image: registry.example.com/etcdmark-backup
              command: ['/bin/sh', '-euc']
              args:
                - |
                  # The suffix marks the files that this Job owns. No other files are deleted.
                  newest() { ls -t "$BACKUPS"/etcd-*.etcdmark.db$1 2>/dev/null; }
                  keep() { newest "$2" | tail -n "+$(($1 + 1))" | xargs -r -d '\n' rm -f --; }
                  # Each kind has its own limit, so failures never replace a good backup.
                  prune() { keep "$KEEP" ''; keep "$KEEP_FAILED" .bad; keep "$KEEP_FAILED" .unchecked; keep 0 '*.part'; }
                  # A Job that is killed does not run its trap, so also prune first.
                  prune
                  trap prune EXIT
                  last=$(newest '' | head -n 1)
                  new="$BACKUPS/etcd-$(date -u +%Y%m%dT%H%M%SZ).etcdmark.db"
                  # A backup gets its final name only after it has passed.
                  etcdctl snapshot save "$new.unchecked"
                  code=0
                  etcdmark backup check "$new.unchecked" ${last:+--previous "$last"} --etcd etcd --data-root "$SCRATCH" || code=$?
                  if [ "$code" = 99 ]; then
                    mv "$new.unchecked" "$new.bad"
                    echo "ERROR: the etcd backup is unusable (see above). The last good backup is ${last:-missing}." >&2
                    exit 1
                  elif [ "$code" != 0 ]; then
                    echo "The backup could not be checked (see above), but may be valid: $new.unchecked" >&2
                    # A damaged predecessor would make every later check inconclusive.
                    code=0
                    [ -z "$last" ] || etcdmark backup check "$last" --etcd etcd --data-root "$SCRATCH" || code=$?
                    if [ "$code" = 99 ]; then
                      mv "$last" "$last.bad"
                      echo "ERROR: the previous backup is no longer usable, and was renamed to $last.bad." >&2
                    fi
                    exit 1
                  fi
                  mv "$new.unchecked" "$new"
                  echo "Saved $new"
              env:
                - { name: BACKUPS, value: /backups }
                - { name: SCRATCH, value: /scratch }
                - { name: KEEP, value: '14' }
                # For .bad and for .unchecked files. A failed Job makes two attempts.
                - { name: KEEP_FAILED, value: '2' }
                - { name: ETCDCTL_API, value: '3' }
                - { name: ETCDCTL_ENDPOINTS, value: 'https://127.0.0.1:2379' }
                - { name: ETCDCTL_CACERT, value: /etcd-certificates/ca.crt }
                - { name: ETCDCTL_CERT, value: /etcd-certificates/healthcheck-client.crt }
                - { name: ETCDCTL_KEY, value: /etcd-certificates/healthcheck-client.key }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: scratch, mountPath: /scratch }
                - { name: certificates, mountPath: /etcd-certificates, readOnly: true }
          volumes:
            # Copy the backups from this directory to another host.
            - name: backups
              hostPath: { path: /var/backups/etcd, type: DirectoryOrCreate }
            - name: scratch
              emptyDir: {}
            - name: certificates
              hostPath: { path: /etc/kubernetes/pki/etcd, type: Directory }
