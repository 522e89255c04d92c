/** The findings of a run in words. */
import { definedOf } from '../../../common/base/defined.ts';
import type { Unsafe, DiskCheck } from '../../judge/disk/shapes.ts';
import { DURABILITY } from '../../judge/disk/volume.ts';
import type { FindingRuling } from '../../judge/findings.ts';
import { DISK_METRICS } from '../../judge/run/disks.ts';
import { DEFAULT_THRESHOLDS, ETCD_MIXIN } from '../../judge/thresholds.ts';
import {
  countOf,
  formatBytes,
  formatCount,
  formatMs,
  formatSeconds,
  formatShare,
  type Check,
  type Evidence,
  type Finding,
  fullVolumeText,
  SEVERITIES,
  type MeasuredRun,
  type Run,
  type RunCause,
  wrongAnswers,
} from '../../results/run/index.ts';
import { checkNames, remedyText, sharedDiskText, unsafeWords, wordedCheck } from '../disk-checks.ts';
import { worded, type Wording } from '../wording.ts';
import { nextStep } from './next-steps.ts';

/** `text` says what it means, if the title and the next step do not. */
type Words = Pick<Finding, 'title'> &
  Partial<Pick<Finding, 'because' | 'source'> & Record<'text' | 'next', string | undefined>>;

export interface Explained {
  readonly run: MeasuredRun;
  readonly cause: RunCause | undefined;
  /** What is known against the volume of started members. */
  readonly unsafe: Unsafe | undefined;
  /** The figures behind the cause, or behind there being none. */
  readonly because: Evidence[];
  /** The WAL's p99 that advice uses. */
  readonly syncs: Evidence | undefined;
}

const { walFsyncHealthyP99, backendCommitP99, dominantShare, slowGeneratorMs, quotaFullShare, fragmentedShare } =
  DEFAULT_THRESHOLDS;

function ofCheck(
  found: Check | DiskCheck,
  { run, syncs }: Explained,
): Required<Pick<Words, 'because' | 'source' | 'next'>> {
  const {
    id,
    verdict,
    text,
    measured: value,
    next,
  } = 'text' in found ? found : wordedCheck(found, { hasLinks: !!run.target.links });
  const own = { text, ...(!('text' in found) && definedOf({ metric: DISK_METRICS[id], value, unit: value && 'ms' })) };
  const isOfWal = id === 'wal-fsync' || (verdict === 'pass' && id !== 'backend-commit');
  return { because: [isOfWal && syncs ? syncs : (own as Evidence)], source: walFsyncHealthyP99.source, next };
}

function counted(title: string, metric: string): (found: { measured: number }) => Words {
  return ({ measured: value }) => ({
    title,
    text: `${title}: ${formatCount(value)}.`,
    because: [{ text: title, metric, value }],
  });
}

export function causeText({ cause, because }: RunCause): string {
  return `${cause === 'unknown' ? 'The cause is unknown' : 'The cause'}: ${because}`;
}

const FINDINGS: Wording<FindingRuling, Words, Explained> = {
  'wrong-answers': (_, { run }) => ({
    title: 'The target gave wrong answers',
    next: 'Find the cause first. Until then its latencies and rates mean nothing.',
    because: wrongAnswers(run.audit!).map((text) => ({ text })),
  }),
  'volume-full': (_, { run }) => ({
    title: 'The volume ran full',
    next: 'Run the load again, with --data-root on a larger volume or with a shorter --duration.',
    because: [{ text: fullVolumeText(run)! }],
    source: 'etcd ends if it cannot write the next segment of its log',
  }),
  'disk-unsafe': (_, { run, unsafe }) => {
    const probed = run.disk?.warnings.find(({ isUnsafe }) => isUnsafe);
    const { text, next } = probed ?? unsafeWords(unsafe!);
    return { title: 'The volume is unsafe', next, because: [{ text: probed?.title ?? text }], source: DURABILITY };
  },
  'disk-healthy': ({ check }, context) => ({
    title: 'The disk is fast enough for etcd',
    text: 'Its synced writes stay within etcd’s budget.',
    because: context.syncs ? [context.syncs] : ofCheck(check, context).because,
    source: walFsyncHealthyP99.source,
  }),
  'disk-in-doubt': ({ check }, context) => ({
    title: 'text' in check ? 'The disk probe is inconclusive' : 'The disk may be too slow',
    ...ofCheck(check, context),
  }),
  'disk-fault': ({ check }, context) => ({
    title: `The disk ${checkNames(check.id).fault}`,
    ...ofCheck(check, context),
  }),
  'slow-backend-commit': ({ check }, context) => ({
    title: 'Backend commits are slow',
    ...ofCheck(check, context),
    source: backendCommitP99.source,
  }),
  'disk-became-slower': ({ slowdowns }) => ({
    title: 'The disk became slower during the run',
    next: 'This is typical of a volume whose burst credits ran out. Check its burst balance. Then move etcd’s data to a volume with enough guaranteed writes per second, which nothing else uses.',
    because: slowdowns.map(({ t, member, beforeMs, afterMs }) => ({
      text: `After ${formatSeconds(t)}, the mean WAL fsync of ${member} rose from ${formatMs(beforeMs)} to ${formatMs(afterMs)}`,
      ...{ metric: 'samples.walFsyncMeanMs', value: afterMs, unit: 'ms' },
    })),
    source: walFsyncHealthyP99.source,
  }),
  'disk-unknown': ({ members }) => ({
    title: `The disk ${members.length === 0 ? '' : `of ${members.join(', ')} `}was not measured`,
    text: 'This run does not show how fast the volume under etcd is.',
    next: 'Probe the data directory of each member, on its machine: etcdmark probe /var/lib/etcd',
    source: walFsyncHealthyP99.source,
  }),
  'disk-warning': ({ warning: { text, title = text, next } }, { run }) => ({
    title: title.replace(/\.$/, ''),
    next,
    because: [{ text: `Volume of ${run.disk!.path}` }],
    source: 'etcdmark, disk probe',
  }),
  'bottleneck-none': (_, { because }) => ({
    title: 'No bottleneck at this load',
    text: 'The target completed the load.',
    because,
    source: dominantShare.source,
  }),
  bottleneck: (_, { cause, because }) => ({
    title: causeText(cause!),
    next: cause!.steps[0],
    because,
    source: dominantShare.source,
  }),
  'slow-generator': ({ host, lateness }) => ({
    title: `The load generator on ${host} was slower than the others`,
    next: 'Its requests make the latencies of this run worse. Check the CPU of that host and its network to the target, or leave it out.',
    because: lateness.map(({ figure, ownMs, usualMs }) => ({
      text: `It ${figure === 'serviceMs' ? 'waited for answers (median)' : 'sent requests late (p99)'}: ${formatMs(ownMs)}; the others: ${formatMs(usualMs)}`,
      ...{ value: ownMs, unit: 'ms' },
    })),
    source: slowGeneratorMs.source,
  }),
  'no-steady-state': (_, { run }) => ({
    title: 'The run did not reach a steady state',
    text: run.steadyState!.text,
    next: nextStep('longer', run),
    source: 'Barrett and others, "Virtual machine warmup blows hot and cold" (2017)',
  }),
  'leader-changes': ({ measured: value }) => ({
    title: 'Unexpected leader changes',
    because: [{ text: countOf(value, 'leader change'), metric: 'server.leaderChanges', value }],
    source: ETCD_MIXIN,
  }),
  'quota-near': ({ measured: value, needed }) => ({
    title: 'The database has almost reached its quota',
    next: 'etcd refuses all writes when its database reaches the quota. Compact, then defragment one member at a time, the leader last. Then find out what fills the database.',
    because: [
      {
        text: `${formatBytes(value)} of ${formatBytes(needed)}, ${formatShare(value / needed)}`,
        metric: 'server.dbSizeBytes',
        value,
        unit: 'bytes',
      },
    ],
    source: quotaFullShare.source,
  }),
  fragmented: ({ measured: value, needed }) => ({
    title: 'Most of the database file is unused',
    text: 'Unused pages count towards the quota until the member is defragmented.',
    because: [
      {
        text: `${formatBytes(value)} in use of ${formatBytes(needed)}`,
        metric: 'server.dbInUseBytes',
        value,
        unit: 'bytes',
      },
    ],
    source: fragmentedShare.source,
  }),
  'even-members': ({ measured: members }) => ({
    title: `${members} members tolerate no more failures than ${members - 1}`,
    next:
      members > 2
        ? `Remove one member, or add one to tolerate ${members / 2} failures.`
        : 'If one of them fails, etcd refuses all writes. Add a third member.',
    because: [
      { text: `${members} members need ${members / 2 + 1} for a majority`, metric: 'target.members', value: members },
    ],
    source: 'etcd documentation, FAQ',
  }),
  'bundled-target': (_, { run }) => ({
    title: 'This run measured the bundled cluster, not etcd',
    text: run.target.diskModel
      ? 'Its disk was simulated, so the result is only as good as the model: probe a real volume before you rely on it. Rates, CPU and memory use are not those of etcd.'
      : 'The result for the disk is valid for etcd on the same volume. Rates, latencies, CPU and memory use are not.',
    next: nextStep('realEtcd', run),
    because: [{ text: `Target: bundled cluster, ${countOf(run.target.members, 'member')}` }],
  }),
  'proposals-failed': counted('Failed Raft proposals', 'server.proposalsFailed'),
  'skipped-arrivals': counted('Requests that were never sent', 'total.skipped'),
  'request-errors': counted('Failed requests', 'total.errors'),
  'slow-network': (_, { cause }) => ({ title: 'The network between the members is slow', text: cause!.evidence[0] }),
  'shared-disk': (_, { run }) => ({
    title: 'One member alone may be fast enough on this disk',
    text: `${sharedDiskText(run.target.members)}.`,
    next: remedyText('shared', { hasLinks: !!run.target.links }),
  }),
};

export function wordedFinding(found: FindingRuling, context: Explained): Finding {
  const { id, code = id, severity } = found;
  const { title, text, next, because = [], source = 'etcdmark, measurement rules' } = worded(FINDINGS, found, context);
  const settle = text !== undefined || severity === 'unknown' ? next : undefined;
  return { code, severity, title, text: text ?? next ?? '', because, ...definedOf({ settle }), source };
}

/** One finding for each code. A finding that not all runs have names those that do, unless it is about the disk, which all share. */
export function commonFindings(runs: readonly Run[]): Finding[] {
  const all = runs
    .flatMap(({ findings }) => findings)
    .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  return all
    .filter(({ code }, i) => all.findIndex((one) => one.code === code) === i)
    .map((worst) => {
      const having = runs.filter(({ findings }) => findings.some(({ code }) => code === worst.code));
      const isOfAll =
        having.length === runs.length || (worst.code.startsWith('disk-') && having[0]!.disk !== undefined);
      return isOfAll
        ? worst
        : { ...worst, title: `${worst.title} (${having.map(({ profile }) => profile.name).join(', ')})` };
    });
}
