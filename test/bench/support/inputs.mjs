// Creates inputs of any size: logs and keys.
import { createHash, randomBytes } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { withControl } from '../../../dist/harness/measure/cluster/control/index.js';

const KEYS_PER_TXN = 100;

function line(i) {
  const ts = new Date(Date.UTC(2025, 2, 4) + i * 37).toISOString();
  return (
    `{"level":"warn","ts":"${ts}","caller":"etcdserver/util.go:170","msg":"apply request took too long",` +
    `"took":"${100 + ((i * 7_919) % 900)}.${i % 999_983}ms","expected-duration":"100ms","prefix":"read-only range ",` +
    `"request":"key:\\"/registry/pods/shop/web-${i}\\" ","response":"range_response_count:1 size:${i % 9_000}"}\n`
  );
}

/** Returns the number of lines. */
export function writeSlowRequestLog(file, megabytes) {
  let lines = 0;
  for (let bytes = 0; bytes < megabytes * 1e6;) {
    const text = Array.from({ length: 2_000 }, () => line(lines++)).join('');
    appendFileSync(file, text);
    bytes += text.length;
  }
  return lines;
}

/** Puts 1 kB values in random order. Each key has 34 characters after `prefix`. */
export async function putKeys(connection, prefix, keys) {
  const put = (n) => {
    const key = prefix + createHash('sha256').update(String(n)).digest('hex').slice(0, 34);
    return { requestPut: { key, value: randomBytes(1_000) } };
  };
  await withControl({ ...connection, timeoutMs: 60_000 }, async (control) => {
    for (let first = 0; first < keys; first += KEYS_PER_TXN)
      await control.txn({ success: Array.from({ length: KEYS_PER_TXN }, (_, i) => put(first + i)) });
  });
}
