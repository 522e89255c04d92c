/** Selects each job's last report. With --status-interval, fio prints cumulative reports while it runs. Source: fio(1), and its stat.c. */
import { countSyncs, MS_PER, RUN_START } from './fio-text-workload.ts';

/** How far a job had come at the time of a report. */
export interface Progress {
  readonly syncs: number;
  readonly minMs: number;
  /** All fsync statistics as printed. They stay the same once the job has ended. */
  readonly statistics: string;
  readonly durationMs: number;
  readonly writers: number;
}

/**
 * Whether `later` can include `earlier`: its additional fsyncs must fit into its additional time. Two runs of one job
 * fail this test, because they have either the same size or the same duration.
 */
export function continues(earlier: Progress, later: Progress): boolean {
  // The job had not started, or was in its ramp time.
  if (earlier.syncs === 0) return true;
  if (later.syncs <= earlier.syncs)
    return later.syncs === earlier.syncs && later.minMs === earlier.minMs && later.statistics === earlier.statistics;
  // Each writer can have had an fsync in flight.
  return (
    (later.syncs - earlier.syncs - later.writers) * later.minMs <=
    (later.durationMs - earlier.durationMs) * later.writers
  );
}

/** The sum that `fio --client` adds for several hosts. It is no disk's result. */
export const ALL_CLIENTS = 'All clients';

/** Splits before the header of each job's result. */
export const BEFORE_RESULT = /^(?=.*\(groupid=)/m;

/** The header names the job's process. Hosts and containers can reuse its ID. */
const JOB_PROCESS = /^(.*): \(groupid=\d+, jobs=(\d+)\): err= *-?\d+: pid= *\d+/;
const RESULT_END = /\bissued rwts:.*(?:\s+latency +:.*)?/;
const GROUP_SUMMARY = /^.*(?:Run status group|\b[A-Z]{4,5}: bw=|Disk stats \(|: ios=\d).*$/gm;
/** Bounds the search. Assumed: no more hosts than this report in turn with one process ID. */
const MAX_JOBS_PER_PROCESS = 100;

/** Removes interim reports and the sum of all clients from fio's text. */
export function withoutInterimText(text: string): string {
  const parts = text.split(BEFORE_RESULT);
  const open = new Map<string, { index: number; progress: Progress }[]>();
  for (const [index, part] of parts.entries()) {
    const [header, name, writers] = JOB_PROCESS.exec(part) ?? [];
    if (name?.trim() === ALL_CLIENTS) parts[index] = textAfterResult(part);
    else if (header !== undefined && RESULT_END.test(part)) {
      const key = header.replace(/err= *-?\d+/, '').trim();
      const progress = parseProgress(part, Number(writers));
      const jobs = open.get(key) ?? [];
      const earlier = jobs.findLast((job) => continues(job.progress, progress));
      if (earlier !== undefined) parts[earlier.index] = textAfterResult(parts[earlier.index]!);
      open.set(key, [...jobs.filter((job) => job !== earlier), { index, progress }].slice(-MAX_JOBS_PER_PROCESS));
    }
    if (RUN_START.test(part)) open.clear();
  }
  return parts.join('');
}

function textAfterResult(part: string): string {
  const end = RESULT_END.exec(part);
  return end === null ? '' : part.slice(end.index + end[0].length).replace(GROUP_SUMMARY, '');
}

function parseProgress(part: string, writers: number): Progress {
  const [statistics = '', unit, min] = /\bsync \(([num]sec)\): +min= *([\d.]+)[^%]{0,2000}?(?=cpu +:)/.exec(part) ?? [];
  return {
    syncs: part.includes('sync_file_range:') ? (countSyncs(part) ?? NaN) : 0,
    minMs: Number(min) * (MS_PER[unit ?? ''] ?? NaN),
    statistics,
    durationMs: Number(/\bwrite: IOPS=.{0,100}\/ *(\d+)msec\)/.exec(part)?.[1]),
    writers,
  };
}
