/**
 * Classifies the lines that k3s, RKE2 and Talos log while they wait for a startup, and when the wait ends. Both are
 * logged at `info` level, and most waits never time out. Source: k3s pkg/cluster, pkg/etcd and pkg/daemons; RKE2
 * pkg/executor/staticpod; Talos machined/pkg/system.
 */
import type { WaitTarget, Obstacle, Wait } from '../../../../results/diagnosis/events.ts';
import type { Entry } from './formats.ts';
import { detectRancherDistribution } from './messages.ts';

export interface WaitLine extends Omit<Wait, 'host' | 'line'> {
  readonly kind: 'waiting' | 'ready' | 'launch';
  readonly text: string;
  readonly isTalos: boolean;
}

type Row = readonly [pattern: RegExp, kind: WaitLine['kind'], awaited: WaitTarget];

/** Messages that only k3s and RKE2 log. The first match wins. */
const RANCHER: readonly Row[] = [
  [/^Starting (?:k3s|rke2) v\d/, 'launch', 'kubernetes'],
  [/^Failed to test temporary /, 'waiting', 'copy'],
  [/^\w+ temporary data store connection OK/, 'ready', 'copy'],
  [/^Pod for etcd not synced/, 'waiting', 'pod'],
  [/^Pod for etcd is synced/, 'ready', 'pod'],
  [/^Failed to test (?:data store|etcd) conn/, 'waiting', 'etcd'],
  [/^Waiting (?:for etcd server to become|[^:]{0,60}joining etcd cluster|to retrieve etcd cluster)/, 'waiting', 'etcd'],
  [/^(?:(?:\w+ d|D)ata store connection OK|Connection to etcd is ready|ETCD server is now running)/, 'ready', 'etcd'],
  [/^(?:Kube API server is now running|(?:k3s|rke2) (?:agent )?is up and running)/, 'ready', 'kubernetes'],
];

/** The common prefix of k3s and RKE2 wait messages, so that those of future releases match too. */
const ANY_WAIT = /^(?:(?:Still w|W)aiting|Polling) (?:for|to|on) |^Pod for \S+ not synced/;
const FOR_ETCD = /^[^:;]* etcd(?:$|[ :;.])/;

/** Talos logs every state change of a service. */
const TALOS: readonly Row[] = [
  [/service\[etcd\]\(Running\): Health check successful/, 'ready', 'etcd'],
  [/service\[etcd\]\((?:Starting|Waiting|Preparing|Running|Failed)\): /, 'waiting', 'etcd'],
  [/etcd is waiting to join the cluster/, 'waiting', 'etcd'],
  [/task startAllServices .*service "etcd" to be "up"/, 'waiting', 'etcd'],
];

/** These lines only repeat that the wait continues. Another line gives the reason. */
const REMINDER = /^Waiting for etcd server|^task startAllServices/;

/** The first match wins. */
const OBSTACLES: readonly (readonly [RegExp, Obstacle])[] = [
  [/not a member of the etcd cluster/, 'not-member'],
  [/failed to defragment.{0,80}(?:deadline exceeded|DeadlineExceeded)/, 'defragment'],
  [/not yet been promoted|not supported for learner/, 'learner'],
  [/other members to finish joining|retrieve etcd cluster member list/, 'join'],
  [/^Pod for etcd|container runtime to become ready/, 'no-container'],
  [/^etcd is waiting to join/, 'bootstrap'],
  // `talosctl bootstrap` cancels a startup that is waiting to join.
  [/^service\[etcd\]\(Failed\)(?!.*context canceled)/, 'given-up'],
  [/going to restart/, 'exits'],
  [/Health check failed/, 'unhealthy'],
];

/** The level prefix that logrus prints on a terminal. */
const LEVEL_PREFIX = /^[A-Z]{4}\[[^\]]{1,40}\] +/;

export function classifyWait({ message, fields, format }: Entry, program: string | undefined): WaitLine | undefined {
  const head = message.slice(0, 2_000);
  for (const [pattern, kind, awaited] of head.includes('etcd') ? TALOS : []) {
    const at = head.search(pattern);
    if (at !== -1) return { ...extractReason(head.slice(at)), kind, awaited, isTalos: true };
  }
  const text = head.replace(LEVEL_PREFIX, '');
  const [, kind, awaited] = RANCHER.find(([pattern]) => pattern.test(text)) ?? [];
  if (kind !== undefined && awaited !== undefined) return { ...extractReason(text), kind, awaited, isTalos: false };
  if (!ANY_WAIT.test(text)) return undefined;
  const isNamed = detectRancherDistribution(program) !== undefined;
  // Other programs that use logrus add their own fields.
  const isPlainLogrus = text !== head || (format === 'zap' && Object.keys(fields).join() === 'time,level,msg');
  if (!isNamed && !(program === undefined && isPlainLogrus)) return undefined;
  return { text, kind: 'waiting', awaited: isNamed && FOR_ETCD.test(text) ? 'etcd' : 'kubernetes', isTalos: false };
}

function extractReason(text: string): Pick<WaitLine, 'text' | 'obstacle' | 'isReminder'> {
  const obstacle = OBSTACLES.find(([pattern]) => pattern.test(text))?.[1];
  return obstacle === 'not-member' ? parseMembershipError(text) : { text, obstacle, isReminder: REMINDER.test(text) };
}

/** Drops the other members from the list, because they would push the two relevant addresses out of the excerpt. */
function parseMembershipError(text: string): Pick<WaitLine, 'text' | 'obstacle'> {
  const [, list, expected, name] = /Found \[(.*)\],? (expect\w*:? \[?([^\s=]+)=.*)/.exec(text) ?? [];
  const members = list?.split(' ') ?? [];
  const own = members.find((member) => member.startsWith(`${name}=`));
  const error = text.replace(/^Failed to test [^:]+: /, '');
  if (own === undefined) return { text: error, obstacle: 'not-member' };
  const found = `Found [${own}${members.length > 1 ? ' …' : ''}], ${expected}`;
  return { text: error.slice(0, error.indexOf('Found [')) + found, obstacle: 'other-address' };
}
