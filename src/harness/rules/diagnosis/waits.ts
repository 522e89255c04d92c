/** Distinguishes a stuck k3s, RKE2 or Talos startup from one that is merely slow. */
import { groupEvents, filterByKind, countOccurrences } from '../../results/diagnosis/events.ts';
import type { MemberEvent, Obstacle } from '../../results/diagnosis/events.ts';
import { RESTART_S } from './stops.ts';

/** k3s repeats a wait message at least every 35 s: its check takes up to 30 s, and is retried after 5 s. */
export const REPEAT_S = 35;
/** Assumed: after a gap this long, the next wait belongs to a new attempt. */
const ATTEMPT_GAP_S = 120;
/** Assumed: a running k3s also logs minor waits, but they are shorter than this. */
const MIN_WAIT_S = 10;

/** Errors that waiting cannot fix. Assumed: an error that occurs this many times is not a transient of startup. */
const DECISIVE_COUNTS: Readonly<Partial<Record<Obstacle, number>>> = {
  'other-address': 3,
  'not-member': 3,
  defragment: 3,
  exits: 3,
  'given-up': 1,
};

/** Consecutive waits on one host, and the success that ended them. */
interface WaitSequence {
  readonly waits: readonly MemberEvent[];
  readonly ready: MemberEvent | undefined;
  /** etcd had been ready before these waits. */
  readonly wasReady: boolean;
}

/** Whether waiting longer would not have helped. The event must be a `start-wait`. */
export function isStuck({ t, endT, wait }: MemberEvent): boolean {
  return wait?.awaited !== 'kubernetes' && (wait?.isDecisive === true || endT - t >= RESTART_S);
}

/** Finds the waits that count as problems: those that never succeeded, and those that took longer than a planned restart. */
export function startWaits(events: readonly MemberEvent[]): MemberEvent[] {
  return byHost(events).flatMap((own) => {
    const all = splitWaitSequences(own);
    const over = all
      .filter(({ ready }) => ready !== undefined)
      .flatMap(({ waits }) => splitAttempts(filterEtcdWaits(waits)))
      .map((waits) => ({ ...summarizeWaits(waits), isOver: true }))
      .filter(({ t, endT }) => endT - t >= RESTART_S);
    return [
      ...all.flatMap(findRuntimeFailure),
      ...over,
      ...openWait(all.find(({ ready }) => !ready)?.waits ?? [], own),
    ];
  });
}

/** Returns the span from the first wait for etcd to its success, for each start that logged both. */
export function finishedWaits(events: readonly MemberEvent[]): MemberEvent[] {
  return byHost(events)
    .flatMap(splitWaitSequences)
    .flatMap(({ waits, ready }) => {
      const first = splitAttempts(filterEtcdWaits(waits)).at(-1)?.[0];
      return first && ready ? { ...first, endT: ready.endT } : [];
    });
}

/** Returns the last successful start on each host, from its first wait until etcd was ready. */
export function successfulStarts(events: readonly MemberEvent[]): MemberEvent[] {
  return byHost(events).flatMap((own) => {
    const starts = splitWaitSequences(own).filter(({ ready }) => ready?.wait?.awaited === 'etcd');
    const { waits = [], ready } =
      starts.findLast((start) => filterEtcdWaits(start.waits).length > 0) ?? starts.at(-1) ?? {};
    const first = splitAttempts(filterEtcdWaits(waits)).at(-1)?.[0];
    return ready ? { ...ready, t: first?.t ?? ready.endT } : [];
  });
}

/** Groups and sorts the events by host. Timestamps are coarse or missing, so line numbers break ties. */
function byHost(events: readonly MemberEvent[]): MemberEvent[][] {
  return groupEvents(filterByKind(events, 'waiting', 'ready', 'launch', 'state-end'), ({ wait }) => wait?.host).map(
    (own) => own.sort((a, b) => a.endT - b.endT || (a.wait?.line ?? 0) - (b.wait?.line ?? 0)),
  );
}

/** A ready etcd ends all waits. The etcd pod and the temporary etcd are intermediate steps, and end only their own waits. */
function splitWaitSequences(own: readonly MemberEvent[]): WaitSequence[] {
  const all: WaitSequence[] = [];
  let waits: MemberEvent[] = [];
  let wasReady = false;
  let isUp = false;
  for (const event of own) {
    const awaited = event.wait?.awaited;
    if (event.kind === 'launch' || (event.kind === 'waiting' && awaited === 'etcd')) isUp = false;
    // Waits of an already running Kubernetes are not part of its startup.
    if (event.kind === 'waiting' && !(isUp && awaited === 'kubernetes')) waits.push(event);
    if (event.kind !== 'ready') continue;
    const isStep = awaited === 'pod' || awaited === 'copy';
    const isEnded = ({ wait }: MemberEvent): boolean => !isStep || wait?.awaited === awaited;
    all.push({ waits: waits.filter(isEnded), ready: event, wasReady });
    waits = waits.filter((wait) => !isEnded(wait));
    wasReady ||= !isStep;
    isUp ||= awaited === 'kubernetes';
  }
  return [...all, { waits, ready: undefined, wasReady }];
}

function filterEtcdWaits(waits: readonly MemberEvent[]): MemberEvent[] {
  return waits.filter(({ wait }) => wait?.awaited !== 'kubernetes');
}

/** Splits waits into attempts, so that time in which the host was off does not count as waiting. */
function splitAttempts(waits: readonly MemberEvent[]): MemberEvent[][] {
  const attempts: MemberEvent[][] = [];
  for (const [i, wait] of waits.entries()) {
    if (wait.t - (waits[i - 1]?.endT ?? -Infinity) > ATTEMPT_GAP_S) attempts.push([]);
    attempts.at(-1)!.push(wait);
  }
  return attempts;
}

/** Talos logs the same messages for an etcd that fails after a successful start. */
function findRuntimeFailure({ waits: [first], wasReady }: WaitSequence): MemberEvent[] {
  const obstacle = first?.wait?.obstacle;
  return wasReady && (obstacle === 'unhealthy' || obstacle === 'exits') ? [{ ...first!, kind: 'warning' }] : [];
}

function openWait(waits: readonly MemberEvent[], own: readonly MemberEvent[]): MemberEvent[] {
  const etcdWaits = filterEtcdWaits(waits);
  if (etcdWaits.length > 0) {
    // A Talos state lasts until the next state is logged.
    const stateEndT = filterByKind(own, 'state-end').at(-1)?.endT;
    const found = summarizeWaits(etcdWaits);
    const attempts = splitAttempts(etcdWaits);
    const { t } = (attempts.find(exceedsRestartTime) ?? attempts.at(-1)!)[0]!;
    return [{ ...found, t, endT: Math.max(found.endT, stateEndT ?? 0) }];
  }
  const found = waits.length === 0 ? undefined : summarizeWaits(waits);
  return found && found.endT - found.t >= MIN_WAIT_S ? [found] : [];
}

function exceedsRestartTime(waits: readonly MemberEvent[]): boolean {
  return waits.at(-1)!.endT - waits[0]!.t >= RESTART_S;
}

/** Merges the waits into one event, with the line that best explains how they ended. */
function summarizeWaits(waits: readonly MemberEvent[]): MemberEvent {
  const informative = waits.filter(({ wait }) => wait?.isReminder !== true);
  const last = informative.at(-1) ?? waits.at(-1)!;
  const totals = new Map(
    groupEvents(informative, ({ wait }) => wait?.obstacle).map((all) => [
      all[0]!.wait?.obstacle,
      countOccurrences(all),
    ]),
  );
  const obstacleCount = ({ wait }: MemberEvent): number => totals.get(wait?.obstacle) ?? 0;
  const decisiveCount = ({ wait }: MemberEvent): number | undefined => wait?.obstacle && DECISIVE_COUNTS[wait.obstacle];
  // Several retry loops log in turn, and a line that occurs only once is superseded by the next state.
  const recent = informative.filter(
    (wait) => wait === last || (wait.endT >= last.endT - REPEAT_S && obstacleCount(wait) > 1),
  );
  const lasting = recent.findLast(
    (wait) => decisiveCount(wait) !== undefined && (wait === last || decisiveCount(wait)! > 1),
  );
  const shown = lasting ?? recent.findLast(({ wait }) => wait?.obstacle) ?? last;
  const isDecisive = lasting !== undefined && obstacleCount(lasting) >= decisiveCount(lasting)!;
  return {
    ...shown,
    kind: 'start-wait',
    t: waits[0]!.t,
    endT: waits.at(-1)!.endT,
    count: countOccurrences(waits),
    wait: shown.wait && { ...shown.wait, isDecisive },
  };
}
