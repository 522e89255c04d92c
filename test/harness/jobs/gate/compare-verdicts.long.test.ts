/** `compare` on stored runs with faults. */
import { dirname } from 'node:path';
import { describe } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { emptyLatency } from '../../../../src/harness/results/run/index.ts';
import { CLEAN_AUDIT } from '../../../support/run-builder.ts';
import { fileSaver } from '../plan/planned.ts';
import { type Change, errors, lists, member, night, RUN, server, total } from './rules/runs.ts';
import { type Case, itKeepsBadEvidence } from './verdicts.ts';

const FAULTS: Record<string, Change> = {
  'failed requests': errors(0.04),
  'slow responses': total({ responseMs: { ...RUN.total.responseMs, p50: 9 } }),
  'slow lists': lists(3),
  'more CPU time': server({ cpuUsPerOp: 200 }),
  'a slow member': member(200),
  'slow commits': member(1, 200),
  'a stall': member(3_000),
  elections: server({ leaderChanges: 2 }),
  'a lost write': (run) => ({ ...run, audit: { ...CLEAN_AUDIT, lostWrites: 1 } }),
};
const GAPS: Record<string, Change> = {
  'no CPU time metric': server({ cpuUsPerOp: null }),
  'no disk metrics': server({ members: [], walFsyncMs: emptyLatency(), backendCommitMs: emptyLatency() }),
  'a member without metrics': server({ unseenMembers: ['m9'] }),
  'no response times': total({ responseMs: emptyLatency() }),
  'no watch events': (run) => ({ ...run, watch: { ...run.watch, deliveryMs: emptyLatency() } }),
  'a run that ended early': (run) => ({ ...run, partial: true }),
};

describe.each([
  ['baseline/candidate pairs', (i: number) => i % 2 === 1, (files: string[]) => files],
  ['--history', (i: number) => i === 9, (files: string[]) => ['--history', dirname(files[0]!), files[9]!]],
])('compare on stored runs with %s', (_, isCandidate, argumentsOf) => {
  const save = fileSaver();
  itKeepsBadEvidence(Object.keys(FAULTS), Object.keys(GAPS), ({ seed, faults, healthyMembers }: Case) => {
    const random = seededRandom(seed);
    const files = Array.from({ length: 10 }, (_, i) => {
      const members = Array.from({ length: 1 + healthyMembers }, () => member(0.5 + 3 * random.float()));
      const changes = isCandidate(i) ? faults.map((name) => FAULTS[name] ?? GAPS[name]!) : [];
      const run = [...members, ...changes].reduce((one, change) => change(one), night(i + 1, 100 + 4 * random.float()));
      return save(`${i}.json`, JSON.stringify(run));
    });
    return ['compare', ...argumentsOf(files)];
  });
});
