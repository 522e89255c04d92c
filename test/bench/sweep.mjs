// Compares the throughput of `run --sweep` with that of etcd's `benchmark`, and with the same single runs.
//
//   npm run bench -- sweep [rounds, 1] [seconds per point, 4] [another build's dist/main.js]
//
// Sends puts, linearizable reads and serializable reads from 1, 100 and 1,000 clients. Each command gets a new member of etcd 3.6.
// After each sweep, every point is repeated with `benchmark`, as a single run, and with `benchmark` again. The ratio of the two
// `benchmark` runs shows the noise. Both tools use the same connections, keys of 48 B and values of 256 B. `benchmark range` reads
// one key, and etcdmark reads 10,000. A round takes about four minutes. Exits with 1 if `benchmark` is faster at any point.
//
// Needs `npm run peers -- 3.6.18 load-tool`, and an idle host.
import { resolve } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { CONNECT_DEFAULTS } from '../../dist/harness/measure/runner/index.js';
import { LOAD_TOOL } from '../peers/peers.mjs';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { clock, median } from './support/load.mjs';

const ROUNDS = Number(process.argv[2] ?? 1);
const DURATION_S = Number(process.argv[3] ?? 4);
const MAIN = resolve(process.argv[4] ?? `${import.meta.dirname}/../../dist/main.js`);
const CLIENTS = [1, 100, 1_000];
const [KEYS, KEY_BYTES, VALUE_BYTES] = [10_000, 48, 256];
const READ_KEY = 'k'.repeat(KEY_BYTES);
const SIZES = [`keys=${KEYS}`, `key-size=${KEY_BYTES}B`, `value-size=${VALUE_BYTES}B`];

const WORKLOADS = {
  puts: {
    set: ['reads=0'],
    words: ['put', `--key-space-size=${KEYS}`, `--key-size=${KEY_BYTES}`, `--val-size=${VALUE_BYTES}`],
  },
  'linearizable reads': { set: ['reads=100%'], words: ['range', READ_KEY, '--consistency=l'] },
  'serializable reads': { set: ['reads=100%', 'serializable=true'], words: ['range', READ_KEY, '--consistency=s'] },
};

async function onNewMember(measure) {
  const target = await startTarget({ kind: 'etcd', binary: ETCD, members: 1 }, { clock });
  try {
    return await measure(target);
  } finally {
    await target.stop();
  }
}

/** Returns the throughput of each run of the command, whatever its verdict. */
function etcdmark({ set }, choice) {
  return onNewMember(async ({ endpoints }) => {
    const load = [...[...SIZES, ...set].map((pair) => `--set=${pair}`), choice, `--duration=${DURATION_S}s`];
    const args = [MAIN, 'run', 'mixed-read-write', ...load, `--endpoints=${endpoints[0]}`, '--json', '--quiet'];
    const { stdout, stderr } = await execa(process.execPath, args, { cwd: scratch, reject: false });
    if (stdout === '') throw new Error(stderr);
    const result = JSON.parse(stdout);
    return (result.runs ?? [result]).map(({ total, partial }) => {
      if (partial || total.errors > 0) throw new Error(`etcdmark ${choice} stopped early or had errors: ${stderr}`);
      return total.ratePerS;
    });
  });
}

/** `benchmark` has no duration, so it gets as many requests as etcdmark completed. */
function benchmark({ words }, clients, ownPerS) {
  return onNewMember(async ({ endpoints, connection }) => {
    await withControl(connection, (control) => control.put({ key: READ_KEY, value: new Uint8Array(VALUE_BYTES) }));
    const connections = Math.min(clients, CONNECT_DEFAULTS.connections);
    const target = [`--endpoints=${endpoints[0]}`, `--conns=${connections}`, `--clients=${clients}`];
    const { stdout } = await execa(LOAD_TOOL, [...target, ...words, `--total=${Math.ceil(ownPerS * DURATION_S)}`]);
    const perS = Number(/Requests\/sec:\s*([\d.]+)/.exec(stdout)?.[1]);
    if (!(perS > 0) || stdout.includes('Error distribution')) throw new Error(`benchmark failed: ${stdout}`);
    return perS;
  });
}

const points = [];
for (let round = 0; round < ROUNDS; round++) {
  for (const [name, workload] of Object.entries(WORKLOADS)) {
    const swept = await etcdmark(workload, `--sweep=clients=${CLIENTS.join(',')}`);
    if (swept.length !== CLIENTS.length) throw new Error(`the sweep of ${name} has only ${swept.length} points`);
    for (const [i, clients] of CLIENTS.entries()) {
      const before = await benchmark(workload, clients, swept[i]);
      const [single] = await etcdmark(workload, `--set=clients=${clients}`);
      const after = await benchmark(workload, clients, swept[i]);
      const label = `${name}, clients=${clients}`;
      points.push({ label, sweep: swept[i], single, peer: (before + after) / 2, noise: after / before });
      const rates = [swept[i], single, before, after].map(Math.round);
      console.log(`${label}: sweep ${rates[0]}/s, single run ${rates[1]}/s, benchmark ${rates[2]}/s and ${rates[3]}/s`);
    }
  }
}

const rows = [...new Set(points.map(({ label }) => label))].map((label) => {
  const medianOf = (ratio) => median(points.filter((point) => point.label === label).map(ratio));
  const ratios = {
    'sweep / benchmark': medianOf(({ sweep, peer }) => sweep / peer),
    'single / benchmark': medianOf(({ single, peer }) => single / peer),
    'sweep / single': medianOf(({ sweep, single }) => sweep / single),
    'benchmark / itself': medianOf(({ noise }) => noise),
  };
  if (ratios['sweep / benchmark'] < 1) process.exitCode = 1;
  return [label, Object.fromEntries(Object.entries(ratios).map(([name, ratio]) => [name, Number(ratio.toFixed(2))]))];
});
console.table(Object.fromEntries(rows));
