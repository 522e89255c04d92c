/** Merges pasted settings with the defaults of their distribution, as that does it. */
import { parse } from 'yaml';
import { SETTING_FORMATS, type SettingFormat } from '../../../src/harness/report/setting-formats.ts';

type Values = Record<string, string | number>;

/** OpenShift takes a profile, and no values. */
export const MERGED_FORMATS = SETTING_FORMATS.filter((format) => format !== 'openshift');
export type MergedFormat = (typeof MERGED_FORMATS)[number];

export function defaultsOf(format: SettingFormat): Values {
  const own: Partial<Record<SettingFormat, number>> = { k3s: 500, rke2: 500, kubespray: 250 };
  return {
    'heartbeat-interval': own[format] ?? 100,
    'election-timeout': format in own ? 5000 : 1000,
    'quota-backend-bytes': 2 ** 31,
  };
}

export function merged(text: string, format: MergedFormat): Values {
  if (!/^[^#\n]/m.test(text)) return defaultsOf(format);
  const at = (...path: string[]): unknown =>
    path.reduce((node, key) => (node as Record<string, unknown>)[key], parse(text) as unknown);
  const matches = (pattern: RegExp): string[][] => [...text.matchAll(pattern)].map((match) => match.slice(1));
  const rancher = (): string[][] => (at('etcd-arg+') as string[]).map((one) => one.split('='));
  const entries = {
    flags: () => matches(/^--(.*)=(.*)$/gm),
    'etcd-conf': () => Object.entries(at() as Values),
    'kubeadm-v1beta3': () => Object.entries(at('etcd', 'local', 'extraArgs') as Values),
    'kubeadm-v1beta4': () => (at('etcd', 'local', 'extraArgs') as Values[]).map(({ name, value }) => [name, value]),
    systemd: () => matches(/(?<=^\[Service\]$[^]*)^Environment=(ETCD_[A-Z_]+)=(.*)$/gm),
    k3s: rancher,
    rke2: rancher,
    talos: () => Object.entries(at('extraArgs') as Values),
    'talos-legacy': () => Object.entries(at('cluster', 'etcd', 'extraArgs') as Values),
    kubespray: () => Object.entries(at() as Values).map(([name, value]) => [name.toUpperCase(), value]),
  }[format]();
  const flag = (name: unknown): string =>
    String(name).replace(/^ETCD_(.*)/, (_, rest: string) => rest.toLowerCase().replaceAll('_', '-'));
  return { ...defaultsOf(format), ...Object.fromEntries(entries.map(([name, value]) => [flag(name), value!])) };
}
