/**
 * Answers /version, /health, /livez, /readyz, /metrics and /debug/vars as etcd does.
 *
 * Source: etcd server/etcdserver/api/etcdhttp.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { errorMessage } from '../../../common/base/errors.ts';
import { requestTarget, type RequestTarget } from '../../../common/wire/transport/http-requests.ts';
import { AlarmType } from '../../../common/api/index.ts';
import { alarmName } from '../../mvcc/alarms.ts';

/** What the endpoints need from the member. */
export interface MemberHealth {
  version(): Readonly<Record<string, string>>;
  metricsText(): Promise<Uint8Array>;
  /** The content of /debug/vars, with the names of Go's expvar. */
  variables(): Readonly<Record<string, unknown>>;
  hasLeader(): boolean;
  isLearner(): boolean;
  /** The types of all alarms in the cluster. */
  alarms(): readonly number[];
  /** Reads from the store. Rejects with etcd's error if that fails. */
  read(linearizable: boolean): Promise<void>;
  countHealth(isHealthy: boolean): void;
  countCheck(type: 'livez' | 'readyz', name: string, isOk: boolean): void;
}

const TEXT = 'text/plain; charset=utf-8';
const METRICS_TEXT = 'text/plain; version=0.0.4; charset=utf-8';

type Check = { readonly name: string; readonly run: () => Promise<void> };

/** Answers a request, or returns false if it is for another path. */
export function answerStatus(health: MemberHealth, request: IncomingMessage, response: ServerResponse): boolean {
  const target = requestTarget(request);
  const answer = route(health, target);
  if (answer === undefined) return false;
  if (request.method !== 'GET' && target.path !== '/metrics') {
    response.setHeader('Allow', 'GET');
    send(response, plain(405, 'Method Not Allowed\n'));
    return true;
  }
  answer()
    .then((told) => send(response, told))
    .catch((error: unknown) => send(response, plain(500, `${errorMessage(error)}\n`)));
  return true;
}

interface Answer {
  readonly status: number;
  readonly body: string | Uint8Array;
  readonly type: string;
  /** Disables MIME type sniffing in browsers. */
  readonly noSniff?: boolean;
}

function route(health: MemberHealth, { path, query }: RequestTarget): (() => Promise<Answer>) | undefined {
  const [, root, check, ...rest] = path.split('/');
  if (rest.length > 0) return undefined;
  switch (root) {
    case 'debug':
      return check === 'vars' ? () => Promise.resolve(json(health.variables())) : undefined;
    case 'version':
      return check === undefined ? () => Promise.resolve(json(health.version())) : undefined;
    case 'health':
      return check === undefined ? () => healthAnswer(health, query) : undefined;
    case 'metrics':
      return check === undefined
        ? async () => ({ status: 200, body: await health.metricsText(), type: METRICS_TEXT })
        : undefined;
    case 'livez':
      return checksAnswer(health, 'livez', [serializableRead(health)], query, check);
    case 'readyz':
      return checksAnswer(health, 'readyz', readyChecks(health), query, check);
    default:
      return undefined;
  }
}

function json(value: unknown): Answer {
  return { status: 200, body: JSON.stringify(value), type: 'application/json' };
}

/** As in etcd, the body is JSON served as text/plain, and `health` is a string. */
async function healthAnswer(health: MemberHealth, query: URLSearchParams): Promise<Answer> {
  const reason = await unhealthyReason(health, query);
  health.countHealth(reason === '');
  const body = JSON.stringify({ health: String(reason === ''), reason });
  return reason === '' ? { status: 200, body, type: TEXT } : plain(503, `${body}\n`);
}

async function unhealthyReason(health: MemberHealth, query: URLSearchParams): Promise<string> {
  const excluded = query.getAll('exclude');
  const alarm = health.alarms().find((type) => !excluded.includes(alarmName(type)));
  if (alarm !== undefined) return `ALARM ${alarmName(alarm, 'UNKNOWN')}`;
  const isSerializable = query.get('serializable') === 'true';
  if (!isSerializable && !health.hasLeader()) return 'RAFT NO LEADER';
  try {
    await health.read(!isSerializable);
    return '';
  } catch (error) {
    return `RANGE ERROR:${errorMessage(error)}`;
  }
}

function serializableRead(health: MemberHealth): Check {
  return { name: 'serializable_read', run: () => health.read(false) };
}

function readyChecks(health: MemberHealth): Check[] {
  return [
    {
      name: 'data_corruption',
      run: () =>
        health.alarms().includes(AlarmType.CORRUPT)
          ? Promise.reject(new Error('alarm activated: CORRUPT'))
          : Promise.resolve(),
    },
    serializableRead(health),
    { name: 'linearizable_read', run: () => health.read(true) },
    {
      name: 'non_learner',
      run: () => (health.isLearner() ? Promise.reject(new Error('not supported for learner')) : Promise.resolve()),
    },
  ];
}

function checksAnswer(
  health: MemberHealth,
  type: 'livez' | 'readyz',
  checks: readonly Check[],
  query: URLSearchParams,
  only: string | undefined,
): (() => Promise<Answer>) | undefined {
  const excluded = query.getAll('exclude');
  const chosen = checks.filter(({ name }) => (only === undefined ? !excluded.includes(name) : name === only));
  if (only !== undefined && chosen.length === 0) return undefined;
  return async () => {
    const lines: string[] = [];
    let isOk = true;
    for (const { name, run } of chosen) {
      try {
        await run();
        lines.push(`[+]${name} ok\n`);
        health.countCheck(type, name, true);
      } catch (error) {
        isOk = false;
        health.countCheck(type, name, false);
        lines.push(`[-]${name} failed: ${errorMessage(error)}\n`);
      }
    }
    const isVerbose = query.has('verbose');
    return isOk ? plain(200, `${isVerbose ? lines.join('') : ''}ok\n`) : plain(503, `${lines.join('')}\n`);
  };
}

function plain(status: number, body: string): Answer {
  return { status, body, type: TEXT, noSniff: true };
}

function send(response: ServerResponse, { status, body, type, noSniff }: Answer): void {
  if (noSniff === true) response.setHeader('X-Content-Type-Options', 'nosniff');
  response.writeHead(status, { 'Content-Type': type, 'Content-Length': Buffer.byteLength(body) });
  response.end(body);
}
