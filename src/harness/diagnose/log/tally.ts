/** Counts the events in a log of any length, in bounded memory. */
import type { EventKind, Happening } from '../../results/diagnosis/events.ts';

export interface Counted {
  /** The index of the writer that logged the event. */
  readonly writer: number;
  fromMs: number;
  toMs: number;
  count: number;
  longest: Happening;
}

interface Slots {
  widthMs: number;
  byKey: Map<string, Counted>;
  /** Caches the last slot, because most lines fall into the same slot as the previous one. */
  last?: Counted | undefined;
}

/** If an event kind needs more slots, their width is doubled. Rare kinds keep their exact times. */
const MOST_SLOTS = 4_000;
const FIRST_WIDTH_MS = 250;
/** Slots wider than a year no longer distinguish peers, so that no input can produce unbounded slots. */
const YEAR_MS = 365 * 86_400_000;

export class Tally {
  readonly #kinds = new Map<EventKind, Slots>();

  add(writer: number, atMs: number, happening: Happening): void {
    const slots = this.#kinds.get(happening.kind) ?? { widthMs: FIRST_WIDTH_MS, byKey: new Map<string, Counted>() };
    this.#kinds.set(happening.kind, slots);
    put(slots, { writer, fromMs: atMs, toMs: atMs, count: 1, longest: happening });
    while (slots.byKey.size > MOST_SLOTS) {
      const narrow = slots.byKey;
      slots.widthMs *= 2;
      slots.byKey = new Map();
      slots.last = undefined;
      for (const counted of narrow.values()) put(slots, counted);
    }
  }

  all(): Counted[] {
    return [...this.#kinds.values()].flatMap(({ byKey }) => [...byKey.values()]);
  }
}

function put(slots: Slots, counted: Counted): void {
  const { widthMs, byKey, last } = slots;
  const { writer, fromMs, toMs, count, longest } = counted;
  const slot = Math.trunc(fromMs / widthMs);
  const isLast =
    last?.writer === writer &&
    Math.trunc(last.fromMs / widthMs) === slot &&
    last.longest.peer === longest.peer &&
    last.longest.refusal === longest.refusal &&
    waitKeyOf(last.longest) === waitKeyOf(longest) &&
    pageKeyOf(last.longest) === pageKeyOf(longest) &&
    last.longest.term === longest.term;
  const keyOf = (): string =>
    JSON.stringify([
      writer,
      slot,
      longest.refusal,
      waitKeyOf(longest),
      widthMs <= YEAR_MS && pageKeyOf(longest),
      widthMs <= YEAR_MS && longest.peer?.slice(0, 16),
      widthMs === FIRST_WIDTH_MS && longest.term,
    ]);
  const known = isLast ? last : byKey.get(keyOf());
  slots.last = known ?? { ...counted, longest: detached(longest) };
  if (known === undefined) return void byKey.set(keyOf(), slots.last);
  // For waits, keep the latest line, because it shows the current state of the startup.
  const isLater = longest.wait !== undefined && toMs >= known.toMs;
  known.fromMs = Math.min(known.fromMs, fromMs);
  known.toMs = Math.max(known.toMs, toMs);
  known.count += count;
  if (isLater || (longest.ms ?? 0) > (known.longest.ms ?? 0)) known.longest = detached(longest);
}

function waitKeyOf({ wait }: Happening): string | undefined {
  return wait && `${wait.awaited} ${wait.obstacle} ${wait.isReminder}`;
}

/** Cache checks are counted per resource, separately from other reads. */
function pageKeyOf({ cachePage, resource }: Happening): string | undefined {
  return cachePage && `${cachePage} ${resource}`;
}

/** Copies the strings, because a substring keeps its parent (a whole file chunk) in memory. */
function detached(happening: Happening): Happening {
  const short = { ...happening, peer: happening.peer?.slice(0, 16), text: happening.text?.slice(0, 400) };
  return JSON.parse(JSON.stringify(short)) as Happening;
}
