/** Merges the timelines of several sources. */
import { instantMs, instantText } from '../../../../common/base/instant.ts';
import { sum } from '../../../base/stats/index.ts';
import { reclassifyCacheChecks } from '../../../rules/diagnosis/cache-checks.ts';
import { seenTimes } from '../../../rules/diagnosis/coverage.ts';
import { withoutPlanned } from './planned.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';

/** A member keeps its name from the first timeline that has it. */
export function mergeTimelines(parts: readonly Timeline[]): Timeline {
  const dated = parts.filter(({ isUndated }) => isUndated !== true);
  const startMs = Math.min(...(dated.length > 0 ? dated : parts).map(({ startedAt }) => instantMs(startedAt)));
  const members: MemberInfo[] = [];
  const moved = parts.map((part) => {
    const shiftS = part.isUndated === true ? 0 : (instantMs(part.startedAt) - startMs) / 1_000;
    const names = new Map(part.members.map((member) => [member.name, join(members, member, shiftS)]));
    const move = <T extends { t: number; member: string }>(item: T): T => ({
      ...item,
      t: item.t + shiftS,
      member: names.get(item.member) ?? item.member,
    });
    return {
      endS: shiftS + part.durationS,
      samples: part.samples.map(move),
      events: (part.events ?? []).map((event) => ({ ...move(event), endT: event.endT + shiftS })),
      seen: seenTimes(part).map((time) => ({ ...move(time), endT: time.endT + shiftS })),
      machine: part.machine.map((sample) => ({ ...sample, t: sample.t + shiftS })),
    };
  });
  const durationS = Math.max(...moved.map(({ endS }) => endS));
  const merged: Timeline = {
    startedAt: instantText(startMs),
    durationS,
    observedS: Math.min(durationS, sum(parts.map((part) => part.durationS))),
    seen: moved.flatMap(({ seen }) => seen),
    isUndated: dated.length === 0,
    target: parts.find(({ target }) => target)?.target,
    members,
    givenTimeouts: parts.find(({ givenTimeouts }) => givenTimeouts)?.givenTimeouts,
    samples: moved.flatMap(({ samples }) => samples).sort((a, b) => a.t - b.t),
    events: moved.flatMap(({ events }) => events),
    machine: moved.flatMap(({ machine }) => machine),
    logLines: sum(parts.map(({ logLines = 0 }) => logLines)),
    sources: parts.flatMap(({ sources = [] }) => sources),
    gaps: parts.flatMap(({ gaps = [] }) => gaps),
    skipped: parts.flatMap(({ skipped = [] }) => skipped),
    notStarted: parts.flatMap(({ notStarted = [] }) => notStarted),
  };
  return { ...merged, events: reclassifyCacheChecks(withoutPlanned(merged), members.length) };
}

/** Merges `member` into `members`, and returns its name there. */
function join(members: MemberInfo[], member: MemberInfo, shiftS: number): string {
  const moved = { ...member, ...(member.loggedFromT !== undefined && { loggedFromT: member.loggedFromT + shiftS }) };
  const at = members.findIndex(({ id, name }) => (id && member.id ? id === member.id : name === member.name));
  if (at !== -1) return (members[at] = { ...moved, ...members[at]! }).name;
  const name = members.some((other) => other.name === member.name) ? `${member.name} (${member.id})` : member.name;
  members.push({ ...moved, name });
  return name;
}
