/** Cancels a watch that a compaction has already cancelled, on a real etcd and on the bundled server. */
import { expect, it } from 'vitest';
import { connectControl } from '../../../src/harness/measure/cluster/control/index.ts';
import { startTarget, type TargetSpec } from '../../../src/harness/measure/cluster/index.ts';
import { METHODS, type Message, type MessageInput } from '../../../src/common/api/index.ts';
import { realClock } from '../../../src/common/platform/clock.ts';
import { ClientPool, PreparedMethod, tcpNetwork } from '../../../src/common/wire/index.ts';
import { codecs } from '../../../src/common/wire/messages/index.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';

const OLD = 7n;
const LAST = 8n;
const REVISIONS = 5;

type WatchResponse = Message<'WatchResponse'>;

function told({ watchId, created, canceled, compactRevision }: WatchResponse): string {
  return [`watch ${watchId}`, created && 'created', canceled && 'cancelled', compactRevision > 0 && 'compacted']
    .filter((part) => part !== false)
    .join(' ');
}

/** The answers to a watch of a compacted revision, which the client then cancels twice. */
async function play(endpoint: string): Promise<string[]> {
  const [host, port] = [endpoint.slice(0, endpoint.lastIndexOf(':')), endpoint.slice(endpoint.lastIndexOf(':') + 1)];
  const endpoints = [{ host, port: Number(port) }];
  const pool = new ClientPool({ endpoints, connections: 1, clock: realClock(), network: tcpNetwork() });
  try {
    return await new Promise<string[]>((resolve, reject) => {
      const lines: string[] = [];
      const stream = pool.stream(new PreparedMethod(METHODS.watch.path), {
        onMessage: (bytes) => {
          const response = codecs.WatchResponse.decode(Buffer.from(bytes));
          lines.push(told(response));
          if (response.compactRevision > 0) {
            send({ cancelRequest: { watchId: OLD } });
            send({ cancelRequest: { watchId: OLD } });
            send({ createRequest: { key: 'k', watchId: LAST } });
          }
          if (response.watchId === LAST) resolve(lines);
        },
        onEnd: (error) => reject(error ?? new Error('the stream ended')),
      });
      const send = (request: MessageInput<'WatchRequest'>): void => {
        stream.send(codecs.WatchRequest.encode(request));
      };
      send({ createRequest: { key: 'k', watchId: OLD, startRevision: 1 } });
    });
  } finally {
    pool.close();
  }
}

describeWithPeers(['etcd'], 'cancelling a watch that a compaction has cancelled', () => {
  it('gets the same responses as from a real etcd', async () => {
    const specs: TargetSpec[] = [
      { kind: 'etcd', binary: peerPath('etcd'), members: 1 },
      { kind: 'bundled', members: 1 },
    ];
    for (const spec of specs) {
      const target = await startTarget(spec, { clock: realClock() });
      const client = connectControl(target.connection);
      try {
        for (let i = 0; i < REVISIONS; i++) await client.put({ key: 'k', value: Buffer.from('v') });
        await client.compact({ revision: REVISIONS });
        const lines = await play(new URL(target.members[0]!.clientUrl).host);
        expect(lines, spec.kind).toEqual([
          'watch 7 created',
          'watch 7 cancelled compacted',
          'watch 7 cancelled',
          'watch 8 created',
        ]);
      } finally {
        client.close();
        await target.stop();
      }
    }
  });
});
