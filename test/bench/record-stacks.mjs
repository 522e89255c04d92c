// Records short probes of faulty storage stacks, before and after their remedies, for rules/disk/recorded-stacks.test.ts.
//
//   npm run bench -- record-stacks FILE.json.gz
//
// Takes five minutes. Needs root, an idle host, and what support/stacks/README.md lists.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { gzipSync } from 'node:zlib';
import { probeResult } from '../../dist/harness/rules/disk/probe.result.js';
import { applyRemedy, CLEAR_FAULTS, onStack } from './support/stacks.mjs';

const RECORD = join(import.meta.dirname, 'support/record-probe.mjs');
const record = (settings, options) => onStack(settings, process.execPath, RECORD, JSON.stringify(options));

const recordings = {};
for (const [name, { settings, durationS, budgetMs }] of Object.entries(CLEAR_FAULTS)) {
  const before = await record(settings, { durationS, budgetMs });
  const probe = probeResult(before);
  const remedied = applyRemedy(settings, probe);
  const after = remedied && (await record(remedied, { durationS: 10 }));
  console.log(
    `${name}: ${probe.diskVerdict}, ${probe.causeCode}; afterward ${after ? probeResult(after).diskVerdict : '–'}`,
  );
  recordings[name] = { before, remedied, after };
}
writeFileSync(process.argv[2], gzipSync(JSON.stringify(recordings)));
