/**
 * Finds the watchers of a key. Watchers of single keys are in a map. Watchers of ranges are in an interval set, grouped
 * by equal ranges.
 */
import type { ByteString } from '../../../common/base/bytes.ts';
import type { KeyRange } from '../key-index.ts';
import { IntervalSet, type Interval } from './interval-set.ts';

/** What a watcher watches. */
interface Watched {
  readonly range: KeyRange;
  /** The watcher watches one key: `range.start`. */
  readonly isSingleKey: boolean;
}

interface RangeGroup<W> extends Interval {
  readonly watchers: Set<W>;
}

export class WatcherGroups<W extends Watched> {
  private readonly byKey = new Map<ByteString, Set<W>>();
  private readonly byRange = new Map<string, RangeGroup<W>>();
  private readonly ranges = new IntervalSet<RangeGroup<W>>();
  private count = 0;

  get size(): number {
    return this.count;
  }

  add(watcher: W): void {
    this.count++;
    const { start, end } = watcher.range;
    if (watcher.isSingleKey) {
      const watchers = this.byKey.get(start);
      if (watchers === undefined) this.byKey.set(start, new Set([watcher]));
      else watchers.add(watcher);
      return;
    }
    const name = rangeName(start, end);
    let group = this.byRange.get(name);
    if (group === undefined) {
      group = { start, end, watchers: new Set() };
      this.byRange.set(name, group);
      this.ranges.add(group);
    }
    group.watchers.add(watcher);
  }

  remove(watcher: W): void {
    this.count--;
    const { start, end } = watcher.range;
    if (watcher.isSingleKey) {
      const watchers = this.byKey.get(start)!;
      watchers.delete(watcher);
      if (watchers.size === 0) this.byKey.delete(start);
      return;
    }
    const name = rangeName(start, end);
    const group = this.byRange.get(name)!;
    group.watchers.delete(watcher);
    if (group.watchers.size > 0) return;
    this.byRange.delete(name);
    this.ranges.remove(group);
  }

  /** Visits every watcher of `key`. The visitor must not add or remove watchers. */
  match(key: ByteString, visit: (watcher: W) => void): void {
    const exact = this.byKey.get(key);
    if (exact !== undefined) for (const watcher of exact) visit(watcher);
    if (this.byRange.size === 0) return;
    this.ranges.stab(key, (group) => {
      for (const watcher of group.watchers) visit(watcher);
    });
  }

  /** Visits every watcher, in no particular order. */
  forEach(visit: (watcher: W) => void): void {
    for (const watchers of this.byKey.values()) for (const watcher of watchers) visit(watcher);
    for (const { watchers } of this.byRange.values()) for (const watcher of watchers) visit(watcher);
  }
}

/** A Map key for a range. The length prefix distinguishes (a, bc) from (ab, c). */
function rangeName(start: ByteString, end: ByteString | undefined): string {
  return `${start.length}:${start}${end === undefined ? '' : '<' + end}`;
}
