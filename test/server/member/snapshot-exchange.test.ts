import { beforeEach, describe, expect, it } from 'vitest';
import type { BackendRestore } from '../../../src/common/base/backend.ts';
import { OperationError } from '../../../src/common/base/errors.ts';
import type { Message, RaftStatus, SnapshotMetadata } from '../../../src/server/raft/index.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { silentLogger } from '../../../src/common/platform/log.ts';
import { memberMetrics, type MemberMetrics } from '../../../src/server/metrics/member-metrics.ts';
import { SnapshotExchange, type SnapshotExchangeParts } from '../../../src/server/member/snapshot-exchange.ts';

const snapshot = (index: number): SnapshotMetadata => ({ index, term: 2, confState: { voters: [1n], learners: [] } });

/** A backend that takes one snapshot at a time, as the real one does, and records the result of each. */
class OneAtATime {
  readonly fates: string[] = [];
  isBusy = false;
  finish: () => void = () => undefined;

  restore(): BackendRestore {
    if (this.isBusy) throw new OperationError('the backend file is being rewritten already');
    this.isBusy = true;
    const end = (fate: string): void => {
      this.isBusy = false;
      this.fates.push(fate);
    };
    return {
      write: () => undefined,
      finish: (done) => {
        this.finish = () => {
          end('installed');
          done(undefined);
        };
      },
      abort: () => end('aborted'),
    };
  }
}

let backend: OneAtATime;
let clock: ManualClock;
let metrics: MemberMetrics;
let exchange: SnapshotExchange;
/** The index of the last snapshot that raft has accepted. */
let compactedIndex: number;

beforeEach(() => {
  backend = new OneAtATime();
  clock = new ManualClock();
  metrics = memberMetrics();
  compactedIndex = 0;
  const parts: SnapshotExchangeParts = {
    id: 1n,
    raft: { reportSnapshot: () => undefined, status: () => ({ compactedIndex }) as RaftStatus },
    backend: { restore: () => backend.restore(), snapshot: () => expect.unreachable() },
    transport: { sendSnapshot: () => expect.unreachable() },
    clock,
    log: silentLogger,
    metrics,
  };
  const member = {
    step: (message: Message): void => {
      if (message.type === 'snapshot') compactedIndex = Math.max(compactedIndex, message.snapshot.index);
    },
  };
  exchange = new SnapshotExchange(parts, { commit: () => undefined }, { hold: () => expect.unreachable() }, member);
});

const deliver = (index: number): void => exchange.receive(2n, 2, snapshot(index)).finish();

describe('snapshots from the leader', () => {
  it('are timed from their first byte until they are persisted', () => {
    const received = exchange.receive(2n, 2, snapshot(10));
    clock.advance(400);
    received.finish();
    exchange.install(snapshot(10), () => undefined);
    clock.advance(100);
    backend.finish();
    expect([metrics.snapDbSaveSeconds.sum, metrics.snapDbFsyncSeconds.sum]).toEqual([0.5, 0.1]);
  });

  it('are refused while another one is being installed, and accepted after that', () => {
    deliver(10);
    exchange.install(snapshot(10), () => undefined);
    expect(() => exchange.receive(2n, 2, snapshot(20))).toThrow(/being rewritten/);
    expect(() => exchange.receive(2n, 2, snapshot(20))).toThrow(/being rewritten/);
    backend.finish();
    deliver(20);
    exchange.install(snapshot(20), () => undefined);
    backend.finish();
    expect(backend.fates).toEqual(['installed', 'installed']);
  });

  it('are refused while another one is being received', () => {
    const first = exchange.receive(2n, 2, snapshot(10));
    expect(() => exchange.receive(3n, 2, snapshot(10))).toThrow(/another snapshot/);
    first.abort();
    deliver(10);
    expect(compactedIndex).toBe(10);
  });

  it('are refused until raft has installed the previous snapshot', () => {
    deliver(10);
    expect(() => exchange.receive(3n, 2, snapshot(20))).toThrow(/another snapshot/);
    exchange.install(snapshot(10), () => undefined);
    backend.finish();
    expect(backend.fates).toEqual(['installed']);
  });

  it('are dropped at once if raft does not need them', () => {
    deliver(10);
    exchange.install(snapshot(10), () => undefined);
    backend.finish();
    // The leader did not get the answer, and sends the snapshot again.
    for (const index of [10, 9]) deliver(index);
    expect(backend).toMatchObject({ isBusy: false, fates: ['installed', 'aborted', 'aborted'] });
  });

  it('are dropped when the member stops', () => {
    deliver(10);
    exchange.stop();
    expect(backend).toMatchObject({ isBusy: false, fates: ['aborted'] });
  });
});
