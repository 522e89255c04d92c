/** Reads a kubeconfig through kubectl. Without kubectl, only static tokens and client certificates work. */
import { dirname, resolve } from 'node:path';
import { execa } from 'execa';
import { parse } from 'yaml';
import * as z from 'zod';
import { errorMessage, UsageError } from '../../../../common/base/errors.ts';
import { decodeText, readUserBytes } from '../../../../common/platform/user-file.ts';
import type { TlsOptions } from '../../../measure/cluster/control/index.ts';
import { attempt } from '../../../measure/host/tree.ts';

export interface Apiserver {
  readonly url: string;
  readonly tls?: TlsOptions;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Streams /metrics through kubectl. Returns undefined if kubectl is not installed. */
export async function metricsByKubectl(
  path: string,
  wanted: string | undefined,
  { signal, timeoutMs }: { readonly signal: AbortSignal | undefined; readonly timeoutMs: number },
): Promise<{ context: string; bytes: AsyncIterable<Uint8Array> } | undefined> {
  const context = selectContext(path, wanted);
  const flags = [`--kubeconfig=${path}`, `--context=${context}`];
  const options = {
    reject: false,
    stdin: 'ignore',
    timeout: timeoutMs,
    ...(signal && { cancelSignal: signal }),
  } as const;
  const view = await execa(
    'kubectl',
    [...flags, 'config', 'view', '--minify', '-o=jsonpath={..cluster.server}'],
    options,
  );
  if (view.code === 'ENOENT') return undefined;
  if (view.failed || view.stdout === '')
    throw new UsageError(`--apiserver ${path}: ${view.stderr || 'the kubeconfig has no server address'}`);
  // --raw drops the path of the server URL, which proxies such as Rancher use to select the cluster.
  const prefix = view.stdout.replace(/^(\w+:\/\/)?[^/]*|\/+$/g, '');
  async function* bytes(): AsyncGenerator<Uint8Array> {
    const kubectl = execa('kubectl', [...flags, 'get', `--raw=${prefix}/metrics`], {
      ...options,
      buffer: { stdout: false },
    });
    yield* kubectl.stdout;
    const { failed, stderr } = await kubectl;
    if (failed) throw new Error(`kubectl: ${stderr.trim() || 'no output'}`);
  }
  return { context, bytes: bytes() };
}

const named = <Shape extends z.core.$ZodLooseShape>(shape: Shape) => z.object({ name: z.string(), ...shape });

const KubeconfigSchema = z.object({
  contexts: z.array(named({ context: z.object({ cluster: z.string(), user: z.string() }) })).min(1),
  clusters: z.array(
    named({
      cluster: z.object({
        server: z.string(),
        'certificate-authority': z.string().optional(),
        'certificate-authority-data': z.string().optional(),
        'insecure-skip-tls-verify': z.boolean().optional(),
      }),
    }),
  ),
  users: z.array(
    named({
      user: z
        .object({
          token: z.string().optional(),
          tokenFile: z.string().optional(),
          'client-certificate': z.string().optional(),
          'client-certificate-data': z.string().optional(),
          'client-key': z.string().optional(),
          'client-key-data': z.string().optional(),
        })
        .nullable(),
    }),
  ),
});

const ContextsSchema = z.object({ 'current-context': z.string().nullish(), contexts: z.array(named({})).min(1) });

function readConfig<Config>(path: string, schema: z.ZodType<Config>): Config {
  const bytes = readBytes(path);
  const parsed = schema.safeParse(attempt((): unknown => parse(decodeText(bytes))));
  if (parsed.success) return parsed.data;
  throw new UsageError(`--apiserver ${path} is not a kubeconfig: pass a kubeconfig or a kube-apiserver URL`);
}

/** Selects the context. A kubeconfig with a single context does not need `current-context`. */
function selectContext(path: string, wanted: string | undefined): string {
  const { contexts, 'current-context': current } = readConfig(path, ContextsSchema);
  const names = contexts.map(({ name }) => name);
  const name = [wanted, current, names.length === 1 ? names[0] : undefined].find(Boolean);
  if (name && names.includes(name)) return name;
  const problem = name ? `context ${name} does not exist` : 'no current context is set';
  throw new UsageError(
    `--apiserver ${path}: ${problem}: choose ${names.join(' or ')} with plan --context or kubectl config use-context`,
  );
}

export function readServerConfig(path: string, wanted: string | undefined): Apiserver & { readonly context: string } {
  const chosen = selectContext(path, wanted);
  const { contexts, clusters, users } = readConfig(path, KubeconfigSchema);
  const { context } = contexts.find(({ name }) => name === chosen)!;
  const cluster = clusters.find(({ name }) => name === context.cluster)?.cluster;
  if (cluster === undefined) throw new UsageError(`--apiserver ${path} has no cluster named ${context.cluster}`);
  const user = users.find(({ name }) => name === context.user)?.user ?? {};
  const content = (data: string | undefined, file: string | undefined): Buffer | undefined =>
    data !== undefined
      ? Buffer.from(data, 'base64')
      : file === undefined
        ? undefined
        : readBytes(resolve(dirname(path), file));
  const ca = content(cluster['certificate-authority-data'], cluster['certificate-authority']);
  const cert = content(user['client-certificate-data'], user['client-certificate']);
  const key = content(user['client-key-data'], user['client-key']);
  const token = user.token ?? content(undefined, user.tokenFile)?.toString('utf8').trim();
  if (token === undefined && cert === undefined) {
    throw new UsageError(
      `--apiserver ${path} has neither a token nor a certificate: install kubectl to use a credential plugin`,
    );
  }
  return {
    context: chosen,
    url: cluster.server,
    tls: {
      ca,
      cert,
      key,
      ...(cluster['insecure-skip-tls-verify'] === true ? { insecureSkipVerify: true } : {}),
    },
    ...(token === undefined ? {} : { headers: { authorization: `Bearer ${token}` } }),
  };
}

function readBytes(path: string): Buffer {
  try {
    return readUserBytes(path);
  } catch (error) {
    throw new UsageError(`--apiserver: cannot read ${path}: ${errorMessage(error)}`);
  }
}
