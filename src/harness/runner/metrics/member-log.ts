/** Stores the members' metrics and events during a run, in bounded memory. */
import { MIN_SILENCE_MS } from '../../cluster/metrics/leader-watch.ts';
import { changeBetween, type Reading } from '../../cluster/metrics/readings.ts';
import { MAX_SERIES_POINTS } from '../../results/merged-series.ts';
import type { RunSample, RunEvent } from '../../results/run/index.ts';
import { eventsBetween, sampleBetween } from './changes.ts';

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
    const list = this.readings.get(reading.member) ?? [];
    this.readings.set(reading.member, list);
    const before = list.at(-1);
    list.push(reading);
    if (before === undefined) return;
    for (const event of eventsBetween(before, reading, this.secondOf(reading.atMs))) this.addEvent(event);
    if (changeBetween(before, reading).isRestarted) this.atRestart.add(before).add(reading);
    if (list.length > MAX_SERIES_POINTS + this.atRestart.size) this.dropOneReading(list);
  }

  /**
   * Adds an event. Beyond the limit, the longest events are kept, or the first and last if they have no duration.
   * Faults are always kept, because rules count them.
   */
  addEvent(event: RunEvent): void {
    const list = this.eventsByKind.get(event.kind) ?? [];
    this.eventsByKind.set(event.kind, list);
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

  /** Whether a leader was silent and the leadership was lost, although all members are running. */
  hasSilentLeader(): boolean {
    const wasSilent = [...this.readings.values()]
      .flat()
      .some(({ answers }) => (answers?.leaderSilentMs ?? 0) >= MIN_SILENCE_MS);
    return wasSilent && this.eventsByKind.has('leader-change') && this.unresponsive.size === 0;
  }

  events(): RunEvent[] {
    return [...this.eventsByKind.values()].flat().sort((a, b) => a.t - b.t);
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
    let [at, shortestS] = [0, Infinity];
    for (let i = 1; i < list.length - 1; i++) {
      const gapS = Math.round((list[i + 1]!.atMs - list[i - 1]!.atMs) / 1_000);
      if (gapS < shortestS && !this.atRestart.has(list[i]!)) [at, shortestS] = [i, gapS];
    }
    list.splice(at, 1);
  }
}
