/** Who the members of a running cluster are, and which of them run on this machine. */
import { realpathSync } from 'node:fs';
import { definedOf } from '../../common/base/defined.ts';
import { localUrl } from '../host/etcd-settings.ts';
import { volumeFacts, type Tree } from '../host/index.ts';
import { installationAt } from '../host/installation.ts';
import type { MemberInfo } from '../judge/diagnosis/schema.ts';
import { type ControlClient, type ControlOptions, withControl } from './control/index.ts';
import { leaderlessMembers } from './leaderless.ts';
import { attempt } from '../host/tree.ts';

/** All members of the cluster, also those that were not named. A named endpoint is used as it was written. */
export async function findMembers(connection: ControlOptions, tree: Tree): Promise<MemberInfo[]> {
  try {
    return await askMembers(connection, tree);
  } catch (error) {
    const members = await leaderlessMembers(connection, tree);
    if (members === undefined) throw error;
    return members.map(({ name, endpoint, id, isLearner }) => ({
      name,
      endpoint,
      id,
      isLearner,
      ...definedOf({ local: localMember(tree, endpoint) }),
    }));
  }
}

/** The same from gRPC alone. */
export async function askMembers(connection: ControlOptions, tree: Tree): Promise<MemberInfo[]> {
  return withControl(connection, async (control) => {
    const named = await Promise.all(
      control.endpoints.map(async ({ text: endpoint }) => ({ endpoint, ...(await statusOf(control, endpoint)) })),
    );
    const failure = named.find(({ error }) => error !== undefined)?.error;
    if (named.every(({ error }) => error !== undefined)) throw failure;
    // A member answers this from its own data, so it works without a leader.
    const { members } = await control.memberList({ linearizable: false });
    const known = members.flatMap(({ id, name, clientUrls, isLearner }) => {
      const answered = named.find((one) => one.id === id);
      const endpoint = answered?.endpoint ?? clientUrls[0];
      return endpoint === undefined
        ? []
        : [{ name: name || id.toString(16), endpoint, id: id.toString(16), isLearner, version: answered?.version }];
    });
    // A member can have other addresses than its own list says. So a silent endpoint is one of the members that did not answer, if any.
    const isComplete = members.every(({ id }) => named.some((one) => one.id === id));
    const silent = named
      .filter(({ error }) => error !== undefined && isComplete)
      .map(({ endpoint }) => ({ name: endpoint, endpoint, version: undefined }));
    const found = await Promise.all(
      [...known, ...silent].map(async ({ version, ...member }) => ({
        ...member,
        ...definedOf({
          version: version ?? (await versionAt(member.endpoint, connection)),
          local: localMember(tree, urlOf(member.endpoint, connection.tls !== undefined)),
        }),
      })),
    );
    return found.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  });
}

interface FirstAnswer {
  readonly id?: bigint | undefined;
  readonly version?: string;
  readonly error?: unknown;
}

async function statusOf(control: ControlClient, endpoint: string): Promise<FirstAnswer> {
  try {
    const { header, version } = await control.at(endpoint).status({});
    return { id: header?.memberId, version };
  } catch (error) {
    return { error };
  }
}

async function versionAt(endpoint: string, connection: ControlOptions): Promise<string | undefined> {
  return (await withControl({ ...connection, endpoints: [endpoint] }, (control) => statusOf(control, endpoint)))
    .version;
}

export function urlOf(endpoint: string, secure: boolean): string {
  const url = endpoint.includes('://') ? endpoint : `${secure ? 'https' : 'http'}://${endpoint}`;
  return localUrl(url) ?? url;
}

function localMember(tree: Tree, url: string): MemberInfo['local'] {
  const installation = installationAt(tree, url);
  if (installation?.pid === undefined) return undefined;
  const { pid, dataDirectory, walDirectory, settings } = installation;
  const ms = (name: string): number | undefined => Number(settings.get(name)) || undefined;
  const disks = [walDirectory, dataDirectory].flatMap((one) => (one === undefined ? [] : disksUnder(tree, one)));
  return {
    pid,
    disks: [...new Set(disks)],
    ...definedOf({
      dataDirectory,
      walDirectory,
      heartbeatMs: ms('heartbeat-interval'),
      electionMs: ms('election-timeout'),
    }),
  };
}

function disksUnder(tree: Tree, directory: string): string[] {
  // In a container, the directory has another name on this machine.
  return attempt(() => volumeFacts(tree, realpathSync(directory)).disks.map(({ name }) => name)) ?? [];
}

/** Status lists alarms among its errors. The Alarm call itself would write through Raft. */
export function alarmsIn(errors: readonly string[]): { alarms: string[]; alarmedIds: Record<string, string> } {
  const found = ['NOSPACE', 'CORRUPT'].flatMap((name) =>
    alarmedMembers(errors, name)
      .slice(0, 1)
      .map((id) => [name, id] as const),
  );
  return { alarms: found.map(([name]) => name), alarmedIds: Object.fromEntries(found) };
}

/** The ids of the members with this alarm, in hexadecimal; 0 stands for the whole cluster. */
export function alarmedMembers(errors: readonly string[], alarm: string): string[] {
  return errors
    .filter((error) => error.includes(alarm))
    .map((error) => BigInt(/memberID:\s*(\d+)/.exec(error)?.[1] ?? 0).toString(16));
}
