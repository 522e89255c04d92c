/**
 * The members of the cluster, and the rules for changing them.
 *
 * Source: etcd server/etcdserver/api/membership (member.go, cluster.go).
 */
import { createHash } from 'node:crypto';
import type { MemberId, ConfState } from '../raft/types.ts';
import { OperationError } from '../../common/base/errors.ts';
import type { Backend } from '../../common/base/backend.ts';
import { apiError } from '../../common/api/errors.ts';
import { clusterVersionOf, DOWNGRADE_KEY, downgradeRecord, ETCD_CLUSTER_VERSION } from '../config/version.ts';

export interface Member {
  readonly id: MemberId;
  /** Empty until the member has started and published its name. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/**
 * Computes the ID of a member as etcd does. `salt` is the cluster token for the first members. For a member that is added
 * later, it is the Unix time in seconds.
 */
export function memberIdFor(peerUrls: readonly string[], salt: string): MemberId {
  return firstEightBytes(Buffer.from([...peerUrls].sort().join('') + salt));
}

/** Computes the ID of a cluster from the IDs of its first members. */
export function clusterIdFor(members: readonly MemberId[]): bigint {
  const sorted = [...members].sort((a, b) => (a < b ? -1 : 1));
  const bytes = Buffer.alloc(8 * sorted.length);
  sorted.forEach((id, i) => bytes.writeBigUInt64BE(id, 8 * i));
  return firstEightBytes(bytes);
}

function firstEightBytes(bytes: Buffer): bigint {
  return createHash('sha1').update(bytes).digest().readBigUInt64BE(0);
}

/** Formats an ID as etcd does in logs, labels and keys: lower-case hexadecimal without padding. */
export function hexId(id: bigint): string {
  return id.toString(16);
}

/** Formats a member as etcd stores it in the `members` bucket and in configuration changes. */
export function memberToJson(member: Member, isPromote = false): string {
  const rest = {
    peerURLs: member.peerUrls,
    ...(member.isLearner ? { isLearner: true } : {}),
    ...(member.name === '' ? {} : { name: member.name }),
    ...(member.clientUrls.length === 0 ? {} : { clientURLs: member.clientUrls }),
    ...(isPromote ? { isPromote: true } : {}),
  };
  return `{"id":${member.id},${JSON.stringify(rest).slice(1)}`;
}

export function memberFromJson(text: string): { member: Member; isPromote: boolean } {
  // IDs are larger than 2^53, so JSON.parse would round them.
  const id = /"id"\s*:\s*(\d+)/.exec(text)?.[1];
  const fields = JSON.parse(text) as Partial<Record<string, unknown>>;
  if (id === undefined || !Array.isArray(fields['peerURLs'])) {
    throw new OperationError(`this is not the record of a member: ${text.slice(0, 80)}`);
  }
  const member: Member = {
    id: BigInt(id),
    name: typeof fields['name'] === 'string' ? fields['name'] : '',
    peerUrls: fields['peerURLs'].map(String),
    clientUrls: Array.isArray(fields['clientURLs']) ? fields['clientURLs'].map(String) : [],
    isLearner: fields['isLearner'] === true,
  };
  return { member, isPromote: fields['isPromote'] === true };
}

/** The members according to the applied log entries. The `check` methods throw etcd's error for an invalid change. */
export class Membership {
  readonly #members = new Map<MemberId, Member>();
  readonly #removed = new Set<MemberId>();
  #version = ETCD_CLUSTER_VERSION;

  constructor(members: Iterable<Member> = [], removed: Iterable<MemberId> = []) {
    for (const member of members) this.#members.set(member.id, member);
    for (const id of removed) this.#removed.add(id);
  }

  /** Reads the members that the backend has stored. */
  static from(backend: Backend): Membership {
    const membership = new Membership();
    membership.reload(backend);
    return membership;
  }

  /** Replaces all members by those that the backend has stored. */
  reload(backend: Backend): void {
    this.#members.clear();
    this.#removed.clear();
    backend.scan('members', (_key, value) => {
      const { member } = memberFromJson(new TextDecoder().decode(value));
      this.#members.set(member.id, member);
    });
    backend.scan('members_removed', (key) => {
      this.#removed.add(BigInt(`0x${key}`));
    });
    this.#version = clusterVersionOf(backend.get('cluster', DOWNGRADE_KEY));
  }

  /** The version of the cluster. It is lower than this server's while a downgrade is enabled. */
  get version(): string {
    return this.#version;
  }

  enableDowngrade(backend: Backend, isEnabled: boolean): void {
    const record = Buffer.from(downgradeRecord(isEnabled));
    backend.put('cluster', DOWNGRADE_KEY, record);
    this.#version = clusterVersionOf(record);
  }

  get(id: MemberId): Member | undefined {
    return this.#members.get(id);
  }

  wasRemoved(id: MemberId): boolean {
    return this.#removed.has(id);
  }

  /** All members, sorted by ID as in MemberList. */
  list(): Member[] {
    return [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  voters(): Member[] {
    return this.list().filter((member) => !member.isLearner);
  }

  confState(): ConfState {
    const members = this.list();
    return {
      voters: members.filter((member) => !member.isLearner).map((member) => member.id),
      learners: members.filter((member) => member.isLearner).map((member) => member.id),
    };
  }

  set(member: Member): void {
    this.#members.set(member.id, member);
  }

  remove(id: MemberId): void {
    this.#members.delete(id);
    this.#removed.add(id);
  }

  checkAdd(member: Member, maxLearners: number): void {
    if (this.#removed.has(member.id)) throw apiError('memberNotFound');
    if (this.#members.has(member.id)) throw apiError('memberExists');
    const taken = new Set(this.list().flatMap((other) => other.peerUrls));
    if (member.peerUrls.some((url) => taken.has(url))) throw apiError('peerUrlExists');
    const learners = this.list().filter((other) => other.isLearner).length;
    if (member.isLearner && learners >= maxLearners) throw apiError('tooManyLearners');
  }

  checkRemove(id: MemberId): void {
    if (!this.#members.has(id)) throw apiError('memberNotFound');
  }

  checkUpdate(id: MemberId, peerUrls: readonly string[]): void {
    if (!this.#members.has(id)) throw apiError('memberNotFound');
    const others = new Set(this.list().flatMap((other) => (other.id === id ? [] : other.peerUrls)));
    if (peerUrls.some((url) => others.has(url))) throw apiError('peerUrlExists');
  }

  checkPromote(id: MemberId): void {
    const member = this.#members.get(id);
    if (member === undefined) throw apiError('memberNotFound');
    if (!member.isLearner) throw apiError('memberNotLearner');
  }

  /** For --strict-reconfig-check: after the change, enough voters must be started to form a quorum. */
  checkStarted(change: 'add' | 'promote' | 'remove', id?: MemberId): void {
    const voters = this.voters();
    const started = voters.filter((member) => member.name !== '');
    if (change === 'remove') {
      const rest = voters.filter((member) => member.id !== id);
      const restStarted = rest.filter((member) => member.name !== '');
      if (restStarted.length < quorum(rest.length)) throw apiError('notEnoughStartedMembers');
      return;
    }
    // Exempt a single-member cluster, which can only grow by adding a second member that has not started yet.
    if (change === 'add' && started.length === 1 && voters.length === 1) return;
    // A learner that is promoted is already running. `checkCaughtUp` in the API checks its log.
    const ready = change === 'promote' ? started.length + 1 : started.length;
    if (ready < quorum(voters.length + 1)) throw apiError('notEnoughStartedMembers');
  }
}

/** How many of `voters` members are a majority. */
export function quorum(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** The cluster has removed this member. It stops normally, and its data directory cannot be used again. */
export class MemberRemovedError extends OperationError {
  constructor() {
    super('the member has been permanently removed from the cluster');
  }
}
