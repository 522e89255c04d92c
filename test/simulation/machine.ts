/** A machine: a disk, the backend's storage, and a member that is started again after each crash. */
import { type Disk, type DiskFile, DiskError } from '../../src/common/base/disk.ts';
import type { Random } from '../../src/common/base/random.ts';
import { DEFAULT_STORE_OPTIONS } from '../../src/server/mvcc/index.ts';
import { DEFAULT_LESSOR_OPTIONS } from '../../src/server/mvcc/lessor.ts';
import { RAFT_DEFAULTS, RaftNode, type MemberId, type Raft, type RaftConfig } from '../../src/server/raft/index.ts';
import type { FirstStart } from '../../src/server/start/first-start.ts';
import { openLog } from '../../src/server/start/open-log.ts';
import type { Member } from '../../src/server/member/member.ts';
import type { MemberParts, MemberSettings } from '../../src/server/member/parts.ts';
import { memberMetrics } from '../../src/server/metrics/member-metrics.ts';
import { Membership } from '../../src/server/peer/membership.ts';
import { MemberServices } from '../../src/server/start/services.ts';
import { MemoryBackend, memoryMedia } from '../support/memory-backend.ts';
import { SnapshotFiles } from '../../src/server/disk/snapshot-files.ts';
import { LogDamageError } from '../../src/server/disk/wal/index.ts';
import { SimulatedDisk, tearAtRandom, type CrashChoice } from '../support/disks/simulated-disk.ts';
import {
  bugLogger,
  DATA_DIRECTORY,
  inThreadLog,
  instantSecrets,
  SERVICES,
  SETTINGS as MEMBER_SETTINGS,
} from '../support/member-parts.ts';
import type { ClockRates } from './lease-checker.ts';
import { Violation, watchRaft, type Ledger } from './ledger.ts';
import { MachineClock } from './machine-clock.ts';
import type { SimulatedNetwork } from './network.ts';
import { RestoredDisk, type RestoredSnapshot } from './restored-cluster.ts';
import type { Scheduler } from './scheduler.ts';

/** Small, so that there are many segments, snapshots and compactions of the log. */
const SEGMENT_BYTES = 32 * 1024;

/** How long the power is off after it failed during a start. */
const MAX_OFF_MS = 50;
const MAX_FIRST_SYNCS_MS = 2;

/** How often a leader looks for expired leases. Source: etcd server/lease/lessor.go. */
export const LEASE_SCAN_MS = 500;

export const SETTINGS: MemberSettings = {
  ...MEMBER_SETTINGS,
  heartbeatMs: 10,
  electionMs: 100,
  snapshotCount: 150,
  snapshotCatchupEntries: 40,
  // Short, so that the log is compacted often.
  snapshotReleaseDelayMs: 50,
  heldLogBytes: 64 * 1024,
  backendBatchIntervalMs: 20,
  backendBatchOperations: 1000,
  progressNotifyIntervalMs: 50,
  auth: { ...MEMBER_SETTINGS.auth, trustsCommonNames: true },
  compactionBatchRevisions: 20,
  store: { ...DEFAULT_STORE_OPTIONS, leases: { ...DEFAULT_LESSOR_OPTIONS, minTtlS: 1 } },
};

/** With lease checkpoints, often enough for leases of two seconds. */
const WITH_CHECKPOINTS: MemberSettings = {
  ...SETTINGS,
  leaseCheckpoints: true,
  store: {
    ...DEFAULT_STORE_OPTIONS,
    leases: { minTtlS: 1, persistCheckpoints: true, checkpointIntervalS: 1 },
  },
};

export interface World {
  readonly scheduler: Scheduler;
  readonly network: SimulatedNetwork;
  readonly ledger: Ledger;
  /** The store's revision after each entry of the agreed log, by index. */
  readonly revisions: readonly number[];
  readonly random: Random;
  /** Settings of raft that differ from etcd's defaults. */
  readonly raft: Partial<RaftConfig>;
  /** Whether leases are checkpointed through the log. */
  readonly hasLeaseCheckpoints: boolean;
  /** How fast the members' clocks have run so far. */
  readonly rates: ClockRates;
  /** Reports a violation. */
  readonly fail: (error: unknown) => void;
}

export class Machine {
  readonly name: string;
  readonly id: MemberId;
  readonly disk = new SimulatedDisk();
  readonly #world: World;
  readonly #first: FirstStart;
  readonly #media = memoryMedia();
  /** Set if the machine began with a snapshot. */
  readonly #restored: RestoredDisk | undefined;
  readonly #random: Random;
  #backend: MemoryBackend | undefined;
  #clock: MachineClock | undefined;
  #lives = 0;
  /** The member has stopped itself, and the call that did it is not over yet. */
  #isEnding = false;
  /** Set while the member runs. */
  services: MemberServices | undefined;
  /** The member was removed from the cluster. */
  isRetired = false;
  /** The longest time that a sync takes. */
  syncMs = 0.4;
  clockRate = 1;
  /** One bit is flipped when the log is read next. */
  flipsNextRead = false;
  /** The disk takes no more bytes. */
  isDiskFull = false;
  /** How often the member refused to start because of a flipped bit or a full disk. This is correct. */
  refusals = 0;
  onDown: () => void = () => undefined;

  constructor(world: World, name: string, first: FirstStart, snapshot?: RestoredSnapshot) {
    this.#world = world;
    this.#first = first;
    this.name = name;
    this.id = first.id;
    this.#random = world.random.fork();
    this.disk.makeDirectory(DATA_DIRECTORY);
    this.#restored = snapshot && new RestoredDisk(this.disk, snapshot, first, this.#random.fork());
  }

  get isUp(): boolean {
    return this.#clock !== undefined && !this.#clock.isDead;
  }

  get member(): Member | undefined {
    return this.services?.member;
  }

  /** Runs a client's call on the machine. False if the member does not run. */
  serve(call: (services: MemberServices) => void): boolean {
    const { services } = this;
    if (!this.isUp || services === undefined) return false;
    this.#clock!.enter(() => call(services));
    return true;
  }

  /** Runs another call on the machine. False if the member does not run. */
  enter(call: (member: Member) => void): boolean {
    return this.serve(({ member }) => call(member));
  }

  pause(untilMs: number): void {
    this.#clock?.pause(untilMs);
  }

  jumpWallClock(byMs: number): void {
    if (this.#clock !== undefined) this.#clock.wallSkewMs += byMs;
  }

  start(): void {
    if (this.isUp || this.isRetired || this.#isEnding) return;
    const { scheduler, rates, fail } = this.#world;
    rates.slowest = Math.min(rates.slowest, this.clockRate);
    rates.fastest = Math.max(rates.fastest, this.clockRate);
    const life = `${this.name} (life ${++this.#lives})`;
    const clock = new MachineClock(scheduler, this.clockRate, (error) => fail(withLife(life, error)));
    this.#clock = clock;
    const open = (): void => clock.enter(() => this.#tryToOpen(life, clock));
    if (this.#restored === undefined) open();
    else scheduler.after(0, () => this.#takeOver(life, clock, open));
  }

  /** The power may fail during the import, or right after it, while the first records of the log are written. */
  async #takeOver(life: string, clock: MachineClock, open: () => void): Promise<void> {
    const { scheduler, fail } = this.#world;
    if (clock.isDead) return;
    let isOn = false;
    try {
      isOn = await this.#restored!.takeOver();
    } catch (error) {
      fail(withLife(life, error));
    }
    if (isOn) open();
    if (isOn && this.#random.below(3) > 0) return;
    scheduler.after(isOn ? this.#random.float() * MAX_FIRST_SYNCS_MS : 0, () => {
      this.crash(tearAtRandom(this.#random.fork()));
      scheduler.after(this.#random.float() * MAX_OFF_MS, () => this.start());
    });
  }

  #tryToOpen(life: string, clock: MachineClock): void {
    try {
      this.#open(life, clock);
    } catch (error) {
      const isRefusal = error instanceof LogDamageError && this.flipsNextRead;
      if (!isRefusal && !(error instanceof DiskError)) throw error;
      this.refusals++;
      this.#end();
    }
    this.flipsNextRead = false;
  }

  #open(life: string, clock: MachineClock): void {
    const { scheduler, ledger, network } = this.#world;
    const disk = this.flipsNextRead
      ? flippingReads(this.disk, this.#random)
      : fillable(this.disk, () => this.isDiskFull);
    const backend = new MemoryBackend(this.#restored?.open() ?? this.#media, {
      clock,
      flushDelayMs: () => this.#random.float() * 30,
    });
    this.#backend = backend;
    const metrics = memberMetrics();
    const onFatal = (error: Error): void => this.#onFatal(life, error);
    openLog(
      inThreadLog({
        disk,
        backend,
        metrics,
        snapshots: new SnapshotFiles(this.disk, `${DATA_DIRECTORY}/snap`),
        firstStart: () => this.#first,
        segmentBytes: SEGMENT_BYTES,
        nowMs: () => clock.nowMs(),
        later: (finish) => void scheduler.after(this.#random.float() * this.syncMs, () => clock.enter(finish)),
        onFatal,
      }),
      (log) => {
        const raft = new RaftNode(
          { ...RAFT_DEFAULTS, ...this.#world.raft, id: log.id, random: this.#random.fork() },
          log.restored,
        );
        const parts: MemberParts = {
          id: log.id,
          clusterId: log.clusterId,
          name: this.name,
          clientUrls: [],
          settings: this.#world.hasLeaseCheckpoints ? WITH_CHECKPOINTS : SETTINGS,
          clock,
          random: this.#random.fork(),
          log: bugLogger(onFatal),
          metrics,
          backend,
          membership: Membership.from(backend),
          raft: this.#withRevisionCheck(life, watchRaft(raft, log.id, life, log.restored, ledger)),
          isFirst: false,
          snapshot: log.restored.snapshot,
          wal: log.writer,
          snapshotSaver: {
            save: (snapshot, done) => {
              ledger.checkMembers(life, snapshot.index, snapshot.confState);
              log.snapshotSaver.save(snapshot, done);
            },
            release: (index) => log.snapshotSaver.release(index),
          },
          transport: network.transport(log.id, clock),
          secrets: instantSecrets(),
          onFatal,
        };
        this.services = new MemberServices(parts, SERVICES);
        this.services.start();
      },
    );
  }

  /** Checks after every applied batch that the member has the revision of the agreed log. */
  #withRevisionCheck(life: string, raft: Raft): Raft {
    return {
      ...raft,
      applied: (index) => {
        raft.applied(index);
        const store = this.member?.store;
        if (store === undefined) return;
        const { appliedIndex, currentRevision } = store;
        const agreed = this.#world.revisions[appliedIndex] ?? currentRevision;
        if (agreed === currentRevision) return;
        throw new Violation(`after entry ${appliedIndex}, ${life} has revision ${currentRevision}, not ${agreed}`);
      },
    };
  }

  /** The member cannot continue. */
  #onFatal(life: string, error: Error): void {
    const isRemoval = error.message.includes('permanently removed');
    if (isRemoval) this.isRetired = true;
    else if (!(error instanceof DiskError)) this.#world.fail(withLife(life, error));
    // Only the current call may still finish.
    this.#clock?.kill();
    this.#isEnding = true;
    this.#world.scheduler.after(0, () => {
      this.#isEnding = false;
      this.#end();
      // After a failed sync, any part of its bytes may be on the disk.
      this.disk.crash({
        keepSector: () => this.#random.below(2) === 0,
        keepSize: () => true,
        keepNames: (count) => count,
      });
    });
  }

  /** Crashes the machine. `choice` decides which unsynced bytes survive. */
  crash(choice: CrashChoice): void {
    if (!this.isUp) return;
    this.#end();
    this.disk.crash(choice);
  }

  #end(): void {
    this.#clock?.kill();
    this.services = undefined;
    this.#backend?.crash(this.#random);
    this.#backend = undefined;
    this.onDown();
  }

  /** The hash of all keys up to a revision, or of all revisions for 0. Undefined while the machine is down. */
  hash(revision: number): string | undefined {
    const store = this.member?.store;
    if (store === undefined) return undefined;
    const work = store.hashKV(revision);
    while (!work.step(10_000));
    return `${work.revision}:${work.hash}`;
  }
}

/** Flips one bit in the first read. */
function flippingReads(disk: SimulatedDisk, random: Random): Disk {
  let isFlipped = false;
  return wrapFiles(disk, (file) => ({
    read: (into, position) => {
      const length = file.read(into, position);
      if (!isFlipped && length > 0) {
        isFlipped = true;
        // Only in the records, not in the zeros of the preallocated end of the file.
        const used = into.subarray(0, length).findLastIndex((byte) => byte !== 0) + 1;
        if (used > 0) into[random.below(used)]! ^= 1 << random.below(8);
      }
      return length;
    },
  }));
}

function fillable(disk: SimulatedDisk, isFull: () => boolean): Disk {
  return wrapFiles(disk, (file) => ({
    write: (bytes, position) => {
      if (isFull()) throw new DiskError('write', file.path, 'ENOSPC');
      file.write(bytes, position);
    },
  }));
}

function wrapFiles(disk: SimulatedDisk, change: (file: DiskFile) => Partial<DiskFile>): Disk {
  return {
    open: (path, mode) => {
      const file = disk.open(path, mode);
      return {
        path,
        write: (bytes, position) => file.write(bytes, position),
        read: (into, position) => file.read(into, position),
        datasync: () => file.datasync(),
        sync: () => file.sync(),
        truncate: (size) => file.truncate(size),
        preallocate: (size) => file.preallocate(size),
        sizeBytes: () => file.sizeBytes(),
        close: () => file.close(),
        ...change(file),
      };
    },
    list: (directory) => disk.list(directory),
    makeDirectory: (directory) => disk.makeDirectory(directory),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncDirectory: (directory) => disk.syncDirectory(directory),
    stat: (path) => disk.stat(path),
    freeBytes: () => disk.freeBytes(),
    lock: (directory) => disk.lock(directory),
  };
}

function withLife(life: string, error: unknown): Error {
  const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return new Violation(`${life}: ${text}`, { cause: error });
}
