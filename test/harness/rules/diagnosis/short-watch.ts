/** Timelines that are small enough for a test to build hundreds. They start at the time 0 of 1970. */
import { extractDetails } from '../../../../src/harness/jobs/operations/diagnose/log/details.ts';
import type { EventKind, MemberEvent } from '../../../../src/harness/results/diagnosis/events.ts';
import type { MachineSample, MemberSample, Timeline } from '../../../../src/harness/results/diagnosis/timeline.ts';
import type { MemberInfo } from '../../../../src/harness/results/diagnosis/schema.ts';
import { durations } from './support.ts';

export const MEMBERS: readonly MemberInfo[] = ['m1', 'm2', 'm3'].map((name, i) => ({
  name,
  endpoint: `${name}:2379`,
  id: `a${i}`,
}));
const startedAt = '1970-01-01T00:00:00.000Z';
const HEALTHY = { seconds: 1, answerMs: 3, readMs: 4, syncs: durations(100, 2) };

/** `undefined` takes a healthy figure away. */
export type Figures = { readonly [Name in keyof MemberSample]?: MemberSample[Name] | undefined };

interface Changes {
  readonly members?: readonly MemberInfo[];
  readonly others?: (member: string, t: number) => Figures;
  readonly machine?: (t: number) => Partial<MachineSample>;
}

/** Twelve healthy seconds, apart from what is given for m1, which leads. */
export function watch(leader: (t: number) => Figures, { members = MEMBERS, others, machine }: Changes = {}): Timeline {
  const seconds = Array.from({ length: 12 }, (_, i) => i + 1);
  const samples = seconds.flatMap((t) =>
    members.map(
      ({ name: member }) =>
        ({
          ...HEALTHY,
          member,
          t,
          ...(member === 'm1' ? { isLeader: true, ...leader(t) } : others?.(member, t)),
        }) as MemberSample,
    ),
  );
  return {
    startedAt,
    durationS: seconds.length,
    members,
    samples,
    machine: seconds.map((t) => ({ t, seconds: 1, lagMs: 0, disks: [], ...machine?.(t) })),
  };
}

/** Of m1, unless another member is given. */
export function event(kind: EventKind, t: number, rest: Partial<MemberEvent> = {}): MemberEvent {
  return { kind, member: 'm1', t, endT: t, count: 1, ...extractDetails(rest.text), ...rest };
}

/** Ten minutes of logs. */
export function logs(...events: MemberEvent[]): Timeline {
  const members = MEMBERS.map((member) => ({ ...member, endpoint: '' }));
  return { startedAt, durationS: 600, members, samples: [], machine: [], events, logLines: 1000 };
}
