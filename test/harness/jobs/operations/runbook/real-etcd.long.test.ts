/** Runbooks on real clusters in trouble: under load, interrupted, corrupt, and without a login. */
import { it } from 'vitest';
import { AlarmAction, AlarmType } from '../../../../../src/common/api/index.ts';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { httpGet } from '../../../../../src/harness/measure/cluster/index.ts';
import { readClusterState } from '../../../../../src/harness/jobs/operations/runbook/cluster-state.ts';
import { runSteps } from '../../../../../src/harness/jobs/operations/runbook/run.ts';
import { runbookToRun, type RunbookInputs } from '../../../../../src/harness/jobs/operations/runbook/runbooks.ts';
import { WriteLoad } from '../../../../server/e2e/clusters/support/load.ts';
import { runCli } from '../../../../support/cli.ts';
import { describeWithPeers } from '../../../../support/peers.ts';
import { withOperator, type Operator } from './operator.ts';

/** As `--run` does, and starts a new member where a person would. */
async function run(
  { target, root, start }: Operator,
  name: string,
  details: Partial<RunbookInputs> = {},
): Promise<string[]> {
  const lines: string[] = [];
  const { connection } = target;
  const cluster = await readClusterState(connection, {}, { dataDirectory: `${root}/new-{name}` });
  const onLine = (line: string): void => {
    lines.push(line);
    if (line.includes('etcdmark is waiting for you to run')) start(line.split('\n')[1]!);
  };
  const runbook = runbookToRun(name, cluster, { add: [], token: 'test', ...details });
  await runSteps(runbook, { connection, cluster, clock: realClock(), signal: AbortSignal.timeout(200_000), onLine });
  return lines;
}

async function voters({ control }: Operator): Promise<string[]> {
  const { members } = await control.memberList({ linearizable: true });
  return members.map(({ name, isLearner }) => (isLearner ? 'a learner' : name)).sort();
}

describeWithPeers(['etcd', 'etcdctl', 'bash'], 'a runbook', () => {
  it('executed with --run under load loses no acknowledged write', ({ expect }) =>
    withOperator(3, [], async (operator) => {
      const { target, control, newPeerUrl } = operator;
      const added = (...names: string[]): Promise<RunbookInputs['add']> =>
        Promise.all(names.map(async (name) => ({ name, peerUrl: await newPeerUrl() })));
      const load = new WriteLoad(() => target.endpoints, 4);
      try {
        expect((await run(operator, 'recover-space')).at(-1)).toBe('✓ Check that writes succeed');
        expect((await run(operator, 'defragment')).filter((line) => line.includes('Defragment'))).toHaveLength(3);
        await run(operator, 'grow', { to: '3-to-5', add: await added('e4', 'e5') });
        await operator.kill('e5');
        await run(operator, 'replace-member', { add: await added('e6') });
      } finally {
        await load.stop();
      }
      expect(await voters(operator)).toEqual(['e4', 'e6', 'member-1', 'member-2', 'member-3']);
      expect(load.violations).toEqual([]);
      expect(load.acknowledged.length).toBeGreaterThan(100);
      // A later write of the same writer replaces the value, so the last one counts.
      const last = new Map(load.acknowledged.map(({ key, value }) => [key, Number(value.split('=')[1])]));
      for (const [key, sequence] of last) {
        const { kvs } = await control.range({ key });
        expect(Number(Buffer.from(kvs[0]!.value).toString().split('=')[1])).toBeGreaterThanOrEqual(sequence);
      }
    }));

  it('lists the remaining steps when interrupted, and resumes from there when run again', ({ expect }) =>
    withOperator(3, [], async (operator) => {
      const { target, control } = operator;
      const { header } = await control.put({ key: 'a', value: Buffer.from('b') });
      await control.compact({ revision: header!.revision, physical: true });
      expect((await run(operator, 'recover-space')).at(-1)).toBe('✓ Check that writes succeed');

      await operator.kill('member-3');
      const interruption = new AbortController();
      const first = runCli(['runbook', 'replace-member', '--run', '--endpoints', target.endpoints[0]!], {
        signal: interruption.signal,
      });
      await expect.poll(() => voters(operator)).toContain('a learner');
      interruption.abort();
      const { stdout, stderr, exitCode } = await first;
      expect(stderr).toMatch(
        /interrupted.* 2 voting members \(member-1, member-2\) and a learner at .* grow 2-to-3 --add member-3=/,
      );
      expect(stdout).toMatch(/Remaining steps.*etcd --name=member-3.*member promote/s);
      expect(exitCode).toBe(130);
      expect((await run(operator, 'replace-member')).join('\n')).not.toMatch(/Remove|as a learner/);
      expect(await voters(operator)).toEqual(['member-1', 'member-2', 'member-3']);
    }));

  it('clears a CORRUPT alarm only when it replaces the corrupt member', ({ expect }) =>
    withOperator(3, [], async (operator) => {
      const { control, print, paste, shell, root } = operator;
      const printedBefore = /^.*alarm disarm$/m.exec(await print('recover-space'))![0];
      const { id } = (await control.memberList({})).members.find(({ name }) => name === 'member-3')!;
      await control.alarm({ action: AlarmAction.ACTIVATE, memberId: id, alarm: AlarmType.CORRUPT });
      await expect(print('recover-space')).rejects.toThrow('member-3 has a CORRUPT alarm');
      await expect(print('replace-member', '--member', 'member-2')).rejects.toThrow('member-3 has a CORRUPT alarm');
      await expect(shell(printedBefore)).rejects.toThrow('alarm:CORRUPT');
      expect((await control.alarm({})).alarms).toHaveLength(1);
      const text = await print('replace-member', '--member', 'member-3', '--data-dir', `${root}/new`);
      await paste(text, (step) => step.includes('then start etcd') && operator.kill('member-3'));
      expect((await control.alarm({})).alarms).toEqual([]);
      expect(await voters(operator)).toEqual(['member-1', 'member-2', 'member-3']);
    }));

  it('detects a lost quorum even though authentication is unavailable', ({ expect }) =>
    withOperator(3, [], async ({ target, shell, kill, print }) => {
      const commands = ['user add root:secret', 'user grant-role root root', 'auth enable'];
      await shell(
        commands.map((one) => `etcdctl --endpoints=${target.endpoints[0]} --command-timeout=30s ${one}`).join('\n'),
      );
      await Promise.all(['member-2', 'member-3'].map(kill));
      await expect
        .poll(async () => (await httpGet(`${target.members[0]!.metricsUrl}/metrics`, 9_000, {})).body)
        .toContain('etcd_server_has_leader 0');
      const users = [[], ['--user', 'root:secret']];
      // One command after the other: loading the modules of one blocks this process while the other waits for an answer.
      for (const text of await Promise.all(users.map((user) => print('lost-quorum', ...user)))) {
        expect(text).toMatch(/the latest on member-1.*permanently lost: member-2, member-3/s);
      }
      const diagnose = ['diagnose', '--for', '10s', '--endpoints', target.endpoints[0]!];
      for (const { stdout, exitCode } of await Promise.all(users.map((user) => runCli([...diagnose, ...user])))) {
        expect(stdout).toContain('has lost quorum');
        expect(exitCode).toBe(99);
      }
    }));
});
