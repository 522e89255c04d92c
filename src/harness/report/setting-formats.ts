/** The formats in which etcd settings can be printed. */

export const SETTING_FORMATS = [
  'flags',
  'etcd-conf',
  'kubeadm-v1beta3',
  'kubeadm-v1beta4',
  'systemd',
  'k3s',
  'rke2',
  'talos',
  'talos-legacy',
  'kubespray',
  'openshift',
] as const;
export type SettingFormat = (typeof SETTING_FORMATS)[number];

export const KUBERNETES_FORMATS: readonly SettingFormat[] = SETTING_FORMATS.filter(
  (format) => format !== 'flags' && format !== 'etcd-conf' && format !== 'systemd',
);
