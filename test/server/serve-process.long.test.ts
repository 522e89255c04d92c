import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

// The bytecode is stored beside the server's code. No member of another test starts from this copy.
const root = mkdtempSync(join(tmpdir(), 'etcdmark-bytecode-'));
const folder = join(root, 'dist/bundle/server');

beforeAll(() => {
  mkdirSync(join(root, 'dist'));
  for (const path of ['package.json', 'dist/main.js', 'dist/bundle'])
    cpSync(path, join(root, path), { recursive: true });
  symlinkSync(join(process.cwd(), 'node_modules'), join(root, 'node_modules'));
  for (const name of stored()) rmSync(join(folder, name));
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

const stored = (): string[] => readdirSync(folder).filter((name) => name.includes('.bytecode'));
const version = (...flags: string[]): string =>
  execFileSync(process.execPath, [...flags, join(root, 'dist/main.js'), 'serve', '--version'], { encoding: 'utf8' });

it('caches bytecode at the first start, reuses it, and replaces an incompatible or corrupt cache', () => {
  const answer = version();
  expect(answer).toMatch(/^etcd Version: 3\./);
  const [name, ...others] = stored();
  expect(others).toEqual([]);
  const file = join(folder, name!);
  const first = readFileSync(file);
  expect(version()).toBe(answer);
  expect(readFileSync(file).equals(first)).toBe(true);

  expect(version('--max-semi-space-size=2')).toBe(answer);
  expect(readFileSync(file).equals(first)).toBe(false);

  const current = readFileSync(file);
  // Some versions of V8 crash on bytecode that is damaged in the middle.
  const flipped = Buffer.from(current).fill(0x5a, current.length / 2, current.length / 2 + 64);
  for (const damaged of [Buffer.alloc(0), Buffer.from('no bytecode'), current.subarray(0, 100_000), flipped]) {
    writeFileSync(file, damaged);
    expect(version('--max-semi-space-size=2')).toBe(answer);
    expect(readFileSync(file).length).toBeGreaterThan(100_000);
    expect(readFileSync(file).equals(damaged)).toBe(false);
  }
  expect(stored()).toEqual([name]);
});
