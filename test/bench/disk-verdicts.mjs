// Compares the verdicts of the probe and of fio with a real etcd, on volumes with random faults.
//
//   npm run bench -- disk-verdicts [--seed 1] [--volumes 24] [--record FOLDER] [--replay] [--only etcd,fio,probe]
//
// Needs fio, `npm run peers` (or ETCD=path), and what support/slow-disk/README.md lists. A volume takes two to three minutes, on an idle machine.
// The judge is one member under ci-200-jobs, whose steady part lasts for at least two periods of a stall.
// --rows 2,3 measures only these volumes.
// With --record, every trial is stored, and a second call measures only what is missing. --replay prints what is stored.
//
// etcd's limits are 10 ms for WAL fsync p99, 150 ms for request p99, and 900 ms for the slowest request. etcd is unhealthy at 1.5 times
// any limit, and healthy below two thirds of every limit with a commit p99 under 67 ms. fio runs for five seconds, with 2,300-byte
// writes. recorded-volumes.test.ts applies the current rules to 56 recordings: 48 with random faults, and 8 with selected faults and an
// aged database. The rules were developed on them. In 24, etcd competed for CPU with three other recordings.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { parse, stringify } from 'yaml';
import { seededRandom } from '../../dist/common/base/random.js';
import { etcdHealth, LIMITS_MS } from './support/etcd-health.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const { values: args } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    volumes: { type: 'string', default: '24' },
    only: { type: 'string', default: 'etcd,fio,probe' },
    record: { type: 'string' },
    replay: { type: 'boolean' },
    rows: { type: 'string' },
  },
});
const ROOT = join(import.meta.dirname, '../..');
const ETCD = process.env.ETCD ?? join(ROOT, 'dist/peers/3.6.18/etcd');

const scratch = mkdtempSync(join(tmpdir(), 'etcdmark-bench-verdicts-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
const folder = args.record ?? scratch;
mkdirSync(folder, { recursive: true });

/** Every second volume has mild faults. The kinds take turns, so that each occurs, and some volumes get a second one. */
function drawVolumes(count, random) {
  const between = (low, high) => Number((low * (high / low) ** random.float()).toPrecision(2));
  const mild = [
    () => ({ STALL_MS: between(40, 300), STALL_EVERY_S: between(20, 45) }),
    () => ({ MIB_PER_S: between(150, 1000) }),
    () => ({ WAKE_MS: between(0.3, 2) }),
    () => ({ SLOW_SHARE: between(0.0001, 0.001), SLOW_MS: between(5, 40) }),
  ];
  const severe = [
    () => ({ STALL_MS: between(700, 3000), STALL_EVERY_S: between(20, 45) }),
    () => ({ MIB_PER_S: between(5, 50) }),
    () => ({ WAKE_MS: between(8, 50), IDLE_MS: between(3, 30) }),
    () => ({ STALL_MS: between(150, 900), STALL_EVERY_S: between(3, 20) }),
    () => ({ SLOW_SHARE: between(0.003, 0.03), SLOW_MS: between(20, 100) }),
    () => ({ SYNC_MS: between(2, 12) }),
  ];
  return Array.from({ length: count }, (_, i) => {
    const kinds = i % 2 === 0 ? mild : severe;
    const second = random.float() < 0.4 ? kinds[random.below(kinds.length)]() : {};
    return { SYNC_MS: between(0.1, 0.6), ...second, ...kinds[(i >> 1) % kinds.length]() };
  });
}

async function etcdmark(...words) {
  const command = [join(ROOT, 'dist/main.js'), ...words, '--json', '--quiet'];
  const { stdout, stderr } = await execa(process.execPath, command, { reject: false });
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

/** The push of ci-200-jobs, and then its steady load. */
async function underLoad(steadyS, ...target) {
  const profile = parse(readFileSync(join(ROOT, 'profiles/ci-200-jobs.yaml'), 'utf8'));
  const [push, steady] = profile.phases;
  profile.phases = [push, { ...steady, duration: `${steadyS}s` }];
  const output = mkdtempSync(join(scratch, 'run-'));
  const file = join(output, 'ci-200-jobs.yaml');
  writeFileSync(file, stringify(profile));
  const { server, total } = await etcdmark('run', file, ...target, '--output', output);
  return { latencies: [server.walFsyncMs, server.backendCommitMs, total.responseMs], errors: total.errors };
}

const TRIALS = {
  etcd: (path, { STALL_EVERY_S = 0 }) =>
    underLoad(Math.ceil(Math.max(20, 2 * STALL_EVERY_S)), '--etcd', ETCD, '--members', '1', '--data-root', path),
  /** Ends after 5 s, because the 22 MiB take minutes on a slow volume. */
  async fio(path) {
    const flags = '--name=wal --rw=write --ioengine=sync --fdatasync=1 --bs=2300 --size=22m --runtime=5 --unlink=1';
    const { stdout } = await execa('fio', [...flags.split(' '), `--directory=${path}`, '--output-format=json']);
    return { p99Ms: JSON.parse(stdout).jobs[0].sync.lat_ns.percentile['99.000000'] / 1e6 };
  },
  probe: (path) => etcdmark('probe', path),
};

const nameOf = (faults) =>
  Object.entries(faults)
    .map((entry) => entry.join('='))
    .join(' ');
const fileOf = (faults, trial) => join(folder, `${nameOf(faults).replaceAll(' ', ',')}.${trial}.json`);

/** An idle virtual machine can still be on a busy host, which slows etcd and the volume down. Source: proc_stat(5). */
const stolenS = () => Number(readFileSync('/proc/stat', 'utf8').split(/\s+/)[8]) / 100;

/** With 0.36, etcd's median doubled. */
const MOST_STOLEN_CPUS = 0.1;

async function measure(faults) {
  const missing = args.only.split(',').filter((trial) => !existsSync(fileOf(faults, trial)));
  if (missing.length === 0) return;
  // Neither etcd nor the probe always gets the unused volume.
  if (volumes.indexOf(faults) % 4 >= 2) missing.reverse();
  await withSlowVolume({ ...faults, SIZE: '4G' }, async (path) => {
    for (const trial of missing) {
      const [stolenBeforeS, startMs] = [stolenS(), Date.now()];
      const result = await TRIALS[trial](path, faults);
      const stolenCpus = (1000 * (stolenS() - stolenBeforeS)) / (Date.now() - startMs);
      if (stolenCpus > MOST_STOLEN_CPUS)
        throw new Error(`the host took ${stolenCpus.toFixed(2)} CPUs during ${trial}: run it again`);
      writeFileSync(fileOf(faults, trial), JSON.stringify({ ...result, stolenCpus }));
      await execa('sync', ['--file-system', path]);
    }
  });
  console.error(`measured ${nameOf(faults)}`);
}

function rowOf(faults) {
  const files = Object.keys(TRIALS).map((trial) => fileOf(faults, trial));
  if (!files.every(existsSync)) return [];
  const [etcd, fio, probe] = files.map((file) => JSON.parse(readFileSync(file, 'utf8')));
  const truth = etcdHealth(etcd.latencies, etcd.errors);
  return [{ faults, etcd, probe, truth, fio: { ...fio, verdict: fio.p99Ms < LIMITS_MS[0] ? 'pass' : 'fail' } }];
}

/** Returns whether the probe meets its three targets. */
function print(rows) {
  const answer = ({ verdict }) => ({ pass: 'Yes', fail: 'No', inconclusive: 'Cannot tell' })[verdict];
  const ms = (value) => value.toFixed(value < 10 ? 1 : 0);
  const p99s = (latencies) => latencies.map(({ p99 }) => ms(p99)).join(' / ');
  console.log(
    '| volume | etcd | WAL / commit / response | longest | probe | WAL / commit / wait | fio |\n|-|-|-|-|-|-|-|',
  );
  for (const { faults, etcd, fio, probe, truth } of rows) {
    const probed = p99s([probe.walFsyncMs, probe.backendCommitMs, probe.writeWaitMs]);
    console.log(
      `| ${nameOf(faults)} | ${truth} | ${p99s(etcd.latencies)} | ${ms(etcd.latencies[2].max)} | ${answer(probe)} | ${probed} | ${answer(fio)}, ${ms(fio.p99Ms)} |`,
    );
  }
  const [bad, good] = ['misses', 'healthy'].map((truth) => rows.filter((row) => row.truth === truth));
  const yes = (some, tool) => some.filter((row) => row[tool].verdict === 'pass').length;
  const bucket = ({ p99 }) => Math.max(0, Math.ceil(Math.log2(p99)));
  const near = rows.filter(({ etcd, probe }) => Math.abs(bucket(etcd.latencies[0]) - bucket(probe.walFsyncMs)) <= 1);
  console.log(`
p99 in ms. Seed ${args.seed}, ${rows.length} of ${volumes.length} volumes.
etcd misses a limit by a factor of 1.5 on ${bad.length}: Yes from the probe ${yes(bad, 'probe')}, from fio ${yes(bad, 'fio')}
etcd stays under two thirds of each limit on ${good.length}: Yes from the probe ${yes(good, 'probe')}, from fio ${yes(good, 'fio')}
The probe's p99 is in the bucket of etcd's WAL p99, or next to it, on ${near.length}`);
  const hasBoth = good.length > 0 && bad.length > 0;
  return (
    hasBoth && yes(bad, 'probe') === 0 && yes(good, 'probe') >= 0.9 * good.length && near.length >= 0.9 * rows.length
  );
}

const volumes = drawVolumes(Number(args.volumes), seededRandom(Number(args.seed)));
const wanted = args.rows?.split(',').map((row) => volumes[row - 1]) ?? volumes;
for (const faults of args.replay ? [] : wanted) {
  await measure(faults).catch((error) => console.error(`${nameOf(faults)}: ${error.message}`));
}
const rows = volumes.flatMap(rowOf);
process.exitCode = print(rows) && rows.length === volumes.length ? 0 : 1;
