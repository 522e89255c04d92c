/** The rows of "Recommended etcd settings". Plans, runs and probes word each setting in the same way. */
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { formatBytes, formatMs } from '../../base/format/figures.ts';
import type { Probe, Sizing, Recommendation } from '../../results/run/index.ts';
import { uncompactedText } from '../../rules/sizing.messages.ts';
import type { Fact, Figure } from '../blocks.ts';
import { joined } from '../parts/phrases.ts';
import { type Timeouts, NEVER_LOWERED_DEFAULTS } from '../../rules/settings.ts';
import { failoverCostText } from '../../rules/settings.messages.ts';
import { evictedCompactionS } from '../../rules/maintenance.ts';
import type { MaintenanceBasis } from '../../results/run/maintenance.ts';
import { roughTimeText } from '../../results/run/describe.ts';
import { reserveFor } from '../../rules/memory.ts';

export const SETTINGS_TITLE = 'Recommended etcd settings';

const { heartbeatDefault, electionDefault, quotaMax } = DEFAULT_THRESHOLDS;

type Sentence = string | false | undefined;

/** `current` is undefined if the user's timeouts are unknown. They may already be longer, as on k3s. */
export function timeoutsRow(
  advised: Timeouts,
  current: (Timeouts & { readonly isAssumed?: boolean }) | undefined,
  ...basis: Sentence[]
): Fact {
  const values = `${formatMs(advised.heartbeatMs)} heartbeat, ${formatMs(advised.electionMs)} election timeout`;
  const { heartbeatMs = heartbeatDefault.value, electionMs = electionDefault.value } = current ?? {};
  const action =
    advised.heartbeatMs === heartbeatMs && advised.electionMs === electionMs
      ? `Keep the ${current ? 'current values' : 'defaults'} (${values}).`
      : current && !current.isAssumed
        ? `Set ${values} (now ${formatMs(heartbeatMs)} and ${formatMs(electionMs)}).`
        : `Set at least ${values}.`;
  const cost = advised.electionMs > electionMs && failoverCostText(advised.electionMs, electionMs);
  return ['Timeouts', joined([action, ...basis, cost], ' ')];
}

export function roundTripText(rttMs: number, isAssumed: boolean): string {
  return isAssumed ? `Assumes a peer RTT of up to ${formatMs(rttMs)}.` : `Based on a peer RTT of ${formatMs(rttMs)}.`;
}

export function quotaRow(quotaBytes: number, currentBytes: number | null | undefined, ...reasons: Sentence[]): Fact {
  const quota = formatBytes(quotaBytes);
  const action = !currentBytes
    ? `${quota}.`
    : currentBytes < quotaBytes
      ? `Raise from ${formatBytes(currentBytes)} to ${quota}.`
      : `Keep ${quota}.`;
  const excess =
    quotaBytes > quotaMax.value &&
    `etcd recommends at most ${formatBytes(quotaMax.value)}, which needs a smaller volume.`;
  return ['Quota', joined([action, excess, ...reasons], ' ')];
}

export function compactionRow(retention: string, sizing: Sizing | undefined, hasReason = false): Fact {
  const condition = sizing?.autoCompaction?.replacedBytes
    ? ', in periodic mode'
    : sizing?.autoCompaction?.isOff
      ? ''
      : ', unless a client already compacts this cluster';
  const action = `Set --auto-compaction-retention=${retention}${condition}. Older revisions can then no longer be read.`;
  return ['Compaction', joined([hasReason && sizing && `${uncompactedText(sizing)}.`, action], ' ')];
}

/** The reservation depends on the database's contents, so it cannot be scaled to the size of another workload. */
export function memoryRow({ database, maintenance }: Partial<Probe> = {}, sizing?: Sizing, workload?: string): Fact {
  if (!database || !maintenance) return ['Memory', undefined];
  const probed = formatBytes(database.sizeBytes);
  const largest = formatBytes(Math.max(database.sizeBytes, sizing?.databaseBytes ?? 0));
  const reserved = formatBytes(reserveFor(database));
  const step =
    workload === undefined
      ? 'run etcdmark plan with the same cluster options'
      : `pass the result of ${workload} to etcdmark plan --run`;
  const sentences = [
    largest === probed
      ? `Reserve ${reserved} for etcd with the probe’s database of ${probed}, and set no container limit.`
      : `Reserve at least ${reserved} for etcd, and set no container limit. For the exact amount at ${largest}, ${step}.`,
    'The reservation includes room for lists and a defragmentation, and assumes a snapshot count of 10,000 or less.',
    evictionText(maintenance),
  ];
  return ['Memory', joined(sentences, ' ')];
}

export function evictionText(basis: MaintenanceBasis | undefined): string | undefined {
  const seconds = basis && evictedCompactionS(basis);
  return seconds
    ? `If the whole database is evicted from memory, the next compaction on this disk takes ${roughTimeText(seconds)} or more, and writes can time out.`
    : undefined;
}

export function snapshotRow(count: number, reason: string | undefined, savesMemory = false): Fact {
  const purpose = savesMemory ? 'save memory and limit the WAL' : 'limit the WAL';
  return ['Snapshots', joined([`Set --snapshot-count=${count} to ${purpose}.`, reason && `${reason}.`], ' ')];
}

export function settingFigure(
  label: string,
  advised: Pick<Recommendation, 'setting' | 'recommended' | 'current'> | undefined,
  format: (value: number) => string,
): Figure | undefined {
  if (!advised?.recommended) return undefined;
  const value = Number(advised.recommended);
  const before = Number(advised.current) || NEVER_LOWERED_DEFAULTS[advised.setting]!;
  const origin = advised.current ? 'current' : 'default';
  const isUnchanged = value === before;
  return {
    label,
    value: format(value),
    note: isUnchanged ? `${origin} value` : `${origin}: ${format(before)}`,
    isUnchanged,
  };
}
