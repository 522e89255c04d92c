/**
 * The model programs must be able to fail: each fault here is planted in a copy of the built store, and they must find it.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import * as fc from 'fast-check';
import { afterEach, expect, it } from 'vitest';
import type * as Api from '../../../src/common/api/index.ts';
import type * as Mvcc from '../../../src/server/mvcc/index.ts';
import { storeProperty } from './store-program.ts';
import { SOURCE, type Subject } from './subject.ts';
import { watchProperty } from './watch/watch-program.ts';

const DIST = fileURLToPath(new URL('../../../dist/', import.meta.url));
/** The rarest fault shows in one program of several hundred: with a new seed each time, some time none of 3,000 would show it. */
const RUNS = { numRuns: 3000, endOnFailure: true, seed: 1 };

let directory: string | undefined;

afterEach(() => {
  if (directory !== undefined) rmSync(directory, { recursive: true, force: true });
});

/** The built store with the one occurrence of `right` in `file` replaced by `wrong`. */
async function plant(file: string, right: string, wrong: string): Promise<Subject> {
  directory = mkdtempSync(join(tmpdir(), 'etcdmark-fault-'));
  // What lies under node_modules is run as it is, which is several times faster.
  const copy = join(directory, 'node_modules', 'fault');
  for (const part of ['common/base', 'common/api', 'server/mvcc'])
    cpSync(join(DIST, part), join(copy, part), { recursive: true });
  writeFileSync(join(copy, 'package.json'), '{"type":"module"}');
  const path = join(copy, file);
  const code = readFileSync(path, 'utf8');
  expect(code.split(right), `${file} must hold the text once`).toHaveLength(2);
  writeFileSync(path, code.replace(right, wrong));
  const load = (name: string): Promise<unknown> => import(/* @vite-ignore */ pathToFileURL(join(copy, name)).href);
  const api = (await load('common/api/index.js')) as typeof Api;
  const mvcc = (await load('server/mvcc/index.js')) as typeof Mvcc;
  return { Store: mvcc.Store, WatchHub: mvcc.WatchHub, checkTxnRequest: mvcc.checkTxnRequest, ApiError: api.ApiError };
}

const STORE_FAULTS: [what: string, file: string, right: string, wrong: string][] = [
  [
    'an inclusive bound is treated as exclusive',
    'server/mvcc/range.js',
    'mod <= maxModRevision',
    'mod < maxModRevision',
  ],
  [
    'a historical read is one revision too early',
    'server/mvcc/key-index.js',
    'this.mains.get(row) > revision',
    'this.mains.get(row) >= revision',
  ],
  [
    'a value comparison can succeed on a missing key',
    'server/mvcc/compare.js',
    'compare.target === CompareTarget.VALUE)',
    'compare.target === -1)',
  ],
  [
    'nested comparisons are always taken from the success branch',
    'server/mvcc/write.js',
    'of succeeded ? request.success : request.failure',
    'of request.success',
  ],
  ['a key keeps its lease when it is deleted', 'server/mvcc/write.js', 'lessor.attach(key, 0n)', 'undefined'],
  ['a key stays attached to its previous lease', 'server/mvcc/lessor.js', 'before?.keys.delete(key)', 'undefined'],
  [
    'a newly created key starts at version 2',
    'server/mvcc/key-index.js',
    'return this.startGeneration(key, main, sub, main, 1)',
    'return this.startGeneration(key, main, sub, main, 2)',
  ],
  [
    'compaction deletes values that are live at the compact revision',
    'server/mvcc/compactor.js',
    'chains.main(row) > task.revision',
    'chains.main(row) >= task.revision',
  ],
  [
    'compaction loses track of sub-revisions',
    'server/mvcc/compactor.js',
    'this.subs.set(main, new Set([sub]))',
    'undefined',
  ],
  ['leases lose their keys in a restart', 'server/mvcc/store.js', 'lessor.attach(kv.key, kv.lease)', 'undefined'],
];

const WATCH_FAULTS: typeof STORE_FAULTS = [
  [
    'a watch gets events from before its start revision',
    'server/mvcc/watch/watch-hub.js',
    'revision < watcher.nextRevision',
    'revision < watcher.nextRevision - 1',
  ],
  [
    'a watcher skips a revision while catching up',
    'server/mvcc/watch/watch-hub.js',
    'watcher.nextRevision = next;',
    'watcher.nextRevision = next + 1;',
  ],
  [
    'a resumed stream misses the events from while it was blocked',
    'server/mvcc/watch/watch-stream.js',
    "watcher.nextRevision > this.hub.revision ? 'synced' : 'unsynced'",
    "'synced'",
  ],
  [
    'a compacted watch is not cancelled',
    'server/mvcc/watch/watch-hub.js',
    'watcher.nextRevision < compactRevision',
    'watcher.nextRevision < compactRevision - 1',
  ],
  [
    'progress is reported while a watcher is unsynced',
    'server/mvcc/watch/watch-stream.js',
    "watcher.state === 'synced' && ",
    '',
  ],
  [
    'a range watch includes its end key',
    'server/mvcc/watch/interval-set.js',
    'interval.end > key)',
    'interval.end >= key)',
  ],
];

it.each(STORE_FAULTS)('the store model test detects an injected bug: %s', async (_what, file, right, wrong) => {
  const property = storeProperty(await plant(file, right, wrong));
  await expect(fc.assert(property, RUNS)).rejects.toThrow('Property failed');
});

it.each(WATCH_FAULTS)('the watch model test detects an injected bug: %s', async (_what, file, right, wrong) => {
  const property = watchProperty(await plant(file, right, wrong));
  await expect(fc.assert(property, RUNS)).rejects.toThrow('Property failed');
});

it('the model tests pass without an injected bug', async () => {
  const copy = await plant('server/mvcc/index.js', 'export { ANONYMOUS', '/* */ export { ANONYMOUS');
  expect(copy.Store).not.toBe(SOURCE.Store);
  await fc.assert(storeProperty(copy), { numRuns: 20 });
  await fc.assert(watchProperty(copy), { numRuns: 20 });
});
