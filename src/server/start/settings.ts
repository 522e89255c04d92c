/** Turns the configuration into the settings of the member and its API. */
import { readFileSync } from 'node:fs';
import { MESSAGE_OVERHEAD_BYTES } from '../../common/api/index.ts';
import { jwtTokensFrom } from '../auth/jwt-tokens.ts';
import { DEFAULT_STORE_OPTIONS } from '../mvcc/index.ts';
import { DEFAULT_LIMITS } from '../../common/wire/http2/limits.ts';
import type { MemberConfig } from '../config/member-config.ts';
import { DEFAULT_BACKLOG_BYTES } from '../member/backend-committer.ts';
import { periodicSchedule, revisionSchedule, type CompactionSchedule } from '../member/compaction.ts';
import { DEFAULT_HELD_LOG_BYTES, DEFAULT_SNAPSHOT_RELEASE_DELAY_MS } from '../member/log-compactor.ts';
import type { MemberSettings } from '../member/parts.ts';
import type { ServiceOptions } from './services.ts';

export function memberSettings(config: MemberConfig): MemberSettings {
  return {
    heartbeatMs: config.heartbeatMs,
    electionMs: config.electionMs,
    snapshotCount: config.snapshotCount,
    snapshotCatchupEntries: config.snapshotCatchupEntries,
    snapshotReleaseDelayMs: DEFAULT_SNAPSHOT_RELEASE_DELAY_MS,
    heldLogBytes: DEFAULT_HELD_LOG_BYTES,
    backendBatchIntervalMs: config.backendBatchIntervalMs,
    backendBatchOperations: config.backendBatchOperations,
    backendBacklogBytes: DEFAULT_BACKLOG_BYTES,
    maxTxnOperations: config.maxTxnOperations,
    maxRequestBytes: config.maxRequestBytes,
    maxLearners: config.maxLearners,
    strictReconfigCheck: config.strictReconfigCheck,
    warningApplyMs: config.warningApplyMs,
    progressNotifyIntervalMs: config.progressNotifyIntervalMs,
    compactionBatchRevisions: config.compactionBatchRevisions,
    compactionSleepMs: config.compactionSleepMs,
    leaseCheckpoints: config.features.leaseCheckpoints,
    initialElectionTickAdvance: config.initialElectionTickAdvance,
    auth: {
      tokenTtlMs: config.authTokenTtlS * 1000,
      jwt: jwtTokensFrom(config.authToken, (path) => readFileSync(path, 'utf8')),
      trustsCommonNames: config.clientCertAuth,
    },
    store: {
      ...DEFAULT_STORE_OPTIONS,
      quotaBytes: config.quotaBytes,
      leases: {
        ...DEFAULT_STORE_OPTIONS.leases,
        // etcd persists lease checkpoints in every 3.6 cluster, regardless of the feature gate.
        persistCheckpoints: true,
        // As in etcd, a lease must last longer than the election of a new leader.
        minTtlS: Math.ceil((1.5 * config.electionMs) / 1000),
      },
    },
  };
}

export function serviceOptions(config: MemberConfig): ServiceOptions {
  const maxMessageBytes = config.maxRequestBytes + MESSAGE_OVERHEAD_BYTES;
  return {
    limits: {
      maxMessageBytes,
      assemblyBudgetBytes: Math.max(DEFAULT_LIMITS.assemblyBudgetBytes, 2 * maxMessageBytes),
      maxConcurrentStreams: config.maxConcurrentStreams,
    },
    keepaliveMinTimeMs: config.keepaliveMinTimeMs,
    keepaliveIntervalMs: config.keepaliveIntervalMs,
    keepaliveTimeoutMs: config.keepaliveTimeoutMs,
    compactionSchedule: compactionSchedule(config),
    corruptCheckMs: config.corruptCheckMs,
    warningUnaryMs: config.warningUnaryMs,
    extensiveMetrics: config.extensiveMetrics,
  };
}

function compactionSchedule({ autoCompaction }: MemberConfig): CompactionSchedule | undefined {
  if (autoCompaction === undefined) return undefined;
  return autoCompaction.mode === 'periodic'
    ? periodicSchedule(autoCompaction.retentionMs)
    : revisionSchedule(autoCompaction.revisions);
}
