/** Arranges runs as a grid of disks and workloads, and chooses the disk to recommend. */
import type { DiskResult } from '../results/documents.ts';
import type { DiskOption } from '../results/plan.ts';
import type { ResultOf } from '../results/result.ts';
import { diskVerdictOf, type Latency, type Probe, type Run, type Verdict, worstVerdict } from '../results/run/index.ts';
import { decidingReason, missingWorkloadReasons } from './assessment.ts';
import { diskFsyncMs } from './disk/stored.ts';
import { chooseBestDisks } from './planning/chosen.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

export interface DiskRow {
  readonly name: string;
  readonly cells: readonly DiskResult[];
  readonly runs: readonly Run[];
  readonly probe: Probe | undefined;
  /** The plan's evaluation of a simulated disk. */
  readonly offer: DiskOption | undefined;
  /** The error that ended this disk's measurement. */
  readonly error: string | undefined;
  readonly isComplete: boolean;
  /** The verdict of the workloads, and of the probe or the plan. */
  readonly verdict: Verdict;
}

export interface DiskGrid {
  readonly workloads: readonly string[];
  readonly rows: readonly DiskRow[];
  readonly isSimulated: boolean;
  readonly isInterrupted: boolean;
  /** The recommended disk, or several equal ones. Empty after an interrupt, because a missing result could change the choice. */
  readonly best: readonly DiskRow[];
}

export type GridInput = Pick<ResultOf<'disk-comparison'>, 'disks' | 'plan' | 'notMeasured' | 'errors'>;

/** The names of the rows. The plan has its disks in the same order. */
export function listDiskNames({ disks, notMeasured = [] }: GridInput): string[] {
  return [...new Set([...disks.map(({ model }) => model), ...notMeasured])];
}

const PROBED_REASONS: readonly (string | undefined)[] = [
  'objection',
  'measured-limit',
  'unconfirmed-limit',
  'larger-database',
  'sleeps',
  'provisional',
];

export function buildGrid(input: GridInput): DiskGrid {
  const { disks, plan, errors = [] } = input;
  const workloads = [...new Set(disks.map(({ run }) => run.profile.name))];
  const names = listDiskNames(input);
  const offers = plan?.disks ?? [];
  const rows = names.map((name, i): DiskRow => {
    const cells = disks.filter(({ model }) => model === name);
    const runs = cells.map(({ run }) => run);
    const { disk, target } = runs[0] ?? {};
    // A probe beside a simulated disk is about the local one.
    const probe = target?.diskModel === undefined ? disk : undefined;
    const isComplete = runs.length >= workloads.length && missingWorkloadReasons(runs).length === 0;
    const verdicts = probe ? [decidingReason(runs)?.verdict ?? 'inconclusive'] : cells.map(({ verdict }) => verdict);
    // A plan that leaves out some disks is matched by name.
    const offer = offers.length === names.length ? offers[i] : offers.find((other) => other.name === target?.diskModel);
    // A simulation has no backend commits and uses up no burst credits, so it can pass a disk that the plan fails.
    if (offer?.verdict === 'fail') verdicts.push('fail');
    // Nor can it settle what a probe of the real disk left open.
    if (offer?.confidence === 'measured' && PROBED_REASONS.includes(offer.reason)) verdicts.push(offer.verdict);
    const error = errors.find(({ model }) => model === name)?.text;
    return {
      name,
      cells,
      runs,
      probe,
      offer,
      isComplete,
      error,
      verdict: worstVerdict([...verdicts, isComplete && error === undefined ? 'pass' : 'inconclusive']),
    };
  });
  const isInterrupted = rows.some(wasInterrupted);
  return {
    workloads,
    rows,
    isSimulated: disks.some(({ run }) => run.target.diskModel !== undefined),
    isInterrupted,
    best: isInterrupted ? [] : plan ? chooseByPlan(rows) : chooseByResults(rows),
  };
}

/** The disks whose runs decide the settings: the recommended ones, or else the measured ones with the best verdict. */
export function chooseAdvisedDisks({ rows, best }: DiskGrid): DiskRow[] {
  const measured = rows.filter(({ runs }) => runs.length > 0);
  const finished = measured.filter(({ isComplete, error }) => isComplete && error === undefined);
  const choices = [
    finished.filter((row) => best.includes(row)),
    finished.filter(({ verdict }) => verdict === 'pass'),
    finished.filter(({ verdict }) => verdict === 'inconclusive'),
    finished,
  ];
  return choices.find(({ length }) => length > 0) ?? measured;
}

/** The plan's verdict on a disk. A cluster that outgrows etcd does so on any disk. */
export function offerVerdict({ offer }: DiskRow): Verdict {
  return offer === undefined || offer.reason === 'beyond-limits' ? 'pass' : offer.verdict;
}

function wasInterrupted({ runs, error }: DiskRow): boolean {
  const hasEndedEarly = runs.length === 0 || missingWorkloadReasons(runs).length > 0;
  return runs.some((run) => run.isInterrupted) || (hasEndedEarly && error === undefined);
}

/** The runs play no part, so a busy host cannot change what to buy. */
function chooseByPlan(rows: readonly DiskRow[]): DiskRow[] {
  const chosen = chooseBestDisks(rows.flatMap(({ offer }) => offer ?? []));
  return rows.filter(({ offer }) => offer !== undefined && chosen.includes(offer));
}

/** Applies the plan's rule to measured disks, which have no price. */
function chooseByResults(rows: readonly DiskRow[]): DiskRow[] {
  const offers = rows
    .filter(({ isComplete, error }) => isComplete && error === undefined)
    .map((row, i) => ({
      row,
      name: String(i),
      verdict: ownVerdict(row),
      syncP99Ms: fsyncLatency(row).p99 ?? Infinity,
      confidence: 'measured' as const,
      meetsOrder: true,
      pricePerMonth: null,
    }));
  const [best] = chooseBestDisks(offers);
  if (best?.verdict !== 'pass') return [];
  return offers
    .filter(({ verdict, row }) => verdict === 'pass' && !isClearlySlower(row, best.row))
    .map(({ row }) => row);
}

/** The verdict on a disk apart from its host. The probe separates the two, so it decides unless a workload failed. */
function ownVerdict({ probe, cells, verdict }: DiskRow): Verdict {
  if (probe === undefined || verdict === 'pass') return verdict;
  const each = cells.map(({ run, verdict }) => (run.workloadProbe ? diskVerdictOf(run.workloadProbe) : verdict));
  return each.includes('fail') ? 'fail' : diskVerdictOf(probe);
}

/** The probe's WAL fsyncs, or else those of the slowest workload. */
export function fsyncLatency({ probe, runs }: DiskRow): Latency {
  if (probe) return diskFsyncMs(probe);
  return runs.map(({ server }) => server.walFsyncMs).reduce((a, b) => ((b.p99 ?? 0) > (a.p99 ?? 0) ? b : a));
}

/** One disturbed minute can multiply a p99, so a longer tail counts only if every workload had it too. */
function isClearlySlower(row: DiskRow, other: DiskRow): boolean {
  const { diskMedianNoise, diskTailNoise } = DEFAULT_THRESHOLDS;
  const ratio = (level: 'p50' | 'p99'): number => fsyncLatency(row)[level]! / fsyncLatency(other)[level]!;
  const isRepeated = row.runs.every(({ profile, server }) =>
    other.runs.some((run) => run.profile.name === profile.name && run.server.walFsyncMs.p99! < server.walFsyncMs.p99!),
  );
  return ratio('p50') >= diskMedianNoise.value || (ratio('p99') >= diskTailNoise.value && isRepeated);
}
