/** The recommended settings as configuration snippets, for each way to install etcd. */
import { type Blocks, collapsed, note, htmlOnly, paragraph, paste } from '../blocks.ts';
import { failoverImpactText } from '../../wording/settings.ts';
import {
  aboveDefaults,
  type AdvisedSetting,
  KUBERNETES_FORMATS,
  pastedElectionMs,
  pasteText,
  type SettingFormat,
} from '../settings-text.ts';

export interface Snippets {
  readonly settings: readonly AdvisedSetting[];
  /** The user's settings are unknown, so the snippets are for a cluster with the defaults of its distribution. */
  readonly isNew: boolean;
  readonly isKubernetes: boolean;
  /** A problem to fix before applying the settings. */
  readonly warning: string | undefined;
}

const DISTRIBUTIONS: Readonly<Record<Exclude<SettingFormat, 'flags'>, string>> = {
  'kubeadm-v1beta4': 'kubeadm 1.31 and later',
  'kubeadm-v1beta3': 'kubeadm before 1.31',
  k3s: 'k3s',
  rke2: 'RKE2',
  talos: 'Talos',
  openshift: 'OpenShift',
  kubespray: 'Kubespray',
  systemd: 'systemd unit',
  'etcd-conf': 'etcd configuration file',
};

/** A list of flags may go straight into a command line, so it gets no warning. */
export function snippetText({ settings, isNew, warning }: Snippets, format: SettingFormat): string {
  const lines = pasteText(isNew ? aboveDefaults(settings, format) : settings, format);
  return warning === undefined || format === 'flags' ? lines : `# ${warning}\n${lines}`;
}

/** The collapsed "Configuration snippets" section. */
export function snippetsSection(snippets: Snippets, topologies: Blocks, sources: string): Blocks {
  const linesIn = (format: SettingFormat): Blocks => {
    const electionMs = pastedElectionMs(snippets.settings, format);
    return [
      paste(snippetText(snippets, format).trimEnd()),
      electionMs !== undefined && note(`${failoverImpactText(electionMs)}.`),
    ];
  };
  const formats = (Object.entries(DISTRIBUTIONS) as [SettingFormat, string][]).filter(
    ([format]) => snippets.isKubernetes || !KUBERNETES_FORMATS.includes(format),
  );
  return collapsed('Configuration snippets', [
    topologies,
    paragraph('Check your current settings first. Keep a higher quota, and keep both timeouts if they are longer.'),
    paragraph(snippets.warning),
    linesIn('flags'),
    htmlOnly(formats.map(([format, name]) => collapsed(name, linesIn(format)))),
    note(sources),
  ]);
}
