/**
 * Finds the addresses at which a running etcd can safely be scraped. No request or certificate may go to another
 * process at the same address.
 */
import { localListenUrls, pathOnHost, readEtcdSettings, type EtcdSettings } from './etcd-settings.ts';
import { isInOtherNetwork, listenersAt, readListeners, type Listener } from './listeners.ts';
import type { LiveEtcd } from './live-etcd.ts';
import { readDescriptors } from './running-etcds.ts';
import { numberAfter, type Tree } from './tree.ts';

export interface MetricsAddress {
  readonly url: string;
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
}

/** The addresses, with dedicated metrics URLs first, or the reason why there are none. */
export type MetricsAddresses = readonly MetricsAddress[] | { readonly unreadable: string };

export function metricsAddresses(tree: Tree, live: LiveEtcd): MetricsAddresses {
  const { pid, dataDirectory, metricsUrls } = live;
  if (metricsUrls !== undefined) return metricsUrls.map((url) => ({ url }));
  if (pid === undefined) return { unreadable: 'the etcd process is not visible' };
  if (isInOtherNetwork(tree, pid)) return { unreadable: 'etcd runs in another network namespace' };
  const settings = readEtcdSettings(tree, { pid, dataDirectory });
  const urls = listenedUrls(tree, pid, settings);
  if ('unreadable' in urls) return urls;
  const pem = (name: string): Buffer | undefined => {
    const path = settings.get(name);
    const content = path && tree.text(pathOnHost(tree, pid, path));
    return content === undefined ? undefined : Buffer.from(content);
  };
  return urls.map((url) =>
    url.startsWith('https:') ? { url, cert: pem('cert-file'), key: pem('key-file') } : { url },
  );
}

/** Returns the configured addresses on which only this process listens. */
function listenedUrls(tree: Tree, pid: number, settings: EtcdSettings): string[] | { unreadable: string } {
  const listeners = readListeners(tree, pid);
  const only = (urls: readonly string[], isOwnListener: (listener: Listener) => boolean): string[] =>
    urls.filter((url) => {
      const found = listenersAt(listeners, new URL(url));
      return found.length > 0 && found.every(isOwnListener);
    });
  const links = readDescriptors(tree, pid).map(({ link }) => link);
  if (links.length > 0) {
    const urls = only(localListenUrls(settings).metricsUrls, ({ socket }) => links.includes(socket));
    return urls.length > 0 ? urls : { unreadable: 'etcd is not listening on any of its configured TCP addresses' };
  }
  if (!tree.text(`/proc/${pid}/cmdline`)) return { unreadable: 'the etcd process has exited' };
  // etcd does not start unless it can bind every configured address, so a listener there with the same UID must be
  // etcd. The default address does not count, because the unreadable environment may override it.
  const configuredUrls = localListenUrls(new Map([['listen-client-urls', ''], ...settings])).metricsUrls;
  const uid = numberAfter('Uid', tree.text(`/proc/${pid}/status`));
  const urls = only(configuredUrls, (listener) => listener.uid === uid);
  return urls.length > 0 ? urls : { unreadable: 'finding the etcd listen address requires root' };
}
