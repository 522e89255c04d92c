/** Published fsync measurements, to which the built-in disk models are fitted. Vendors' claims are not measurements. */
import type { DiskModel } from './model.ts';

export interface PublishedMeasurement {
  /**
   * etcd appends to its WAL, so each fdatasync also commits the filesystem's journal. An `overwrite` of a file or a raw device skips that
   * commit, and gives only a lower bound.
   */
  readonly pattern: 'append' | 'overwrite' | 'unstated';
  readonly method: string;
  /** The published median or mean fsync latency: a single value, or `[low, high]` for a range. */
  readonly typicalMs?: readonly number[] | undefined;
  readonly p99Ms?: number | undefined;
  readonly source: string;
}

const KOPS =
  'kOps, agent-sandbox benchmark, read 2026-12: https://github.com/kubernetes/kops/blob/master/tests/e2e/scenarios/agent-sandbox/README.md';
const EBS_ARTICLE =
  'fio on gp2 and gp3, undated: https://www.besthub.dev/articles/why-upgrading-ebs-volumes-boosted-etcd-write-performance-and-what-still-limits-it-5d6d8d0fac94';
const OPENSHIFT =
  'etcd-perf on EBS and on an instance store, undated: https://github.com/mtulio/mtulio.labs/blob/fab50d1e98e8/docs/playbooks/openshift/ocp-aws-disk-ephemeral.md';
const RAFT_REPORT =
  'fio on gp3, io2 and an instance store, 2026-06: https://github.com/hungchai/jraft_ledger/blob/1cad5226221c/docs/RAFT-STORAGE-FSYNC-RESULTS-2026-06-25.md';
const TERRAFORM =
  'Typhon, deployment note on gp3 and an instance store, read 2027-01: https://github.com/Log2n-io/Typhon/blob/5fd29ea85d93/deploy/aws/tatooine/variables.tf';
const DRIVE9 =
  'drive9, benchmark against EFS and EBS, 2026-09: https://github.com/mem9-ai/drive9/blob/beeddb828b9c/workloads/AGENTS.md';
const INODEDB = 'InodeDB, development plan, read 2026-12: https://github.com/danthegoodman1/inodedb';
const FSYNCPERF = 'fsyncperf, read 2026-12: https://github.com/lni/fsyncperf';
const PROXMOX = 'SSDs in a Proxmox host, 2026-07: https://github.com/mitchross/talos-argocd-proxmox/pull/1612';
const DISKBENCH = 'Ceph disk benchmarks, read 2026-12: https://github.com/TheJJ/ceph-diskbench/tree/b7531a9';
const PODER = 'Tanel Poder, 2025-05: https://tanelpoder.com/posts/using-pg-test-fsync-for-testing-low-latency-writes';
const RUNKV = 'fio on a Kioxia BG4, 2022-05: https://github.com/MrCroxx/RunKV/issues/126';
const HDD_HISTOGRAM = 'etcd fsync histogram, probably on an HDD, 2018-11: https://github.com/etcd-io/etcd/issues/10273';
const SD_CARD = 'fio on an SD card, read 2026-12: https://nmnx.org/journal/dawei/efficient-storage';

const RAW_DRIVES = 'fio on several raw drives, converted from the IOPS of one job';
const GP3_ROOT = ['gp3', 'gp3-busy'];
/** An instance store is a data center NVMe drive. */
const INSTANCE_STORE = ['instance-nvme', 'nvme-plp'];

// prettier-ignore
const MEASUREMENTS: readonly (readonly [products: readonly string[], PublishedMeasurement])[] = [
  [['gp3'], { p99Ms: 5, pattern: 'append', method: 'etcd’s WAL under load', source: KOPS }],
  [GP3_ROOT, { p99Ms: 4.05, pattern: 'append', method: 'etcd-perf on a root volume', source: OPENSHIFT }],
  [GP3_ROOT, { typicalMs: [2.8], pattern: 'unstated', method: 'fio with fdatasync on a root volume', source: RAFT_REPORT }],
  [GP3_ROOT, { typicalMs: [2.8, 3.4], pattern: 'append', method: 'fsync of new files on a root volume', source: DRIVE9 }],
  [['gp3'], { typicalMs: [2.77], pattern: 'unstated', method: 'fsync', source: TERRAFORM }],
  [['gp3'], { typicalMs: [0.668], pattern: 'overwrite', method: 'synced writes', source: INODEDB }],
  [['gp3'], { typicalMs: [0.7], pattern: 'overwrite', method: 'fio with fdatasync, probably rerun on its old file', source: EBS_ARTICLE }],
  [['gp2'], { typicalMs: [1.42], p99Ms: 2.67, pattern: 'append', method: 'fio with fdatasync', source: EBS_ARTICLE }],
  [['io2'], { typicalMs: [2.97], pattern: 'unstated', method: 'fio with fdatasync at 1,000 IOPS', source: RAFT_REPORT }],
  [['azure-standard-ssd'], { p99Ms: 55, pattern: 'append', method: 'etcd’s WAL under load', source: KOPS }],
  [INSTANCE_STORE, { p99Ms: 0.204, pattern: 'append', method: 'etcd-perf on an EC2 instance store', source: OPENSHIFT }],
  [INSTANCE_STORE, { typicalMs: [0.375], pattern: 'unstated', method: 'fio with fdatasync on an EC2 instance store', source: RAFT_REPORT }],
  [INSTANCE_STORE, { typicalMs: [0.068], pattern: 'unstated', method: 'fsync on an EC2 instance store', source: TERRAFORM }],
  [INSTANCE_STORE, { typicalMs: [0.32], pattern: 'unstated', method: 'synced writes on an EC2 instance store', source: INODEDB }],
  [INSTANCE_STORE, { typicalMs: [0.017], pattern: 'overwrite', method: 'synced writes on an EC2 instance store', source: INODEDB }],
  [INSTANCE_STORE, { typicalMs: [0.182], pattern: 'unstated', method: 'fsync on an Alibaba Cloud local SSD', source: FSYNCPERF }],
  [['nvme-plp'], { typicalMs: [0.029, 0.25], pattern: 'overwrite', method: RAW_DRIVES, source: DISKBENCH }],
  [['nvme-consumer'], { typicalMs: [1.14], p99Ms: 2.87, pattern: 'unstated', method: 'fio with fsync', source: RUNKV }],
  [['nvme-consumer'], { typicalMs: [1.25], p99Ms: 2.5, pattern: 'unstated', method: '4 KiB writes with fsync', source: PROXMOX }],
  [['nvme-consumer'], { typicalMs: [1.64], pattern: 'overwrite', method: 'pg_test_fsync on a Samsung 990 Pro', source: PODER }],
  [['nvme-consumer'], { typicalMs: [0.68, 2.6], pattern: 'overwrite', method: RAW_DRIVES, source: DISKBENCH }],
  [['sata-ssd'], { typicalMs: [0.32], p99Ms: 0.92, pattern: 'unstated', method: '4 KiB writes with fsync on RAID 1', source: PROXMOX }],
  [['sata-ssd-consumer'], { typicalMs: [0.57, 2], pattern: 'overwrite', method: RAW_DRIVES, source: DISKBENCH }],
  [['hdd'], { typicalMs: [24], p99Ms: 67, pattern: 'append', method: 'etcd’s WAL, interpolated from its histogram', source: HDD_HISTOGRAM }],
  [['sd-card'], { typicalMs: [1.3], pattern: 'append', method: 'fio with fdatasync', source: SD_CARD }],
];

/** Returns the measurements for a built-in model. Any size or limits in `name` are ignored. */
export function publishedMeasurements(name: string): PublishedMeasurement[] {
  const [product = ''] = name.split(':');
  return MEASUREMENTS.filter(([products]) => products.includes(product)).map(([, measurement]) => measurement);
}

export function withoutOverwrites(measurements: readonly PublishedMeasurement[]): PublishedMeasurement[] {
  return measurements.filter(({ pattern }) => pattern !== 'overwrite');
}

/**
 * Returns a disk model's citations, and a confidence level based on the number of sources that measured its latency.
 * `limitSources` are the citations for its IOPS and throughput limits.
 */
export function citeEvidence(product: string, ...limitSources: string[]): Pick<DiskModel, 'confidence' | 'sources'> {
  const measurements = publishedMeasurements(product);
  const count = new Set(withoutOverwrites(measurements).map(({ source }) => source)).size;
  return {
    confidence: count === 0 ? 'low' : count <= 2 ? 'medium' : 'high',
    sources: [...new Set([...limitSources, ...measurements.map(({ source }) => source)])],
  };
}
