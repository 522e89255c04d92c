/**
 * Reads the settings and addresses of a local etcd from its command line, environment, configuration file or static pod
 * manifest. Files in a container are read through /proc/PID/root.
 */
import { networkInterfaces } from 'node:os';
import { parseAssignments } from './config/command.ts';
import { parseConfig } from './config/parse.ts';
import { explicitSettings } from './config/settings.ts';
import { type Tree, attempt } from './tree.ts';

/** Setting values by flag name. */
export type EtcdSettings = ReadonlyMap<string, string>;

interface EtcdProcess {
  readonly pid: number;
  readonly dataDirectory?: string | undefined;
}

/** The URLs at which the member is reachable from this host. */
export function localListenUrls(
  settings: EtcdSettings,
  scheme = 'http',
): { clientUrls: string[]; metricsUrls: string[] } {
  const urls = (list = ''): string[] => list.split(',').flatMap((url) => localUrl(url.trim()) ?? []);
  const client = settings.get('listen-client-urls') ?? `${scheme}://127.0.0.1:2379`;
  const metrics = [settings.get('listen-metrics-urls'), settings.get('listen-client-http-urls') ?? client];
  return { clientUrls: urls(client), metricsUrls: [...new Set(metrics.flatMap((list) => urls(list)))] };
}

/** Translates a path as seen by a process, which may have a different root or working directory. */
export function pathOnHost(tree: Tree, pid: number, path: string): string {
  if (!path.startsWith('/')) return `/proc/${pid}/cwd/${path}`;
  const inside = `/proc/${pid}/root${path}`;
  return [undefined, tree.text(path)].includes(tree.text(inside)) ? path : inside;
}

/** As in etcd, flags override the environment, and a configuration file replaces both. */
export function readEtcdSettings(tree: Tree, { pid, dataDirectory }: EtcdProcess): EtcdSettings {
  const list = (file: string): string[] => (tree.text(`/proc/${pid}/${file}`) ?? '').replace(/\0+$/, '').split('\0');
  const typed = explicitSettings({ variables: parseAssignments(list('environ')), args: list('cmdline') });
  // k3s runs etcd in its own process, and writes its settings to this file in the data directory.
  const file = typed.get('config-file') ?? (dataDirectory && `${dataDirectory}/config`);
  const fromFile = parseSettingsFile(file && tree.text(pathOnHost(tree, pid, file)));
  return fromFile.size > 0 ? fromFile : typed;
}

/** Returns no settings for a file that is missing or invalid. */
export function parseSettingsFile(text = ''): EtcdSettings {
  return explicitSettings(attempt(() => parseConfig(text)) ?? {});
}

/** Returns the URL to connect to, or undefined if it does not point to this host. */
export function localUrl(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, hostname, port } = new URL(text);
  if (protocol !== 'http:' && protocol !== 'https:') return undefined;
  const host = { '0.0.0.0': '127.0.0.1', '[::]': '[::1]' }[hostname] ?? hostname;
  const own = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const isLocal = ['localhost', '[::1]', ...own.map(({ address }) => address)].some(
    (address) => host === address || host === `[${address}]`,
  );
  return isLocal || /^127(\.\d+){3}$/.test(host) ? `${protocol}//${host}:${port === '' ? '2379' : port}` : undefined;
}
