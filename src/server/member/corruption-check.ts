/**
 * The corruption check. The leader asks every member for the hash of the same revision, and
 * raises CORRUPT for those that the majority contradicts. Source: etcd server/etcdserver/corrupt.go, PeriodicCheck.
 */
import type { Timer } from '../../common/base/clock.ts';
import { AlarmAction, AlarmType, ApiError, apiError, type Message } from '../../common/api/index.ts';
import type { MemberId } from '../raft/index.ts';
import { codecs } from '../../common/wire/messages/index.ts';
import { UNAWAITED } from './proposals.ts';
import { PEER_OPERATIONS, type LeaderRequests, type PeerOperation } from './forwarding.ts';
import { hexId } from '../peer/membership.ts';
import type { Member } from './member.ts';

/** The hash of all keys at a revision. Two hashes are comparable only if their compact revisions are equal. */
export interface RevisionHash {
  readonly hash: number;
  readonly compactRevision: number;
}

type Answer = RevisionHash & { readonly id: MemberId };

export class CorruptionCheck {
  readonly #member: Member;
  readonly #intervalMs: number;
  readonly #requests: LeaderRequests;
  readonly #hashOperation: PeerOperation<'HashKVRequest', 'HashKVResponse'>;
  #timer: Timer | undefined;

  /** With `intervalMs` 0 there is no periodic check, as in etcd. This member still answers the checks of others. */
  constructor(member: Member, requests: LeaderRequests, intervalMs: number) {
    this.#member = member;
    this.#requests = requests;
    this.#intervalMs = intervalMs;
    this.#hashOperation = requests.register({
      code: PEER_OPERATIONS.hashKV,
      anyMember: true,
      request: 'HashKVRequest',
      response: 'HashKVResponse',
      answer: ({ revision }: Message<'HashKVRequest'>, done) => {
        this.hash(revision, (held) =>
          done(held === undefined ? apiError('timeout') : { header: undefined, ...held, hashRevision: revision }),
        );
      },
    });
  }

  onLeadership(isLeader: boolean): void {
    if (!isLeader) this.stop();
    else if (this.#intervalMs > 0) this.#timer ??= this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Runs one check. `done` gets the corrupt members. */
  check(done: (corrupt: readonly MemberId[]) => void): void {
    const { id, membership, settings } = this.#member.parts;
    const revision = this.#member.store.currentRevision;
    const others = membership.list().filter((member) => member.id !== id);
    const answers: Answer[] = [];
    let open = 1 + others.length;
    const arrived = (answer: Answer | undefined): void => {
      if (answer !== undefined) answers.push(answer);
      if (--open > 0) return;
      const corrupt = contradicted(answers);
      for (const member of corrupt) this.#raise(member, revision);
      done(corrupt);
    };
    this.hash(revision, (own) => arrived(own && { id, ...own }));
    for (const other of others) {
      this.#requests.askMember(other.id, this.#hashOperation, { revision }, settings.electionMs, (response) =>
        arrived(
          response instanceof ApiError
            ? undefined
            : { id: other.id, hash: response.hash, compactRevision: response.compactRevision },
        ),
      );
    }
  }

  /** `done` gets undefined if this member does not hold the revision: it is compacted, or not applied yet. */
  hash(revision: number, done: (held: RevisionHash | undefined) => void): void {
    const failed = (error: unknown): void => {
      if (!(error instanceof ApiError)) throw error;
      done(undefined);
    };
    try {
      const work = this.#member.store.hashKV(revision);
      this.#member.hashing.finishHashKV(work, (error) => {
        if (error === undefined) done({ hash: work.hash, compactRevision: work.compactRevision });
        else failed(error);
      });
    } catch (error) {
      failed(error);
    }
  }

  #raise(memberId: MemberId, revision: number): void {
    this.#member.parts.log.error('found hash mismatch', { 'corrupted-member-id': hexId(memberId), revision });
    const request = codecs.AlarmRequest.encode({ action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.CORRUPT });
    // If this request is lost, the next check raises the alarm again.
    this.#member.propose('alarm', request, UNAWAITED);
  }

  #schedule(): Timer {
    return this.#member.parts.clock.after(this.#intervalMs, () => {
      this.check(() => {
        if (this.#timer !== undefined) this.#timer = this.#schedule();
      });
    });
  }
}

/**
 * The members whose hash differs from the majority's. Only hashes after the same compaction are compared. Without a majority
 * nobody knows which member is corrupt, and the alarm names member 0.
 */
export function contradicted(answers: readonly Answer[]): MemberId[] {
  const compacted = Math.max(...answers.map((answer) => answer.compactRevision));
  const comparable = answers.filter((answer) => answer.compactRevision === compacted);
  const hashes = new Set(comparable.map((answer) => answer.hash));
  if (hashes.size <= 1) return [];
  for (const hash of hashes) {
    const agreeing = comparable.filter((answer) => answer.hash === hash);
    if (agreeing.length > comparable.length / 2) {
      return comparable.filter((answer) => answer.hash !== hash).map((answer) => answer.id);
    }
  }
  return [0n];
}
