/** Extracts etcd's lines, and other programs' reports about etcd, from one file or file section. */
import type { EventKind, LogEvent, Wait } from '../../../../results/diagnosis/events.ts';
import { UNDATED_MS, type LogCollection, type Line } from './collection.ts';
import { asString } from './fields.ts';
import { containsEtcdLine, parseEntry, type Entry } from './formats.ts';
import { classifyEntry, detectRancherDistribution } from './messages.ts';
import { classifyReport } from './reports.ts';
import { parsePartialTimestamp } from './times.ts';
import { classifyWait, type WaitLine } from './waits.ts';
import { Unwrapper, type Unwrapped } from './wrappers.ts';
import type { LineLocation, Writer } from './writers.ts';

/** The output of one program on one host that contains etcd lines. */
interface Stream {
  /** The stream's lines name their Go package, so a structured line without one is from another program. */
  hasSources: boolean;
  /** At startup, k3s and RKE2 run a temporary etcd on a copy of the data for a few seconds. */
  isTemporary: boolean;
  /** The stream has logged a start or a stop. Until it has, a startup message means that the log begins mid-startup. */
  hasLifecycleEvent: boolean;
  firstMs?: number;
  last?: { readonly writer: Writer; readonly atMs: number };
}

/** A classified line, with the key of its stream and its original text. */
type StreamLine = Pick<Line, 'entry' | 'happening'> & { readonly key: string; readonly raw: string };

/** Other programs log the same errors, so these events do not prove that etcd wrote a line. */
const GENERIC_KINDS: readonly EventKind[] = ['warning', 'crash', 'failed-start', 'stop', 'starting', 'disk-error'];
const LIFECYCLE_KINDS: readonly EventKind[] = ['start', 'starting', 'stop'];
/** These reports alone do not make a file an etcd log. */
const INCIDENTAL_KINDS: readonly EventKind[] = ['stop', 'unit-start', 'ready', 'state-end'];
/** These events also count for the temporary etcd, which has the same data on the same disk. */
const TEMPORARY_ETCD_KINDS: readonly EventKind[] = ['corrupt', 'no-space', 'disk-error', 'slow-sync'];

/** Assumed: etcd is identified within this many relevant lines. Each buffered line can keep a whole file chunk in memory. */
const MAX_BUFFERED_LINES = 400;
/** Every time zone's offset from UTC is a multiple of this. */
const ZONE_STEP_MS = 900_000;
/** Assumed: keeps the lines of one second in order, and 100,000 of them within that second. */
const LINE_ORDER_STEP_MS = 0.01;

export class LogSection {
  /** Counts of etcd lines: all of them, and the new and duplicate ones within the time range. */
  lines = 0;
  newLines = 0;
  repeated = 0;
  reports = 0;
  hasTemporaryEtcd = false;
  hasRke2 = false;
  hasTalos = false;
  /** An example of a truncated or garbled etcd line. */
  damaged: string | undefined;
  readonly #whence: LineLocation;
  readonly #into: LogCollection;
  readonly #nowMs: number;
  readonly #isNamed: boolean;
  readonly #unwrapper = new Unwrapper();
  readonly #streams = new Map<string, Stream>();
  /** Relevant lines from streams that have not been identified as etcd yet. */
  #waiting: (Line & StreamLine)[] = [];
  /** The last line from each host on which Talos has logged a state of the etcd service. */
  readonly #lastOfTalos = new Map<string | undefined, { found: Unwrapped; entry: Entry }>();
  #lineNumber = 0;
  /** systemd is stopping the unit. k3s exits with an error even then. */
  #isStopping = false;
  #atMs = UNDATED_MS;
  #hasExactTimes = false;
  /** The offset of timestamps without year and zone, learned from an etcd line that has both. */
  #shiftMs: number | undefined;
  #lastOfJournal: Unwrapped | undefined;
  #unended: string | undefined;
  #hasEtcdCaller = false;

  /** `isNamed` means that the user passed this file as an etcd log, so etcd's messages count even without a known author. */
  constructor(location: LineLocation, isNamed: boolean, into: LogCollection, nowMs: number) {
    this.#whence = location;
    this.#isNamed = isNamed;
    this.#into = into;
    this.#nowMs = nowMs;
  }

  read(raw: string): void {
    this.#unended = undefined;
    this.#hasEtcdCaller ||= containsEtcdLine(raw);
    const found = this.#unwrapper.read(raw);
    if (found === undefined) return;
    const entry = this.#parse(found);
    this.#noteProgram(found, entry);
    const author = identifyAuthor(entry, found.program);
    const happening = author === 'other' ? undefined : classifyEntry(entry);
    const key = streamKey(found);
    const stream = this.#streams.get(key);
    if (author !== 'etcd') {
      if (this.#readReport(found, entry, author)) return;
      if (entry.message.startsWith('Starting temporary etcd')) this.#streamOf(key).isTemporary = true;
      if (author === 'other' || !canBeEtcdLine(entry, happening, stream)) return;
      if (stream === undefined && !this.#showsEtcd(entry, happening, found))
        return this.#addWaiting(found, { entry, happening, key, raw });
    }
    this.#readOwn(found, { entry, happening, key, raw }, stream);
  }

  /** Whether the text has etcd's lines inside an unknown format, or etcd's latency warnings without an author. */
  get hasUnattributedLines(): boolean {
    return (
      (this.#hasEtcdCaller && !this.hasTemporaryEtcd) ||
      this.#waiting.some(({ key, happening }) => key === '' && happening?.ms !== undefined)
    );
  }

  /** Call after the last line. */
  end(): void {
    this.damaged ??= this.#unended;
    for (const { found, entry } of this.#lastOfTalos.values()) {
      this.#report(found, entry, { kind: 'state-end', wait: { awaited: 'etcd', ...this.#placeOfWait(found) } }, true);
    }
    const journal = this.#lastOfJournal;
    const endMs = journal && (this.#comparableMs(journal) ?? journal.atMs);
    for (const { last } of this.#streams.values()) {
      if (last !== undefined && last.atMs !== UNDATED_MS) this.#into.addEnd(last.writer, last.atMs, endMs);
    }
  }

  #parse(found: Unwrapped): Entry {
    const entry = parseEntry(found);
    // Output of `tail -c` starts in the middle of a line.
    return this.#lineNumber++ === 0 && entry.format === 'bare' ? { ...entry, isDamaged: false } : entry;
  }

  #noteProgram(found: Unwrapped, entry: Entry): void {
    const { origin, program } = found;
    if (program !== undefined) this.#lastOfJournal = found;
    this.hasRke2 ||= program === 'rke2';
    this.hasTalos ||= program === 'talos';
    if (this.#lastOfTalos.has(origin) && entry.atMs !== undefined) this.#lastOfTalos.set(origin, { found, entry });
  }

  /** Records the line if it is another program's report about etcd, and returns whether it is. */
  #readReport(found: Unwrapped, entry: Entry, author: Author): boolean {
    // In a directory, plain text can be documentation that quotes etcd's errors.
    const isLogLine = entry.format !== 'bare' || found.program !== undefined || this.#isNamed;
    if (!isLogLine || (author === 'maybe' && entry.source !== undefined)) return false;
    const report = classifyReport(entry, found.program);
    const wait = classifyWait(entry, found.program);
    if (wait !== undefined) this.#reportWait(found, entry, wait);
    // A failed startup check is evaluated by what follows it.
    if (report !== undefined && !(wait && report.kind === 'warning')) this.#report(found, entry, report);
    return (report ?? wait) !== undefined;
  }

  #addWaiting(found: Unwrapped, line: StreamLine): void {
    if (this.#waiting.length >= MAX_BUFFERED_LINES) this.#waiting = this.#waiting.slice(MAX_BUFFERED_LINES / 2);
    const atMs = line.entry.atMs ?? this.#roughMs(found) ?? this.#atMs;
    this.#waiting.push({ ...line, location: this.#whenceOf(found), atMs, isStamped: line.entry.atMs !== undefined });
  }

  /** Records one of etcd's lines. `stream` is undefined if this line identifies the stream as etcd's. */
  #readOwn(found: Unwrapped, { entry, happening, key, raw }: StreamLine, stream: Stream | undefined): void {
    const own = stream ?? this.#streamOf(key);
    own.hasSources ||= entry.source !== undefined;
    const atMs = this.#timeOfOwn(found, entry);
    if (stream === undefined) this.#passWaiting(key, own, atMs);
    const isStamped = entry.atMs !== undefined || found.partialTimestamp !== undefined;
    this.#pass(own, { entry, happening, location: this.#whenceOf(found), atMs, isStamped }, raw);
    // Editors drop the final newline, so its absence suggests truncation only if that plain line is all that the log has.
    if (entry.format === 'capnslog' && entry.level === undefined && this.lines === 1) this.#unended = raw;
  }

  /** Whether the message alone proves that etcd wrote the line. containerd and Docker also store their data in bbolt. */
  #showsEtcd({ format, source }: Entry, happening: LogEvent | undefined, { program, origin }: Unwrapped): boolean {
    // If etcd rejects its flags, that error is its only output.
    if (happening?.kind === 'failed-start' && (format === 'bare' || source !== undefined))
      return this.#isNamed && (program ?? origin ?? 'etcd').includes('etcd');
    if (happening === undefined || GENERIC_KINDS.includes(happening.kind)) return false;
    if (this.#isNamed && (program === undefined || program === 'etcd')) return true;
    return happening.kind !== 'corrupt' && format !== 'bare' && (source !== undefined || program === undefined);
  }

  #streamOf(key: string): Stream {
    return this.#streams.getOrInsertComputed(key, () => ({
      hasSources: false,
      isTemporary: false,
      hasLifecycleEvent: false,
    }));
  }

  #whenceOf({ origin, program }: Unwrapped): LineLocation {
    if ((origin ?? program) === undefined) return this.#whence;
    return { ...this.#whence, origin, runBy: detectRancherDistribution(program) ?? this.#whence.runBy };
  }

  #passWaiting(key: string, stream: Stream, nextMs: number): void {
    for (const line of this.#waiting.filter((line) => line.key === key)) {
      if (!canBeEtcdLine(line.entry, line.happening, stream)) continue;
      const isOwnTime = line.entry.atMs !== undefined || (line.atMs !== UNDATED_MS && this.#shiftMs === undefined);
      this.#pass(stream, { ...line, atMs: isOwnTime ? line.atMs : nextMs }, line.raw);
    }
    this.#waiting = this.#waiting.filter((line) => line.key !== key);
  }

  #pass(stream: Stream, line: Line, raw: string): void {
    const { entry, happening, atMs } = line;
    if (entry.isDamaged === true) this.damaged ??= raw;
    if (happening?.kind === 'start') stream.isTemporary = /etcd-tmp\b/.test(asString(entry.fields['data-dir']) ?? '');
    this.hasTemporaryEtcd ||= stream.isTemporary;
    if (stream.isTemporary) {
      const isFatal = ['crash', 'failed-start'].includes(happening?.kind ?? '') && entry.format === 'zap';
      if (happening === undefined || !(isFatal || TEMPORARY_ETCD_KINDS.includes(happening.kind))) return;
      this.reports++;
      return this.#into.addReport({ ...line, happening }, false);
    }
    this.lines++;
    const added = this.#into.addOwn(happening?.kind === 'starting' ? { ...line, happening: undefined } : line);
    if (added === undefined) return;
    stream.firstMs ??= atMs;
    if (happening?.kind === 'starting' && !stream.hasLifecycleEvent)
      this.#into.addStarting(added.writer, Math.min(stream.firstMs, atMs));
    stream.hasLifecycleEvent ||= happening !== undefined && LIFECYCLE_KINDS.includes(happening.kind);
    if (added.isNew) this.newLines++;
    else this.repeated++;
    if (atMs >= (stream.last?.atMs ?? -Infinity)) stream.last = { writer: added.writer, atMs };
  }

  #reportWait(found: Unwrapped, entry: Entry, { kind, text, isTalos, ...wait }: WaitLine): void {
    if (isTalos) this.#lastOfTalos.set(found.origin, { found, entry });
    this.#report(found, entry, { kind, text, wait: { ...wait, ...this.#placeOfWait(found) } }, isTalos);
  }

  #placeOfWait({ origin }: Unwrapped): Pick<Wait, 'host' | 'line'> {
    return { host: origin ?? this.#whence.place, line: this.#lineNumber };
  }

  #report(found: Unwrapped, entry: Entry, report: LogEvent, isTalos = false): void {
    if (report.kind === 'stop' || report.kind === 'unit-start') this.#isStopping = report.kind === 'stop';
    const happening: LogEvent = report.kind === 'exit' && this.#isStopping ? { ...report, kind: 'warning' } : report;
    // If k3s fails early, its journal has no etcd lines.
    if (entry.level === 'f' && found.program === 'k3s') this.#learnShift(found, entry.atMs);
    const roughMs = this.#roughMs(found);
    const isRough = roughMs !== undefined && this.#shiftMs === undefined && (this.lines === 0 || this.#hasExactTimes);
    // k0s and logrus log local time, so the journal's timestamp is better once its time zone is known.
    const stampMs = this.#shiftMs === undefined ? (entry.atMs ?? roughMs) : (roughMs ?? entry.atMs);
    const location: LineLocation = { ...this.#whenceOf(found), ...(isTalos && { runBy: 'talos' }) };
    const line = { entry, happening, location, atMs: stampMs ?? this.#atMs };
    if (!INCIDENTAL_KINDS.includes(happening.kind) && happening.wait?.awaited !== 'kubernetes') this.reports++;
    this.#into.addReport({ ...line, isStamped: stampMs !== undefined }, isRough && entry.atMs === undefined);
  }

  #roughMs({ partialTimestamp: roughStamp }: Unwrapped): number | undefined {
    const ms = roughStamp === undefined ? undefined : parsePartialTimestamp(roughStamp, this.#nowMs);
    return ms === undefined ? undefined : ms + (this.#shiftMs ?? 0);
  }

  /** A timestamp without year and zone can be compared with etcd's exact ones only once its offset is known. */
  #comparableMs(found: Unwrapped): number | undefined {
    return this.#hasExactTimes && this.#shiftMs === undefined ? undefined : this.#roughMs(found);
  }

  #learnShift(found: Unwrapped, atMs: number | undefined): void {
    if (atMs === undefined || this.#shiftMs !== undefined) return;
    const roughMs = this.#roughMs(found);
    if (roughMs !== undefined) this.#shiftMs = Math.round((atMs - roughMs) / ZONE_STEP_MS) * ZONE_STEP_MS;
  }

  #timeOfOwn(found: Unwrapped, { atMs, format }: Entry): number {
    this.#hasExactTimes ||= atMs !== undefined;
    this.#learnShift(found, atMs);
    const stampMs = atMs ?? this.#comparableMs(found) ?? this.#atMs;
    // Raft in etcd 3.4 and the journal log whole seconds. Such a line must still sort after the previous one.
    const isWhole = format !== 'zap' || atMs === undefined;
    const isSameSecond = stampMs !== UNDATED_MS && isWhole && stampMs === this.#atMs - (this.#atMs % 1_000);
    return (this.#atMs = isSameSecond ? this.#atMs + LINE_ORDER_STEP_MS : stampMs);
  }
}

function streamKey({ origin, program }: Unwrapped): string {
  return origin === undefined && program === undefined ? '' : `${origin} ${program}`;
}

/** Whether a line without an etcd-specific package can be etcd's. `stream` is undefined until etcd is identified in it. */
function canBeEtcdLine(entry: Entry, happening: LogEvent | undefined, stream: Stream | undefined): boolean {
  const { format, source, isDamaged } = entry;
  if (isDamaged === true) return true;
  if (happening === undefined)
    return stream !== undefined && format !== 'bare' && (source !== undefined || !stream.hasSources);
  const lacksCaller = format === 'zap' && source === undefined && stream?.hasSources === true;
  return !lacksCaller || !(GENERIC_KINDS.includes(happening.kind) || happening.kind === 'corrupt');
}

/** Packages that only etcd has. etcd's Raft library and its client both have a `v3@VERSION` directory. */
const ETCD_PACKAGES =
  /^(?:etcd(?:server|main|http|mark)|embed|rafthttp|raft|mvcc|wal|v[23](?:rpc|compactor|alarm|discovery|http|auth|stats)|traceutil|snap)(?:\/|$)|^(?:raft|v3)@[^/]+\/(?:raft|node|log|log_unstable)\.go|^membership\/cluster\.go/;
/** etcd packages whose names other programs also use. */
const SHARED_PACKAGES =
  /^(?:api|apply|auth|backend|bbolt@[^/]+|cindex|compactor|config|discovery|fileutil|flags|grpc\w*|http|lease|membership|netutil|notify|osutil|pkg|read|runtime|schedule|schema|storage|transport|txn|v3@[^/]+|verify|version|wait|zapgrpc)(?:\/|$)/;

/** A `maybe` line counts as etcd's if etcd writes to the same stream. */
type Author = 'etcd' | 'maybe' | 'other';

/** Distinguishes etcd's log lines from those of other programs that use zap or capnslog. Source: etcd 3.4 to 3.7. */
function identifyAuthor({ format, source, fields }: Entry, program: string | undefined): Author {
  if (format === 'foreign') return 'other';
  if (format === 'bare') return 'maybe';
  if ((source !== undefined && ETCD_PACKAGES.test(source)) || 'local-member-id' in fields) return 'etcd';
  if (program === 'etcd') return format === 'zap' && source === undefined && !('ts' in fields) ? 'maybe' : 'etcd';
  return source === undefined || SHARED_PACKAGES.test(source) ? 'maybe' : 'other';
}
