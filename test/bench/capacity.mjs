// Compares the figures of `etcdmark plan` with what a real etcd then needs.
//
//   npm run bench -- capacity ETCD [SEED [LOAD]]
//
// ETCD is the path of an etcd binary. Ten loads are drawn at random, so the plan cannot have been fitted to them. Each one fills etcd with
// objects, writes to it at a known rate with compactions every few seconds, and reads its metrics. SEED repeats a draw, and LOAD one load of
// it, from 1 to 10. Fails if a figure is wrong by more than 10 % (memory: 25 %), or if fewer than 90 % of the measured figures are within the
// range that the plan states.
import { tmpdir } from 'node:os';
import process from 'node:process';
import { seededRandom } from '../../dist/common/base/random.js';
import { measured } from '../../dist/harness/rules/estimate/estimate.js';
import { estimateUsage } from '../../dist/harness/rules/estimate/needs.js';
import { measureScenario } from './support/capacity-run.mjs';

/** Loads of one draw. Their numbers of objects are spread from the fewest to the most. */
const LOADS = 10;
const KINDS = ['pods', 'leases', 'configmaps', 'secrets', 'events', 'nodes'];
const OBJECTS = [500, 1_000_000];
const VALUE_BYTES = [200, 60_000];
const WRITES_PER_S = [30, 500];
/** What the disk and memory of a small machine carry without becoming the subject of the measurement. */
const MOST_OBJECT_BYTES = 500e6;
const MOST_WRITTEN_BYTES_PER_S = 5e6;
const COMPACT_EVERY_S = [2, 6];
/** A draw with few writes lasts longer, so that entries of the load have replaced those of the preparation in the log after half of it. */
const LEAST_WRITES = 1200;
/** The spread of sizes within a kind; custom resources differ most. */
const MOST_SIGMA = 1;
/** Compaction intervals that the load lasts. The database is largest at the end of each. */
const INTERVALS = 5.95;
/** Entries of the log that the member keeps in memory. With the usual 5,000, a scenario would have to last for minutes. */
const LOG_ENTRIES = 500;
const FLAGS = [`--snapshot-catchup-entries=${LOG_ENTRIES}`];
const LIMITS = { database: 0.1, 'WAL bytes/s': 0.1, 'WAL syncs/s': 0.1, memory: 0.25 };

const [binary, seed = Date.now() % 100_000, only] = process.argv.slice(2);
if (binary === undefined) {
  console.error('give the path of an etcd binary: npm run bench -- capacity ETCD');
  process.exit(2);
}
console.log(`seed ${seed}`);

const random = seededRandom(Number(seed));
const rows = [];
for (let load = 1; load <= LOADS; load++) {
  const scenario = drawLoad((load - 1) / (LOADS - 1));
  if (only !== undefined && Number(only) !== load) continue;
  const name = `load ${load}`;
  console.log(`${name}: ${describe(scenario)}`);
  const durationS = scenario.compactEveryS * INTERVALS;
  const truth = await measureScenario(
    { ...scenario, durationS, flags: FLAGS },
    { binary, dataRoot: process.env.DATA_ROOT ?? tmpdir() },
  );
  const needs = estimateUsage({
    nodes: 1,
    pods: 1,
    members: 1,
    catchUpEntries: LOG_ENTRIES,
    isPacked: true,
    compaction: { mode: 'interval', everyS: scenario.compactEveryS },
    syncMs: measured('time of a WAL sync', truth.syncMs, 'metrics of etcd', 1.2),
    kinds: scenario.kinds.map((kind) => ({
      name: kind.name,
      growsWith: 'nothing',
      keyBytes: `/registry/${kind.name}/namespace-01/0000000000`.length,
      sizeSigma: kind.sizeSigma ?? 0,
      count: () => kind.count,
      valueBytes: () => kind.valueBytes,
      updatesPerS: () => kind.updatesPerS ?? 0,
      createsPerS: () => kind.createsPerS ?? 0,
    })),
  });
  const figures = [
    ['database', needs.databaseBytes, truth.fileBytes],
    ['WAL bytes/s', needs.walBytesPerS, truth.walBytesPerS],
    ['WAL syncs/s', needs.walSyncsPerS, truth.syncsPerS],
    ['memory', needs.memoryBytes, truth.residentBytes],
  ];
  for (const [figure, { value, low, high }, actual] of figures) {
    const error = value / actual - 1;
    const isCovered = low <= actual && actual <= high;
    rows.push({ figure, error, isCovered, ratio: high / low });
    console.log(
      `${name.padEnd(8)} ${figure.padEnd(12)} planned ${value.toPrecision(4).padStart(10)} measured ${actual.toPrecision(4).padStart(10)} ` +
        `${(100 * error).toFixed(1).padStart(6)} %  range ${low.toPrecision(3)} to ${high.toPrecision(3)}${isCovered ? '' : '  NOT COVERED'}`,
    );
  }
  if (process.env.VERBOSE) console.log(JSON.stringify(truth));
}

const wrong = rows.filter(({ figure, error }) => Math.abs(error) > LIMITS[figure]);
const covered = rows.filter(({ isCovered }) => isCovered).length / rows.length;
const widest = Math.max(...rows.map(({ ratio }) => ratio));
console.log(
  `${rows.length - wrong.length} of ${rows.length} figures are close enough; ${(100 * covered).toFixed(0)} % are within their range; ` +
    `the widest range has a factor of ${widest.toFixed(2)}`,
);
process.exitCode = wrong.length === 0 && covered >= 0.9 && widest <= 2 ? 0 : 1;

function between([low, high], share = random.float()) {
  return low * (high / low) ** share;
}

/** One to three kinds of objects. `size` from 0 to 1 is how many there are. */
function drawLoad(size) {
  const first = random.below(KINDS.length);
  const names = Array.from({ length: 1 + random.below(3) }, (_, i) => KINDS[(first + i) % KINDS.length]);
  const objects = between(OBJECTS, size);
  const kinds = names.map((name) => {
    const count = Math.round(objects / names.length);
    const valueBytes = Math.round(Math.min(between(VALUE_BYTES), MOST_OBJECT_BYTES / objects));
    const updatesPerS = Math.min(between(WRITES_PER_S), MOST_WRITTEN_BYTES_PER_S / valueBytes) / names.length;
    const isReplaced = random.float() < 0.3;
    return {
      name,
      count,
      valueBytes,
      sizeSigma: random.float() < 0.5 ? 0 : random.float() * MOST_SIGMA,
      updatesPerS: isReplaced ? 0 : updatesPerS,
      createsPerS: isReplaced ? updatesPerS / 2 : 0,
    };
  });
  const writesPerS = kinds.reduce((sum, kind) => sum + kind.updatesPerS + 2 * kind.createsPerS, 0);
  return { compactEveryS: Math.max(between(COMPACT_EVERY_S), LEAST_WRITES / INTERVALS / writesPerS), kinds };
}

function describe({ compactEveryS, kinds }) {
  const each = kinds.map(({ name, count, valueBytes, sizeSigma, updatesPerS, createsPerS }) => {
    const writes = updatesPerS > 0 ? `${updatesPerS.toFixed(0)} updates/s` : `${createsPerS.toFixed(0)} creates/s`;
    return `${count} ${name} of ${valueBytes} bytes (sigma ${sizeSigma.toFixed(1)}), ${writes}`;
  });
  return `${each.join('; ')}; compacted every ${compactEveryS.toFixed(1)} s`;
}
