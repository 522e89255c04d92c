import { expect, it } from 'vitest';
import type { Diagnosis } from '../../../../../src/harness/results/diagnosis/schema.ts';
import { runCli } from '../../../../support/cli.ts';
import { fileSaver } from '../../plan/planned.ts';

const save = fileSaver();
const LOG = `2026-03-03 10:14:02.118201 W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for 61.2ms, to 8c2f41d07a95be13)
2026-03-03 10:15:11.402113 W | wal: sync duration of 1.2525s, expected less than 1s
`;

it('derives an election timeout and failover time from an old etcd log, without mentioning etcd 3.7', async () => {
  const args = ['diagnose', '--offline', '--log', save('old.log', LOG)];
  const { timeouts, evidence } = JSON.parse((await runCli([...args, '--json'])).stdout) as Diagnosis;
  expect(timeouts!.recommended).toEqual({ heartbeatMs: 100, electionMs: 2_100 });
  expect(evidence.join()).not.toContain('3.7');
  const summary = (await runCli(args)).stdout.replaceAll(/\s+/g, ' ');
  expect(summary).toMatch(/Election timeout 2\.1 s.*2\.1 s to 4\.2 s.*--verify/);
});

async function diagnoseLines(prefix: string, ...entries: object[]): Promise<Diagnosis> {
  const common = { level: 'warn', ts: '2022-08-11T14:02:30.387Z', caller: 'wal/wal.go:805' };
  const log = save(
    'lines.log',
    entries.map((entry) => `${prefix}${JSON.stringify({ ...common, ...entry })}\n`).join(''),
  );
  return JSON.parse((await runCli(['diagnose', '--offline', '--log', log, '--json'])).stdout) as Diagnosis;
}

const slowSync = (took: string) => ({ msg: 'slow fdatasync', took });
const LATE = {
  msg: 'leader failed to send out heartbeat on time',
  'heartbeat-interval': '250ms',
  'exceeded-duration': '780ms',
};

it.each([
  ['the defaults of k3s', 'Aug 11 14:02:30 node-a k3s[812]: ', [slowSync('2.103s')], 500, 5_000],
  ['a logged heartbeat interval', '', [slowSync('1.15s'), LATE], 250, 2_250],
  ['the etcd defaults if an fsync stalled for 25 s', '', [slowSync('25s')], 100, 1_000],
])('bases the recommended timeouts on %s', async (_, prefix, entries, heartbeatMs, electionMs) => {
  const { cause, timeouts } = await diagnoseLines(prefix, ...entries);
  expect([cause, timeouts!.recommended]).toEqual(['disk', { heartbeatMs, electionMs }]);
});

it('does not mention etcd 3.7 when it explains a late heartbeat in a log that predates 3.7', async () => {
  expect((await diagnoseLines('', LATE)).evidence.join()).not.toContain('3.7');
});
