/** One-line summaries of the commands. They are kept here so that `etcdmark --help` loads no command. */
export const SUMMARIES = {
  assess: 'Probe disks, run three workloads on each, and recommend settings',
  probe: 'Test whether a disk is fast enough, without running etcd',
  fleet: 'Probe the disks of several hosts, over ssh or in Kubernetes',
  run: 'Benchmark a new or running etcd cluster with one workload',
  disks: 'List the known disk types with their fsync latency and IOPS',
  plan: 'Estimate the database size, memory and disk that etcd needs',
  learn: 'Record a workload profile from a cluster (no keys or values)',
  gate: 'Check a new etcd build, flag or disk for regressions',
  diagnose: 'Find the cause of slow requests or leader elections (read-only)',
  backup: 'Verify an etcd backup and time its restore',
  runbook: 'Print or run the steps to repair or change a cluster',
  alerts: 'Generate Prometheus alerting rules or a Grafana dashboard',
  compare: 'Compare stored runs and check for regressions',
  profiles: 'List, show or validate workload profiles',
  report: 'Render stored results as text, Markdown or HTML',
  advise: 'Recommend etcd settings from a stored run',
  cluster: 'Start a local test cluster of the bundled server',
  completion: 'Generate a completion script for bash or zsh',
  serve: 'Run the bundled etcd-compatible server, with etcd flags',
} as const;

export type CommandName = keyof typeof SUMMARIES;
