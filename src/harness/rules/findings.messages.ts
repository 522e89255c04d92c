/** Messages for a run's findings. */
import { definedOf } from '../../common/base/defined.ts';
import type { DurabilityProblem, DiskCheck } from './disk/types.ts';
import { DURABILITY } from './disk/volume.ts';
import type { FindingRuling } from './findings.ts';
import { DISK_METRICS } from './run/disks.ts';
import { LONG_WORKLOAD_S, DEFAULT_THRESHOLDS, ETCD_MIXIN } from './thresholds.ts';
import { pluralize, formatBytes, formatCount, formatMs, formatSeconds, formatPercent } from '../base/format/figures.ts';
import {
  type Check,
  type Evidence,
  type Finding,
  volumeFaultText,
  SEVERITIES,
  type MeasuredRun,
  type Run,
  type RunCause,
  listViolations,
} from '../results/run/index.ts';
import {
  checkNames,
  remedyText,
  sharedDiskText,
  describeDurabilityProblem,
  toStoredCheck,
} from './disk/checks.messages.ts';
import { listText, lookUpWording, type Wording } from './look-up.messages.ts';
import { REPAIR_VOLUME } from './run/reasons.messages.ts';
import { nextStep } from './run/next-steps.messages.ts';

/** `text` is an explanation, for when the title and the next step are not enough. */
type Words = Pick<Finding, 'title'> &
  Partial<Pick<Finding, 'because' | 'source'> & Record<'text' | 'next', string | undefined>>;

export interface FindingContext {
  readonly run: MeasuredRun;
  readonly cause: RunCause | undefined;
  /** Why the volume of the started members is unsafe, if it is. */
  readonly unsafe: DurabilityProblem | undefined;
  /** The evidence for the cause, or for the absence of one. */
  readonly because: Evidence[];
  /** The WAL fsync p99 that recommendations are based on. */
  readonly syncs: Evidence | undefined;
}

const { walFsyncHealthyP99, backendCommitP99, dominantShare, slowGeneratorMs, quotaFullShare, fragmentedShare } =
  DEFAULT_THRESHOLDS;

/** A probe's checks are stored with their messages. The members' checks come from the judge, and have none yet. */
function isProbeCheck(check: Check | DiskCheck): check is Check {
  return 'text' in check;
}

interface CheckWords {
  readonly evidence: Evidence;
  readonly next: string | undefined;
}

function describeProbeCheck({ text, next }: Check): CheckWords {
  return { evidence: { text }, next };
}

function describeMemberCheck(check: DiskCheck, run: MeasuredRun): CheckWords {
  const { text, measured: value, next } = toStoredCheck(check, { hasLinks: !!run.target.links });
  const figures = definedOf({ metric: DISK_METRICS[check.id], value, unit: value === undefined ? undefined : 'ms' });
  return { evidence: { text, ...figures }, next };
}

/** The evidence and next step for a disk check. `probed` is the probe's result, if it passed a check that the members missed. */
function checkEvidence(
  check: Check | DiskCheck,
  { run, syncs }: FindingContext,
  probed?: Check,
): Required<Pick<Words, 'because' | 'source' | 'next'>> {
  const { evidence, next } = isProbeCheck(check) ? describeProbeCheck(check) : describeMemberCheck(check, run);
  const citesWalFsync = check.id === 'wal-fsync' || (check.verdict === 'pass' && check.id !== 'backend-commit');
  const because = [citesWalFsync && syncs ? syncs : evidence];
  if (probed) {
    because.push({
      text: `The probe measured ${formatMs(probed.measured!)} on the same volume, but the members’ slower result takes precedence`,
    });
  }
  return { because, source: walFsyncHealthyP99.source, next };
}

function countFindingWords(title: string, label: string, metric: string): (found: { measured: number }) => Words {
  return ({ measured: value }) => ({
    title,
    text: `${label}: ${formatCount(value)}.`,
    because: [{ text: label, metric, value }],
  });
}

export function causeText({ cause, because }: RunCause): string {
  return `${cause === 'unknown' ? 'Cause unknown' : 'Cause'}: ${because}`;
}

const FINDINGS: Wording<FindingRuling, Words, FindingContext> = {
  'wrong-answers': (_, { run }) => ({
    title: 'The target failed the consistency check',
    next: 'Investigate this first. The latency and throughput results are not valid until it is fixed.',
    because: listViolations(run.audit!).map((text) => ({ text })),
  }),
  'volume-full': (_, { run }) => ({
    title: 'The volume ran out of space',
    next: 'Free up space, or rerun on a larger volume or with a shorter --duration.',
    because: [{ text: volumeFaultText(run)! }],
    source: 'etcd exits if it cannot write the next WAL segment',
  }),
  'volume-failed': (_, { run }) => ({
    title: 'The volume failed',
    next: REPAIR_VOLUME,
    because: [{ text: volumeFaultText(run)! }],
    source: 'etcd exits if it cannot write its WAL',
  }),
  'directory-removed': (_, { run }) => ({
    title: 'The data directory was removed',
    next: 'Rerun in a directory that no other process deletes.',
    because: [{ text: volumeFaultText(run)! }],
    source: 'etcd loses its data with its data directory',
  }),
  'disk-unsafe': (_, { run, unsafe }) => {
    const probed = run.disk?.warnings.find(({ isUnsafe }) => isUnsafe);
    const { text, next } = probed ?? describeDurabilityProblem(unsafe!);
    return { title: 'The volume is unsafe', next, because: [{ text: probed?.title ?? text }], source: DURABILITY };
  },
  'disk-healthy': ({ check }, context) => ({
    title: 'The disk is fast enough for etcd',
    text: 'WAL fsync latency is within etcd’s limit.',
    because: context.syncs ? [context.syncs] : checkEvidence(check, context).because,
    source: walFsyncHealthyP99.source,
  }),
  'disk-in-doubt': ({ check }, context) => ({
    title: isProbeCheck(check) ? 'The disk probe is inconclusive' : 'The disk may be too slow',
    ...checkEvidence(check, context),
  }),
  'disk-fault': ({ check, probed }, context) => ({
    title: `The disk ${checkNames(check.id).fault}`,
    ...checkEvidence(check, context, probed),
  }),
  'slow-backend-commit': ({ check, probed }, context) => {
    const isUnconfirmed =
      probed !== undefined && check.verdict === 'pass' && context.run.durationS < LONG_WORKLOAD_S - 1;
    return {
      title: probed
        ? 'Backend commits met the target in the probe, but were slow under load'
        : 'Backend commits are slow',
      ...checkEvidence(check, context, probed),
      ...(isUnconfirmed && { next: remedyText('longer-load') }),
      source: backendCommitP99.source,
    };
  },
  'disk-became-slower': ({ slowdowns }) => ({
    title: 'The disk became slower during the run',
    next: 'This is typical of a volume that has used up its burst credits. Check its burst balance, then move etcd to a dedicated volume with enough provisioned IOPS.',
    because: slowdowns.map(({ t, member, beforeMs, afterMs }) => ({
      text: `After ${formatSeconds(t)}, the mean WAL fsync latency on ${member} rose from ${formatMs(beforeMs)} to ${formatMs(afterMs)}`,
      ...{ metric: 'samples.walFsyncMeanMs', value: afterMs, unit: 'ms' },
    })),
    source: walFsyncHealthyP99.source,
  }),
  'disk-unknown': ({ members }) => ({
    title: members.length === 0 ? 'The disk was not measured' : `The disk was not measured on ${members.join(', ')}`,
    text: 'This run has no latency data for etcd’s data volume.',
    next: 'Probe the data directory on each member’s host: etcdmark probe /var/lib/etcd',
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
    text: 'The target completed the workload.',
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
    next: 'This generator inflates the measured latency. Check the host’s CPU and its network path to the target, or exclude the host.',
    because: lateness.map(({ figure, ownMs, medianMs }) => ({
      text: `${figure === 'serviceMs' ? 'Service time p50' : 'Send lag p99'}: ${formatMs(ownMs)} (other generators: ${formatMs(medianMs)})`,
      ...{ value: ownMs, unit: 'ms' },
    })),
    source: slowGeneratorMs.source,
  }),
  'no-steady-state': (_, { run }) => ({
    title: 'The run did not reach a steady state',
    text: run.steadyState!.text,
    next: nextStep('longer', run),
    source: 'Barrett et al., "Virtual machine warmup blows hot and cold" (2017)',
  }),
  'leader-changes': ({ measured: value }) => ({
    title: 'Unexpected leader changes',
    because: [{ text: pluralize(value, 'leader change'), metric: 'server.leaderChanges', value }],
    source: ETCD_MIXIN,
  }),
  'quota-near': ({ measured: value, needed, member, isFragmented }) => ({
    title: `The database${member ? ` of ${member}` : ''} has almost reached its quota`,
    next: `etcd rejects all writes once the database reaches the quota. ${isFragmented ? `The file is mostly free pages, so defragment ${member ?? 'one member at a time'}.` : 'Compact, then defragment one member at a time (the leader last), and find out what is using the space.'}`,
    because: [
      {
        text: `${formatBytes(value)} of ${formatBytes(needed)}, ${formatPercent(value / needed)}`,
        metric: 'server.dbSizeBytes',
        value,
        unit: 'bytes',
      },
    ],
    source: quotaFullShare.source,
  }),
  'unequal-quotas': ({ measured: value, needed, members }) => ({
    title: `The members’ quotas range from ${formatBytes(value)} to ${formatBytes(needed)}${members.length > 0 ? `, with the smallest on ${listText(members)}` : ''}`,
    next: `The smallest quota limits the whole cluster, so set ${formatBytes(needed)} on all members if their volumes can hold it.`,
    because: [
      {
        text: `The smallest quota is ${formatBytes(value)}`,
        metric: 'target.settings.quotaBackendBytes',
        value,
        unit: 'bytes',
      },
    ],
    source: 'etcd documentation, Maintenance',
  }),
  fragmented: ({ measured: value, needed, member }) => ({
    title: `Most of the database file${member ? ` of ${member}` : ''} is unused`,
    text: 'Unused pages count toward the quota until the member is defragmented.',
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
        : 'If either member fails, etcd rejects all writes. Add a third member.',
    because: [
      {
        text: `The quorum of a ${members}-member cluster is ${members / 2 + 1}`,
        metric: 'target.members',
        value: members,
      },
    ],
    source: 'etcd documentation, FAQ',
  }),
  'data-in-memory': (_, { run }) => ({
    title: 'The members’ data was in memory, so this run says nothing about a disk',
    next: 'To include a disk, rerun with --data-root and a directory on it.',
    because: [{ text: `Volume: ${run.target.volume!.class!}` }],
  }),
  'bundled-target': (_, { run }) => ({
    title: 'This run measured the bundled cluster, not etcd',
    text: run.target.diskModel
      ? 'The disk was simulated, so probe a real volume before you rely on the result. Throughput, CPU and memory usage do not apply to etcd.'
      : 'The disk result is valid for etcd on the same volume. Throughput, request latency, CPU and memory usage are not.',
    next: nextStep('realEtcd', run),
    because: [{ text: `Target: bundled cluster, ${pluralize(run.target.members, 'member')}` }],
  }),
  'proposals-failed': countFindingWords('Some Raft proposals failed', 'Failed proposals', 'server.proposalsFailed'),
  'skipped-arrivals': countFindingWords('Some requests were never sent', 'Skipped requests', 'total.skipped'),
  'request-errors': countFindingWords('Some requests failed', 'Failed requests', 'total.errors'),
  'slow-network': (_, { cause }) => ({ title: 'The peer network is slow', text: cause!.evidence[0] }),
  'shared-disk': (_, { run }) => ({
    title: 'This disk may be sufficient for a single member',
    text: `${sharedDiskText(run.target.members)}.`,
    next: remedyText('shared', { hasLinks: !!run.target.links }),
  }),
};

export function describeFinding(found: FindingRuling, context: FindingContext): Finding {
  const { id, code = id, severity } = found;
  const {
    title,
    text,
    next,
    because = [],
    source = 'etcdmark, measurement rules',
  } = lookUpWording(FINDINGS, found, context);
  const settle = text !== undefined || severity === 'unknown' ? next : undefined;
  return { code, severity, title, text: text ?? next ?? '', because, ...definedOf({ settle }), source };
}

/** Merges the runs' findings by code. A finding that applies to only some runs names them, unless it concerns the shared disk. */
export function commonFindings(runs: readonly Run[]): Finding[] {
  const all = runs
    .flatMap(({ findings }) => findings)
    .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  return all
    .filter(({ code }, i) => all.findIndex((other) => other.code === code) === i)
    .map((worst) => {
      const affected = runs.filter(({ findings }) => findings.some(({ code }) => code === worst.code));
      const { disk } = affected[0]!;
      // A failed probe has its own cause, which must not be confused with that of the workloads.
      const appliesToAll =
        (affected.length === runs.length && disk?.verdict !== 'fail') ||
        (worst.code.startsWith('disk-') && disk !== undefined);
      return appliesToAll
        ? worst
        : { ...worst, title: `${worst.title} (${affected.map(({ profile }) => profile.name).join(', ')})` };
    });
}
