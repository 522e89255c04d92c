// Compares the estimated maintenance times with a real etcd's restart, defragmentation, catch-up and restore.
//
//   npm run bench -- maintenance [VOLUME.DATABASE...] [--record FOLDER]
//
// Needs `npm run peers` (or ETCD=path), and what support/stacks/README.md lists. A case takes about two minutes. The estimates use
// the volume's configured throughput. Fails if one is off by more than a factor of 1.5 and by more than 2 s.
// With --record, the databases and results are stored, and a second call measures only what is missing.
//
// A member restarts with an empty page cache, is defragmented, gets a learner over the loopback interface, and is restored from a
// backup. The leader and the backup are in memory. The formulas were developed on all cases but the one with 800,000 keys.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { maintenanceSeconds } from '../../dist/harness/rules/maintenance.js';
import { formatBytes } from '../../dist/harness/base/format/figures.js';
import { scratch } from './support/etcdmark.mjs';
import { onStack, STACKS } from './support/stacks.mjs';

const VOLUMES = {
  gp3: STACKS['qemu-3000'].settings,
  slow: { KIND: 'qemu', MIB_PER_S: 40 },
  fast: { KIND: 'qemu', MIB_PER_S: 250, FS: 'xfs' },
};
const DATABASES = {
  full: { written: 120_000, valueBytes: 3000 },
  sparse: { written: 60_000, keys: 9000, valueBytes: 6000 },
  small: { written: 800_000, valueBytes: 600 },
};
const CASES = ['gp3.full', 'gp3.sparse', 'slow.full', 'slow.sparse', 'fast.small'];
const TIMER = [process.execPath, join(import.meta.dirname, 'support/time-maintenance.mjs')];

const { values: args, positionals } = parseArgs({
  allowPositionals: true,
  options: { record: { type: 'string', default: scratch } },
});

console.log('| MiB/s | File | In use | Keys | Restart | Defragmentation | Catch-up | Restore |\n|-|-|-|-|-|-|-|-|');
for (const name of positionals.length > 0 ? positionals : CASES) {
  const [volume, shape] = name.split('.');
  const file = join(args.record, `${name}.json`);
  const command = [...TIMER, join(args.record, shape), JSON.stringify(DATABASES[shape])];
  if (!existsSync(file)) writeFileSync(file, JSON.stringify(await onStack(VOLUMES[volume], ...command)));
  const { database, times } = JSON.parse(readFileSync(file, 'utf8'));
  const { MIB_PER_S } = VOLUMES[volume];
  const estimates = maintenanceSeconds(database, { writeBytesPerS: MIB_PER_S * 2 ** 20 });
  const cells = Object.entries(times).map(([operation, realS]) => {
    const [lowS, highS] = [realS, estimates[operation]].sort((a, b) => a - b);
    const text = `${estimates[operation].toFixed(1)} / ${realS.toFixed(1)}`;
    if (highS <= Math.max(1.5 * lowS, lowS + 2)) return text;
    process.exitCode = 1;
    return `**${text}**`;
  });
  const sizes = [formatBytes(database.fileBytes), formatBytes(database.inUseBytes), database.keys.toLocaleString('en')];
  console.log(`| ${[MIB_PER_S, ...sizes, ...cells].join(' | ')} |`);
}
console.log('\nFigures are seconds, estimated / real. Misses are bold.');
