/** The lines that set heartbeat, election timeout and quota, for each way to install etcd. */
import { type Blocks, detail, folded, note, onPage, paragraph, paste, section } from '../blocks.ts';
import { leaderLossText } from '../../wording/settings.ts';
import {
  aboveDefaults,
  type Advised,
  pastedElectionMs,
  pasteText,
  type SettingFormat,
  toPaste,
} from '../settings-text.ts';

export interface PastedCase {
  /** The network that it is for, if the round trip is unknown. */
  readonly when?: string;
  readonly settings: readonly Advised[];
}

const DISTRIBUTIONS: Readonly<Record<Exclude<SettingFormat, 'flags'>, string>> = {
  'kubeadm-v1beta4': 'kubeadm 1.31 and later',
  'kubeadm-v1beta3': 'kubeadm before 1.31',
  k3s: 'k3s',
  rke2: 'RKE2',
  talos: 'Talos',
  openshift: 'OpenShift',
  kubespray: 'Kubespray',
  systemd: 'A systemd unit',
  'etcd-conf': 'etcd’s configuration file',
};

const KEEP_HIGHER =
  'These are minimums. Look at your settings first: keep a higher quota, and keep both timeouts if they are longer.';

/** `isNew`: the user's settings are unknown, so the lines are for a cluster that has the defaults of its distribution. */
export function linesToPaste(cases: readonly PastedCase[], isNew: boolean): Blocks {
  const settingsFor = ({ settings }: PastedCase, format: SettingFormat): readonly Advised[] =>
    isNew ? aboveDefaults(settings, format) : settings;
  const textOf = (one: PastedCase, format: SettingFormat): string => pasteText(settingsFor(one, format), format);
  const setsAFlag = (one: PastedCase): boolean =>
    Object.keys(toPaste(settingsFor(one, 'flags'), 'flags').values).length > 0;
  if (!cases.some(setsAFlag)) return undefined;
  const linesIn = (format: SettingFormat): Blocks =>
    cases.map((one) => {
      const where = one.when && `For members in ${one.when}`;
      const isSet = settingsFor(one, format).some(({ answer }) => answer === 'change' || answer === 'set');
      const failover = failoverNote(one.settings, format);
      if (isSet) return [paragraph(where && `${where}:`), paste(textOf(one, format).trimEnd()), failover];
      return [
        paragraph(`${where ?? 'For your cluster'}, ${isNew ? 'the defaults' : 'your settings'} are enough.`),
        failover,
      ];
    });
  const assumed = cases.some(({ when }) => when !== undefined) ? ' The round trips in brackets are assumed.' : '';
  return detail(
    section('Lines to paste', paragraph(KEEP_HIGHER + assumed), linesIn('flags'), forDistributions(linesIn)),
  );
}

export function failoverNote(settings: readonly Advised[], format: SettingFormat): Blocks {
  const electionMs = pastedElectionMs(settings, format);
  return electionMs !== undefined && note(`${leaderLossText(electionMs)}.`);
}

/** Only on a page, where they are folded. */
export function forDistributions(linesIn: (format: SettingFormat) => Blocks): Blocks {
  const formats = Object.entries(DISTRIBUTIONS) as [SettingFormat, string][];
  return onPage(formats.map(([format, name]) => folded(name, linesIn(format))));
}
