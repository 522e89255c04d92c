/**
 * Applies committed membership changes to the membership, the backend, raft and the transport, and answers the member that
 * proposed them.
 */
import type { Backend } from '../../common/base/backend.ts';
import { bytesFrom } from '../../common/base/bytes.ts';
import { ApiError } from '../../common/api/index.ts';
import {
  CONF_ADD_LEARNER,
  CONF_ADD_VOTER,
  CONF_REMOVE,
  CONF_UPDATE,
  confChangeIn,
  NO_CHANGE,
  NOBODY,
  type ConfChange,
  type Entry,
  type MemberId,
} from '../raft/index.ts';
import { codecs, type RaftRequestKind } from '../../common/wire/messages/index.ts';
import { memberFromJson, memberToJson, hexId, type Member, MemberRemovedError } from '../peer/membership.ts';
import type { Leadership } from './leadership.ts';
import type { LogCompactor } from './log-compactor.ts';
import type { MemberParts } from './parts.ts';

/** Waits for a membership change. Called once. */
export type ConfChangeWaiter = (error: ApiError | undefined) => void;

export class MembershipChanges {
  readonly #parts: MemberParts;
  readonly #logCompactor: LogCompactor;
  readonly #leadership: Leadership;
  readonly #waiters = new Map<bigint, ConfChangeWaiter>();
  /**
   * The next ConfChange ID. Starts at a random value, so that a change from before a restart never matches a new
   * request.
   */
  #nextId: bigint;

  constructor(parts: MemberParts, logCompactor: LogCompactor, leadership: Leadership) {
    this.#parts = parts;
    this.#logCompactor = logCompactor;
    this.#leadership = leadership;
    this.#nextId = (BigInt(parts.random.uint32()) << 31n) | BigInt(parts.random.uint32() >>> 1);
  }

  /** Returns the id for a change. `waiter` is called when it is applied. */
  register(waiter: ConfChangeWaiter): bigint {
    const id = this.#nextId++;
    this.#waiters.set(id, waiter);
    return id;
  }

  forget(id: bigint): void {
    this.#waiters.delete(id);
  }

  /** `isNew` is false if membership and backend hold the change already. Then only raft needs it. */
  applyConfChange(entry: Entry, isNew: boolean): void {
    const { raft } = this.#parts;
    const change = readMembershipChange(entry.data);
    const error = isNew ? this.#check(change) : undefined;
    const effective: ConfChange = error === undefined ? change : { ...change, member: NOBODY };
    const confState = raft.applyConfChange(effective);
    this.#logCompactor.onConfChange(entry.index, confState);
    const answer = (): void => {
      this.#waiters.get(change.id)?.(error);
      this.#waiters.delete(change.id);
    };
    // An operator may delete this member once its removal is acknowledged. If only one voter remains, delay the
    // response until that voter no longer needs this member.
    const isNeeded = this.#isOwnRemoval(effective) && isNew && confState.voters.length === 1;
    if (isNew && error === undefined) this.#apply(change, isNeeded ? answer : () => undefined);
    if (!isNeeded) answer();
  }

  /** Applies a request about members that came as a normal entry. False if it is no such request. */
  applyRequest(kind: RaftRequestKind, bytes: Uint8Array): boolean {
    if (kind === 'clusterMemberAttrSet') {
      const { memberId, memberAttributes } = codecs.ClusterMemberAttrSetRequest.decode(bytes);
      const member = this.#parts.membership.get(memberId);
      if (member !== undefined && memberAttributes !== undefined) {
        this.#store({ ...member, name: memberAttributes.name, clientUrls: memberAttributes.clientUrls });
      }
      return true;
    }
    if (kind === 'downgradeInfoSet') {
      const { enabled } = codecs.DowngradeInfoSetRequest.decode(bytes);
      this.#parts.membership.enableDowngrade(this.#parts.backend, enabled);
      return true;
    }
    return kind === 'clusterVersionSet';
  }

  /** Connects the transport to every other member. */
  connectPeers(): void {
    const { membership, transport, id } = this.#parts;
    for (const member of membership.list()) if (member.id !== id) transport.setPeer(member.id, member.peerUrls);
  }

  stop(error: ApiError): void {
    for (const waiter of this.#waiters.values()) waiter(error);
    this.#waiters.clear();
  }

  /** Revalidates a change against the membership at its log index, so that every member reaches the same result. */
  #check(change: ConfChange): ApiError | undefined {
    const { membership, settings } = this.#parts;
    try {
      if (change.type === CONF_REMOVE) membership.checkRemove(change.member);
      else if (change.type === CONF_UPDATE) {
        membership.checkUpdate(change.member, contextOf(change).member.peerUrls);
      } else {
        const { member, isPromote } = contextOf(change);
        if (isPromote) membership.checkPromote(member.id);
        else membership.checkAdd(member, settings.maxLearners);
      }
      return undefined;
    } catch (error) {
      if (error instanceof ApiError) return error;
      throw error;
    }
  }

  #isOwnRemoval({ type, member }: ConfChange): boolean {
    return type === CONF_REMOVE && member === this.#parts.id;
  }

  #apply(change: ConfChange, whenFree: () => void): void {
    const { membership, transport, id, onFatal } = this.#parts;
    const known = membership.get(change.member);
    switch (change.type) {
      case CONF_REMOVE:
        this.#remove(change.member);
        if (this.#isOwnRemoval(change)) {
          this.#leadership.whenMayLeave(whenFree, () => onFatal(new MemberRemovedError()));
        } else transport.removePeer(change.member);
        return;
      case CONF_UPDATE:
        if (known !== undefined) this.#store({ ...known, peerUrls: contextOf(change).member.peerUrls });
        break;
      case CONF_ADD_VOTER:
      case CONF_ADD_LEARNER: {
        const { member, isPromote } = contextOf(change);
        const isLearner = change.type === CONF_ADD_LEARNER;
        this.#store(isPromote && known !== undefined ? { ...known, isLearner: false } : { ...member, isLearner });
        break;
      }
    }
    const member = membership.get(change.member);
    if (member !== undefined && member.id !== id) transport.setPeer(member.id, member.peerUrls);
  }

  #store(member: Member): void {
    this.#parts.membership.set(member);
    storeMember(this.#parts.backend, member);
  }

  #remove(id: MemberId): void {
    const { backend, membership } = this.#parts;
    membership.remove(id);
    backend.delete('members', hexId(id));
    backend.put('members_removed', hexId(id), bytesFrom('removed'));
  }
}

export function storeMember(backend: Pick<Backend, 'put'>, member: Member): void {
  backend.put('members', hexId(member.id), new TextEncoder().encode(memberToJson(member)));
}

/** Decodes the membership change in a log entry. Returns NO_CHANGE if the entry is malformed. */
export function readMembershipChange(data: Uint8Array): ConfChange {
  const change = confChangeIn(data);
  if (change.type === CONF_REMOVE) return change;
  try {
    return contextOf(change).member.id === change.member ? change : NO_CHANGE;
  } catch {
    return NO_CHANGE;
  }
}

function contextOf(change: ConfChange): { member: Member; isPromote: boolean } {
  return memberFromJson(new TextDecoder().decode(change.context));
}
