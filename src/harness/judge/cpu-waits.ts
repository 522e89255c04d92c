/** Whether the members of a run were short of CPU, and how much of a delay that can explain. */
import { type Evidence, formatShare, type Latency, type MeasuredRun, type MemberSample } from '../results/run/index.ts';
import { sum } from '../results/stats/index.ts';
import { excessMs, SLOW_SHARE } from './disk/percentile.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { cpuBusy, cpuDenied, ownProcessors, waitedForProcessor } = DEFAULT_THRESHOLDS;

/** A Run, or the part of it that one member has. */
export type Loaded = Pick<MeasuredRun, 'total' | 'generator' | 'server' | 'samples' | 'profile'> & Partial<MeasuredRun>;

/** Evidence that a member used all the CPU time it can, or often waited for more. */
export function cpuShortage(run: Loaded): Evidence | undefined {
  const busy = highestMean(run, 'cpuPercent', cpuBusy.value, (share) => `used ${share} of its CPUs`);
  const waited = (share: string): string => `waited for a CPU ${share} of the time`;
  return busy ?? highestMean(run, 'cpuDeniedPercent', cpuDenied.value, waited);
}

/** The most that one request can have waited for a CPU. It can pass through every member. */
export function longestWaitMs(run: Loaded): number {
  return sum(waitsOf(run).map(longestOf));
}

/** Tells how long a member waited between two seconds of the run. */
export function waitFinder(run: Loaded): (member: string | undefined, fromS: number, toS: number) => number {
  const waits = waitsOf(run).flat();
  return (member, fromS, toS) => {
    const during = waits.filter((one) => one.member === member && one.toS > fromS && one.fromS < toS);
    return sum(
      during.map((one) => (one.ms * (Math.min(toS, one.toS) - Math.max(fromS, one.fromS))) / (one.toS - one.fromS)),
    );
  };
}

/** Whether the p99 of these syncs could be within the limit without the time that the members waited. */
export function waitsExplain(run: Loaded, latency: Latency, limitMs: number): boolean {
  const waits = waitsOf(run);
  const judged = Math.ceil((1 - SLOW_SHARE) * latency.count);
  const atLeastMs = latency.buckets?.findLast(({ count }) => count < judged)?.leMs ?? latency.p99 ?? 0;
  // etcd's sum can prove more than its buckets.
  const savedMs = Math.max(excessMs(latency, limitMs), ((latency.mean ?? 0) - limitMs) * latency.count);
  return (
    atLeastMs - limitMs <= Math.max(0, ...waits.map(longestOf)) && savedMs <= sum(waits.flat().map(({ ms }) => ms))
  );
}

interface Wait {
  readonly member: string;
  readonly fromS: number;
  readonly toS: number;
  readonly ms: number;
  /** The member had work all the time, so its backlog passes on to the next sample. */
  readonly isBehind: boolean;
}

/** For each member, in order of time. In a member that uses all its CPUs, work waits where the kernel does not see it. */
function waitsOf({ samples = [] }: Loaded): Wait[][] {
  const waitIn = ({ t, member, metrics }: MemberSample, i: number, all: readonly MemberSample[]): Wait => {
    const { cpuPercent = 0, cpuDeniedPercent = 0 } = metrics;
    const fromS = all[i - 1]?.t ?? t - 1;
    const share = cpuPercent >= cpuBusy.value ? 1 : cpuDeniedPercent / 100;
    return {
      member,
      fromS,
      toS: t,
      ms: 1_000 * share * (t - fromS),
      isBehind: cpuPercent + cpuDeniedPercent >= cpuBusy.value,
    };
  };
  const members = [...new Set(samples.map(({ member }) => member))];
  return members.map((name) => samples.filter(({ member }) => member === name).map(waitIn));
}

function longestOf(waits: readonly Wait[]): number {
  let [longestMs, backlogMs] = [0, 0];
  for (const { ms, fromS, toS, isBehind } of waits) {
    // A sample of a long run spans many seconds, whose waits did not all hit one request.
    longestMs = Math.max(longestMs, backlogMs + (isBehind ? ms : ms / Math.max(1, toS - fromS)));
    backlogMs = isBehind ? backlogMs + ms : 0;
  }
  return longestMs;
}

/**
 * Evidence that other programs took the processors of this machine: a member waited for one longer than it ran, although the run used only
 * a part of them. Empty if they did not, or if the members run elsewhere.
 */
export function otherPrograms(run: Loaded): Evidence[] {
  const { target, environment, server, generator, total, events = [] } = run;
  const { cpuUsPerOp } = server;
  // A member that this run paused waits too.
  const isPaused = events.some(({ kind }) => kind === 'fault');
  if (target?.cpuCount === undefined || typeof cpuUsPerOp !== 'number' || isPaused) return [];
  const CPUs = Math.min(target.cpuCount, environment?.cpuLimit ?? Infinity);
  const used = ((cpuUsPerOp + (generator.cpuUsPerOp ?? 0)) * total.ratePerS) / 1e6 / CPUs;
  const ran = meansOf(run, 'cpuPercent');
  const [worst] = [...meansOf(run, 'cpuDeniedPercent')]
    .map(([member, waited]) => ({ member, share: waited / (waited + (ran.get(member) ?? 0)) }))
    .sort((a, b) => b.share - a.share);
  if (worst === undefined || !(worst.share > waitedForProcessor.value)) return [];
  if (used >= ownProcessors.value) return [];
  const { member, share } = worst;
  return [
    {
      text: `Other programs kept the CPUs busy, so ${member} spent ${formatShare(share)} of its working time waiting`,
      metric: 'samples.cpuDeniedPercent',
      value: 100 * share,
      unit: '%',
    },
    { text: `This run used ${formatShare(used)} of the CPUs`, value: 100 * used, unit: '%' },
  ];
}

/** Undefined if the mean of every member is below the limit. */
function highestMean(run: Loaded, metric: string, limit: number, did: (share: string) => string): Evidence | undefined {
  const [[member, value] = ['', -1]] = [...meansOf(run, metric)].sort(([, a], [, b]) => b - a);
  if (value < limit) return undefined;
  return { text: `Member ${member} ${did(formatShare(value / 100))}`, metric: `samples.${metric}`, value, unit: '%' };
}

/** The mean of a metric for each member. */
function meansOf(run: Loaded, metric: string): Map<string, number> {
  const sums = new Map<string, { sum: number; count: number }>();
  for (const { member, metrics, spanS = 1 } of run.samples ?? []) {
    const percent = metrics[metric];
    if (percent === undefined) continue;
    const entry = sums.get(member) ?? { sum: 0, count: 0 };
    sums.set(member, { sum: entry.sum + percent * spanS, count: entry.count + spanS });
  }
  return new Map([...sums].map(([member, { sum, count }]) => [member, sum / count]));
}
