/**
 * Compares the bundled server with a real etcd, request by request:
 *
 *     npm run differential -- [--etcd PATH|VERSION] [--seed S] [--seeds N] [--requests N] [--parallel P]
 *         sends N random requests to both, made from the seeds S, S + 1, ...; P seeds run at the same time
 *     npm run differential -- --planted all|NAME
 *         checks that known faults in the bundled server are found
 *
 * --etcd takes a path or a version that `npm run peers` has built. The default is ETCD=path, then etcd in PATH. If an answer
 * differs and known-differences.ts does not list it, the seed, the requests and both answers are printed. Exit code 1.
 */
import { resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { fileURLToPath, pathToFileURL, URL } from 'node:url';
import { parseArgs } from 'node:util';
import { etcdOf } from '../peers/peers.mjs';
import * as differential from './differential.ts';
import { faultyProgram } from './program-files.mjs';
import { PLANTED_FAULTS } from './planted-faults.mjs';

/** Attempts to find a shorter program with the same difference. */
const MINIMIZING_RUNS = 40;
const SHOWN_STEPS = 40;
/** Fields with fewer uses than this are marked in the summary. Meant for 100,000 requests. */
const LEAST_USES = 100;

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '20' },
    requests: { type: 'string', default: '100000' },
    minimize: { type: 'string', default: String(MINIMIZING_RUNS) },
    parallel: { type: 'string', default: '4' },
    planted: { type: 'string' },
    etcd: { type: 'string', default: process.env['ETCD'] ?? 'etcd' },
    program: { type: 'string', default: fileURLToPath(new URL('../../dist/main.js', import.meta.url)) },
  },
});
const etcd = etcdOf(values.etcd);
const program = pathToFileURL(resolve(values.program)).href;
const firstSeed = number('seed');
const seeds = number('seeds');
const requests = Math.ceil(number('requests') / seeds);

const peer = differential.versionOfBinary(etcd);
process.exitCode = values.planted === undefined ? await runSeeds() : await runPlanted(values.planted);

async function runSeeds() {
  const { Coverage, differ, minimized, describeDifference } = differential;
  const coverage = new Coverage();
  const known = new Map();
  const startedMs = performance.now();
  const optionsOf = (seed) => ({ seed, requests, etcd, program });
  const reports = startPool(seeds, number('parallel'), (i) => differ(optionsOf(firstSeed + i)), hasDifference);
  for (const [i, pending] of reports.entries()) {
    const seed = firstSeed + i;
    let report = await pending;
    coverage.merge(report.coverage);
    for (const [name, count] of report.known) known.set(name, (known.get(name) ?? 0) + count);
    if (hasDifference(report)) {
      // Wait for the other seeds, because the shortening needs the processors.
      await Promise.allSettled(reports);
      console.error(`seed ${seed}: unknown difference after ${report.coverage.requests} requests`);
      console.error(describeDifference(report, SHOWN_STEPS));
      const runs = number('minimize', 0);
      if (runs > 0) {
        report = await minimized(optionsOf(seed), report, runs);
        console.error(`shortened to ${report.steps.length} steps:\n${describeDifference(report, SHOWN_STEPS)}`);
      }
      console.error(`to repeat: npm run differential -- --seed ${seed} --seeds 1 --requests ${requests}`);
      return 1;
    }
    console.log(`seed ${seed}: ${report.coverage.requests} requests agree`);
  }
  printSummary(coverage, known, (performance.now() - startedMs) / 1000);
  return 0;
}

/**
 * Runs `count` jobs, `width` at a time, and returns their results in order. No job starts after a result for which `ends` is
 * true, but the jobs before it still finish. So the output does not depend on which job was faster.
 */
function startPool(count, width, run, ends) {
  const settlers = [];
  const results = Array.from({ length: count }, () => new Promise((...settle) => settlers.push(settle)));
  let next = 0;
  let hasEnded = false;
  const work = async () => {
    while (next < count) {
      const [resolve, reject] = settlers[next];
      const job = next++;
      if (hasEnded) {
        resolve(undefined);
        continue;
      }
      try {
        const result = await run(job);
        hasEnded ||= ends(result);
        resolve(result);
      } catch (error) {
        hasEnded = true;
        reject(error);
      }
    }
  };
  for (let i = 0; i < width; i++) void work();
  // The caller awaits the results one after another, and gets an error then.
  for (const result of results) result.catch(() => undefined);
  return results;
}

function hasDifference(report) {
  return report.difference !== undefined;
}

function printSummary(coverage, known, seconds) {
  console.log(
    `\n${coverage.requests} requests compared with etcd ${peer.join('.')}, ${seeds} seeds, in ${Math.round(seconds)} s ` +
      `(${Math.round(coverage.requests / seconds)} per second): no unknown difference`,
  );
  console.log('\nknown differences, with the number of times they occurred');
  for (const { name, since } of differential.knownBeside(peer)) {
    console.log(`  ${String(known.get(name) ?? 0).padStart(7)}  ${name} [${since}]`);
  }
  const low = new Set(coverage.fieldsBelow(LEAST_USES));
  console.log('\nrequests'.padEnd(41), 'absent   valid invalid');
  for (const [field, { absent, valid, invalid }] of [...coverage.fields].sort()) {
    const impossible = differential.IMPOSSIBLE[field];
    const note = low.has(field)
      ? '  *'
      : impossible === undefined
        ? ''
        : `  never ${impossible.state}: ${impossible.why}`;
    console.log(`  ${field.padEnd(38)}${[absent, valid, invalid].map((n) => String(n).padStart(8)).join('')}${note}`);
  }
  console.log(`  * ${low.size} fields were absent, valid or invalid fewer than ${LEAST_USES} times`);
  console.log('\nmethods');
  for (const [name, count] of [...coverage.methods].sort()) console.log(`  ${String(count).padStart(7)}  ${name}`);
  console.log('\nerrors');
  for (const [name, count] of [...coverage.errors].sort()) console.log(`  ${String(count).padStart(7)}  ${name}`);
  if (coverage.missingErrors.length > 0) console.log(`  never seen: ${coverage.missingErrors.join(', ')}`);
  console.log('\ncancelled watches');
  for (const [name, count] of [...coverage.cancels].sort()) console.log(`  ${String(count).padStart(7)}  ${name}`);
  if (coverage.missingCancels.length > 0) console.log(`  never seen: ${coverage.missingCancels.join(', ')}`);
}

async function runPlanted(which) {
  const faults = PLANTED_FAULTS.filter(({ name }) => which === 'all' || name === which);
  if (faults.length === 0) throw new Error(`unknown planted fault '${which}'`);
  let missed = 0;
  const found = startPool(
    faults.length,
    number('parallel'),
    (i) => findFault(faults[i]),
    () => false,
  );
  for (const [i, pending] of found.entries()) {
    const { difference, coverage } = await pending;
    const { name, requests: within } = faults[i];
    if (difference === undefined) missed++;
    const isFound = difference !== undefined;
    console.log(
      JSON.stringify({
        fault: name,
        found: isFound,
        within,
        after: coverage.requests,
        by: difference?.what.slice(0, 400),
      }),
    );
  }
  return missed > 0 ? 1 : 0;
}

async function findFault(fault) {
  const faulty = faultyProgram(fault, program);
  try {
    const options = { seed: firstSeed, requests: fault.requests, etcd, program: faulty.program };
    return await differential.differ(options);
  } finally {
    faulty.remove();
  }
}

function number(name, least = 1) {
  const value = Number(values[name]);
  if (!Number.isInteger(value) || value < least)
    throw new Error(`--${name} must be a whole number of at least ${least}`);
  return value;
}
