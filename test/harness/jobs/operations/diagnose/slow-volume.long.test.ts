/** Runs every installed etcd on a slow volume, so that a message that a new version renames is noticed. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, it } from 'vitest';
import { fileSaver } from '../../plan/planned.ts';
import { countEvents, offline } from './support.ts';

const PEERS = join(import.meta.dirname, '../../../../../dist/peers');
const built = existsSync(PEERS) ? readdirSync(PEERS).map((version) => join(PEERS, version, 'etcd')) : [];
const etcds = [...new Set([process.env['ETCD'] ?? '', '/usr/bin/etcd', ...built])].filter((path) => existsSync(path));
const REQUIREMENTS =
  'pkg-config fuse3 && which cc curl && test -w /dev/fuse && losetup -f && unshare --pid --net --fork --mount-proc ip link';
const canRun = etcds.length > 0 && spawnSync('sh', ['-c', REQUIREMENTS]).status === 0;
const WRITES = 3;
const save = fileSaver();

describe.skipIf(!canRun)('a real etcd on a volume with slow flushes (needs root and FUSE)', () => {
  it.concurrent.for(etcds)(
    '%s logs slow fsyncs and slow traces in a format that the log parser recognizes',
    { timeout: 600_000 },
    async (etcd, { expect }) => {
      const env = { SYNC_MS: '1050', WRITES: String(WRITES) };
      const { stdout } = await execa(join(import.meta.dirname, 'record-slow-volume'), [etcd, '--logger', 'zap'], {
        env,
      });
      const log = save(`${etcds.indexOf(etcd)}.log`, stdout);
      const [traces, syncs, starts, elections] = await countEvents(log, [
        'slow-trace',
        'slow-sync',
        'start',
        'election',
      ]);
      expect(traces).toBeGreaterThanOrEqual(WRITES);
      expect(syncs).toBeGreaterThanOrEqual(WRITES);
      expect(starts).toBe(1);
      expect(elections).toBeGreaterThan(0);
      expect(await offline({ log })).toMatchObject({ cause: 'disk', member: 'm1' });
    },
  );
});
