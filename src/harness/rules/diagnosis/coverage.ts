/**
 * Determines which members the data covers, and when. Other logs, such as the kernel's, do not count: they show no slow
 * fsyncs or elections.
 */
import type { SeenTime, Timeline } from '../../results/diagnosis/timeline.ts';
import { sum } from '../../base/stats/index.ts';

/** kube-apiserver's compactions add a line to etcd's log every five minutes. Two rotated files can be twice that far apart. */
const MAX_SILENCE_S = 600;

export interface Coverage {
  /** The shortest time covered for any member. Undefined if no etcd log or metrics have timestamps. */
  readonly minCoveredS: number | undefined;
  /** Members that appear only in other programs' logs. */
  readonly unseen: readonly string[];
  /** Members that are covered for only part of the period, with their time range. */
  readonly partlySeen: readonly (SeenTime & { readonly seenS: number })[];
}

export function seenTimes({
  seen,
  members,
  durationS,
  observedS = durationS,
  isUndated,
}: Timeline): readonly SeenTime[] {
  if (isUndated === true) return [];
  return seen ?? members.map(({ name }) => ({ member: name, t: durationS - observedS, endT: durationS }));
}

/** The time for which at least one member is covered. Any member shows the elections of the whole cluster. */
export function coveredS(timeline: Timeline): number {
  return lengthS(seenTimes(timeline));
}

export function computeCoverage(timeline: Timeline): Coverage {
  const times = seenTimes(timeline);
  const members = timeline.members.flatMap(({ name }) => {
    const own = times.filter(({ member }) => member === name);
    if (own.length === 0) return [];
    const t = Math.min(...own.map((time) => time.t));
    const endT = Math.max(...own.map((time) => time.endT));
    return { member: name, t, endT, seenS: lengthS(own) };
  });
  const isSeen = (name: string): boolean =>
    [members, timeline.samples].some((all) => all.some(({ member }) => member === name));
  return {
    minCoveredS: members.length === 0 ? undefined : Math.min(...members.map(({ seenS }) => seenS)),
    unseen: times.length === 0 ? [] : timeline.members.flatMap(({ name }) => (isSeen(name) ? [] : name)),
    partlySeen: members.filter(({ seenS }) => timeline.durationS - seenS > MAX_SILENCE_S),
  };
}

function lengthS(times: readonly SeenTime[]): number {
  const joined: { t: number; endT: number }[] = [];
  for (const { t, endT } of times.toSorted((a, b) => a.t - b.t)) {
    const last = joined.at(-1);
    if (last !== undefined && t - last.endT <= MAX_SILENCE_S) last.endT = Math.max(last.endT, endT);
    else joined.push({ t, endT });
  }
  return sum(joined, ({ t, endT }) => endT - t);
}
