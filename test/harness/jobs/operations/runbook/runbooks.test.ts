import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { DISTRIBUTION_IDS } from '../../../../../src/harness/measure/host/distributions.ts';
import { runbookText } from '../../../../../src/harness/results/runbook.ts';
import type { ClusterMember, ClusterState } from '../../../../../src/harness/jobs/operations/runbook/cluster-state.ts';
import {
  runbookToRun,
  writeRunbook,
  type RunbookInputs,
} from '../../../../../src/harness/jobs/operations/runbook/runbooks.ts';
import { RUNBOOKS } from '../../../../../src/harness/jobs/operations/runbook/catalog.ts';
import { runCli } from '../../../../support/cli.ts';
import { freePort } from '../../../../support/real-etcd.ts';

const DETAILS: RunbookInputs = { add: [], token: 'restored-1' };

function member(i: number, changes: Partial<ClusterMember> = {}): ClusterMember {
  return {
    name: `etcd-${i}`,
    id: `a${i}`,
    endpoint: `https://10.0.0.${i}:2379`,
    clientUrls: [`https://10.0.0.${i}:2379`],
    peerUrls: [`https://10.0.0.${i}:2380`],
    isLearner: false,
    status: {
      version: '3.5.21',
      isLeader: i === 1,
      revision: 4_711,
      appliedIndex: 9_000,
      databaseBytes: 4 * 2 ** 30,
      inUseBytes: 2 ** 30,
      alarms: [],
    },
    ...changes,
  };
}

const PKI = '/etc/kubernetes/pki/etcd';
function cluster(...members: ClusterMember[]): ClusterState {
  return {
    members: members.length > 0 ? members : [1, 2, 3].map((i) => member(i)),
    access: { caCert: `${PKI}/ca.crt`, cert: `${PKI}/healthcheck-client.crt`, key: `${PKI}/healthcheck-client.key` },
    sharedFlags: [],
    dataDirectory: '/var/lib/etcd',
  };
}

const silent = (i: number): ClusterMember => {
  const { status: _, ...rest } = member(i);
  return rest;
};

const textOf = (name: string, details: Partial<RunbookInputs> = {}, state = cluster()): string =>
  runbookText(writeRunbook(name, state, { ...DETAILS, ...details }));

describe('a runbook', () => {
  it('compacts to the revision of the cluster, and defragments the leader last', () => {
    const text = textOf('recover-space');
    expect(text).toContain('compact --physical 4711');
    const order = [...text.matchAll(/--endpoints=https:\/\/10\.0\.0\.(\d):2379 defrag/g)].map(([, i]) => i);
    expect(order).toEqual(['2', '3', '1']);
    expect(text).toContain('which blocks it for about 12 s');
    expect(text).toContain('assume 125 MiB/s');
    expect(text).toContain(`export ETCDCTL_CACERT=${PKI}/ca.crt`);
  });

  it('replaces the member that does not answer', () => {
    const text = textOf('replace-member', {}, cluster(member(1), silent(2), member(3)));
    expect(text).toContain('member remove a2');
    expect(text).toContain(
      '--initial-cluster=etcd-1=https://10.0.0.1:2380,etcd-3=https://10.0.0.3:2380,etcd-2=https://10.0.0.2:2380',
    );
    expect(() => textOf('replace-member', {}, cluster(member(1), silent(2), silent(3)))).toThrow('lost-quorum');
    expect(() => textOf('replace-member')).toThrow('--member (etcd-1, etcd-2, etcd-3)');
  });

  it('transfers leadership before replacing the leader', () => {
    expect(textOf('replace-member', { member: 'etcd-1' })).toContain('move-leader a2');
  });

  it('grows a cluster with learners, and rejects a wrong current size or a missing --add', () => {
    const add = [4, 5].map((i) => ({ name: `etcd-${i}`, peerUrl: `https://10.0.0.${i}:2380` }));
    const text = textOf('grow', { to: '3-to-5', add });
    expect(text.match(/ --learner &&/g)).toHaveLength(2);
    expect(text).toContain('--listen-client-urls=https://10.0.0.5:2379');
    expect(() => textOf('grow', { to: '5-to-7', add })).toThrow('use a size such as grow 3-to-5');
    expect(() => textOf('grow', { to: '3-to-5' })).toThrow('--add etcd-4=');
  });

  it('restores to the backup’s revision, with etcdutl or etcdctl depending on the version', () => {
    const snapshot = { path: "/backups/monday's.db", revision: 4_000 };
    const text = textOf('restore', { snapshot });
    expect(text).toContain('Recovers to revision 4000');
    expect(text).toContain('711 later changes will be lost');
    expect(text).toContain(`etcdutl snapshot restore '/backups/monday'\\''s.db'`);
    expect(textOf('restore', { snapshot }, { ...cluster(), version: '3.5.35' })).toContain(
      '--bump-revision=1000000711 --mark-compacted',
    );
    expect(textOf('restore', { snapshot }, { ...cluster(), version: '3.4.23' })).toMatch(
      /Restart all clients.*etcdctl snapshot restore/s,
    );
  });

  it('prints restore commands for an unreachable cluster from the member list in the backup', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'etcdmark-restore-'));
    const file = join(folder, 'backup.db');
    writeFileSync(file, gunzipSync(readFileSync(join(import.meta.dirname, '../../../../common/bolt/etcd-3.6.db.gz'))));
    const args = ['runbook', 'restore', '--snapshot', file, '--endpoints', `127.0.0.1:${await freePort()}`];
    const { stdout, exitCode } = await runCli(args);
    rmSync(folder, { recursive: true });
    expect(exitCode).toBe(0);
    expect(stdout).toContain('Recovers to revision 125');
    expect(stdout).toMatch(/snapshot restore \S+backup\.db --name=\S+ --initial-cluster=\S+=http/);
  });

  it('refuses quorum recovery while a majority of members responds', () => {
    expect(() => textOf('lost-quorum')).toThrow('replace-member');
    expect(textOf('lost-quorum', {}, cluster(member(1), silent(2), silent(3)))).toContain('--force-new-cluster');
  });

  it('upgrades to the next minor version, and rejects a larger step or the current version', () => {
    expect(textOf('upgrade', { to: '3.6.16' })).toContain('from 3.5.21 to 3.6.16');
    expect(textOf('upgrade', { to: '3.6.16' })).toMatch(
      /Transfer leadership to etcd-2\n.*move-leader a2\n\n.*On etcd-1: stop/,
    );
    expect(() => textOf('upgrade', { to: '3.7.0' })).toThrow('the next upgrade for etcd 3.5.21 is 3.6');
    expect(() => textOf('upgrade', { to: '3.5.21' })).toThrow('already run etcd 3.5.21');
  });

  it.each([1, 2, 3])(
    'warns of an outage during an upgrade only with fewer than three members (members: %d)',
    (size) => {
      const text = textOf('upgrade', {}, cluster(...cluster().members.slice(0, size)));
      expect([text.includes('outage'), text.includes('stays available')]).toEqual([size < 3, size === 3]);
    },
  );

  it('does not count an earlier revision bump as changes lost by a restore, and warns if the revision is unknown', () => {
    const snapshot = { path: 'b.db', revision: 2 };
    const restored = cluster(member(1, { status: { ...member(1).status!, revision: 1_000_000_053 } }));
    expect(textOf('restore', { snapshot }, restored)).toMatch(
      /all later changes will be lost.*--bump-revision=2000000051/s,
    );
    expect(textOf('restore', { snapshot }, cluster(silent(1)))).toContain('The current revision is unknown');
  });

  describe.each(['k3s', 'rke2', 'openshift', 'talos', 'kubespray'] as const)('for %s', (distribution) => {
    it.each(['replace-member', 'grow', 'lost-quorum', 'restore', 'upgrade'])(
      'refers to the vendor’s procedure for %s, even without a connection',
      async (name) => {
        const state = {
          ...cluster(member(1), name === 'lost-quorum' ? silent(2) : member(2), silent(3)),
          distribution,
        };
        const text = textOf(name, {}, state);
        expect(text).toMatch(/etcd-1 \(ID a1\): revision 4711.*etcd-3 \(ID a3\): unreachable/s);
        const { stdout } = await runCli([
          'runbook',
          name,
          '--distribution',
          distribution,
          '--endpoints',
          `127.0.0.1:${await freePort()}`,
        ]);
        expect(stdout).toContain('cluster state is unknown');
        for (const one of [text, stdout]) {
          expect(one).toMatch(/Follow the procedure.*https:/);
          expect(one).not.toMatch(/^[^#\n]/m);
        }
      },
    );

    it('refuses lost-quorum while the cluster still has quorum', () => {
      expect(() => textOf('lost-quorum', {}, { ...cluster(), distribution })).toThrow('still has quorum');
    });
  });

  it('suggests replacing a stuck learner that blocks adding a member', () => {
    const state = cluster(member(1), { ...silent(2), name: '', isLearner: true });
    const add = [{ name: 'new', peerUrl: 'https://10.0.0.9:2380' }];
    expect(() => textOf('grow', { to: '1-to-2', add }, state)).toThrow('replace-member --member a2');
    expect(textOf('replace-member', { member: 'a2', add }, state)).toMatch(/member remove a2.*member add new/s);
  });

  it('says when the data directory is assumed, and uses one that is given', () => {
    const snapshot = { path: 'b.db', revision: 1 };
    expect(textOf('restore', { snapshot })).toMatch(/assumed to be \/var\/lib\/etcd\.\n(#.*\n)*ls -d \S+member\/snap/);
    const text = textOf(
      'restore',
      { snapshot },
      { ...cluster(), distribution: 'systemd', given: { dataDirectory: '/d/{name}' } },
    );
    expect(text).toContain('mv /d/etcd-2/restored-1/member /d/etcd-2/member');
    expect(text).not.toMatch(/assumed|\/var\/lib/);
  });

  it('removes both lost members of five before it adds one', () => {
    const text = textOf('replace-member', {}, cluster(member(1), member(2), member(3), silent(4), silent(5)));
    expect(text.match(/(?<=member )(remove|add) \S+/g)).toEqual(['remove a4', 'remove a5', 'add etcd-4', 'add etcd-5']);
  });

  it('refuses to replace a healthy member while another is unreachable', () => {
    expect(() => textOf('replace-member', { member: 'etcd-2' }, cluster(member(1), member(2), silent(3)))).toThrow(
      'etcd-3 is unreachable: repair or replace it first',
    );
  });

  it('to recover a lost quorum, first stops the second of two survivors, and does not count learners as voters', () => {
    const text = textOf('lost-quorum', {}, cluster(member(1), member(2), silent(3), silent(4), silent(5)));
    expect(text).toMatch(/permanently lost: etcd-3, etcd-4, etcd-5\..*1\. On etcd-2, which is still running: stop/s);
    expect(textOf('lost-quorum', {}, cluster(member(1), silent(2), member(3, { isLearner: true })))).toContain(
      '--force-new-cluster',
    );
  });

  it('refuses quorum recovery if the cluster has quorum but this host cannot reach most members', () => {
    const state = { ...cluster(member(1), silent(2), silent(3)), hasQuorum: true };
    expect(() => textOf('lost-quorum', {}, state)).toThrow('the cluster has quorum');
  });

  it('resumes growing a cluster where it was interrupted', () => {
    const add = [4, 5].map((i) => ({ name: `etcd-${i}`, peerUrl: `https://10.0.0.${i}:2380` }));
    const state = cluster(...[1, 2, 3, 4].map((i) => member(i)), { ...silent(5), name: '', isLearner: true });
    expect(textOf('grow', { to: '3-to-5', add }, state).match(/member (add|promote)|--name=\S+/g)).toEqual([
      '--name=etcd-5',
      'member promote',
    ]);
  });

  it.each([
    ['e4', 'e4.example.com:2380', '--listen-peer-urls=https://0.0.0.0:2380 '],
    [
      'e4',
      'e4.example.com:2380',
      '--listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls=https://e4.example.com:2379',
    ],
    ['e4', '[fd00::4]:2380', '--listen-client-urls=https://[fd00::4]:2379,https://127.0.0.1:2379'],
    ['x$&y', '10.0.0.1:3380', `'--data-dir=/var/lib/x$&y'`],
  ])('starts the new member %s, with the peer address %s, using the flags %s', (name, address, flag) => {
    expect(textOf('grow', { to: '3-to-4', add: [{ name, peerUrl: `https://${address}` }] })).toContain(flag);
  });

  it('refuses an upgrade to etcd 3.7 from before 3.6.11, and otherwise lists the experimental flags in use', () => {
    const running = (version: string): ClusterState => ({
      ...cluster(member(1, { status: { ...member(1).status!, version } })),
      experimentalFlags: ['--experimental-initial-corrupt-check'],
    });
    expect(() => textOf('upgrade', {}, running('3.6.9'))).toThrow('3.7 requires 3.6.11');
    expect(textOf('upgrade', {}, running('3.6.11'))).toContain(
      'Found on this host: --experimental-initial-corrupt-check',
    );
  });

  it('refuses to change membership with --run if the Kubernetes distribution manages it', () => {
    const k3s = { ...cluster(member(1), member(2), silent(3)), distribution: 'k3s' } as const;
    expect(() => runbookToRun('replace-member', k3s, DETAILS)).toThrow('k3s manages etcd membership itself');
  });

  it.each(DISTRIBUTION_IDS)('for %s allows no shell injection through a member name', (distribution) => {
    const hostile = member(2, { name: 'x\nrm -rf /; $(reboot)', peerUrls: ['https://10.0.0.2:2380'] });
    const snapshot = { path: 'b.db', revision: 1 };
    const add = [{ name: '$(reboot)', peerUrl: 'https://10.0.0.9:2380' }];
    for (const name of Object.keys(RUNBOOKS)) {
      const text = textOf(
        name,
        {
          snapshot,
          member: name === 'lost-quorum' ? undefined : 'etcd-3',
          to: name === 'grow' ? '3-to-4' : '3.6',
          add,
        },
        {
          ...(name === 'lost-quorum' ? cluster(silent(1), hostile, silent(3)) : cluster(member(1), hostile, member(3))),
          distribution,
        },
      );
      // Without comments and quoted words, nothing of the name is left.
      const bare = text.replaceAll(/^#.*$/gm, '').replaceAll(/'[^']*'/g, '');
      expect(bare).not.toMatch(/reboot|rm -rf/);
    }
  });
});
