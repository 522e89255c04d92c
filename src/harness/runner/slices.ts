/** Short loads, for measurements that alternate between targets. */
import type { ByteString } from '../../common/base/bytes.ts';
import type { Clock } from '../../common/base/clock.ts';
import { OperationError, errorMessage } from '../../common/base/errors.ts';
import { pause } from '../../common/platform/clock.ts';
import { connectControl, type ControlClient } from '../cluster/control/index.ts';
import type { Member, Target } from '../cluster/index.ts';
import type { ValueName } from '../cluster/metrics/names.ts';
import type { Reading } from '../cluster/metrics/readings.ts';
import { sampleMembers } from '../cluster/metrics/sampler.ts';
import { DEFAULT_THRESHOLDS, isNearQuota } from '../judge/index.ts';
import { formatBytes } from '../results/run/index.ts';
import { dryRun, measuredMs, preloadedObjects, type Profile } from '../workload/index.ts';
import { sum } from '../results/stats/index.ts';
import { leaderOf } from './actions.ts';
import { fillDatabase } from './fill.ts';
import { finalAudit } from './final-audit.ts';
import type { Reports } from './generators.ts';
import { supportsRangeStream } from './range-stream-support.ts';
import { assertSafe, cleanUp, compactHistory, prefixOfRun } from './safety.ts';
import { countersOf, METRICS_TIMEOUT_MS, useBetween, type ServerUse } from './slice-counters.ts';
import type { SliceKeys, SliceLoads } from './slice-loads.ts';
import { requestsOf, type SliceRequests } from './slice-requests.ts';
import { timeWatchProgress } from './watch-progress.ts';
import { auditWatches } from './watches.ts';

export interface Slice extends SliceRequests {
  /** As it was planned. */
  readonly durationMs: number;
  /** What the members used for these requests, in `tookMs`. */
  readonly use: ServerUse;
  readonly tookMs: number;
  readonly compactionMs: number | undefined;
  /** What the audit found wrong in the answers. */
  readonly violations: readonly string[];
  /** The watches that had not delivered all their events when the wait for them ended. */
  readonly lateWatches?: readonly string[];
  /** The share of one CPU that the busiest generator process used. Near 1, the load was limited by the generator. */
  readonly generatorCpuShare: number;
}

/** Is called when the load of a slice has ended. Its watches stay open, and its audit waits, until this resolves. */
export type Observer = () => Promise<void>;

/** The target does not serve the load: it has ended, or refuses requests. */
export class TargetFailure extends OperationError {}

/** Time for the start command to reach every generator. Shorter than that of a run, because a gate has many slices. */
export const SLICE_START_AFTER_MS = 50;
/** Assumed: with etcd's default timeouts an election takes one to two seconds. */
const LONGEST_FAILOVER_MS = 30_000;
const LEADER_POLL_MS = 10;
/** More than this takes too long to write and to read back for each slice. Source: assumed. */
const SMALL_PRELOAD_OBJECTS = 1_000;
/** Assumed: gives requests to compare even if a compaction ends at once. */
const LEAST_COMPACTION_LOAD_MS = 100;

export function hasLargePreload(profile: Profile): boolean {
  return preloadedObjects(profile) > SMALL_PRELOAD_OBJECTS;
}

export function compacts({ actions }: Profile): boolean {
  return actions.some((action) => action.do === 'compact');
}

/** What a target holds before each round of slices. */
interface Content {
  readonly databaseBytes: number;
  readonly profiles: readonly Profile[];
}

/** A target that gets slices of load. */
export class SliceTarget {
  readonly target: Target;
  private control: ControlClient;
  private readonly prefix: ByteString;
  private slices = 0;
  private state: 'new' | 'filled' | 'compacted' = 'new';
  private hasCopy = false;
  /** Large preloads that are in the database, by the objects of their profile. */
  private readonly stored = new Map<Profile['objects'], SliceKeys>();
  private readonly audited = new Set<Profile['objects']>();

  private constructor(target: Target, control: ControlClient, prefix: ByteString) {
    this.target = target;
    this.control = control;
    this.prefix = prefix;
  }

  /** Throws if the target must not get load, for example because it serves Kubernetes. */
  static async connect(target: Target, prefix: ByteString, allowKubernetes: boolean): Promise<SliceTarget> {
    const control = connectControl(target.connection);
    try {
      await assertSafe(control, target, allowKubernetes);
      return new SliceTarget(target, control, prefixOfRun(prefix, target));
    } catch (error) {
      control.close();
      throw error;
    }
  }

  /**
   * Makes the target ready for a round of slices. Members that were started here are filled once, and then start anew from a copy.
   * A running cluster is filled again after a compaction. After a start from the copy, it resolves with the time from the start of the
   * processes to the first linearizable read.
   */
  async renew(
    loads: SliceLoads,
    { databaseBytes, profiles }: Content,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const { target, state } = this;
    const { data } = target;
    if (data !== undefined && state !== 'new') {
      const startMs = await this.attempt(loads, () => this.timeRestart(data.reset, loads.clock));
      return this.hasCopy ? startMs : undefined;
    }
    const isRestored = target.snapshot !== undefined;
    const sizeBytes = state === 'filled' || isRestored ? 0 : databaseBytes;
    const missing = withOwnObjects(profiles).filter(
      (profile) => hasLargePreload(profile) && !this.stored.has(profile.objects),
    );
    if (data === undefined) await this.assertRoom(sizeBytes + preloadedBytes(missing));
    const startMs = await this.attempt(loads, async () => {
      const prefix = `${this.prefix}/content`;
      if (sizeBytes > 0) await fillDatabase(target, { sizeBytes, prefix, clock: loads.clock, signal });
      for (const profile of missing) {
        const keys = this.newKeys();
        await loads.prepare(target, this.control, { ...profile, watches: [] }, 0, keys);
        const preloaded = (await loads.finish()).loads.map(({ ledger }) => ledger);
        this.stored.set(profile.objects, { ...keys, preloaded });
      }
      const hasData = sizeBytes > 0 || missing.length > 0 || isRestored;
      return data !== undefined && hasData ? this.timeRestart(data.save, loads.clock) : undefined;
    });
    this.state = 'filled';
    this.hasCopy = startMs !== undefined;
    return startMs;
  }

  /** Of a running cluster, the leader may not be among the endpoints. Then the first of them stands for it. */
  leader(): Promise<Member> {
    return leaderOf(this.target, this.control).catch(() => this.target.members[0]!);
  }

  /** Reads the metrics of every member once a second, until it is aborted. */
  sample(clock: Clock, onReading: (reading: Reading) => void): { abort: () => Promise<void> } {
    const { target, control, prefix: key } = this;
    const members = target.members.map(({ name, metricsUrl }) => ({ name, metricsUrl }));
    const limits = { callTimeoutMs: METRICS_TIMEOUT_MS, metricsTimeoutMs: METRICS_TIMEOUT_MS };
    const asked = { endpoints: [], ping: 'status', asksMetricsLast: false, countedThreads: 'all threads' } as const;
    return sampleMembers({ ...asked, ...limits, members, control, key, tls: target.connection.tls, clock, onReading });
  }

  /** Starts members that were started here anew, without data. */
  async clear(launcher?: readonly string[]): Promise<void> {
    await this.attempt(undefined, () => this.restart(() => this.target.data!.clear(launcher)));
  }

  /** With a new connection, because the old one would wait before it tries again. */
  private async restart(action: () => Promise<number>): Promise<number> {
    const startMs = await action();
    this.control.close();
    this.control = connectControl(this.target.connection);
    return startMs;
  }

  private async timeRestart(action: () => Promise<number>, clock: Clock): Promise<number> {
    const startMs = await this.restart(action);
    await this.control.range({ key: this.prefix });
    return clock.nowMs() - startMs;
  }

  /** A full quota would stop the writes of all who use the cluster. */
  private async assertRoom(moreBytes: number): Promise<void> {
    const status = await this.attempt(undefined, () => this.control.status({}));
    for (const { reading } of await this.attempt(undefined, () => countersOf(this.target, 'before the load'))) {
      const {
        dbInUseBytes = status.dbSizeInUse,
        dbSizeBytes = status.dbSize,
        quotaBytes = status.dbSizeQuota || DEFAULT_THRESHOLDS.quotaDefault.value,
      } = reading.values;
      const bytes = Math.max(dbSizeBytes, dbInUseBytes + moreBytes);
      if (!isNearQuota(bytes, quotaBytes, DEFAULT_THRESHOLDS)) continue;
      throw new OperationError(
        `${reading.member} would use ${formatBytes(bytes)} of its ${formatBytes(quotaBytes)} quota: ` +
          'compact and defragment it, or use a smaller --database-size or --time-budget',
      );
    }
  }

  private newKeys(): SliceKeys {
    return { prefix: `${this.prefix}/${++this.slices}` };
  }

  /**
   * Prepares one slice. The function that it resolves with sends the slice from `startMs` on, which should be `SLICE_START_AFTER_MS`
   * away. Both throw TargetFailure if the target does not serve them.
   */
  async prepare(
    loads: SliceLoads,
    profile: Profile,
    seed: number,
    signal: AbortSignal,
    streamsLists = false,
  ): Promise<(startMs: number, observer?: Observer) => Promise<Slice>> {
    const { target, control } = this;
    const keys = this.stored.get(profile.objects) ?? this.newKeys();
    // Nothing undoes the writes to a running cluster.
    const isUsedUp = target.data === undefined && mayWrite(profile) && this.stored.delete(profile.objects);
    const before = await this.attempt(loads, async () => {
      await loads.prepare(target, control, profile, seed, keys, streamsLists);
      return countersOf(target, 'before the load');
    });
    return (startMs, observer) =>
      this.attempt(loads, async () => {
        const compaction = compacts(profile) ? this.compact(loads, startMs + profile.warmup, signal) : undefined;
        const [compactionMs] = await Promise.all([compaction, loads.run(startMs)]);
        // The side that is done first must not disturb the last turn of the other one.
        if (compaction === undefined)
          await pause(loads.clock, Math.max(0, startMs + measuredMs(profile) - loads.clock.nowMs()), signal);
        signal.throwIfAborted();
        const tookMs = loads.clock.nowMs() - startMs;
        const use = useBetween(before, await countersOf(target, 'after the load'));
        await observer?.();
        const reports = await loads.finish();
        const audit = await this.audit(profile, reports, loads.clock);
        if (isUsedUp) await cleanUp(control, keys.prefix, this.target.connection);
        const generatorCpuShare = Math.max(...reports.loads.map(({ cpuUs }) => cpuUs)) / 1_000 / tookMs;
        return {
          ...requestsOf(reports, profile.warmup > 0),
          durationMs: measuredMs(profile),
          generatorCpuShare,
          use,
          tookMs,
          compactionMs,
          ...audit,
        };
      });
  }

  /** Ends the load with the compaction, and resolves with its duration. */
  private async compact(loads: SliceLoads, atMs: number, signal: AbortSignal): Promise<number> {
    const { clock } = loads;
    await pause(clock, Math.max(0, atMs - clock.nowMs()));
    this.state = 'compacted';
    try {
      const startMs = clock.nowMs();
      await compactHistory(this.control, { signal });
      const tookMs = clock.nowMs() - startMs;
      await pause(clock, Math.max(0, LEAST_COMPACTION_LOAD_MS - tookMs));
      return tookMs;
    } finally {
      loads.stop();
    }
  }

  /** The keys of a large preload are read back only after its first slice. */
  private async audit(
    profile: Profile,
    reports: Reports,
    clock: Clock,
  ): Promise<Pick<Slice, 'violations' | 'lateWatches'>> {
    const { keyspace, loads, watches } = reports;
    const ledgers = loads.map(({ ledger }) => ledger);
    const { violations = [], late = [] } = watches === undefined ? {} : auditWatches(watches, ledgers, keyspace);
    const isAudited = this.audited.has(profile.objects);
    if (hasLargePreload(profile)) this.audited.add(profile.objects);
    const ofKeys = isAudited
      ? loads.flatMap((load) => load.violations)
      : (await finalAudit({ control: this.control, clock, ...reports, watches: undefined })).violations;
    return { violations: [...ofKeys, ...violations.filter((one) => !late.includes(one))], lateWatches: late };
  }

  supportsRangeStream(clock: Clock): Promise<boolean> {
    return this.attempt(undefined, () => supportsRangeStream(this.target, this.control, this.prefix, clock));
  }

  timeWatchProgress(clock: Clock): Promise<number> {
    return this.attempt(undefined, () =>
      timeWatchProgress(this.target, this.control, `${this.prefix}/progress`, clock),
    );
  }

  /** The sizes of the largest member's database after a compaction. */
  compactedSizes(): Promise<Record<'dbInUseBytes' | 'dbSizeBytes', number | undefined>> {
    return this.attempt(undefined, async () => {
      // Pages count as free only after later commits, which another compaction forces.
      await this.control.put({ key: `${this.prefix}/compacted`, value: new Uint8Array(1) });
      await compactHistory(this.control);
      const counters = await countersOf(this.target, 'before the load');
      const highest = (name: ValueName): number | undefined =>
        Math.max(...counters.map(({ reading }) => reading.values[name] ?? NaN)) || undefined;
      return { dbInUseBytes: highest('dbInUseBytes'), dbSizeBytes: highest('dbSizeBytes') };
    });
  }

  private async attempt<T>(loads: SliceLoads | undefined, action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      if (loads?.isRunning === false) throw error;
      // What a member said before it ended explains more than a lost connection.
      throw new TargetFailure(this.target.failure() ?? errorMessage(error));
    }
  }

  /**
   * Kills the leader, and resolves with the time until a write succeeds again. The member is restarted afterwards. Throws
   * TargetFailure if the other members elect no leader.
   */
  failOver(clock: Clock): Promise<number> {
    return this.attempt(undefined, () => this.timeFailover(clock));
  }

  private async timeFailover(clock: Clock): Promise<number> {
    const { target, control } = this;
    const leader = await leaderOf(target, control);
    const survivors = target.members.flatMap((member, i) => (member === leader ? [] : [target.endpoints[i]!]));
    const remaining = connectControl({ ...target.connection, endpoints: survivors });
    try {
      const { leader: killedId } = await remaining.status({});
      const killedMs = clock.nowMs();
      await target.faults!.kill(leader.name);
      for (let leaderId = killedId; leaderId === killedId || leaderId === 0n;) {
        if (clock.nowMs() - killedMs > LONGEST_FAILOVER_MS) {
          throw new OperationError(`no new leader within ${LONGEST_FAILOVER_MS / 1_000} s`);
        }
        await pause(clock, LEADER_POLL_MS);
        leaderId = (await remaining.status({})).leader;
      }
      await remaining.put({ key: `${this.prefix}/failover`, value: new Uint8Array(1) });
      return clock.nowMs() - killedMs;
    } finally {
      remaining.close();
      await target.faults!.restart(leader.name);
    }
  }

  /** Kills members that were started here, so that nothing waits for one that hangs. A running cluster must still be cleaned up. */
  interrupt(): void {
    const { faults, members } = this.target;
    if (faults === undefined) return;
    for (const { name } of members) void faults.kill(name);
    this.control.close();
  }

  /** Stops the target, or deletes the keys of a cluster that goes on running. Returns what is left to do if that fails. */
  async close(): Promise<string | undefined> {
    const isKept = this.target.kind === 'endpoints';
    const left = isKept ? await cleanUp(this.control, this.prefix, this.target.connection) : undefined;
    this.control.close();
    await this.target.stop();
    return left?.text;
  }
}

/** Parts of one profile share its objects. */
function withOwnObjects(profiles: readonly Profile[]): Profile[] {
  return [...new Map(profiles.map((profile) => [profile.objects, profile])).values()];
}

export function mayWrite({ sources }: Profile): boolean {
  return sources.some(({ model }) => !['get', 'list', 'list-keys', 'cached-list', 'count', 'watch'].includes(model));
}

export function preloadedBytes(profiles: readonly Profile[]): number {
  return sum(withOwnObjects(profiles), (profile) => dryRun({ profile, seed: 1, durationS: 0.1 }).preloadedBytes);
}
