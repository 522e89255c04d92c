/** Finds the addresses with which etcd starts on no host. The trial start cannot, because it replaces the file's addresses. */
import type { EtcdConfig } from './config.ts';

const ETCD_LISTENERS = { 'listen-client-urls': 'http://localhost:2379', 'listen-peer-urls': 'http://localhost:2380' };
const WILDCARD = /^(0\.0\.0\.0|\[::\]|)$/;
/** Any other character can belong to a placeholder. */
const LITERAL = /^[a-z\d.:/[\]-]+$/;
/** Source: etcd client/pkg/types/urls.go, and checkBindURLs in server/embed/config.go. */
const ADVERTISED_URL = /^unixs?:|^https?:\/\/[^/]*:\d*$/;
const LISTEN_URL = /^unixs?:|^https?:\/\/([\d.]*|\[.+\]|localhost):\d*$/;

type Settings = ReadonlyMap<string, string>;

export function findAddressRefusal(config: EtcdConfig, settings: Settings): string | undefined {
  const urls = Object.entries({ ...ETCD_LISTENERS, ...config.listeners, ...Object.fromEntries(settings) })
    .filter(([setting]) => setting.endsWith('-urls'))
    .flatMap(([setting, list]) => list.split(',').map((url) => ({ setting, url: url.trim() })));
  for (const { setting, url } of urls.filter((each) => LITERAL.test(each.url))) {
    const [pattern, host] = setting.startsWith('listen-') ? [LISTEN_URL, 'IP'] : [ADVERTISED_URL, 'HOST'];
    if (!pattern.test(url)) return `${setting} needs URLs of the form http(s)://${host}:PORT`;
  }
  if (lacksAdvertisedUrl(config, settings)) return 'advertise-client-urls is required when listen-client-urls is set';
  if (settings.has('socket-reuse-port') && settings.get('socket-reuse-port') !== 'false') return undefined;
  const listeners = urls.flatMap(({ setting, url }) => {
    const [, host = '', port] = /^https?:\/\/(.*):(\d+)$/.exec(url.replace('//localhost:', '//127.0.0.1:')) ?? [];
    // Port 0 selects a free port.
    return setting.startsWith('listen-') && Number(port) > 0 ? { setting, host, port: Number(port) } : [];
  });
  for (const [i, a] of listeners.entries()) {
    for (const b of listeners.slice(i + 1).filter(({ port }) => port === a.port)) {
      const subject = a.setting === b.setting ? `two addresses in ${a.setting}` : `${a.setting} and ${b.setting}`;
      // etcd serves HTTP and HTTPS clients of one address with a single listener.
      if (a.host === b.host ? a.setting !== b.setting : [a, b].some(({ host }) => WILDCARD.test(host)))
        return `${subject} both use port ${a.port}`;
    }
  }
  return undefined;
}

/** etcd's YAML and the distributions have a default, and a proxy needs none. Source: etcd server/etcdmain/config.go. */
function lacksAdvertisedUrl({ literals, listeners, isPartial, unread = [] }: EtcdConfig, settings: Settings): boolean {
  if (literals || listeners || isPartial || unread.length > 0) return false;
  const mayBeProxy = (settings.get('proxy') ?? 'off') !== 'off' || settings.has('discovery');
  return settings.has('listen-client-urls') && !settings.has('advertise-client-urls') && !mayBeProxy;
}
