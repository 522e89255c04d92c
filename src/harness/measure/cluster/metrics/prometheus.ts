/** Queries Prometheus or a compatible server. Source: Prometheus documentation, "HTTP API". */
import * as z from 'zod';
import { errorCode, firstLine, OperationError, UsageError } from '../../../../common/base/errors.ts';
import type { TlsOptions } from '../control/index.ts';
import { httpGet } from '../http.ts';

export type Labels = Readonly<Record<string, string>>;

export interface Prometheus {
  /** Base URL, without a password or trailing slash. */
  readonly url: string;
  /** Request headers by lowercase name. Any value may be a secret. */
  readonly headers: Labels;
  readonly tls?: TlsOptions | undefined;
  readonly signal: AbortSignal;
  /** Collects warnings from the server, such as an unavailable store. */
  readonly warnings: Set<string>;
}

/** A query range in Unix seconds. Both ends are inclusive. */
export interface Steps {
  readonly startS: number;
  readonly endS: number;
  readonly stepS: number;
}

export interface Series {
  readonly labels: Labels;
  readonly points: readonly (readonly [atS: number, value: number])[];
}

/** Slightly above the default Prometheus query timeout of two minutes. */
const TIMEOUT_MS = 130_000;

const QueryResponseSchema = z.union([
  z.object({ status: z.literal('error'), errorType: z.string().optional(), error: z.string() }),
  z.object({
    status: z.literal('success'),
    warnings: z.string().array().optional(),
    /** A VictoriaMetrics cluster returns partial results when some storage nodes are down. */
    isPartial: z.boolean().optional(),
    data: z.object({
      result: z
        .object({
          metric: z.record(z.string(), z.string()),
          values: z.tuple([z.number(), z.string()]).array().default([]),
        })
        .array(),
    }),
  }),
]);

type QueryResponse = z.infer<typeof QueryResponseSchema>;

/** Returns the label sets of an instant query. A range query would miss the last 30 s in VictoriaMetrics. */
export async function queryLabels(server: Prometheus, query: string, atS: number): Promise<Labels[]> {
  return extractSeries(await sendQuery(server, 'query', { query, time: String(atS) }), server).map(
    ({ labels }) => labels,
  );
}

/** Splits a range that is too large for the server, so the same series can be returned in several parts. */
export async function queryRange(server: Prometheus, query: string, steps: Steps): Promise<Series[]> {
  const { startS, endS, stepS } = steps;
  // Without `nocache`, VictoriaMetrics aligns both ends to multiples of the step. Other servers ignore the parameter.
  const range = { start: String(startS), end: String(endS), step: String(stepS), nocache: '1' };
  const answer = await sendQuery(server, 'query_range', { query, ...range });
  if (answer.status === 'error' && /too many samples|maximum resolution/.test(answer.error) && endS > startS) {
    const middleS = startS + Math.floor((endS - startS) / stepS / 2) * stepS;
    const early = await queryRange(server, query, { ...steps, endS: middleS });
    return early.concat(await queryRange(server, query, { ...steps, startS: middleS + stepS }));
  }
  return extractSeries(answer, server);
}

function extractSeries(answer: QueryResponse, server: Prometheus): Series[] {
  if (answer.status === 'error') {
    const refusal = `Prometheus at ${server.url} rejected the query: ${firstLine(redactHeaders(answer.error, server))}`;
    // VictoriaMetrics uses the same type for all errors.
    if (answer.errorType === 'bad_data' || /cannot parse|invalid regexp/.test(answer.error))
      throw new UsageError(`${refusal}. Check --selector`);
    throw new OperationError(`${refusal}. Try a shorter --since`);
  }
  for (const warning of answer.warnings ?? []) server.warnings.add(redactHeaders(warning, server));
  if (answer.isPartial === true) server.warnings.add('the response is partial');
  return answer.data.result.map(({ metric, values }) => ({
    labels: metric,
    points: values.map(([atS, text]) => [atS, Number(text)] as const).filter(([, value]) => Number.isFinite(value)),
  }));
}

/** Redacts header values that the server echoes, with or without a scheme such as `Bearer`. */
function redactHeaders(text: string, { headers }: Prometheus): string {
  return Object.values(headers).reduce((rest, value) => {
    const secret = RegExp.escape(value.replace(/^\w+ +/, ''));
    return rest.replace(new RegExp(`(?<![a-z\\d])${secret}(?![a-z\\d])`, 'gi'), 'HIDDEN');
  }, text);
}

async function sendQuery(
  server: Prometheus,
  path: 'query' | 'query_range',
  parameters: Labels,
): Promise<QueryResponse> {
  const { url, headers, tls, signal } = server;
  const address = `${url}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`;
  const deadline = AbortSignal.timeout(TIMEOUT_MS);
  const access = { tls, signal: AbortSignal.any([deadline, signal]) };
  const { status, body } = await httpGet(address, TIMEOUT_MS, access, { headers }).catch((error: unknown) => {
    signal.throwIfAborted();
    if (deadline.aborted)
      throw new OperationError(
        `the query to Prometheus at ${url} timed out after ${TIMEOUT_MS / 1_000} s. Try a shorter --since`,
      );
    const isUntrusted = /SELF_SIGNED|UNABLE_TO/.test(errorCode(error) ?? '');
    const hint = isUntrusted ? 'Add --prometheus-cacert FILE' : 'Check --prometheus';
    throw new OperationError(`cannot query Prometheus at ${url}: ${firstLine(error) || errorCode(error)}. ${hint}`);
  });
  // Source: ErrNoOrgID in grafana/dskit, which Mimir returns.
  if (status !== 200 && body.includes('no org id'))
    throw new OperationError(`Prometheus at ${url} requires a tenant: add --prometheus-header X-Scope-OrgID=TENANT`);
  if (status === 401 || status === 403) {
    const verb = 'authorization' in headers ? 'check' : 'add';
    throw new OperationError(
      `Prometheus at ${url} denied access (HTTP ${status}): ${verb} --prometheus-token-file, --prometheus-user or --prometheus-header`,
    );
  }
  try {
    return QueryResponseSchema.parse(JSON.parse(body));
  } catch {
    throw new OperationError(
      `${url} did not return a Prometheus API response (HTTP ${status}): set --prometheus to the base URL, without /api/v1`,
    );
  }
}

/** Formats labels as matchers, such as `job="etcd",instance="a:2379"`. */
export function formatMatchers(labels: Labels): string {
  const quoted = (name: string): string => (/^\w+$/.test(name) ? name : JSON.stringify(name));
  return Object.entries(labels)
    .map(([name, value]) => `${quoted(name)}=${JSON.stringify(value)}`)
    .join(',');
}
