/** Which edits of a file that also configures other programs block the gate, and how they are accepted. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { applyConfigFile, loadConfigFile } from '../../../src/harness/cluster/config-file.ts';
import { listDifferences } from '../../../src/harness/gate/differences.ts';
import { acceptDifferences } from '../../../src/harness/gate/rules.ts';
import { parseDocuments } from '../../../src/harness/host/config/documents.ts';
import { untestedDifferences } from '../../../src/harness/results/gate.ts';
import { CONFIG_FORMATS } from '../../support/config-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-scope-'));
afterAll(() => rmSync(folder, { recursive: true }));

function load(text: string) {
  writeFileSync(join(folder, 'file'), text);
  return loadConfigFile({ kind: 'etcd', binary: 'etcd', members: 1, flags: [`--config-file=${folder}/file`] });
}
const compare = (before: string, after: string) =>
  listDifferences(applyConfigFile(load(before)), applyConfigFile(load(after)));
const blocking = (differences) => untestedDifferences(differences).map(({ name }) => name);
const words = (text: string) => text.split(/\s+/);

const [TALOS, KUBEADM, K3S] = ['cluster: { etcd: {} }\n---\n', 'kind: ClusterConfiguration\n', 'cluster-init: true\n'];
const POD = CONFIG_FORMATS.manifest({});

describe.each([
  {
    program: 'the API server',
    places: [
      [TALOS, 'cluster: { apiServer: { extraArgs: { FLAG: VALUE } } }'],
      [TALOS, 'kind: KubeAPIServerConfig\nextraArgs: { FLAG: VALUE }'],
      [KUBEADM, 'apiServer: { extraArgs: [{ name: FLAG, value: VALUE }] }'],
      [K3S, 'kube-apiserver-arg: [v=2, --FLAG=VALUE]'],
      [K3S, 'kube-apiserver-arg+: FLAG=VALUE'],
    ],
    outside: 'oidc-client-id enable-admission-plugins:DefaultStorageClass feature-gates:ImageVolume=',
    untested: `etcd-servers etcd-compaction-interval storage-media-type watch-cache default-watch-cache-size event-ttl
      encryption-provider-config lease-reuse-duration-seconds feature-gates:ConsistentListFromCache=`,
  },
  {
    program: 'the kubelet',
    places: [
      [TALOS, 'machine: { kubelet: { extraArgs: { FLAG: VALUE } } }'],
      [TALOS, 'kind: KubeletConfig\nconfig: { FLAG: VALUE }'],
      [KUBEADM, '---\nkind: KubeletConfiguration\nFLAG: VALUE'],
      [KUBEADM, '---\nkind: InitConfiguration\nnodeRegistration: { kubeletExtraArgs: { FLAG: VALUE } }'],
      [K3S, 'kubelet-arg: [FLAG=VALUE]'],
    ],
    outside: 'max-pods cgroupDriver serverTLSBootstrap',
    untested: 'system-reserved kubeReserved cpu-manager-policy staticPodPath config mount:/var/lib/etcd',
  },
  {
    program: 'another component',
    places: [
      ...words('scheduler controllerManager proxy coreDNS').map((name) => [
        TALOS,
        `cluster: { ${name}: { FLAG: VALUE } }`,
      ]),
      ...words('scheduler controllerManager proxy dns').map((name) => [KUBEADM, `${name}: { FLAG: VALUE }`]),
    ],
    outside: 'image disabled',
    untested: 'resources',
  },
  {
    program: 'Talos',
    places: [[TALOS, 'cluster: { FLAG: VALUE }']],
    outside: 'extraManifests inlineManifests network',
    untested: 'inlineManifests:etcd-defrag secretboxEncryptionSecret allowSchedulingOnControlPlanes schedulerPlus',
  },
  {
    program: 'k3s',
    places: [[K3S, 'FLAG: VALUE']],
    outside: 'disable cni kube-scheduler-arg:v= kube-proxy-image default-local-storage-path',
    untested: 'disable-agent data-dir secrets-encryption etcd-snapshot-dir control-plane-resource-requests:etcd-cpu=',
  },
  {
    program: 'another document',
    places: [[POD, '---\nkind: FLAG\nmetadata: { name: etcd }\nspec: { a: VALUE }']],
    outside: 'Service ServiceMonitor PodDisruptionBudget',
    untested: 'ConfigMap Secret NetworkPolicy StorageClass CronJob ServiceEntry',
  },
])('a setting of $program', ({ places, outside, untested }) => {
  it.each(places)('passes only if it is out of scope, in %j with %j', (head, place) => {
    for (const entry of words(`${outside} ${untested}`)) {
      const [flag, prefix = ''] = entry.split(':');
      const [one, two] = [1, 2].map((n) => head + place.replace('FLAG', flag).replace('VALUE', prefix + n));
      for (const differences of [compare(one, two), compare(head, one), compare(one, head)]) {
        expect(differences).not.toEqual([]);
        expect(
          differences.every(({ isOutOfScope }) => isOutOfScope),
          entry,
        ).toBe(words(outside).includes(entry));
        expect(blocking(differences).length > 0, entry).toBe(words(untested).includes(entry));
      }
    }
  });
});

it.each([
  [`${POD}    resources: { limits: { memory: VALUE } }`, '1.5Gi', '1536Mi', '1.5G'],
  [`${POD}    resources: { limits: { memory: VALUE } }`, '1G', '1e9', '1GB'],
  [`${POD}    resources: { limits: { cpu: VALUE } }`, '0.7', '700m', '700M'],
  ['kubelet-arg: kube-reserved=cpu=VALUE,memory=1Gi', '1', '1000m', '100m'],
  ['kube-apiserver-arg: event-ttl=VALUE', '1h', '60m', '1m'],
  ['ETCD_NAME=a\nGOMEMLIMIT=VALUE', '1GiB', '1024MiB', '1Gi'],
  [`${TALOS}machine: { install: { extraKernelArgs: [VALUE] } }`, 'a=1, b', '"a=1", b', 'b, a=1'],
])('finds in %j that %s equals %s, but not %s', (text, ...values) => {
  const [first, equal, other] = values.map((value) => text.replace('VALUE', value));
  expect([compare(first, equal).length, compare(first, other).length]).toEqual([0, 1]);
});

it('does not pass a change to the Service through which the members find each other', () => {
  const text = `kind: StatefulSet\nspec: { serviceName: peers, template: { spec: { containers: [{ name: etcd }] } } }
---\nkind: Service\nmetadata: { name: peers }\n`;
  expect(blocking(compare(`${text}spec: { clusterIP: None }`, text))).toEqual(['Service[peers].spec.clusterIP']);
});

it.each([
  ['1h', []],
  ['9h', ['apiServer.extraArgs[event-ttl].value']],
])('compares an event lifetime of %s across a migration to kubeadm v1beta4', (ttl, names) => {
  const file = (version, args) => `${KUBEADM}apiVersion: kubeadm.k8s.io/${version}\napiServer: { extraArgs: ${args} }`;
  const migrated = file('v1beta4', `[{ name: event-ttl, value: ${ttl} }]`);
  expect(blocking(compare(file('v1beta3', '{ event-ttl: 1h }'), migrated))).toEqual(names);
});

it("does not pass the removal of kubeadm's default taint", () => {
  const text = `${KUBEADM}---\nkind: InitConfiguration\nnodeRegistration:\n  name: a\n`;
  expect(blocking(compare(text, `${text}  taints: []`))).toEqual(['InitConfiguration.nodeRegistration.taints']);
});

it.each([
  ['cpu=500m,memory=1Gi', 'cpu=500m,memory=1Gi'],
  ['s3cret', undefined],
])('shows the reservation %s as %s, so that an acceptance can name it', (value, shown) => {
  expect(compare(K3S, `${K3S}kubelet-arg: kube-reserved=${value}`)[0].candidate).toBe(shown);
});

it.each([
  [`${K3S}kube-apiserver-arg: ["watch-cache-sizes+=pods#VALUE"]`, true],
  [`${K3S}kube-apiserver-arg: [feature-gates+=AllBeta=VALUE]`, true],
  [`${K3S}kube-apiserver-arg: [event_ttl=VALUEh]`, true],
  [`${K3S}kube-apiserver-arg: [event-ttl=VALUEh, { a: b }]`, true],
  [`${K3S}kube-apiserver-arg: [--oidc-client-secret, s3cretVALUE]`, false],
  [`${KUBEADM}apiServer: { extraArgs: [event-ttl=VALUEh] }`, true],
  [
    `${KUBEADM}apiServer:\n  extraArgs: { encryption-provider-config: /a/b }\n  extraVolumes: [{ name: a, mountPath: /a, hostPath: /VALUE }]`,
    true,
  ],
  [`${POD}---\nkind: Service\nmetadata: { name: a, namespace: nVALUE }\nspec: { ports: [{ port: 2380 }] }`, true],
  [`${POD}---\nkind: Secret\nmetadata: { name: sysctls }\nstringData: { pin: "4821VALUE" }`, true],
  [`${TALOS}cluster: { inlineManifests: [{ name: a, contents: "cilium:VALUE\\ncommon-etcd-client.key" }] }`, false],
  [`${TALOS}cluster: { inlineManifests: [{ name: a, contents: "VALUE\\n- etcd\\n- defrag" }] }`, true],
  [`${TALOS}cluster: { inlineManifests: [{ name: a, contents: "every: VALUE\\netcdctl defrag" }] }`, true],
])('blocks an edit of %j: %s', (text, isBlocked) => {
  const differences = compare(text.replace('VALUE', '1'), text.replace('VALUE', '2'));
  expect([differences.length, blocking(differences).length]).toEqual([1, Number(isBlocked)]);
  expect(JSON.stringify(differences)).not.toMatch(/s3cret|4821/);
});

it('refuses two merge keys in one mapping', () => {
  expect(() => parseDocuments('a: { <<: { b: 1 }, <<: { b: 2 } }')).toThrow('line 1');
});

describe('an accepted difference', () => {
  const differences = compare(
    K3S,
    `${K3S}kube-apiserver-arg: [event-ttl=1h, etcd-compaction-interval=0s, etcd-prefix=s3cret]`,
  );
  const [ttl, compaction, prefix] = words('event-ttl etcd-compaction-interval etcd-prefix').map(
    (flag) => `kube-apiserver-arg[${flag}]`,
  );
  const accept = (listed, entry) =>
    acceptDifferences(
      listed,
      { schemaVersion: 1, accepted: [{ ...entry, until: '2027-01-01', reason: 'a' }] },
      'file',
      '2027-01-01',
    );

  it.each([
    [{ difference: ttl, to: '60m' }, [compaction, prefix], 'accepted until'],
    [{ difference: 'kube-apiserver-arg' }, [], 'accepts the whole list'],
    [{ difference: compaction, to: '10m' }, [ttl, compaction, prefix], 'value is 0s'],
    [{ difference: prefix, to: 's3cret' }, [ttl, compaction, prefix], 'Remove "to"'],
    [{ difference: 'kube-*' }, [ttl, compaction, prefix], 'matches no'],
  ])('%j leaves %j', (entry, left, note) => {
    const result = accept(differences, entry);
    expect([blocking(result.differences), result.notes.at(-1)]).toEqual([left, expect.stringContaining(note)]);
    expect(JSON.stringify(result)).not.toContain('s3cret');
  });

  it('covers a section only while it is added or removed as a whole', () => {
    const text = `${KUBEADM}apiServer: { extraArgs: { etcd-prefix: a, event-ttl: 1h, watch-cache: false } }`;
    const left = (listed) => blocking(accept(listed, { difference: 'apiServer' }).differences);
    expect(blocking(compare(KUBEADM, text))).toHaveLength(3);
    expect(left(compare(KUBEADM, text))).toEqual([]);
    expect(left(compare(text, text.replace('1h', '9h')))).toEqual(['apiServer.extraArgs.event-ttl']);
  });
});

it.each([
  ['manifest', '0.0.0.0:2379', 'refused'],
  ['manifest', '127.0.0.1:2380', 'refused'],
  ['manifest', '10.0.0.1:2379', 'free'],
  ['talos', '10.0.0.1:2380', 'refused'],
  ['talos', '0.0.0.0:6443', 'untested'],
  ['k3s', '[::]:2382', 'refused'],
  ['kubeadmV1beta4', '10.0.0.1:2379', 'untested'],
  ['kubeadmV1beta4', '0.0.0.0:2381', 'free'],
])('finds that in a %s file, the metrics address %s is %s', (format, address, expected) => {
  const [before, after] = ['127.0.0.1:2381', address].map((each) =>
    CONFIG_FORMATS[format]({ 'listen-metrics-urls': `http://${each}` }),
  );
  const kind = blocking(compare(before, after)).length > 0 ? 'untested' : 'free';
  expect(load(after).file.refusal ? 'refused' : kind).toBe(expected);
});

it.each([
  ['a:\n  b: "x\ny\\"\nz"\n  c: \'p\n\n  q\'\nd: e', { a: { b: 'x y" z', c: 'p\nq' }, d: 'e' }],
  ['a:\n  - b: [x, # ]\n"y\nz", {c:\nd}\n]\n    e: f', { a: [{ b: ['x', 'y z', { c: 'd' }], e: 'f' }] }],
  ['a: |\n  "x\n  [\nb: it\'s\nc: "y"\n', { a: '"x\n[\n', b: "it's", c: 'y' }],
  ['a: &a { x: 1, y: 1 }\nb: { <<: [*a, { z: 3 }], y: 2 }', { a: { x: '1', y: '1' }, b: { x: '1', y: '2', z: '3' } }],
])('reads the YAML %j', (text, document) => expect(parseDocuments(text)).toEqual([document]));

it.each(['a: "x\nb: c\n', 'a: [x\nb: c\n', 'a: "x\nb: "c"\n', 'a: { <<: b }'])('rejects the YAML %j', (text) => {
  expect(() => parseDocuments(text)).toThrow('not valid YAML');
});

it('refuses merge keys that multiply', () => {
  const levels = Array.from({ length: 16 }, (_, i) => `a${i + 1}: &a${i + 1} { <<: [*a${i}, *a${i}] }`);
  expect(() => parseDocuments(['a0: &a0 { x: 1 }', ...levels].join('\n'))).toThrow('over the limit');
});

it.each([
  ['max-wals: 5\n<<: { max-wals: 1 }', ['merged value of max-wals']],
  ['<<: { max-wals: 1 }\nmax-wals: 5', []],
])('compares an overridden value in %j only if a parser can use it', (text, names) => {
  expect(blocking(compare(text, text.replace('1', '2')))).toEqual(names);
});
