import { expect, it } from 'vitest';
import { blocksForFormat } from '../../../src/harness/report/blocks.ts';
import { describeRun } from '../../../src/harness/jobs/benchmark/report/report.ts';
import { toText } from '../../../src/harness/report/formats/text.ts';
import { buildCleanupCommand, buildRevokeCommand } from '../../../src/harness/measure/runner/clean-up.ts';
import { buildRun } from '../../support/run-builder.ts';

const TAG = 0x7e7c412345n;
const connection = (target: object) => ({
  endpoints: ['etcd.example:2379'],
  commandTarget: { endpoints: [], ...target },
});

it.each([
  ['keys-left', buildCleanupCommand('/p', connection({}))],
  ['keys-of-other-run', buildCleanupCommand('/p', connection({}), false)],
  ['keys-left', buildCleanupCommand('/p', connection({ userName: 'root' }))],
  ['leases-of-other-run', buildRevokeCommand(TAG, connection({ userName: 'root' }))],
  ['leases-of-other-run', buildRevokeCommand(TAG, connection({ variables: ['ETCDCTL_WRITE_OUT'] }))],
])('keeps the command of %s on one line of an overlong summary', (code, command) => {
  const others = Array.from({ length: 30 }, (_, i) => ({ code: 'other', text: `warning ${i}` }));
  const run = { ...buildRun(), warnings: [...others, { code, text: `remove them with: ${command}` }] };
  const text = toText(blocksForFormat('text', describeRun(run, { summary: true })), { summary: true });
  expect(text).toContain('more: add --details');
  expect(text.split('\n').map((line) => line.trim())).toContain(command);
});
