/** Hands what the members of a run report about their disks to the checks. */
import { type Check, clauseOf, type Evidence, isMeasured, type Latency, type Reason } from '../../results/run/index.ts';
import { cpuShortage, type Loaded, otherPrograms, waitFinder, waitsExplain } from '../cpu-waits.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { commitLimitMs, judgeDisk, lacksSamples, NEXT, ruleOf } from './checks.ts';
import type { CheckId, Doubt } from './shapes.ts';
import { longestOf, stallLimitMs } from './stalls.ts';
import type { Window } from './windows.ts';

export const DISK_METRICS = {
  stall: 'server.walFsyncMs.max',
  'wal-fsync': 'server.walFsyncMs.p99',
  'backend-commit': 'server.backendCommitMs.p99',
};

const metricOf = (id: string): string => DISK_METRICS[id as keyof typeof DISK_METRICS];

/** The run as one member saw it. Early releases stored only the sum of all members, which has no name. */
type OfMember = Loaded & { readonly member?: string; readonly windows?: readonly Window[] | undefined };

function eachMember(run: Loaded): OfMember[] {
  const { server, samples = [], events = [] } = run;
  if (server.members === undefined) return [run];
  return server.members.map(({ name, windows, ...latencies }) => ({
    ...run,
    member: name,
    windows,
    server: { ...server, ...latencies },
    samples: samples.filter(({ member }) => member === name),
    events: events.filter(({ member }) => member === name),
  }));
}

/** Of each check the worst member, and the worst check first. Judged by etcd's default timeouts: with longer ones, writes still wait. */
export function memberChecks(run: Loaded): Check[] {
  if (run.total.scheduled === 0 || !isMeasured(run.server.walFsyncMs)) return [];
  const subjects = eachMember(run).flatMap((one) => [stallsOf(one), ...timingsOf(one, run)]);
  return judgeDisk(subjects, { isStrict: run.facts?.isStrict }).map((check) =>
    lacksSamples(check) || check.doubt === 'bucket' ? { ...check, next: stepToDecide(check, run) } : check,
  );
}

/** The worst five minutes of a member, and its whole time, which has more samples. */
function timingsOf(one: OfMember, run: Loaded): Window[] {
  const { member, server, windows = [], samples = [] } = one;
  // Early releases stored no commits, and no names. A model slows only the WAL down: the commits go to the disk of this machine.
  const isExpected = isMeasured(run.server.backendCommitMs) || (member !== undefined && isMeasured(server.walFsyncMs));
  const hasCommits = isExpected && run.target?.diskModel === undefined;
  const whole: Window = { walFsyncMs: server.walFsyncMs, backendCommitMs: server.backendCommitMs };
  return [...windows, whole].map((window) => {
    const { fromS = 0, toS = Infinity, backendCommitMs } = window;
    const timed = { ...window, member, backendCommitMs: hasCommits ? backendCommitMs : undefined, longestMs: null };
    const meanwhile = { ...one, samples: samples.filter(({ t }) => t >= fromS && t <= toS) };
    return { ...timed, doubts: doubtsOf(meanwhile, timed) };
  });
}

/** Assumed: a load of this length has the samples that a p99 needs. */
const LONG_LOAD_S = 60;

function stepToDecide(check: Check, { disk, target, durationS = 0 }: Loaded): string {
  if (disk === undefined && target?.diskModel === undefined) {
    return 'To time each sync, run etcdmark probe on the disk of that member.';
  }
  const isShort = lacksSamples(check) && durationS < LONG_LOAD_S - 1;
  return isShort
    ? `To decide, give each load more time: --duration ${LONG_LOAD_S}s`
    : `${NEXT.noReserve} ${check.next}`;
}

/** The first limit that the disk certainly missed. */
export function diskFault(run: Loaded): Check | undefined {
  return memberChecks(run).find(({ verdict }) => verdict === 'fail');
}

/** A check of the members among the other reasons of a run. */
export function reasonOf({ id, text, source: _source, ...check }: Check): Reason {
  const outcome = check.verdict === 'pass' ? 'only a warning' : 'inconclusive';
  const doubt = check.because === undefined ? '' : ` That is ${outcome}, because ${check.because}.`;
  return { ...check, metric: metricOf(id), name: ruleOf(id).name, text: `${text}.${doubt}` };
}

export function evidenceOf({ id, text, measured = 0 }: Check): Evidence & { readonly value: number } {
  return { text, metric: metricOf(id), value: measured, unit: 'ms' };
}

/** Whether the members missed a limit of the disk that one of them alone might meet. */
export function overloadsSharedDisk(run: Loaded): boolean {
  return memberChecks(run).some(({ doubt }) => doubt === 'shared');
}

/** Undefined if each member had a disk, or a model of one, to itself. */
export function sharedDiskText({ target }: Loaded): string | undefined {
  if (target?.colocated !== true || target.members === 1 || target.diskModel !== undefined) return undefined;
  return `${target.members} members shared this disk, which is ${target.members} times the load of production`;
}

/** One member has no links. */
export function aloneStep({ target }: Loaded): string {
  return `Run this again with --members 1${target?.links === undefined ? '' : ', and without --link-rtt-ms'}.`;
}

export const CPU_STEP = 'Stop other work on this machine, or use one with more CPUs.';

function doubtsOf(run: Loaded, { walFsyncMs, backendCommitMs }: Window): Doubt[] {
  const busy = otherPrograms(run)[0] ?? cpuShortage(run);
  const limits: [CheckId, Latency | undefined, number][] = [
    ['wal-fsync', walFsyncMs, DEFAULT_THRESHOLDS.walFsyncHealthyP99.value],
    ['backend-commit', backendCommitMs, commitLimitMs({ isStrict: run.facts?.isStrict })],
  ];
  const checks = limits.flatMap(([id, latency, limitMs]) => (latency && waitsExplain(run, latency, limitMs) ? id : []));
  const doubts: Doubt[] = [];
  if (busy) doubts.push({ code: 'cpu', checks, rulesOut: ['fail'], because: clauseOf(busy.text), next: CPU_STEP });
  const because = sharedDiskText(run);
  // Only a probe gives reason to think that the disk is enough for one member.
  if (because !== undefined && run.disk !== undefined && run.disk.verdict !== 'fail') {
    doubts.push({
      code: 'shared',
      checks: limits.map(([id]) => id),
      rulesOut: ['fail'],
      because,
      next: aloneStep(run),
    });
  }
  return doubts;
}

/** The bucket of the longest sync gives its lower bound, and the readings of each second an upper one. */
function stallsOf(run: OfMember): Window {
  const { longestMs, unexcusedMs } = longestSyncs(run);
  const atLeastMs = Math.min(longestOf(run.server.walFsyncMs)[0], longestMs);
  const because = 'the member waited for a CPU meanwhile';
  const cpu: Doubt = { code: 'cpu-stall', checks: ['stall'], rulesOut: ['fail'], because, next: CPU_STEP };
  const isExcused = unexcusedMs < stallLimitMs();
  return { member: run.member, longestMs: [atLeastMs, longestMs], doubts: isExcused ? [cpu] : [] };
}

/** An upper bound of the longest sync that was the fault of a disk. */
export function longestSyncMs(run: Loaded): number {
  return Math.max(0, ...eachMember(run).map((one) => longestSyncs(one).unexcusedMs));
}

/** A sync is excused if its member waited for a CPU for most of that time. One during which the run itself paused it does not count. */
function longestSyncs(run: Loaded): { longestMs: number; unexcusedMs: number } {
  const { events = [] } = run;
  const maxMs = run.server.walFsyncMs.max ?? 0;
  // A sync ended within the second before its event.
  const slow = events
    .filter(({ kind }) => kind === 'slow-fsync')
    .map(({ t, member, durationMs = 0 }) => ({ member, durationMs, fromS: t - 1 - durationMs / 1_000, toS: t }));
  if (slow.length === 0) {
    // Without the times of the slow syncs, any wait may have been in them.
    const isBusy = otherPrograms(run)[0] ?? cpuShortage(run);
    return { longestMs: maxMs, unexcusedMs: isBusy ? 0 : maxMs };
  }
  const waitedMs = waitFinder(run);
  const counted = slow.filter(
    ({ member, fromS, toS }) =>
      !events.some((one) => one.kind === 'fault' && one.member === member && one.t >= fromS && one.t <= toS),
  );
  const unexcused = counted.filter(
    ({ member, fromS, toS, durationMs }) =>
      waitedMs(member, fromS, toS) < DEFAULT_THRESHOLDS.dominantShare.value * durationMs,
  );
  const longestIn = (some: typeof slow): number =>
    Math.min(maxMs, Math.max(0, ...some.map(({ durationMs }) => durationMs)));
  return { longestMs: longestIn(counted), unexcusedMs: longestIn(unexcused) };
}
