/** Stores the members' metrics and events during a run, in bounded memory. */
import { changeBetween, type Reading } from '../../cluster/metrics/readings.ts';
import { MAX_SERIES_POINTS } from '../../../results/merged-series.ts';
import type { RunSample, RunEvent } from '../../../results/run/index.ts';
import { eventsBetween, sampleBetween } from './changes.ts';
import { ElectionCounter } from '../../../rules/elections.ts';

const MAX_EVENTS_PER_KIND = 200;

export class MemberLog {
  /** Readings by member name, oldest first. Counters are cumulative, so dropping a reading loses no counts. */
  readonly readings = new Map<string, Reading[]>();
  /** The members whose last metrics scrape failed. */
  readonly unresponsive = new Set<string>();
  omittedEvents = 0;
  private readonly eventsByKind = new Map<RunEvent['kind'], RunEvent[]>();
  /** Counters reset at a restart, so the readings on both sides of one are never dropped. */
  private readonly atRestart = new Set<Reading>();
  private readonly counters = new Map<string, ElectionCounter>();
  /** For each member, the elections that a new term confirmed, and the leader changes since its term was last read. */
  private readonly leaderChanges = new Map<string, Record<'confirmed' | 'unconfirmed', number>>();
  /** The members whose first term was read after their last reading. */
  private readonly withNewCounter = new Set<string>();
  private readonly startMs: number;
  private readonly processorsPerMember: number | undefined;

  /** `startMs` (CLOCK_MONOTONIC) is second 0. Without `processorsPerMember`, samples have no CPU share. */
  constructor(startMs: number, processorsPerMember: number | undefined) {
    this.startMs = startMs;
    this.processorsPerMember = processorsPerMember;
  }

  secondOf(atMs: number): number {
    return Math.max(0, (atMs - this.startMs) / 1_000);
  }

  addReading(reading: Reading): void {
    const list = this.readings.getOrInsert(reading.member, []);
    const before = list.at(-1);
    list.push(reading);
    if (before === undefined) return;
    for (const event of eventsBetween(before, reading, this.secondOf(reading.atMs))) this.addEvent(event);
    const { values, isRestarted } = changeBetween(before, reading);
    const { confirmed = 0, unconfirmed = 0 } = this.leaderChanges.get(reading.member) ?? {};
    this.leaderChanges.set(reading.member, { confirmed, unconfirmed: unconfirmed + (values.leaderChanges ?? 0) });
    // That first term may already include this leader change, which it would then hide.
    if (this.withNewCounter.delete(reading.member) && values.leaderChanges) this.counters.delete(reading.member);
    if (isRestarted) this.atRestart.add(before).add(reading);
    if (list.length > MAX_SERIES_POINTS + this.atRestart.size) this.dropOneReading(list);
  }

  /**
   * Adds an event. Beyond the limit, the longest events are kept, or the first and last if they have no duration.
   * Faults are always kept, because rules count them.
   */
  addEvent(event: RunEvent): void {
    const list = this.eventsByKind.getOrInsert(event.kind, []);
    list.push(event);
    if (list.length <= MAX_EVENTS_PER_KIND || event.kind === 'fault') return;
    const durationsMs = list.map(({ durationMs = 0 }) => durationMs);
    const shortest = durationsMs.lastIndexOf(Math.min(...durationsMs));
    list.splice(event.durationMs === undefined ? MAX_EVENTS_PER_KIND / 2 : shortest, 1);
    this.omittedEvents++;
  }

  /** Whether a member's WAL fsync metrics are up to date. */
  hasCurrentFsyncMetrics(member: string): boolean {
    const list = this.readings.get(member) ?? [];
    return list.length > 1 && list.at(-1)!.walFsync !== undefined && !this.unresponsive.has(member);
  }

  /** Whether the leader was lost without a handover, although all members kept running. */
  hasLostLeader(): boolean {
    const members = [...this.readings.values()];
    const wasLost = this.eventsByKind.has('leader-change') || members.some(([first]) => first!.values.hasLeader === 0);
    const wasMoved = members.some((list) => changeBetween(list[0]!, list.at(-1)!).values.handovers);
    return wasLost && !wasMoved && this.unresponsive.size + this.atRestart.size === 0;
  }

  /** A member's term matters at the start, and once the leader has changed. */
  needsTerm(member: string): boolean {
    const hasLeader = this.readings.get(member)?.at(-1)?.values.hasLeader === 1;
    return hasLeader && (!this.counters.has(member) || this.eventsByKind.has('leader-change'));
  }

  addTerm(member: string, term: number): void {
    if (!this.counters.has(member)) {
      this.counters.set(member, new ElectionCounter());
      this.withNewCounter.add(member);
    }
    const { confirmed = 0, unconfirmed = 0 } = this.leaderChanges.get(member) ?? {};
    const elections = this.counters.get(member)!.next(unconfirmed, term);
    this.leaderChanges.set(member, { confirmed: confirmed + elections, unconfirmed: 0 });
  }

  /** The elections, counted by term. Undefined if no member was seen to run throughout. */
  elections(): number | undefined {
    const absent = [...this.unresponsive, ...[...this.atRestart].map(({ member }) => member)];
    const counts = [...this.leaderChanges].flatMap(([member, { confirmed, unconfirmed }]) =>
      this.counters.has(member) && !absent.includes(member) ? confirmed + unconfirmed : [],
    );
    return counts.length === 0 ? undefined : Math.max(...counts);
  }

  events(): RunEvent[] {
    const events = [...this.eventsByKind.values()].flat().sort((a, b) => a.t - b.t);
    if (this.elections() !== 0) return events;
    return events.map((event) =>
      event.kind === 'leader-change' ? { ...event, text: 'lost contact with the leader' } : event,
    );
  }

  samples(): RunSample[] {
    const between = (before: Reading, after: Reading, isFirst: boolean): RunSample => {
      const spanS = Math.round((after.atMs - before.atMs) / 1_000);
      const sample = sampleBetween(before, after, this.secondOf(after.atMs), this.processorsPerMember);
      // The first reading is from before the workload.
      const { readMs, pingMs = 0 } = before.answers ?? {};
      if (isFirst && readMs !== undefined) sample.metrics['idleConfirmMs'] = Math.max(0, readMs - pingMs);
      return spanS > 1 ? { ...sample, spanS } : sample;
    };
    return [...this.readings.values()]
      .flatMap((list) => list.slice(1).map((after, i) => between(list[i]!, after, i === 0)))
      .sort((a, b) => a.t - b.t);
  }

  /** Drops the reading whose removal leaves the shortest gap. The oldest wins a tie. */
  private dropOneReading(list: Reading[]): void {
    let at = 0;
    let shortestS = Infinity;
    for (let i = 1; i < list.length - 1; i++) {
      const gapS = Math.round((list[i + 1]!.atMs - list[i - 1]!.atMs) / 1_000);
      if (gapS < shortestS && !this.atRestart.has(list[i]!)) [at, shortestS] = [i, gapS];
    }
    list.splice(at, 1);
  }
}
