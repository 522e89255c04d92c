/** Compares RangeStream with etcd 3.7, chunk by chunk. Uses ETCD=path if that is new enough, or else the 3.7 of `npm run peers`. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  GrpcCode,
  METHODS,
  SortOrder,
  SortTarget,
  type Message,
  type MessageInput,
} from '../../src/common/api/index.ts';
import { realClock } from '../../src/common/platform/clock.ts';
import { compiledEntry } from '../../src/common/platform/process.ts';
import { ClientPool, Metadata, PreparedMethod, tcpNetwork } from '../../src/common/wire/index.ts';
import { codecs } from '../../src/common/wire/messages/index.ts';
import { connectControl, type ControlClient } from '../../src/harness/measure/cluster/control/index.ts';
import { httpGet, type Target } from '../../src/harness/measure/cluster/index.ts';
import { connectLoadClient } from '../../src/harness/measure/runner/client/index.ts';
import { parseAddress } from '../../src/harness/measure/runner/client/lean.ts';
import { from, versionOfBinary } from '../support/peer-version.ts';
import { startServers, type ServerPair } from './servers.ts';

const etcd = [process.env['ETCD'], join(import.meta.dirname, '../../dist/peers/3.7.5/etcd')].find(
  (path) => path !== undefined && existsSync(path) && from('3.7')(versionOfBinary(path)),
);

type Request = MessageInput<'RangeRequest'>;

const SMALL = { key: 'small/', rangeEnd: 'small0' };
const LARGE = { key: 'large/', rangeEnd: 'large0' };
const HUGE = { key: 'huge/', rangeEnd: 'huge0' };
const CONTENT = [
  { prefix: SMALL.key, count: 700, valueBytes: 10 },
  { prefix: LARGE.key, count: 1_000, valueBytes: 10_000 },
  { prefix: HUGE.key, count: 25, valueBytes: 400_000 },
];

interface Side {
  readonly target: Target;
  readonly control: ControlClient;
  readonly pool: ClientPool;
}

interface Outcome {
  readonly chunks: { keys: string[]; revision: number | undefined; more: boolean; count: number }[];
  readonly code: number;
  readonly message: string | undefined;
}

async function fill(target: Target): Promise<Side> {
  const control = connectControl(target.connection);
  for (const { prefix, count, valueBytes } of CONTENT) {
    const puts = Array.from({ length: count }, (_, i) => ({
      requestPut: { key: prefix + String(i).padStart(4, '0'), value: new Uint8Array(valueBytes) },
    }));
    const perTxn = Math.min(100, Math.floor(1e6 / valueBytes));
    while (puts.length > 0) await control.txn({ success: puts.splice(0, perTxn) });
  }
  const endpoints = target.endpoints.map(parseAddress);
  // A small window stops the server soon after the client pauses.
  const limits = { streamWindowBytes: 65_535 };
  const pool = new ClientPool({ endpoints, connections: 1, clock: realClock(), network: tcpNetwork(), limits });
  return { target, control, pool };
}

function chunkOf({ kvs, header, more, count }: Message<'RangeResponse'>): Outcome['chunks'][number] {
  const keys = kvs.map(({ key, modRevision, value }) => `${key}@${modRevision}: ${value.length} B`);
  return { keys, revision: header?.revision, more, count };
}

/** The stream is paused after its first chunk until `meanwhile` is done. */
function read(
  { pool }: Side,
  request: Request,
  { meanwhile, token }: { meanwhile?: () => Promise<unknown>; token?: string } = {},
): Promise<Outcome> {
  const chunks: Outcome['chunks'] = [];
  const method = new PreparedMethod(METHODS.rangeStream.path, Metadata.of(token === undefined ? {} : { token }));
  return new Promise((resolve, reject) => {
    const stream = pool.stream(method, {
      onMessage: (bytes) => {
        chunks.push(chunkOf(codecs.RangeStreamResponse.decode(bytes).rangeResponse!));
        if (meanwhile === undefined || chunks.length > 1) return;
        stream.pause();
        meanwhile().then(() => stream.resume(), reject);
      },
      onEnd: (error) => resolve({ chunks, code: error?.code ?? GrpcCode.OK, message: error?.message }),
    });
    stream.send(codecs.RangeRequest.encode(request));
    stream.halfClose();
  });
}

async function rangeCount({ target }: Side): Promise<number> {
  const { body } = await httpGet(`${target.members[0]!.metricsUrl}/metrics`, 30_000, {});
  return Number(/^etcd_mvcc_range_total (\S+)$/m.exec(body)![1]);
}

describe.skipIf(etcd === undefined)('RangeStream compared with etcd 3.7 (skipped if not installed)', () => {
  let servers: ServerPair;
  let sides: Side[] = [];

  beforeAll(async () => {
    servers = await startServers(etcd!, compiledEntry('main.js').href);
    sides = await Promise.all([servers.ours, servers.theirs].map(fill));
  });

  afterAll(async () => {
    for (const { control, pool } of sides) [control, pool].forEach((client) => client.close());
    await servers.stop();
  });

  /** Runs `action` on both servers, and returns the result that they agree on. */
  async function agreed<T>(action: (side: Side) => Promise<T>): Promise<T> {
    const [ours, theirs] = await Promise.all(sides.map(action));
    expect(ours).toEqual(theirs);
    return ours!;
  }

  it.each<[string, Request]>([
    ['small values', SMALL],
    ['large values', LARGE],
    ['values so large that chunks hold fewer keys', HUGE],
    ['keys only', { ...LARGE, keysOnly: true }],
    ['a count-only request', { ...SMALL, countOnly: true, limit: 3 }],
    ['one key', { key: 'small/0001' }],
    ['an empty range', { key: 'x', rangeEnd: 'y' }],
    ['an open-ended range', { key: 'small/0650', rangeEnd: '\0' }],
    ['a range that ends on a chunk boundary', { key: 'small/0670', rangeEnd: 'small0' }],
    ['an old revision', { ...SMALL, revision: 4 }],
    ['an old revision with a limit', { ...SMALL, revision: 4, limit: 50 }],
    ['a negative revision', { ...SMALL, revision: -1 }],
    ['a serializable read', { ...SMALL, serializable: true }],
    ['ascending keys', { ...SMALL, sortOrder: SortOrder.ASCEND }],
    ...[-1, 1, 10, 30, 31, 699, 700, 701].map((limit): [string, Request] => [`limit ${limit}`, { ...SMALL, limit }]),
  ])('sends the same chunks for %s', async (_, request) => {
    expect((await agreed((side) => read(side, request))).code).toBe(GrpcCode.OK);
  });

  it.each<[string, Request, number]>([
    ['an empty key', {}, GrpcCode.INVALID_ARGUMENT],
    ['a future revision', { ...SMALL, revision: 1e6 }, GrpcCode.OUT_OF_RANGE],
    ['descending key order', { ...SMALL, sortOrder: SortOrder.DESCEND, minModRevision: 1 }, GrpcCode.UNIMPLEMENTED],
    [
      'sorting by mod revision',
      { ...SMALL, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.MOD },
      GrpcCode.UNIMPLEMENTED,
    ],
    ['a revision filter', { ...SMALL, maxCreateRevision: 5 }, GrpcCode.UNIMPLEMENTED],
  ])('rejects %s with the same error', async (_, request, code) => {
    expect((await agreed((side) => read(side, request))).code).toBe(code);
  });

  it('increments etcd_mvcc_range_total by the same amount', async () => {
    const counted = await agreed(async (side) => {
      const before = await rangeCount(side);
      await read(side, { ...SMALL, limit: 100 });
      return (await rangeCount(side)) - before;
    });
    expect(counted).toBe(5);
  });

  it.each(['lean', 'grpc-js'] as const)(
    'returns the same list result as etcd when the load generator uses its %s gRPC client',
    async (kind) => {
      const reply = await agreed(async ({ target: { endpoints } }) => {
        const clock = realClock();
        const options = { client: kind, endpoints, connections: 1, timeoutMs: 60_000, streamsLists: true };
        const client = await connectLoadClient(options, clock);
        const answer = await new Promise<object>((resolve) => {
          client.call({ method: 'range', request: { ...LARGE, limit: 500 }, isList: true }, 0, clock.nowMs(), {
            answered: (error, reply) => resolve(error ?? { ...reply, methods: [...client.listMethods!] }),
          });
        });
        client.close();
        return answer;
      });
      expect(reply).toMatchObject({ kvs: 500, more: true, lastKey: 'large/0499', methods: ['RangeStream'] });
    },
  );

  it('gives etcdctl get --stream the same output', async () => {
    const output = await agreed(({ target }) => {
      const args = [`--endpoints=${target.endpoints[0]}`, 'get', '--stream', '--prefix', SMALL.key];
      return Promise.resolve(execFileSync(join(dirname(etcd!), 'etcdctl'), args, { encoding: 'utf8' }));
    });
    expect(output).toContain('small/0699');
  });

  it('does not show writes that happen in mid-stream', async () => {
    const { chunks } = await agreed((side) =>
      read(side, LARGE, { meanwhile: () => side.control.deleteRange({ key: 'large/0999' }) }),
    );
    expect(chunks.at(-1)!.count).toBe(1_000);
  });

  it('fails with OUT_OF_RANGE if its revision is compacted in mid-stream', async () => {
    const ending = await agreed(async (side) => {
      const meanwhile = async (): Promise<unknown> => {
        const { header } = await side.control.put({ key: 'other' });
        return side.control.compact({ revision: header!.revision, physical: true });
      };
      // The number of chunks that were already on their way depends on buffers.
      const { chunks, ...status } = await read(side, LARGE, { meanwhile });
      return { ...status, hasLastChunk: chunks.at(-1)!.revision !== undefined };
    });
    expect(ending).toMatchObject({ code: GrpcCode.OUT_OF_RANGE, hasLastChunk: false });
    expect((await agreed((side) => read(side, { ...SMALL, revision: 2 }))).code).toBe(GrpcCode.OUT_OF_RANGE);
  });

  it('enforces the same permissions', async () => {
    const outcomes = await agreed(async (side) => {
      const { control } = side;
      for (const name of ['root', 'reader']) {
        await control.userAdd({ name, password: 'secret' });
        await control.roleAdd({ name });
        await control.userGrantRole({ user: name, role: name });
      }
      await control.roleGrantPermission({ name: 'reader', perm: SMALL });
      await control.authEnable({});
      const { token } = await control.authenticate({ name: 'reader', password: 'secret' });
      return Promise.all([
        read(side, SMALL, { token }),
        read(side, LARGE, { token }),
        read(side, SMALL, { token: 'wrong' }),
        read(side, SMALL),
      ]);
    });
    const { OK, PERMISSION_DENIED, UNAUTHENTICATED, INVALID_ARGUMENT } = GrpcCode;
    expect(outcomes.map(({ code }) => code)).toEqual([OK, PERMISSION_DENIED, UNAUTHENTICATED, INVALID_ARGUMENT]);
  });
});
