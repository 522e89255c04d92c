/** The disk models that ship with etcdmark: cloud volumes, local disks and network storage. */
import { MIB } from '../base/byte-units.ts';
import { definedOf } from '../base/defined.ts';
import { groupDigits } from '../base/digits.ts';
import { UsageError } from '../base/errors.ts';
import { DEVICE_WRITES_PER_SYNC, MAX_WRITE_BYTES } from './commit-writes.ts';
import { citeEvidence } from './measurements.ts';
import { flatLimit, lognormal, type DiskModel, type LimitModel } from './model.ts';
import { assertCreatable, DISK_ALIASES, parseVolumeName, resolveDiskAlias, volumeName } from './volume-names.ts';
import { sizedVolume, VOLUME_TYPES, type Speed, type Volume, type VolumeType } from './volume-types.ts';

/**
 * The fsync latency of cloud SSDs, fitted to gp3: a median of 2.8 ms and a p99 of 5 ms. EBS results differ more between
 * publications than between volume types, so all types share this fit. Unmeasured cloud SSDs use it too, whatever their
 * vendors claim. In every model, the outlier parameters are assumptions.
 */
const CLOUD_SSD_LATENCY = lognormal(2800, 0.245, 0.001, 6, 12);
/** The median is fitted to published fsync measurements. The spread comes from measurements of other local SSDs. */
const DATA_CENTER_NVME_LATENCY = lognormal(250, 0.4, 0.0001, 1, 5);

// Amazon EBS and instance stores

const EC2_GUIDE = VOLUME_TYPES.gp3.source;
const BURST_BENCHMARK_SOURCE =
  'fio on gp3 and io2, showing a one-second burst allowance, 2020: https://github.com/miztiik/ebs-gp3-perf/tree/586f626d7330/fio_results';
/**
 * An EBS volume can burst by one second's worth of its rate limit. Every run in `BURST_BENCHMARK_SOURCE` completed 0.99
 * s worth of I/O more than its limit allows, as did a 3,000 IOPS gp3 in bitofsky/aws-ebs-benchmark (2021).
 */
const EBS_BURST_ALLOWANCE_S = 1;
/** The access date of undated sources. */
const SOURCES_ACCESSED = '2026-12';
const GP2_MAX_GIB = 16_384;
const GP2_CREDITS = 5_400_000;
const UNMEASURED_NOTE = 'No published measurement of appends was found. Probe the disk to verify its latency.';
const ONE_MEASUREMENT_NOTE = 'Based on a single published measurement.';
const SAME_AS_GP3_NOTE = 'Modeled with the latency of gp3, for which there are more measurements.';
const IO2_CLAIM =
  'AWS claims an average under 500 µs per I/O, and ten times fewer I/Os over 800 µs than gp3. Those are not fsync measurements.';
const IO2_CLAIM_SOURCE =
  'AWS, design latency of io2, undated, read 2027-01: https://docs.aws.amazon.com/ebs/latest/userguide/ebs-optimization.html';

/** Marks a model that covers a whole product class, and so cannot give a verdict on one product. */
function productClassCaveat(spread = 'performance varies by product'): Pick<DiskModel, 'objection'> {
  return { objection: { verdict: 'inconclusive', text: `${spread}, so probe the actual drive` } };
}

/**
 * gp2 has a baseline of 3 IOPS per GiB, and at least 100. Volumes below 1,000 GiB burst to 3,000 IOPS until their 5.4 million credits run
 * out. Credits refill at the baseline rate. The maximum I/O size of 256 KiB also limits throughput.
 */
function gp2(sizeGiB: number): DiskModel {
  const baseline = Math.min(16_000, Math.max(100, 3 * sizeGiB));
  const writes: LimitModel =
    baseline >= 3000
      ? flatLimit('writes', baseline)
      : { unit: 'writes', baselinePerS: baseline, burstPerS: 3000, credits: GP2_CREDITS };
  const throughput = sizeGiB <= 170 ? 128 : 250;
  const bytes: LimitModel =
    baseline * MAX_WRITE_BYTES >= throughput * MIB
      ? flatLimit('bytes', throughput * MIB)
      : {
          unit: 'bytes',
          baselinePerS: baseline * MAX_WRITE_BYTES,
          burstPerS: throughput * MIB,
          credits: GP2_CREDITS * MAX_WRITE_BYTES,
        };
  return {
    name: `gp2:${sizeGiB}GiB`,
    title: `EBS gp2, ${sizeGiB} GiB, starting with full burst credits`,
    asOf: SOURCES_ACCESSED,
    ...citeEvidence('gp2', EC2_GUIDE),
    note: SAME_AS_GP3_NOTE,
    writesPerSync: DEVICE_WRITES_PER_SYNC,
    bytesPerS: throughput * MIB,
    latency: CLOUD_SSD_LATENCY,
    limits: [writes, bytes],
  };
}

/** Fills in the values that a volume name omits: 3,000 IOPS, or 100 GiB if performance depends on size. */
function volumeWithDefaults(type: VolumeType, given: Partial<Volume> = {}): Volume {
  return sizedVolume(type, { sizeGiB: 100, iops: 3000, mibPerS: 0 }, given);
}

function buildSpeedLimits({ iops, mibPerS }: Speed): Pick<DiskModel, 'bytesPerS' | 'limits'> {
  return { bytesPerS: mibPerS * MIB, limits: [flatLimit('writes', iops), flatLimit('bytes', mibPerS * MIB)] };
}

function gp3(speed: Speed = volumeWithDefaults(VOLUME_TYPES.gp3)): DiskModel {
  return {
    name: 'gp3',
    title: `EBS gp3, ${groupDigits(speed.iops)} IOPS`,
    asOf: SOURCES_ACCESSED,
    ...citeEvidence('gp3', EC2_GUIDE, BURST_BENCHMARK_SOURCE),
    note: 'Assumes a dedicated volume.',
    writesPerSync: DEVICE_WRITES_PER_SYNC,
    latency: CLOUD_SSD_LATENCY,
    ...buildSpeedLimits(speed),
    savedS: EBS_BURST_ALLOWANCE_S,
  };
}

const GP3_BUSY: DiskModel = {
  ...gp3(),
  objection: {
    verdict: 'inconclusive',
    text: 'other processes use an unknown share of the IOPS, so probe the volume while they run',
  },
  name: 'gp3-busy',
  title: 'EBS gp3, root volume shared with other processes',
  ...citeEvidence('gp3-busy', EC2_GUIDE, BURST_BENCHMARK_SOURCE),
  note: 'Assumes light competing I/O. To simulate heavy I/O, use run --neighbour image-pull.',
  latency: { ...CLOUD_SSD_LATENCY, outliers: { share: 0.005, fromMs: 6, toMs: 20 } },
};

function provisionedIopsModel(kind: 'io1' | 'io2', speed: Speed = volumeWithDefaults(VOLUME_TYPES[kind])): DiskModel {
  const blockExpress = kind === 'io2';
  return {
    name: kind,
    title: `EBS ${kind}${blockExpress ? ' Block Express' : ''}, ${groupDigits(speed.iops)} IOPS`,
    asOf: SOURCES_ACCESSED,
    ...citeEvidence(
      kind,
      VOLUME_TYPES[kind].source,
      ...(blockExpress ? [BURST_BENCHMARK_SOURCE, IO2_CLAIM_SOURCE] : []),
    ),
    note: blockExpress ? `${SAME_AS_GP3_NOTE} ${IO2_CLAIM}` : UNMEASURED_NOTE,
    writesPerSync: DEVICE_WRITES_PER_SYNC,
    latency: CLOUD_SSD_LATENCY,
    ...buildSpeedLimits(speed),
    ...(blockExpress && { savedS: EBS_BURST_ALLOWANCE_S }),
  };
}

const INSTANCE_STORE: DiskModel = {
  ...productClassCaveat(),
  name: 'instance-nvme',
  title: 'Instance store or Local SSD (NVMe)',
  asOf: SOURCES_ACCESSED,
  ...citeEvidence('instance-nvme'),
  note: 'Data is lost when the instance stops. Use only if members are replaced rather than restarted.',
  writesPerSync: DEVICE_WRITES_PER_SYNC,
  bytesPerS: 500e6,
  latency: DATA_CENTER_NVME_LATENCY,
  limits: [],
};

const AWS_MODELS: readonly DiskModel[] = [
  gp2(100),
  gp3(),
  GP3_BUSY,
  provisionedIopsModel('io1'),
  provisionedIopsModel('io2'),
  INSTANCE_STORE,
];

// Google Persistent Disk and Hyperdisk, and Azure managed disks

const GOOGLE = VOLUME_TYPES['pd-ssd'].source;
const AZURE_TYPES = VOLUME_TYPES['azure-premium-v2'].source;
const AZURE_DOCS = 'https://github.com/MicrosoftDocs/azure-docs/blob';
const AZURE_PREMIUM = `Microsoft, 2019-10: ${AZURE_DOCS}/0782c5b39bdb/includes/disk-storage-premium-ssd-sizes.md`;
const AZURE_STANDARD = `Microsoft, 2019-03: ${AZURE_DOCS}/132b418f5627/includes/disk-storage-standard-ssd-sizes.md`;

const cloud = { confidence: 'low', note: UNMEASURED_NOTE, writesPerSync: DEVICE_WRITES_PER_SYNC } as const;

function persistentDisk(name: string, title: string, writesPerS: number, bytesPerS: number): DiskModel {
  return {
    ...cloud,
    name,
    title,
    asOf: SOURCES_ACCESSED,
    sources: [GOOGLE],
    bytesPerS,
    latency: CLOUD_SSD_LATENCY,
    limits: [flatLimit('writes', writesPerS), flatLimit('bytes', bytesPerS)],
  };
}

const PREMIUM_LATENCY = lognormal(4000, 0.45, 0.002, 20, 60);

interface PremiumSize {
  readonly name: string;
  readonly baseline: number;
  readonly megabytesPerS: number;
}

/** Models an Azure Premium SSD tier. IOPS and throughput have separate burst credits, each enough for 30 minutes. */
function azurePremium({ name, baseline, megabytesPerS }: PremiumSize): DiskModel {
  const burstS = 1800;
  return {
    ...cloud,
    name: `azure-${name}`,
    title: `Azure Premium SSD ${name.toUpperCase()}, starting with full burst credits`,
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

function googleSsd(name: 'pd-ssd' | 'pd-balanced', volume: Volume = volumeWithDefaults(VOLUME_TYPES[name])): DiskModel {
  const title = `Persistent Disk ${name === 'pd-ssd' ? 'SSD' : 'balanced'}, ${volume.sizeGiB} GiB`;
  const note = `${UNMEASURED_NOTE} All disks of this type on an instance share the same limits.`;
  return { ...persistentDisk(name, title, volume.iops, volume.mibPerS * MIB), note };
}

function hyperdiskBalanced(
  { iops, mibPerS }: Speed = volumeWithDefaults(VOLUME_TYPES['hyperdisk-balanced']),
): DiskModel {
  return {
    ...persistentDisk('hyperdisk-balanced', `Hyperdisk Balanced, ${groupDigits(iops)} IOPS`, iops, mibPerS * MIB),
    sources: [VOLUME_TYPES['hyperdisk-balanced'].source],
    asOf: '2026-10',
  };
}

function azurePremiumV2({ iops, mibPerS }: Speed = volumeWithDefaults(VOLUME_TYPES['azure-premium-v2'])): DiskModel {
  const title = `Azure Premium SSD v2, ${groupDigits(iops)} IOPS`;
  return {
    ...persistentDisk('azure-premium-v2', title, iops, mibPerS * MIB),
    sources: [AZURE_TYPES],
    asOf: '2025-11',
  };
}

const GOOGLE_MODELS: readonly DiskModel[] = [
  googleSsd('pd-ssd'),
  googleSsd('pd-balanced'),
  hyperdiskBalanced(),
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
  azurePremiumV2(),
  {
    ...persistentDisk('azure-standard-ssd', 'Azure Standard SSD E10', 500, 60e6),
    ...citeEvidence('azure-standard-ssd', AZURE_STANDARD, AZURE_TYPES),
    note: 'The p99 is fitted to one cluster under load. The median is assumed.',
    asOf: '2019-03',
    latency: lognormal(8000, 0.755, 0.005, 50, 100),
  },
];

// Physical drives and network storage

const local = { asOf: SOURCES_ACCESSED, writesPerSync: DEVICE_WRITES_PER_SYNC, limits: [] } as const;

const LOCAL_MODELS: readonly DiskModel[] = [
  {
    ...local,
    ...productClassCaveat(),
    name: 'nvme-plp',
    title: 'Enterprise NVMe with power-loss protection',
    ...citeEvidence('nvme-plp'),
    bytesPerS: 1e9,
    latency: DATA_CENTER_NVME_LATENCY,
  },
  {
    ...local,
    ...productClassCaveat('these drives lack power-loss protection and vary widely'),
    name: 'nvme-consumer',
    title: 'Consumer NVMe without power-loss protection',
    ...citeEvidence('nvme-consumer'),
    bytesPerS: 500e6,
    latency: lognormal(1700, 0.5, 0.001, 20, 100),
  },
  {
    ...local,
    ...productClassCaveat(),
    name: 'sata-ssd',
    title: 'Enterprise SATA SSD with power-loss protection',
    ...citeEvidence('sata-ssd'),
    note: ONE_MEASUREMENT_NOTE,
    bytesPerS: 400e6,
    latency: lognormal(320, 0.447, 0.001, 5, 20),
  },
  {
    ...local,
    name: 'hdd',
    title: 'HDD, 7,200 rpm',
    asOf: '2018-11',
    ...citeEvidence('hdd'),
    bytesPerS: 120e6,
    latency: lognormal(24_000, 0.45, 0.001, 100, 250),
  },
];

const unsourced = { sources: [], confidence: 'low', note: UNMEASURED_NOTE } as const;

/** Disk models that `etcdmark plan` never recommends, and lists only if the user names them. */
const UNLISTED: readonly DiskModel[] = [
  {
    ...local,
    ...citeEvidence('sata-ssd-consumer'),
    note: UNMEASURED_NOTE,
    name: 'sata-ssd-consumer',
    title: 'SATA SSD, consumer',
    bytesPerS: 300e6,
    latency: lognormal(3000, 0.6, 0.005, 50, 200),
  },
  {
    ...local,
    ...productClassCaveat(),
    ...citeEvidence('sd-card'),
    note: 'Based on the mean latency of a single card, whose slowest fsync took over 400 ms. The p99 is assumed.',
    name: 'sd-card',
    title: 'SD card, high-speed',
    bytesPerS: 20e6,
    latency: lognormal(1300, 0.45, 0.002, 100, 400),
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
  return UNLISTED.some((model) => model.name === parseVolumeName(name).product);
}

/** The disk models that `etcdmark plan` chooses its recommendation from. */
export const DISK_MODELS: readonly DiskModel[] = [...AWS_MODELS, ...GOOGLE_MODELS, ...AZURE_MODELS, ...LOCAL_MODELS];

export const ALL_DISK_MODELS: readonly DiskModel[] = [...DISK_MODELS, ...UNLISTED];
export const DISK_NAMES: readonly string[] = [...ALL_DISK_MODELS.map(({ name }) => name), ...DISK_ALIASES.keys()];

/** Finds a model by its name or alias, for example `gp3`, `gp2:334GiB` or `gp3:6000iops:250MiB/s`. Throws UsageError. */
export function findDiskModel(text: string): DiskModel {
  const name = resolveDiskAlias(text);
  const found = namedModel(name.trim().toLowerCase()) ?? parseVolumeModel(name);
  if (found !== undefined) return found;
  throw new UsageError(
    `unknown disk model '${text}': use one of ${DISK_NAMES.join(', ')}, or a volume such as gp2:334GiB, pd-ssd:30GiB, gp3:100GiB:6000iops:250MiB/s`,
  );
}

function namedModel(name: string): DiskModel | undefined {
  return ALL_DISK_MODELS.find((model) => model.name === name);
}

const MODEL_BUILDERS = new Map(
  Object.entries({
    gp3,
    io1: (volume) => provisionedIopsModel('io1', volume),
    io2: (volume) => provisionedIopsModel('io2', volume),
    'pd-ssd': (volume) => googleSsd('pd-ssd', volume),
    'pd-balanced': (volume) => googleSsd('pd-balanced', volume),
    'hyperdisk-balanced': hyperdiskBalanced,
    'azure-premium-v2': azurePremiumV2,
  } satisfies Record<keyof typeof VOLUME_TYPES, (volume: Volume) => DiskModel>),
);

function parseVolumeModel(text: string): DiskModel | undefined {
  const [kind = '', ...details] = text.split(':').map((part) => part.trim().toLowerCase());
  const { type, given } = parseVolumeName(text);
  if (Object.keys(given).length < details.length) return undefined;
  if (kind === 'gp2') return gp2(gp2SizeGiB(given, text));
  const buildModel = MODEL_BUILDERS.get(kind);
  if (type === undefined || buildModel === undefined) return withStatedLimits(kind, details);
  assertCreatable(kind, type, given, text);
  return {
    ...buildModel(volumeWithDefaults(type, given)),
    name: volumeName(kind, type, nonDefaultValues(type, given)),
  };
}

/**
 * Applies the suffixes of a volume name, such as `:6000iops`, to a model that is not in `MODEL_BUILDERS`. Size does not
 * affect performance. IOPS and throughput can be set unless the disk is sold in fixed tiers.
 */
function withStatedLimits(kind: string, details: readonly string[]): DiskModel | undefined {
  const model = namedModel(kind);
  const { given } = parseVolumeName(['', ...details].join(':'));
  if (model === undefined || Object.keys(given).length < details.length) return undefined;
  const { iops, mibPerS } = given;
  if (iops === undefined && mibPerS === undefined) return model;
  const { type, given: tier } = parseVolumeName(kind);
  if (tier.sizeGiB !== undefined || iops === 0 || mibPerS === 0) return undefined;
  if (type !== undefined) assertCreatable(kind, type, given, [kind, ...details].join(':'));
  const stated = [iops && flatLimit('writes', iops), mibPerS && flatLimit('bytes', mibPerS * MIB)].flatMap(
    (limit) => limit || [],
  );
  return {
    ...model,
    name: [kind, iops && `${iops}iops`, mibPerS && `${Number(mibPerS.toFixed(1))}MiB/s`].filter(Boolean).join(':'),
    ...(mibPerS && { bytesPerS: mibPerS * MIB }),
    limits: [...stated, ...model.limits.filter(({ unit }) => !stated.some((limit) => limit.unit === unit))],
  };
}

/** Keeps only the values that make performance differ from the default, so that `gp3:100GiB:3000iops` is named `gp3`. */
function nonDefaultValues(type: VolumeType, given: Partial<Volume>): Partial<Volume> {
  const [usual, volume] = [volumeWithDefaults(type), volumeWithDefaults(type, given)];
  if (type.perGiB !== undefined) return volume.sizeGiB === usual.sizeGiB ? {} : { sizeGiB: volume.sizeGiB };
  return definedOf({
    sizeGiB: given.iops === undefined && volume.iops < usual.iops ? volume.sizeGiB : undefined,
    iops: given.iops === usual.iops ? undefined : given.iops,
    mibPerS: type.base.mibPerS === 0 || given.mibPerS === usual.mibPerS ? undefined : given.mibPerS,
  });
}

function gp2SizeGiB({ sizeGiB = 100, iops, mibPerS }: Partial<Volume>, text: string): number {
  if (sizeGiB <= GP2_MAX_GIB && iops === undefined && mibPerS === undefined) return sizeGiB;
  throw new UsageError(
    `the volume '${text}' cannot be created, because gp2 performance depends only on its size (up to 16,384 GiB): use gp2:${Math.min(sizeGiB, GP2_MAX_GIB)}GiB`,
  );
}
