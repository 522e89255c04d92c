/**
 * Inspects a cluster without quorum. With password authentication, every call needs a login and a login needs quorum,
 * so only metrics and stored data are available.
 */
import { OperationError } from '../../../common/base/errors.ts';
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

/** Whether the endpoints' metrics show that no member has a leader. */
export async function reportsNoLeader(connection: ControlOptions, tree: Tree): Promise<boolean> {
  return isLeaderless(await scrapeEndpoints(connection, tree));
}

async function scrape(url: string, connection: ControlOptions, tree: Tree): Promise<Scrape | undefined> {
  const scrapes = ownMetricsUrls(url, installationAt(tree, url)).map(async (metricsUrl) => ({
    metricsUrl,
    text: await fetchMetrics(metricsUrl, TIMEOUT_MS, connection),
  }));
  return Promise.any(scrapes).catch(() => undefined);
}

function listUrls({ endpoints, tls }: ControlOptions): string[] {
  const scheme = tls === undefined ? 'http' : 'https';
  return endpoints.map((endpoint) => {
    const text = typeof endpoint === 'string' ? endpoint : endpoint.text;
    return text.includes('://') ? text : `${scheme}://${text}`;
  });
}

function scrapeEndpoints(connection: ControlOptions, tree: Tree): Promise<(Scrape | undefined)[]> {
  const urls = [...listUrls(connection), ...(connection.metricsEndpoints ?? [])];
  return Promise.all(urls.map((url) => scrape(url, connection, tree)));
}

function isLeaderless(scrapes: readonly (Scrape | undefined)[]): boolean {
  const answers = scrapes.filter((answer) => answer !== undefined);
  return answers.length > 0 && answers.every(({ text }) => /^etcd_server_has_leader 0$/m.test(text));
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
  const urls = listUrls(connection);
  const scrapes = await scrapeEndpoints(connection, tree);
  if (!isLeaderless(scrapes)) return undefined;
  const members = readStoredMembers(urls, tree, dataDirectory).filter(({ clientUrls }) => clientUrls.length > 0);
  return Promise.all(
    members.map(async (member) => {
      const endpoint = urls.find((_, i) => isFrom(member, scrapes[i])) ?? member.clientUrls[0]!;
      const metrics =
        scrapes.find((answer) => isFrom(member, answer)) ?? (await scrapeMember(member, endpoint, connection, tree));
      return { ...member, endpoint, metrics };
    }),
  );
}

/** Prefers the data directory of an etcd on this host to `dataDirectory`. */
function readStoredMembers(urls: readonly string[], tree: Tree, dataDirectory: string | undefined): StoredMember[] {
  const localDirectory = urls.map((url) => installationAt(tree, url)?.dataDirectory).find(Boolean);
  const directory = localDirectory ?? dataDirectory;
  const stored = directory === undefined ? [] : membersInDirectory(directory);
  if (stored.length > 0) return stored;
  throw new OperationError(
    'the cluster has lost quorum, and its members could not be listed: start the stopped members, or rerun as root on the host of a running member to read the member list from its data directory',
  );
}

/** Returns undefined if nothing responds at `endpoint`, or if another member does. */
async function scrapeMember(
  member: StoredMember,
  endpoint: string,
  connection: ControlOptions,
  tree: Tree,
): Promise<Scrape | undefined> {
  const answer = await scrape(endpoint, connection, tree);
  return isFrom(member, answer) ? answer : undefined;
}

function isFrom(member: StoredMember, answer: Scrape | undefined): boolean {
  return answer !== undefined && parseMemberId(answer.text) === member.id;
}
