/** How CI jobs find the baseline's file, with local repositories and each platform's documented variables. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';

type Strings = Readonly<Record<string, string>>;
/** A file's content, a symlink, or null to delete the path. */
type Files = Readonly<Record<string, string | { link: string } | null>>;

const SCRIPT = join(import.meta.dirname, '../../../../deploy/base-config.sh');
const FILE = 'my cluster/etcd.yaml';
const ZEROS = '0'.repeat(40);
const directory = mkdtempSync(join(tmpdir(), 'etcdmark-base-'));
afterAll(() => rmSync(directory, { recursive: true }));
const ENV = { PATH: process.env['PATH'], HOME: directory, GIT_CONFIG_NOSYSTEM: '1' };

function git(cwd: string, ...args: string[]): string {
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  return execFileSync('git', [...identity, ...args], { cwd, env: ENV, encoding: 'utf8', stdio: 'pipe' }).trim();
}

function createRepository(): string {
  const repository = mkdtempSync(join(directory, 'repository-'));
  git(repository, 'init', '-b', 'main');
  return repository;
}

function commit(repository: string, files: Files): string {
  for (const [name, content] of Object.entries(files)) {
    const path = join(repository, name);
    rmSync(path, { force: true, recursive: true });
    mkdirSync(dirname(path), { recursive: true });
    if (typeof content === 'string') writeFileSync(path, content);
    else if (content) symlinkSync(content.link, path);
  }
  git(repository, 'add', '-A');
  git(repository, 'commit', '-m', 'change');
  return git(repository, 'rev-parse', 'HEAD');
}

function run(cwd: string, env: Strings, base = '', file = FILE) {
  const options = { cwd, env: { ...ENV, ...env }, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync('sh', [SCRIPT, file, base], options);
  return { status, stdout, stderr };
}

const success = (stdout: string, note = 'The baseline is') => ({
  status: 0,
  stdout,
  stderr: expect.stringContaining(note) as unknown,
});
const failure = (message: string) => ({ status: 2, stdout: '', stderr: expect.stringContaining(message) as unknown });

describe('the base commit', () => {
  // main is root, fork, later, tip. A change of two commits branches off at fork, and is queued behind another.
  const origin = createRepository();
  const edit = (content: string): string => commit(origin, { [FILE]: content });
  const [root, fork, later, tip] = [edit('root'), edit('fork'), edit('later'), edit('tip')];
  git(origin, 'tag', '-am', 'release', 'v1', later);
  git(origin, 'checkout', '-b', 'queue');
  const [ahead, , queued] = [edit('ahead'), edit('draft'), edit('head')];
  git(origin, 'checkout', '-b', 'change', fork);
  const [draft, head] = [edit('draft'), edit('head')];
  const merge = git(origin, 'commit-tree', '-m', 'merge', '-p', later, '-p', head, `${head}^{tree}`);
  git(origin, 'update-ref', 'refs/pull/7/merge', merge);
  git(origin, 'checkout', '--orphan', 'deployed');
  edit('deployed');

  function checkOut(sha: string, fetchArgs = ['--depth=1', 'origin', sha]): string {
    const checkout = createRepository();
    git(checkout, 'remote', 'add', 'origin', `file://${origin}`);
    git(checkout, 'fetch', ...fetchArgs);
    git(checkout, 'checkout', sha);
    return checkout;
  }

  function github(name: string, sha: string, event: object = {}): Strings {
    const path = join(mkdtempSync(join(directory, 'event-')), 'event.json');
    writeFileSync(path, JSON.stringify({ repository: { default_branch: 'main' }, ...event }));
    const GITHUB_BASE_REF = name.startsWith('pull_request') ? 'main' : '';
    return { GITHUB_EVENT_NAME: name, GITHUB_SHA: sha, GITHUB_EVENT_PATH: path, GITHUB_BASE_REF };
  }
  const githubPush = (branch: string, before: string, sha: string): Strings => ({
    ...github('push', sha, { before }),
    GITHUB_REF: `refs/heads/${branch}`,
  });
  const pullRequest = github('pull_request', merge, { pull_request: { head: { sha: head }, base: { ref: 'main' } } });
  const gitlab = (source: string, variables: Strings): Strings => ({
    CI_DEFAULT_BRANCH: 'main',
    CI_PIPELINE_SOURCE: source,
    CI_COMMIT_BEFORE_SHA: ZEROS,
    ...variables,
  });
  const gitlabPush = (branch: string, before: string): Strings =>
    gitlab('push', { CI_COMMIT_BRANCH: branch, CI_COMMIT_BEFORE_SHA: before });
  const mergeRequest = (target: string): Strings =>
    gitlab('merge_request_event', { CI_MERGE_REQUEST_DIFF_BASE_SHA: fork, CI_MERGE_REQUEST_TARGET_BRANCH_SHA: target });

  it.each([
    ["a pull request's test merge", merge, pullRequest, 'later'],
    ["a pull request's head", head, pullRequest, 'fork'],
    ['the head on pull_request_target', head, github('pull_request_target', tip), 'fork'],
    ['the test merge on issue_comment', merge, github('issue_comment', tip), 'later'],
    ['a merge queue', queued, github('merge_group', queued, { merge_group: { base_sha: ahead } }), 'ahead'],
    ['a GitHub branch', head, githubPush('change', draft, head), 'fork'],
    ["two commits pushed to GitHub's default branch", tip, githubPush('main', fork, tip), 'fork'],
    ['a merge request', head, mergeRequest(''), 'fork'],
    ['a merged result', merge, mergeRequest(later), 'later'],
    ['a fast-forward merge train', queued, mergeRequest(ahead), 'ahead'],
    ['a GitLab branch', head, gitlabPush('change', draft), 'fork'],
    ["two commits pushed to GitLab's default branch", tip, gitlabPush('main', fork), 'fork'],
    ['a force push', tip, gitlabPush('main', draft), 'draft'],
    ['a first push', tip, gitlabPush('main', ZEROS), 'later'],
  ])('is found in a shallow clone of %s', (_, sha, env, expected) => {
    expect(run(checkOut(sha), env)).toEqual(success(expected));
  });

  it.each([
    ['a branch', 'main', 'fork'],
    ['a remote branch', 'origin/main', 'fork'],
    ['an unrelated branch', 'deployed', 'deployed'],
    ['a tag', 'v1', 'later'],
    ['a SHA', tip, 'tip'],
  ])('can be set to %s', (_, base, expected) => {
    expect(run(checkOut(head), pullRequest, base)).toEqual(success(expected));
  });

  it('is the previous tip on a push to the branch in base', () => {
    expect(run(checkOut(head), githubPush('change', draft, head), 'origin/change')).toEqual(success('draft'));
  });

  it.each(['issue_comment', 'workflow_run', 'pull_request_target'])('must not be the checkout on %s', (name) => {
    expect(run(checkOut(later), github(name, later), 'main')).toEqual(failure('checked out the base branch'));
  });

  it('can be the checkout if the job has changed the file', () => {
    const checkout = checkOut(tip);
    writeFileSync(join(checkout, FILE), 'edited');
    expect(run(checkout, github('issue_comment', tip))).toEqual(success('tip'));
  });

  it.each([
    ['a schedule', tip, gitlab('schedule', { CI_COMMIT_BRANCH: 'main' }), 'tip'],
    ['a tag', later, gitlab('push', { CI_COMMIT_TAG: 'v1' }), 'later'],
    ['a root commit', root, githubPush('main', ZEROS, root), 'root'],
  ])('is the checkout, with a note, for %s', (_, sha, env, expected) => {
    expect(run(checkOut(sha), env)).toEqual(success(expected, 'compared with itself'));
  });

  it('needs access to origin only in a shallow clone', () => {
    const results = [checkOut(head), checkOut(head, ['origin'])].map((checkout) => {
      git(checkout, 'remote', 'set-url', 'origin', join(directory, 'missing'));
      return run(checkout, pullRequest);
    });
    expect(results).toEqual([failure('fetch the whole history'), success('fork')]);
  });

  it('must exist', () => {
    expect(run(checkOut(head), {}, 'typo')).toEqual(failure('set base to an existing branch'));
  });

  it('is found in a checkout below the working directory', () => {
    expect(run(directory, pullRequest, '', join(checkOut(head), FILE))).toEqual(success('fork'));
  });

  it("is read from another user's checkout only if that is the working directory", () => {
    const checkout = checkOut(head, ['origin']);
    const env = { GIT_TEST_ASSUME_DIFFERENT_OWNER: '1' };
    expect(run(checkout, env, fork)).toEqual(success('fork'));
    expect(run(directory, env, fork, join(checkout, FILE))).toEqual(failure('belongs to another user'));
  });
});

describe("the baseline's file", () => {
  const OLD = 'snapshot-count: 10000\nbackend-batch-limit: 10000\n';
  const NEW = 'snapshot-count: 10000\nbackend-batch-limit: 5\n';
  const link = (name: string) => ({ [FILE]: { link: `../${name}` } });

  function runChange(before: Files, after: Files) {
    const repository = createRepository();
    const base = commit(repository, before);
    commit(repository, after);
    return run(repository, {}, base);
  }

  it.each<[string, Files, Files]>([
    ['a rename with an edit', { 'ä b': OLD }, { 'ä b': null, A: 'other', [FILE]: NEW }],
    ['a link to an edited file', { a: OLD, ...link('a') }, { a: NEW }],
    ['a retargeted link', { a: OLD, b: NEW, ...link('a') }, link('b')],
    ['a link that became a file', { a: OLD, ...link('a') }, { [FILE]: NEW }],
    ['a file that became a link', { b: NEW, [FILE]: OLD }, link('b')],
    ['a new link to an edited file', { a: OLD }, { a: NEW, ...link('a') }],
    ['a new link to a renamed file', { a: OLD }, { a: null, b: NEW, ...link('b') }],
    [
      'a retargeted directory',
      { 'a/etcd.yaml': OLD, 'b/etcd.yaml': NEW, 'my cluster': { link: 'a' } },
      { 'my cluster': { link: 'b' } },
    ],
  ])('follows %s', (_, before, after) => {
    expect(runChange(before, after)).toEqual(success(OLD));
  });

  it.each<[string, Files]>([
    ['is new', { a: OLD }],
    ['replaces a broken link', link('missing')],
  ])("is the candidate's if the file %s", (_, before) => {
    expect(runChange(before, { [FILE]: NEW })).toEqual(success(NEW, 'is new'));
  });

  it("is the candidate's, with a note, if a new link points to an unchanged file", () => {
    expect(runChange({ a: NEW }, link('a'))).toEqual(success(NEW, 'The baseline is a at'));
  });

  it.each<[string, Files]>([
    ['a generated file', { '.gitignore': '*.yaml', [FILE]: NEW }],
    ['a link that leaves the repository', { [FILE]: { link: SCRIPT } }],
  ])('does not exist for %s', (_, after) => {
    expect(runChange({ a: OLD }, after)).toEqual(failure('there is no baseline'));
  });
});
