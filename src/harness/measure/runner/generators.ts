/** Manages the processes that send a workload and hold its watches, for a run or for the slices of a gate. */
import type { Clock } from '../../../common/base/clock.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { type Interrupt, interruptible, onInterrupt, unlessInterrupted } from '../../../common/platform/interrupt.ts';
import { type ControlClient, isTransient } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { buildKeyspace, type Keyspace, type LedgerReport, newLedger } from '../../workload/index.ts';
import type { ClientKind, ConnectOptions } from './client/index.ts';
import { planWrites } from './quota/cost.ts';
import type { GuardedWrites, QuotaGuard } from './quota/guard.ts';
import { waitForWatches, planWatches, mergeWatchReports } from './watches.ts';
import {
  Generator,
  type LoadReport,
  type LoadTaskConfig,
  type RemoteGenerators,
  type WatchReport,
  type GeneratorListeners,
} from './worker/generator.ts';
import { retryWhile } from '../cluster/retries.ts';

/** Time from the start command to the start of the profile, so that every generator has received the command by then. */
export const START_AFTER_MS = 200;
/**
 * Default connections per generator and request timeout. etcd's own timeout (5 s plus two election timeouts) expires
 * before `timeoutMs`.
 */
export const CONNECT_DEFAULTS = { connections: 8, timeoutMs: 10_000 };

/**
 * Builds connection options, with an auth token if the target has a user. etcd's simple tokens do not expire while in
 * use.
 */
export async function buildConnectOptions(
  { endpoints, listed, connection: { tls, user } }: Target,
  control: ControlClient,
  client: ClientKind = 'lean',
): Promise<ConnectOptions> {
  const token = user && (await control.authenticate(user)).token;
  return { ...CONNECT_DEFAULTS, client, endpoints, ...definedOf({ tls, token, listed }) };
}

export interface GeneratorPlacement {
  /** Number of generator processes on this host. */
  readonly workers?: number | undefined;
  /** Generators on other hosts, used instead of local ones. */
  readonly remote?: RemoteGenerators | undefined;
}

/** The workload of all generators combined. */
type Load = Omit<LoadTaskConfig, 'kind' | 'shard' | 'shards' | 'preloaded' | 'allowedBytes'> & {
  /** Undefined for members that etcdmark started. */
  readonly guard: QuotaGuard | undefined;
  readonly duringPreload?: (() => Promise<void>) | undefined;
};

export interface Reports {
  readonly keyspace: Keyspace;
  readonly loads: readonly LoadReport[];
  readonly watches: WatchReport | undefined;
}

export class Generators {
  readonly clock: Clock;
  readonly senders: readonly Generator[];
  private readonly listeners: GeneratorListeners;
  private readonly places: RemoteGenerators['places'] | undefined;
  /** One process per host holds all its watches. It is started for the first profile that has watches. */
  private readonly watchers: Generator[] = [];
  private prepared: (Omit<Load, 'guard'> & { keyspace: Keyspace; watchers: Generator[] }) | undefined;
  private writes: GuardedWrites | undefined;

  constructor(clock: Clock, { workers = 1, remote }: GeneratorPlacement = {}, listeners: GeneratorListeners = {}) {
    this.listeners = listeners;
    this.clock = clock;
    this.places = remote?.places;
    const length = this.places?.length ?? workers;
    this.senders = Array.from({ length }, (_, i) => new Generator(this.listeners, this.places?.[i]?.start));
  }

  get isRunning(): boolean {
    return [...this.senders, ...this.watchers].every((generator) => generator.isRunning);
  }

  /** Prepares the senders, and writes the preload unless `preloaded` supplies its ledgers. Rejects with NoRoomError if it does not fit. */
  async prepareLoad(
    { guard, duringPreload, ...load }: Load,
    signal: Interrupt,
    preloaded?: readonly LedgerReport[],
  ): Promise<void> {
    const shards = this.senders.length;
    const mostInFlight = Math.ceil((load.mostInFlight ?? Infinity) / shards);
    const writes = await interruptible(this.guardWrites(guard, load, preloaded === undefined), signal);
    const task = { ...load, kind: 'load', shards, mostInFlight, allowedBytes: writes?.allowedBytes } as const;
    // The first watch process starts up during the preload.
    if (load.profile.watches.length > 0) this.watcher(0);
    const preparing = Promise.all(this.senders.map((sender, shard) => sender.prepare({ ...task, shard, preloaded })));
    const preloading = Promise.all([preparing.then(() => writes?.settle()), duringPreload?.()]);
    await interruptible(interruptible(preloading, writes?.signal), signal);
    this.prepared = { ...load, keyspace: buildKeyspace(load.profile, load.prefix, load.seed), watchers: [] };
  }

  private async guardWrites(
    guard: QuotaGuard | undefined,
    { profile, prefix, seed }: Omit<Load, 'guard'>,
    writesPreload: boolean,
  ): Promise<GuardedWrites | undefined> {
    this.writes?.end();
    this.writes = await guard?.start(
      { ...planWrites(profile, prefix, seed), ...(!writesPreload && { preloadBytes: 0 }) },
      this.senders,
    );
    onInterrupt(this.writes?.signal, () => this.stop());
    return this.writes;
  }

  async openWatches(control: ControlClient, version: string, signal: Interrupt): Promise<void> {
    const { connect, profile, keyspace, watchers } = this.prepared!;
    if (profile.watches.length === 0) return;
    const { header } = await retryWhile(isTransient, () => control.range({ key: keyspace.prefix, limit: 1 }), {
      clock: this.clock,
      signal,
    });
    const revision = header?.revision ?? 0;
    const all = planWatches(profile, keyspace, revision, version);
    for (let i = 0; i < Math.min(this.places?.length ?? 1, all.length); i++) watchers.push(this.watcher(i));
    const opening = watchers.map((watcher, holder) => {
      const watches = all.filter((_, i) => i % watchers.length === holder);
      return watcher.prepare({ kind: 'watch', connect, watches, warmupMs: profile.warmup });
    });
    await interruptible(Promise.all(opening), signal);
  }

  private watcher(index: number): Generator {
    return (this.watchers[index] ??= new Generator(this.listeners, this.places?.[index]?.start));
  }

  /** Rejects with NoRoomError if the quota guard stopped the workload. The reports are complete even then. */
  async run(startMs: number): Promise<void> {
    for (const watcher of this.prepared!.watchers) watcher.start(startMs);
    const usages = await Promise.all(this.senders.map((sender) => sender.run(startMs)));
    if (this.writes === undefined) return;
    this.writes.end(usages.filter((usage) => usage !== undefined));
    this.writes.signal.throwIfAborted();
  }

  /**
   * Collects reports without ledgers, while the workload is running or after it was cut short. A generator that has exited, or does not
   * respond before `signal` aborts, contributes its previous report.
   */
  async interim(signal: Interrupt): Promise<Reports> {
    const { keyspace, watchers } = this.prepared!;
    const asked = [...this.senders, ...watchers].map((generator) => generator.report({ isInterim: true }));
    await unlessInterrupted(interruptible(Promise.allSettled(asked), signal), signal);
    const loads = this.senders.map(({ lastReport }) => (lastReport?.kind === 'load' ? lastReport : emptyLoadReport()));
    const watches = watchers.flatMap(({ lastReport }) => (lastReport?.kind === 'watch' ? lastReport : []));
    return { keyspace, loads, watches: mergeWatchReports(watches) };
  }

  /** Waits until the watches have caught up, and closes them. */
  async finish(signal: Interrupt): Promise<Reports> {
    const { keyspace, connect, watchers } = this.prepared!;
    this.writes?.end();
    const loads = await interruptible(this.loadReports(), signal);
    const ledgers = loads.map(({ ledger }) => ledger);
    const watches = await interruptible(waitForWatches(watchers, ledgers, keyspace, this.clock, signal), signal);
    for (const watcher of watchers) await watcher.prepare({ kind: 'watch', connect, watches: [], warmupMs: 0 });
    return { keyspace, loads, watches };
  }

  private loadReports(): Promise<LoadReport[]> {
    return Promise.all(this.senders.map(async (sender) => (await sender.report()) as LoadReport));
  }

  /** Stops the running workload. */
  stop(): void {
    for (const sender of this.senders) sender.stop();
  }

  async quit(): Promise<void> {
    this.writes?.end();
    await Promise.all([...this.senders, ...this.watchers].map((generator) => generator.quit()));
  }
}

function emptyLoadReport(): LoadReport {
  return {
    kind: 'load',
    classes: [],
    errorTexts: {},
    scheduleLag: [],
    planned: { bySecond: [], endMs: 0 },
    leases: { expired: 0, unconfirmed: 0 },
    listMethods: [],
    loopDelay: new Uint32Array(0),
    ledger: newLedger().report(),
    regressions: 0,
    violations: [],
    cpuUs: 0,
    requests: 0,
  };
}
