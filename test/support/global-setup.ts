/** Separates the tests from the host: they get their own temporary directory, and see only their own processes. */
import { randomInt } from 'node:crypto';
import { chmodSync, copyFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeTempDirectory } from '../../src/harness/measure/host/temp-directory.ts';

export function setup(): () => void {
  if (process.env['PROPERTY_SEED'] === 'random') process.env['PROPERTY_SEED'] = String(randomInt(2 ** 31));
  // etcdmark does not protect an etcd in a directory of this kind, so a test can put load on the disk of its own members.
  const { directory, remove } = makeTempDirectory(tmpdir());
  // Some tests run as another user, who may be unable to read the checkout.
  chmodSync(directory, 0o1777);
  process.env['TMPDIR'] = directory;
  const preload = join(directory, 'own-processes.cjs');
  copyFileSync(join(import.meta.dirname, 'own-processes.cjs'), preload);
  chmodSync(preload, 0o644);
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --require=${JSON.stringify(preload)}`.trim();
  return () => void remove();
}
