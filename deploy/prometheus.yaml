# Scrape configuration and alerts for the DaemonSet in watch.yaml. The Prometheus Operator ignores prometheus.io annotations.
# kube-prometheus-stack selects both objects by Helm release name. Set both release labels to yours (see helm list -A).
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: etcdmark-watch
  labels:
    release: kube-prometheus-stack
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdmark-watch
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node }
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: etcdmark-watch
  labels:
    release: kube-prometheus-stack
spec:
  groups:
    - name: etcdmark-watch
      rules:
        - alert: EtcdmarkDiskSlow
          expr: histogram_quantile(0.99, rate(etcdmark_disk_fsync_duration_seconds_bucket[30m])) > 0.01
          for: 10m
          labels: { severity: warning }
          annotations:
            summary: Disk fsync p99 on {{ $labels.node }} is {{ $value | humanizeDuration }} (etcd's limit is 10 ms).
        - alert: EtcdmarkDiskStalls
          expr: increase(etcdmark_disk_stalls_total[1h]) > 0
          labels: { severity: warning }
          annotations:
            summary: The disk on {{ $labels.node }} stalled long enough to trigger an etcd leader election.
