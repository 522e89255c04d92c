/**
 * Inspects a cluster without quorum. With password authentication, every call needs a login and a login needs quorum,
 * so only metrics and stored data are available.
 */
import { OperationError } from '../../common/base/errors.ts';
import type { Tree } from '../host/index.ts';
import { installationAt } from '../host/installation.ts';
import type { ControlOptions } from './control/index.ts';
import { fetchMetrics, ownMetricsUrls, parseMemberId } from './metrics/source.ts';
import { membersInDirectory, type StoredMember } from './stored-members.ts';

/** Long enough that a slow member is not mistaken for a lost one. */
const TIMEOUT_MS = 10_000;

interface Scrape {
  readonly metricsUrl: string;
  readonly text: string;
}

interface LeaderlessMember extends StoredMember {
  readonly endpoint: string;
  /** Undefined if the member does not respond. */
  readonly metrics: Scrape | undefined;
}

/**
 * Returns undefined unless the endpoints report having no leader. Throws OperationError if they do but no local data is
 * readable.
 */
export async function leaderlessMembers(
  connection: ControlOptions,
  tree: Tree,
  dataDirectory?: string,
): Promise<LeaderlessMember[] | undefined> {
  const metricsAt = async (url: string): Promise<Scrape | undefined> => {
    const scrapes = ownMetricsUrls(url, installationAt(tree, url)).map(async (metricsUrl) => ({
      metricsUrl,
      text: await fetchMetrics(metricsUrl, TIMEOUT_MS, connection),
    }));
    return Promise.any(scrapes).catch(() => undefined);
  };
  const urls = connection.endpoints
    .map((endpoint) => (typeof endpoint === 'string' ? endpoint : endpoint.text))
    .map((text) => (text.includes('://') ? text : `${connection.tls === undefined ? 'http' : 'https'}://${text}`));
  const scrapes = await Promise.all([...urls, ...(connection.metricsEndpoints ?? [])].map(metricsAt));
  const answers = scrapes.filter((scrape) => scrape !== undefined);
  if (answers.length === 0 || !answers.every(({ text }) => /^etcd_server_has_leader 0$/m.test(text))) return undefined;
  const directory = urls.map((url) => installationAt(tree, url)?.dataDirectory).find(Boolean) ?? dataDirectory;
  const stored = directory === undefined ? [] : membersInDirectory(directory);
  if (stored.length === 0) {
    throw new OperationError(
      'the metrics show that the cluster has no leader, and authentication requires quorum: start the stopped members, or rerun as root on the host of a running member to read the member list from its data directory',
    );
  }
  return Promise.all(
    stored
      .filter(({ clientUrls }) => clientUrls.length > 0)
      .map(async (member) => {
        const isOwn = (scrape: Scrape | undefined): boolean => parseMemberId(scrape?.text ?? '') === member.id;
        const endpoint = urls.find((_, i) => isOwn(scrapes[i])) ?? member.clientUrls[0]!;
        const metrics = answers.find(isOwn) ?? (await metricsAt(endpoint));
        return { ...member, endpoint, metrics: isOwn(metrics) ? metrics : undefined };
      }),
  );
}
