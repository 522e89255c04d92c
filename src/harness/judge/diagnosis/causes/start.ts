/** A member that does not start. Source: the errors of etcd 3.4 to 3.7 and of k3s, and systemd.exec(5). */
import type { Case, CauseRule } from '../case.ts';
import { ofKind } from '../../../results/diagnosis/events.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';
import { STAMP_S } from '../stops.ts';
import { directoryText, quoteText, runbookText, systemdText } from './phrases.ts';

interface Refusal {
  readonly error: RegExp;
  /** Continues "m1 does not start: ". */
  readonly because: string;
  readonly steps: (member: MemberInfo) => string[];
}

/** The first that matches counts. Damaged files and a full disk are causes of their own. */
const REFUSALS: Readonly<Record<string, Refusal>> = {
  removed: {
    error: /has been (?:permanently )?removed from the cluster|data-dir used by this member must be removed/,
    because: 'it was removed from the cluster',
    steps: (member) =>
      member.distribution === 'k3s'
        ? [
            'If it should be a member, restart k3s with --server of another server: it joins with an empty data directory',
          ]
        : [
            `If it should be a member, move ${directoryText(member)} aside: it must be added again with an empty data directory`,
            `Add it, here as the third member: ${runbookText('grow 2-to-3', member, { '--add': 'NAME=PEER-URL' })}`,
          ],
  },
  unit: {
    error: /Failed at step |status=2\d\d\/[A-Z]|Failed to load environment files/,
    because: 'systemd cannot run it',
    steps: () => ['Check that the program, the user and the files that its unit names exist: systemctl cat UNIT'],
  },
  settings: {
    error:
      /verify(?:ing)? flags|^flag (?:provided but not defined|needs an argument)|^invalid (?:boolean )?value .{1,300} for (?:flag )?-|conflicting environment variable|couldn't find local name|--initial-(?:cluster|advertise-peer-urls) (?:has|must)|to match --initial-cluster|has duplicate url|error setting up initial cluster|on unsupported architecture without/,
    because: 'etcd refuses its settings',
    steps: () => ['Correct the setting that the error names. Its data is not the cause, so keep it'],
  },
  'no-data': {
    error: /has already been bootstrapped/,
    because: 'the cluster knows it, but its data directory is empty',
    steps: (member) => [
      `Check that ${directoryText(member)} is the right one, and that its volume is mounted`,
      `If its data is lost: ${runbookText('replace-member', member)}`,
    ],
  },
  'member-list': {
    error: /error validating peerURLs|member count is unequal|duplicate node name found/,
    because: 'its name or its list of members does not fit the cluster',
    steps: () => ['Compare its name and its --initial-cluster with: etcdctl member list'],
  },
  join: {
    error: /cannot fetch cluster info|(?:failed to|could not) get cluster response|etcd (?:cluster )?join failed/i,
    because: 'it cannot join the cluster',
    steps: () => [
      'Check that it reaches the peer port of the other members, and that they are healthy: etcdmark diagnose',
    ],
  },
  version: {
    error:
      /cannot be downgraded|invalid downgrade|incompatible with current running cluster|version .{1,20} is not supported/,
    because: 'its version does not fit its data or the cluster',
    steps: () => ['Start the version of etcd that it ran before, or that the other members run'],
  },
  'in-use': {
    error: /bind: address already in use|file already locked/,
    because: 'another process has its port or its files',
    steps: () => ['Find that process, which is often another etcd: ss -ltnp'],
  },
  address: {
    error: /bind: cannot assign requested address/,
    because: 'it should listen on an address that its machine does not have',
    steps: () => ['Compare --listen-peer-urls and --listen-client-urls with: ip address'],
  },
  certificate: {
    error:
      /(?:^|: )open \S{1,300}\.(?:crt|key|pem): |^(?:[\w ]{1,60}: )?tls: (?:failed to (?:find|parse)|private key|found a)|KeyFile and CertFile|TLS key\/cert/,
    because: 'it cannot load a certificate or its key',
    steps: () => ['Check that the files exist, belong together, and can be read by the user of etcd'],
  },
  access: {
    error:
      /cannot (?:access|write to) \w+ directory|error listing data dir|(?:^|: )(?:open|mkdir) \S{1,300}: permission denied/,
    because: 'it may not use its files',
    steps: (member) => [`Check that ${directoryText(member)} belongs to the user of etcd, and has the mode 700`],
  },
};

/** The id of the refusal that an error of etcd means. */
export function refusalOf(error: string): string | undefined {
  return Object.keys(REFUSALS).find((id) => REFUSALS[id]!.error.test(error));
}

export const failedStart: CauseRule = {
  id: 'failed-start',
  source: 'reported by the member',
  check: (context) => answerOf(context, false),
};

export const earlierFailedStart: CauseRule = {
  ...failedStart,
  id: 'earlier-failed-start',
  // An episode does not show what came after it.
  check: (context) => (context.isEpisode === true ? undefined : answerOf(context, true)),
};

/** `isOver`: about a member that was started again since. */
function answerOf({ members, timeline }: Case, isOver: boolean): ReturnType<CauseRule['check']> {
  for (const { info, events, answered } of members) {
    const failures = ofKind(events, 'failed-start');
    const lastT = failures.at(-1)?.t;
    if (lastT === undefined) continue;
    const signsOfLife = [...ofKind(events, 'start', 'election', 'planned-election'), ...answered];
    if (signsOfLife.some(({ t }) => t > lastT + STAMP_S) !== isOver) continue;
    // What follows the error is about the shutdown.
    const startT = ofKind(events, 'start').findLast(({ t }) => t <= lastT)?.t ?? 0;
    const failure =
      failures.findLast(({ t, refusal }) => t >= startT - STAMP_S && refusal !== undefined) ?? failures.at(-1)!;
    const { because, steps } = REFUSALS[failure.refusal ?? ''] ?? {};
    return {
      cause: 'pause',
      member: info.name,
      text: `${info.name} ${isOver ? 'did' : 'does'} not start${because ? `: ${because}` : ''}.${isOver ? ' It was started again later.' : systemdText(events)}`,
      evidence: [quoteText(timeline, failure)],
      steps: isOver
        ? ['Check that it runs now, or give its log since that start: etcdmark diagnose']
        : (steps?.(info) ?? [
            'Fix what its error reports. Keep its data directory',
            ...(timeline.gaps ?? []).map(({ next }) => next),
          ]),
    };
  }
  return undefined;
}
