/** Compares the HTTP endpoints and the metrics with those of etcd 3.6 or newer. */
import { request } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { leaderOf } from './clusters/support/cluster-state.ts';
import { until } from './clusters/support/until.ts';
import { Workbench, type BenchMember, type Program } from './clusters/support/workbench.ts';
import { describeWithNewEtcd } from '../../support/peers.ts';

interface Told {
  readonly status: number | undefined;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

/** fetch would follow redirects. */
function ask({ clientUrl }: BenchMember, method: string, path: string): Promise<Told> {
  return new Promise((resolve, reject) => {
    const asked = request(`${clientUrl}${path}`, { method, agent: false }, (answer) => {
      let body = '';
      answer.on('data', (piece: Buffer) => (body += piece.toString()));
      answer.on('end', () => {
        const { 'content-type': type, 'x-content-type-options': sniff, allow } = answer.headers;
        resolve({ status: answer.statusCode, headers: { type, sniff, allow }, body });
      });
    });
    asked.on('error', reject);
    asked.end();
  });
}

async function post({ clientUrl }: BenchMember, path: string, body: unknown): Promise<void> {
  const answer = await fetch(`${clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
  await answer.text();
}

interface Family {
  readonly type: string;
  readonly labels: Set<string>;
  readonly bounds: Set<string>;
}

/** The metrics of one or more answers, by name. */
function families(exposition: string): Map<string, Family> {
  const found = new Map<string, Family>();
  let current: Family | undefined;
  for (const line of exposition.split('\n')) {
    const declared = /^# TYPE (\S+) (\S+)/.exec(line);
    if (declared !== null) {
      current = found.get(declared[1]!) ?? { type: declared[2]!, labels: new Set(), bounds: new Set() };
      found.set(declared[1]!, current);
    } else if (current !== undefined && line !== '' && !line.startsWith('#')) {
      const labels = [...line.matchAll(/(\w+)="([^"]*)"/g)];
      for (const [, name, value] of labels) if (name === 'le') current.bounds.add(value!);
      current.labels.add(
        labels
          .map(([, name]) => name!)
          .filter((name) => name !== 'le')
          .join(),
      );
    }
  }
  return found;
}

/** Metrics that this server does not have: new ones of 3.7, Go, bbolt, the proxy and the v2 store. */
const NOT_HERE = [
  /^(go|promhttp)_/,
  /^process_network_/,
  /^etcd_grpc_proxy_/,
  /^etcd_debugging_(disk_backend_commit|store)_/,
  /^etcd_mvcc_db_open_read_transactions$/,
  /^etcd_server_go_version$/,
  // New in 3.7.
  /^etcd_debugging_server_watch_send_loop_/,
  /^etcd_server_request_duration_seconds$/,
];

/** etcd creates these series when it counts something for the first time. This server creates them at the start. */
const ONLY_WHEN_IT_HAPPENS = [
  'etcd_network_peer_received_failures_total',
  'etcd_network_snapshot_receive_failures',
  'etcd_network_snapshot_send_failures',
  'etcd_server_range_duration_seconds',
];

function compareMetrics(
  ours: ReadonlyMap<string, Family>,
  theirs: ReadonlyMap<string, Family>,
  rare: readonly string[] = [],
): void {
  const lacking = [...theirs.keys()].filter((name) => !ours.has(name) && !NOT_HERE.some((some) => some.test(name)));
  expect(lacking).toEqual([]);
  for (const [name, own] of ours) {
    const known = theirs.get(name);
    if (known === undefined && (!name.startsWith('etcd_') || rare.includes(name))) continue;
    expect(known, `etcd has no ${name}`).toBeDefined();
    const plain = (family: Family): object => ({
      type: family.type,
      bounds: [...family.bounds],
      labels: [...family.labels].sort(),
    });
    const bounds = new Set([...own.bounds].filter((bound) => bound !== ADDED_BOUNDS[name]));
    expect({ name, ...plain({ ...own, bounds }) }).toEqual({ name, ...plain(known!) });
  }
}

/** The bundled server has one more bucket at each of etcd's limits, so that a run can tell on which side a p99 is. */
const ADDED_BOUNDS: Record<string, string> = {
  etcd_disk_wal_fsync_duration_seconds: '0.01',
  etcd_disk_backend_commit_duration_seconds: '0.025',
};

describeWithNewEtcd('compared with a real etcd', () => {
  let bench: Workbench;
  let members: [BenchMember, BenchMember];

  beforeAll(async () => {
    bench = new Workbench();
    members = await Promise.all([bench.member({}, 'ours'), bench.member({ program: 'etcd' }, 'theirs')]);
    for (const member of members) {
      await post(member, 'kv/put', { key: 'YQ==', value: 'YQ==' });
      await post(member, 'kv/txn', { success: [{ request_put: { key: 'YQ==' } }] });
      await post(member, 'kv/range', { key: 'YQ==' });
      await post(member, 'kv/compaction', { revision: '2', physical: true });
      await post(member, 'lease/grant', { TTL: '100' });
      await post(member, 'maintenance/hashkv', {});
      await post(member, 'maintenance/defragment', {});
      for (const path of ['/health', '/livez', '/readyz']) await fetch(`${member.clientUrl}${path}`);
    }
  });
  afterAll(() => bench.close());

  it.each(['GET', 'HEAD', 'POST', 'PUT'])('responds to HTTP %s requests like etcd', async (method) => {
    for (const path of [
      '/health',
      '/health?serializable=true&exclude=NOSPACE',
      '/health/none',
      '/livez?verbose',
      '/livez/serializable_read?verbose',
      '/readyz',
      '/readyz?verbose&exclude=non_learner&exclude=none',
      '/readyz/linearizable_read',
      '/readyz/none',
      '/version/',
      '/v2/keys',
      '/v3/none',
      '/none',
    ]) {
      const [ours, theirs] = await Promise.all(members.map((member) => ask(member, method, path)));
      // The order of the checks and the spaces in JSON vary in etcd.
      const plain = (told: Told): Told => ({
        ...told,
        body: /^\{"code/.test(told.body)
          ? JSON.stringify(JSON.parse(told.body))
          : told.body.split('\n').sort().join('\n'),
      });
      expect({ path, ...plain(ours!) }).toEqual({ path, ...plain(theirs!) });
    }
  });

  it('has metrics with the same names, types, labels and buckets', async () => {
    const [ours, theirs] = await Promise.all(
      members.map(async (member) => families((await ask(member, 'GET', '/metrics')).body)),
    );
    compareMetrics(ours!, theirs!);
  });

  it('has the same metrics in a three-member cluster with --metrics=extensive and a snapshot transfer', async () => {
    const told = async (program: Program): Promise<Map<string, Family>> => {
      const prefix = program === 'etcd' ? '--' : '--experimental-';
      const flags = ['--metrics=extensive', '--snapshot-count=100', `${prefix}snapshot-catchup-entries=5`];
      const three = new Workbench();
      try {
        const all = await three.cluster(3, { program, flags });
        const first = await leaderOf(all);
        // The leader must stay, because the others need it for the writes that cause a snapshot.
        const [second, behind] = all.filter((member) => member !== first);
        await behind!.process.kill();
        const puts = Array.from({ length: 500 }, () => post(first, 'kv/put', { key: 'YQ==' }));
        await Promise.all(puts);
        behind!.process.start();
        const exposed = async (member: BenchMember): Promise<string> => (await ask(member, 'GET', '/metrics')).body;
        await until('the third member has taken a snapshot', async () =>
          /^etcd_network_snapshot_receive_success\S* 1$/m.test(await exposed(behind!)),
        );
        await until('the peers have been pinged', async () =>
          /^etcd_network_peer_round_trip_time_seconds_count/m.test(await exposed(first)),
        );
        return families((await Promise.all([first, second!, behind!].map(exposed))).join('\n'));
      } finally {
        await three.close();
      }
    };
    compareMetrics(await told('bundled'), await told('etcd'), ONLY_WHEN_IT_HAPPENS);
  });
});
