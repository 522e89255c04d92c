/** Classifies other programs' messages about etcd. Source: the logs and code of k3s, RKE2, k0s, systemd and Kubernetes. */
import type { EventKind, LogEvent } from '../../../../results/diagnosis/events.ts';
import { asString } from './fields.ts';
import type { Entry } from './formats.ts';
import { classifyExitError } from './messages.ts';

/** The systemd units whose process is etcd or its parent. RKE2's unit is not one of them, because its etcd runs in a pod. */
const UNIT = String.raw`(?:etcd|k3s|k0scontroller)(?:@[\w.-]+)?\.service`;
const TITLE = String.raw`(?:${UNIT}|etcd(?:$|\.\.\.|\.$| - | key| serv)|Lightweight Kubernetes|k0s - )`;

/** The first match wins. */
const REPORTS: readonly (readonly [RegExp, EventKind])[] = [
  [/^Alarms? .{0,60}disarmed|^\w{4}\[\d+\] Alarms? .{0,60}disarmed/, 'alarm-cleared'],
  [/database space exceeded|alarm: ?NOSPACE|Alarm on etcd .{0,40}NOSPACE/i, 'no-space'],
  [/etcdserver: corrupt cluster|alarm: ?CORRUPT|Alarm on etcd .{0,40}CORRUPT/i, 'corrupt'],
  [new RegExp(`^Stopping ${TITLE}`, 'i'), 'stop'],
  [new RegExp(`^Start(?:ing|ed) ${TITLE}`, 'i'), 'unit-start'],
  [/Killed process \d+ \((?:etcd|k3s|k3s-server)\)/, 'crash'],
  [new RegExp(`^${UNIT}: Main process exited.{0,40}(?:KILL|SEGV|ABRT|BUS)`), 'crash'],
  // The kubelet's back-off starts at 10 s and doubles. The first two steps also occur after a reboot.
  [/back-off (?:40s|\dm\d+s) restarting failed container=etcd /i, 'back-off'],
  [new RegExp(`^${UNIT}:? .{0,40}(?:Scheduled restart job|scheduling restart)`), 'unit-restart'],
  [
    new RegExp(`^${UNIT}: (?:Failed at step|Failed to load env|.ain process exited, code=exited, status=2\\d\\d/)`),
    'failed-start',
  ],
  [
    new RegExp(
      `^(?:Unit )?${UNIT}:? (?:Failed with|(?:Unit )?entered failed|Main process exited, code=exited, status=[1-9])|^Failed to start ${TITLE}`,
      'i',
    ),
    'exit',
  ],
  [new RegExp(`^${UNIT}: Failed`), 'warning'],
  [/etcdserver: (?:request timed out|no leader|too many)|Container etcd failed liveness probe/, 'warning'],
  [/Errors present on etcd|Failed to check local etcd status|ETCD join failed|etcd error: /, 'warning'],
];

/** k3s and RKE2 log why their etcd failed to start. A pager may have truncated the reason. */
const NOT_STARTED =
  /Failed to reconcile with temp|etcd (?:cluster )?join failed|\bstart (?:managed database|etcd):|^This node has been removed from the/i;

const ETCD_UNREACHABLE = 'Failed to check local etcd status';

/** A fast prefilter: most journal lines contain none of these words. */
const ABOUT_ETCD = /etcd|k3s|k0s|alarm|Lightweight K|database space/i;

export function classifyReport({ message, fields, level }: Entry, program: string | undefined): LogEvent | undefined {
  const error = asString(fields['error'] ?? fields['err']);
  const text = (error === undefined ? message : `${message}: ${error}`).slice(0, 4_000);
  if (fields['component'] === 'etcd' && /^(?:Failed to wait for process|Process exited)/.test(text)) {
    return { kind: 'crash', text };
  }
  // A NUL byte suggests a database file, whose Kubernetes events can contain any text.
  if (text.includes('\0')) return undefined;
  if (NOT_STARTED.test(text) && (level === 'f' || level === 'e' || text.startsWith('This')))
    return classifyExitError(text, true);
  for (const [pattern, kind] of ABOUT_ETCD.test(text) ? REPORTS : []) {
    const at = text.search(pattern);
    if (at !== -1 && kind === 'failed-start') return classifyExitError(text, true);
    if (at === 0 && text.startsWith(ETCD_UNREACHABLE)) return { kind, text, isUnreached: true };
    // Only an excerpt is shown, so it must start near the match.
    if (at !== -1) return { kind, text: at < 100 ? text : `…${text.slice(text.lastIndexOf(' ', at) + 1)}` };
  }
  // When k3s exits, its embedded etcd exits too.
  return level === 'f' && (program === 'k3s' || /\betcd\b/.test(text)) ? { kind: 'warning', text } : undefined;
}
