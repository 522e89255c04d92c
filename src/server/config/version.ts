/** The etcd version that this server emulates. Clients use it for feature detection. */
export const ETCD_VERSION = '3.6.14';

/** The cluster and storage version. DOWNGRADED_VERSION replaces it after `etcdctl downgrade enable`. */
export const ETCD_CLUSTER_VERSION = '3.6.0';
export const DOWNGRADED_VERSION = '3.5.0';

/** The entry in the bucket `cluster` that says whether a downgrade is enabled. etcd has the same. */
export const DOWNGRADE_KEY = 'downgrade';

export function downgradeRecord(isEnabled: boolean): string {
  return JSON.stringify({ 'target-version': isEnabled ? DOWNGRADED_VERSION : '', enabled: isEnabled });
}

/** The cluster version, given the record stored under DOWNGRADE_KEY. */
export function clusterVersionOf(record: Uint8Array | undefined): string {
  const isDowngraded = record !== undefined && new TextDecoder().decode(record) === downgradeRecord(true);
  return isDowngraded ? DOWNGRADED_VERSION : ETCD_CLUSTER_VERSION;
}

/** Drops the patch number: 3.6.0 becomes 3.6. */
export function minorVersion(version: string): string {
  return version.split('.').slice(0, 2).join('.');
}
