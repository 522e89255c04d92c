/** Separates the tests from the host: they get their own temporary directory, and see only their own processes. */
import { chmodSync, copyFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { makeTempDirectory } from '../../src/harness/host/temp-directory.ts';

export function setup({ vitest }: TestProject): () => void {
  // etcdmark does not protect an etcd in a directory of this kind, so a test can put load on the disk of its own members.
  const { directory, remove } = makeTempDirectory(tmpdir());
  // Some tests run as another user, who may be unable to read the checkout.
  chmodSync(directory, 0o1777);
  process.env['TMPDIR'] = directory;
  const isLong = vitest.projects.some(({ name }) => name === 'long');
  for (const file of ['own-processes.cjs', ...(isLong ? ['late-jit.cjs'] : [])]) {
    const preload = join(directory, file);
    copyFileSync(join(import.meta.dirname, file), preload);
    chmodSync(preload, 0o644);
    process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --require=${JSON.stringify(preload)}`.trim();
  }
  return () => void remove();
}
