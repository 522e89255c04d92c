/**
 * Reads the settings and addresses of a local etcd from its command line, environment, configuration file or static pod
 * manifest. Files in a container are read through /proc/PID/root.
 */
import { networkInterfaces } from 'node:os';
import { parse } from 'yaml';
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
  const list = (file: string): string[] => (tree.text(`/proc/${pid}/${file}`) ?? '').split('\0');
  const typed = new Map([...parseVariables(list('environ')), ...parseFlags(list('cmdline'))]);
  // k3s runs etcd in its own process, and writes its settings to this file in the data directory.
  const file = typed.get('config-file') ?? (dataDirectory && `${dataDirectory}/config`);
  const fromFile = parseSettingsFile(file && tree.text(pathOnHost(tree, pid, file)));
  return fromFile.size > 0 ? fromFile : typed;
}

/** Reads an environment file, the manifest of a static pod, or a configuration file. */
export function parseSettingsFile(text: string | undefined): EtcdSettings {
  const variables = parseVariables(
    (text ?? '').split('\n').map((line) => line.trim().replace(/=(["'])(.*)\1$/, '=$2')),
  );
  if (variables.length > 0) return new Map(variables);
  const file = asRecord(attempt((): unknown => parse(text ?? '')));
  const containers: unknown = asRecord(file['spec'])['containers'];
  if (Array.isArray(containers)) {
    const { command, args } = asRecord(containers[0]);
    return new Map(parseFlags([command, args].flat().filter((word) => typeof word === 'string')));
  }
  return new Map([
    ...scalarSettings(file),
    ...scalarSettings(file['client-transport-security']),
    ...scalarSettings(file['peer-transport-security'], 'peer-'),
  ]);
}

type Setting = [name: string, value: string];

function parseFlags(args: readonly string[]): Setting[] {
  return args.flatMap((arg, i): Setting[] => {
    const [, name, value] = /^--?([a-z][^=]*)(?:=(.*))?$/s.exec(arg) ?? [];
    const next = args[i + 1] ?? '';
    if (name === undefined || value === '') return [];
    return [[name, value ?? (/^(--?[a-z]|$)/.test(next) ? 'true' : next)]];
  });
}

function parseVariables(entries: readonly string[]): Setting[] {
  return entries.flatMap((entry): Setting[] => {
    const [, name, value] = /^ETCD_(\w+)=(.+)$/s.exec(entry) ?? [];
    return name === undefined ? [] : [[name.toLowerCase().replaceAll('_', '-'), value!]];
  });
}

function scalarSettings(section: unknown, prefix = ''): Setting[] {
  return Object.entries(asRecord(section))
    .filter(([, value]) => typeof value !== 'object' && value !== '')
    .map(([name, value]) => [prefix + name, String(value)]);
}

function asRecord(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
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
