/** Checks of the machines under the members. */
import { formatBytes, formatMs, formatNumber } from '../../../results/run/index.ts';
import { namesText } from '../causes/phrases.ts';
import { longestOf, ofKind } from '../../../results/diagnosis/events.ts';
import { commitWarning, memberDisks } from '../member-disk.ts';
import { lacking, outcome, unlessUnread, type CheckRule } from './check.ts';

export const diskSpeed: CheckRule = {
  id: 'quick disk',
  limit: 'walFsyncHealthyP99',
  check(context) {
    const [worst] = memberDisks(context);
    const unseen = context.members.filter(({ syncs }) => syncs.count === 0).map(({ info }) => info.name);
    if (worst === undefined || (worst.verdict === 'pass' && unseen.length > 0))
      return outcome(undefined, `Not known: no WAL syncs of ${namesText(unseen)} were counted`);
    const { member, verdict, text } = worst;
    const warning = commitWarning(context);
    const commits = verdict === 'pass' && warning ? `. ${warning.text}. ${warning.next!.replace(/\.$/, '')}` : '';
    return { verdict, text: `${member.info.name} has the slowest disk. ${text}${commits}` };
  },
};

export const clocks: CheckRule = {
  id: 'clocks',
  limit: 'clockSkew',
  check({ facts, events }, limit) {
    const drift = longestOf(ofKind(events, 'clock-drift'));
    if (drift?.ms !== undefined && drift.ms > limit * 1_000) {
      return outcome(false, `${drift.member} logged that another clock is ${formatMs(drift.ms)} off: check NTP`);
    }
    const known = facts.endpoints.flatMap(({ member, clockAheadS }) =>
      clockAheadS === undefined ? [] : [{ member, clockAheadS }],
    );
    if (known.length === 0) return undefined;
    const sorted = known.sort((a, b) => a.clockAheadS - b.clockAheadS);
    const [behind, ahead] = [sorted[0]!, sorted.at(-1)!];
    const apartS = Math.max(0, ahead.clockAheadS - behind.clockAheadS);
    // Each clock is read in whole seconds.
    const isGood = apartS <= limit + 1;
    const text = isGood
      ? 'The clocks of the members agree'
      : `The clock of ${ahead.member} is ${formatNumber(apartS)} s ahead of ${behind.member}: set up NTP`;
    return unlessUnread(outcome(isGood, text), 'clock', lacking(facts.endpoints, 'clockAheadS'));
  },
};

export const swap: CheckRule = {
  id: 'no swap',
  source: 'Kubernetes documentation, "Installing kubeadm"',
  check({ facts: { host } }) {
    if (host === undefined) return undefined;
    const text =
      host.swapBytes === 0 ? 'Swap is off' : `${formatBytes(host.swapBytes)} of swap are on: a swapped etcd pauses`;
    return outcome(host.swapBytes === 0, text);
  },
};

export const hugePages: CheckRule = {
  id: 'huge pages',
  source: 'Go documentation, "A Guide to the Go Garbage Collector"',
  check({ facts: { host } }) {
    if (host?.hugePages === undefined) return undefined;
    const isGood = host.hugePages !== 'always';
    const text = `Transparent huge pages: ${host.hugePages}${isGood ? '' : '. Set madvise, or memory grows and pauses appear'}`;
    return outcome(isGood, text);
  },
};

export const schedulers: CheckRule = {
  id: 'I/O scheduler',
  source: 'field practice: a scheduler that reorders writes delays syncs',
  check({ facts: { host } }) {
    if (host === undefined || host.schedulers.length === 0) return undefined;
    const wrong = host.schedulers.filter(
      ({ scheduler, isRotational }) => !isRotational && /^(bfq|cfq)$/.test(scheduler),
    );
    const text = (wrong.length > 0 ? wrong : host.schedulers)
      .map(({ disk, scheduler }) => `${disk} uses ${scheduler}`)
      .join(', ');
    const more = wrong.length > 0 ? ': none or mq-deadline syncs faster on this kind of disk' : '';
    return outcome(wrong.length === 0, `${text}${more}`);
  },
};
