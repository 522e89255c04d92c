// Posts the gate's summary as a pull request comment, or updates the comment from an earlier run. Called by action.yml.
// API errors are only warnings, because the gate alone decides whether the job fails.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { EnvHttpProxyAgent, fetch, setGlobalDispatcher } from 'undici';
import { proxyOptions } from '../dist/common/platform/proxy.js';

/** GitHub rejects comments over 65,536 characters. The remainder is for the marker and the link to the run. */
const MAX_SUMMARY_LENGTH = 64_000;
const TIMEOUT_MS = 30_000;
/** The waits before each retry, unless GitHub asks for another. */
const RETRY_AFTER_S = [1, 4];
/** GitHub asks for a wait of one minute after a rate limit that names no time. A job should not wait much longer. */
const RATE_LIMIT_WAIT_S = { default: 60, max: 120 };
const OUTCOMES = { pass: 'passed', inconclusive: 'was inconclusive' };

const { env } = process;
const token = env.COMMENT_TOKEN.trim();
const repository = `/repos/${env.GITHUB_REPOSITORY}`;

class ApiError extends Error {
  constructor({ status, headers }, detail) {
    super(`GitHub returned ${status}${detail ? ` (${detail})` : ''}`);
    const isExhausted = headers.get('x-ratelimit-remaining') === '0';
    // A secondary rate limit may differ from a missing permission only in its message.
    const isLimited =
      status === 429 || (status === 403 && (isExhausted || headers.has('retry-after') || /rate limit/i.test(detail)));
    const resetS = isExhausted ? headers.get('x-ratelimit-reset') - Date.now() / 1_000 : RATE_LIMIT_WAIT_S.default;
    this.waitS = Number(headers.get('retry-after') ?? (isLimited ? resetS : 0)) || 0;
    this.isTemporary = isLimited || status >= 500;
    this.isDenied = !isLimited && [403, 404].includes(status);
  }
}

try {
  setGlobalDispatcher(
    new EnvHttpProxyAgent({ ...proxyOptions(), headersTimeout: TIMEOUT_MS, bodyTimeout: TIMEOUT_MS }),
  );
  console.log(await withRetries(syncComment));
} catch (error) {
  const hint = error.isDenied
    ? " The token needs 'pull-requests: write'. On pull requests from forks, the default token is read-only."
    : '';
  const message = redact(`Could not post the pull request comment: ${error.cause?.message || error.message}.${hint}`);
  console.log(`::warning title=etcdmark gate::${message.replaceAll(/[%\r\n]/g, encodeURIComponent)}`);
}

/** Repeats the whole exchange and not one request, because GitHub may have created the comment despite an error. */
async function withRetries(attempt) {
  for (const minWaitS of RETRY_AFTER_S) {
    try {
      return await attempt();
    } catch (error) {
      // A failed connection is the cause of the error that `fetch` throws.
      const { isTemporary = error.cause !== undefined, waitS = 0 } = error;
      if (!isTemporary || waitS > RATE_LIMIT_WAIT_S.max) throw error;
      await sleep(1_000 * Math.max(minWaitS, waitS));
    }
  }
  return attempt();
}

/** Returns a line for the job's log. */
async function syncComment() {
  if (!env.PULL_REQUEST)
    return "No comment posted: this run has no pull request. To name one, set the input 'pull-request'.";
  if (!/^\d+$/.test(env.PULL_REQUEST)) throw new Error("the input 'pull-request' must be a number, such as 42");
  if (token === '') throw new Error("the input 'token' is empty");
  const marker = `<!-- etcdmark gate ${gateId()} run `;
  const body = `${marker}${env.GITHUB_RUN_NUMBER} -->\n\n${commentText()}`;
  const existing = await findComment(marker);
  if (existing === undefined) {
    if (env.COMMENT !== 'always' && env.VERDICT !== 'fail')
      return `No comment posted: the gate ${OUTCOMES[env.VERDICT] ?? 'did not complete'}.`;
    const { data } = await request('POST', `${repository}/issues/${env.PULL_REQUEST}/comments`, { body });
    return `Posted ${data.html_url}`;
  }
  if (parseInt(existing.body.slice(marker.length)) > Number(env.GITHUB_RUN_NUMBER)) {
    return `Kept ${existing.html_url}, which has the result of a newer run.`;
  }
  await request('PATCH', `${repository}/issues/comments/${existing.id}`, { body });
  return `Updated ${existing.html_url}`;
}

/**
 * Identifies a gate by its position in the workflow. Its inputs would not do, because a push can change them to fix a regression.
 * Within a composite action, GITHUB_ACTION starts with the ID of the calling step.
 */
function gateId() {
  const position = env.COMMENT_ID ? [env.COMMENT_ID] : [env.GITHUB_JOB, env.MATRIX_INDEX, env.GITHUB_ACTION];
  return createHash('sha256')
    .update(JSON.stringify([env.GITHUB_WORKFLOW, ...position]))
    .digest('hex')
    .slice(0, 16);
}

function commentText() {
  const runUrl = `${env.GITHUB_SERVER_URL}/${env.GITHUB_REPOSITORY}/actions/runs/${env.GITHUB_RUN_ID}`;
  const source = `etcdmark gate${env.HEAD_SHA ? ` for ${env.HEAD_SHA}` : ''} ([workflow run](${runUrl}))`;
  const summary = existsSync(env.SUMMARY)
    ? redact(readFileSync(env.SUMMARY, 'utf8'))
    : '## The gate did not complete\n\nSee the job log for the error.\n';
  if (summary.length <= MAX_SUMMARY_LENGTH) return `${summary}\n${source}\n`;
  // The link goes first, because the cut can leave a code block or a collapsed section open.
  const start = summary.slice(0, summary.lastIndexOf('\n', MAX_SUMMARY_LENGTH) + 1);
  return `${source}. This comment is truncated; the job summary has the full report.\n\n${start}`;
}

/** Ignores other users' comments, which can contain a copy of the marker. */
async function findComment(marker) {
  const login = await authenticatedLogin();
  const isOwn = ({ user }) => (login === undefined ? user?.type === 'Bot' : user?.login === login);
  for (let page = 1; ; page++) {
    const path = `${repository}/issues/${env.PULL_REQUEST}/comments?per_page=100&page=${page}`;
    const { data, hasNextPage } = await request('GET', path);
    const comment = data.find((one) => one.body?.startsWith(marker) && isOwn(one));
    if (comment !== undefined || !hasNextPage) return comment;
  }
}

/** Undefined for the token of a GitHub App, such as the default token, which has no access to /user. */
async function authenticatedLogin() {
  try {
    return (await request('GET', '/user')).data.login;
  } catch (error) {
    if (error.isDenied) return undefined;
    throw error;
  }
}

async function request(method, path, payload) {
  const response = await fetch(`${env.GITHUB_API_URL}${path}`, {
    method,
    headers: {
      accept: 'application/vnd.github+json',
      authorization: `Bearer ${token}`,
      'content-type': 'application/json',
      'user-agent': 'etcdmark',
    },
    body: payload && JSON.stringify(payload),
  });
  if (!response.ok) {
    // A proxy's error page is not JSON.
    const details = await response.json().catch(() => undefined);
    throw new ApiError(response, details?.message);
  }
  return { data: await response.json(), hasNextPage: response.headers.get('link')?.includes('rel="next"') };
}

/** GitHub masks secrets in logs, but not in comments. */
function redact(text) {
  return token === '' ? text : text.replaceAll(token, '***');
}
