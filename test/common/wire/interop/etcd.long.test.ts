/** Our client against a real etcd, with messages built by hand. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { GrpcCode } from '../../../../src/common/api/index.ts';
import { PreparedMethod } from '../../../../src/common/wire/index.ts';
import { callUnary } from '../support/pool-promises.ts';
import { describeWithPeers } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';
import type { RealEtcd } from '../../../support/real-etcd.ts';
import { makeCertificates } from '../support/certificates.ts';
import type { Certificates } from '../support/certificates.ts';
import { livePool } from '../support/live.ts';

const PUT = new PreparedMethod('/etcdserverpb.KV/Put');
const RANGE = new PreparedMethod('/etcdserverpb.KV/Range');
const WATCH = new PreparedMethod('/etcdserverpb.Watch/Watch');

/** A message with field 1 and optionally field 2 as bytes: key and value of PutRequest, key and end of RangeRequest. */
function fields(first: string, second?: Buffer): Buffer {
  return Buffer.concat([
    bytesField(1, Buffer.from(first)),
    second === undefined ? Buffer.alloc(0) : bytesField(2, second),
  ]);
}

function bytesField(number: number, bytes: Buffer): Buffer {
  const length: number[] = [];
  for (let rest = bytes.length; ; rest >>>= 7) {
    if (rest < 0x80) {
      length.push(rest);
      break;
    }
    length.push((rest & 0x7f) | 0x80);
  }
  return Buffer.concat([Buffer.from([(number << 3) | 2, ...length]), bytes]);
}

describeWithPeers(['etcd', 'openssl'], 'our gRPC client against a real etcd', () => {
  let plain: RealEtcd;
  let secure: RealEtcd;
  let made: Certificates;
  beforeAll(async () => {
    made = makeCertificates();
    const tls = [
      '--cert-file',
      made.server.certFile,
      '--key-file',
      made.server.keyFile,
      '--client-cert-auth',
      '--trusted-ca-file',
      made.caFile,
    ];
    plain = await startRealEtcd(['--max-request-bytes', '12000000']);
    secure = await startRealEtcd(tls, 'https');
  });
  afterAll(async () => {
    await plain.stop();
    await secure.stop();
    made.remove();
  });
  const portOf = (etcd: RealEtcd): number => Number(etcd.endpoint.split(':')[1]);

  it('writes and reads back values of 0 B to 10 MB', async () => {
    const pool = livePool(portOf(plain));
    for (const size of [0, 1, 16_384, 70_000, 1_000_000, 10_000_000]) {
      const value = Buffer.alloc(size, 1 + (size % 250));
      await callUnary(pool, PUT, fields(`size-${size}`, value));
      const found = await callUnary(pool, RANGE, fields(`size-${size}`));
      expect(found.includes(value), `${size} B`).toBe(true);
    }
  });

  it('completes 20,000 puts from 500 callers over ten connections', async () => {
    const pool = livePool(portOf(plain), { connections: 10 });
    let answered = 0;
    const caller = async (name: number): Promise<void> => {
      for (let i = 0; i < 40; i++) {
        const answer = await callUnary(pool, PUT, fields(`many-${name}-${i}`, Buffer.alloc(100, i)));
        if (answer.length > 0) answered++;
      }
    };
    await Promise.all(Array.from({ length: 500 }, (_, name) => caller(name)));
    expect(answered).toBe(20_000);
  });

  it('returns errors with their original text', async () => {
    const pool = livePool(portOf(plain));
    await expect(callUnary(pool, PUT, Buffer.alloc(0))).rejects.toMatchObject({
      code: GrpcCode.INVALID_ARGUMENT,
      message: 'etcdserver: key is not provided',
    });
    await expect(callUnary(pool, new PreparedMethod('/etcdserverpb.KV/Nope'), Buffer.alloc(0))).rejects.toMatchObject({
      code: GrpcCode.UNIMPLEMENTED,
    });
  });

  it('streams a watch', async () => {
    const pool = livePool(portOf(plain));
    const messages: Buffer[] = [];
    let put: Promise<Buffer> | undefined;
    const error = await new Promise((resolve) => {
      const stream = pool.stream(WATCH, {
        onMessage: (message) => {
          messages.push(Buffer.from(message));
          // The first response says that the watch was created.
          if (messages.length === 1) put = callUnary(pool, PUT, fields('watched', Buffer.from('seen')));
          else stream.cancel();
        },
        onEnd: resolve,
      });
      stream.send(bytesField(1, fields('watched')));
    });
    expect(error).toMatchObject({ code: GrpcCode.CANCELLED });
    await put;
    expect(messages[1]!.includes('seen')).toBe(true);
  });

  it('supports mutual TLS', async () => {
    const pool = livePool(portOf(secure), { tls: { trustedCaFile: made.caFile, ...made.client } });
    await callUnary(pool, PUT, fields('tls', Buffer.from('value')));
    expect((await callUnary(pool, RANGE, fields('tls'))).includes('value')).toBe(true);
  });
});
