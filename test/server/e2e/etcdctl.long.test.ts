/**
 * Runs the commands of the real etcdctl on the bundled server and on a real etcd, and compares output and exit codes. Values
 * that always differ, such as IDs, are masked.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../src/harness/measure/cluster/ports.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';
import { runOnFile, startEtcdctl, type CtlResult } from './clusters/support/etcdctl.ts';
import { ready, Workbench, type BenchMember, type Program } from './clusters/support/workbench.ts';
import { mask } from './mask.ts';

/** Arguments, the text for stdin, and variables from earlier steps (`$LEASE`). */
type Step = readonly [args: string, stdin?: string];

const KEYS: Step[] = [
  ['put a 1'],
  ['put a 2 --prev-kv'],
  ['put b x -w json'],
  ['get a'],
  ['get a -w json'],
  ['get a -w fields'],
  ['get a --hex'],
  ['get "" --prefix --keys-only'],
  ['get a z --limit=1'],
  ['get a z --order=DESCEND --sort-by=KEY'],
  ['get a z --order=ASCEND --sort-by=MODIFY --print-value-only'],
  ['get a --rev=2'],
  ['get a --rev=99999'],
  ['get a --count-only -w fields'],
  ['get none'],
  ['put a --ignore-value'],
  ['put none --ignore-value'],
  ['put c 1 --ignore-lease'],
  ['put c 1 --lease=1234'],
  ['del a --prev-kv'],
  ['del a'],
  ['del "" --from-key -w json'],
  ['put'],
  ['get'],
  ['no-such-verb'],
];

const TRANSACTIONS: Step[] = [
  ['put flag off'],
  ['txn', 'value("flag") = "off"\n\nput flag on\nget flag\n\nput flag odd\n\n'],
  ['txn', 'value("flag") = "off"\nmod("flag") > "1"\n\nput flag never\n\nget flag\ndel flag\n\n'],
  ['txn', 'create("flag") = "0"\nversion("none") = "0"\n\nput flag again\n\nget flag\n\n'],
  ['txn -w json', 'version("flag") > "0"\n\nget flag\n\n\n'],
  ['txn', '\nput same 1\nput same 2\n\n\n'],
];

const LEASES: Step[] = [
  ['lease grant 600'],
  ['put leased 1 --lease=$LEASE'],
  ['lease timetolive $LEASE --keys'],
  ['lease timetolive $LEASE -w json'],
  ['lease list'],
  ['lease keep-alive --once $LEASE'],
  ['lease revoke $LEASE'],
  ['lease revoke $LEASE'],
  ['lease timetolive $LEASE'],
  ['lease keep-alive --once $LEASE'],
  ['get leased'],
  ['lease grant 99999999999'],
];

/** The commands of common runbooks: health, status, members, alarms and space. */
const RUNBOOKS: Step[] = [
  ['endpoint health'],
  ['endpoint health --cluster'],
  ['endpoint status'],
  ['endpoint status --write-out=table'],
  ['endpoint status --write-out=table --cluster'],
  ['endpoint status --write-out=json'],
  ['endpoint status --write-out=fields'],
  ['endpoint hashkv'],
  ['endpoint hashkv -w json'],
  ['endpoint hashkv -w table'],
  ['member list'],
  ['member list -w table'],
  ['member list -w json'],
  ['member list -w fields'],
  ['alarm list'],
  ['alarm disarm'],
  ['put /registry/pods/default/one x'],
  ['put /registry/pods/default/two x'],
  ['get /registry --prefix --keys-only'],
  ['get / --prefix --keys-only --limit=5'],
  ['compact $REVISION'],
  ['compact $REVISION'],
  ['compact 99999'],
  ['compact $REVISION --physical'],
  ['get a --rev=1'],
  ['defrag'],
  ['defrag --cluster'],
  ['put /test/healthcheck ok'],
  ['del /test/healthcheck'],
  ['move-leader 1234'],
  ['member remove 1234'],
  ['member promote 1234'],
  ['member update 1234 --peer-urls=http://127.0.0.1:1'],
  ['member add x --peer-urls=nonsense'],
];

const USERS: Step[] = [
  ['role add reader'],
  ['role add reader'],
  ['role grant-permission reader read /registry/ --prefix=true'],
  ['role grant-permission reader readwrite a b'],
  ['role get reader'],
  ['role list'],
  ['user add root:secret'],
  ['user add ann:secret'],
  ['user add cert --no-password'],
  ['user grant-role root root'],
  ['user grant-role ann reader'],
  ['user grant-role ann none'],
  ['user get ann'],
  ['user get ann --detail'],
  ['user list'],
  ['auth enable'],
  ['get a'],
  ['--user=ann:secret put a 1'],
  ['--user=ann:secret get a'],
  ['--user=ann:secret get /registry --prefix'],
  ['--user=ann:secret put /registry/x 1'],
  ['--user=ann:secret user list'],
  ['--user=ann:wrong get a'],
  ['--user=cert:secret get a'],
  ['--user=root:secret role revoke-permission reader a b'],
  ['--user=ann:secret get a'],
  ['--user=root:secret user revoke-role ann reader'],
  ['--user=ann:secret get /registry/x'],
  ['--user=root:secret user delete root'],
  ['--user=root:secret auth disable'],
  ['role delete reader'],
  ['user delete ann'],
];

const QUOTA_BYTES = 1_400_000;

/** What published runbooks do with a full database, backups and new members, with TLS flags behind every command. */
const PUBLISHED: Step[] = [
  ['put /registry/pods/default/one x'],
  ['put /registry/events/default/large', 'x'.repeat(QUOTA_BYTES)],
  ['alarm list'],
  ['put /registry/pods/default/two x'],
  ['endpoint health --cluster'],
  ['endpoint status --write-out=table --cluster'],
  ['endpoint status --write-out=json'],
  ['compact $REVISION'],
  ['defrag'],
  ['alarm disarm'],
  ['alarm list'],
  ['put /test/healthcheck ok'],
  ['del /test/healthcheck'],
  ['get /registry --prefix --keys-only'],
  ['snapshot save $FOLDER/backup.db'],
  ['snapshot status $FOLDER/backup.db --write-out=json'],
  [
    'snapshot restore $FOLDER/backup.db --data-dir=$FOLDER/restored --name=etcd-0 ' +
      '--initial-cluster=etcd-0=https://10.0.1.10:2380,etcd-1=https://10.0.1.11:2380 ' +
      '--initial-cluster-token=etcd-cluster-1 --initial-advertise-peer-urls=https://10.0.1.10:2380',
  ],
  ['member list -w table'],
  // The cluster has no quorum afterwards.
  ['member add etcd-3 --peer-urls=https://10.0.0.14:2380'],
];

const CONCURRENCY: Step[] = [['lock the-lock echo held'], ['lock the-lock --ttl=5 false']];

describeWithPeers(['etcd', 'etcdctl', 'openssl'], 'etcdctl', () => {
  let bench: Workbench;
  let ours: BenchMember;
  let theirs: BenchMember;

  beforeAll(async () => {
    bench = new Workbench();
    [ours, theirs] = await Promise.all([bench.member({}, 'one'), bench.member({ program: 'etcd' }, 'one-too')]);
  });
  afterAll(() => bench.close());

  const both: [string, Step[]][] = [
    ['keys', KEYS],
    ['transactions', TRANSACTIONS],
    ['leases', LEASES],
    ['runbook commands', RUNBOOKS],
    ['locks', CONCURRENCY],
    ['users', USERS],
  ];
  it.each(both)('prints the same output as with a real etcd for %s', async (_name, steps) => {
    const [own, real] = await Promise.all([run(ours, steps), run(theirs, steps)]);
    expect(own).toEqual(real);
  });

  it('prints the same output as with a real etcd for published runbooks over TLS', async () => {
    const [certificate, key] = [join(bench.root, 'tls.crt'), join(bench.root, 'tls.key')];
    const made = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
    const subject = ['-subj', '/CN=etcd', '-addext', 'subjectAltName=IP:127.0.0.1'];
    execFileSync(peerPath('openssl'), [...made, ...subject, '-out', certificate, '-keyout', key], { stdio: 'ignore' });
    const transcript = async (program: Program): Promise<string[]> => {
      const [client, peer] = (await freePorts(2)) as [number, number];
      const url = `https://127.0.0.1:${client}`;
      const files = [`--cert-file=${certificate}`, `--key-file=${key}`, `--trusted-ca-file=${certificate}`];
      const flags = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, ...files, '--client-cert-auth'];
      const member = bench.plan('one', [client, peer], `one=http://127.0.0.1:${peer}`, {
        program,
        dataDir: join(bench.root, program),
        flags: [...flags, `--quota-backend-bytes=${QUOTA_BYTES}`],
      });
      member.process.start();
      await ready(member);
      const tls = [`--cacert=${certificate}`, `--cert=${certificate}`, `--key=${key}`];
      return run({ ...member, endpoint: url }, PUBLISHED, tls);
    };
    const [own, real] = await Promise.all([transcript('bundled'), transcript('etcd')]);
    expect(own).toEqual(real);
  });

  describe('watching', () => {
    const watch = async (member: BenchMember): Promise<string> => {
      const watching = startEtcdctl([`--endpoints=${member.endpoint}`, 'watch', 'w/', '--prefix', '--prev-kv']);
      // The first event shows that the watch has started.
      let isSeen = false;
      const seen = watching.saw(/w\/first\n/).then(() => (isSeen = true));
      while (!isSeen) {
        await bench.ctl([member], ['put', 'w/first', 'x']);
        await Promise.race([seen, new Promise((resolve) => setTimeout(resolve, 200))]);
      }
      await bench.ctl([member], ['put', 'w/key', '1']);
      await bench.ctl([member], ['put', 'w/key', '2']);
      await bench.ctl([member], ['del', 'w/key']);
      await bench.ctl([member], ['put', 'w/last', 'x']);
      await watching.saw(/w\/last\nx\n/);
      watching.interrupt();
      const { stdout } = await watching.done;
      return stdout.slice(stdout.lastIndexOf('w/first\nx\n'));
    };

    it('prints the same events as with a real etcd', async () => {
      const [own, real] = [await watch(ours), await watch(theirs)];
      expect(own).toContain('DELETE\nw/key\n2\nw/key\n');
      expect(own).toBe(real);
    });

    it('fails on a compacted revision with the same error as with a real etcd', async () => {
      const history = (member: BenchMember): Promise<CtlResult> => bench.ctl([member], ['watch', 'w/key', '--rev=1']);
      const [own, real] = [await history(ours), await history(theirs)];
      // Revision 1 is compacted.
      expect(own.code).toBe(real.code);
      expect(own.code).not.toBe(0);
      expect(mask(own.stderr)).toBe(mask(real.stderr));
    });
  });

  it('elects a leader that observers see', async () => {
    const campaign = startEtcdctl([`--endpoints=${ours.endpoint}`, 'elect', 'chair', 'candidate']);
    await campaign.saw(/^chair\/[0-9a-f]+\ncandidate\n$/);
    const listener = startEtcdctl([`--endpoints=${ours.endpoint}`, 'elect', '-l', 'chair']);
    await listener.saw(/^chair\/[0-9a-f]+\ncandidate\n$/);
    for (const each of [listener, campaign]) {
      each.interrupt();
      await each.done;
    }
  });

  async function run(member: BenchMember, steps: readonly Step[], flags: readonly string[] = []): Promise<string[]> {
    const transcript: string[] = [];
    let lease = '';
    let revision = '';
    for (const [text, stdin] of steps) {
      const args = text
        .replaceAll('$LEASE', lease)
        .replaceAll('$REVISION', revision)
        .replaceAll('$FOLDER', member.dataDir)
        .split(' ')
        .map((arg) => arg.replace(/^""$/, ''));
      const { stdout, stderr, code } = /^snapshot (status|restore)/.test(text)
        ? runOnFile(args)
        : await bench.ctl([member], [...args, ...flags], stdin === undefined ? {} : { stdin });
      lease = /lease ([0-9a-f]{1,16}) granted/.exec(stdout)?.[1] ?? lease;
      revision = /"revision":(\d+)/.exec(stdout)?.[1] ?? revision;
      const output = (stdout + stderr).replaceAll(member.dataDir, 'FOLDER');
      transcript.push(`$ ${text}\n${mask(output)}exit ${code}`);
    }
    return transcript;
  }
});
