/** Diagnoses files as `diagnose --offline` does. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readLogs } from '../../../../../src/harness/jobs/operations/diagnose/log/read-logs.ts';
import { countOccurrences, type EventKind, filterByKind } from '../../../../../src/harness/results/diagnosis/events.ts';
import type { Diagnosis } from '../../../../../src/harness/results/diagnosis/schema.ts';
import { callTask } from '../../../../../src/harness/jobs/call.ts';
import { diagnoseTask } from '../../../../../src/harness/jobs/operations/task.ts';
import { DIAGNOSE_OPTIONS } from '../../../../../src/harness/jobs/operations/options.ts';

export const casePath = (name: string): string => join(import.meta.dirname, 'cases', name);
export const caseText = (name: string): string => readFileSync(casePath(name), 'utf8');

export function offline(options: object): Promise<Diagnosis> {
  const all: object = { offline: true, ...options };
  return callTask('diagnose', DIAGNOSE_OPTIONS, all, diagnoseTask);
}

/** The files are named m1.log, m2.log and so on. */
export async function fromFiles(flag: 'log' | 'metrics', ...contents: (string | Uint8Array)[]): Promise<Diagnosis> {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-files-'));
  try {
    const files = contents.map((_, i) => join(folder, `m${i + 1}.log`));
    files.forEach((file, i) => writeFileSync(file, contents[i]!));
    return await offline({ [flag]: files });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Counts the events of each kind that the reader finds, before any of them is judged. */
export async function countEvents(log: string, kinds: readonly EventKind[]): Promise<number[]> {
  const [period, { signal }] = [{ fromMs: 0, toMs: Infinity }, new AbortController()];
  const timeline = await readLogs([log], { period, signal, nowMs: START_MS, onProgress: () => {} });
  return kinds.map((kind) => countOccurrences(filterByKind(timeline!.events!, kind)));
}

export const START_MS = Date.parse('2025-03-04T10:00:00Z');
export const [A, B] = ['1a2b3c4d5e6f7081', '2b3c4d5e6f708192'];

export function zap(atS: number, msg: string, fields: object = {}): string {
  const ts = new Date(START_MS + atS * 1_000).toISOString();
  return `${JSON.stringify({ level: 'info', ts, caller: 'etcdserver/server.go:1', msg, ...fields })}\n`;
}

/** The lines of a histogram with etcd's bounds. `counts` has the durations in ms as its keys. */
export function histogram(
  counts: Readonly<Record<number, number>>,
  name = 'etcd_disk_wal_fsync_duration_seconds',
): string {
  const upTo = (leMs: number): number =>
    Object.entries(counts).reduce((sum, [ms, count]) => sum + (Number(ms) <= leMs ? count : 0), 0);
  const buckets = Array.from({ length: 14 }, (_, i) => `${name}_bucket{le="${2 ** i / 1_000}"} ${upTo(2 ** i)}\n`);
  return `${buckets.join('')}${name}_bucket{le="+Inf"} ${upTo(Infinity)}\n${name}_count ${upTo(Infinity)}\n`;
}
