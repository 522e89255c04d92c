/** Describes the largest load that a disk carries. */
import { checksAffectedIn, timingLimitsMs, timingOf } from '../../../rules/disk/checks.ts';
import { timingChecks } from '../rules/knee-trial.ts';
import { buildProbeLimits } from '../../../rules/disk/probe.ts';
import { stallLimitMs } from '../../../rules/disk/stalls.ts';
import { UNCONFIRMED_MISS } from '../../../rules/knee-search.ts';
import { formatSeconds } from '../../../base/format/figures.ts';
import { type Probe } from '../../../results/run/index.ts';
import { checkNames } from '../../../rules/disk/checks.messages.ts';
import { carriedText, jobDurationSuffix, kneeSentences, loadText } from '../../../rules/disk/probe-knee.messages.ts';
import { type Blocks, chart, type CheckGroup, type DataTable, type Item, section } from '../../../report/blocks.ts';
import { latencyBySizeChart } from './charts/latency-by-size.ts';
import { SERIES } from '../../../report/charts/draw.ts';

const OTHER_CHECKS = checksAffectedIn('maximum', 'percentile').filter((id) => id !== 'wal-fsync');

interface NamedProbe {
  readonly name: string;
  readonly probe?: Probe | undefined;
}

/** The answer and what limits it, or nothing if the probe did not search. */
export function kneeTexts({ knee, load }: Probe, subject: string): string[] {
  return knee ? kneeSentences(knee, subject, load?.isDefault) : [];
}

/** Whether the limit can be the headline: it covers a load that passed, or is below one whose latency did not. */
export function isExplainedByLimit(probe: Probe): boolean {
  const { factor = 0, limit } = probe.knee?.headroom ?? {};
  if (probe.verdict === 'pass') return factor >= 1;
  return factor > 0 && factor < 1 && limit !== UNCONFIRMED_MISS && timingChecks(probe).includes(probe.checks[0]!);
}

/** Under a headline about the capacity, the checks are still those of the given load. */
export function withTestedLoad(groups: readonly CheckGroup[], { knee }: Probe): readonly CheckGroup[] {
  if (knee === undefined) return groups;
  const load = knee.size ? loadText(1, knee.size) : 'the given load';
  return groups.map((group) => ({ ...group, label: `${group.label} with ${load}` }));
}

/** Names the rows that are not from the first probe. */
export function trialNotes(probe: Probe): Item[] {
  return probe.checks.flatMap(({ id, trialFactor }) =>
    trialFactor === undefined
      ? []
      : { text: `${checkNames(id).name} is from a later trial with ${loadText(trialFactor, probe.knee?.size)}.` },
  );
}

/** A local drive has no burst credits. */
export function creditsNote({ knee, volume }: Probe): Item[] {
  if (!knee?.headroom.factor || volume.storage === 'local') return [];
  return [
    {
      text: `A volume with over ${formatSeconds(knee.drainedS)} of burst credits, such as gp2, sustains less. To check for them: etcdmark probe DIRECTORY --recipe sustained`,
    },
  ];
}

function listSearches(
  disks: readonly NamedProbe[],
): { label: string; probe: Probe; knee: NonNullable<Probe['knee']> }[] {
  return disks.flatMap(({ name, probe }) => (probe?.knee ? { label: name, probe, knee: probe.knee } : []));
}

const SEARCH_ENDS: Readonly<Partial<Record<string, string>>> = {
  time: 'the search time',
  interrupted: 'an interrupt',
  quota: 'etcd’s quota',
  kubernetes: 'Kubernetes',
  machine: 'this host',
  unconfirmed: 'an unconfirmed miss',
};

export function kneeTable(disks: readonly NamedProbe[]): DataTable | undefined {
  const rows = listSearches(disks).map(({ label, knee }) => [
    label,
    carriedText(knee) + (knee.headroom.factor > 0 ? jobDurationSuffix(knee.size?.jobDurationS) : ''),
    (knee.headroom.isLowerBound && !knee.fault
      ? SEARCH_ENDS[knee.headroom.limit]
      : knee.check && checkNames(knee.check).name) ?? '–',
  ]);
  return rows.length === 0 ? undefined : { columns: ['Disk', 'Capacity', 'Limited by'], rows };
}

/** One chart for each check that decided a limit, and then one for WAL fsync. */
export function kneeSection(disks: readonly NamedProbe[]): Blocks {
  const all = listSearches(disks);
  const lines = all.filter(({ knee }) => knee.size?.unit === all[0]!.knee.size?.unit).slice(0, SERIES.length);
  if (lines.length === 0) return undefined;
  const { probe } = lines[0]!;
  const limitsMs = timingLimitsMs(buildProbeLimits(probe));
  const others = OTHER_CHECKS.filter((id) => lines.some(({ knee }) => knee.check === id));
  return section(
    'Capacity',
    [...others, 'wal-fsync' as const].map((id) => {
      const timing = timingOf(id);
      return chart(`knee-${id}`, () => latencyBySizeChart(lines, id, timing ? limitsMs[timing] : stallLimitMs()));
    }),
  );
}
