/**
 * The queue of writes for a member's WAL. One fsync covers all writes that are due (group commit). A client sends its next write after it
 * gets a response, and etcd sends no responses during a backend commit, because applying needs the same lock.
 *
 * Source: etcd 3.6, server/etcdserver/raft.go and server/storage/backend/batch_tx.go.
 */
import type { WriteChain } from '../../../workload/index.ts';
import { COMMITTING, MAX_GROUP_COMMIT_BYTES, REVOCATIONS, type Schedule, UNCOMMITTED_BYTES } from './load.ts';

/** The time from the end of an fsync to the client's next write. Assumed to cover the apply and a round trip within one zone. */
const TURNAROUND_MS = 0.5;

/** All times are relative to the start of the load. */
export interface WriteQueue {
  /** Returns when the next fsync is due or, during a commit, when to ask again. */
  dueMs(nowMs: number): number;
  /** Takes the writes that are due, and returns their bytes. */
  take(nowMs: number): number;
  /** Marks the writes from the last `take` as durable. */
  synced(nowMs: number): void;
  /** Returns how long the oldest synced revocation has waited for its commit, or 0 if there is none. */
  applyWaitMs(nowMs: number): number;
}

export function writeQueue({ chains, cycleMs, backend }: Schedule): WriteQueue {
  let started = 0;
  /** The remaining writes of each chain, by state: being synced, awaiting a response, or responded to. */
  const justTaken: WriteChain[] = [];
  const unanswered: WriteChain[] = [];
  const answered: WriteChain[] = [];
  let answerMs = 0;
  let takenBytes = 0;
  let takenRevocations = 0;
  const revokedAtMs: number[] = [];
  const nextChainMs = (): number =>
    Math.floor(started / chains.length) * cycleMs + chains[started % chains.length]!.atMs;
  const isCommitting = (): boolean => backend !== undefined && Atomics.load(backend, COMMITTING) === 1;
  const answer = (): void => unanswered.splice(0).forEach((rest) => answered.push(rest));
  return {
    dueMs(nowMs) {
      if (isCommitting()) answerMs = nowMs + TURNAROUND_MS;
      if (nowMs >= answerMs) answer();
      if (answered.length > 0) return nowMs;
      return Math.min(nextChainMs(), unanswered.length > 0 ? answerMs : Infinity);
    },
    take(nowMs) {
      takenBytes = 0;
      while (takenBytes < MAX_GROUP_COMMIT_BYTES && (answered.length > 0 || nextChainMs() <= nowMs)) {
        const chain = answered.pop() ?? chains[started++ % chains.length]!;
        const { bytes } = chain;
        takenBytes += bytes[0]!;
        if (bytes.length > 1) justTaken.push({ ...chain, bytes: bytes.slice(1) });
        else if (chain.endsWithRevocation) takenRevocations += 1;
      }
      return takenBytes;
    },
    synced(nowMs) {
      // Earlier writes were answered during this sync.
      if (!isCommitting()) answer();
      for (const rest of justTaken.splice(0)) unanswered.push(rest);
      answerMs = nowMs + TURNAROUND_MS;
      if (backend === undefined) return;
      Atomics.add(backend, UNCOMMITTED_BYTES, takenBytes);
      for (; takenRevocations > 0; takenRevocations--) {
        revokedAtMs.push(nowMs);
        Atomics.add(backend, REVOCATIONS, 1);
      }
    },
    applyWaitMs(nowMs) {
      if (backend === undefined || revokedAtMs.length === 0) return 0;
      revokedAtMs.splice(0, revokedAtMs.length - Atomics.load(backend, REVOCATIONS));
      return nowMs - (revokedAtMs[0] ?? nowMs);
    },
  };
}
