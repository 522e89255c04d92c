/** Runs slices: short workloads for measurements that alternate between targets. */
import type { ByteString } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError, errorMessage } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { connectControl, type ControlClient } from '../cluster/control/index.ts';
import type { Member, Target } from '../cluster/index.ts';
import type { ValueName } from '../cluster/metrics/names.ts';
import type { Reading } from '../cluster/metrics/readings.ts';
import { sampleMembers } from '../cluster/metrics/sampler.ts';
import {
  estimatePreloadedBytes,
  hasStandingLeases,
  measuredMs,
  modelDefinitionOf,
  preloadedObjects,
  type Profile,
} from '../../workload/index.ts';
import { sum } from '../../base/stats/index.ts';
import { findLeader } from './actions.ts';
import { timeDefragmentation } from './defrag-stall.ts';
import { fillDatabase, planFill } from './fill.ts';
import { finalAudit } from './final-audit.ts';
import type { Reports } from './generators.ts';
import { combineWrites, planWrites } from './quota/cost.ts';
import { NoRoomError, type QuotaGuard } from './quota/guard.ts';
import { guardQuota } from './quota/read-sizes.ts';
import { supportsRangeStream } from './range-stream-support.ts';
import { assertSafe, chooseRunPrefix } from './safety.ts';
import { cleanUp } from './clean-up.ts';
import { settleHistory } from './left-history.ts';
import { compactHistory } from './compact-history.ts';
import { loadedMembers } from '../cluster/target.ts';
import { readAlarm } from './alarms.ts';
import { connectTo, type ResponseListener, type SliceConnection } from './slice-connection.ts';
import { METRICS_TIMEOUT_MS } from '../cluster/metrics/source.ts';
import { usageBetween, type ServerUsage } from './slice-counters.ts';
import { KEY_SEED, type SliceKeys, type SliceLoads } from './slice-loads.ts';
import { aggregateSliceRequests, type SliceRequests } from './slice-requests.ts';
import { timeWatchProgress } from './watch-progress.ts';
import { auditWatches } from './watches.ts';

export interface Slice extends SliceRequests {
  /** The planned duration. */
  readonly durationMs: number;
  /** The members' resource usage over `tookMs`. */
  readonly use: ServerUsage;
  readonly tookMs: number;
  readonly compactionMs: number | undefined;
  /** Consistency violations that the audit found. */
  readonly violations: readonly string[];
  /** The watches that had not delivered all their events when the wait for them ended. */
  readonly lateWatches?: readonly string[];
  /** CPU usage of the busiest generator process, as a share of one CPU. Near 1, the generator was the bottleneck. */
  readonly generatorCpuShare: number;
}

/** Called when a slice's workload has ended. The watches stay open, and the audit waits, until this resolves. */
export type Observer = () => Promise<void>;

/** How a slice's requests are sent. */
export interface Routing {
  readonly streamsLists?: boolean;
  /** The role of the one member that gets all requests. By default, they are spread over all members. */
  readonly via?: 'leader' | 'follower' | undefined;
}

/** The target cannot serve the workload, because it has exited or rejects requests. */
export class TargetFailure extends OperationError {}

/** Time for the start command to reach every generator. Shorter than for a run, because a gate has many slices. */
export const SLICE_START_AFTER_MS = 50;
/** Assumed: with etcd's default timeouts an election takes one to two seconds. */
const MAX_FAILOVER_MS = 30_000;
const LEADER_POLL_MS = 10;
/** A larger preload takes too long to write and read back for every slice. Source: assumed. */
const SMALL_PRELOAD_OBJECTS = 1_000;
/** Assumed: a minimum duration, so that there are requests to compare even if the compaction finishes immediately. */
const MIN_COMPACTION_LOAD_MS = 100;

export function hasLargePreload(profile: Profile): boolean {
  return preloadedObjects(profile) > SMALL_PRELOAD_OBJECTS;
}

/** Standing leases cannot be stored for later slices, because nothing would renew them in between. */
function storesPreload(profile: Profile): boolean {
  return hasLargePreload(profile) && !hasStandingLeases(profile);
}

export function hasCompaction({ actions }: Profile): boolean {
  return actions.some((action) => action.do === 'compact');
}

/** The data that a target must hold before each round of slices. */
interface Content {
  readonly databaseBytes: number;
  readonly profiles: readonly Profile[];
}

/** Wraps a target to run slices against it. */
export class SliceTarget {
  readonly target: Target;
  private readonly listener: ResponseListener;
  private connection: SliceConnection;
  private readonly prefix: ByteString;
  private readonly mayCompact: boolean;
  private readonly guard: QuotaGuard | undefined;
  private slices = 0;
  private state: 'new' | 'filled' | 'compacted' = 'new';
  private hasCopy = false;
  /** Large preloads that are already in the database, keyed by their profile's `objects`. */
  private readonly stored = new Map<Profile['objects'], SliceKeys>();
  private readonly audited = new Set<Profile['objects']>();

  private constructor(target: Target, prefix: ByteString, mayCompact: boolean, listener: ResponseListener) {
    this.mayCompact = mayCompact;
    this.target = target;
    this.prefix = prefix;
    this.listener = listener;
    this.connection = connectTo(target, listener);
    this.guard = guardQuota(target, this.control, prefix, { clock: listener.clock, mayCompact });
  }

  /** Connects to the target. Throws if it must not be put under load, for example because it serves Kubernetes. */
  static async connect(
    target: Target,
    prefix: ByteString,
    { allowKubernetes = false, allowCompaction = false }: { allowKubernetes?: boolean; allowCompaction?: boolean },
    listener: ResponseListener,
  ): Promise<SliceTarget> {
    const connected = new SliceTarget(target, chooseRunPrefix(prefix, target), allowCompaction, listener);
    try {
      if (target.cluster) await assertSafe(connected.control, target.cluster, allowKubernetes);
      return connected;
    } catch (error) {
      connected.control.close();
      throw error;
    }
  }

  private get control(): ControlClient {
    return this.connection.control;
  }

  /**
   * Prepares the target for a round of slices. Members that etcdmark started are filled once, and afterward restart
   * from a copy. An external cluster is refilled after a compaction. After a restart from the copy, resolves with the
   * time from process start to the first linearizable read.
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
    const missing = uniqueByObjects(profiles).filter(
      (profile) => storesPreload(profile) && !this.stored.has(profile.objects),
    );
    const startMs = await this.attempt(loads, async () => {
      const prefix = `${this.prefix}/content`;
      const { guard } = this;
      await guard?.assertRoom(
        combineWrites([planFill(sizeBytes, prefix), ...missing.map((one) => planWrites(one, this.prefix, KEY_SEED))]),
      );
      if (sizeBytes > 0) await fillDatabase(target, { sizeBytes, prefix, guard, clock: loads.clock, signal });
      for (const profile of missing) {
        const keys = this.newKeys();
        await loads.prepare(target, this.control, { ...profile, watches: [] }, 0, keys);
        const preloaded = (await loads.finish(signal)).loads.map(({ ledger }) => ledger);
        this.stored.set(profile.objects, { ...keys, preloaded });
      }
      const hasData = sizeBytes > 0 || missing.length > 0 || isRestored;
      return data !== undefined && hasData ? this.timeRestart(data.save, loads.clock) : undefined;
    });
    this.state = 'filled';
    this.hasCopy = startMs !== undefined;
    return startMs;
  }

  /**
   * Finds the leader. Falls back to the first member, because the endpoints of an external cluster may not include the
   * leader.
   */
  leader(): Promise<Member> {
    return findLeader(this.target, this.control).catch(() => this.target.members[0]!);
  }

  /** Scrapes every member's metrics once per second, until aborted. */
  sample(clock: Clock, onReading: (reading: Reading) => void): { abort: () => Promise<void> } {
    const { target, control, prefix: key } = this;
    const members = loadedMembers(target).map((member) => ({ ...member, pid: undefined }));
    const limits = { callTimeoutMs: METRICS_TIMEOUT_MS, metricsTimeoutMs: METRICS_TIMEOUT_MS };
    const asked = { endpoints: [], ping: 'status', asksMetricsLast: false, countedThreads: 'all threads' } as const;
    return sampleMembers({ ...asked, ...limits, members, control, key, tls: target.connection.tls, clock, onReading });
  }

  /** Restarts the members with empty data directories. Requires members that etcdmark started. */
  async clear(launcher?: readonly string[]): Promise<void> {
    await this.attempt(undefined, () => this.restart(() => this.target.data!.clear(launcher)));
  }

  /** Runs a restart and reconnects, because the old connection would back off before retrying. */
  private async restart(action: () => Promise<number>): Promise<number> {
    const startMs = await action();
    this.control.close();
    this.connection = connectTo(this.target, this.listener);
    return startMs;
  }

  private async timeRestart(action: () => Promise<number>, clock: Clock): Promise<number> {
    const startMs = await this.restart(action);
    await this.control.range({ key: this.prefix });
    return clock.nowMs() - startMs;
  }

  private newKeys(): SliceKeys {
    return { prefix: `${this.prefix}/${++this.slices}`, guard: this.guard };
  }

  /**
   * Prepares one slice, and resolves with a function that runs it. That function's `startMs` should be
   * `SLICE_START_AFTER_MS` in the future. Both throw TargetFailure if the target fails.
   */
  async prepare(
    loads: SliceLoads,
    profile: Profile,
    seed: number,
    signal: AbortSignal,
    { streamsLists = false, via }: Routing = {},
  ): Promise<(startMs: number, observer?: Observer) => Promise<Slice>> {
    const { target, control } = this;
    const keys = this.stored.get(profile.objects) ?? this.newKeys();
    // Writes to an external cluster cannot be rolled back, so its preload cannot be reused.
    const isUsedUp = target.data === undefined && mayWrite(profile) && this.stored.delete(profile.objects);
    const before = await this.attempt(loads, async () => {
      const endpoints = via === undefined ? target.endpoints : [await this.findEndpoint(via)];
      await loads.prepare({ ...target, endpoints }, control, profile, seed, keys, streamsLists);
      return this.connection.readCounters('before the load');
    });
    return (startMs, observer) =>
      this.attempt(loads, async () => {
        const compaction = hasCompaction(profile) ? this.compact(loads, startMs + profile.warmup, signal) : undefined;
        const [compactionMs] = await Promise.all([compaction, loads.run(startMs)]);
        // The side that finishes first must not disturb the other side's last turn.
        if (compaction === undefined)
          await pause(loads.clock, Math.max(0, startMs + measuredMs(profile) - loads.clock.nowMs()), signal);
        signal.throwIfAborted();
        const tookMs = loads.clock.nowMs() - startMs;
        const use = usageBetween(before, await this.connection.readCounters('after the load'));
        await observer?.();
        const reports = await loads.finish(signal);
        const audit = await this.audit(profile, reports, loads.clock);
        if (isUsedUp) await cleanUp(control, keys.prefix, this.target.connection);
        const generatorCpuShare = Math.max(...reports.loads.map(({ cpuUs }) => cpuUs)) / 1_000 / tookMs;
        return {
          ...aggregateSliceRequests(reports, profile.warmup > 0),
          durationMs: measuredMs(profile),
          generatorCpuShare,
          use,
          tookMs,
          compactionMs,
          ...audit,
        };
      });
  }

  private async findEndpoint(role: NonNullable<Routing['via']>): Promise<string> {
    const { members, endpoints } = this.target;
    const leader = await findLeader(this.target, this.control);
    return endpoints[members.findIndex((member) => (member === leader) === (role === 'leader'))]!;
  }

  /** Compacts at `atMs`, stops the workload when the compaction finishes, and resolves with the compaction's duration. */
  private async compact(loads: SliceLoads, atMs: number, signal: AbortSignal): Promise<number> {
    const { clock } = loads;
    await pause(clock, Math.max(0, atMs - clock.nowMs()), signal);
    this.state = 'compacted';
    try {
      const startMs = clock.nowMs();
      await compactHistory(this.control, { signal });
      const tookMs = clock.nowMs() - startMs;
      await pause(clock, Math.max(0, MIN_COMPACTION_LOAD_MS - tookMs), signal);
      return tookMs;
    } finally {
      loads.stop();
    }
  }

  /** Checks a slice's consistency. The keys of a large preload are read back only after its first slice. */
  private async audit(
    profile: Profile,
    reports: Reports,
    clock: Clock,
  ): Promise<Pick<Slice, 'violations' | 'lateWatches'>> {
    const { keyspace, loads, watches } = reports;
    const ledgers = loads.map(({ ledger }) => ledger);
    const { violations = [], late = [] } = watches === undefined ? {} : auditWatches(watches, ledgers, keyspace);
    const isAudited = this.audited.has(profile.objects);
    if (storesPreload(profile)) this.audited.add(profile.objects);
    const keyViolations = isAudited
      ? loads.flatMap((load) => load.violations)
      : (
          await finalAudit({
            control: this.control,
            clock,
            signal: this.target.connection.signal,
            ...reports,
            watches: undefined,
          })
        ).violations;
    return {
      violations: [...keyViolations, ...violations.filter((violation) => !late.includes(violation))],
      lateWatches: late,
    };
  }

  supportsRangeStream(clock: Clock): Promise<boolean> {
    return this.attempt(undefined, () => supportsRangeStream(this.target, this.control, this.prefix, clock));
  }

  timeWatchProgress(clock: Clock): Promise<number> {
    return this.attempt(undefined, () =>
      timeWatchProgress(this.target, this.control, `${this.prefix}/progress`, clock),
    );
  }

  /** Compacts, and returns the largest database size and size in use across the members. */
  compactedSizes(): Promise<Record<'dbInUseBytes' | 'dbSizeBytes', number | undefined>> {
    return this.attempt(undefined, async () => {
      // Pages count as free only after later commits, which another compaction forces.
      await this.control.put({ key: `${this.prefix}/compacted`, value: new Uint8Array(1) });
      await compactHistory(this.control);
      const counters = await this.connection.readCounters('before the load');
      const highest = (name: ValueName): number | undefined =>
        Math.max(...counters.map(({ reading }) => reading.values[name] ?? NaN)) || undefined;
      return { dbInUseBytes: highest('dbInUseBytes'), dbSizeBytes: highest('dbSizeBytes') };
    });
  }

  /** Defragments the first member. */
  timeDefragmentation(clock: Clock): ReturnType<typeof timeDefragmentation> {
    const member = this.control.at(this.target.endpoints[0]!);
    return this.attempt(undefined, () => timeDefragmentation(member, `${this.prefix}/defrag`, clock));
  }

  private async attempt<T>(loads: SliceLoads | undefined, action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      if (error instanceof NoRoomError)
        throw new OperationError(
          `${error.message}: compact and defragment it, and write less with smaller values, --database-size or --time-budget`,
        );
      if (loads?.isRunning === false) throw error;
      // A member's last log output is more informative than a connection error.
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
    const leader = await findLeader(target, control);
    const survivors = target.members.flatMap((member, i) => (member === leader ? [] : [target.endpoints[i]!]));
    const remaining = connectControl({ ...target.connection, endpoints: survivors });
    try {
      const { leader: killedId } = await remaining.status({});
      const killedMs = clock.nowMs();
      await target.faults!.kill(leader.name);
      for (let leaderId = killedId; leaderId === killedId || leaderId === 0n;) {
        if (clock.nowMs() - killedMs > MAX_FAILOVER_MS) {
          throw new OperationError(`no new leader within ${MAX_FAILOVER_MS / 1_000} s`);
        }
        await pause(clock, LEADER_POLL_MS, target.connection.signal);
        leaderId = (await remaining.status({})).leader;
      }
      await remaining.put({ key: `${this.prefix}/failover`, value: new Uint8Array(1) });
      return clock.nowMs() - killedMs;
    } finally {
      remaining.close();
      await target.faults!.restart(leader.name);
    }
  }

  /**
   * Kills members that etcdmark started, so that nothing waits for a hung one. An external cluster still needs its
   * cleanup.
   */
  interrupt(): void {
    const { faults, members } = this.target;
    if (faults === undefined) return;
    for (const { name } of members) void faults.kill(name);
    this.control.close();
  }

  /** Stops the target, or deletes the keys from an external cluster. Returns what is left for the user to do. */
  async close(): Promise<string[]> {
    const { cluster, connection } = this.target;
    const left = cluster && (await cleanUp(this.control, this.prefix, connection));
    const history = await settleHistory(this.target, this.mayCompact);
    const alarm = cluster && (await readAlarm(this.control.forCleanup, cluster).catch(() => undefined));
    this.control.close();
    await this.target.stop();
    return [left, history, alarm].flatMap((warning) => warning?.text ?? []);
  }
}

/** Deduplicates profiles by their `objects`, which the parts of a split profile share. */
function uniqueByObjects(profiles: readonly Profile[]): Profile[] {
  return [...new Map(profiles.map((profile) => [profile.objects, profile])).values()];
}

export function mayWrite({ sources }: Profile): boolean {
  return sources.some((source) => modelDefinitionOf(source).writes);
}

export function preloadedBytes(profiles: readonly Profile[]): number {
  return sum(uniqueByObjects(profiles), (profile) => estimatePreloadedBytes(profile, 1));
}
