/** Gets the metrics of a kube-apiserver from a URL, through a kubeconfig or from a saved file, without holding them all in memory. */
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { errorMessage, OperationError, UsageError } from '../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../common/base/input-limits.ts';
import { encodingOf } from '../../common/platform/user-file.ts';
import { getRequest } from '../cluster/http.ts';
import { type Metrics, parseMetrics } from '../cluster/metrics/text.ts';
import { type Apiserver, metricsByKubectl, serverIn } from './kubeconfig.ts';

const TIMEOUT_MS = 120_000;
/** Longer than any line of metrics. */
const MOST_LINE_CHARACTERS = 1 << 20;

export interface ApiserverAccess {
  /** Of the kubeconfig. */
  readonly context?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface Scraped {
  readonly metrics: Metrics;
  readonly isSaved?: boolean;
  readonly context?: string;
}

/** Keeps only the metrics with these names. */
export async function scrapeApiserver(
  target: string,
  names: readonly string[],
  { context, signal }: ApiserverAccess,
): Promise<Scraped> {
  const wanted = new RegExp(`^\\s*(${names.join('|')})[{\\s]|(^|")contexts"?\\s*:`);
  const read = async (
    bytes: AsyncIterable<Uint8Array>,
    from: string,
    Fault: new (text: string) => Error = OperationError,
  ): Promise<string> => {
    try {
      return await linesWith(wanted, bytes, signal);
    } catch (error) {
      signal?.throwIfAborted();
      throw new Fault(`--apiserver: cannot read ${from}: ${errorMessage(error)}`);
    }
  };
  const get = (server: Apiserver): Promise<string> => {
    const url = server.url.replace(/\/*(\/metrics\/?)?$/, '/metrics');
    return read(bodyOf({ ...server, url }, signal), url.replace(/\/\/[^/]*@/, '//'));
  };
  const saved = /^https?:\/\//.test(target) ? undefined : await read(createReadStream(target), target, UsageError);
  if (saved !== undefined && /(^|")contexts"?\s*:/m.test(saved)) {
    const access =
      (await metricsByKubectl(target, context, { signal, timeoutMs: TIMEOUT_MS })) ?? serverIn(target, context);
    const text = await ('bytes' in access ? read(access.bytes, `the metrics of ${access.context}`) : get(access));
    return { metrics: parseMetrics(text), context: access.context };
  }
  if (saved === '') {
    throw new UsageError(
      `--apiserver ${target} is not a kubeconfig, and not the metrics of a kube-apiserver: save them uncompressed, with kubectl get --raw /metrics`,
    );
  }
  if (context !== undefined) throw new UsageError('--context needs --apiserver KUBECONFIG');
  return { metrics: parseMetrics(saved ?? (await get({ url: target }))), isSaved: saved !== undefined };
}

async function* bodyOf({ url, tls, headers }: Apiserver, signal: AbortSignal | undefined): AsyncGenerator<Uint8Array> {
  const request = getRequest(url, TIMEOUT_MS, tls, { headers }).end();
  // A later error also ends the response, which reports it.
  request.on('error', () => undefined);
  try {
    const [response] = (await once(request, 'response', { signal })) as [IncomingMessage];
    const { statusCode = 0 } = response;
    const advice = [401, 403].includes(statusCode) ? ': use a kubeconfig whose account may read /metrics' : '';
    if (statusCode !== 200) throw new Error(`it answered ${statusCode}${advice}`);
    yield* response;
  } finally {
    request.destroy();
  }
}

async function linesWith(
  wanted: RegExp,
  bytes: AsyncIterable<Uint8Array>,
  signal: AbortSignal | undefined,
): Promise<string> {
  // As bytes, because a part of a string keeps the whole string alive.
  const kept: Buffer[] = [];
  const keep = (line: string): void => {
    if (wanted.test(line)) kept.push(Buffer.from(`${line.trim()}\n`));
  };
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let rest = '';
  for await (const part of bytes) {
    signal?.throwIfAborted();
    decoder ??= new TextDecoder(encodingOf(part));
    const lines = (rest + decoder.decode(part, { stream: true })).split(/[\r\n]/);
    rest = lines.pop()!.slice(0, MOST_LINE_CHARACTERS);
    lines.forEach(keep);
    assertWithin(INPUT_LIMITS.metrics, kept.length, 'it');
  }
  keep(rest);
  return Buffer.concat(kept).toString();
}
