/** A probe at a glance: the answer, one row for each check, and the next step. */
import { cpuRemedy, DEFAULT_THRESHOLDS, isRemark, isWellWithin, latePercent, obstacleOf } from '../../judge/index.ts';
import { RESOURCES } from '../../judge/resources.ts';
import { judgedLatency, judgedName, liveEtcdTexts, recipeView } from '../../probe/index.ts';
import {
  besideLimit,
  clusterText,
  formatMs,
  formatNumber,
  formatSeconds,
  type Probe,
  type ProbeCheck,
} from '../../results/run/index.ts';
import { type AnswerBlock, type CheckRow, type Item, MARKS, worstMarksFirst } from '../blocks.ts';
import { joined } from './parts.ts';
import { budgetOf, hasHiccup, isAtLimit, neighbourText, NO_RESERVE, p99Verdict } from './probe-answer.ts';

/** For each check: the name of its row, what is wrong if it fails, and what helps. */
const CHECKS: Readonly<Record<string, readonly [name: string, fault: string, remedy?: string]>> = {
  'wal-fsync': ['WAL fsync p99', 'is too slow'],
  'backend-commit': ['Backend commit p99', 'is too slow'],
  'write-wait': ['Write wait', 'is too slow'],
  'slowest-period': ['Slowest period p99', 'becomes too slow'],
  stall: ['Longest stall', 'stalls too long', 'Find what else uses the disk or its host, or use another disk.'],
  size: ['Free space', 'is too small', 'Use a larger volume.'],
  iops: ['IOPS', 'has too few IOPS', 'Raise the IOPS of the volume, and check the limit of the machine.'],
  throughput: [
    'Throughput',
    'has too little throughput',
    'Raise the throughput of the volume, and check the limit of the machine.',
  ],
  safety: ['Safety', 'is unsafe'],
};
const USUAL_REMEDY = 'Use a faster disk, or give etcd a disk of its own.';

export function probeSummary(
  probe: Probe,
): Required<Pick<AnswerBlock, 'verdict' | 'text' | 'checks' | 'notes' | 'next'>> {
  return {
    verdict: probe.verdict,
    text: probeSentence(probe),
    checks: probeRows(probe),
    notes: probeNotes(probe),
    next: [joined([testedText(probe), probeNext(probe)], ' ')].filter(Boolean),
  };
}

/** `/var/lib/etcd is good for etcd (300 nodes)`. */
export function probeSentence(probe: Probe): string {
  const { path, verdict, plan, budget } = probe;
  const cluster = clusterText(probe.cluster);
  const holds = cluster === undefined ? '' : ` (${cluster})`;
  // A looser budget says nothing about etcd's own limit.
  const isOwnBudget = budget !== undefined && !budget.name.startsWith('etcd');
  const goal = plan ? 'the plan' : isOwnBudget ? `a budget of ${formatMs(budget.p99Ms)}` : 'etcd';
  if (verdict === 'pass') return `${path} ${goal === 'etcd' ? 'is good for' : 'meets'} ${goal}${holds}`;
  if (verdict === 'fail') return `${path} ${faultOf(probe)} for ${goal}${holds}`;
  return `${path} is inconclusive${holds}: ${obstacleOf(probe) ?? doubtOf(probe)}`;
}

function doubtOf(probe: Probe): string {
  const { checks = [], decidedBy } = probe;
  const { measured, needed = 0 } =
    decidedBy === undefined
      ? { measured: judgedLatency(probe).p99 ?? undefined, needed: budgetOf(probe) }
      : (checks.find(({ id }) => id === decidedBy) ?? {});
  if (measured === undefined) return 'not everything was measured';
  const isFar = isWellWithin(measured, needed) && !RESOURCES.some(({ id }) => id === decidedBy);
  return isFar && !isAtLimit(probe) ? 'the test was too short' : 'it is too close to a limit';
}

/** As a line of progress. */
export function probeLine(probe: Probe): string {
  return `${MARKS[probe.verdict].sign} ${probeSentence(probe)}`;
}

/** `is too slow`. */
function faultOf({ decidedBy = 'wal-fsync' }: Probe): string {
  return CHECKS[decidedBy]?.[1] ?? 'is not good enough';
}

export function probeRows(probe: Probe): CheckRow[] {
  const { checks = [] } = probe;
  const { p99 } = judgedLatency(probe);
  const p99Row = rowOf(probe, {
    id: 'wal-fsync',
    verdict: p99Verdict(probe),
    measured: p99 ?? undefined,
    needed: budgetOf(probe),
  });
  const order = Object.keys(CHECKS);
  const others = checks
    // Early releases stored only a sentence, which is among the notes.
    .filter(({ id, needed }) => id !== 'wal-fsync' && (needed !== undefined || id === 'safety'))
    .sort((a, b) => order.indexOf(a.id) - order.indexOf(b.id));
  const rowsOf = (isDeciding: boolean): CheckRow[] =>
    others.filter(({ id }) => (id === probe.decidedBy) === isDeciding).map((check) => rowOf(probe, check));
  return worstMarksFirst([
    ...rowsOf(true),
    { ...p99Row, name: `${capitalized(judgedName(probe))} p99` },
    ...rowsOf(false),
  ]);
}

/** For one line among those of other volumes. */
export function decidingText(probe: Probe): string {
  const [{ name, value, limit }] = probeRows(probe) as [CheckRow];
  return obstacleOf(probe) ?? `${name} ${value}, ${limit}`;
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

function rowOf(probe: Probe, check: Omit<ProbeCheck, 'text' | 'source'>): CheckRow {
  const { id, verdict, measured, needed = 0 } = check;
  const [name = id] = CHECKS[id] ?? [];
  if (id === 'safety') {
    const value = { pass: 'no fault seen', fail: 'unsafe', inconclusive: 'unknown' }[verdict];
    return { mark: verdict, name, value, limit: 'needs durable syncs' };
  }
  const resource = RESOURCES.find((one) => one.id === id);
  const format = resource?.format ?? formatMs;
  // A pass with a figure over its limit has had short stalls, each of which counts once.
  const isTolerated =
    verdict === 'pass' && !resource && ((id === 'stall' && hasHiccup(probe)) || (measured ?? 0) >= needed);
  return {
    mark: isTolerated ? 'warning' : verdict,
    name: id === 'write-wait' && probe.load ? `${name} p${100 - latePercent(probe.load)}` : name,
    value: measured === undefined ? 'not measured' : besideLimit(measured, needed, format),
    limit: `${resource ? 'needs' : 'limit'} ${format(needed)}`,
  };
}

/** The other warnings are about the host or the method, and --details has them. */
const NOTED = ['stall', 'not-linux', 'small-volume', 'missing-path', 'cgroup-limit', 'other-jobs'];

export function probeNotes(probe: Probe): Item[] {
  const { warnings, checks = [], cause, cluster: { peerRttMs = 0, leastWriteMs } = {} } = probe;
  const isNoted = ({ code, rulesOutVerdict, isUnsafe }: Probe['warnings'][number]): boolean =>
    NOTED.includes(code) ||
    (code === 'steal-time' && probe.verdict !== 'pass') ||
    code.startsWith('fio-') ||
    (rulesOutVerdict ?? isUnsafe ?? false);
  const worded = checks.filter(
    ({ id, verdict, needed }) => verdict !== 'pass' && needed === undefined && !['wal-fsync', 'safety'].includes(id),
  );
  return [
    ...worded.map(({ verdict, text }): Item => ({ mark: verdict, text: `${text}.` })),
    ...[recipeView(probe).headline, neighbourText(probe)].flatMap((text) => (text === undefined ? [] : { text })),
    ...(cause === undefined ? [] : [{ text: `Cause: ${cause}.` }]),
    ...warnings.filter((one) => isNoted(one) && !isRemark(one)).map(({ text }): Item => ({ mark: 'warning', text })),
    ...[liveEtcdTexts(probe).join('; ')].filter(Boolean).map((text) => ({ text: `${capitalized(text)}.` })),
    ...(leastWriteMs
      ? [{ text: `With a round trip of ${formatMs(peerRttMs)}, a write takes at least ${formatMs(leastWriteMs)}.` }]
      : []),
  ];
}

export function testedText({ durationS, load, plan, recipe, backendCommitMs, compaction }: Probe): string | undefined {
  if (durationS === undefined) return undefined;
  const tested = `${recipe === 'fio' ? 'fio ran' : 'Tested'} for ${formatSeconds(Math.round(durationS) || durationS)}`;
  if (load === undefined)
    return recipe === undefined || recipe === 'fio' ? `${tested}.` : `${tested} with the recipe ${recipe}.`;
  const rate = `${formatNumber(load.writesPerS)} writes/s`;
  const under =
    load.name === undefined
      ? `at ${rate}`
      : plan
        ? `with bursts of ${formatNumber(plan.burstWritesPerS)} writes/s`
        : `under ${load.name} (${rate})`;
  return `${tested} ${under}${!backendCommitMs ? ', without commits' : compaction ? '' : ', without a compaction'}.`;
}

/** Assumed: long enough for the burst credits of small cloud volumes to end. */
const THOROUGH_S = 6 * DEFAULT_THRESHOLDS.alertWindow.value;

/** `durationFlag` sets the time of the probe in this command. */
export function probeNext(probe: Probe, durationFlag = '--duration'): string | undefined {
  const {
    verdict,
    decidedBy = 'wal-fsync',
    durationS = 0,
    load,
    liveEtcd,
    plan,
    traits,
    secondsToDecide,
    recipe,
  } = probe;
  if (verdict === 'pass')
    return load && durationS < THOROUGH_S - 1
      ? `To catch rarer stalls: ${durationFlag} ${THOROUGH_S / 60}m`
      : undefined;
  // The warning has the fix.
  if (verdict === 'fail')
    return decidedBy === 'safety' ? undefined : (CHECKS[decidedBy]?.[2] ?? cpuRemedy(probe) ?? USUAL_REMEDY);
  const obstacle = probe.warnings.find(({ rulesOutVerdict }) => rulesOutVerdict);
  if (obstacle) return cpuRemedy({ warnings: [obstacle] });
  if (plan && traits === undefined) {
    return liveEtcd
      ? 'Stop etcd first, or add --live-etcd-at-risk.'
      : 'To measure IOPS and throughput, let the probe run for 10 s or more.';
  }
  if (RESOURCES.some(({ id }) => id === decidedBy)) return CHECKS[decidedBy]![2];
  if (recipe === 'fio') return 'To decide, run etcdmark probe on that disk.';
  if (isAtLimit(probe) || secondsToDecide === null) return cpuRemedy(probe) ?? NO_RESERVE;
  return `To decide, probe for longer: ${durationFlag} ${Math.ceil(Math.min(THOROUGH_S, Math.max(60, secondsToDecide ?? 3 * durationS)))}s`;
}
