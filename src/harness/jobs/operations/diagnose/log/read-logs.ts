/** Builds a timeline from member logs, which may be mixed with other logs in files and directories. */
import { basename, relative } from 'node:path';
import { definedOf } from '../../../../../common/base/defined.ts';
import { UsageError } from '../../../../../common/base/errors.ts';
import { excerptOf } from '../../../../../common/base/excerpt.ts';
import type { Period } from '../../../../measure/cluster/metrics/history.ts';
import type { UsedLog } from '../../../../results/diagnosis/schema.ts';
import type { Gap, Timeline } from '../../../../results/diagnosis/timeline.ts';
import { TrailingDataError } from '../../../../measure/host/byte-reader.ts';
import { otherToolText } from '../../../../measure/probe/index.ts';
import { pluralize } from '../../../../base/format/figures.ts';
import { sum } from '../../../../base/stats/index.ts';
import { explainReadError, type SkipReason, unreadGap } from '../input-entries.ts';
import { ReadError, readLineBatches } from '../lines.ts';
import { LogCollection } from './collection.ts';
import { extractDetails } from './details.ts';
import { listLogFiles, type LogFile } from './log-files.ts';
import {
  BINARY_JOURNAL,
  detectArchiveFormat,
  ETCD_JOURNAL_FIELD,
  explainSkippedArchive,
  isBinaryJournal,
  isEtcdDataFile,
} from './archive-formats.ts';
import { buildLedger, type Outcome, type ScannedEntry } from './ledger.ts';
import { LogSection } from './log-section.ts';
import { WrappedRecords } from './wrapped-records.ts';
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
  /** The first line, or undefined if the file has no text. */
  first: string | undefined;
  readonly used: UsedLog[];
  readonly gaps: Gap[];
  /** What to pass instead, if the file has no etcd lines. */
  hint?: string | undefined;
  contents: ScannedEntry['contents'];
  hasUnattributedLines?: boolean;
  unread?: SkipReason | undefined;
}

type Ledger = readonly (ReadFile & Outcome)[];

/** Matches the section headings of `minikube logs`, `tail` and `kubectl cluster-info dump`. */
const HEADING = /^(?:\* )?==> (.{1,300}) <==\s*$|^==== START logs for container (\S{1,253} of pod \S{1,506}) ====/;

/** Returns undefined if all logs are empty and `onEmpty` allows that. Throws UsageError for a path without an etcd log. */
export async function readLogs(paths: readonly string[], options: LogOptions): Promise<Timeline | undefined> {
  await using cleanup = new AsyncDisposableStack();
  return await readFiles(paths, await listLogFiles(paths, cleanup, options.signal), options);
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
  const ledger = buildLedger(read);
  const isAllRead = ledger.every(({ status }) => status !== 'unread');
  if (!signal.aborted) {
    for (const given of paths) {
      const own = ledger.filter((file) => file.given === given);
      assertHasEtcd(given, own, onEmpty);
    }
    if (isAllRead && ledger.every(({ status }) => status !== 'read')) return undefined;
  }
  const counted = found.finish();
  const { lines, fromMs, toMs } = found;
  if (lines === 0 && counted.length === 0 && isAllRead && !signal.aborted)
    throw new UsageError(`--log ${paths.join(', ')} has no lines in this time range: check --since and --until`);
  const gaps = ledger.flatMap((file) => (file.status === 'unread' ? unreadGap(file.path, file.reason) : file.gaps));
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
    sources: [sourceText(lines, ledger)],
    gaps,
  };
}

const POD_LOGS = '--log /var/log/pods';
const TALOS_LOG = 'talosctl logs etcd';
const ETCD_LOGS: Readonly<Record<string, string>> = { k3s: 'journalctl -u k3s', rke2: POD_LOGS, talos: TALOS_LOG };
const TALOS_HINT = `on Talos, pass the output of ${TALOS_LOG}, or of talosctl dmesg if etcd does not start`;
/** Matches the first line of `talosctl service`, with or without a service name. */
const TALOS_SERVICES = /^NODE +(?:SERVICE +STATE |\S+$)/;

function assertHasEtcd(given: string, files: Ledger, onEmpty: LogOptions['onEmpty']): void {
  // The list is empty if another --log path covers the same files.
  if (files.length === 0 || files.some(({ used }) => used.length > 0)) return;
  const skipped = files.find((file) => file.status === 'unread');
  if (skipped !== undefined) {
    if (skipped.reason.isErrorIfAlone !== true) return;
    throw new UsageError(`--log ${skipped.path} ${skipped.reason.why}. ${skipped.reason.next}`);
  }
  // An archive of /var/log/containers has only links, whose targets another --log path can supply.
  if (files.every(({ target }) => target !== undefined) && files.some(({ status }) => status === 'alias')) return;
  const first = files.find((file) => file.first !== undefined)?.first ?? '(binary data)';
  if (files.every(({ status }) => status !== 'not-etcd')) {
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
  const read: ReadFile = { ...file, first: undefined, contents: 'none', used: [], gaps: [] };
  if (file.unread !== undefined) return read;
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
    read.hasUnattributedLines ||= part.hasUnattributedLines;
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
  for await (const lines of readLogLines(read, signal, onBytes)) {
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
  return read;
}

/** Yields the lines that may belong to a log. Records in `file` what it contains, and why any of it was not read. */
async function* readLogLines(
  file: ReadFile,
  signal: AbortSignal,
  onBytes: (readBytes: number) => void,
): AsyncGenerator<string[]> {
  let isJournal = false;
  const records = new WrappedRecords();
  const accepts = (head: Buffer): boolean => {
    const format = detectArchiveFormat(head);
    if (format !== undefined) file.unread = explainSkippedArchive(format);
    if (head.includes(0)) file.contents = 'binary';
    isJournal = isBinaryJournal(head);
    return format === undefined && !isEtcdDataFile(head);
  };
  try {
    for await (const lines of readLineBatches(file, '--log', signal, { onBytes, accepts })) {
      if (isJournal) {
        if (lines.some((line) => ETCD_JOURNAL_FIELD.test(line))) file.unread = BINARY_JOURNAL;
        continue;
      }
      const sample = file.first === undefined ? lines.join(' ').trim().slice(0, SAMPLE_LENGTH) : '';
      if (sample !== '') file.contents = classifyContents(sample);
      yield records.join(lines);
    }
  } catch (error) {
    if (!(error instanceof ReadError)) throw error;
    // One unreadable file in a directory must not hide what the others show, nor trailing data what precedes it.
    if ((file.archive ?? file.path) === file.given && !(error.cause instanceof TrailingDataError)) throw error;
    file.unread = explainReadError(error.cause);
  }
  yield records.flush();
}

const SAMPLE_LENGTH = 4_096;
/** Assumed: text in an 8-bit encoding has fewer invalid characters. Compressed or encrypted data has about 40%. */
const MAX_GARBLED_SHARE = 0.2;

function classifyContents(sample: string): ScannedEntry['contents'] {
  const isGarbledBy = (characters: RegExp): boolean =>
    (sample.match(characters)?.length ?? 0) > MAX_GARBLED_SHARE * sample.length;
  if (!isGarbledBy(/[\0\ufffd]/g)) return 'text';
  // Records and tables are padded with NUL bytes.
  return isGarbledBy(/\0/g) ? 'binary' : 'opaque';
}

const MAX_SHOWN_SECTIONS = 2;

/** Describes where etcd lines were found, unless that is simply the files that the user named. */
function sourceText(lines: number, ledger: Ledger): string {
  const parts = ledger.flatMap(({ given, used }) =>
    used.flatMap(({ file, section, lines: own, reports }) => {
      const name = file === given ? basename(file) : relative(given, file).replace(/([\da-f]{8})[\da-f]{8,}/g, '$1…');
      return own + reports === 0 ? [] : [{ own, name: section === undefined ? name : `section ${section}`, section }];
    }),
  );
  const unused = ledger.filter(({ status }) => status === 'not-etcd').length;
  const empty = ledger.filter(({ status }) => status === 'empty').length;
  const repeated = sum(ledger.flatMap(({ used }) => used.map((part) => part.repeated)));
  const names = parts.toSorted((a, b) => b.own - a.own).map(({ name }) => name);
  const more = names.length > MAX_SHOWN_SECTIONS ? [`${names.length - MAX_SHOWN_SECTIONS} more`] : [];
  const isPlain = unused === 0 && parts.every(({ section }) => section === undefined);
  const where = isPlain ? pluralize(parts.length, 'log') : [...names.slice(0, MAX_SHOWN_SECTIONS), ...more].join(', ');
  const left = [
    ...(repeated > 0 ? [pluralize(repeated, 'duplicate line')] : []),
    ...(unused > 0 ? [pluralize(unused, 'non-etcd file')] : []),
    ...(empty > 0 ? [pluralize(empty, 'empty file')] : []),
  ];
  return `${pluralize(lines, 'line')} in ${where}${left.length > 0 ? ` (skipped: ${left.join(', ')})` : ''}`;
}
