/** Quota, compaction retention and snapshot count, which depend on how much the cluster writes. */
import { formatBytes, formatCount, formatNumber, formatSeconds, formatShare } from '../results/run/index.ts';
import type { Evidence, Recommendation } from '../results/run/index.ts';
import { BUNDLED_NOTE, isBundled } from './evidence.ts';
import type { Case } from './evidence.ts';
import { quotaFor } from './quota.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { apiserverCompaction, quotaMax, retentionDefault, snapshotIntervalMin } = DEFAULT_THRESHOLDS;

export function capacity(context: Case): Recommendation[] {
  return [quota(context), retention(context), snapshotCount(context)];
}

function quota(context: Case): Recommendation {
  const { run, facts } = context;
  const current = (run.target.fill ?? run.target).isQuotaRaised
    ? null
    : (run.target.settings?.quotaBackendBytes ?? null);
  const head = {
    setting: 'quota-backend-bytes',
    flag: '--quota-backend-bytes',
    unit: 'bytes',
    current,
    source: quotaMax.source,
  };
  const need = neededBytes(context);
  if (need === undefined) {
    return {
      ...head,
      answer: 'cannot tell',
      recommended: null,
      because: [{ text: 'The size and the growth of the database were not measured' }],
      settle: 'Run a load (etcdmark run PROFILE), or name the cluster that holds the data (--endpoints)',
    };
  }
  const fileBytes = run.server.dbSizeBytes ?? 0;
  const recommended = quotaFor(need.bytes, { fileBytes, quotaBytes: current ?? undefined });
  const [bytes, usual] = [Math.max(need.bytes, fileBytes), quotaFor(need.bytes, { fileBytes })];
  const max = quotaMax.value;
  const above = `A database of ${formatBytes(bytes)} needs a quota above the ${formatBytes(max)} that etcd recommends as the maximum: make it smaller if you can`;
  const because = [
    ...(usual > max ? [{ text: above }] : []),
    ...need.because,
    ...(isBundled(run) && facts.expectedDbBytes === undefined ? [BUNDLED_NOTE] : []),
  ];
  const size = bytes === fileBytes ? 'the database has' : 'this load would grow the database to';
  const when = bytes === facts.horizon?.dbBytes ? ` in ${facts.horizon.months} months` : '';
  const near = current && bytes < current && current < recommended ? ', too near the quota' : '';
  return {
    ...head,
    need: { value: usual > recommended ? bytes : usual, because: `${size} ${formatBytes(bytes)}${when}${near}` },
    answer: current === null ? 'set' : current === recommended ? 'keep' : 'change',
    recommended,
    because,
    cost: 'A larger database uses more memory, and restarts, snapshots and defragmentation take longer',
  };
}

interface Size {
  readonly bytes: number;
  readonly because: Evidence[];
}

function neededBytes({ run, facts }: Case): Size | undefined {
  if (facts.expectedDbBytes !== undefined) {
    const { expectedDbBytes: bytes, horizon } = facts;
    const text = `If this load goes on, its objects and their history make a database of about ${formatBytes(bytes)}`;
    const because = [{ text: horizon ? `${text}, before the cluster grows` : text, value: bytes, unit: 'bytes' }];
    if (horizon === undefined) return { bytes, because };
    const later = `The quota leaves room for ${formatBytes(horizon.dbBytes)}, after ${horizon.months} months of ${formatShare(horizon.growthPerMonth)} growth (assumed; see etcdmark plan --run)`;
    return { bytes: Math.max(bytes, horizon.dbBytes), because: [...because, { text: later }] };
  }
  // Runs that were stored without an expected size only tell how fast the database grew under the load.
  const { dbSizeStartBytes: start = null, dbSizeBytes: end } = run.server;
  if (start === null || end === null || run.durationS <= 0 || end <= start) {
    const bytes = run.target.kind === 'endpoints' ? end : null;
    if (bytes === null) return undefined;
    const text = `The database has ${formatBytes(bytes)} now`;
    return { bytes, because: [{ text, metric: 'server.dbSizeBytes', value: bytes, unit: 'bytes' }] };
  }
  const grew = `The database grew by ${formatBytes(end - start)} in ${formatSeconds(run.durationS)} under this load`;
  const growth = { text: grew, metric: 'server.dbSizeBytes', value: (end - start) / run.durationS, unit: 'bytes/s' };
  // With a compaction every R seconds, up to 2 R seconds of history remain.
  const spanS = 2 * apiserverCompaction.value;
  const bytes = start + growth.value * spanS;
  const text = `kube-apiserver compacts every ${formatSeconds(apiserverCompaction.value)}, so the database holds up to ${formatSeconds(spanS)} of history: about ${formatBytes(bytes)} (estimate)`;
  return { bytes, because: [growth, { text, value: bytes, unit: 'bytes' }] };
}

/** In Kubernetes no value helps, because kube-apiserver compacts the history itself. */
function retention({ run }: Case): Recommendation {
  const { autoCompactionMode, autoCompactionRetention } = run.target.settings ?? {};
  const isByRevision = autoCompactionMode === 'revision' && autoCompactionRetention !== '0';
  return {
    setting: 'auto-compaction-retention',
    flag: '--auto-compaction-retention',
    unit: isByRevision ? 'revisions' : 'duration',
    answer: 'keep',
    current: autoCompactionRetention ?? null,
    recommended: autoCompactionRetention ?? '0',
    because: [
      { text: `kube-apiserver compacts the history every ${formatSeconds(apiserverCompaction.value)}` },
      {
        text: `Only an etcd without Kubernetes needs this setting; ${formatSeconds(retentionDefault.value)} is usual`,
      },
    ],
    source: `${apiserverCompaction.source}; ${retentionDefault.source}`,
  };
}

/** From 3.6 on, etcd trims its log in memory every 100 entries, whatever snapshot-count says. Source: etcdserver/server.go. */
export function keepsLogUntilSnapshot(version: string): boolean {
  return !/^v?3\.([6-9]|\d\d)\b/.test(version);
}

/** snapshot-count: after how many entries etcd takes a snapshot. */
function snapshotCount({ run }: Case): Recommendation {
  const current = run.target.settings?.snapshotCount ?? null;
  const wanted = DEFAULT_THRESHOLDS.snapshotCount.value;
  const head = {
    setting: 'snapshot-count',
    flag: '--snapshot-count',
    unit: 'entries',
    current,
    source: DEFAULT_THRESHOLDS.snapshotCount.source,
  };
  const because: Evidence[] = [];
  const kept = { ...head, answer: 'keep', recommended: current } as const;
  const keep = (text: string): Recommendation => ({ ...kept, because: [...because, { text }] });
  if (!keepsLogUntilSnapshot(run.target.version) && current !== null && current > wanted) {
    return keep('From etcd 3.6 on, a lower value saves no memory');
  }
  const writesPerS = run.total.ratePerS;
  if (writesPerS > 0) {
    because.push({
      text: `At ${formatNumber(writesPerS)} writes per second, ${formatCount(wanted)} entries are reached in ${formatSeconds(wanted / writesPerS)}`,
      metric: 'total.ratePerS',
      value: writesPerS,
      unit: '/s',
    });
  }
  if (current === null) {
    return {
      ...head,
      answer: 'cannot tell',
      recommended: null,
      because: [{ text: 'etcd’s API does not report the present value' }],
      settle: 'Check the members’ command line. The default is 10,000 in etcd 3.6 and 100,000 before',
    };
  }
  if (current > wanted && writesPerS > 0 && wanted / writesPerS < snapshotIntervalMin.value) {
    return keep(
      `A lower value would cause a snapshot more often than every ${formatSeconds(snapshotIntervalMin.value)}`,
    );
  }
  if (current <= wanted) return keep('The log in memory is already short');
  because.unshift({ text: `etcd keeps up to ${formatCount(current)} entries in memory between snapshots` });
  return { ...head, answer: 'change', recommended: wanted, because };
}
