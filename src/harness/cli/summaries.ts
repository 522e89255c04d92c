/** The commands in the order of `etcdmark --help`, which loads none of them. */
export const SUMMARIES = {
  assess: 'Probe a disk, drive Kubernetes load against an etcd on it, and write a report with advice',
  probe: 'Test whether the disk under each path is good enough for etcd',
  fleet: 'Test the disks of all members of a cluster, each on its own host',
  run: 'Drive one workload profile against a target and store the result',
  disks: 'List the known disks with their fsync latency, IOPS and sources',
  plan: 'Compute the database, memory and disk that etcd needs for a cluster',
  learn: 'Watch a running cluster, and write a profile of its load. Stores no key, name or value',
  gate: 'Decide whether a new etcd, flag or disk is slower than the old one, measured alternately on this machine',
  diagnose: 'Find out why etcd is or was slow, or changes its leader. Only reads',
  backup: 'Restore a backup of etcd, to see whether it works and how long it takes',
  runbook: 'Print what to type to repair or change this cluster, or do it with --run',
  alerts: 'Print alerts for Prometheus or a dashboard for Grafana, with the limits that etcdmark uses',
  compare: 'Show stored runs side by side, and whether the second is worse',
  profiles: 'List the workload profiles, show one, or check a file',
  report: 'Render a stored result again; several runs or disk probes are compared',
  advise: 'Give advice on a stored run again, with the round trip between members',
  cluster: 'Start a local cluster of bundled members; Ctrl-C stops it',
  completion: 'Print the completion script for a shell',
  serve: 'Run one bundled member in place of the etcd binary, with the flags of etcd',
} as const;

export type CommandName = keyof typeof SUMMARIES;
