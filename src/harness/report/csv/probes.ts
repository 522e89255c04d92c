/** The tables of probes: one row per disk. */
import { MIB } from '../../../common/base/byte-units.ts';
import { diskFsyncMs, longestFsyncMs } from '../../rules/disk/stored.ts';
import type { ResultOf } from '../../results/result.ts';
import { type Probe } from '../../results/run/index.ts';
import type { Headroom } from '../../results/run/knee.ts';
import { type Columns, columnsOfPart, type CsvTable, tabulate } from './table.ts';

/** The value that a check judged, which can be that of the worst period, or leave out the host's delays. */
function checkedValue(probe: Probe, checkId: string): number | undefined {
  return probe.checks.find(({ id }) => id === checkId)?.measured;
}

export function probedFsyncP99Ms(probe: Probe): number | null {
  return checkedValue(probe, 'wal-fsync') ?? diskFsyncMs(probe).p99;
}

type MaxLoad = Omit<Headroom, 'limit'>;

/** A lower bound of 0 means that the max load is unknown. */
export const HEADROOM_COLUMNS = columnsOfPart<MaxLoad, MaxLoad>(
  {
    'Max load (multiple)': ({ factor }) => factor,
    'Max load (jobs)': ({ jobs }) => jobs,
    'Max load (nodes)': ({ nodes }) => nodes,
    'Max load is a lower bound': ({ isLowerBound }) => isLowerBound,
  },
  (load) => (load.isLowerBound && (load.jobs ?? load.nodes ?? load.factor) === 0 ? undefined : load),
);

const PROBE_COLUMNS: Columns<Probe> = {
  'Started (UTC)': ({ startedAt }) => startedAt,
  Recipe: ({ recipe }) => recipe,
  'fsync p50 (ms)': (probe) => diskFsyncMs(probe).p50,
  'fsync p99 (ms)': probedFsyncP99Ms,
  'fsync p99 limit (ms)': ({ budgetMs }) => budgetMs,
  'fsync max (ms)': longestFsyncMs,
  'Backend commit p99 (ms)': (probe) => checkedValue(probe, 'backend-commit') ?? probe.backendCommitMs?.p99,
  'Write latency p99 (ms)': (probe) => checkedValue(probe, 'write-wait') ?? probe.writeWaitMs?.p99,
  IOPS: ({ traits }) => traits?.iops,
  'Throughput (MiB/s)': ({ traits }) => traits && traits.bytesPerS / MIB,
  'Throughput may be a burst': ({ traits }) => traits?.mayBeBurst,
  'Free (bytes)': ({ volume }) => volume.freeBytes,
  Filesystem: ({ volume }) => volume.filesystem,
  Device: ({ volume }) => volume.device,
  ...columnsOfPart(HEADROOM_COLUMNS, ({ knee }: Probe) => knee?.headroom),
};

export function probesTable(probes: readonly Probe[]): CsvTable {
  return tabulate(probes, {
    Path: ({ path }) => path,
    Host: ({ environment }) => environment?.hostName,
    Verdict: ({ verdict }) => verdict,
    ...PROBE_COLUMNS,
  });
}

export function fleetTable({ hosts, storageClasses }: ResultOf<'fleet'>): CsvTable {
  return tabulate(hosts, {
    [storageClasses ? 'StorageClass' : 'Host']: ({ host }) => host,
    Verdict: ({ verdict }) => verdict,
    ...columnsOfPart(PROBE_COLUMNS, ({ probe }: (typeof hosts)[number]) => probe),
    Error: ({ error }) => error,
  });
}
