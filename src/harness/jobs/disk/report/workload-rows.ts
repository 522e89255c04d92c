/** The workloads' rows and notes in the summary of an assessment. */
import { waivedReasons, workloadReasons } from '../../../rules/assessment.ts';
import { DISK_METRICS } from '../../../rules/run/disks.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { formatMs, formatNearLimit } from '../../../base/format/figures.ts';
import { type Reason, type Run } from '../../../results/run/index.ts';
import { rowText } from '../../../rules/disk/checks.messages.ts';
import type { CheckRow, Item } from '../../../report/blocks.ts';
import { fractionOf, joined, midSentence } from '../../../report/parts/phrases.ts';
import { listText } from '../../../rules/look-up.messages.ts';
import { checkMark } from '../../../report/parts/probe-answer.ts';
import { markedReason, workloadMark } from '../../benchmark/index.ts';

const isWalFsync = ({ metric }: Reason): boolean => metric === DISK_METRICS['wal-fsync'];

/** The row has the mark of the whole workload, and its WAL fsync p99. */
export function workloadRow(run: Run): CheckRow {
  const mark = workloadMark(run);
  const wal = workloadReasons(run).find(isWalFsync);
  // A real etcd does not get a disk model's tail, so its p99 meets no limit.
  if (wal === undefined && run.target.fsyncDelay !== undefined)
    return { mark, name: run.profile.name, value: '', limit: 'latency tail not simulated' };
  const p99Ms = wal?.measured ?? run.server.walFsyncMs.p99;
  const limitMs = wal?.needed ?? DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
  const explainsMark = mark === 'pass' || (wal !== undefined && checkMark(wal) === mark);
  return {
    mark,
    name: `${run.profile.name} WAL fsync p99`,
    value: p99Ms === null ? 'no data' : formatNearLimit(p99Ms, limitMs, formatMs),
    limit: `limit ${formatMs(limitMs)}${explainsMark ? '' : '; see below'}`,
    share: fractionOf(p99Ms, limitMs),
  };
}

/** One note for each other check that gave workloads their mark. `stated` is a text that the summary already has. */
export function workloadNotes(runs: readonly Run[], stated: string | undefined): Item[] {
  const all = runs.flatMap((run) => {
    const reason = markedReason(run);
    return reason && !isWalFsync(reason) && reason.text !== stated ? { run, reason, mark: workloadMark(run) } : [];
  });
  return all.flatMap(({ run, reason: { metric, row, text }, mark }) => {
    const [first, ...others] = all.filter((other) => other.reason.metric === metric && other.mark === mark);
    const own = row ? `${run.profile.name} ${midSentence(rowText(row))}.` : `${run.profile.name}: ${text}`;
    const also = others.length > 0 && `Also affected: ${others.map((other) => other.run.profile.name).join(', ')}.`;
    return first!.run === run ? { mark, text: joined([own, also], ' ') } : [];
  });
}

/** Explains why workloads that missed a limit only warn. */
export function waiverNote(runs: readonly Run[]): Item[] {
  const waived = runs.filter((run) => waivedReasons(run).length > 0);
  if (waived.length === 0) return [];
  const names = listText(new Set(waived.map(({ profile }) => profile.name)));
  const checks = waived.flatMap(({ workloadProbe }) => workloadProbe!.checks);
  const p99Ms = Math.max(...checks.map(({ id, measured = 0 }) => (id === 'wal-fsync' ? measured : 0)));
  const text = `The bundled server was short of CPU during ${names}, so those latencies only warn. The disk passed a probe of the same writes, with a WAL fsync p99 of ${waived.length > 1 ? 'up to ' : ''}${formatMs(p99Ms)}.`;
  return [{ mark: 'warning', text }];
}
