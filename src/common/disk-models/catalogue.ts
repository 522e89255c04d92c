/** The disk models that ship with etcdmark: cloud volumes, local disks and network storage. */
import { UsageError } from '../base/errors.ts';
import { COUNT, parseQuantity, SIZE_BYTES, type Dimension } from '../base/units.ts';
import { flatLimit, lognormal, type DiskModel, type LimitModel } from './model.ts';
import { sizedVolume, VOLUME_TYPES, type Volume, type VolumeType } from './volume-types.ts';

// Amazon EBS and instance stores

const EC2_GUIDE = VOLUME_TYPES.gp3.source;
const GP_MEASURED =
  'fio on gp2 and gp3, undated: https://www.besthub.dev/articles/why-upgrading-ebs-volumes-boosted-etcd-write-performance-and-what-still-limits-it-5d6d8d0fac94';
const OCP_MEASURED =
  'etcd-perf on EBS and on an instance store, undated: https://github.com/mtulio/mtulio.labs/blob/fab50d1e98e8/docs/playbooks/openshift/ocp-aws-disk-ephemeral.md';
/** When the sources that have no date were read. */
const READ = '2026-12';
const MIB = 1 << 20;
/** The note of a model whose latencies come from the provider's promise. */
const PROMISE = 'latencies are assumed from what the provider promises: probe the volume';

/** A name for many products says nothing certain about one of them. */
function ofClass(spread = 'products of this class differ'): Pick<DiskModel, 'objection'> {
  return { objection: { verdict: 'inconclusive', text: `${spread}: probe the one that you get` } };
}

/** Device writes per fdatasync of a growing file, counted on gp2 (GP_MEASURED). */
const WRITES_PER_SYNC = 2.13;

/**
 * The baseline is 3 IOPS per GiB, at least 100. A smaller volume than 1,000 GiB reaches 3,000 IOPS until its 5.4 million
 * credits are used up. Credits come back at the baseline rate.
 */
function gp2(sizeGiB: number): DiskModel {
  const baseline = Math.min(16_000, Math.max(100, 3 * sizeGiB));
  const writes: LimitModel =
    baseline >= 3000
      ? flatLimit('writes', baseline)
      : { unit: 'writes', baselinePerS: baseline, burstPerS: 3000, credits: 5_400_000 };
  const throughput = sizeGiB <= 170 ? 128 : 250;
  return {
    name: `gp2:${sizeGiB}GiB`,
    title: `EBS gp2, ${sizeGiB} GiB, credits full at the start`,
    asOf: READ,
    sources: [EC2_GUIDE, GP_MEASURED],
    confidence: 'medium',
    writesPerSync: WRITES_PER_SYNC,
    bytesPerS: throughput * MIB,
    latency: lognormal(1300, 0.31, 0.001, 5, 10),
    limits: [writes, flatLimit('bytes', throughput * MIB)],
  };
}

function gp3(iops: number): DiskModel {
  const throughput = VOLUME_TYPES.gp3.base.mibPerS;
  return {
    name: iops === 3000 ? 'gp3' : `gp3:${iops}iops`,
    title: `EBS gp3, ${iops.toLocaleString('en')} IOPS, a quiet volume`,
    asOf: READ,
    sources: [EC2_GUIDE, GP_MEASURED],
    confidence: 'medium',
    note: 'for a volume that etcd has to itself; gp3-busy is one that it shares',
    writesPerSync: WRITES_PER_SYNC,
    bytesPerS: throughput * MIB,
    latency: lognormal(660, 0.33, 0.001, 3, 6),
    limits: [flatLimit('writes', iops), flatLimit('bytes', throughput * MIB)],
  };
}

const GP3_BUSY: DiskModel = {
  ...gp3(3000),
  name: 'gp3-busy',
  title: 'EBS gp3 as a root volume with other work on it',
  sources: [EC2_GUIDE, OCP_MEASURED],
  note: 'light other work only: run --neighbour image-pull shows heavy work',
  latency: lognormal(800, 0.7, 0.001, 5, 20),
};

function provisioned(kind: 'io1' | 'io2', iops: number): DiskModel {
  const blockExpress = kind === 'io2';
  const throughput = sizedVolume(VOLUME_TYPES[kind], { sizeGiB: 0, iops, mibPerS: 0 }).mibPerS;
  return {
    name: iops === 3000 ? kind : `${kind}:${iops}iops`,
    title: `EBS ${kind}${blockExpress ? ' Block Express' : ''}, ${iops.toLocaleString('en')} IOPS`,
    asOf: READ,
    sources: [VOLUME_TYPES[kind].source],
    confidence: 'low',
    note: PROMISE,
    writesPerSync: WRITES_PER_SYNC,
    bytesPerS: Math.max(16, throughput) * MIB,
    latency: blockExpress ? lognormal(600, 0.25, 0.0001, 2, 5) : lognormal(800, 0.7, 0.001, 5, 20),
    limits: [flatLimit('writes', iops), flatLimit('bytes', Math.max(16, throughput) * MIB)],
  };
}

const INSTANCE_STORE: DiskModel = {
  ...ofClass(),
  name: 'instance-nvme',
  title: 'Instance store or Local SSD (NVMe)',
  asOf: READ,
  sources: [OCP_MEASURED],
  confidence: 'medium',
  note: 'the data is lost with the machine: only for members that are replaced instead of restarted',
  writesPerSync: WRITES_PER_SYNC,
  bytesPerS: 500e6,
  latency: lognormal(80, 0.4, 0.0001, 1, 5),
  limits: [],
};

const AWS_MODELS: readonly DiskModel[] = [
  gp2(100),
  gp3(3000),
  GP3_BUSY,
  provisioned('io1', 3000),
  provisioned('io2', 3000),
  INSTANCE_STORE,
];

// Google's Persistent Disk and Hyperdisk, and Azure's managed disks: limits as published, latencies as promised

const GOOGLE = VOLUME_TYPES['pd-ssd'].source;
const AZURE_TYPES = VOLUME_TYPES['azure-premium-v2'].source;
const AZURE_DOCS = 'https://github.com/MicrosoftDocs/azure-docs/blob';
const AZURE_PREMIUM = `Microsoft, 2019-10: ${AZURE_DOCS}/0782c5b39bdb/includes/disk-storage-premium-ssd-sizes.md`;
const AZURE_STANDARD = `Microsoft, 2019-03: ${AZURE_DOCS}/132b418f5627/includes/disk-storage-standard-ssd-sizes.md`;

const cloud = { confidence: 'low', note: PROMISE, writesPerSync: WRITES_PER_SYNC } as const;

function persistentDisk(name: string, title: string, writesPerS: number, bytesPerS: number): DiskModel {
  return {
    ...cloud,
    name,
    title,
    asOf: READ,
    sources: [GOOGLE],
    bytesPerS,
    latency: lognormal(1200, 0.4, 0.001, 5, 20),
    limits: [flatLimit('writes', writesPerS), flatLimit('bytes', bytesPerS)],
  };
}

const PREMIUM_LATENCY = lognormal(4000, 0.45, 0.002, 20, 60);

interface PremiumSize {
  readonly name: string;
  readonly baseline: number;
  readonly megabytesPerS: number;
}

/** A full bucket lasts for a burst of 30 minutes. IOPS and bandwidth have one bucket each. */
function azurePremium({ name, baseline, megabytesPerS }: PremiumSize): DiskModel {
  const burstS = 1800;
  return {
    ...cloud,
    name: `azure-${name}`,
    title: `Azure Premium SSD ${name.toUpperCase()}, credits full at the start`,
    asOf: '2019-10',
    sources: [AZURE_PREMIUM, AZURE_TYPES],
    bytesPerS: 170e6,
    latency: PREMIUM_LATENCY,
    limits: [
      { unit: 'writes', baselinePerS: baseline, burstPerS: 3500, credits: (3500 - baseline) * burstS },
      {
        unit: 'bytes',
        baselinePerS: megabytesPerS * 1e6,
        burstPerS: 170e6,
        credits: (170 - megabytesPerS) * 1e6 * burstS,
      },
    ],
  };
}

function googleSsd(name: 'pd-ssd' | 'pd-balanced', title: string): DiskModel {
  const { iops, mibPerS } = sizedVolume(VOLUME_TYPES[name], { sizeGiB: 100, iops: 0, mibPerS: 0 });
  const note = `${PROMISE}; all disks of this type on one machine share the limits`;
  return { ...persistentDisk(name, `${title}, 100 GiB`, iops, mibPerS * MIB), note };
}

const GOOGLE_MODELS: readonly DiskModel[] = [
  googleSsd('pd-ssd', 'Persistent Disk SSD'),
  googleSsd('pd-balanced', 'Persistent Disk balanced'),
  {
    ...persistentDisk('pd-standard', 'Persistent Disk standard (HDD), 100 GiB', 150, 12 * MIB),
    latency: lognormal(24_000, 0.45, 0.001, 100, 250),
  },
];

const AZURE_MODELS: readonly DiskModel[] = [
  ...[
    { name: 'p4', baseline: 120, megabytesPerS: 25 },
    { name: 'p6', baseline: 240, megabytesPerS: 50 },
    { name: 'p10', baseline: 500, megabytesPerS: 100 },
    { name: 'p15', baseline: 1100, megabytesPerS: 125 },
    { name: 'p20', baseline: 2300, megabytesPerS: 150 },
  ].map(azurePremium),
  {
    ...persistentDisk('azure-p30', 'Azure Premium SSD P30', 5000, 200e6),
    sources: [AZURE_PREMIUM, AZURE_TYPES],
    asOf: '2019-10',
    latency: PREMIUM_LATENCY,
  },
  {
    ...persistentDisk('azure-premium-v2', 'Azure Premium SSD v2, 3,000 IOPS', 3000, 125e6),
    sources: [AZURE_TYPES],
    asOf: '2025-11',
    latency: lognormal(1100, 0.4, 0.001, 5, 20),
  },
  {
    ...persistentDisk('azure-standard-ssd', 'Azure Standard SSD E10', 500, 60e6),
    sources: [AZURE_STANDARD, AZURE_TYPES],
    asOf: '2019-03',
    latency: lognormal(8000, 0.5, 0.005, 50, 100),
  },
];

// Disks that one can buy, and storage built on them

const local = { asOf: '2026-01', writesPerSync: WRITES_PER_SYNC, limits: [] } as const;

const LOCAL_MODELS: readonly DiskModel[] = [
  {
    ...local,
    ...ofClass(),
    name: 'nvme-plp',
    title: 'Enterprise NVMe with power-loss protection',
    sources: ['Small Datum, 2026-01: http://smalldatum.blogspot.com/2026/01/ssds-power-loss-protection-and-fsync.html'],
    confidence: 'medium',
    bytesPerS: 1e9,
    latency: lognormal(50, 0.45, 0.0001, 1, 5),
  },
  {
    ...local,
    ...ofClass('the published fsync p99 of such drives runs from 0.24 to 11.7 ms, and they lack power-loss protection'),
    name: 'nvme-consumer',
    title: 'Consumer NVMe without power-loss protection',
    asOf: '2025-05',
    sources: ['Tanel Poder, 2025-05: https://tanelpoder.com/posts/using-pg-test-fsync-for-testing-low-latency-writes'],
    confidence: 'medium',
    bytesPerS: 500e6,
    latency: lognormal(1700, 0.5, 0.001, 20, 100),
  },
  {
    ...local,
    name: 'hdd',
    title: 'HDD, 7,200 rpm',
    asOf: '2019-01',
    sources: [
      'A histogram of etcd, probably on an HDD, 2018-11: https://github.com/etcd-io/etcd/issues/10273',
      '44 to 47 IOPS on eight HDDs, 2019-01: https://github.com/etcd-io/etcd/issues/10414',
    ],
    confidence: 'medium',
    bytesPerS: 120e6,
    latency: lognormal(24_000, 0.45, 0.001, 100, 250),
  },
];

const unsourced = { sources: [], confidence: 'low', note: 'no source supports these figures: probe the disk' } as const;

/** Neither listed nor recommended, but their names work. */
const UNLISTED: readonly DiskModel[] = [
  { ...persistentDisk('hyperdisk-balanced', 'Hyperdisk Balanced, 3,000 IOPS', 3000, 140 * MIB), ...unsourced },
  {
    ...local,
    ...unsourced,
    name: 'sata-ssd',
    title: 'SATA SSD, enterprise',
    bytesPerS: 400e6,
    latency: lognormal(600, 0.4, 0.001, 5, 20),
  },
  {
    ...local,
    ...unsourced,
    name: 'sata-ssd-consumer',
    title: 'SATA SSD, consumer',
    bytesPerS: 300e6,
    latency: lognormal(5000, 0.6, 0.005, 50, 200),
  },
  {
    ...local,
    ...unsourced,
    name: 'sd-card',
    title: 'SD card, a fast one',
    bytesPerS: 20e6,
    latency: lognormal(1000, 0.45, 0.002, 100, 400),
  },
  {
    ...local,
    ...unsourced,
    name: 'ceph-rbd',
    title: 'Ceph RBD on flash',
    bytesPerS: 200e6,
    latency: lognormal(3000, 0.5, 0.002, 20, 100),
  },
  {
    ...local,
    ...unsourced,
    name: 'longhorn',
    title: 'Longhorn over SSD',
    bytesPerS: 200e6,
    latency: lognormal(4000, 0.4, 0.002, 20, 100),
  },
  {
    ...local,
    ...unsourced,
    name: 'nfs',
    title: 'NFS on a server with NVRAM',
    bytesPerS: 100e6,
    latency: lognormal(3000, 0.6, 0.0005, 1000, 5000),
  },
];

export function isUnlisted(name: string): boolean {
  return UNLISTED.some((model) => model.name === name);
}

export const DISK_MODELS: readonly DiskModel[] = [...AWS_MODELS, ...GOOGLE_MODELS, ...AZURE_MODELS, ...LOCAL_MODELS];

/** Finds a model by its name, for example `gp3`, `gp2:334GiB` or `io2:5000iops`. Throws UsageError. */
export function findDiskModel(text: string): DiskModel {
  const found =
    [...DISK_MODELS, ...UNLISTED].find((model) => model.name === text.trim().toLowerCase()) ?? ebsVolume(text);
  if (found !== undefined) return found;
  const names = DISK_MODELS.map((model) => model.name).join(', ');
  throw new UsageError(
    `unknown disk model '${text}': use one of ${names}, or a size such as gp2:334GiB, gp3:6000iops, io2:5000iops`,
  );
}

const IOPS: Dimension = {
  isWhole: true,
  factorOf: (unit) => (unit.endsWith('iops') ? COUNT.factorOf(unit.slice(0, -'iops'.length).trim()) : undefined),
};

/** Models that are sold in one size. Sources: as for the models. */
const SIZES_GIB = new Map(
  Object.entries({
    'azure-p4': 32,
    'azure-p6': 64,
    'azure-p10': 128,
    'azure-p15': 256,
    'azure-p20': 512,
    'azure-p30': 1024,
    'azure-standard-ssd': 128,
    'pd-standard': 100,
  }),
);

/** What is ordered under a name, and what the name says about it: `gp3:100GiB:6000iops`. */
export function productOf(text: string): { product: string; type: VolumeType | undefined; given: Partial<Volume> } {
  const [name = '', ...details] = text.split(':');
  const product = name.trim().toLowerCase().replace(GP3_BUSY.name, 'gp3');
  const [bytes = 0, iops] = [SIZE_BYTES, IOPS].map(
    (dimension) => details.flatMap((detail) => parseQuantity(detail, dimension, `disk model ${name}`) ?? [])[0],
  );
  // No volume is smaller than 1 GiB, so `io2:5k` is not a size. Volumes have whole GiB.
  const sizeGiB = bytes < 1e9 ? SIZES_GIB.get(product) : Math.ceil(bytes / 2 ** 30);
  const type = new Map<string, VolumeType>(Object.entries(VOLUME_TYPES)).get(product);
  return { product, type, given: { ...(sizeGiB !== undefined && { sizeGiB }), ...(iops !== undefined && { iops }) } };
}

/** Only the speed of gp2 follows from its size. */
function ebsVolume(text: string): DiskModel | undefined {
  const [kind, ...details] = text.split(':').map((part) => part.trim().toLowerCase());
  const { given } = productOf(text);
  if (Object.keys(given).length < details.length) return undefined;
  const { sizeGiB = 100, iops: givenIops } = given;
  if (kind === 'gp2') return givenIops === undefined && sizeGiB <= 16_384 ? gp2(sizeGiB) : undefined;
  const iops = givenIops ?? 3000;
  if (!Number.isInteger(iops)) return undefined;
  if (kind === 'gp3') return iops >= 3000 && iops <= 80_000 ? gp3(iops) : undefined;
  return (kind === 'io1' || kind === 'io2') && iops >= 100 && iops <= 256_000 ? provisioned(kind, iops) : undefined;
}
