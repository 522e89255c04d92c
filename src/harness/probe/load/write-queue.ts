/**
 * The queue of writes for a member's WAL. One fsync covers all writes that are due (group commit). A client sends its next write after it
 * gets a response, and etcd sends no responses during a backend commit, because applying needs the same lock.
 *
 * Source: etcd 3.6, server/etcdserver/raft.go and server/storage/backend/batch_tx.go.
 */
import { COMMITTING, MAX_GROUP_COMMIT_BYTES, type Schedule, UNCOMMITTED_BYTES } from './load.ts';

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
}

export function writeQueue({ chains, cycleMs, backend }: Schedule): WriteQueue {
  let started = 0;
  /** The remaining writes of each chain, by state: being synced, awaiting a response, or responded to. */
  const justTaken: (readonly number[])[] = [];
  const unanswered: (readonly number[])[] = [];
  const answered: (readonly number[])[] = [];
  let answerMs = 0;
  let takenBytes = 0;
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
        const bytes = answered.pop() ?? chains[started++ % chains.length]!.bytes;
        takenBytes += bytes[0]!;
        if (bytes.length > 1) justTaken.push(bytes.slice(1));
      }
      return takenBytes;
    },
    synced(nowMs) {
      // Earlier writes were answered during this sync.
      if (!isCommitting()) answer();
      for (const rest of justTaken.splice(0)) unanswered.push(rest);
      answerMs = nowMs + TURNAROUND_MS;
      if (backend) Atomics.add(backend, UNCOMMITTED_BYTES, takenBytes);
    },
  };
}
