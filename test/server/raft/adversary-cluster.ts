/** The members that the adversary drives: raft nodes with their disks and applied entries. Every step is checked. */
import type { Random } from '../../../src/common/base/random.ts';
import {
  CONF_REMOVE,
  ENTRY_CONF_CHANGE,
  NOBODY,
  RAFT_DEFAULTS,
  RaftNode,
  type ConfState,
  type Entry,
  type MemberId,
  type Message,
  type Ready,
  type RestoredState,
  type SnapshotMetadata,
} from '../../../src/server/raft/index.ts';
import { decodeConfChange } from '../../../src/server/raft/membership.ts';
import { joiningState } from './helpers.ts';
import { checkLogMatching, Chosen } from './adversary-checks.ts';
import { append, ensure, recordsOf, termAt, write, type Durable, type Log } from './adversary-log.ts';
import { Wire } from './adversary-wire.ts';

export interface ClusterOptions {
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly maxBytesPerMessage: number;
  /** A removed member stops for good as soon as it may leave. */
  readonly shrinks: boolean;
}

export interface Member {
  readonly id: MemberId;
  raft: RaftNode;
  durable: Durable;
  /** The Readys that are not persisted yet. */
  writes: Ready[];
  /** The entries that raft has handed out, and that are not applied yet. */
  toApply: Entry[];
  /** The last applied index, and the last one that survives a crash. */
  applied: number;
  appliedDurable: number;
  /** Everything that raft has handed out to be written: a copy of its log in memory. */
  log: Log;
  confState: ConfState;
  /** Reads without an answer: context → the lowest index that the answer may have. */
  reads: Map<number, number>;
  leaderTerm: number;
}

const isVote = (message: Message): boolean => message.type === 'voteAnswer';

export class AdversaryCluster {
  readonly wire: Wire;
  /** The chance in percent that a member crashes after it has voted. */
  votersLost = 0;
  readonly members = new Map<MemberId, Member>();
  readonly chosen = new Chosen();
  /** The membership after each change, by the index of the change. */
  readonly confStates = new Map<number, ConfState>([[0, { voters: [], learners: [] }]]);
  readonly tally = { reads: 0, crashes: 0, snapshots: 0 };
  readonly #options: ClusterOptions;
  readonly #random: Random;
  readonly #gone = new Set<MemberId>();
  readonly #removedAt = new Map<MemberId, number>();

  constructor(options: ClusterOptions, random: Random) {
    this.#options = options;
    this.#random = random;
    this.wire = new Wire(random);
  }

  /** A member with an empty log, or one that was bootstrapped. */
  start(id: MemberId, { hardState, snapshot, entries }: RestoredState): void {
    this.members.set(id, this.#restart(id, { hardState, snapshot, entries: [...entries] }, 0));
  }

  /** Takes the next Ready: sends its messages, and keeps the rest to be written and applied later. */
  take(member: Member): void {
    if (!member.raft.hasReady()) return;
    const ready = member.raft.ready();
    for (const message of ready.messages) this.send(message);
    if (ready.snapshot !== undefined) {
      this.tally.snapshots++;
      member.log = { snapshot: ready.snapshot, entries: [] };
      member.toApply = [];
      // The data arrived with the message. It replaces the state when the write is finished.
    }
    append(member.log, ready.entries);
    member.writes.push(ready);
    member.toApply.push(...ready.committed);
    for (const entry of ready.committed) this.#checkDurable(member, entry);
    for (const { context, index } of ready.readStates) {
      const least = member.reads.get(context);
      ensure(least !== undefined, `read ${context} of ${member.id} was answered twice`);
      ensure(index >= least, `read ${context} of ${member.id} is stale: index ${index}, ${least} was committed before`);
      member.reads.delete(context);
      this.tally.reads++;
    }
    if (ready.softState?.role === 'leader') this.#checkLeader(member);
  }

  /** A message is lost if too many are waiting. */
  send(message: Message): void {
    if (!this.wire.add(message) && message.type === 'snapshot') this.#reportSnapshot(message, false);
  }

  /** A message has arrived or was lost. */
  receive(message: Message, isLost: boolean): void {
    if (message.type === 'snapshot') this.#reportSnapshot(message, !isLost);
    const receiver = this.members.get(message.to);
    if (isLost || receiver === undefined) return;
    if (message.type === 'snapshot') this.apply(receiver, Infinity);
    receiver.raft.step(message);
    this.#leave(receiver);
  }

  #reportSnapshot({ from, to }: Message, isDone: boolean): void {
    this.members.get(from)?.raft.reportSnapshot(to, isDone);
  }

  /** The disk reports a sync. It may cover several writes. */
  finishWrite(member: Member): void {
    if (member.writes.length === 0) return;
    const done = member.writes.splice(0, 1 + this.#random.below(member.writes.length));
    for (const ready of done) {
      for (const record of recordsOf(ready)) write(member.durable, record);
      if (ready.snapshot !== undefined) this.#install(member, ready.snapshot);
      for (const message of ready.messagesAfterPersist) this.send(message);
    }
    member.raft.persisted(done.at(-1)!.number);
    const hasVoted = done.some(({ messagesAfterPersist }) => messagesAfterPersist.some(isVote));
    if (hasVoted && this.#random.below(100) < this.votersLost) this.crash(member);
  }

  #install(member: Member, snapshot: SnapshotMetadata): void {
    if (snapshot.index <= member.applied) return;
    member.applied = snapshot.index;
    member.appliedDurable = snapshot.index;
    member.confState = snapshot.confState;
  }

  /** Applies up to `count` entries. */
  apply(member: Member, count: number): void {
    for (const entry of member.toApply.splice(0, count)) {
      ensure(entry.index === member.applied + 1, `${member.id} applies ${entry.index} after ${member.applied}`);
      this.chosen.apply(member.id, entry);
      if (entry.type === ENTRY_CONF_CHANGE) {
        const change = decodeConfChange(entry.data);
        const isBack = entry.index > (this.#removedAt.get(change.member) ?? Infinity);
        // A removed id may not be used again. The server refuses such a change too.
        member.confState = member.raft.applyConfChange(isBack ? { ...change, member: NOBODY } : change);
        if (change.type === CONF_REMOVE && !isBack) this.#removedAt.set(change.member, entry.index);
        if (!this.members.has(change.member) && !this.#gone.has(change.member)) {
          this.start(change.member, joiningState());
        }
      }
      this.confStates.set(entry.index, member.confState);
      member.applied = entry.index;
      member.raft.applied(entry.index);
    }
    if (this.#random.below(3) === 0) member.appliedDurable = member.applied;
    this.#leave(member);
  }

  /** A removed member leaves as soon as it may. If one other member remains, that one may crash at the same time. */
  #leave({ id, raft, confState }: Member): void {
    if (!this.#options.shrinks || !raft.status().mayLeave) return;
    this.members.delete(id);
    this.#gone.add(id);
    const [last, ...others] = confState.voters.map((voter) => this.members.get(voter));
    if (last !== undefined && others.length === 0 && this.#random.below(2) === 0) this.crash(last);
  }

  /** Compacts the log up to an entry whose effects survive a crash. */
  compact(member: Member): void {
    const { snapshot } = member.durable;
    const index = snapshot.index + this.#random.below(member.appliedDurable - snapshot.index + 1);
    if (index <= snapshot.index || member.log.snapshot.index > snapshot.index) return;
    const term = termAt(member.log, index)!;
    const newSnapshot = { index, term, confState: this.confStates.get(index)! };
    member.raft.compact(index, newSnapshot.confState);
    for (const log of [member.durable, member.log]) {
      log.entries = log.entries.slice(index - log.snapshot.index);
      log.snapshot = newSnapshot;
    }
  }

  /** Loses the writes that were not synced, or all of them after the first few. */
  crash(member: Member): void {
    this.tally.crashes++;
    const records = member.writes.flatMap(recordsOf);
    for (const record of records.slice(0, this.#random.below(records.length + 1))) {
      write(member.durable, record);
      if ('snapshot' in record) this.#install(member, record.snapshot);
    }
    const lost = member.applied - member.appliedDurable;
    const applied = Math.max(member.appliedDurable + this.#random.below(lost + 1), member.durable.snapshot.index);
    Object.assign(member, this.#restart(member.id, member.durable, applied));
  }

  #restart(id: MemberId, durable: Durable, applied: number): Member {
    const { preVote, checkQuorum, maxBytesPerMessage } = this.#options;
    const confState = applied === durable.snapshot.index ? durable.snapshot.confState : this.confStates.get(applied)!;
    const raft = new RaftNode(
      {
        ...RAFT_DEFAULTS,
        id,
        preVote,
        checkQuorum,
        electionTicks: 3,
        maxBytesPerMessage,
        maxInflightMessages: 3,
        maxCommittedBytesPerReady: 100,
        random: this.#random.fork(),
      },
      { hardState: durable.hardState, confState, snapshot: durable.snapshot, entries: durable.entries, applied },
    );
    return {
      id,
      raft,
      durable,
      writes: [],
      toApply: [],
      applied,
      appliedDurable: applied,
      log: { snapshot: durable.snapshot, entries: [...durable.entries] },
      confState,
      reads: new Map(),
      leaderTerm: 0,
    };
  }

  /** A member may apply an entry only after its own disk holds it. */
  #checkDurable(member: Member, entry: Entry): void {
    ensure(
      termAt(member.durable, entry.index) === entry.term,
      `${member.id} applies ${entry.index}, not durable there`,
    );
  }

  #checkLeader(member: Member): void {
    const { term } = member.raft.status();
    ensure(member.leaderTerm < term, `${member.id} was elected twice in term ${term}`);
    member.leaderTerm = term;
    this.chosen.elect(member.id, term, member.log);
    checkLogMatching([...this.members.values()].map(({ log }) => log));
  }
}
