/** Builds a timeline from member logs, which may be mixed with other logs in files and directories. */
import { basename, relative } from 'node:path';
import { definedOf } from '../../../common/base/defined.ts';
import { UsageError } from '../../../common/base/errors.ts';
import { excerptOf } from '../../../common/base/excerpt.ts';
import type { Period } from '../../cluster/metrics/history.ts';
import type { UsedLog } from '../../results/diagnosis/schema.ts';
import type { Gap, Timeline } from '../../results/diagnosis/timeline.ts';
import { otherToolText } from '../../probe/index.ts';
import { pluralize } from '../../results/run/index.ts';
import { sum } from '../../results/stats/index.ts';
import { readLineBatches } from '../lines.ts';
import { LogCollection } from './collection.ts';
import { extractDetails } from './details.ts';
import { type LogFile, withLogFiles } from './log-files.ts';
import {
  ARCHIVE_EXTENSION,
  type ArchiveFormat,
  detectArchiveFormat,
  type SkipReason,
  explainSkippedArchive,
} from './archive-formats.ts';
import { LogSection } from './log-section.ts';
import { normalizeLogPath, extractPodName } from './writers.ts';

interface LogOptions {
  /** Lines outside this time range are skipped. */
  readonly period: Period;
  readonly nowMs: number;
  /** Stops reading early. The lines read so far are still used. */
  readonly signal: AbortSignal;
  /** The share is outside 0 to 1 for a pipe, which has no size. */
  readonly onProgress: (readShare: number) => void;
  /** Called for an empty log. Without this callback, an empty log is an error. */
  readonly onEmpty?: ((file: string) => void) | undefined;
}

interface ReadFile extends LogFile {
  /** The first line, or undefined if the file is empty. */
  first: string | undefined;
  readonly used: UsedLog[];
  readonly gaps: Gap[];
  /** What to pass instead, if the file has no etcd lines. */
  hint?: string | undefined;
  /** Set if the file was not read because it is an archive, compressed or encrypted. */
  format?: ArchiveFormat | undefined;
}

/** Matches the section headings of `minikube logs`, `tail` and `kubectl cluster-info dump`. */
const HEADING = /^(?:\* )?==> (.{1,300}) <==\s*$|^==== START logs for container (\S{1,253} of pod \S{1,506}) ====/;

/** Returns undefined if all logs are empty and `onEmpty` allows that. Throws UsageError for a path without an etcd log. */
export function readLogs(paths: readonly string[], options: LogOptions): Promise<Timeline | undefined> {
  return withLogFiles(paths, options.signal, (files) => readFiles(paths, files, options));
}

async function readFiles(
  paths: readonly string[],
  files: readonly LogFile[],
  options: LogOptions,
): Promise<Timeline | undefined> {
  const { period, nowMs, signal, onProgress, onEmpty } = options;
  const found = new LogCollection(period);
  const totalBytes = sum(files, ({ sizeBytes }) => sizeBytes);
  const read: ReadFile[] = [];
  let doneBytes = 0;
  for (const file of files) {
    if (signal.aborted) break;
    read.push(await readLog(file, found, options, (bytes) => onProgress((doneBytes + bytes) / totalBytes)));
    doneBytes += file.sizeBytes;
  }
  const isAllRead = read.every(({ unread }) => unread === undefined);
  if (!signal.aborted) {
    for (const given of paths) {
      const own = read.filter((file) => file.given === given);
      assertHasEtcd(given, own, onEmpty);
    }
    if (isAllRead && read.every(({ first }) => first === undefined)) return undefined;
  }
  const counted = found.finish();
  const { lines, fromMs, toMs } = found;
  if (lines === 0 && counted.length === 0 && isAllRead && !signal.aborted)
    throw new UsageError(`--log ${paths.join(', ')} has no lines in this time range: check --since and --until`);
  const gaps = read.flatMap((file) => file.gaps);
  if (signal.aborted) gaps.push({ text: 'the logs were only partly read', next: 'Run the command again.' });
  const isUndated = fromMs === Infinity;
  const startMs = Math.floor(isUndated ? nowMs : fromMs);
  const toSeconds = (ms: number): number => Math.max(0, ms - startMs) / 1_000;
  const members = found.writers.members(startMs);
  if (lines === 0 && isAllRead && !signal.aborted) {
    const where = ETCD_LOGS[members[0]?.distribution ?? ''] ?? `${POD_LOGS} (if etcd runs in a pod)`;
    gaps.push({ text: 'the logs contain no lines from etcd itself', next: `Add the etcd log: ${where}` });
  }
  return {
    startedAt: new Date(startMs).toISOString(),
    durationS: toSeconds(toMs),
    isUndated,
    members: [...new Set(members)],
    samples: [],
    machine: [],
    events: counted.map(({ writer, count, longest, ...times }) => ({
      ...longest,
      ...extractDetails(longest.text),
      text: longest.text && excerptOf(longest.text),
      member: members[writer]!.name,
      t: toSeconds(times.fromMs),
      endT: toSeconds(times.toMs),
      count,
    })),
    seen: found.spans.map(({ writer, ...times }) => ({
      member: members[writer]!.name,
      t: toSeconds(times.fromMs),
      endT: toSeconds(times.toMs),
    })),
    logLines: lines,
    usedLogs: read.flatMap(({ used }) => used),
    sources: [sourceText(lines, read)],
    gaps,
  };
}

const POD_LOGS = '--log /var/log/pods';
const TALOS_LOG = 'talosctl logs etcd';
const ETCD_LOGS: Readonly<Record<string, string>> = { k3s: 'journalctl -u k3s', rke2: POD_LOGS, talos: TALOS_LOG };
const TALOS_HINT = `on Talos, pass the output of ${TALOS_LOG}, or of talosctl dmesg if etcd does not start`;
/** Matches the first line of `talosctl service`, with or without a service name. */
const TALOS_SERVICES = /^NODE +(?:SERVICE +STATE |\S+$)/;

function assertHasEtcd(given: string, files: readonly ReadFile[], onEmpty: LogOptions['onEmpty']): void {
  // The list is empty if another --log path covers the same files.
  if (files.length === 0 || files.some(({ used }) => used.length > 0)) return;
  const packed = files.find(({ unread }) => unread !== undefined);
  if (packed?.unread !== undefined) {
    // An archive that could not be opened, or a nested tar archive, leaves the diagnosis inconclusive.
    if (packed.format === 'tar' || (packed.format ?? packed.first) === undefined) return;
    throw new UsageError(`--log ${packed.path} ${packed.unread.why}. ${packed.unread.next}`);
  }
  const first = files.find((file) => file.first !== undefined)?.first;
  if (first === undefined) {
    if (onEmpty !== undefined) return onEmpty(given);
    throw new UsageError(`--log ${given} is empty: etcd logs to stderr, so capture its output with 2>&1`);
  }
  const hint =
    files.find((file) => file.hint !== undefined)?.hint ??
    (/^(# (HELP|TYPE) |etcd_\w+[{ ])/.test(first)
      ? 'use --metrics for a metrics file'
      : "pass a member's log as text, gzip, zip or tar");
  throw new UsageError(
    files[0]!.path === given
      ? `--log ${given} is not an etcd log: ${hint}. First line: ${excerptOf(first)}`
      : `--log ${given} has no etcd log in its ${pluralize(files.length, 'file')}: ${hint}`,
  );
}

async function readLog(
  file: LogFile,
  found: LogCollection,
  { nowMs, signal }: LogOptions,
  onBytes: (readBytes: number) => void,
): Promise<ReadFile> {
  const { path, given, node } = file;
  const read: ReadFile = { ...file, first: undefined, used: [], gaps: [] };
  if (file.unread !== undefined) return markSkipped(read, file.unread);
  let section: string | undefined;
  let isEtcdLog = extractPodName(path) !== undefined || (node !== undefined && basename(path) === 'etcd.log');
  const nodeLocation = node === undefined ? {} : ({ node, runBy: 'talos' } as const);
  let part = new LogSection(
    { file: path, place: normalizeLogPath(path), ...nodeLocation },
    path === given || isEtcdLog,
    found,
    nowMs,
  );
  let first: string | undefined;
  const endPart = (): void => {
    part.end();
    const { lines, newLines, reports, damaged } = part;
    if (part.hasRke2) read.hint = `RKE2 runs etcd in a pod, so use ${POD_LOGS}`;
    else if (part.hasTalos || TALOS_SERVICES.test(read.first ?? '')) read.hint = TALOS_HINT;
    else if (part.hasTemporaryEtcd)
      read.hint = `it covers only the temporary etcd that runs at startup. On RKE2, use ${POD_LOGS}`;
    if (isEtcdLog && lines === 0 && first !== undefined) {
      const text = `${section ?? path} has no recognizable etcd lines. First line: ${excerptOf(first)}`;
      read.gaps.push({ text, next: 'Check that log, because etcd may not have started.' });
    }
    if (lines + reports === 0) return;
    read.used.push({ file: path, ...definedOf({ section }), lines: newLines, repeated: part.repeated, reports });
    if (damaged === undefined || read.gaps.length > 0) return;
    const text = `${path} has truncated or unrecognized lines, such as: ${excerptOf(damaged)}`;
    read.gaps.push({ text, next: 'Save the complete log again, without a pager.' });
  };
  const accepts = (head: Buffer): boolean => (read.format = detectArchiveFormat(head)) === undefined;
  for await (const lines of readLineBatches(file, '--log', signal, { onBytes, accepts })) {
    if (read.first === undefined && path === given) read.hint = otherToolText(lines.join('\n'))?.replace(/^/, 'it ');
    for (const line of lines) {
      read.first ??= line.trim() || undefined;
      const heading = line.startsWith('{') ? undefined : HEADING.exec(line)?.slice(1).find(Boolean);
      if (heading === undefined) {
        first ??= line.replace(/^\*/, '').trim() || undefined;
        part.read(line);
        continue;
      }
      endPart();
      section = excerptOf(heading);
      // minikube appends the container ID, which changes with each restart.
      const name = section.replace(/ \[.*\]$/, '');
      const place = `${normalizeLogPath(path)}/${normalizeLogPath(name)}`;
      [isEtcdLog, first] = [/^etcd(?: of pod|$)/.test(name), undefined];
      part = new LogSection({ file: path, place }, isEtcdLog, found, nowMs);
    }
  }
  endPart();
  const isPacked =
    read.format !== undefined || (read.used.length === 0 && read.first !== undefined && ARCHIVE_EXTENSION.test(path));
  return isPacked ? markSkipped(read, explainSkippedArchive(read.format)) : read;
}

/** Records an unread file as a gap, because it may be the log that shows the problem. */
function markSkipped(file: ReadFile, unread: SkipReason): ReadFile {
  return { ...file, unread, gaps: [{ text: `${file.path} ${unread.why}`, next: unread.next }] };
}

const MAX_SHOWN_SECTIONS = 2;

/** Describes where etcd lines were found, unless that is simply the files that the user named. */
function sourceText(lines: number, read: readonly ReadFile[]): string {
  const parts = read.flatMap(({ given, used }) =>
    used.flatMap(({ file, section, lines: own, reports }) => {
      const name = file === given ? basename(file) : relative(given, file).replace(/([\da-f]{8})[\da-f]{8,}/g, '$1…');
      return own + reports === 0 ? [] : [{ own, name: section === undefined ? name : `section ${section}`, section }];
    }),
  );
  const unused = read.filter(({ used, first, unread }) => used.length === 0 && first !== undefined && !unread).length;
  const repeated = sum(read.flatMap(({ used }) => used.map((one) => one.repeated)));
  const names = parts.toSorted((a, b) => b.own - a.own).map(({ name }) => name);
  const more = names.length > MAX_SHOWN_SECTIONS ? [`${names.length - MAX_SHOWN_SECTIONS} more`] : [];
  const isPlain = unused === 0 && parts.every(({ section }) => section === undefined);
  const where = isPlain ? pluralize(parts.length, 'log') : [...names.slice(0, MAX_SHOWN_SECTIONS), ...more].join(', ');
  const left = [
    ...(repeated > 0 ? [pluralize(repeated, 'duplicate line')] : []),
    ...(unused > 0 ? [pluralize(unused, 'non-etcd file')] : []),
  ];
  return `${pluralize(lines, 'line')} in ${where}${left.length > 0 ? ` (skipped: ${left.join(', ')})` : ''}`;
}
