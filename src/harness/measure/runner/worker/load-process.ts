/**
 * Entry point of a load generator process. It follows commands from the runner (generator.ts), and exits when the
 * runner disconnects.
 */
import { randomInt } from 'node:crypto';
import { errorMessage } from '../../../../common/base/errors.ts';
import { seededRandom } from '../../../../common/base/random.ts';
import { realClock } from '../../../../common/platform/clock.ts';
import {
  type Ledger,
  type LedgerReport,
  type ModelContext,
  type OperationPlan,
  RevisionChecker,
  iterateEntries,
  buildKeyspace,
  startModel,
  newLedger,
  planOperations,
  selectShard,
  writingShards,
} from '../../../workload/index.ts';
import { type LoadClient, connectLoadClient, withOwnLeases } from '../client/index.ts';
import { everySecond } from '../every-second.ts';
import { Allowance } from '../quota/allowance.ts';
import { Driver } from './driver.ts';
import type { FromWorker, LoadReport, LoadTaskConfig, ToWorker, WatchTaskConfig } from './generator.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { type Pacer, startPacer } from './pacer.ts';
import { Recorder, type SecondRecord, phaseEndsMs } from './recorder.ts';
import { WatchTask } from './watch-task.ts';
// Import directly, because the distribution functions in index.ts are slow to load.
import { sum } from '../../../base/stats/arithmetic.ts';
import { preload } from './preload.ts';

let clock = realClock();
let task: LoadTask | WatchTask | undefined;

/** Keeps the messages in order while a new task loads its client. */
let received = Promise.resolve();

function enqueue(message: ToWorker): void {
  received = received.then(() => receive(message)).catch((error: unknown) => send(failure(error)));
}

process.on('message', enqueue);
process.on('disconnect', () => enqueue({ kind: 'quit' }));
// Ctrl-C, `timeout` and `systemctl stop` signal all processes of the group. The runner decides when an interrupted run ends.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});

async function receive(message: ToWorker): Promise<void> {
  if (message.kind === 'prepare') {
    // A process can run several workloads in sequence.
    task?.close();
    task = undefined;
    task = await newTask(message.task);
  }
  const own = task;
  // Drop replies from a replaced task, which the runner would attribute to the new one.
  const answer = (reply: FromWorker | undefined): void => {
    if (reply !== undefined && own === task) send(reply);
  };
  void handle(message).catch(failure).then(answer);
}

function failure(error: unknown): FromWorker {
  return { kind: 'failed', message: errorMessage(error) };
}

async function handle(message: ToWorker): Promise<FromWorker | undefined> {
  switch (message.kind) {
    case 'clock': {
      const here = realClock();
      clock = { ...here, nowMs: () => here.nowMs() + message.aheadMs };
      return undefined;
    }
    case 'prepare':
      await task?.prepare();
      return { kind: 'ready' };
    case 'start':
      if (task instanceof LoadTask) {
        const { allowance } = task;
        await task.run(message.startMs, (record) => send({ kind: 'second', record }));
        return { kind: 'idle', usage: allowance?.usage() };
      }
      task?.start(message.startMs);
      return undefined;
    case 'stop':
      if (task instanceof LoadTask) task.stop();
      return undefined;
    case 'allow':
      if (!(task instanceof LoadTask) || task.allowance === undefined) return undefined;
      return { kind: 'usage', usage: task.allowance.renew(message.allowedBytes) };
    case 'report': {
      const own = task;
      if (own instanceof LoadTask && message.isInterim !== true) await own.keeper.finish();
      return own === undefined ? undefined : { kind: 'report', report: own.report(message.isInterim) };
    }
    case 'quit':
      quit();
      return undefined;
  }
}

async function newTask(config: LoadTaskConfig | WatchTaskConfig): Promise<LoadTask | WatchTask> {
  const client = await connectLoadClient(config.connect, clock);
  if (config.kind === 'watch') return new WatchTask(config, clock, client);
  return new LoadTask(config, withOwnLeases(client, config.prefix, clock, seededRandom(randomInt(2 ** 32))));
}

function send(message: FromWorker): void {
  if (process.connected) process.send?.(message);
}

/** Closes everything, so that the process exits on its own. */
function quit(): void {
  task?.close();
  // Defer this, because Node cannot disconnect while it is delivering the first message.
  setImmediate(() => {
    if (process.connected) process.disconnect?.();
  });
}

/** This process's share of the workload: writes the preload, runs the operations, and reports the results. */
class LoadTask {
  readonly allowance: Allowance | undefined;
  readonly keeper: LeaseKeeper;
  private readonly config: LoadTaskConfig;
  private readonly client: LoadClient;
  private readonly context: ModelContext;
  private readonly revisions = new RevisionChecker();
  private preloading: Promise<void> | undefined;
  private plan: OperationPlan | undefined;
  private recorder: Recorder | undefined;
  private driver: Driver | undefined;
  private pacer: Pacer | undefined;
  private readonly closing = new AbortController();
  private cpuBefore = process.cpuUsage();

  constructor(config: LoadTaskConfig, client: LoadClient) {
    this.config = config;
    this.client = client;
    this.allowance = config.allowedBytes === undefined ? undefined : new Allowance(config.allowedBytes);
    const keyspace = buildKeyspace(config.profile, config.prefix, config.seed);
    // Objects below `count` are rewritten and can each have a watch, so the ledger must never drop them.
    const ledger = newLedger(keyspace.objects.map(({ kind }) => Math.max(kind.count, kind.preload)));
    this.context = { keyspace, ledger, mayCompact: config.mayCompact ?? false };
    this.keeper = new LeaseKeeper(client, ledger, clock);
  }

  async prepare(): Promise<void> {
    await Promise.all([this.openPacer(), this.preloadAndPlan()]);
  }

  private async preloadAndPlan(): Promise<void> {
    const {
      profile,
      seed,
      shard,
      shards,
      preloaded,
      preloadRetryMs: retryForMs,
      batchesPreload: mayBatch,
    } = this.config;
    const writers = writingShards(profile, shards);
    const isMine = (object: number): boolean => object % writers === shard;
    const { allowance, keeper } = this;
    if (preloaded === undefined) {
      const options = { clock, signal: this.closing.signal, retryForMs, allowance, profile, keeper, mayBatch };
      this.preloading = preload(this.client, this.context, isMine, options);
      await this.preloading.finally(() => (this.preloading = undefined));
    } else for (const report of preloaded) adoptPreload(report, this.context.ledger, isMine);
    // Plan before the start, because planning a large rollout takes seconds.
    this.plan = selectShard(planOperations(profile, this.config.planSeed ?? seed), profile, shard, shards);
  }

  private async openPacer(): Promise<void> {
    const pacer = await startPacer(clock);
    // `close` may have been called in the meantime, and an open pacer thread would keep the process alive.
    if (this.closing.signal.aborted) pacer.close();
    this.pacer = pacer;
  }

  /** Resolves when all operations are done. */
  async run(startMs: number, onSecond: (record: SecondRecord) => void): Promise<void> {
    const { profile, mostInFlight: maxInFlight = Infinity, sendsAll } = this.config;
    const onRecord = (record: SecondRecord): void => {
      this.context.ledger.forgetExpired(clock.nowMs());
      onSecond(record);
    };
    this.recorder = new Recorder(startMs, phaseEndsMs(profile), onRecord, profile.warmup > 0);
    this.cpuBefore = process.cpuUsage();
    this.driver = new Driver({
      clock,
      client: this.client,
      pacer: this.pacer!,
      recorder: this.recorder,
      ledger: this.context.ledger,
      revisions: this.revisions,
      models: profile.sources.map((source) => startModel(source, this.context)),
      sourceNames: profile.sources.map((source) => source.name),
      plan: this.plan!,
      startMs,
      maxInFlight,
      sendsAll,
      allowance: this.allowance,
    });
    // Responses also advance the current second, but a stalled target sends none.
    const seconds = everySecond(clock, startMs, () => this.recorder!.advanceTo(clock.nowMs()));
    this.keeper.pauseBetween(startMs, startMs + this.plan!.durationMs);
    await this.driver.run().finally(() => seconds.cancel());
    this.recorder.flush();
    this.keeper.resume();
  }

  stop(): void {
    this.driver?.stop();
    this.keeper.resume();
  }

  report(isInterim = false): LoadReport {
    const cpu = process.cpuUsage(this.cpuBefore);
    const classes = this.recorder?.classes() ?? [];
    return {
      kind: 'load',
      classes,
      lists: this.recorder?.lists.classes() ?? [],
      errorTexts: this.recorder?.errorTexts ?? {},
      scheduleLag: this.recorder?.scheduleLag() ?? [],
      planned: { bySecond: this.recorder?.plannedBySecond ?? [], endMs: this.recorder?.plannedEndMs ?? 0 },
      loopDelay: this.pacer?.loopDelay() ?? new Uint32Array(0),
      ledger: (isInterim ? newLedger() : this.context.ledger).report(),
      leases: { expired: this.context.ledger.countExpired(), unconfirmed: this.keeper.unconfirmed },
      changedTtls: [...(this.client.changedTtls?.values() ?? [])],
      regressions: this.revisions.regressions,
      violations: this.revisions.violations,
      cpuUs: cpu.user + cpu.system,
      requests: sum(classes, (record) => record.completed + record.errors),
      listMethods: [...(this.client.listMethods ?? [])],
    };
  }

  close(): void {
    this.closing.abort();
    // A closed loop would otherwise continue with calls that fail at once.
    this.driver?.stop();
    this.pacer?.close();
    this.keeper.close();
    // The preload's last writes must not arrive after the cleanup.
    if (this.preloading === undefined) this.client.close();
    else void this.preloading.catch(() => undefined).then(() => this.client.close());
  }
}

function adoptPreload(preloaded: LedgerReport, ledger: Ledger, isMine: (object: number) => boolean): void {
  for (const space of preloaded.shelves.keys()) {
    for (const { object, revision, version } of iterateEntries(preloaded, space))
      if (isMine(object)) ledger.preloaded({ kind: 'create', space, object }, revision, version);
  }
}
