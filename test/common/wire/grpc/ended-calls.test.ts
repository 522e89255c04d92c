/** Calls that end before their response: by deadline, by cancellation, or because the server shuts down. */
import { describe, expect, it } from 'vitest';
import { GrpcCode } from '../../../../src/common/api/index.ts';
import { PreparedMethod } from '../../../../src/common/wire/index.ts';
import type { UnaryCall } from '../../../../src/common/wire/index.ts';
import { grpcPair, unary } from '../support/grpc-pair.ts';

const OTHER = new PreparedMethod('/t.T/Other');

describe('deadlines', () => {
  it('reach the server as an absolute time on its clock', () => {
    const { clock, pool, server } = grpcPair();
    clock.advance(1000);
    let seen: number | undefined;
    server.unary('/t.T/Other', (call) => {
      seen = call.deadlineMs;
      call.respond(Buffer.alloc(0));
    });
    unary(pool, OTHER, Buffer.alloc(0), { deadlineMs: 1250 });
    clock.settle();
    expect(seen).toBe(1250);
  });

  it('end the call on the client and cancel it on the server', () => {
    const { clock, pool, server } = grpcPair();
    const calls: UnaryCall[] = [];
    let cancels = 0;
    server.unary('/t.T/Other', (call) => {
      calls.push(call);
      call.onCancel(() => cancels++);
    });
    const outcome = unary(pool, OTHER, Buffer.alloc(0), { deadlineMs: 100 });
    clock.advance(99);
    expect(outcome.calls).toBe(0);
    clock.advance(10);
    expect(outcome).toMatchObject({ calls: 1, error: { code: GrpcCode.DEADLINE_EXCEEDED } });
    expect(calls[0]?.cancelled).toBe(true);
    expect(cancels).toBe(1);
    // The handler may still answer, but nothing is sent.
    calls[0]?.respond(Buffer.from('late'));
    clock.settle();
    expect(outcome.calls).toBe(1);
  });

  it('also end a call that is still waiting for a free stream', () => {
    const { clock, pool, server } = grpcPair({ server: { limits: { maxConcurrentStreams: 1 } } });
    const seen: string[] = [];
    server.unary('/t.T/Other', (call) => seen.push(call.request.toString()));
    const first = unary(pool, OTHER, Buffer.from('first'));
    const second = unary(pool, OTHER, Buffer.from('second'), { deadlineMs: 50 });
    clock.advance(60);
    expect(second.error?.code).toBe(GrpcCode.DEADLINE_EXCEEDED);
    expect(first.calls).toBe(0);
    expect(seen).toEqual(['first']);
  });
});

describe('cancellation', () => {
  it('ends the call once with CANCELLED, and notifies the handler', () => {
    const { clock, pool, server } = grpcPair();
    let cancelled = 0;
    server.unary('/t.T/Other', (call) => call.onCancel(() => cancelled++));
    let outcomes: (number | undefined)[] = [];
    const call = pool.unary(OTHER, Buffer.alloc(0), undefined, (error) => (outcomes = [...outcomes, error?.code]));
    clock.settle();
    call.cancel();
    call.cancel();
    clock.settle();
    expect(outcomes).toEqual([GrpcCode.CANCELLED]);
    expect(cancelled).toBe(1);
  });

  it('cancels every call on a connection that is closed', () => {
    const { clock, pool, server } = grpcPair();
    let cancelled = 0;
    server.stream('/t.T/Other', (call) => call.onCancel(() => cancelled++));
    const ends: (number | undefined)[] = [];
    for (let i = 0; i < 3; i++)
      pool.stream(OTHER, { onMessage: () => undefined, onEnd: (error) => ends.push(error?.code) });
    clock.settle();
    pool.close();
    clock.settle();
    expect(cancelled).toBe(3);
    expect(ends).toEqual(Array(3).fill(GrpcCode.UNAVAILABLE));
  });
});

describe('draining a server', () => {
  it('lets open calls finish, and completes when no connection is left', () => {
    const { clock, pool, server, network } = grpcPair();
    const waiting: UnaryCall[] = [];
    server.unary('/t.T/Other', (call) => waiting.push(call));
    const outcome = unary(pool, OTHER, Buffer.alloc(0));
    clock.settle();
    let drained = 0;
    server.drain(() => drained++);
    clock.settle();
    expect(drained).toBe(0);
    waiting[0]!.respond(Buffer.from('done'));
    clock.settle();
    expect(outcome.response?.toString()).toBe('done');
    clock.advance(1000);
    // The client has connected again, and the server ends each new connection too.
    expect(network.dialled.length).toBeGreaterThan(1);
    pool.close();
    clock.advance(100);
    expect(drained).toBe(1);
    expect(server.connectionCount).toBe(0);
  });
});
