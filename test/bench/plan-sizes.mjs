// Compares the planned database of the three default profiles with the file of a real etcd.
//   npm run bench -- plan-sizes ETCD [PROFILE...]
//
// Each profile runs at its main level, with lifetimes and the compaction interval cut to a thirtieth, until its first objects have
// expired and at least two compactions have followed. Takes six minutes. Fails if a plan is more than 15 % off.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { parse, stringify } from 'yaml';
import { plan, run } from '../../dist/harness/index.js';
import { formatBytes } from '../../dist/harness/base/format/figures.js';

const SHORTER = 30;
const COMPACT_EVERY_S = 300 / SHORTER;
const LIFETIMES = /\b(ttl|reuseFor|bindAfter|statusEvery|runFor): (\d+)(ms|s|h)/g;
const MS = { ms: 1, s: 1000, h: 3_600_000 };

const [etcd = 'etcd', ...named] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-plan-'));
try {
  for (const name of named.length > 0 ? named : ['kubectl-apply-storm', 'event-flood', 'ci-200-jobs']) {
    const profile = join(folder, `${name}.yaml`);
    writeFileSync(profile, stringify(shortened(name)));
    const planned = (await plan({ profile, compactionInterval: `${COMPACT_EVERY_S}s` })).databaseBytes.value;
    const { server, total } = await run({ profile, etcd, members: 1, dataRoot: folder });
    const error = planned / server.dbSizeBytes - 1;
    console.log(
      `${name}: planned ${formatBytes(planned)}, etcd ${formatBytes(server.dbSizeBytes)}: ${(100 * error).toFixed(1)} % (${total.completed} of ${total.scheduled} requests)`,
    );
    if (!(Math.abs(error) <= 0.15)) process.exitCode = 1;
  }
} finally {
  rmSync(folder, { recursive: true });
}

function shortened(name) {
  const text = readFileSync(join(import.meta.dirname, `../../profiles/${name}.yaml`), 'utf8');
  const profile = parse(
    text.replace(LIFETIMES, (_, key, n, unit) => `${key}: ${Math.round((n * MS[unit]) / SHORTER)}ms`),
  );
  const durationS = (text.includes('ttl: 1h') ? 3600 / SHORTER : 0) + 4 * COMPACT_EVERY_S;
  const compactor = {
    name: 'compactor',
    model: 'compact',
    arrivals: { kind: 'constant', rate: `${60 / COMPACT_EVERY_S}/min` },
  };
  return {
    ...profile,
    phases: [{ name: 'steady', kind: 'hold', duration: `${durationS}s` }],
    // Reads store nothing.
    sources: [...profile.sources.filter(({ model }) => model !== 'list'), compactor],
    watches: [],
  };
}
