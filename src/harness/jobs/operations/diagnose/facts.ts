/** Reads the facts that are collected once per diagnosis: certificates, clocks, object counts and host settings. */
import { TLSSocket } from 'node:tls';
import { ApiError } from '../../../../common/api/index.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import type { Interrupt } from '../../../../common/platform/interrupt.ts';
import {
  EndpointError,
  withControl,
  type ControlClient,
  type ControlOptions,
} from '../../../measure/cluster/control/index.ts';
import { getRequest, type HttpAccess, usesTls } from '../../../measure/cluster/http.ts';
import { areKubernetesPaths, decodeKey } from '../../../measure/cluster/resources.ts';
import { countObjectsByType, sampleObjectBytes, type Kind } from '../../../measure/cluster/resource-counts.ts';
import { findKubernetesPrefix } from '../../../measure/cluster/key-prefix.ts';
import { endpointToUrl } from '../../../measure/cluster/running/urls.ts';
import { hostTree, volumeFacts } from '../../../measure/host/index.ts';
import type { ClusterFacts, EndpointFacts, ObjectKind } from '../../../results/diagnosis/facts.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';

/** A check that takes longer is skipped, because the cluster may be unhealthy. */
const TIMEOUT_MS = 5_000;

/** Never throws. Facts that cannot be read are omitted. */
export async function readFacts(
  members: readonly MemberInfo[],
  connection: ControlOptions,
  clock: Clock,
): Promise<ClusterFacts> {
  const [endpoints, objects] = await Promise.all([
    Promise.all(members.map((member) => readEndpointFacts(member, connection, clock))),
    withControl({ ...connection, timeoutMs: TIMEOUT_MS }, (control) => readObjectFacts(control, connection.keyPrefix)),
  ]);
  return { atMs: clock.wallMs(), endpoints, ...objects, ...definedOf({ host: readHostFacts(members) }) };
}

async function readEndpointFacts(
  { name, endpoint }: MemberInfo,
  { tls, signal }: ControlOptions,
  clock: Clock,
): Promise<EndpointFacts> {
  const url = endpointToUrl(endpoint, tls !== undefined);
  const isLoopback = /^unixs?:/.test(url) || /^(localhost|127\..*|\[::1\])$/.test(new URL(url).hostname);
  const known = { member: name, usesTls: usesTls(url), isLoopback };
  const [head, acceptsAnybody] = await Promise.all([
    readCertificateAndClock(`${url}/version`, { tls, signal }, clock).catch(() => undefined),
    acceptsAnonymousClients(url, signal),
  ]);
  return { ...known, ...head, ...definedOf({ acceptsAnybody }) };
}

/** Whether etcd accepts a client without a certificate. Undefined if the member does not respond. */
async function acceptsAnonymousClients(url: string, signal: Interrupt): Promise<boolean | undefined> {
  const tls = usesTls(url) ? { insecureSkipVerify: true } : undefined;
  const anonymous = { endpoints: [url], tls, signal, timeoutMs: TIMEOUT_MS, dialTimeoutMs: TIMEOUT_MS };
  try {
    await withControl(anonymous, (control) => control.status({}));
    return true;
  } catch (error) {
    if (error instanceof ApiError) return true;
    return error instanceof EndpointError && error.problem === 'certificate' ? false : undefined;
  }
}

/** Reads the certificate's expiry, which even a gRPC-only port reveals, and the server's clock from the Date header. */
function readCertificateAndClock(
  url: string,
  access: HttpAccess,
  clock: Clock,
): Promise<Pick<EndpointFacts, 'clockAheadS' | 'certificateEndsAtMs'>> {
  return new Promise((resolve) => {
    let certificateEndsAtMs: number | undefined;
    const request = getRequest(url, TIMEOUT_MS, access);
    request.once('socket', (socket) => {
      if (!(socket instanceof TLSSocket)) return;
      socket.once('secureConnect', () => {
        certificateEndsAtMs = Date.parse(socket.getPeerCertificate().valid_to) || undefined;
      });
    });
    request.on('error', () => resolve(definedOf({ certificateEndsAtMs })));
    request.once('response', (response) => {
      const { date } = response.headers;
      response.destroy();
      // The Date header is truncated to whole seconds.
      const clockAheadS = date === undefined ? undefined : (Date.parse(date) + 500 - clock.wallMs()) / 1_000;
      resolve(definedOf({ certificateEndsAtMs, clockAheadS }));
    });
    request.end();
  });
}

/** Object sizes are sampled for this many resource types. */
const MAX_SAMPLED_RESOURCE_TYPES = 5;
const ENCRYPTED = Buffer.from('k8s:enc:');

async function readObjectFacts(
  control: ControlClient,
  given: string | undefined,
): Promise<Pick<ClusterFacts, 'kinds' | 'secretsAreEncrypted'>> {
  try {
    const { prefix } = await findKubernetesPrefix(control, given);
    if (prefix === undefined) return {};
    const { kinds } = await countObjectsByType(control, prefix);
    if (!areKubernetesPaths(kinds.map(({ name }) => name))) return {};
    const sized: ObjectKind[] = [];
    for (const [i, kind] of kinds.entries()) {
      const meanBytes = i < MAX_SAMPLED_RESOURCE_TYPES ? await sampleObjectBytes(control, kind) : undefined;
      sized.push({ name: decodeKey(kind.name), count: kind.count, ...definedOf({ meanBytes }) });
    }
    return { kinds: sized, ...definedOf({ secretsAreEncrypted: await areSecretsEncrypted(control, kinds) }) };
  } catch {
    return {};
  }
}

/** Checks the first bytes of one Secret, then discards them. Source: kube-apiserver prefixes encrypted data with `k8s:enc:`. */
async function areSecretsEncrypted(control: ControlClient, kinds: readonly Kind[]): Promise<boolean | undefined> {
  const secrets = kinds.find(({ name }) => name === 'secrets');
  if (secrets === undefined) return undefined;
  const { kvs } = await control.range({
    key: secrets.prefix,
    rangeEnd: `${secrets.prefix}\xff`,
    limit: 1,
    serializable: true,
  });
  const [first] = kvs;
  return first === undefined ? undefined : ENCRYPTED.equals(Buffer.from(first.value.subarray(0, ENCRYPTED.length)));
}

function readHostFacts(members: readonly MemberInfo[]): ClusterFacts['host'] {
  const directories = members.flatMap(({ local }) => local?.dataDirectory ?? []);
  const volumes = directories.map((directory) => volumeFacts(hostTree(), directory));
  const host = volumes[0]?.host;
  if (host === undefined) return undefined;
  const disks = new Map(volumes.flatMap((volume) => volume.disks).map((disk) => [disk.name, disk]));
  return {
    swapBytes: host.swapBytes,
    ...definedOf({ hugePages: host.transparentHugePages }),
    schedulers: [...disks.values()].flatMap(({ name, scheduler, rotational }) =>
      scheduler === undefined ? [] : [{ disk: name, scheduler, isRotational: rotational === true }],
    ),
  };
}
