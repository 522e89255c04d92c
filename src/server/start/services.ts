/**
 * A member with its API and its background work: leases, watches, compactions and checks. It has no ports. `grpc` serves the
 * connections that it is given.
 */
import { DiskError } from '../../common/base/disk.ts';
import { NOBODY } from '../raft/index.ts';
import type { ConnectionLimits } from '../../common/wire/http2/limits.ts';
import { GrpcServer } from '../../common/wire/grpc/server.ts';
import { registerAuth } from '../api/auth.ts';
import { registerCluster } from '../api/cluster.ts';
import { registerLocksAndElections } from '../api/locks-and-elections.ts';
import { LeaderRequests } from '../member/forwarding.ts';
import { registerKv } from '../api/kv.ts';
import { registerHealth } from '../api/health.ts';
import { LeaderMonitor } from '../api/leader-monitor.ts';
import { registerLease } from '../api/lease.ts';
import { registerMaintenance } from '../api/maintenance.ts';
import { registerWatch } from '../api/watch.ts';
import { AlarmRaiser } from '../member/alarm-raiser.ts';
import { AutoCompactor, CompactionDriver, type CompactionSchedule } from '../member/compaction.ts';
import { CorruptionCheck } from '../member/corruption-check.ts';
import { LeaseKeeper } from '../member/lease-keeper.ts';
import { logFailedRequest } from '../peer/http-port.ts';
import { WatchDriver } from '../member/watch-driver.ts';
import { Member } from '../member/member.ts';
import type { MemberParts } from '../member/parts.ts';
import { Publisher } from '../member/publisher.ts';
import { exportStoreMetrics } from '../member/store-metrics.ts';
import { observeCalls } from '../metrics/calls.ts';

export interface ServiceOptions {
  readonly limits: Partial<ConnectionLimits>;
  readonly keepaliveMinTimeMs: number;
  readonly keepaliveIntervalMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly compactionSchedule: CompactionSchedule | undefined;
  /** How often the data of all members is compared. 0 means never. */
  readonly corruptCheckMs: number;
  /** Unary calls that take longer are logged. */
  readonly warningUnaryMs: number;
  /** Whether to record every call in a latency histogram (--metrics=extensive). */
  readonly extensiveMetrics: boolean;
}

export class MemberServices {
  readonly member: Member;
  readonly grpc: GrpcServer;
  readonly #watches: WatchDriver;
  readonly #leases: LeaseKeeper;
  readonly #compaction: CompactionDriver;
  readonly #autoCompactor: AutoCompactor | undefined;
  readonly #corruption: CorruptionCheck;
  readonly #monitor: LeaderMonitor;
  readonly #leaderRequests: LeaderRequests;
  readonly #publisher: Publisher;

  constructor(parts: MemberParts, options: ServiceOptions) {
    const { clock, metrics, settings, log } = parts;
    const { registry } = metrics;
    const member = new Member(parts, {
      onEvents: (events) => this.#watches.onEvents(events),
      onApplied: () => this.#compaction.wake(),
      onLeadership: (isLeader) => {
        if (!isLeader) this.#leases.demote();
        this.#autoCompactor?.onLeadership(isLeader);
        this.#corruption.onLeadership(isLeader);
      },
      onTermStarted: () => this.#leases.promote(),
      onStoreReplaced: () => {
        this.#watches.onStoreReplaced();
        this.#compaction.wake();
      },
      onForward: (request, answer) => leaderRequests.onForward(request, answer),
      onNoSpace: (done) => alarms.raiseAfterApply(done),
    });
    this.member = member;
    this.#watches = new WatchDriver(member);
    this.#leases = new LeaseKeeper(member);
    this.#compaction = new CompactionDriver(member);
    const { compactionSchedule } = options;
    this.#autoCompactor = compactionSchedule && new AutoCompactor(compactionSchedule, member);
    this.#monitor = new LeaderMonitor(clock, settings.electionMs, () => member.leader !== NOBODY);
    this.#publisher = new Publisher(member);
    const alarms = new AlarmRaiser(member);
    const leaderRequests = new LeaderRequests(member);
    this.#leaderRequests = leaderRequests;
    this.#corruption = new CorruptionCheck(member, leaderRequests, options.corruptCheckMs);

    this.grpc = new GrpcServer({
      clock,
      limits: options.limits,
      keepaliveMinTimeMs: options.keepaliveMinTimeMs,
      keepaliveTimeMs: options.keepaliveIntervalMs,
      keepaliveTimeoutMs: options.keepaliveTimeoutMs,
      observer: observeCalls({ clock, log, registry, ...options }),
      onHandlerError: (error, path) => {
        if (error instanceof DiskError) parts.onFatal(error);
        else logFailedRequest(log)(error, path);
      },
    });
    registerKv(this.grpc, { member, compaction: this.#compaction, alarms });
    registerWatch(this.grpc, member, this.#watches, this.#monitor);
    registerLease(this.grpc, { member, keeper: this.#leases, alarms, leaderRequests, monitor: this.#monitor });
    registerCluster(this.grpc, member, leaderRequests);
    registerMaintenance(this.grpc, member, this.#monitor);
    registerAuth(this.grpc, member);
    registerHealth(this.grpc, member, this.#monitor);
    const clientServices = { member, watches: this.#watches, keeper: this.#leases, alarms };
    registerLocksAndElections(this.grpc, clientServices, this.#monitor);
    exportStoreMetrics(registry, member);
    registry.read(
      'etcd_network_client_grpc_sent_bytes_total',
      'The total bytes sent to grpc clients.',
      'counter',
      () => this.grpc.sentBytes,
    );
    registry.read(
      'etcd_network_client_grpc_received_bytes_total',
      'The total bytes received from grpc clients.',
      'counter',
      () => this.grpc.receivedBytes,
    );
    log.debug('services are ready');
  }

  start(): void {
    this.member.start();
    this.#publisher.start();
    this.#compaction.wake();
  }

  /** Compares the data of all members now. `done` gets those with corrupt data. */
  checkCorruption(done: Parameters<CorruptionCheck['check']>[0]): void {
    this.#corruption.check(done);
  }

  /** Hashes the store at a revision. `done` gets undefined if the revision is in the future or compacted. */
  hashAt(...call: Parameters<CorruptionCheck['hash']>): void {
    this.#corruption.hash(...call);
  }

  /** Calls back when the cluster knows the name and the client URLs of this member. It can then serve clients. */
  whenPublished(done: () => void): void {
    this.#publisher.whenPublished(done);
  }

  stop(): void {
    this.#publisher.stop();
    this.#watches.stop();
    this.#leases.stop();
    this.#compaction.stop();
    this.#autoCompactor?.stop();
    this.#corruption.stop();
    this.#monitor.stop();
    this.#leaderRequests.stop();
    this.member.stop();
  }
}
