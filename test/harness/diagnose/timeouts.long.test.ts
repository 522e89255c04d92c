import { expect, it } from 'vitest';
import type { Diagnosis } from '../../../src/harness/results/diagnosis/schema.ts';
import { runCli } from '../../support/cli.ts';
import { fileSaver } from '../capacity/planned.ts';

const save = fileSaver();
const LOG = `2026-03-03 10:14:02.118201 W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for 61.2ms, to 8c2f41d07a95be13)
2026-03-03 10:15:11.402113 W | wal: sync duration of 1.2525s, expected less than 1s
`;

it('shows the timeout and its cost in the summary of an old log, without the caveat about etcd 3.7', async () => {
  const args = ['diagnose', '--offline', '--log', save('old.log', LOG)];
  const { timeouts, evidence } = JSON.parse((await runCli([...args, '--json'])).stdout) as Diagnosis;
  expect(timeouts!.recommended).toEqual({ heartbeatMs: 100, electionMs: 2_100 });
  expect(evidence.join()).not.toContain('3.7');
  const summary = (await runCli(args)).stdout.replaceAll(/\s+/g, ' ');
  expect(summary).toMatch(/2\.1 s election timeout.*2\.1 s to 4\.2 s.*--verify/);
});
