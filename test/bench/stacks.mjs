// Compares the probe with a real etcd on storage stacks from other projects, and applies the probe's remedies.
//
//   npm run bench -- stacks [NAME...] [--record FOLDER] [--only etcd,fio,probe,remedy]
//
// Needs fio, `npm run peers` (or ETCD=path), and what support/stacks/README.md lists. A volume takes two to four minutes.
// The judge is one member under ci-200-jobs for 40 s, with the limits of disk-verdicts. Each trial gets a new volume.
// With --record, every trial is stored, and a second call measures only what is missing.
//
// The probe also runs for 40 s, and again after its worst-case remedy, which assumes no burst allowance. fio writes 22 MiB in 2,300-byte
// writes, each with an fdatasync, and passes with a p99 below 10 ms. The rules that name a cause were tuned on these volumes.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { etcdHealth } from './support/etcd-health.mjs';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { applyRemedy, etcdmarkOnStack, onStack, STACKS } from './support/stacks.mjs';

const { values: args, positionals } = parseArgs({
  allowPositionals: true,
  options: { record: { type: 'string', default: scratch }, only: { type: 'string', default: 'etcd,fio,probe,remedy' } },
});
mkdirSync(args.record, { recursive: true });

const FIO = '--name=wal --rw=write --ioengine=sync --fdatasync=1 --bs=2300 --size=22m --output-format=json';
const RUN = ['ci-200-jobs', '--duration', '40s', '--etcd', ETCD, '--members', '1', '--output', scratch, '--data-root'];
const probeOn = (settings) => etcdmarkOnStack(settings, 'probe', '--duration', '40s');

async function recorded(name, trial, measure) {
  const file = join(args.record, `${name}.${trial}.json`);
  if (!existsSync(file) && args.only.split(',').includes(trial)) writeFileSync(file, JSON.stringify(await measure()));
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

const cell = (verdict, ms) => (verdict ? `${verdict}, ${ms.toFixed(1)}` : '');
const probeCell = (probe) => cell(probe?.diskVerdict, probe?.checks.find(({ id }) => id === 'wal-fsync').measured);

console.log('| Volume | fio | etcd | Probe | Cause | Remedy | Afterward |\n|-|-|-|-|-|-|-|');
for (const name of positionals.length > 0 ? positionals : Object.keys(STACKS)) {
  const { settings, cause } = STACKS[name];
  const fio = await recorded(name, 'fio', () => onStack(settings, 'fio', ...FIO.split(' '), '--directory'));
  const run = await recorded(name, 'etcd', () => etcdmarkOnStack(settings, 'run', ...RUN));
  const probe = await recorded(name, 'probe', () => probeOn(settings));
  const hasFailed = probe?.diskVerdict === 'fail';
  const remedied = hasFailed ? applyRemedy(settings, probe) : undefined;
  const after = remedied && (await recorded(name, 'remedy', () => probeOn(remedied)));
  const health =
    run && etcdHealth([run.server.walFsyncMs, run.server.backendCommitMs, run.total.responseMs], run.total.errors);
  const fioMs = fio?.jobs[0].sync.lat_ns.percentile['99.000000'] / 1e6;
  const cells = [
    cell(fio && (fioMs < 10 ? 'pass' : 'fail'), fioMs),
    cell(health, run?.server.walFsyncMs.p99),
    probeCell(probe),
    ...(hasFailed ? [probe.cause, probe.next] : ['', '']),
    probeCell(after),
  ];
  console.log(`| ${name} | ${cells.join(' | ')} |`);
  const expected = { healthy: 'pass', misses: 'fail' }[health];
  const disagrees = probe && expected && probe.diskVerdict !== expected;
  if (disagrees || (hasFailed && probe.causeCode !== cause) || (after && after.verdict !== 'pass'))
    process.exitCode = 1;
}
console.log('\nFigures are WAL fsync p99 in ms.');
