import { describe, expect, it } from 'vitest';
import type { LiveEtcd } from '../../../../src/harness/measure/host/index.ts';
import { metricsAddresses, type MetricsAddresses } from '../../../../src/harness/measure/host/metrics-addresses.ts';
import { listenerLine, UNREADABLE_ETCD } from '../../../support/recorded-etcd.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

const process9: LiveEtcd = { evidence: 'etcd runs', pid: 9 };
const PORTS = [1, 2379, 2381, 2382, 12379];

/** Process 9 listens on all of `PORTS`, unless `files` say otherwise. */
function addressesOf(files: Record<string, string>, live = process9): MetricsAddresses {
  const sockets = PORTS.map((port) => [`/proc/9/fd/${port}`, `socket:[${port}]`] as const);
  const links = { '/proc/9/ns/net': 'net:[1]', '/proc/self/ns/net': 'net:[1]', ...Object.fromEntries(sockets) };
  const listening = { '/proc/9/net/tcp': PORTS.map((port) => listenerLine(port)).join('') };
  return metricsAddresses(recordedTree({ files: { ...listening, ...files }, links }), live);
}

const urlsOrReason = (found: MetricsAddresses): string[] | string =>
  'unreadable' in found ? found.unreadable : found.map(({ url }) => url);
const urls = (files: Record<string, string>, live = process9): string[] | string =>
  urlsOrReason(addressesOf(files, live));

describe('the addresses of a running etcd’s metrics', () => {
  it('come from its flags, with --listen-metrics-urls first', () => {
    const args = [
      'etcd',
      '--listen-client-urls=https://127.0.0.1:2379',
      '--listen-metrics-urls',
      'http://0.0.0.0:2381',
    ];
    expect(urls({ '/proc/9/cmdline': args.join('\0') })).toEqual(['http://127.0.0.1:2381', 'https://127.0.0.1:2379']);
  });

  it('come from its configuration file if it has one, and otherwise from its environment', () => {
    const files = {
      '/proc/9/cmdline': 'etcd\0--config-file=/etc/etcd.yaml\0',
      '/proc/9/environ': 'PATH=/bin\0ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:12379\0',
      '/proc/9/root/etc/etcd.yaml':
        'listen-metrics-urls: http://127.0.0.1:2382\nlisten-client-urls: http://127.0.0.1:1\n',
    };
    expect(urls(files)).toEqual(['http://127.0.0.1:2382', 'http://127.0.0.1:1']);
    expect(urls({ ...files, '/proc/9/cmdline': 'etcd' })).toEqual(['http://127.0.0.1:12379']);
  });

  it('come from a configuration file whose path is relative to etcd’s working directory', () => {
    const files = {
      '/proc/9/cmdline': 'etcd\0--config-file\0etcd.yaml\0',
      '/proc/9/cwd/etcd.yaml': 'listen-client-urls: http://127.0.0.1:2382\n',
    };
    expect(urls(files)).toEqual(['http://127.0.0.1:2382']);
  });

  it('come from the configuration file in the etcd data directory of k3s', () => {
    const live = { ...process9, dataDirectory: '/var/lib/k3s/etcd' };
    const files = { '/var/lib/k3s/etcd/config': 'listen-metrics-urls: http://127.0.0.1:2382\n' };
    expect(urls(files, live)[0]).toBe('http://127.0.0.1:2382');
  });

  it('are not guessed if the process is not visible', () => {
    expect(urls({}, { evidence: '/var/lib/etcd/member contains a WAL' })).toBe('the etcd process is not visible');
  });

  it('never include a remote host or a non-HTTP URL', () => {
    const args = ['etcd', '--listen-client-urls=https://192.0.2.7:2379,file:///etc/passwd,nonsense'];
    expect(urls({ '/proc/9/cmdline': args.join('\0') })).toMatch(/^etcd is not listening on any/);
  });

  const [ANY_6, LOOPBACK_6] = ['0'.repeat(32), `${'0'.repeat(24)}01000000`];

  it.each([
    ['0.0.0.0', listenerLine(2379, { address: ANY_6 }), true],
    ['[::1]', listenerLine(2379, { address: LOOPBACK_6 }), true],
    ['localhost', listenerLine(2379), true],
    ['localhost', listenerLine(2379) + listenerLine(2379, { address: LOOPBACK_6, inode: 7 }), false],
    ['127.0.0.1', listenerLine(2379, { inode: 7 }), false],
    ['127.0.0.1', listenerLine(2379, { address: '0200007F' }), false],
    ['127.0.0.1', listenerLine(2379).replace(' 0A ', ' 01 '), false],
  ])(
    'include the host %s only if etcd is the only process that listens on that address (%#)',
    (host, listeners, isIncluded) => {
      const files = {
        '/proc/9/cmdline': `etcd\0--listen-client-urls=http://${host}:2379`,
        '/proc/9/net/tcp': listeners,
      };
      expect(Array.isArray(urls(files))).toBe(isIncluded);
    },
  );

  it.each([
    ['the URLs in its flags, but not the default', {}, ['http://127.0.0.1:2381']],
    ['none without a flag', { '/proc/9/cmdline': 'etcd\0' }, 'finding the etcd listen address requires root'],
    [
      'none if the listener belongs to a third user',
      { '/proc/9/status': 'Uid:\t7\t7\t7\t7\n' },
      'finding the etcd listen address requires root',
    ],
    [
      'none in another network namespace',
      { '/proc/self/net/tcp': listenerLine(2381, { inode: 7 }) },
      'etcd runs in another network namespace',
    ],
    ['none after etcd has exited', { '/proc/9/cmdline': '' }, 'the etcd process has exited'],
  ])('are limited to verifiable listeners if another user runs etcd: %s', (_, changed, expected) => {
    const tree = recordedTree({ files: { ...UNREADABLE_ETCD.files, ...changed }, links: {} });
    expect(urlsOrReason(metricsAddresses(tree, process9))).toEqual(expected);
  });

  it('use the certificates inside the container in preference to those on the host', () => {
    const files = {
      '/proc/9/cmdline':
        'etcd\0--listen-client-urls=https://127.0.0.1:2379\0--cert-file=/pki/a.crt\0--key-file=/pki/a.key',
      '/proc/9/root/pki/a.crt': 'inside',
      '/pki/a.crt': 'outside',
      '/pki/a.key': 'key',
    };
    expect(addressesOf(files)).toMatchObject([{ cert: Buffer.from('inside'), key: Buffer.from('key') }]);
  });
});
