/** Answers HTTP/1.1 requests on the client port: /health and the like, the JSON gateway, and 404 for everything else. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { Clock } from '../../../common/base/clock.ts';
import { AlarmType } from '../../../common/api/index.ts';
import { NOBODY } from '../../raft/index.ts';
import type { Member } from '../../member/member.ts';
import { hexId } from '../../peer/membership.ts';
import { checkCounter } from '../../metrics/member-metrics.ts';
import { ETCD_VERSION } from '../../config/version.ts';
import { answerStatus, type MemberHealth } from './status-endpoints.ts';

/** An HTTP handler. Answers the request, or returns false to leave it to the next handler. */
export type HttpRoute = (request: IncomingMessage, response: ServerResponse) => boolean;

export interface ClientPortOptions {
  readonly rules: OriginRules;
  readonly isSecure: boolean;
  readonly routes: readonly HttpRoute[];
}

export function clientPortListener({ rules, isSecure, routes }: ClientPortOptions): RequestListener {
  return (request, response) => {
    if (applyOriginRules(rules, isSecure, request, response)) return;
    for (const route of routes) if (route(request, response)) return;
    response.writeHead(404, { 'Content-Type': 'text/plain; charset=utf-8', 'X-Content-Type-Options': 'nosniff' });
    response.end('404 page not found\n');
  };
}

export function statusRoute(health: MemberHealth): HttpRoute {
  return (request, response) => answerStatus(health, request, response);
}

/** What the status endpoints need from the member. */
export function memberHealth(member: Member, ownVersion: string): MemberHealth {
  const { metrics } = member.parts;
  return {
    version: () => ({
      etcdserver: ETCD_VERSION,
      etcdcluster: member.parts.membership.version,
      storage: member.parts.membership.version,
      etcdmark: ownVersion,
    }),
    metricsText: madeTogether(member.parts.clock, () => Buffer.from(metrics.registry.expose())),
    variables: () => ({
      'raft.status': {
        id: hexId(member.parts.id),
        term: member.term,
        commit: member.committedIndex,
        lead: hexId(member.leader),
        raftState: member.isLeader ? 'StateLeader' : 'StateFollower',
        applied: member.appliedIndex,
      },
    }),
    hasLeader: () => member.leader !== NOBODY,
    isLearner: () => member.isLearner,
    alarms: () => member.store.alarms.list(AlarmType.NONE).map(({ alarm }) => alarm),
    read: (isLinearizable) =>
      new Promise((resolve, reject) => {
        const finish = (error: Error | undefined): void => {
          if (error === undefined) resolve();
          else reject(error);
        };
        if (isLinearizable) member.linearize(finish);
        else finish(undefined);
      }),
    countHealth: (isHealthy) => {
      if (isHealthy) metrics.healthSuccess.value++;
      else metrics.healthFailures.value++;
    },
    countCheck: checkCounter(metrics.registry),
  };
}

/**
 * Coalesces calls: all callers that arrive before `make` starts share its result. A burst of requests therefore blocks
 * the event loop only once.
 */
export function madeTogether<T>(clock: Pick<Clock, 'afterOthers'>, make: () => T): () => Promise<T> {
  let next: Promise<T> | undefined;
  return () => {
    next ??= new Promise<void>((resolve) => clock.afterOthers(resolve)).then(() => {
      next = undefined;
      return make();
    });
    return next;
  };
}

/** For --cors and --host-whitelist. */

interface OriginRules {
  /** Allowed origins. `*` allows all. */
  readonly cors: readonly string[];
  /** Allowed Host headers without TLS. `*` allows all. */
  readonly hostWhitelist: readonly string[];
}

/** Adds the CORS headers. True if it has answered the request, because it is a preflight or the host is not allowed. */
function applyOriginRules(
  rules: OriginRules,
  isSecure: boolean,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  if (!isSecure && !isAllowedHost(rules.hostWhitelist, request.headers.host)) {
    response.writeHead(421, { 'Content-Type': 'text/plain; charset=utf-8' });
    response.end(`Origin not allowed: ${request.headers.host ?? ''}\n`);
    return true;
  }
  const origin = rules.cors.includes('*') ? '*' : request.headers.origin;
  if (origin !== undefined && (origin === '*' || rules.cors.includes(origin))) {
    response.setHeader('Access-Control-Allow-Methods', 'POST, GET, OPTIONS, PUT, DELETE');
    response.setHeader('Access-Control-Allow-Origin', origin);
    response.setHeader('Access-Control-Allow-Headers', 'accept, content-type, authorization');
  }
  if (request.method !== 'OPTIONS') return false;
  response.writeHead(200);
  response.end();
  return true;
}

function isAllowedHost(whitelist: readonly string[], hostHeader: string | undefined): boolean {
  if (whitelist.includes('*')) return true;
  const host = (hostHeader ?? '').replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return whitelist.includes(host);
}
