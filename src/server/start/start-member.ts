/** Starts a member. `open` shows all steps in order. Stopping the member undoes them in reverse. */
import { join } from 'node:path';
import type { Backend, DefragmentOutcome } from '../../common/base/backend.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Disk } from '../../common/base/disk.ts';
import { OperationError } from '../../common/base/errors.ts';
import type { Random } from '../../common/base/random.ts';
import type { DiskModel } from '../../common/disk-models/index.ts';
import type { Logger } from '../../common/platform/log.ts';
import { lockDirectory } from '../../common/platform/pid-lock.ts';
import { ConnectionLimit } from '../../common/wire/transport/connection-limit.ts';
import { RAFT_DEFAULTS, RaftNode, type MemberId } from '../raft/index.ts';
import type { HttpRoute } from '../api/http/client-port.ts';
import { peerPortListener, type PeerPortOptions } from '../api/http/peer-port.ts';
import type { NetworkFaults } from '../config/experiments.ts';
import { configLogFields, type MemberConfig } from '../config/member-config.ts';
import { openImport } from '../disk/backend/import-database.ts';
import { openLmdbBackend } from '../disk/backend/lmdb-backend.ts';
import { hasLog } from '../disk/wal/index.ts';
import { PasswordThread } from '../auth/secrets.ts';
import { DiskPacedRaft } from '../member/disk-paced-raft.ts';
import { exportFeatures, memberMetrics } from '../metrics/member-metrics.ts';
import { exportProcessMetrics, maxOpenFiles } from '../metrics/process-metrics.ts';
import { assertPortsFree } from '../peer/http-port.ts';
import { hexId, Membership, MemberRemovedError } from '../peer/membership.ts';
import { TcpTransport } from '../peer/tcp-transport.ts';
import { type EtcdDatabaseOptions, takeOverEtcdDatabase } from './etcd-database.ts';
import { initialMembers, planFirstStart } from './first-start.ts';
import { compareWithPeers } from './initial-check.ts';
import { openMemberLog, type OpenedLog } from './open-log.ts';
import { openPorts } from './ports.ts';
import { MemberServices } from './services.ts';
import { memberSettings, serviceOptions } from './settings.ts';
import { ClosingSteps } from './stop.ts';
import { peerClientTls, withAutoTls } from './tls.ts';

export interface StartOptions {
  readonly config: MemberConfig;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly ownVersion: string;
  readonly onConverted?: EtcdDatabaseOptions['onConverted'];
  readonly networkFaults: NetworkFaults;
  /** The disk model that throttles the write-ahead log. With a model, Raft blocks on the disk, as in etcd. */
  readonly diskModel?: DiskModel | undefined;
  /** The member cannot continue, so the process must exit with an error. */
  readonly onFatal: (error: Error) => void;
  /** Creates additional HTTP handlers for the client port, such as the JSON gateway. */
  readonly routes: (services: MemberServices) => readonly HttpRoute[];
}

export interface StartedMember {
  /** Resolves when the member can serve clients. */
  readonly ready: Promise<void>;
  stop(): Promise<void>;
  /** The name of the shutdown step in progress, if any. */
  readonly closingStep: string | undefined;
}

/**
 * Size limit for the committed entries in one Ready. Below Raft's default, because applying them blocks the event loop.
 */
const COMMITTED_BYTES_PER_READY = 512 * 1024;

export async function startMember(options: StartOptions): Promise<StartedMember> {
  const closing = new ClosingSteps();
  try {
    return await open(options, closing);
  } catch (error) {
    await closing.close();
    throw error;
  }
}

/** Opens the member's components in order, and registers their shutdown actions in `closing`. */
async function open(options: StartOptions, closing: ClosingSteps): Promise<StartedMember> {
  const { disk, clock, random, log, diskModel, ownVersion } = options;
  const config = await withAutoTls(options.config, clock.wallMs(), log);
  log.info('starting an etcd server', configLogFields(config, ownVersion));
  const settings = memberSettings(config);

  // Check the ports first, so that a port conflict is reported before the first start persists the member ID.
  const { listenClientUrls, listenClientHttpUrls, listenPeerUrls, listenMetricsUrls } = config;
  await assertPortsFree([...listenClientUrls, ...listenClientHttpUrls, ...listenPeerUrls, ...listenMetricsUrls]);

  // The data directory, with the same layout as in etcd.
  const directory = join(config.dataDir, 'member');
  const snapDirectory = join(directory, 'snap');
  const databaseDirectory = join(snapDirectory, 'db');
  const walDirectory = config.walDir ?? join(directory, 'wal');
  disk.makeDirectory(snapDirectory);
  const lock = lockDirectory(disk, directory);
  closing.add('lock of the data directory', () => lock.release());

  // The database and the write-ahead log.
  const metrics = memberMetrics({ hasDiskModel: diskModel !== undefined });
  exportProcessMetrics(metrics.registry);
  exportFeatures(metrics.registry, config.features.gates);
  const isRestart = hasLog(disk, walDirectory);
  const firstMembers =
    config.initialClusterState === 'new'
      ? initialMembers(config.initialCluster, config.initialClusterToken)
      : undefined;
  await takeOverEtcdDatabase({
    disk,
    snapDirectory,
    walDirectory,
    hasLog: isRestart,
    firstMembers,
    openImport,
    log,
    onConverted: options.onConverted,
  });
  disk.makeDirectory(databaseDirectory);
  const backend = openLmdbBackend(databaseDirectory, { nowMs: () => clock.nowMs() });
  closing.add('backend', () => new Promise((resolve) => backend.close(resolve)));
  const peerTls = peerClientTls(config);
  const first = await planFirstStart(config, isRestart, peerTls);
  const opened = await openMemberLog({
    ...options,
    config,
    walDirectory,
    snapDirectory,
    backend,
    metrics,
    firstStart: first.start,
  });
  closing.add('write-ahead log', () => new Promise((resolve) => opened.close(resolve)));
  await bootstrapDefrag(backend, config.bootstrapDefragBytes, log);

  // Raft, and the connections to the other members.
  const membership = Membership.from(backend);
  const raft = new (diskModel === undefined ? RaftNode : DiskPacedRaft)(
    {
      ...RAFT_DEFAULTS,
      id: opened.id,
      electionTicks: Math.max(2, Math.round(config.electionMs / config.heartbeatMs)),
      preVote: config.preVote,
      maxCommittedBytesPerReady: COMMITTED_BYTES_PER_READY,
      random: random.fork(),
    },
    opened.restored,
  );
  // A placeholder, because the peer port opens before the store exists.
  let hashAt: PeerPortOptions['hashAt'] = (_revision, done) => done(undefined);
  const connectionLimits = limitConnections(maxOpenFiles(), log);
  const transport = new TcpTransport({
    clusterId: opened.clusterId,
    id: opened.id,
    listenUrls: config.listenPeerUrls,
    serverTls: config.peerTls,
    clientTls: peerTls,
    faults: options.networkFaults,
    clock,
    random: random.fork(),
    log,
    registry: metrics.registry,
    allowed: config.allowedPeers,
    connectionLimit: connectionLimits.peers,
    isRemoved: (id) => membership.wasRemoved(id),
    onRemoved: () => options.onFatal(new MemberRemovedError()),
    onRequest: peerPortListener({
      clusterId: opened.clusterId,
      membership,
      hashAt: (revision, done) => hashAt(revision, done),
    }),
  });
  closing.add('peer transport', () => new Promise((resolve) => transport.stop(resolve)));
  await transport.listen();

  // The member itself, with the API.
  const secrets = new PasswordThread(config.bcryptCost);
  closing.add('passwords', () => secrets.close());
  const services = new MemberServices(
    {
      id: opened.id,
      clusterId: opened.clusterId,
      name: config.name,
      clientUrls: config.advertiseClientUrls,
      settings,
      clock,
      random,
      log,
      metrics,
      backend,
      membership,
      raft,
      isFirst: isFirstMember(opened, membership, first.peers[0]?.id),
      snapshot: opened.restored.snapshot,
      wal: raft instanceof DiskPacedRaft ? raft.pacedBy(opened.writer) : opened.writer,
      snapshotSaver: opened.snapshotSaver,
      transport,
      secrets,
      onFatal: options.onFatal,
    },
    serviceOptions(config),
  );
  hashAt = (revision, done) => services.hashAt(revision, done);
  closing.add('services', () => {
    services.stop();
    services.member.commitBackend();
  });
  // Connect to the peers explicitly, because a joining member's log does not list the other members yet.
  for (const peer of first.peers) if (peer.id !== opened.id) transport.setPeer(peer.id, peer.peerUrls);
  if (config.features.initialCorruptCheck && isRestart) await compareWithPeers(services, peerTls);
  services.start();

  // The ports for clients.
  const stepsBeforePorts = closing.count;
  const connectionLimit = connectionLimits.clients;
  await openPorts({ config, services, ownVersion, connectionLimit, routes: options.routes(services) }, closing);
  const ready = new Promise<void>((resolve) => services.whenPublished(resolve)).then(() => {
    log.info('ready to serve client requests', { 'local-member-id': hexId(opened.id) });
    for (const url of listenClientUrls) log.info('serving client traffic', { address: `${url.host}:${url.port}` });
  });
  return {
    ready,
    stop: async () => {
      // Close the client ports first, because a leader accepts no writes during a leadership transfer. Everything that
      // was opened before the ports (`stepsBeforePorts`) stays open until the transfer ends.
      await closing.close(stepsBeforePorts);
      await closing.run('leadership transfer', () => transferLeadership(services, clock, settings.electionMs));
      await closing.close();
    },
    get closingStep() {
      return closing.current;
    },
  };
}

/** File descriptors that client connections may not use. Source: etcd server/embed/etcd.go, reservedInternalFDNum. */
const RESERVED_FILES = 150;
/**
 * File descriptors that peer connections may not use. A member opens about 45 files, and up to 30 more for backups and
 * logins.
 */
const OWN_FILES = 100;

/**
 * Limits connections, because running out of file descriptors would stop the member when it opens its next WAL segment.
 */
function limitConnections(maxFiles: number, log: Logger): { clients: ConnectionLimit; peers: ConnectionLimit } {
  if (maxFiles <= RESERVED_FILES) {
    throw new OperationError(
      `this process may open ${maxFiles} files, which is not enough; allow more than ${RESERVED_FILES} with ulimit -n`,
    );
  }
  const open = { count: 0 };
  const leaving = (spareFiles: number, endpoint: 'client' | 'peer'): ConnectionLimit =>
    new ConnectionLimit(maxFiles - spareFiles, open, () => {
      log.warn(
        `refused a connection on the ${endpoint} endpoint, because too many are open; allow more with ulimit -n`,
        {
          'open-connections': open.count,
          'open-files-limit': maxFiles,
        },
      );
    });
  return { clients: leaving(RESERVED_FILES, 'client'), peers: leaving(OWN_FILES, 'peer') };
}

/**
 * Whether this member campaigns immediately: it is the only voter, or has the lowest ID in a new cluster. `lowest`
 * comes from `--initial-cluster`, so all members agree on it.
 */
function isFirstMember(opened: OpenedLog, membership: Membership, lowest: MemberId | undefined): boolean {
  if (opened.restored.applied === 0) return opened.isNew && opened.restored.entries.length > 0 && opened.id === lowest;
  const voters = membership.voters();
  return voters.length === 1 && voters[0]?.id === opened.id;
}

/**
 * For --bootstrap-defrag-threshold-megabytes: defragments the database if at least `thresholdBytes` of the file are free. 0
 * means never.
 */
export async function bootstrapDefrag(
  backend: Pick<Backend, 'sizeBytes' | 'sizeInUseBytes' | 'defragment'>,
  thresholdBytes: number,
  log: Logger,
): Promise<void> {
  if (thresholdBytes === 0) return;
  const { sizeBytes, sizeInUseBytes } = backend;
  if (sizeBytes - sizeInUseBytes < thresholdBytes) {
    log.info('Skipping defragmentation', {
      'current-db-size-bytes': sizeBytes,
      'current-db-size-in-use-bytes': sizeInUseBytes,
      'bootstrap-defrag-threshold-bytes': thresholdBytes,
    });
    return;
  }
  const outcome = await new Promise<DefragmentOutcome>((resolve) => backend.defragment(resolve));
  if (outcome.error !== undefined) throw outcome.error;
  log.info('finished defragmentation', {
    'size-before-bytes': outcome.sizeBeforeBytes,
    'size-after-bytes': outcome.sizeAfterBytes,
  });
}

const TRANSFER_POLL_MS = 10;

/** Transfers leadership before shutdown, so that the other members need not wait for an election timeout. */
async function transferLeadership({ member }: MemberServices, clock: Clock, timeoutMs: number): Promise<void> {
  if (!member.isLeader) return;
  const target = member.leadership.longestConnectedVoter();
  if (target === undefined || !member.transferLeadership(target)) return;
  const untilMs = clock.nowMs() + timeoutMs;
  while (member.isLeader && clock.nowMs() < untilMs) {
    await new Promise<void>((resolve) => clock.after(TRANSFER_POLL_MS, resolve));
  }
}
