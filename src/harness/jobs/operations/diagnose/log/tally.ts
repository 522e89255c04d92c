/** Counts the events in a log of any length, in bounded memory. */
import type { EventKind, LogEvent } from '../../../../results/diagnosis/events.ts';

export interface EventGroup {
  /** The index of the writer that logged the event. */
  readonly writer: number;
  fromMs: number;
  toMs: number;
  count: number;
  longest: LogEvent;
}

interface Slots {
  widthMs: number;
  byKey: Map<string, EventGroup>;
  /** Caches the last slot, because most lines fall into the same slot as the previous one. */
  last?: EventGroup | undefined;
}

/** If an event kind needs more slots, their width is doubled. Rare kinds keep their exact times. */
const MAX_SLOTS = 4_000;
const INITIAL_WIDTH_MS = 250;
/** Slots wider than a year no longer distinguish peers, so that no input can produce unbounded slots. */
const YEAR_MS = 365 * 86_400_000;

export class Tally {
  readonly #kinds = new Map<EventKind, Slots>();

  add(writer: number, atMs: number, happening: LogEvent): void {
    const slots = this.#kinds.getOrInsertComputed(happening.kind, () => ({
      widthMs: INITIAL_WIDTH_MS,
      byKey: new Map<string, EventGroup>(),
    }));
    put(slots, { writer, fromMs: atMs, toMs: atMs, count: 1, longest: happening });
    while (slots.byKey.size > MAX_SLOTS) {
      const narrow = slots.byKey;
      slots.widthMs *= 2;
      slots.byKey = new Map();
      slots.last = undefined;
      for (const counted of narrow.values()) put(slots, counted);
    }
  }

  all(): EventGroup[] {
    return [...this.#kinds.values()].flatMap(({ byKey }) => [...byKey.values()]);
  }
}

function put(slots: Slots, counted: EventGroup): void {
  const { widthMs, byKey, last } = slots;
  const { writer, fromMs, toMs, count, longest } = counted;
  const slot = Math.trunc(fromMs / widthMs);
  const isLast =
    last?.writer === writer &&
    Math.trunc(last.fromMs / widthMs) === slot &&
    last.longest.peer === longest.peer &&
    last.longest.refusal === longest.refusal &&
    last.longest.step === longest.step &&
    waitKey(last.longest) === waitKey(longest) &&
    cachePageKey(last.longest) === cachePageKey(longest) &&
    last.longest.term === longest.term;
  const keyOf = (): string =>
    JSON.stringify([
      writer,
      slot,
      longest.refusal,
      longest.step,
      waitKey(longest),
      widthMs <= YEAR_MS && cachePageKey(longest),
      widthMs <= YEAR_MS && longest.peer?.slice(0, 16),
      widthMs === INITIAL_WIDTH_MS && longest.term,
    ]);
  const known = isLast ? last : byKey.get(keyOf());
  slots.last = known ?? { ...counted, longest: deepCopy(longest) };
  if (known === undefined) return void byKey.set(keyOf(), slots.last);
  // For waits, keep the latest line, because it shows the current state of the startup.
  const isLater = longest.wait !== undefined && toMs >= known.toMs;
  known.fromMs = Math.min(known.fromMs, fromMs);
  known.toMs = Math.max(known.toMs, toMs);
  known.count += count;
  if (isLater || (longest.ms ?? 0) > (known.longest.ms ?? 0)) known.longest = deepCopy(longest);
}

function waitKey({ wait }: LogEvent): string | undefined {
  return wait && `${wait.awaited} ${wait.obstacle} ${wait.isReminder}`;
}

/** Cache checks are counted per resource, separately from other reads. */
function cachePageKey({ cachePage, resource }: LogEvent): string | undefined {
  return cachePage && `${cachePage} ${resource}`;
}

/** Copies the strings, because a substring keeps its parent (a whole file chunk) in memory. */
function deepCopy(happening: LogEvent): LogEvent {
  const short = { ...happening, peer: happening.peer?.slice(0, 16), text: happening.text?.slice(0, 400) };
  return JSON.parse(JSON.stringify(short)) as LogEvent;
}
