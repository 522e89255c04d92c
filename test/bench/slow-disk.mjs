// Shows that a slow disk causes leader elections, with the same load on a slow and a fast modelled disk.
//
//   npm run bench -- slow-disk [seconds, as in the profile] [output folder, reports/runs]
//
// Runs ci-200-jobs on three bundled members, with the disk model models/flooded.json (p99 above 100 ms) and with io2. Writes both runs and one
// report that compares them.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { collectEnvironment } from '../../dist/harness/measure/host/environment.js';
import { loadProfile } from '../../dist/harness/measure/runner/index.js';
import { measureRun } from '../../dist/harness/jobs/benchmark/measure-run.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { realClock } from '../../dist/common/platform/clock.js';
import { render } from '../../dist/harness/jobs/reports.js';
import { writeRunDirectory } from '../../dist/harness/jobs/run-directory.js';

const seconds = process.argv[2] === undefined ? undefined : Number(process.argv[2]);
const output = process.argv[3] ?? 'reports/runs';
const MODELS = [join(import.meta.dirname, 'models/flooded.json'), 'io2'];

const clock = realClock();
const dataRoot = mkdtempSync(join(tmpdir(), 'etcdmark-bench-slow-disk-'));
process.on('exit', () => rmSync(dataRoot, { recursive: true, force: true }));
const ms = (value) => (value === null ? '-' : `${value.toFixed(1)} ms`);
const changes = [];
const runs = [];

for (const diskModel of MODELS) {
  const target = await startTarget({ kind: 'bundled', members: 3, diskModel, dataRoot }, { clock });
  try {
    const run = await measureRun({
      profile: loadProfile('ci-200-jobs'),
      target,
      seed: 1,
      client: 'lean',
      clock,
      command: `slow-disk ${target.diskModel}`,
      environment: collectEnvironment('bench'),
      facts: {},
      leaveKeys: true,
      ...(seconds === undefined ? {} : { durationS: seconds }),
    });
    const { total, server, audit } = run;
    changes.push(server.leaderChanges);
    runs.push(run);
    console.log(
      `${target.diskModel}: WAL fsync p50 ${ms(server.walFsyncMs.p50)} p99 ${ms(server.walFsyncMs.p99)} of ${server.walFsyncMs.count}, ` +
        `${server.leaderChanges} leader changes, ${total.completed} answered, ${total.errors} errors ` +
        `${JSON.stringify(total.errorsByCode)}, response p99 ${ms(total.responseMs.p99)} max ${ms(total.responseMs.max)}, ` +
        `verdict ${run.verdict}, ${audit?.violations.length ?? 'no audit, so unknown'} violations`,
    );
    const { code, title } = run.findings[0] ?? { code: '-', title: '-' };
    console.log(`  first finding: ${code}: ${title}`);
    for (const { t, kind, member, text } of run.events) {
      if (kind === 'leader-change') console.log(`  ${t.toFixed(1).padStart(5)} s  ${member} ${text}`);
    }
    console.log(`  ${(await writeRunDirectory(run, { root: output })).report}`);
  } finally {
    await target.stop();
  }
}
const joint = join(output, `slow-disk-${runs[0].startedAt.replaceAll(':', '-').replace(/\..*/, '')}.html`);
writeFileSync(joint, await render({ kind: 'runs', runs }, 'html'));
console.log(`comparison: ${joint}`);
const [flooded, io2] = changes;
const isExpected = flooded > 0 && io2 === 0;
console.log(
  isExpected
    ? 'only the slow disk caused leader changes, as expected'
    : `UNEXPECTED: ${flooded} leader changes on the slow disk, ${io2} on io2`,
);
process.exitCode = isExpected ? 0 : 1;
