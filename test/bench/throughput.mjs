// Compares the probe's write and read throughput with 30 s of fio, on volumes with and without a burst allowance.
//
//   npm run bench -- throughput [MIB_PER_S...]
//
// Needs fio, and what support/stacks/README.md lists. Each limit (default: 30, 125 and 250) takes three minutes.
// Each trial gets a new volume. Exits with 1 if a figure is more than 15% from fio's.
//
// A 10 s probe is compared with fio's direct 1 MiB writes and reads, on memory-backed QEMU volumes with 3,000 IOPS. The size of the
// probe's reads was chosen on these volumes.
import process from 'node:process';
import { etcdmarkOnStack, onStack } from './support/stacks.mjs';

const TOLERANCE = 0.15;
const FIO = '--name=large --bs=1m --size=64m --direct=1 --ioengine=libaio --iodepth=4 --time_based --runtime=30';
const mib = (bytes) => (bytes / 2 ** 20).toFixed(1);

console.log('| Limit | Allowance | fio write | Probe write | fio read | Probe read | Verdict | Warnings |');
console.log('|-|-|-|-|-|-|-|-|');
for (const limit of process.argv.length > 2 ? process.argv.slice(2) : [30, 125, 250]) {
  for (const allowance of [undefined, { BURST_IOPS: 3000, BURST_MIB_PER_S: limit }]) {
    const settings = { KIND: 'qemu', IOPS: 3000, MIB_PER_S: limit, ...allowance };
    const { traits, verdict, warnings } = await etcdmarkOnStack(settings, 'probe', '--duration=10s');
    const cells = [limit, allowance ? '1 s' : 'none'];
    for (const [rw, { bytesPerS, mayBeBurst }] of Object.entries({ write: traits, read: traits.coldRead })) {
      const { jobs } = await onStack(
        settings,
        'fio',
        ...FIO.split(' '),
        `--rw=${rw}`,
        '--output-format=json',
        '--directory',
      );
      const error = bytesPerS / jobs[0][rw].bw_bytes - 1;
      cells.push(
        mib(jobs[0][rw].bw_bytes),
        `${mib(bytesPerS)} (${(100 * error).toFixed(1)}%${mayBeBurst ? ', may be a burst' : ''})`,
      );
      if (Math.abs(error) > TOLERANCE) process.exitCode = 1;
    }
    console.log(`| ${[...cells, verdict, warnings.map(({ code }) => code).join(', ')].join(' | ')} |`);
  }
}
console.log('\nFigures are in MiB/s.');
