// Fits the CPU time that the leader of a real etcd with TLS needs per request, from which a plan takes its CPUs.
//
//   npm run bench -- plan-cpu [FILE]
//
// Prints the fitted costs for src/harness/rules/planning/cpu.ts, and checks the plan's current costs on workloads that the fit does not see.
// FILE keeps the measurements, and a workload that it already has is not run again.
// Needs `npm run peers` (or ETCD=path), and an idle host for about five minutes.
//
// Each of the 16 fitted workloads runs for 5 s on three members. The fit minimizes the squared relative error of the leader's median CPU
// use. A held-out workload should be within a factor of 1.5. The clients share eight connections, without authentication. The cost per
// request falls as the rate rises, because etcd batches more.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { sumRates } from '../../dist/harness/rules/estimate/requests.js';
import { deriveObjects } from '../../dist/harness/measure/capacity/sources/from-profile.js';
import { cpuUse, leaderLoad } from '../../dist/harness/rules/planning/cpu.js';
import { sum } from '../../dist/harness/base/stats/index.js';
import { composeProfile, parseProfile } from '../../dist/harness/workload/index.js';
import { FITTED, HELD_OUT } from './support/cpu-workloads.mjs';
import { ETCD, etcdmark, scratch } from './support/etcdmark.mjs';
import { median } from './support/load.mjs';

/** The estimate for each held-out workload must be within this factor of its measurement. A plan's margin is a factor of 2. */
const TOLERANCE = 1.5;
const MEMBERS = 3;
const WARMUP_S = 1;
const DURATION_S = 5;
/** The sample after the warm-up still includes a part of it. */
const FIRST_SAMPLE_S = WARMUP_S + 0.5;
/** Enough for the printed digits to settle. */
const FIT_ROUNDS = 10_000;

const [file = join(scratch, 'measured.json')] = process.argv.slice(2);
const runs = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};

function toProfile({ objects, sources, watches }) {
  const phases = [{ name: 'load', kind: 'hold', duration: `${DURATION_S}s` }];
  return {
    schemaVersion: 1,
    name: 'cpu',
    description: 'CPU cost',
    warmup: `${WARMUP_S}s`,
    phases,
    objects,
    sources,
    watches,
  };
}

async function runWorkload(workload, members) {
  const profile = join(scratch, 'cpu.yaml');
  writeFileSync(profile, JSON.stringify(toProfile(workload)));
  const { samples, schedule } = await etcdmark('run', profile, '--etcd', ETCD, '--members', `${members}`, '--tls');
  return { samples, schedule };
}

/** The rates that a plan derives from the profile, reduced by `share` for a run that fell behind. */
function deriveLoad(workload, share) {
  const profile = composeProfile(parseProfile(toProfile(workload), 'cpu'), () => undefined);
  const { parts } = deriveObjects(profile, {});
  const writesOf = ({ updatesPerS, createsPerS, revokedShare = 0 }) => updatesPerS + (2 + revokedShare) * createsPerS;
  const means = parts.map(({ requests }) => requests.mean);
  return {
    ...sumRates(means, share),
    writesPerS: share * sum(parts, writesOf),
    writtenBytesPerS: share * sum(parts, (part) => (part.updatesPerS + part.createsPerS) * part.valueBytes),
  };
}

async function measure(name, workload) {
  const { members = MEMBERS } = workload;
  runs[name] ??= await runWorkload(workload, members);
  writeFileSync(file, JSON.stringify(runs));
  const { samples, schedule } = runs[name];
  const steady = samples.filter(({ t }) => t > FIRST_SAMPLE_S && t < WARMUP_S + DURATION_S);
  const leader = steady.filter(({ metrics }) => metrics.isLeader);
  const medianOf = (metric) => median(leader.map(({ metrics }) => metrics[metric] ?? 0));
  const meanSentBytesPerS = (list) => sum(list, ({ metrics }) => metrics.clientSentBytesPerS ?? 0) / list.length;
  return {
    members,
    load: deriveLoad(workload, schedule.plannedS / schedule.tookS),
    cpus: medianOf('cpuPercent') / 100,
    otherCpus: medianOf('otherProgramsCpus'),
    // The load generator's eight connections do not divide evenly among three members.
    clientShare: meanSentBytesPerS(leader) / (members * meanSentBytesPerS(steady)),
  };
}

/** Minimizes the squared relative error by coordinate descent, with no negative cost. */
function fitCosts(points) {
  const rows = points.map(({ load, clientShare, cpus }) => {
    const rates = Object.entries({ base: 1, ...leaderLoad(load, 1 / clientShare) });
    return Object.fromEntries(rates.map(([name, perS]) => [name, perS / cpus]));
  });
  const names = Object.keys(rows[0]);
  const costs = Object.fromEntries(names.map((name) => [name, 0]));
  const residual = (row) => 1 - sum(names, (name) => costs[name] * row[name]);
  for (let round = 0; round < FIT_ROUNDS; round++) {
    for (const name of names) {
      const step = sum(rows, (row) => row[name] * residual(row)) / sum(rows, (row) => row[name] ** 2);
      costs[name] = Math.max(0, costs[name] + step);
    }
  }
  return costs;
}

async function measureAll(title, workloads) {
  console.log(`\n${title.padEnd(36)}Measured   Plan   Ratio   Other processes (CPUs)`);
  const points = [];
  for (const [name, workload] of Object.entries(workloads)) {
    const point = await measure(name, workload);
    const { usedCpus } = cpuUse(point.load, point.members);
    const ratio = usedCpus / point.cpus;
    const figures = [point.cpus, usedCpus, ratio, point.otherCpus].map((figure) => figure.toFixed(2).padStart(8));
    console.log(name.padEnd(36) + figures.join(''));
    points.push({ ...point, ratio });
  }
  return points;
}

const costs = fitCosts(await measureAll('Fitted', FITTED));
console.log('\nFitted CPUs (base), and CPU seconds per unit of each rate');
for (const [name, cost] of Object.entries(costs)) console.log(name.padEnd(20) + cost.toExponential(1));

const heldOut = await measureAll('Held out', HELD_OUT);
const misses = heldOut.filter(({ ratio }) => Math.max(ratio, 1 / ratio) > TOLERANCE);
console.log(`\n${heldOut.length - misses.length} of ${heldOut.length} are within a factor of ${TOLERANCE}.`);
if (misses.length > 0) process.exitCode = 1;
