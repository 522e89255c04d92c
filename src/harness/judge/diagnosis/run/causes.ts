/** The causes that only a run can show: its load generator, its own faults, its machine, and disks under its load. */
import { formatMs, type MeasuredRun, type Reason, type RunCause } from '../../../results/run/index.ts';
import { cpuShortage, otherPrograms } from '../../cpu-waits.ts';
import { ruleOf } from '../../disk/checks.ts';
import { aloneStep, CPU_STEP, memberChecks, sharedDiskText } from '../../disk/members.ts';
import { nextStep } from '../../next-steps.ts';
import { DEFAULT_THRESHOLDS } from '../../thresholds.ts';
import { quantile, QUICKEST_SHARE } from '../case.ts';
import { LATENCY_METRIC, type TimeSpent } from './time-spent.ts';
import { isLocal } from './timeline.ts';

interface RunCase extends TimeSpent {
  readonly run: MeasuredRun;
  /** The limits that the run did not meet. */
  readonly missed: readonly Reason[];
  /** Whether a wait is long enough to be why requests were slow. */
  readonly explains: (ms: number | undefined) => boolean;
}

export function lateGenerator({ run, ms, missed, explains }: RunCase): RunCause | undefined {
  const isLate = explains(ms.generator) && ms.generator! >= (ms.cpu ?? 0);
  if (!isLate && !missed.some(({ doubt, metric }) => doubt === 'generator' && !LATENCY_METRIC.test(metric))) return;
  return {
    cause: 'generator',
    because: 'the load generator did not keep up',
    evidence: [isLate ? `Requests waited ${formatMs(ms.generator!)} in it.` : 'It did not send all requests on time.'],
    steps: [
      'Give the load generator more CPU time: stop other work on its machine',
      nextStep('strongerGenerator', run),
    ],
  };
}

export function ownFault({ run: { events = [] }, samples, explains, slowMs }: RunCase): RunCause | undefined {
  const fault = events.find(
    ({ t, kind, durationMs = 0 }) =>
      (kind === 'fault' || (kind === 'defrag' && explains(durationMs))) &&
      samples.some((sample) => Math.abs(sample.t - t) <= 1 + (slowMs + durationMs) / 1_000),
  );
  return (
    fault && {
      cause: 'pause',
      because: `${fault.member} was out of service, as the profile had planned`,
      evidence: [`At second ${Math.round(fault.t)}, the run ${fault.text}.`],
      steps: ['If clients cannot wait so long, do such maintenance when the load is low'],
    }
  );
}

export function shortOfCpu({ run, samples, ms, missed, explains }: RunCase): RunCause | undefined {
  if (!explains(ms.cpu) && !missed.some(({ doubt }) => doubt?.startsWith('cpu'))) return undefined;
  const [others] = otherPrograms(run);
  const evidence = others ?? cpuShortage({ ...run, samples: [...samples] });
  const isCrowded = !others && run.target.kind !== 'endpoints' && run.target.members > 1;
  return (
    evidence && {
      cause: 'cpu',
      because: others ? 'other programs kept the CPUs busy' : 'this machine is short of CPU',
      evidence: [`${evidence.text}.`],
      steps: [CPU_STEP, ...(isCrowded ? [aloneStep(run)] : [])],
    }
  );
}

/** A disk that failed one of its checks. */
export function faultyDisk({ run }: RunCase): RunCause | undefined {
  const fault = memberChecks(run).find(({ verdict, doubt }) => verdict === 'fail' || doubt === 'shared');
  if (fault === undefined) return undefined;
  const { id, member, text, measured = 0 } = fault;
  const slow = (run.server.members ?? []).flatMap((one) => {
    const checks = memberChecks({ ...run, server: { ...run.server, members: [one] } });
    return checks.some((check) => check.id === id && check.verdict === 'fail') ? one.name : [];
  });
  const { neighbour, diskModel } = run.target;
  const shared = sharedDiskText(run);
  const names = slow.length === 0 || shared ? 'etcd' : new Intl.ListFormat('en-GB').format(slow);
  if (mayBeHeldUp(run, member, measured)) {
    return {
      cause: 'unknown',
      because: `either the disk of ${member} is slow, or it gets too little CPU time`,
      evidence: [`${text}.`, 'Most of its syncs are quick, and its metrics, which need no disk, were late too.'],
      steps: [`Look at the CPU limit of ${member}. Or run this on its machine, where etcdmark sees waits for a CPU`],
    };
  }
  const what = ruleOf(id).fault + (neighbour ? ` beside ${neighbour}` : '');
  const isOfSeveral = slow.length > 1 && !shared;
  const remedy = neighbour
    ? 'Give etcd a disk of its own. To see whether that is enough, run this again without --neighbour'
    : diskModel
      ? 'Choose a faster disk: etcdmark disks'
      : id === 'wal-fsync'
        ? `Move the data of ${names} to a faster disk that nothing else uses`
        : ruleOf(id).next!;
  return {
    cause: neighbour ? 'disk-neighbour' : 'disk',
    ...(member !== undefined && { member }),
    because: `the disk ${isOfSeveral ? `${what} on ${names}` : `of ${names} ${what}`}`,
    evidence: [`${text}.`, ...(shared ? [`${shared}.`] : [])],
    steps: [...(shared && id !== 'stall' && run.disk?.verdict !== 'fail' ? [aloneStep(run)] : []), remedy],
  };
}

/** From afar, a member that is stopped now and then looks like a disk that is slow now and then. */
function mayBeHeldUp(run: MeasuredRun, name: string | undefined, slowMs: number): boolean {
  const answers = (run.samples ?? []).flatMap(({ member, metrics }) => (member === name && metrics['answerMs']) || []);
  const usualMs = run.server.members?.find((one) => one.name === name)?.walFsyncMs.p50 ?? Infinity;
  const lateMs = quantile(answers, 0.9) - quantile(answers, QUICKEST_SHARE);
  return !isLocal(run, name) && usualMs < DEFAULT_THRESHOLDS.walFsyncHealthyP99.value && lateMs >= slowMs / 2;
}

/** Syncs that fail no check can still take most of a short limit, or stall a few requests. */
export function longSyncs({ ms, explains }: RunCase): RunCause | undefined {
  if (!explains(ms.wal)) return undefined;
  return {
    cause: 'disk',
    because: 'writes waited too long for the disk',
    evidence: [
      `In the slow seconds, the WAL syncs of one write took up to ${formatMs(ms.wal!)}. That fails no check of the disk.`,
    ],
    steps: ['For this limit, use a faster disk that nothing else uses'],
  };
}

export const CLOSER = 'Move the members closer together, or accept slower answers';

export function addedLinks({ run: { target } }: RunCase): RunCause | undefined {
  const because = 'the network between the members is slow';
  const evidence = [`A request at a follower needs two to four round trips of ${formatMs(target.links?.rttMs ?? 0)}.`];
  return target.links && { cause: 'network', because, evidence, steps: [CLOSER] };
}

/** Even the quickest request, and a call that a member answers alone, take long. */
export function distantGenerator({ run, samples, explains }: RunCase): RunCause | undefined {
  const quickestMs = Math.min(run.total.serviceMs.min ?? 0, ...samples.map(({ metrics }) => metrics['pingMs'] ?? 0));
  if (samples.length === 0 || run.generator.each !== undefined || !explains(quickestMs)) return undefined;
  return {
    cause: 'network',
    because: 'the network between the load generator and etcd is slow',
    evidence: [`No call took less than ${formatMs(quickestMs)}, although some need no disk and no other member.`],
    steps: ['Send the load from where the clients of etcd are'],
  };
}
