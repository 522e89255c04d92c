// Probes a healthy, a slow and a stalling disk on a quiet host and on four disturbed ones.
//
//   npm run bench -- host-noise [--duration 30s] [--disks healthy,slow] [--hosts pauses,cpu-quota] [--record FOLDER]
//
// Needs what support/slow-disk/README.md lists. No bad disk may pass, no healthy one may fail, and at most three may be inconclusive.
//
// The published result is from --duration 15s --disks healthy,slow --hosts freezes,busy-cpus,cpu-quota: freezes of 20 ms, busy CPUs, and
// a quota of 0.1 CPUs. On the slow disk, 2% of the flushes take 15 ms.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { etcdmarkOnHost, HOSTS } from './support/noisy-host.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const DISKS = {
  healthy: { SYNC_MS: 0.3 },
  slow: { SYNC_MS: 0.3, SLOW_SHARE: 0.02, SLOW_MS: 15 },
  stalling: { SYNC_MS: 0.3, STALL_MS: 1500, STALL_EVERY_S: 11 },
};
const MAX_UNDECIDED = 3;

const { values: args } = parseArgs({
  options: {
    duration: { type: 'string', default: '30s' },
    disks: { type: 'string', default: Object.keys(DISKS).join() },
    hosts: { type: 'string', default: Object.keys(HOSTS).join() },
    record: { type: 'string' },
  },
});
if (args.record) mkdirSync(args.record, { recursive: true });

let [wrong, undecided] = [0, 0];
console.log('| Disk | Host | Disk verdict | Host verdict | fsync p99 (ms) | When quiet | Causes |\n|-|-|-|-|-|-|-|');
for (const disk of args.disks.split(',')) {
  for (const host of args.hosts.split(',')) {
    const probe = await withSlowVolume({ ...DISKS[disk], TMPDIR: '/dev/shm' }, (path) =>
      etcdmarkOnHost(host, 'probe', path, '--duration', args.duration),
    );
    if (args.record) writeFileSync(join(args.record, `${disk}.${host}.json`), JSON.stringify(probe));
    const { diskVerdict, hostVerdict, walFsyncMs, hostDelays, checks } = probe;
    const p99s = [walFsyncMs, hostDelays.split.quiet.walFsyncMs].map((latency) => latency?.p99.toFixed(1));
    const causes = [...new Set(checks.flatMap(({ causeCode }) => causeCode ?? []))].join(', ');
    console.log(`| ${[disk, host, diskVerdict, hostVerdict, ...p99s, causes].join(' | ')} |`);
    if (diskVerdict === 'inconclusive') undecided += 1;
    else if ((diskVerdict === 'pass') !== (disk === 'healthy')) wrong += 1;
  }
}
console.log(`\n${wrong} wrong, ${undecided} inconclusive`);
process.exitCode = wrong === 0 && undecided <= MAX_UNDECIDED ? 0 : 1;
