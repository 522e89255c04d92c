import { expect, it } from 'vitest';
import { applyConfigFile } from '../../../../src/harness/measure/cluster/config-file.ts';
import { listDifferences } from '../../../../src/harness/jobs/gate/measure/differences.ts';
import { parseConfig } from '../../../../src/harness/measure/host/config/parse.ts';

const side = (text: string, ignored: string[] = []) =>
  applyConfigFile(
    { spec: { kind: 'etcd', binary: 'etcd' }, file: { ...parseConfig(`--max-wals=9\n${text}`), path: 'f' } },
    ignored,
    true,
  );
const changes = (before: string, after: string): string[] =>
  listDifferences(side(before), side(after)).map(
    ({ name, baseline = 'unset', candidate = 'unset' }) => `${name} ${baseline} → ${candidate}`,
  );

it.each([
  ['initial-corrupt-check', 'InitialCorruptCheck', false],
  ['compact-hash-check-enabled', 'CompactHashCheck', false],
  ['enable-lease-checkpoint', 'LeaseCheckpoint', false],
  ['enable-lease-checkpoint-persist', 'LeaseCheckpointPersist', false],
  ['stop-grpc-service-on-defrag', 'StopGRPCServiceOnDefrag', false],
  ['txn-mode-write-with-shared-buffer', 'TxnModeWriteWithSharedBuffer', true],
])('finds a change of %s only if the state of %s differs', (flag, gate, byDefault) => {
  const spellings = [true, false].flatMap((isOn) => [
    { text: `--experimental-${flag}=${isOn}`, isOn },
    { text: `--feature-gates=${gate}=${isOn}`, isOn },
  ]);
  spellings.push({ text: '', isOn: byDefault }, { text: `--experimental-${flag}`, isOn: true });
  for (const before of spellings) {
    for (const after of spellings)
      expect(changes(before.text, after.text).length > 0, `${before.text} to ${after.text}`).toBe(
        before.isOn !== after.isOn,
      );
  }
});

const CHECK = '--experimental-initial-corrupt-check=true';
const GATE = '--feature-gates=InitialCorruptCheck=true';

it.each([
  [`${CHECK}\n--experimental-compact-hash-check-enabled=true`, GATE, ['compact-hash-check-enabled true → unset']],
  [CHECK, `${GATE},CompactHashCheck=true`, ['feature-gates unset → CompactHashCheck=true']],
  [GATE, `${GATE},FastLeaseKeepAlive=true,PriorityRequest=0`, []],
  [GATE, `${GATE},Future=false`, ['feature-gates unset → Future=false']],
  ['--feature-gates=AllAlpha=true', '--feature-gates=AllAlpha=true,CompactHashCheck=false', [expect.any(String)]],
])('lists only the gates that change from %j to %j', (before, after, expected) => {
  expect(changes(before, after)).toEqual(expected);
});

it('finds a change if etcd ignores the old setting', () => {
  const ignored = side('ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true', ['experimental-initial-corrupt-check']);
  expect(listDifferences(side(GATE), ignored)).toMatchObject([{ name: 'feature-gates', isTested: true }]);
});
