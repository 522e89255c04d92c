// Size, memory and time to report of a run of 72 hours on three members, on a simulated clock.
//   npm run bench -- long-simulated [--hours 72] [--output reports/runs]
//
// The run has 100 requests per second, with response times from 0.2 to 80 ms. They pass through the recorder, the series and
// the summary of a real run, all in this process. It takes about five minutes.
import { statSync } from 'node:fs';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { render } from '../../dist/harness/jobs/reports.js';
import { readResult } from '../../dist/harness/store/read-result.js';
import { writeRunDirectory } from '../../dist/harness/jobs/run-directory.js';
import { simulatedRun } from '../support/simulated-run.ts';

const { values } = parseArgs({
  options: { hours: { type: 'string', default: '72' }, output: { type: 'string', default: 'reports/runs' } },
});
const durationS = Number(values.hours) * 3_600;
const run = simulatedRun({ durationS, requestsPerS: 100, troubleAtS: Math.round(durationS / 7) });
const paths = await writeRunDirectory(run, { root: values.output });
const peakMb = (process.resourceUsage().maxRSS * 1024) / 1e6;
const before = process.cpuUsage();
await render(await readResult(paths.run), 'html');
const { user, system } = process.cpuUsage(before);
console.log(`run.json     ${(statSync(paths.run).size / 1e6).toFixed(1)} MB`);
console.log(`peak memory  ${peakMb.toFixed(0)} MB`);
console.log(`report       ${((user + system) / 1e6).toFixed(1)} s of CPU time: ${paths.report}`);
