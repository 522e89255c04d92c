/** Checks of the members' hosts. */
import type { DiskCheck } from '../../../../rules/disk/types.ts';
import { names } from '../../../../rules/diagnosis/context.ts';
import { longestEvent, filterByKind } from '../../../../results/diagnosis/events.ts';
import { commitWarning, memberDisks, type MemberDisk } from '../../../../rules/diagnosis/member-disk.ts';
import { skipsFsyncs } from '../../../../rules/diagnosis/skipped-fsyncs.ts';
import { membersLacking, passesIf, type CheckRule } from './check.ts';

export interface DiskFigures {
  readonly worst?: MemberDisk;
  readonly commitWarning?: DiskCheck | undefined;
  /** The members that commit writes without fsyncs. */
  readonly unsynced?: readonly string[];
}

export const diskSpeed: CheckRule<'quick disk', DiskFigures> = {
  id: 'quick disk',
  limit: 'walFsyncHealthyP99',
  check(context) {
    const [worst] = memberDisks(context);
    const unsynced = names(context.members.filter(skipsFsyncs));
    if (unsynced.length > 0 && worst?.verdict !== 'fail') return { verdict: 'inconclusive', unsynced };
    const unread = names(context.members.filter(({ syncs }) => syncs.count === 0));
    if (worst === undefined || (worst.verdict === 'pass' && unread.length > 0))
      return { verdict: 'inconclusive', unread };
    const { verdict } = worst;
    return { verdict, worst, commitWarning: verdict === 'pass' ? commitWarning(context) : undefined };
  },
};

/** `measured` is in ms. `behind` is unset for a log, which does not say which clock is behind. */
export const clocks: CheckRule<'clocks', { member: string; measured: number; behind?: string }> = {
  id: 'clocks',
  limit: 'clockSkew',
  check({ facts, events }, limit) {
    const drift = longestEvent(filterByKind(events, 'clock-drift'));
    const needed = limit * 1_000;
    if (drift?.ms !== undefined && drift.ms > needed)
      return { verdict: 'fail', member: drift.member, measured: drift.ms, needed };
    const known = facts.endpoints.flatMap(({ member, clockAheadS }) =>
      clockAheadS === undefined ? [] : [{ member, clockAheadS }],
    );
    if (known.length === 0) return undefined;
    const sorted = known.sort((a, b) => a.clockAheadS - b.clockAheadS);
    const behind = sorted[0]!;
    const ahead = sorted.at(-1)!;
    const apartS = Math.max(0, ahead.clockAheadS - behind.clockAheadS);
    // Allow one extra second, because each clock is read in whole seconds.
    const outcome = passesIf(apartS <= limit + 1, membersLacking(facts.endpoints, 'clockAheadS'));
    return { ...outcome, member: ahead.member, behind: behind.member, measured: apartS * 1_000, needed };
  },
};

export const swap: CheckRule<'no swap', { measured: number }> = {
  id: 'no swap',
  source: 'Kubernetes documentation, "Installing kubeadm"',
  check: ({ facts: { host } }) => host && { ...passesIf(host.swapBytes === 0), measured: host.swapBytes },
};

export const hugePages: CheckRule<'huge pages', { mode: string }> = {
  id: 'huge pages',
  source: 'Go documentation, "A Guide to the Go Garbage Collector"',
  check({ facts: { host } }) {
    if (host?.hugePages === undefined) return undefined;
    return { ...passesIf(host.hugePages !== 'always'), mode: host.hugePages };
  },
};

export const schedulers: CheckRule<'I/O scheduler', { disks: readonly { disk: string; scheduler: string }[] }> = {
  id: 'I/O scheduler',
  source: 'field practice: a scheduler that reorders writes delays fsyncs',
  check({ facts: { host } }) {
    if (host === undefined || host.schedulers.length === 0) return undefined;
    const wrong = host.schedulers.filter(
      ({ scheduler, isRotational }) => !isRotational && /^(bfq|cfq)$/.test(scheduler),
    );
    return { ...passesIf(wrong.length === 0), disks: wrong.length > 0 ? wrong : host.schedulers };
  },
};
