// Relays gRPC calls to an etcd, and counts the values that its Range requests load. etcd has no metric for those of a keys-only range.
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { connect, createServer } from 'node:http2';
import { METHODS } from '../../../dist/common/api/index.js';
import { codecs } from '../../../dist/common/wire/messages/index.js';

const GRPC_HEADER_BYTES = 5;

export async function startRangeMeter(url) {
  const totals = { requests: 0, loadedValues: 0 };
  const etcd = connect(url).on('error', () => undefined);
  const server = createServer().on('stream', (call, headers) => {
    const forwarded = etcd.request(headers);
    let trailers = {};
    forwarded.on('trailers', (received) => (trailers = received));
    forwarded.on('response', (response) => {
      if (call.destroyed) return;
      call.respond(response, { waitForTrailers: !('grpc-status' in response), endStream: 'grpc-status' in response });
      if (!('grpc-status' in response)) forwarded.pipe(call);
      if (headers[':path'] !== METHODS.range.path) return;
      const chunks = [];
      totals.requests++;
      forwarded.on('data', (chunk) => chunks.push(chunk));
      forwarded.on('end', () => {
        const { kvs, more } = codecs.RangeResponse.decode(Buffer.concat(chunks).subarray(GRPC_HEADER_BYTES));
        // etcd loads one more value than it returns, to set `more`.
        totals.loadedValues += kvs.length + Number(more);
      });
    });
    call.on('wantTrailers', () => call.sendTrailers(trailers));
    call.on('close', () => forwarded.close());
    for (const stream of [call, forwarded]) stream.on('error', () => undefined);
    call.pipe(forwarded);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    endpoint: `127.0.0.1:${server.address().port}`,
    stop: () => {
      server.close();
      etcd.destroy();
      return totals;
    },
  };
}
