import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findLocalCluster } from '../../../../src/harness/measure/setup/find-local-cluster.ts';
import { parseSettingsFile } from '../../../../src/harness/measure/host/etcd-settings.ts';
import { installationAt, localInstallations } from '../../../../src/harness/measure/host/installation.ts';
import { runbookText } from '../../../../src/harness/results/runbook.ts';
import { writeRunbook } from '../../../../src/harness/jobs/operations/runbook/runbooks.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

const POD = readFileSync(new URL('kubeadm-pod.txt', import.meta.url), 'utf8');

it('reads the settings of a stopped kubeadm member from its static pod manifest', () => {
  const certificates = ['ca.crt', 'server.crt', 'server.key'].map(
    (name) => [`/etc/kubernetes/pki/etcd/${name}`, ''] as const,
  );
  const files = { ...Object.fromEntries(certificates), '/etc/kubernetes/manifests/etcd.yaml': POD };
  const [found] = localInstallations(recordedTree({ files, links: {} }));
  expect(found).toMatchObject({ distribution: 'kubeadm', dataDirectory: '/srv/etcd' });
  expect(found?.metricsUrls[0]).toBe('http://127.0.0.1:2381');
  expect(found?.settings.get('election-timeout')).toBe('5000');
});

it.runIf(process.platform === 'linux')('adds only --force-new-cluster to the static pod after quorum loss', () => {
  const members = ['a', 'b', 'c'].map((name) => ({
    name,
    id: name,
    endpoint: '',
    clientUrls: [],
    peerUrls: [`https://${name}:2380`],
    isLearner: false,
  }));
  const cluster = {
    members,
    access: {},
    sharedFlags: [],
    dataDirectory: '/srv/etcd',
    distribution: 'kubeadm',
  } as const;
  const text = runbookText(writeRunbook('lost-quorum', cluster, { add: [], token: 't', member: 'a' }));
  const edited = execFileSync('sed', [/sed '(.*?)'/.exec(text)![1]!], { input: POD, encoding: 'utf8' });
  expect(parseSettingsFile(edited)).toEqual(new Map([...parseSettingsFile(POD), ['force-new-cluster', 'true']]));
});

it.each([
  '\ufeffETCD_ELECTION_TIMEOUT="5000"\r\n# ETCD_NAME=x\r\nETCD_PEER_CLIENT_CERT_AUTH=true\r\n',
  '\ufeffelection-timeout: 5000\r\nwal-dir:\r\npeer-transport-security:\r\n  client-cert-auth: true\r\n',
  'spec: {containers: [{command: [etcd, --peer-client-cert-auth, --election-timeout, "5000"]}]}',
])('parses the etcd settings in a configuration file that contains %j', (text) => {
  expect(Object.fromEntries(parseSettingsFile(text))).toEqual({
    'election-timeout': '5000',
    'peer-client-cert-auth': 'true',
  });
});

it('ignores an etcd that listens on the same address in another network namespace', () => {
  const files = Object.fromEntries(
    [8, 9].flatMap(
      (pid) =>
        [
          [`/proc/${pid}/comm`, 'etcd'],
          [`/proc/${pid}/cmdline`, 'etcd'],
        ] as const,
    ),
  );
  const links = { '/proc/8/ns/net': 'net:[2]', '/proc/9/ns/net': 'net:[1]', '/proc/self/ns/net': 'net:[1]' };
  expect(installationAt(recordedTree({ files, links }), 'http://localhost:2379')?.pid).toBe(9);
  expect(findLocalCluster(recordedTree({ files, links }))?.name).toBe('process 9');
});
