/** Parses each job's I/O pattern from fio's text output. Source: fio(1), "Output". */
import type { FioWorkload } from '../judge/disk/fio-workload.ts';

/** The line that fio prints for a job before it starts. With `numjobs`, a line of three dots stands for the copies. */
const ANNOUNCEMENT = /(\S{1,100}): \(g=(\d+)\): rw=(\w+),(?:.{0,60}?\(W\) ([\d.]+\w+)-)?.*(\n[ \t]*\.\.\.[ \t]*$)?/gm;
const HEADER = /^.*?(\S{1,100}): \(groupid=(\d+), jobs=(\d+)\)/;

interface Announcement {
  readonly pattern: string;
  readonly blockBytes: number | undefined;
  readonly hasCopies: boolean;
}

/** One workload for each part. Each part begins at the header of a job, except for the text before the first job. */
export function parseTextWorkloads(parts: readonly string[]): FioWorkload[] {
  const latest = new Map<string, Announcement>();
  const resultCounts = new Map<Announcement, number>();
  const jobs = parts.map((part) => {
    const [, name, group, merged] = HEADER.exec(part) ?? [];
    const announced = latest.get(`${name} ${group}`);
    if (announced?.hasCopies) resultCounts.set(announced, (resultCounts.get(announced) ?? 0) + 1);
    // In a log of several runs, the announcements of the next run follow the results of this one.
    for (const [, nextName, nextGroup, pattern, size, dots] of part.matchAll(ANNOUNCEMENT)) {
      latest.set(`${nextName} ${nextGroup}`, {
        pattern: pattern!.toLowerCase(),
        blockBytes: parseSize(size),
        hasCopies: dots !== undefined,
      });
    }
    return { part, announced, mergedJobs: Number(merged ?? 1) };
  });
  return jobs.map(({ part, announced, mergedJobs }) => {
    const writtenBytes = parseSize(/\bwrite: IOPS=.{0,100}\(([\d.]+\w+)\/ *\d+msec\)/.exec(part)?.[1]);
    const syncs = countSyncs(part);
    const unqueuedPercent = /\bIO depths *: 1=([\d.]+)%/.exec(part)?.[1];
    return {
      bytesPerSync: writtenBytes !== undefined && syncs !== undefined ? writtenBytes / syncs : announced?.blockBytes,
      pattern: announced?.pattern,
      unqueuedShare: unqueuedPercent === undefined ? undefined : Number(unqueuedPercent) / 100,
      writers: Math.max(mergedJobs, (announced && resultCounts.get(announced)) ?? 1),
    };
  });
}

/** fio counts fsync as the fourth total. Its count of fdatasync ends up as the first of `short`. */
export function countSyncs(text: string): number | undefined {
  const [, fsyncs, fdatasyncs] = /issued rwts: total=\d+,\d+,\d+,(\d+),? short=(\d+),/.exec(text) ?? [];
  return Math.max(Number(fsyncs), Number(fdatasyncs)) || undefined;
}

/** Parses a size such as `71.4MiB` into bytes. */
function parseSize(text = ''): number | undefined {
  const [, digits, prefix = '', binary] = /^([\d.]+)([KMGT]?)(i?)B$/i.exec(text) ?? [];
  const power = ['', 'K', 'M', 'G', 'T'].indexOf(prefix.toUpperCase());
  return Number(digits) * (binary ? 1024 : 1000) ** power || undefined;
}
