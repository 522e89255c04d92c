// Compares the grids of a real etcd, the bundled server and saved disk models on three throttled volumes.
//
//   npm run bench -- disk-grid [DIRECTORY]
//
// Takes about 12 minutes, and needs what `stacks` needs. Saves the three results in DIRECTORY. No cell may pass in one grid and fail in
// that of etcd.
//
// Each grid has the three 10 s workloads of `assess`, and each model comes from a 30 s probe. The simulation of rate limits was designed
// on the two QEMU volumes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { modelFromProbe } from '../../dist/harness/rules/disk/model.result.js';
import { serializeModel } from '../../dist/common/disk-models/model-file.js';
import { ETCD, etcdmark, scratch } from './support/etcdmark.mjs';
import { etcdmarkOnStacks, STACKS } from './support/stacks.mjs';

const [directory = scratch] = process.argv.slice(2);
const NAMES = ['blkio-5000', 'qemu-500', 'qemu-6mib'];
const volumes = NAMES.map((name) => STACKS[name].settings);
const assess = (...flags) => etcdmarkOnStacks(volumes, 'assess', '--duration', '10s', '--output', scratch, ...flags);

const etcd = await assess('--etcd', ETCD, '--probe-duration', '1s');
const bundled = await assess('--probe-duration', '30s');
const probes = [...new Map(bundled.disks.map(({ model, run }) => [model, run.disk])).values()];
const models = NAMES.map((name, i) => {
  const file = join(scratch, `${name}.json`);
  writeFileSync(file, serializeModel(modelFromProbe(probes[i], name)));
  return file;
});
const grids = { etcd, bundled, simulated: await etcdmark('assess', '--disk-model', models.join(',')) };

for (const [name, grid] of Object.entries(grids)) writeFileSync(join(directory, `${name}.json`), JSON.stringify(grid));
for (const [i, { run, verdict }] of etcd.disks.entries()) {
  const cells = Object.entries(grids).map(([name, { disks }]) => ({ name, ...disks[i] }));
  const texts = cells.map((cell) => `${cell.name} ${cell.verdict} ${cell.run.server.walFsyncMs.p99.toFixed(1)} ms`);
  console.log(`${NAMES[Math.floor((i * NAMES.length) / etcd.disks.length)]}, ${run.profile.name}: ${texts.join(', ')}`);
  if (cells.some((cell) => [cell.verdict, verdict].sort().join() === 'fail,pass')) process.exitCode = 1;
}
