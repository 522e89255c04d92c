/** A mock of GitHub's REST API for the comments of pull request 7 in acme/etcd. */
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

export const TOKENS = { default: 'default-secret', readOnly: 'read-only-secret', personal: 'personal-secret' };

const BOT = { login: 'github-actions[bot]', type: 'Bot' };
const USERS = new Map([
  [`Bearer ${TOKENS.default}`, BOT],
  [`Bearer ${TOKENS.readOnly}`, BOT],
  [`Bearer ${TOKENS.personal}`, { login: 'perf-team', type: 'User' }],
]);
const COMMENTS_PATH = '/repos/acme/etcd/issues/7/comments';
const MAX_BODY_LENGTH = 65_536;

interface Comment {
  readonly id: number;
  readonly user: { readonly login: string; readonly type: string };
  body: string;
}

export interface MockGitHub {
  readonly url: string;
  readonly comments: Comment[];
  readonly requests: string[];
  isDown: boolean;
  /** Replaces the next reply to a request with this method, after the request has taken effect. */
  readonly nextReplies: Map<string, Reply>;
  bodies(): string[];
}

type Reply = [status: number, body: unknown, headers?: Record<string, string>];

const FORBIDDEN: Reply = [403, { message: 'Resource not accessible by integration' }];

/** Listens on loopback until the current test ends. */
export async function startMockGitHub(): Promise<MockGitHub> {
  const server = createServer((request, response) => {
    void text(request).then((payload) => {
      github.requests.push(`${request.method} ${request.url}`);
      if (github.isDown) return response.writeHead(502).end('<h1>Bad Gateway</h1>');
      const reply = route(github, request, payload);
      const [status, body, headers] = github.nextReplies.get(request.method!) ?? reply;
      github.nextReplies.delete(request.method!);
      return response.writeHead(status, headers).end(JSON.stringify(body));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const github: MockGitHub = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    comments: [],
    requests: [],
    isDown: false,
    nextReplies: new Map(),
    bodies: () => github.comments.map(({ body }) => body),
  };
  return github;
}

function route(github: MockGitHub, { method, url = '', headers }: IncomingMessage, payload: string): Reply {
  const { comments } = github;
  const { pathname, searchParams } = new URL(url, github.url);
  const user = USERS.get(headers.authorization ?? '');
  if (user === undefined) return [401, { message: 'Bad credentials' }];
  if (pathname === '/user') return user === BOT ? FORBIDDEN : [200, user];
  if (method === 'GET' && pathname === COMMENTS_PATH) {
    const size = Math.min(100, Number(searchParams.get('per_page') ?? 30));
    const page = Number(searchParams.get('page') ?? 1);
    const link = `<${github.url}${COMMENTS_PATH}?per_page=${size}&page=${page + 1}>; rel="next"`;
    return [200, comments.slice((page - 1) * size, page * size), page * size < comments.length ? { link } : {}];
  }
  if (headers.authorization === `Bearer ${TOKENS.readOnly}`) return FORBIDDEN;
  const { body = '' } = JSON.parse(payload || '{}') as { body?: string };
  if (body.length > MAX_BODY_LENGTH) return [422, { message: 'Validation Failed' }];
  if (method === 'POST' && pathname === COMMENTS_PATH) {
    comments.push({ id: comments.length + 1, user, body });
    return [201, comments.at(-1)];
  }
  const comment = comments.find(({ id }) => pathname === `/repos/acme/etcd/issues/comments/${id}`);
  if (method !== 'PATCH' || comment === undefined) return [404, { message: 'Not Found' }];
  comment.body = body;
  return [200, comment];
}
