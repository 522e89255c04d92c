/** Reads the history that the Prometheus options select. */
import { unescape } from 'node:querystring';
import { UsageError } from '../../../common/base/errors.ts';
import { readUserText } from '../../../common/platform/user-file.ts';
import { readHistory, type History, type Period } from '../cluster/metrics/history.ts';
import type { Prometheus } from '../cluster/metrics/prometheus.ts';
import type { TaskContext } from './context.ts';
import { assertNoPrometheusOptions, type PrometheusArguments } from './prometheus-options.ts';

/** Returns undefined without --prometheus. */
export async function readPrometheusHistory(
  args: PrometheusArguments,
  { clock, signal, progress }: TaskContext,
  defaultSinceS: number,
): Promise<History | undefined> {
  const { prometheus, selector = '', sinceS = defaultSinceS, untilMs = Infinity } = args;
  if (prometheus === undefined) {
    assertNoPrometheusOptions(args);
    return undefined;
  }
  const server = prometheusServer(prometheus, args, signal);
  const toMs = Math.min(untilMs, clock.wallMs());
  const period: Period = { fromMs: Math.max(0, toMs - sinceS * 1_000), toMs };
  progress.update({ phase: `reading ${server.url}`, elapsedS: 0 });
  return readHistory(server, selector, period);
}

export function prometheusServer(prometheus: URL, args: PrometheusArguments, signal: AbortSignal): Prometheus {
  const { prometheusCacert: ca } = args;
  return {
    // Strip UI and API paths, because users copy the URL from their browser.
    url: prometheus.origin + prometheus.pathname.replace(/(\/(graph|query|vmui|api\/v1(\/\w+)?))?\/?$/, ''),
    headers: buildHeaders(args, prometheus),
    tls: ca === undefined ? undefined : { ca: Buffer.from(readUserText(ca, '--prometheus-cacert')) },
    signal,
    warnings: new Set<string>(),
  };
}

function buildHeaders(args: PrometheusArguments, url: URL): Record<string, string> {
  const headers = new Map(args.prometheusHeader);
  if (headers.size < args.prometheusHeader.length)
    throw new UsageError('--prometheus-header sets the same header twice: remove one of them');
  const authorization = buildAuthorization(args, url);
  if (authorization === undefined) return Object.fromEntries(headers);
  if (headers.has('authorization'))
    throw new UsageError(
      '--prometheus-header Authorization and a token or user cannot be combined: remove one of them',
    );
  return { ...Object.fromEntries(headers), authorization };
}

function buildAuthorization(args: PrometheusArguments, { username, password }: URL): string | undefined {
  const inUrl = username === '' ? undefined : unescape(`${username}:${password}`);
  const { prometheusTokenFile: file, prometheusUser: user = inUrl } = args;
  if (user !== undefined) {
    if (file !== undefined)
      throw new UsageError('--prometheus-token-file and a user cannot be combined: remove one of them');
    if (!user.includes(':')) throw new UsageError('--prometheus-user needs a password: use NAME:PASSWORD');
    return `Basic ${Buffer.from(user).toString('base64')}`;
  }
  if (file === undefined) return undefined;
  const token = /^(?:Bearer )?([!-~]+)$/.exec(readUserText(file, '--prometheus-token-file').trim())?.[1];
  if (token === undefined)
    throw new UsageError(`--prometheus-token-file ${file} must contain only the token, on one line`);
  return `Bearer ${token}`;
}
