/** Parses each job's I/O pattern and file from fio's text output. Source: fio(1), "Output". */
import type { FioDevice, FioFile } from '../../rules/disk/fio-overwrite.ts';
import type { FioWorkload } from '../../rules/disk/fio-workload.ts';

export const MS_PER: Readonly<Record<string, number>> = { nsec: 1e-6, usec: 1e-3, msec: 1 };

/** The line that fio prints for a job before it starts. With `numjobs`, a line of three dots stands for the copies. */
const ANNOUNCEMENT = /(\S{1,100}): \(g=(\d+)\): rw=(\w+),(?:.{0,60}?\(W\) ([\d.]+\w+)-)?.*(\n[ \t]*\.\.\.[ \t]*$)?/gm;
const HEADER = /^.*?(\S{1,100}): \(groupid=(\d+), jobs=(\d+)\)/;
export const RUN_START = /\bStarting \d+ (?:process|thread)/;
export const LAYOUT = /(\S{1,100}): Laying out IO file/g;
/** Users mark removed lines with dots. */
const OMISSION = /\.\.\.|…/;
const DEVICE = /: ios=(\d+)\/(\d+),.{0,100}? ticks=(\d+)\//g;

interface Announcement {
  readonly pattern: string;
  readonly blockBytes: number | undefined;
  readonly hasCopies: boolean;
}

/** One entry for each part. Each part begins at the header of a job, except for the text before the first job. */
export function parseTextWorkloads(parts: readonly string[]): { workload: FioWorkload; file: FioFile }[] {
  const latest = new Map<string, Announcement>();
  const resultCounts = new Map<Announcement, number>();
  let run: TextRun = { devices: [] };
  const jobs = parts.map((part) => {
    const ownRun = run;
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
    ownRun.devices = parseDevices(part);
    if (name === undefined || RUN_START.test(part) || ownRun.devices.length > 0) run = parseRunStart(part);
    return { part, name, ownRun, announced, mergedJobs: Number(merged ?? 1) };
  });
  return jobs.map(({ part, name, ownRun, announced, mergedJobs }) => {
    const writtenBytes = parseSize(/\bwrite: IOPS=.{0,100}\(([\d.]+\w+)\/ *\d+msec\)/.exec(part)?.[1]);
    const syncs = countSyncs(part);
    const unqueuedPercent = /\bIO depths *: 1=([\d.]+)%/.exec(part)?.[1];
    const workload = {
      bytesPerSync: writtenBytes !== undefined && syncs !== undefined ? writtenBytes / syncs : announced?.blockBytes,
      pattern: announced?.pattern,
      unqueuedShare: unqueuedPercent === undefined ? undefined : Number(unqueuedPercent) / 100,
      writers: Math.max(mergedJobs, (announced && resultCounts.get(announced)) ?? 1),
    };
    const writeCount = Number(/issued rwts: total=\d+,(\d+),/.exec(part)?.[1]) || undefined;
    const file = {
      isLaidOut:
        name === undefined ? undefined : ownRun.laidOutJobs?.has(name) || (ownRun.hasWholeStart ? false : undefined),
      isPrefilled: ownRun.isPrefilled === true,
      blockBytes: announced?.blockBytes ?? workload.bytesPerSync,
      writeCount,
      devices: ownRun.devices,
    };
    return { workload, file };
  });
}

/** What fio prints once for all jobs of a run. */
interface TextRun {
  readonly laidOutJobs?: ReadonlySet<string>;
  /** The output has all lines between the start of the run and its first result. */
  readonly hasWholeStart?: boolean;
  readonly isPrefilled?: boolean;
  devices: readonly FioDevice[];
}

/** `text` ends at the first result of the run. It can include the command line. */
function parseRunStart(text: string): TextRun {
  const afterStart = text.split(RUN_START).slice(1).at(-1);
  return {
    laidOutJobs: new Set([...(afterStart ?? text).matchAll(LAYOUT)].map(([, name]) => name!)),
    hasWholeStart: afterStart !== undefined && !OMISSION.test(afterStart),
    isPrefilled: /\boverwrite=1\b/.test(text),
    devices: [],
  };
}

function parseDevices(text: string): FioDevice[] {
  return [...text.matchAll(DEVICE)].map(([, reads, writes, readMs]) => ({
    reads: Number(reads),
    writes: Number(writes),
    readMs: Number(readMs),
  }));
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
