/**
 * Opens the write-ahead log and restores the state of Raft from it, whatever a crash has left on the disk. Real members and
 * the simulator use the same code.
 */
import type { Backend } from '../../common/base/backend.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Disk } from '../../common/base/disk.ts';
import { OperationError } from '../../common/base/errors.ts';
import type { Random } from '../../common/base/random.ts';
import type { DiskModel } from '../../common/disk-models/index.ts';
import type { Logger } from '../../common/platform/log.ts';
import {
  CONF_REMOVE,
  confChangeIn,
  ENTRY_CONF_CHANGE,
  type ConfState,
  type Entry,
  type MemberId,
  type RestoredState,
  type SnapshotMetadata,
} from '../raft/index.ts';
import type { MemberConfig } from '../config/member-config.ts';
import { SnapshotFiles, saveSnapshotFile } from '../disk/snapshot-files.ts';
import {
  createLog,
  hasLog,
  recoverLog,
  workerHost,
  WriteAheadLog,
  type LogHost,
  type RecoveredLog,
  type SaveInfo,
} from '../disk/wal/index.ts';
import type { LogWriter, SnapshotSaver } from '../member/parts.ts';
import { type MemberMetrics, snapshotTimer } from '../metrics/member-metrics.ts';
import { hexId, Membership } from '../peer/membership.ts';
import { confChangeEntry, type FirstStart } from './first-start.ts';

/** The snapshot files. The log has its own records of the snapshots. */
export interface SnapshotStore {
  /** All readable snapshots, the newest first. */
  list(): SnapshotMetadata[];
  /** The file is durable when this returns. */
  save(snapshot: SnapshotMetadata): void;
  /** Like `save`, but does not block this thread. The file is durable when `done` is called without an error. */
  readonly saveInBackground?: (snapshot: SnapshotMetadata, done: (error: Error | undefined) => void) => void;
}

export interface OpenLogOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly backend: Backend;
  readonly snapshots: SnapshotStore;
  readonly metrics: MemberMetrics;
  /** Called only if there is no log yet. */
  readonly firstStart: () => FirstStart;
  /** Remove all other members from the cluster. */
  readonly forceNewCluster: boolean;
  readonly segmentBytes?: number;
  readonly maxSegments?: number;
  readonly openHost: () => LogHost;
  /** The log can no longer be written, so the member must stop. */
  readonly onFatal: (error: Error) => void;
}

export interface OpenedLog {
  readonly id: MemberId;
  readonly clusterId: bigint;
  readonly isNew: boolean;
  readonly restored: RestoredState;
  readonly writer: LogWriter;
  readonly snapshotSaver: SnapshotSaver;
  /** The copy of a log file whose end was damaged by a crash and then repaired. */
  readonly tornSegment: string | undefined;
  close(done: () => void): void;
}

interface MemberLogOptions {
  readonly config: MemberConfig;
  readonly walDirectory: string;
  readonly snapDirectory: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly backend: Backend;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: MemberMetrics;
  /** The disk model that throttles the write-ahead log. */
  readonly diskModel?: DiskModel | undefined;
  readonly firstStart: FirstStart;
  readonly onFatal: (error: Error) => void;
}

/** The main thread syncs a single small write itself if that takes less than this share of a heartbeat. */
const INLINE_SYNC_SHARE = 0.01;

/** Opens the log of a real member, with a thread that writes it. */
export async function openMemberLog(options: MemberLogOptions): Promise<OpenedLog> {
  const { config, walDirectory, snapDirectory, disk, clock, random, log, metrics, diskModel, firstStart } = options;
  const meter = snapshotTimer(metrics, clock);
  const files = new SnapshotFiles(disk, snapDirectory, config.maxSnapshots, meter);
  const snapshots: SnapshotStore = {
    list: () => files.list(),
    save: (snapshot) => files.save(snapshot),
    saveInBackground: (snapshot, done) => {
      saveSnapshotFile(snapDirectory, snapshot, meter)
        .then(() => files.removeOld())
        .then(() => done(undefined), done);
    },
  };
  const opened = await whenOpened({
    disk,
    directory: walDirectory,
    backend: options.backend,
    snapshots,
    metrics,
    firstStart: () => firstStart,
    forceNewCluster: config.forceNewCluster,
    maxSegments: config.maxWals,
    openHost: () =>
      workerHost({
        directory: walDirectory,
        inlineLimitMs: config.heartbeatMs * INLINE_SYNC_SHARE,
        modelled: diskModel && { model: diskModel, seed: random.below(2 ** 32) },
      }),
    onFatal: options.onFatal,
  });
  for (const { path, reason } of files.damaged) log.warn('renamed a damaged snapshot file', { path, error: reason });
  if (opened.tornSegment !== undefined) {
    log.warn('repaired the end of the write-ahead log', { 'kept-copy': opened.tornSegment });
  }
  return opened;
}

/** `openLog` as a promise. Rejects if the WAL cannot be opened, or has a fatal error during opening. */
export function whenOpened(options: OpenLogOptions): Promise<OpenedLog> {
  return new Promise((resolve, reject) => {
    const onFatal = (error: Error): void => {
      reject(error);
      options.onFatal(error);
    };
    openLog({ ...options, onFatal }, resolve);
  });
}

/** Calls back when everything that Raft starts from is durable. Throws if the log is damaged or belongs to another member. */
export function openLog(options: OpenLogOptions, done: (log: OpenedLog) => void): void {
  const { disk, directory, backend } = options;
  const isNew = !hasLog(disk, directory);
  const first = isNew ? options.firstStart() : undefined;
  const metadata = first && { nodeId: first.id, clusterId: first.clusterId };
  const created = metadata && createLog(disk, directory, metadata, options.segmentBytes);
  // The log can only start at a snapshot whose data the backend has.
  const usable = options.snapshots.list().filter((snapshot) => snapshot.index <= backend.consistentIndex);
  const recovered = created ?? recoverLog(disk, directory, usable, options.segmentBytes);
  const { nodeId: id, clusterId } = recovered.metadata;
  const log = new WriteAheadLog({ host: options.openHost(), recovered, onFatal: options.onFatal, ...sizes(options) });
  const save = meteredSave(log, options.metrics);
  const writer: LogWriter = {
    noteCommit: (hardState) => log.noteCommit(hardState),
    save: (request, saved) => {
      // The file must be durable before the log refers to it.
      if (request.snapshot !== undefined) options.snapshots.save(request.snapshot);
      save(request, saved);
    },
  };
  let isClosed = false;
  const saveSnapshot: SnapshotSaver['save'] = (snapshot, saved) => {
    const request = { snapshot, entries: [], mustSync: true };
    const { saveInBackground } = options.snapshots;
    if (saveInBackground === undefined) {
      writer.save(request, saved);
      return;
    }
    saveInBackground(snapshot, (error) => {
      if (isClosed) return;
      if (error === undefined) save(request, saved);
      else options.onFatal(error);
    });
  };
  const finish = (restored: RestoredState): void =>
    done({
      id,
      clusterId,
      isNew,
      restored,
      writer,
      tornSegment: recovered.tornSegment,
      snapshotSaver: { save: saveSnapshot, release: (index) => log.release(index) },
      close: (closed) => {
        isClosed = true;
        log.close(closed);
      },
    });

  const isEmpty = recovered.snapshot.index === 0 && recovered.entries.length === 0 && backend.consistentIndex === 0;
  if (isEmpty) {
    // The log is new, or the member crashed before it wrote the first entries.
    writeFirst(recovered, writer, first ?? options.firstStart(), backend, finish);
    return;
  }
  if (options.forceNewCluster) {
    const { kept, extra } = forceRemovals(recovered, backend, id);
    const restored = restoredState({ ...recovered, entries: kept }, backend, extra);
    writer.save({ entries: extra, hardState: restored.hardState, mustSync: true }, () => finish(restored));
    return;
  }
  const restored = restoredState(recovered, backend);
  const { snapshot, hardState } = restored;
  const isSnapshotMissing = snapshot.index > recovered.snapshot.index + recovered.entries.length;
  if (isSnapshotMissing) writer.save({ snapshot, hardState, entries: [], mustSync: true }, () => finish(restored));
  else finish(restored);
}

function writeFirst(
  recovered: RecoveredLog,
  writer: LogWriter,
  start: FirstStart,
  backend: Backend,
  finish: (restored: RestoredState) => void,
): void {
  if (recovered.metadata.nodeId !== start.id || recovered.metadata.clusterId !== start.clusterId) {
    throw new OperationError(
      `the log belongs to member ${hexId(recovered.metadata.nodeId)} of cluster ${hexId(recovered.metadata.clusterId)}, ` +
        'which --initial-cluster does not describe; use the original flags or an empty data directory',
    );
  }
  const { entries, hardState } = start;
  if (hardState === undefined) {
    finish(restoredState(recovered, backend));
    return;
  }
  writer.save({ entries, hardState, mustSync: true }, () =>
    finish(restoredState({ ...recovered, entries: [...entries], hardState }, backend)),
  );
}

function sizes(options: OpenLogOptions): { segmentBytes?: number; maxSegments?: number } {
  const { segmentBytes, maxSegments } = options;
  return {
    ...(segmentBytes === undefined ? {} : { segmentBytes }),
    ...(maxSegments === undefined ? {} : { maxSegments }),
  };
}

/** `log.save` with metrics. */
function meteredSave(log: WriteAheadLog, metrics: MemberMetrics): LogWriter['save'] {
  let counted: SaveInfo | undefined;
  return (request, saved) =>
    log.save(request, (info) => {
      // Saves that were batched into one WAL write receive the same `info`. Record its metrics only once.
      if (info !== counted) {
        counted = info;
        for (const ms of info.syncMs) metrics.walFsyncSeconds.observe(ms / 1000);
        metrics.walWriteSeconds.observe(info.writeMs / 1000);
        metrics.walWriteBytes.value += info.bytes;
      }
      saved();
    });
}

const NO_MEMBERS: ConfState = { voters: [], learners: [] };

/** The state that Raft starts from. `extra` entries are added to the log as committed. */
function restoredState(recovered: RecoveredLog, backend: Backend, extra: readonly Entry[] = []): RestoredState {
  const confState = Membership.from(backend).confState();
  const applied = backend.consistentIndex;
  const snapshot = snapshotOf(recovered, confState);
  const entries = [...recovered.entries, ...extra];
  const lastIndex = snapshot.index + entries.length;
  const { term, vote, commit } = recovered.hardState;
  if (applied > lastIndex) {
    // The member crashed after it stored a snapshot from the leader, but before it recorded this in the log.
    const taken = { index: applied, term: backend.consistentTerm, confState };
    const hardState = { term: Math.max(term, taken.term), vote, commit: applied };
    return { hardState, confState, snapshot: taken, entries: [], applied };
  }
  const isUnapplied = applied < snapshot.index;
  if (isUnapplied) {
    throw new OperationError(
      `the database ends at entry ${applied}, but the log begins after entry ${snapshot.index}; restore the member from a ` +
        'backup, or remove it from the cluster and add it again with an empty data directory',
    );
  }
  const lastExtra = extra.length > 0 ? lastIndex : 0;
  return {
    hardState: { term, vote, commit: Math.max(commit, applied, lastExtra) },
    confState: applied === 0 ? NO_MEMBERS : confState,
    snapshot,
    entries,
    applied,
  };
}

/**
 * For --force-new-cluster. `kept` is the committed part of the log. `extra` has new entries that remove all other
 * members, without the agreement of a quorum.
 */
function forceRemovals(recovered: RecoveredLog, backend: Backend, own: MemberId): { kept: Entry[]; extra: Entry[] } {
  const { hardState, snapshot } = recovered;
  const commit = Math.max(hardState.commit, backend.consistentIndex);
  const kept = recovered.entries.filter((entry) => entry.index <= commit);
  const term = Math.max(hardState.term, 1);
  const stored = Membership.from(backend)
    .list()
    .map(({ id }) => id);
  // After a crash, the backend can lack the latest membership changes. Removing a member that is absent has no effect.
  const unapplied = kept
    .filter(({ type, index }) => type === ENTRY_CONF_CHANGE && index > backend.consistentIndex)
    .map(({ data }) => confChangeIn(data).member);
  const extra = [...new Set([...stored, ...unapplied])]
    .filter((id) => id !== own)
    .map((id, i) => confChangeEntry(term, snapshot.index + kept.length + 1 + i, CONF_REMOVE, id, ''));
  return { kept, extra };
}

function snapshotOf(recovered: RecoveredLog, current: ConfState): SnapshotMetadata {
  const { index, term } = recovered.snapshot;
  return { index, term, confState: recovered.snapshot.confState ?? (index === 0 ? NO_MEMBERS : current) };
}
