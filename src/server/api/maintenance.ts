/** etcdserverpb.Maintenance: status, alarms, hashes, defragmentation and leadership transfer. */
import {
  AlarmAction,
  AlarmType,
  ApiError,
  apiError,
  DowngradeAction,
  GrpcCode,
  METHODS,
  type Message,
} from '../../common/api/index.ts';
import type { BackendBackup, BackupBlock } from '../../common/base/backend.ts';
import { DEFAULT_QUOTA_BYTES } from '../mvcc/index.ts';
import { NOBODY } from '../raft/index.ts';
import type { StreamCall } from '../../common/wire/grpc/call.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import { codecs } from '../../common/wire/messages/index.ts';
import type { Member } from '../member/member.ts';
import { catchApiErrors } from '../member/forwarding.ts';
import { requestTimeoutMs } from '../member/parts.ts';
import { DOWNGRADED_VERSION, ETCD_VERSION, minorVersion } from '../config/version.ts';
import { alarmText } from '../mvcc/alarms.ts';
import { MonitoredStream, type LeaderMonitor } from './leader-monitor.ts';
import { awaitLogin, checkCall, respond, failCall, serveUnary, whenApplied } from './serving.ts';

const TRANSFER_POLL_MS = 10;

export function registerMaintenance(server: GrpcServer, member: Member, monitor: LeaderMonitor): void {
  const { clock, metrics, backend, log } = member.parts;
  const { access } = member;

  serveUnary(
    server,
    member,
    METHODS.status,
    (_request, call) => {
      access.checkUser(call);
      respond(call, member, 'StatusResponse', member.store.currentRevision, status(member));
    },
    () => true,
  );

  serveUnary(server, member, METHODS.alarm, ({ action }, call) => {
    if (action === AlarmAction.GET) access.checkUser(call);
    else access.checkRoot(call);
    const reply = (response: unknown): void => {
      const { alarms } = response as Message<'AlarmResponse'>;
      respond(call, member, 'AlarmResponse', member.store.currentRevision, { alarms });
    };
    member.propose('alarm', call.request, whenApplied(call, reply));
  });

  serveUnary(server, member, METHODS.hashKV, ({ revision }, call) => {
    access.checkRoot(call);
    const work = member.store.hashKV(revision);
    // Clients compare the hashes of members by this revision. Writes can come in before the hash is finished.
    const { currentRevision } = member.store;
    const startedMs = clock.nowMs();
    member.hashing.finishHashKV(work, (error) => {
      if (error !== undefined) {
        failCall(call, error);
        return;
      }
      metrics.hashRevSeconds.observe((clock.nowMs() - startedMs) / 1000);
      respond(call, member, 'HashKVResponse', currentRevision, {
        hash: work.hash,
        compactRevision: work.compactRevision,
        hashRevision: work.revision,
      });
    });
  });

  serveUnary(server, member, METHODS.hash, (_request, call) => {
    access.checkRoot(call);
    member.commitBackend();
    const startedMs = clock.nowMs();
    member.hashing.hashBackend(backend, (hash) => {
      metrics.hashSeconds.observe((clock.nowMs() - startedMs) / 1000);
      respond(call, member, 'HashResponse', member.store.currentRevision, { hash });
    });
  });

  serveUnary(server, member, METHODS.defragment, (_request, call) => {
    access.checkRoot(call);
    metrics.defragInFlight.value = 1;
    const startedMs = clock.nowMs();
    member.commitBackend();
    backend.defragment((outcome) => {
      metrics.defragInFlight.value = 0;
      if (outcome.error !== undefined) {
        call.fail(GrpcCode.UNKNOWN, outcome.error.message);
        return;
      }
      metrics.backendDefragSeconds.observe((clock.nowMs() - startedMs) / 1000);
      member.parts.log.info('finished defragmentation', {
        'size-before-bytes': outcome.sizeBeforeBytes,
        'size-after-bytes': outcome.sizeAfterBytes,
        'pause-ms': outcome.pauseMs,
      });
      call.respond(codecs.DefragmentResponse.encode({}));
    });
  });

  let backups = 0;
  server.stream(METHODS.snapshot.path, (call) => {
    let backup: BackendBackup | undefined;
    const stream = new MonitoredStream(call, monitor, () => {
      if (backup === undefined) return;
      backup.close();
      backups--;
    });
    awaitLogin(member, call);
    call.onMessage((bytes) => {
      if (stream.isEnded || backup !== undefined) return;
      try {
        codecs.SnapshotRequest.decode(bytes);
        checkCall(member, call, true);
        access.checkRoot(call);
        if (backups === MAX_BACKUPS) throw apiError('tooManyRequests');
        const startedMs = clock.nowMs();
        member.commitBackend();
        backup = backend.backup();
        backups++;
        log.info('sending database snapshot to client');
        sendBackup(call, backup, member.parts.membership.version, (error) => {
          metrics.backendSnapshotSeconds.observe((clock.nowMs() - startedMs) / 1000);
          if (error !== undefined) {
            log.warn('failed to send the database snapshot to a client', { error: error.message });
            stream.fail(new ApiError('other', GrpcCode.INTERNAL, error.message));
            return;
          }
          log.info('successfully sent database snapshot to client');
          stream.end();
          call.end();
        });
      } catch (error) {
        stream.fail(error);
      }
    });
  });

  serveUnary(server, member, METHODS.moveLeader, ({ targetId }, call) => {
    access.checkRoot(call);
    if (!member.isLeader) throw apiError('notLeader');
    const target = member.parts.membership.get(targetId);
    if (target === undefined || target.isLearner) throw apiError('badLeaderTransferee');
    const reply = (): void => call.respond(codecs.MoveLeaderResponse.encode({}));
    if (targetId === member.parts.id) {
      reply();
      return;
    }
    if (!member.transferLeadership(targetId)) throw apiError('badLeaderTransferee');
    const untilMs = Math.min(call.deadlineMs ?? Infinity, clock.nowMs() + requestTimeoutMs(member.parts.settings));
    const poll = (): void => {
      if (member.leader === targetId) reply();
      else if (clock.nowMs() >= untilMs) failCall(call, apiError('timeoutLeaderTransfer'));
      else clock.after(TRANSFER_POLL_MS, poll);
    };
    poll();
  });

  serveUnary(server, member, METHODS.downgrade, ({ action, version }, call) => {
    access.checkRoot(call);
    if (!Object.values<number>(DowngradeAction).includes(action)) throw apiError('unknownMethod');
    const isCancel = action === DowngradeAction.CANCEL;
    if (!isCancel && !VERSION_FORMAT.test(version)) throw apiError('wrongDowngradeVersionFormat');
    const fail = (error: ApiError): void => failCall(call, error);
    const decide = catchApiErrors(fail, () => {
      const current = member.parts.membership.version;
      const isEnabled = current === DOWNGRADED_VERSION;
      if (!isCancel) {
        if (minorVersion(version) !== versionBelow(current)) throw apiError('invalidDowngradeTargetVersion');
        if (isEnabled) throw apiError('downgradeInProgress');
      }
      const reply = (): void =>
        respond(call, member, 'DowngradeResponse', member.store.currentRevision, { version: minorVersion(current) });
      if (action === DowngradeAction.VALIDATE || (isCancel && !isEnabled)) {
        reply();
        return;
      }
      const request = { enabled: !isCancel, ver: isCancel ? '' : DOWNGRADED_VERSION };
      member.propose('downgradeInfoSet', codecs.DowngradeInfoSetRequest.encode(request), {
        applied: reply,
        failed: fail,
      });
    });
    member.linearize((error) => (error === undefined ? decide() : fail(error)));
  });
}

/** A semantic version with an optional patch number. */
const VERSION_FORMAT = /^\d+\.\d+(\.\d+([-+].*)?)?$/;

/** The only version that a cluster can be downgraded to. */
function versionBelow(version: string): string {
  const [major, minor] = version.split('.');
  return `${major}.${Number(minor) - 1}`;
}

/** Each backup has a thread and keeps old pages of the database alive. Assumed: more than one backup at a time is a mistake or an attack. */
const MAX_BACKUPS = 4;

/** Bytes per Snapshot response, as in etcd. Clients may rely on small messages. */
const BACKUP_MESSAGE_BYTES = 32 * 1024;

/** Sends the blocks as fast as the client reads them. */
function sendBackup(
  call: StreamCall,
  backup: BackendBackup,
  version: string,
  done: (error: Error | undefined) => void,
): void {
  let block: BackupBlock | undefined;
  let at = 0;
  const send = (): void => {
    while (block !== undefined && at < block.bytes.length) {
      const blob = block.bytes.subarray(at, at + BACKUP_MESSAGE_BYTES);
      at += blob.length;
      const remainingBytes = block.remainingBytes + block.bytes.length - at;
      if (!call.send(codecs.SnapshotResponse.encode({ remainingBytes, blob, version }))) return;
    }
    block = undefined;
    backup.next((error, next) => {
      block = next;
      at = 0;
      if (next === undefined) done(error);
      else send();
    });
  };
  call.onDrain(send);
  send();
}

function status(member: Member): Omit<Message<'StatusResponse'>, 'header'> {
  const { backend, membership } = member.parts;
  const { quotaBytes, alarms } = member.store;
  const raised = alarms.list(AlarmType.NONE);
  const errors = raised.map(alarmText);
  const isDowngraded = membership.version === DOWNGRADED_VERSION;
  return {
    version: ETCD_VERSION,
    dbSize: backend.sizeBytes,
    leader: member.leader,
    raftIndex: member.committedIndex,
    raftTerm: member.term,
    raftAppliedIndex: member.appliedIndex,
    errors: member.leader === NOBODY ? ['etcdserver: no leader', ...errors] : errors,
    dbSizeInUse: backend.sizeInUseBytes,
    isLearner: member.isLearner,
    storageVersion: membership.version,
    dbSizeQuota: Number.isFinite(quotaBytes) ? quotaBytes : DEFAULT_QUOTA_BYTES,
    downgradeInfo: isDowngraded
      ? { enabled: true, targetVersion: DOWNGRADED_VERSION }
      : { enabled: false, targetVersion: '' },
  };
}
