import { describe, expect, it } from 'vitest';
import { findLocalCluster } from '../../../../../src/harness/measure/setup/find-local-cluster.ts';
import { recordedTree } from '../../../../support/recorded-tree.ts';

const withFiles = (paths: readonly string[], files: Record<string, string> = {}) =>
  recordedTree({ files: { ...Object.fromEntries(paths.map((path) => [path, ''])), ...files }, links: {} });

describe('the etcd of a control-plane node', () => {
  it.each([
    [
      'kubeadm',
      '/etc/kubernetes/pki/etcd',
      ['ca.crt', 'ca.key', 'healthcheck-client.crt', 'healthcheck-client.key', 'server.crt'],
    ],
    ['k3s', '/var/lib/rancher/k3s/server/tls/etcd', ['server-ca.crt', 'client.crt', 'client.key', 'peer-ca.crt']],
    ['RKE2', '/var/lib/rancher/rke2/server/tls/etcd', ['server-ca.crt', 'client.crt', 'client.key']],
    [
      'OpenShift',
      '/etc/kubernetes/static-pod-resources/etcd-certs',
      [
        'configmaps/etcd-all-bundles/server-ca-bundle.crt',
        'secrets/etcd-all-certs/etcd-peer-master-0.crt',
        'secrets/etcd-all-certs/etcd-peer-master-0.key',
        'secrets/etcd-all-certs/etcd-serving-master-0.crt',
      ],
    ],
  ])('is found with its certificates if %s installed it', (name, folder, files) => {
    const found = findLocalCluster(withFiles(files.map((file) => `${folder}/${file}`)));
    expect(found?.name).toBe(name);
    const { endpoints, caCert, cert, key } = found!.settings;
    expect(endpoints).toEqual(['https://127.0.0.1:2379']);
    expect([caCert, cert, key].every((path) => files.some((file) => path === `${folder}/${file}`))).toBe(true);
    expect(key).toBe(cert?.replace('.crt', '.key'));
  });

  it('is found from the member list in its data directory if it is not running', () => {
    const files = ['ca.crt', 'healthcheck-client.crt', 'healthcheck-client.key'];
    const tree = withFiles(files.map((file) => `/etc/kubernetes/pki/etcd/${file}`));
    const readEndpoints = (directory: string) => (directory === '/var/lib/etcd' ? ['https://10.0.0.2:2379'] : []);
    expect(findLocalCluster(tree, readEndpoints)?.settings.endpoints).toEqual(['https://10.0.0.2:2379']);
  });

  it('is not detected from a certificate directory without a private key', () => {
    expect(
      findLocalCluster(withFiles(['/etc/kubernetes/pki/etcd/ca.crt', '/etc/kubernetes/pki/etcd/server.crt'])),
    ).toBeUndefined();
  });

  it('is found with the certificates in its container', () => {
    const flags = ['etcd', '--listen-client-urls=https://127.0.0.1:2379', '--trusted-ca-file=/certs/ca.crt'];
    const files = { '/proc/9/comm': 'etcd\n', '/proc/9/cmdline': flags.join('\0') };
    const settings = { endpoints: ['https://127.0.0.1:2379'], caCert: '/proc/9/root/certs/ca.crt' };
    expect(findLocalCluster(withFiles(['/proc/9/root/certs/ca.crt'], files))?.settings).toEqual(settings);
  });

  it('is found from its process flags if no distribution is detected', () => {
    const flags = ['etcd', '--listen-client-urls=http://127.0.0.1:4001', '--listen-metrics-urls=http://127.0.0.1:4002'];
    const tree = withFiles([], { '/proc/9/comm': 'etcd\n', '/proc/9/cmdline': flags.join('\0') });
    expect(findLocalCluster(tree)).toEqual({ name: 'process 9', settings: { endpoints: ['http://127.0.0.1:4001'] } });
  });
});
