/**
 * The target of a workload: the bundled cluster, a real etcd binary, or a running cluster.
 *
 * `startTarget` resolves when all members are healthy, and otherwise throws OperationError with log lines. Started
 * members listen only on the loopback interface. They and their data are removed by `stop`, after a failed start, and
 * when this process exits for any reason.
 */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ApiError, type Message } from '../../common/api/index.ts';
import { formatAddress } from '../../common/base/network.ts';
import { bundledEntry } from '../../common/platform/bundled.ts';
import { isModelFile } from '../../common/disk-models/volume-names.ts';
import { assertExecutable } from './member-process.ts';
import { otherMembers } from './other-members.ts';
import { spawnCluster, type StartOptions } from './spawned.ts';
import { findProxies } from './non-members.ts';
import type { Target, TargetSpec } from './target.ts';
import { UsageError } from '../../common/base/errors.ts';
import { type ControlClient, type ControlOptions, EndpointError, parseEndpoint, withControl } from './control/index.ts';
import { hostTree } from '../host/index.ts';
import { installationAt, type Installation } from '../host/installation.ts';
import type { Settings } from '../results/run/index.ts';
import { definedOf } from '../../common/base/defined.ts';
import { fetchVersion } from './http.ts';
import { findMetricsUrl } from './metrics/source.ts';
import { configure, loadConfigFile } from './config-file.ts';
import { readModel } from './read-model.ts';

export { walSizeBytes } from './wal-size.ts';
export {
  DataDirectoryError,
  VolumeFaultError,
  readFreeBytes,
  removalError,
  volumeFault,
  parseMemberSettings,
} from './spawned.ts';
export { TOKEN_KINDS, type TokenKind } from './auth.ts';
export { membersWithMetrics } from './target.ts';
export { type MemberSize, readMemberSize } from './member-size.ts';
export { httpGet } from './http.ts';
export { releasedEtcd } from './release.ts';
export { RELEASES_URL } from './releases-url.ts';
export type { ListedRange, Member, MemberFaults, StartedSpec, Target, TargetSpec } from './target.ts';

const ENDPOINT_TIMEOUT_MS = 5_000;

/** Semi-space size in MiB. Node's default of 16 costs each member 25 MiB more and is no faster. */
const SEMI_SPACE_FLAG = '--max-semi-space-size=2';

/**
 * Node.js 20 optimizes a function only after it has run for a long time, so a new member is slow at first. The first
 * option cuts that threshold to a third. The second limits compilation to one thread, which leaves the CPUs free for
 * requests. Later versions optimize sooner and reject the first option.
 */
const EARLY_JIT_FLAGS = process.versions.node.startsWith('20.') ? ['--interrupt-budget=20000', '--v8-pool-size=1'] : [];

export async function startTarget(given: TargetSpec, options: StartOptions): Promise<Target> {
  if (given.kind === 'endpoints')
    return connectToEndpoints(given.connection, options.readyTimeoutMs ?? ENDPOINT_TIMEOUT_MS, true);
  const { spec } = await configure(loadConfigFile(given));
  if (spec.kind === 'etcd') return spawnCluster([spec.binary], spec, options);
  const entry = fileURLToPath(bundledEntry('server/serve-process.js'));
  const program = [process.execPath, SEMI_SPACE_FLAG, ...EARLY_JIT_FLAGS, entry, 'serve'] as const;
  const { diskModel, flags = [] } = spec;
  if (diskModel === undefined) return spawnCluster(program, spec, options);
  // Read the model here too, to reject an invalid one before anything starts and to record its name in the Run.
  const { name, confidence, objection } = readModel(diskModel);
  const flag = `--experiment-disk-model=${isModelFile(diskModel) ? resolve(diskModel) : diskModel}`;
  return {
    ...(await spawnCluster(program, { ...spec, flags: [...flags, flag] }, options)),
    diskModel: name,
    diskModelConfidence: confidence,
    ...(objection?.verdict === 'fail' && { diskModelFault: { text: objection.text, profile: objection.profile } }),
    ...(objection?.verdict === 'inconclusive' &&
      objection.kind === 'durability' && { diskModelFault: { text: objection.text, isDurabilityUnknown: true } }),
  };
}

/**
 * Validates the target before anything starts: the endpoints are etcd, the binary is executable, or the disk model
 * exists. Throws the same errors as `startTarget`, and by default also for a paused member.
 */
export async function checkTarget(spec: TargetSpec, { skipsPaused = false } = {}): Promise<void> {
  if (spec.kind === 'endpoints') await connectToEndpoints(spec.connection, ENDPOINT_TIMEOUT_MS, skipsPaused);
  else if (spec.kind === 'etcd') await assertExecutable(spec.binary);
  else if (spec.diskModel !== undefined) readModel(spec.diskModel);
}

/** Connects through the endpoints that respond. The members behind the rest count as unreachable. */
export async function connectToLiveEndpoints(connection: ControlOptions): Promise<Target> {
  const dialTimeoutMs = connection.dialTimeoutMs ?? ENDPOINT_TIMEOUT_MS;
  const answers = await withControl({ ...connection, dialTimeoutMs, timeoutMs: ENDPOINT_TIMEOUT_MS }, readStatuses);
  const isDown = answers.map((answer) => answer.status === 'rejected' && answer.reason instanceof EndpointError);
  const endpoints = connection.endpoints.filter((_, i) => !isDown[i]);
  return connectToEndpoints({ ...connection, endpoints }, ENDPOINT_TIMEOUT_MS, true);
}

function readStatuses(control: ControlClient): Promise<PromiseSettledResult<Message<'StatusResponse'>>[]> {
  return Promise.allSettled(control.endpoints.map(({ text }) => control.at(text).status({})));
}

/** Connects to a running cluster. Every endpoint must respond as etcd, except that of a paused member with `skipsPaused`. */
async function connectToEndpoints(
  connection: ControlOptions,
  timeoutMs: number,
  skipsPaused: boolean,
): Promise<Target> {
  const urls = endpointUrls(connection);
  if (urls.length === 0) throw new UsageError('--endpoints is empty: use host:port,host:port');
  const dialTimeoutMs = connection.dialTimeoutMs ?? timeoutMs;
  return withControl({ ...connection, dialTimeoutMs, timeoutMs }, async (control) => {
    const answers = await readStatuses(control);
    const responsive = connection.endpoints.filter((_, i) => !isSilent(answers[i]!));
    if (skipsPaused && responsive.length > 0 && responsive.length < urls.length) {
      const target = await connectToEndpoints({ ...connection, endpoints: responsive }, timeoutMs, false);
      const { members = [], unreachable = [] } = target.others ?? {};
      // Otherwise a silent endpoint belongs to no member, and is probably a wrong address.
      if (responsive.length + members.length + unreachable.length >= urls.length) return target;
    }
    const statuses = await Promise.all(
      answers.map(async (answer, i) => {
        if (answer.status === 'fulfilled') return answer.value;
        const error: unknown = answer.reason;
        // An HTTP request gives a better error about what is listening there.
        if (error instanceof EndpointError) await fetchVersion(urls[i]!, timeoutMs, connection);
        // Some versions allow the Status call only for root.
        if (!(error instanceof ApiError && error.name === 'permissionDenied')) throw error;
        return { header: undefined, version: await fetchVersion(urls[i]!, timeoutMs, connection) };
      }),
    );
    const proxies = await findProxies(control);
    const installations = urls.map((url) => installationAt(hostTree(), url));
    const members = await Promise.all(
      urls.map(async (url, i) => {
        const id = statuses[i]!.header?.memberId.toString(16);
        const metricsUrl = await findMetricsUrl({ id, url }, connection, installations[i]);
        const isProxy = proxies.includes(control.endpoints[i]!.text);
        return { name: new URL(url).host, clientUrl: url, metricsUrl, id, ...(isProxy && { isProxy }) };
      }),
    );
    // The endpoints may cover only some of the members.
    const direct = control.endpoints.find(({ text }) => !proxies.includes(text));
    const memberListClient = proxies.length === 0 ? control : direct && control.at(direct.text);
    const listed = await memberListClient?.memberList({}).catch(() => undefined);
    const named = members.filter(({ isProxy }) => !isProxy);
    return {
      kind: 'endpoints',
      version: statuses[0]!.version,
      endpoints: members.map(({ name }) => name),
      members,
      others: await otherMembers(listed?.members ?? [], named, connection),
      ...(memberListClient === undefined && { isBehindProxy: true }),
      memberCount: listed?.members.filter(({ isLearner }) => !isLearner).length ?? urls.length,
      connection,
      settings: currentSettings(installations.flatMap((installation) => installation ?? [])),
      failure: () => undefined,
      stop: () => Promise.resolve(),
    };
  });
}

function isSilent(answer: PromiseSettledResult<unknown>): boolean {
  const error: unknown = answer.status === 'rejected' && answer.reason;
  return error instanceof EndpointError && ['silent', 'deadline'].includes(error.problem);
}

/** Settings of the local members. If they differ, the highest value is used, so that no recommendation lowers one. */
function currentSettings(installations: readonly Installation[]): Settings {
  const highest = (name: string): number | undefined =>
    Math.max(0, ...installations.map(({ settings }) => Number(settings.get(name) ?? 0))) || undefined;
  const { settings } = installations[0] ?? {};
  return definedOf({
    autoCompactionMode: settings && (settings.get('auto-compaction-mode') === 'revision' ? 'revision' : 'periodic'),
    autoCompactionRetention: settings && (settings.get('auto-compaction-retention') ?? '0'),
    heartbeatIntervalMs: highest('heartbeat-interval'),
    electionTimeoutMs: highest('election-timeout'),
    snapshotCount: highest('snapshot-count'),
  });
}

/** Without a scheme in the endpoint, the TLS options decide between http and https. */
export function endpointUrls({ endpoints, tls }: ControlOptions): string[] {
  return endpoints.map((endpoint) => {
    const {
      text,
      address,
      secure = tls !== undefined,
    } = typeof endpoint === 'string' ? parseEndpoint(endpoint) : endpoint;
    if ('path' in address) {
      throw new UsageError(`endpoint '${text}' is a Unix socket, but workloads require TCP: use host:port`);
    }
    return `${secure ? 'https' : 'http'}://${formatAddress(address)}`;
  });
}
