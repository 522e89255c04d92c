/** Puts the files of all tests into a folder of etcdmark's own. The etcd of one test then does not make another refuse its load. */
import { chmodSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { makeTempDirectory } from '../../src/harness/host/temp-directory.ts';

export function setup(): () => void {
  const folder = makeTempDirectory(tmpdir());
  // Some tests work as another user.
  chmodSync(folder.directory, 0o1777);
  process.env['TMPDIR'] = folder.directory;
  return () => void folder.remove();
}
