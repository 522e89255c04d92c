/** What fills a backup or a running etcd, and who writes it. */
import { describe, expect, it } from 'vitest';
import { encodeKeyValue } from '../../../../src/common/api/key-value.ts';
import { encodeRevision, writeRevisionKey } from '../../../../src/common/api/revision-key.ts';
import { writeBolt } from '../../../../src/common/bolt/writer.ts';
import { KeyTable } from '../../../../src/harness/jobs/plan/measure/contents/key-table.ts';
import { Writers } from '../../../../src/harness/jobs/plan/measure/contents/writer.ts';
import { observeEtcd } from '../../../../src/harness/jobs/plan/measure/database.ts';
import { render } from '../../../../src/harness/index.ts';
import { remediesForFile } from '../../../../src/harness/jobs/plan/rules/remedies.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { controlPlaneKeys } from '../../../support/metered-etcd.ts';
import { fakeWatch } from './fake-watch.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const SECRET = 'hunter2';

/** Each manager wrote a second after the one before it. */
function json(managers: readonly string[], bytes = 500): Buffer {
  const managedFields = managers.map((manager, i) => ({ manager, time: `2026-01-01T00:00:0${i}Z` }));
  return Buffer.from(JSON.stringify({ metadata: { managedFields }, spec: SECRET }).padEnd(bytes));
}

function protobuf(entries: readonly (readonly [manager: string, atS: number])[]): Buffer {
  const field = (tag: number[], ...parts: Uint8Array[]): Buffer =>
    Buffer.concat([Uint8Array.of(...tag, Buffer.concat(parts).length), ...parts]);
  const managed = entries.map(([manager, atS]) =>
    field([0x8a, 1], field([0x0a], Buffer.from(manager)), field([0x22], Uint8Array.of(8, atS))),
  );
  const metadata = field([0x0a], field([0x0a], Buffer.from('name')), ...managed);
  return Buffer.concat([Buffer.from('k8s\0'), field([0x0a], Buffer.from('type')), field([0x12], metadata)]);
}

type Write = readonly [key: string, value?: Uint8Array];

function backupOf(writes: readonly Write[], freeBytes = 0): string {
  const entries = writes.map(([name, value], i) => {
    const key = new Uint8Array(value === undefined ? 18 : 17);
    writeRevisionKey(i + 2, 0, value === undefined, key, 0);
    return { key, value: encodeKeyValue({ key: name, ...(value && { value }), modRevision: i + 2 }) };
  });
  const meta = [{ key: Buffer.from('finishedCompactRev'), value: encodeRevision(1) }];
  const pages = writeBolt([
    { name: 'key', entries: () => entries },
    { name: 'meta', entries: () => meta },
  ]).pages();
  return save('backup.db', Buffer.concat([...Array.from(pages, (page) => page.slice()), Buffer.alloc(freeBytes)]));
}

const times = (length: number, write: (i: number) => Write): Write[] => Array.from({ length }, (_, i) => write(i));

it.each<[string, Uint8Array, string | undefined]>([
  ['JSON', json(['kubectl', 'operator']), 'operator'],
  ['protobuf', protobuf([['kubelet', 9], ['scheduler', 8]]), 'kubelet'], // prettier-ignore
  ['two writes in one second', protobuf([['kubelet', 9], ['scheduler', 9]]), undefined], // prettier-ignore
  ['truncated protobuf', protobuf([['kubelet', 9]]).subarray(0, 30), undefined],
  ['truncated JSON', json(['operator']).subarray(0, 60), undefined],
  ['no managedFields', Buffer.from('{"metadata":{}}'), undefined],
  ['a name with control characters', json(['a\u001b[2J']), undefined],
  ['an encrypted value', Buffer.concat([Buffer.from('k8s:enc:aescbc:v1:key:'), json(['operator'])]), undefined],
])('finds the latest field manager, if there is a valid one, given %s', (_, value, writer) => {
  const writers = new Writers();
  writers.add(value, 1);
  expect(writers.main()).toBe(writer);
});

it('keeps separate counters for 100,000 keys', () => {
  const table = new KeyTable();
  const keys = Array.from({ length: 100_000 }, (_, i) => `/registry/pods/a/pod-${i}`);
  keys.forEach((key, i) => (table.numbersOf(key)[0]! += i + 1));
  expect(keys.filter((key, i) => table.numbersOf(key)[0] !== i + 1)).toEqual([]);
});

describe('the content analysis of a backup', () => {
  const RUN = '/registry/tekton.dev/pipelineruns/ci/build';
  const WRITES: Write[] = [
    ['/registry/minions/a', json(['kubelet'])],
    [RUN, json(['tkn'], 100_000)],
    ...times(30, () => [RUN, json(['tkn', 'tekton'], 100_000)]),
    [RUN, json(['tkn', 'tekton', 'chains'], 100_000)],
    ...times(40, (i) => [`/registry/tekton.dev/pipelineruns/other/run-${i}`, json(['tkn'], 1000)]),
    ...times(100, () => ['/registry/leases/kube-system/leader', json(['scheduler'])]),
    ...times(3, (i) => [`/registry/secrets/ci/s-${i}`, Buffer.from(`k8s:enc:kms:v2:${SECRET}`)]),
    ['/registry/secrets/ci/s-0'],
    ...times(2, () => [`/registry/dex.coreos.com/authcodes/dex/${SECRET}`, json(['oauth'])]),
    ...times(2, () => [`/vault/${SECRET}`, json(['vault'])]),
  ];

  it('splits the size into objects, history and free pages, by resource type, namespace and field manager', async () => {
    const { contents, leftOut } = await planned('--snapshot', backupOf(WRITES, 40_960), '--disk=gp3');
    const { kinds, namespaces, rewritten, liveBytes, historyBytes, fileBytes } = contents!;
    const versionBytes = RUN.length + 100_000;
    expect(kinds[0]).toMatchObject({
      name: 'pipelineruns.tekton.dev',
      count: 41,
      historyBytes: 31 * versionBytes,
      namespace: { name: 'ci', bytes: 32 * versionBytes },
      writer: 'tekton',
    });
    expect(namespaces.map(({ name, count }) => `${name} ${count}`)).toEqual([
      'ci 3',
      'kube-system 1',
      'other 40',
      'dex 1',
    ]);
    expect(rewritten.slice(0, 2)).toMatchObject([
      { namespace: 'ci', name: 'build', writes: 32, writer: 'tekton' },
      { kind: 'leases', name: 'leader', writes: 100, writer: 'scheduler' },
    ]);
    expect([contents!.freeBytes, contents!.encrypted, leftOut]).toEqual([40_960, 2, undefined]);
    expect((liveBytes + historyBytes + 40_960) / fileBytes).toBeCloseTo(1, 1);
  });

  it('leaks no value, token or non-Kubernetes key', async () => {
    const file = backupOf(WRITES);
    const plan = await planned('--snapshot', file);
    expect(JSON.stringify(plan) + (await render(plan, 'html'))).not.toContain(SECRET);
  });

  it('estimates WAL throughput from the size of written objects, not the mean size of their type', async () => {
    const { walBytesPerS } = await planned('--snapshot', backupOf(WRITES), '--disk=gp3', '--compaction-interval=100s');
    expect(walBytesPerS.value / ((32 * 100_000) / 150)).toBeCloseTo(1, 0.7);
  });

  it('finds the most rewritten object, even if it comes after many others', async () => {
    const many = times(600, (i) => [`/registry/pods/a/p-${i % 200}`, json(['kubelet'])]);
    const { contents } = await planned(
      '--snapshot',
      backupOf([...many, ...times(9, () => ['/registry/pods/a/late', json(['x'])])]),
      '--disk=gp3',
    );
    expect(contents!.rewritten[0]).toMatchObject({ name: 'late', writes: 9 });
  });

  it.each<[string, (i: number) => Write]>([
    ['an OpenShift access token', () => [`/openshift.io/oauth/accesstokens/${SECRET}`, protobuf([['oauth', 1]])]],
    ['a Secret', () => [`/registry/secrets/a/${SECRET}`, protobuf([['pinniped', 1]])]],
    ['a session below /registry', () => [`/registry/sessions/${SECRET}`, Buffer.from('{"user":1}')]],
    ['an unknown key prefix below /registry', (i) => [`/registry/${SECRET}/${i}`, Buffer.from('1')]],
    ['a key prefix of another application', (i) => [`/sessions/${SECRET}${i}/user`, Buffer.from('1')]],
    [
      'a non-Kubernetes key below /registry/pods',
      (i) => [`/registry/pods/${i ? SECRET : 'a'}/b`, i ? Buffer.from('1') : json(['x'])],
    ],
  ])('does not leak the name of %s', async (_, write) => {
    const plan = await planned('--snapshot', backupOf(times(4, write)), '--disk=gp3');
    expect(JSON.stringify(plan)).not.toContain(SECRET);
    expect(plan.contents!.liveBytes).toBeGreaterThan(0);
  });

  it('decodes keys as UTF-8, and names OpenShift resource types as oc does', async () => {
    const name = Buffer.from('zespół-管理者').toString('latin1');
    const writes = [`/kubernetes.io/clusterrolebindings/${name}`, '/openshift.io/oauth/accesstokens/a'];
    const { contents } = await planned(
      '--snapshot',
      backupOf(times(6, (i) => [writes[i % 2]!, json(['x'])])),
      '--disk=gp3',
    );
    expect(contents!.rewritten.map(({ kind, name }) => [kind, name]).sort()).toEqual([
      ['clusterrolebindings', 'zespół-管理者'],
      ['oauthaccesstokens', undefined],
    ]);
  });

  it('says how many control planes share the etcd, and which one the plan describes', async () => {
    const tenants = ['/blue/', '/green/', '/red/'].flatMap(controlPlaneKeys);
    const { warnings } = await planned('--snapshot', backupOf(tenants.map((key) => [key, json(['x'])])), '--disk=gp3');
    expect(warnings).toContainEqual(expect.stringMatching(/holds 3 .* under \/blue\//));
  });

  it('reports key groups but no key names for a known non-Kubernetes application', async () => {
    const { contents } = await planned(
      '--snapshot',
      backupOf(times(5, () => [`/service/pg/${SECRET}`, json(['x'])])),
      '--disk=gp3',
    );
    expect(contents).toMatchObject({ kinds: [{ name: 'pg', count: 1 }], namespaces: [], rewritten: [] });
  });
});

describe('the content analysis of a running etcd', () => {
  const NAMESPACES = Array.from({ length: 300 }, (_, i) => `team-${i}`);
  const KEYS = [
    ...NAMESPACES.flatMap((name) => [`/registry/namespaces/${name}`, `/registry/configmaps/${name}/one`]),
    ...Array.from({ length: 3000 }, (_, i) => `/registry/configmaps/team-77/old-${i}`),
    '/registry/argoproj.io/workflows/team-9/busy',
  ].sort();

  async function observed(inUseBytes: number, times = 10) {
    const clock = new ManualClock();
    const read = { values: 0, requests: 0 };
    const range = ({ key = '', rangeEnd = '', limit = 0, countOnly = false, keysOnly = false }): Promise<unknown> => {
      const found = KEYS.filter((one) => one >= key && one < rangeEnd);
      const kvs = found.slice(0, countOnly ? 0 : limit).map((one) => ({ key: one, value: json(['helm'], 1000) }));
      read.requests++;
      if (!keysOnly) read.values += kvs.length;
      return Promise.resolve({ header: { revision: 1 }, kvs, count: found.length });
    };
    const watch = fakeWatch([{ key: KEYS[0]!, times, value: json(['argo', 'workflow-controller'], 100_000) }]);
    const control = { range, watch } as unknown as Parameters<typeof observeEtcd>[0];
    const observing = observeEtcd(control, clock, { file: { fileBytes: inUseBytes + 30e6, inUseBytes } });
    await new Promise(setImmediate);
    clock.advance(10_000);
    return { ...(await observing).contents!, read };
  }

  it('finds the namespaces with the most objects and writes, sampling about 50 values per resource type', async () => {
    const { kinds, rewritten, freeBytes, read } = await observed(100e6);
    expect(kinds.slice(0, 2)).toMatchObject([
      { name: 'workflows.argoproj.io', namespace: { name: 'team-9' }, writer: 'workflow-controller' },
      { name: 'configmaps', count: 3300, historyBytes: 0, namespace: { name: 'team-77' }, writer: 'helm' },
    ]);
    expect(kinds[0]!.historyBytes / (45 * 1e6)).toBeCloseTo(1);
    expect([rewritten[0]?.name, rewritten[0]?.writes, freeBytes]).toEqual(['busy', 10, 30e6]);
    expect([read.values <= 105, read.requests < 120]).toEqual([true, true]);
  });

  it('reports the history size as unknown if the observed writes do not explain the database size', async () => {
    const [idle, quiet, busy] = [await observed(100e6, 0), await observed(1e9), await observed(100e6)];
    expect([idle, quiet, busy].map(({ isHistoryUnknown }) => isHistoryUnknown)).toEqual([true, true, undefined]);
  });

  it.each([10e6, 1e6])(
    'caps estimated live data plus history at the in-use database size of %i bytes',
    async (inUseBytes) => {
      const { liveBytes, historyBytes } = await observed(inUseBytes);
      expect(liveBytes + historyBytes).toBeCloseTo(inUseBytes);
    },
  );
});

it.each([
  [{}, {}, []],
  [{ freeBytes: 60e6 }, {}, [['defragment', 60e6]]],
  [{ freeBytes: 40e6 }, {}, []],
  [{}, { name: 'taskruns.tekton.dev', liveBytes: 5e8 }, [['prune-tekton', 5e8]]],
  [{}, { name: 'secrets', liveBytes: 5e8, writer: 'Helm' }, [['fewer-releases', 5e8]]],
  [{}, { name: 'secrets', liveBytes: 5e8 }, [['fewer-objects', 5e8]]],
  [{ isKubernetes: false }, { name: 'events', liveBytes: 5e8 }, [['fewer-objects', 5e8]]],
  [{ historyBytes: 8e8 }, { historyBytes: 6e8 }, [['compact-sooner', 4e8], ['fewer-writes', 3e8]]], // prettier-ignore
  [{ historyBytes: 8e8, isCompacted: false }, { historyBytes: 6e8 }, [['compact', 8e8]]],
])(
  'for a 1 GB database with %j and a resource type with %j, suggests freeing space with %j',
  (file, kind, expected) => {
    const kinds = [{ name: 'pods', liveBytes: 0, historyBytes: 0, ...kind }];
    const usual = { fileBytes: 1e9, freeBytes: 0, historyBytes: 0, isKubernetes: true, isCompacted: true };
    expect(remediesForFile({ ...usual, kinds, ...file }).map(({ id, savesBytes }) => [id, savesBytes])).toEqual(
      expected,
    );
  },
);

it.each([
  [[], true],
  [['--auto-compaction-retention=0'], false],
])('says that it assumes no auto-compaction in a backup that nothing compacts (%j)', async (options, isAssumed) => {
  const file = backupOf([
    ['/registry/pods/a/p', json(['x'])],
    ...times(200, () => ['/registry/masterleases/a', json(['x'])]),
  ]);
  const { answer } = await planned('--snapshot', file, ...options);
  expect(answer.actions.map(({ id }) => id)).toContain('auto-compact');
  expect(answer.assumptions.some(({ text, isDeciding }) => isDeciding && /auto-compaction is off/.test(text))).toBe(
    isAssumed,
  );
});
