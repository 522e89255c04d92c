/** What a run shows about the disk. */
import { formatMs, formatSeconds, worstFirst } from '../../results/run/index.ts';
import { changePoints, median } from '../../results/stats/index.ts';
import { wordedEvidence } from '../../report/wording/settings.ts';
import { type Case, diskFigure } from '../evidence.ts';
import { evidenceOf, memberChecks } from '../disk/members.ts';
import { checksOf, nextStepOf } from '../disk/stored.ts';
import { ruleOf } from '../disk/checks.ts';
import { isRemark } from '../disk/warnings.ts';
import { bandOf } from '../disk/percentile.ts';
import { DURABILITY, unsafeVolume } from '../disk/volume.ts';
import type { Explained, FindingRule, Found } from './finding-rule.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

export const DISK_RULES: readonly FindingRule[] = [
  {
    id: 'disk-unsafe',
    source: DURABILITY,
    severity: 'critical',
    title: 'The volume is unsafe',
    check({ run }) {
      const probed = run.disk?.warnings.find(({ isUnsafe }) => isUnsafe);
      const unsafe = probed ?? unsafeVolume(run);
      return unsafe && { text: unsafe.next ?? '', because: [{ text: unsafe.title ?? unsafe.text }] };
    },
  },
  {
    id: 'disk-healthy',
    limit: 'walFsyncHealthyP99',
    severity: 'good',
    title: 'The disk is fast enough for etcd',
    check: worstCheck,
  },
  {
    id: 'disk-became-slower',
    limit: 'walFsyncHealthyP99',
    severity: 'warning',
    title: 'The disk became slower during the run',
    next: 'This is typical of a volume whose burst credits ran out. Check its burst balance. Then move etcd’s data to a volume with enough guaranteed writes per second, which nothing else uses.',
    check: slowerDisk,
  },
  {
    id: 'disk-unknown',
    limit: 'walFsyncHealthyP99',
    severity: 'unknown',
    title: 'The disk was not measured',
    text: 'This run does not show how fast the volume under etcd is.',
    next: 'Probe the data directory of each member, on its machine: etcdmark probe /var/lib/etcd',
    // Whoever asks about a modelled disk has no such disk to measure.
    check(context) {
      const { server, target } = context.run;
      if (target.diskModel !== undefined) return undefined;
      if (diskFigure(context) === undefined) return { because: [] };
      const unseen = server.unseenMembers ?? [];
      return unseen.length > 0 && { title: `The disk of ${unseen.join(', ')} was not measured`, because: [] };
    },
  },
  {
    id: 'disk-warning',
    source: 'etcdmark, disk probe',
    severity: 'warning',
    title: 'The disk probe has a warning',
    check: ({ run: { disk } }) =>
      disk?.warnings
        .filter((warning) => !isRemark(warning) && !warning.isUnsafe)
        .map(({ code, text, title = text, next = '' }) => ({
          id: `disk-${code}`,
          title: title.replace(/\.$/, ''),
          text: next,
          because: [{ text: `Volume of ${disk.path}` }],
        })),
  },
  {
    id: 'slow-backend-commit',
    limit: 'backendCommitP99',
    severity: 'warning',
    title: 'Backend commits are slow',
    check({ run, cause }) {
      const checks = memberChecks(run);
      const commits = checks.find(({ id }) => id === 'backend-commit');
      // Another cause of a miss slows them down too.
      const isConsequence = cause !== undefined && (commits !== checks[0] || commits?.verdict !== 'fail');
      if (commits?.next === undefined || commits.doubt !== undefined || isConsequence) return undefined;
      return { next: commits.next, because: [evidenceOf(commits)] };
    },
  },
];

/** The members can show a fault that the probe missed. Their other checks count only if there is no probe, and no model. */
function worstCheck(context: Explained): Found | undefined {
  const { run, cause } = context;
  const hasProbe = (run.disk ?? run.target.diskModel) !== undefined;
  const probed = run.disk && { ...checksOf(run.disk)[0], verdict: run.disk.verdict, next: nextStepOf(run.disk) };
  const members = memberChecks(run).filter(({ verdict }) => verdict === 'fail' || !hasProbe);
  const [check] = worstFirst([...(probed ? [probed] : []), ...members]);
  const disk = diskFigure(context);
  // If a member was held up, its syncs say nothing about its disk.
  if (check === undefined || check.id === 'safety' || (check !== probed && cause?.cause === 'cpu')) return undefined;
  const { id, verdict, text, next = '' } = check;
  const because = [disk && (id === 'wal-fsync' || verdict === 'pass') ? wordedEvidence(disk.evidence) : { text }];
  if (verdict === 'pass') {
    const isDoubted = unsafeVolume(run) ?? slowerDisk(context) ?? run.server.unseenMembers?.[0];
    return isDoubted ? undefined : { text: 'Its synced writes stay within etcd’s budget.', because };
  }
  // The p99 of the whole time can be healthy although the disk is not.
  const band = disk?.band === 'healthy' ? undefined : disk?.band;
  if (verdict === 'inconclusive') {
    const title = check === probed ? 'The disk probe is inconclusive' : 'The disk may be too slow';
    return { id: `disk-${band ?? 'inconclusive'}`, severity: 'unknown', title, next, because };
  }
  const found = { title: `The disk ${ruleOf(id).fault}`, next, because };
  if (id !== 'wal-fsync' || band === undefined)
    return { ...found, id: `disk-${id === 'stall' ? 'stalls' : 'failed-check'}`, severity: 'critical' };
  return { ...found, id: `disk-${band}`, severity: band === 'degraded' ? 'warning' : 'critical' };
}

/** Syncs that became slower for good although the load did not grow, as on a volume without burst credits. */
function slowerDisk({ run }: Case): Found | undefined {
  const { slowerForS, slowerSyncs, sameLoad } = DEFAULT_THRESHOLDS;
  const members = [...new Set((run.samples ?? []).map(({ member }) => member))];
  const slowed = members.flatMap((member) => {
    const known = (run.samples ?? []).filter(
      (sample) => sample.member === member && (sample.metrics['walFsyncMeanMs'] ?? 0) > 0,
    );
    const valuesOf = (name: string, from: number, to?: number): number[] =>
      known.slice(from, to).map(({ metrics }) => metrics[name] ?? 0);
    const last = changePoints(valuesOf('walFsyncMeanMs', 0), { minimumSegment: slowerForS.value }).at(-1);
    if (last === undefined || last.after < last.before * slowerSyncs.value) return [];
    const [load, loadBefore] = [valuesOf('appliesPerS', last.index), valuesOf('appliesPerS', 0, last.index)];
    if (median(load) > median(loadBefore) * sameLoad.value) return [];
    const p99Ms = median(valuesOf('walFsyncP99Ms', last.index));
    const text = `After ${formatSeconds(known[last.index]!.t)}, the mean WAL fsync of ${member} rose from ${formatMs(last.before)} to ${formatMs(last.after)}`;
    return [{ p99Ms, evidence: { text, metric: 'samples.walFsyncMeanMs', value: last.after, unit: 'ms' } }];
  });
  const band = bandOf(Math.max(0, ...slowed.map(({ p99Ms }) => p99Ms)));
  if (band === 'healthy') return undefined;
  return { severity: band === 'degraded' ? 'warning' : 'critical', because: slowed.map(({ evidence }) => evidence) };
}
