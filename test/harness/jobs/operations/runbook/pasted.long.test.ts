/** Pastes the runbooks for plain etcd into a shell, one after the other on the same real cluster. */
import { it } from 'vitest';
import { findMembers } from '../../../../../src/harness/jobs/operations/diagnose/members.ts';
import { hostTree } from '../../../../../src/harness/measure/host/index.ts';
import { describeWithPeers } from '../../../../support/peers.ts';
import { withOperator } from './operator.ts';

describeWithPeers(['etcd', 'etcdctl', 'bash'], 'runbook commands pasted into a shell', () => {
  it.concurrent.for([3, 5])('leave a cluster of %d members healthy', (size, { expect }) =>
    withOperator(size, [`--quota-backend-bytes=${4 << 20}`], async (operator) => {
      const { target, root, control, print, paste, shell, kill, newPeerUrl } = operator;
      const names = target.members.map(({ name }) => name);
      const etcdctl = (command: string): Promise<string> =>
        shell(`etcdctl --endpoints=${target.endpoints[0]} --command-timeout=30s ${command}`);
      const revision = async (): Promise<number> => Number(/"revision":(\d+)/.exec(await etcdctl('get a -w json'))![1]);
      const expectHealthy = async (count = size): Promise<void> => {
        await expect
          .poll(async () => (await etcdctl('endpoint health --cluster')).match(/is healthy/g))
          .toHaveLength(count);
        expect((await etcdctl('member list')).match(/, started, .*, false$/gm)).toHaveLength(count);
        expect(await etcdctl('get a --print-value-only')).toBe('kept');
      };
      await etcdctl('put a kept');

      const fill = async (): Promise<void> => {
        for (let i = 0; i < 200; i++) await control.put({ key: 'large', value: Buffer.alloc(200_000) });
      };
      await expect(fill()).rejects.toThrow('database space exceeded');
      await expect.poll(() => print('recover-space')).toContain('The database is full');
      await paste(await print('recover-space'));
      await expectHealthy();

      await paste(await print('defragment'));
      await expectHealthy();

      // The program stays the same: what is tried is the order of the steps.
      await paste(await print('upgrade', '--to', target.version.replace(/\d+$/, '99')), (step) => {
        const name = /On (\S+): stop etcd/.exec(step)?.[1];
        return name !== undefined && target.faults!.restart(name);
      });
      await expectHealthy();

      const saved = await revision();
      await etcdctl(`snapshot save 'back up.db'`);
      await etcdctl('put a later');
      const restore = await print('restore', '--snapshot', `${root}/back up.db`);
      expect(restore).toContain(`Recovers to revision ${saved},`);
      await paste(restore, (step) => {
        if (step.includes('On every host: stop')) return Promise.all(names.map(kill));
        return step.includes('On every host: start') && Promise.all(names.map((name) => target.faults!.restart(name)));
      });
      await expectHealthy();
      expect((await revision()) > 1e9).toBe(!target.version.startsWith('3.4'));

      const majority = (size + 1) / 2;
      await Promise.all(names.slice(majority).map(kill));
      await paste(await print('replace-member', '--data-dir', `${root}/new-{name}`));
      await expectHealthy();

      const last = await revision();
      await Promise.all(names.slice(-majority).map(kill));
      // The silent endpoints belong to members that the survivor names.
      expect((await findMembers(target.connection, hostTree())).members).toHaveLength(size);
      const lostQuorum = await print('lost-quorum', '--member', names[0]!);
      expect(lostQuorum).toContain(`Recovers to revision ${last}, the latest on ${names[0]}.`);
      await paste(lostQuorum, (step) => {
        const name = /On ([^\s,:]+).*: stop etcd/.exec(step)?.[1];
        return name !== undefined && target.faults!.terminate(name);
      });
      await expectHealthy(1);

      const adds = await Promise.all(names.slice(1).map(async (name) => `--add=x${name}=${await newPeerUrl()}`));
      await paste(await print('grow', `1-to-${size}`, ...adds, '--data-dir', `${root}/{name}`));
      await expectHealthy();
    }),
  );
});
