import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openWorkingCopy } from '../../../../src/harness/measure/cluster/working-copy.ts';

let root: string;
const at = (path: string) => join(root, path);
const open = (signal?: AbortSignal) => openWorkingCopy({ dataDir: at('d/') }, [''], signal);

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'etcdmark-copy-'));
  for (const path of ['d/member/snap/db', 'd/member/wal/0.wal']) {
    mkdirSync(at(`${path}/..`), { recursive: true });
    writeFileSync(at(path), 'etcd');
  }
});
afterEach(() => rmSync(root, { recursive: true }));

it('reuses a copy until the original changes, and then keeps it beside the new one', async () => {
  const first = await open();
  expect(await open()).toEqual(first);
  writeFileSync(at('d/member/snap/db'), 'changed');
  const second = await open();
  expect(second.earlier).toEqual([first.directory]);
  expect(readFileSync(join(second.directory, 'member/snap/db'), 'utf8')).toBe('changed');
});

it('copies the target of a symbolic link', async () => {
  renameSync(at('d/member/wal'), at('wal'));
  symlinkSync(at('wal'), at('d/member/wal'));
  writeFileSync(join((await open()).directory, 'member/wal/0.wal'), 'bundled', { flag: 'r+' });
  expect(readFileSync(at('wal/0.wal'), 'utf8')).toBe('etcd');
});

it.each([
  ['an interrupt', (controller) => controller.abort(), 'aborted'],
  ['a write to the original', () => writeFileSync(at('d/member/wal/0.wal'), 'changed'), 'another process'],
])('leaves nothing behind after %s', async (_, disturb, message) => {
  const controller = new AbortController();
  const copying = open(controller.signal);
  disturb(controller);
  await expect(copying).rejects.toThrow(message);
  expect(readdirSync(root)).toEqual(['d']);
});

it.each(['new', 'bundled'])("protects etcd's WAL if it is combined with a %s data directory", async (name) => {
  mkdirSync(at('bundled/member/snap/db'), { recursive: true });
  expect(await openWorkingCopy({ dataDir: at(name), walDir: at('d/member/wal') }, [''], undefined)).toBeDefined();
});

it('copies all members if one of them belongs to etcd', async () => {
  mkdirSync(at('all/a/member/snap/db'), { recursive: true });
  writeFileSync(at('all/a/member/snap/db/data.mdb'), '');
  renameSync(at('d'), at('all/b'));
  const { directory } = await openWorkingCopy({ dataDir: at('all') }, ['a', 'b'], undefined);
  expect(readdirSync(directory)).toEqual(['a', 'b']);
});
