/** Finds two listeners on one port. The trial start cannot, because it replaces the file's addresses. */
import { type EtcdConfig, isComputed } from './config.ts';

const ETCD_LISTENERS = { 'listen-client-urls': 'http://localhost:2379', 'listen-peer-urls': 'http://localhost:2380' };
/** The defaults of the API server, kubelet, controller manager and scheduler. Source: Kubernetes, "Ports and Protocols". */
const KUBERNETES_PORTS = [6443, 10250, 10257, 10259];
const WILDCARD = /^(0\.0\.0\.0|\[::\]|)$/;

interface Listener {
  readonly setting: string;
  readonly host: string;
  readonly port: number;
}

interface PortConflicts {
  /** Set if etcd cannot bind its addresses on any host. */
  readonly refusal?: string;
  /** The ports on which that depends on the host. */
  readonly ports: readonly number[];
}

export function findPortConflicts({ listeners }: EtcdConfig, settings: ReadonlyMap<string, string>): PortConflicts {
  const all = Object.entries({ ...ETCD_LISTENERS, ...listeners, ...Object.fromEntries(settings) })
    .filter(([setting]) => setting.startsWith('listen-'))
    .flatMap(([setting, urls]) => urls.split(',').flatMap((url) => parseListener(setting, url)));
  const ports = new Set(all.map(({ port }) => port).filter((port) => listeners && KUBERNETES_PORTS.includes(port)));
  const mayShare = settings.has('socket-reuse-port') && settings.get('socket-reuse-port') !== 'false';
  for (const [i, a] of all.entries()) {
    for (const b of all.slice(i + 1).filter(({ port }) => port === a.port)) {
      const [hosts, isSameSetting] = [[a.host, b.host], a.setting === b.setting];
      // etcd serves HTTP and HTTPS clients of one address with a single listener.
      const overlaps = a.host === b.host ? !isSameSetting : hosts.some((host) => WILDCARD.test(host));
      if (overlaps && !mayShare) {
        const subject = isSameSetting ? `two addresses in ${a.setting}` : `${a.setting} and ${b.setting}`;
        return { refusal: `${subject} both use port ${a.port}`, ports: [a.port] };
      }
      if (overlaps || (!isSameSetting && hosts.some(isComputed))) ports.add(a.port);
    }
  }
  return { ports: [...ports].sort((a, b) => a - b) };
}

/** Port 0 selects a free port. */
function parseListener(setting: string, url: string): Listener[] {
  const [, host = '', port] = /^https?:\/\/(.*):(\d+)$/.exec(url.trim()) ?? [];
  return Number(port) > 0 ? [{ setting, host: host === 'localhost' ? '127.0.0.1' : host, port: Number(port) }] : [];
}
