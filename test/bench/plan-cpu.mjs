// Fits the CPU time that the leader of a real etcd with TLS needs per request, from which a plan takes its CPUs.
//
//   npm run bench -- plan-cpu [FILE]
//
// FILE keeps the measurements, and a workload that it already has is not run again.
// Needs `npm run peers` (or ETCD=path), and an idle host for about three minutes.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { FITTED, HELD_OUT } from './support/cpu-workloads.mjs';
import { ETCD, etcdmark, scratch } from './support/etcdmark.mjs';

/** The estimate for each held-out workload must be within this factor of its measurement. A plan's margin is a factor of 2. */
const TOLERANCE = 1.5;
const MEMBERS = 3;
const WARMUP_S = 1;
const DURATION_S = 5;

const [file = join(scratch, 'measured.json')] = process.argv.slice(2);
const measured = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};

function toProfile(workload) {
  const phases = [{ name: 'load', kind: 'hold', duration: `${DURATION_S}s` }];
  return { schemaVersion: 1, name: 'cpu', description: 'CPU cost', warmup: `${WARMUP_S}s`, phases, ...workload };
}

async function measure(workload) {
  const profile = join(scratch, 'cpu.yaml');
  writeFileSync(profile, JSON.stringify(toProfile(workload)));
  const run = await etcdmark('run', profile, '--etcd', ETCD, '--members', `${MEMBERS}`, '--tls');
  const { samples, total, watch, schedule, generator } = run;
  return { samples, ratePerS: total.ratePerS, errorShare: total.errorShare, events: watch?.events, schedule, connections: generator.connections };
}

for (const [name, workload] of Object.entries({ ...FITTED, ...HELD_OUT })) {
  measured[name] ??= await measure(workload);
  writeFileSync(file, JSON.stringify(measured));
  console.log(name, measured[name].ratePerS);
}
