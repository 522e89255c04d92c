/** Accumulates the events of all log files. */
import type { Period } from '../../../../measure/cluster/metrics/history.ts';
import type { LogEvent } from '../../../../results/diagnosis/events.ts';
import type { Entry } from './formats.ts';
import { extractIdentity } from './messages.ts';
import { SeenLines } from './seen-lines.ts';
import { Tally, type EventGroup } from './tally.ts';
import { moveToNearestYear } from './times.ts';
import { Writers, type LineLocation, type Writer } from './writers.ts';

/** Placeholder time for lines that precede the first timestamp. */
export const UNDATED_MS = 0;

/** A line written by etcd or about etcd. */
export interface Line {
  readonly entry: Entry;
  readonly happening: LogEvent | undefined;
  readonly location: LineLocation;
  readonly atMs: number;
  /** False if the line inherits the time of an earlier line. */
  readonly isStamped: boolean;
}

/** The source of another program's reports in one file. The member they refer to is resolved after all files are read. */
interface Reporter {
  readonly location: LineLocation;
  /** The timestamps have no year and no time zone. */
  readonly isRough: boolean;
}

interface Span {
  readonly writer: number;
  fromMs: number;
  toMs: number;
}

/** Additional reporters are merged into the last one, to keep memory bounded. */
const MAX_REPORTERS = 500;

export class LogCollection {
  readonly writers = new Writers();
  /** The number of distinct etcd lines. */
  lines = 0;
  fromMs = Infinity;
  toMs = -Infinity;
  /** The time range of each member's lines in each file. */
  readonly spans: Span[] = [];
  readonly #openSpans = new Map<Writer, Span & { readonly file: string }>();
  readonly #period: Period;
  readonly #seen = new SeenLines(2 ** 19);
  readonly #seenReports = new SeenLines(2 ** 14);
  readonly #own = new Tally();
  readonly #reports = new Tally();
  readonly #reporters = new Map<string, Reporter & { readonly index: number }>();
  /** Hosts that wait for etcd or report it as ready. */
  readonly #servers = new Set<string>();

  constructor(period: Period) {
    this.#period = period;
  }

  /** Adds a line from etcd. Returns undefined if the line is outside the time range. */
  addOwn(line: Line): { writer: Writer; isNew: boolean } | undefined {
    const { entry, happening, location, atMs } = line;
    if (!this.#isInPeriod(atMs)) return undefined;
    const identity = extractIdentity(entry);
    const writer = this.writers.of(location, identity);
    writer.lines++;
    if (atMs !== UNDATED_MS) this.#extendSpan(writer, location.file, atMs);
    const first = findDuplicateWriter(this.#seen, line, writer.index, (other) => this.writers.canBeSame(writer, other));
    if (first !== undefined) {
      writer.repeated.set(first, (writer.repeated.get(first) ?? 0) + 1);
      return { writer, isNew: false };
    }
    this.lines++;
    this.#extendTo(atMs);
    if (happening !== undefined) this.#own.add(writer.index, atMs, happening);
    if (identity.electionMs) this.#own.add(writer.index, atMs, { kind: 'election-timeout', ms: identity.electionMs });
    return { writer, isNew: true };
  }

  addReport(line: Line & { readonly happening: LogEvent }, isRough: boolean): void {
    const { location, atMs, happening } = line;
    const { wait } = happening;
    // Servers that start together log identical lines in the same second.
    const entry = wait
      ? { ...line.entry, message: `${wait.host} ${happening.kind} ${line.entry.message}` }
      : line.entry;
    if (findDuplicateWriter(this.#seenReports, { ...line, entry }, 0, () => true) !== undefined) return;
    if (wait !== undefined && wait.awaited !== 'kubernetes') this.#servers.add(wait.host);
    const key = JSON.stringify([location.file, location.origin ?? (wait && location.place), isRough, location.runBy]);
    const index = this.#reporters.size;
    if (!this.#reporters.has(key) && index < MAX_REPORTERS) this.#reporters.set(key, { location, isRough, index });
    const reporter =
      this.#reporters.get(key) ?? [...this.#reporters.values()].findLast((reporter) => reporter.isRough === isRough);
    this.#reports.add(reporter?.index ?? 0, atMs, happening);
  }

  /** Records that a writer's log begins in the middle of a startup. */
  addStarting(writer: Writer, atMs: number): void {
    this.#own.add(writer.index, atMs, { kind: 'starting' });
  }

  /** Records a writer's last line in a file. A journal can continue after that line, until `journalEndMs`. */
  addEnd(writer: Writer, atMs: number, journalEndMs = atMs): void {
    const ms = Math.max(0, Math.min(journalEndMs, this.#period.toMs) - atMs);
    this.#own.add(writer.index, atMs, { kind: 'log-end', ms });
  }

  /** Call once, after the last line. */
  finish(): EventGroup[] {
    const reporters = [...this.#reporters.values()];
    const { toMs: nearMs } = this;
    const reports = this.#reports.all().flatMap((counted): EventGroup[] => {
      const { location, isRough } = reporters[counted.writer]!;
      // With an unknown time zone, a start or stop could be hours away from etcd's own record of it.
      if (isRough && ['stop', 'unit-start'].includes(counted.longest.kind)) return [];
      // A k3s or RKE2 agent also logs waits, but runs no etcd.
      const host = counted.longest.wait?.host;
      if (host !== undefined && !this.#servers.has(host) && !this.writers.has(host)) return [];
      const placed = (ms: number): number => (isRough && nearMs > 0 ? moveToNearestYear(ms, nearMs) : ms);
      const [fromMs, toMs] = [placed(counted.fromMs), placed(counted.toMs)];
      if (!this.#isInPeriod(fromMs) && !this.#isInPeriod(toMs)) return [];
      this.#extendTo(fromMs);
      this.#extendTo(toMs);
      return [{ ...counted, writer: this.writers.nearestTo(location).index, fromMs, toMs }];
    });
    return [...this.#own.all(), ...reports];
  }

  #extendSpan(writer: Writer, file: string, atMs: number): void {
    writer.firstMs = Math.min(writer.firstMs, atMs);
    let span = this.#openSpans.get(writer);
    if (span?.file !== file) {
      span = { writer: writer.index, file, fromMs: atMs, toMs: atMs };
      this.#openSpans.set(writer, span);
      this.spans.push(span);
    }
    span.fromMs = Math.min(span.fromMs, atMs);
    span.toMs = Math.max(span.toMs, atMs);
  }

  #isInPeriod(atMs: number): boolean {
    return atMs === UNDATED_MS || (atMs >= this.#period.fromMs && atMs <= this.#period.toMs);
  }

  #extendTo(atMs: number): void {
    if (atMs === UNDATED_MS) return;
    this.fromMs = Math.min(this.fromMs, atMs);
    this.toMs = Math.max(this.toMs, atMs);
  }
}

/** Finds the writer of an earlier duplicate. Without a timestamp or a duration, identical lines can be separate events. */
function findDuplicateWriter(
  seen: SeenLines,
  { entry, happening, atMs, isStamped }: Line,
  writer: number,
  canBeSame: (other: number) => boolean,
): number | undefined {
  if (!isStamped && happening?.ms === undefined) return undefined;
  return seen.findFirstWriter(entry, { atMs: Math.floor(atMs), kind: happening?.kind, writer }, canBeSame);
}
