/** Commands against a real cluster that is full, or that has a paused member. */
import { join } from 'node:path';
import { it } from 'vitest';
import { AlarmAction, AlarmType } from '../../../src/common/api/index.ts';
import { splitShellWords } from '../../../src/common/base/shell.ts';
import { runCli } from '../../support/cli.ts';
import { pauseMember } from '../../support/pause-member.ts';
import { describeWithPeers } from '../../support/peers.ts';
import { withOperator } from '../jobs/operations/runbook/operator.ts';

describeWithPeers(['etcd', 'etcdctl', 'bash'], 'an unhealthy cluster', () => {
  it('accepts writes again after running each suggested command for clearing its NOSPACE alarm', ({ expect }) =>
    withOperator(1, [], async ({ target, control, shell }) => {
      const env = { ETCDCTL_ENDPOINTS: target.endpoints[0]! };
      const { memberId } = (await control.status({})).header!;
      const write = (): Promise<unknown> => control.put({ key: 'a', value: Buffer.from('b') });
      const printedBy = async (line: string, command: RegExp): Promise<string> => {
        await control.alarm({ action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.NOSPACE });
        const { stdout } = await runCli(line.split(' '), { env });
        await expect(write()).rejects.toThrow('space exceeded');
        const [printed = ''] = command.exec(stdout) ?? [];
        expect(printed, stdout).toContain(env.ETCDCTL_ENDPOINTS);
        return printed;
      };

      const disarm = await printedBy('runbook defragment --run', /env -u .*/);
      await shell(`export ETCDCTL_ENDPOINTS=${env.ETCDCTL_ENDPOINTS}; ${disarm}`);
      await write();

      const recover = await printedBy('diagnose --for 2s', /etcdmark runbook .*/);
      await shell((await runCli(splitShellWords(recover).slice(1))).stdout);
      await write();
    }));

  it('is reached through the other endpoints if the first member is paused', ({ expect }) =>
    withOperator(3, [], async ({ target, control, root }) => {
      await control.put({ key: '/app/a', value: Buffer.from('b') });
      const { leader } = await control.status({});
      const { name } = (await control.memberList({})).members.find(({ id }) => id !== leader)!;
      const paused = target.endpoints[target.members.findIndex((member) => member.name === name)]!;
      const endpoints = [...new Set([paused, ...target.endpoints])].join(',');
      const outputOf = async (line: string, ...words: string[]): Promise<string> => {
        const { stdout, stderr } = await runCli([...line.split(' '), ...words, '--endpoints', endpoints]);
        return stdout + stderr;
      };
      await pauseMember(target, name);
      const [diagnosis, runbook, plan, learned, run] = await Promise.all([
        outputOf('diagnose --for 5s'),
        outputOf('runbook replace-member'),
        outputOf('plan --json'),
        outputOf('learn --for 2s --output', join(root, 'learned.yaml')),
        outputOf('run event-flood --quota 2GiB --duration 1s --rate-scale 0.05 --json --output', root),
      ]).finally(() => target.faults!.resume(name));
      expect.soft(diagnosis).toContain(`${name} is not responding`);
      expect.soft(runbook).toContain(`Remove ${name}`);
      expect.soft(plan).toContain('"kind": "plan"');
      expect.soft(learned).toContain('Skipped an endpoint');
      expect.soft(run).toMatch(/^ {2}"verdict": "(inconclusive|fail)"/m);
    }));
});
