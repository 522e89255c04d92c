// Reads 20 MB lists from the bundled server while other calls are stalled, and measures its peak memory.
//
//   npm run bench -- backpressure [CASE...]
//
// Each case starts a new member. Exits with 99 if a reader fails or the member's RSS reaches 1 GiB.
//
// The readers fetch the list 100 times concurrently. The stalled calls ask for the same list, so they share its values in the server's
// cache. Calls that stall on different values hold one value each.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { connect } from 'node:http2';
import process from 'node:process';
import { realClock } from '../../dist/common/platform/clock.js';
import { codecs } from '../../dist/common/wire/messages/index.js';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';

const LIST_BYTES = 20_000_000;
const TXN_BYTES = 200_000;
const MAX_RSS_MIB = 1024;
const DEFAULTS = { method: 'RangeStream', valueBytes: 1_000_000, readers: 100, stalled: 300, connections: 1 };
const CASES = {
  readers: { stalled: 0 },
  stalled: {},
  ranges: { method: 'Range' },
  'small-values': { valueBytes: 2000, stalled: 480 },
  'small-ranges': { method: 'Range', valueBytes: 2000 },
  connections: { stalled: 1000, connections: 20 },
  'same-connection': { stalled: 3000, isShared: true },
  gateway: { method: 'Range', stalled: 100, isJson: true },
  'gateway-small-values': { method: 'Range', valueBytes: 10_000, stalled: 100, isJson: true },
};

async function fill(control, valueBytes) {
  const putsPerTxn = Math.ceil(TXN_BYTES / valueBytes);
  for (let first = 0; first < LIST_BYTES / valueBytes; first += putsPerTxn) {
    const success = Array.from({ length: putsPerTxn }, (_, i) => ({
      requestPut: { key: `/pods/${first + i}`, value: randomBytes(valueBytes) },
    }));
    await control.txn({ success });
  }
}

function openList(session, method) {
  const request = codecs.RangeRequest.encode({ key: '/pods/', rangeEnd: '/pods0' });
  const headers = { ':method': 'POST', ':path': `/etcdserverpb.KV/${method}`, 'content-type': 'application/grpc' };
  return session.request(headers).end(Uint8Array.of(0, 0, 0, 0, request.length, ...request));
}

function openJsonList(clientUrl) {
  const body = JSON.stringify({ key: globalThis.btoa('/pods/'), range_end: globalThis.btoa('/pods0') });
  // The member resets the connection when it stops.
  return httpRequest(`${clientUrl}/v3/kv/range`, { method: 'POST' }, (response) => response.socket.unref())
    .on('error', () => undefined)
    .end(body);
}

/** Resolves to true if the whole list arrives. */
async function readList(stream) {
  let bytes = 0;
  let status;
  stream.on('data', (chunk) => (bytes += chunk.length)).on('trailers', (fields) => (status = fields['grpc-status']));
  await once(stream, 'close');
  return status === '0' && bytes > LIST_BYTES;
}

async function measure(name) {
  const { method, valueBytes, readers, stalled, connections, isShared, isJson } = { ...DEFAULTS, ...CASES[name] };
  const target = await startTarget({ kind: 'bundled', members: 1 }, { clock: realClock() });
  const [{ clientUrl, pid }] = target.members;
  const sessions = Array.from({ length: connections + 1 }, () => connect(clientUrl, { maxSessionMemory: 4096 }));
  try {
    await withControl(target.connection, (control) => fill(control, valueBytes));
    const unread = Array.from({ length: stalled }, (_, i) =>
      isJson ? openJsonList(clientUrl) : openList(sessions[i % connections], method),
    );
    await Promise.all(unread.map((stream) => once(stream, 'response')));
    const session = sessions[isShared ? 0 : connections];
    const results = await Promise.all(Array.from({ length: readers }, () => readList(openList(session, method))));
    const complete = results.filter(Boolean).length;
    const peakMib = Math.round(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1] / 1024);
    console.log(`${name}: ${complete} of ${readers} lists complete, ${stalled} stalled, peak RSS ${peakMib} MiB`);
    if (complete < readers || peakMib >= MAX_RSS_MIB) process.exitCode = 99;
  } finally {
    for (const session of sessions) session.destroy();
    await target.stop();
  }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(CASES);
for (const name of names) {
  if (!(name in CASES)) throw new Error(`Unknown case '${name}'. The cases are: ${Object.keys(CASES).join(', ')}`);
  await measure(name);
}
