// Finds the baseline's version of a configuration file. See base-config.sh for the usage, and docs/reference/gate.md#github-and-gitlab for the rules.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

const FULL_SHA = /^([\da-f]{40}|[\da-f]{64})$/i;
/** Git's default of 50% misses a short file that was both renamed and edited. */
const MIN_RENAME_SIMILARITY = '30%';
/** GitHub events that are about a proposed change, so a checkout without one is a mistake in the workflow. */
const CHANGE_EVENTS = /^(pull_request|merge_group|issue_comment|workflow_run)/;

const { env } = process;
const [file = '', baseInput = '', noteFile] = process.argv.slice(2);

function fail(message) {
  console.error(`etcdmark: ${message}`);
  process.exit(2);
}

/** Leaves symlinks unresolved, because they may point elsewhere in the base commit. */
function findCheckout(path) {
  const parent = dirname(path);
  if (parent === path) fail(`${file} is not in a Git checkout: install git before you check out the repository`);
  return existsSync(join(parent, '.git')) ? parent : findCheckout(parent);
}

function runGit(args, input) {
  // In a container job, the working directory often belongs to the runner's user. No other directory is marked as safe.
  const { error, status, stdout, stderr } = spawnSync('git', ['-c', `safe.directory=${process.cwd()}`, ...args], {
    cwd: checkout,
    env: { ...env, LC_ALL: 'C', GIT_TERMINAL_PROMPT: '0' },
    input,
    maxBuffer: Infinity,
  });
  if (error) fail(`cannot run git: ${error.message}`);
  return { ok: status === 0, stdout, text: stdout.toString().trim(), reason: stderr.toString().trim() };
}

function git(args, input) {
  const result = runGit(args, input);
  if (/safe\.directory/.test(result.reason)) {
    fail(`the checkout belongs to another user: run git config --global --add safe.directory '${checkout}' first`);
  }
  if (!result.ok) fail(`git ${args[0]} failed:\n${result.reason}`);
  return result;
}

const findCommit = (name) => runGit(['rev-parse', '-q', '--verify', `${name}^{commit}`]).text;
const isShallow = () => git(['rev-parse', '--is-shallow-repository']).text === 'true';
/** Reads the commit object, because HEAD^ does not resolve in a shallow clone. */
const firstParent = () => /^tree \w+\nparent (\w+)/.exec(git(['cat-file', 'commit', 'HEAD']).text)?.[1];
const fetchRef = (ref, options) =>
  runGit(['fetch', '-q', '--no-tags', '--no-recurse-submodules', ...options, '--', 'origin', ref]);

function failFetch(ref, reason) {
  let advice = "keep the checkout's credentials, or fetch the whole history";
  if (/couldn't find remote ref|not our ref|invalid refspec/i.test(reason)) {
    advice = 'set base to an existing branch, tag or full commit SHA';
  } else if (/\.git\/.*(Permission denied|Read-only)|insufficient permission/.test(reason)) {
    advice = 'run the job as a user who can write to the checkout';
  }
  fail(`cannot fetch ${ref} from origin: ${advice}\n${reason}`);
}

function readGitHubJob() {
  const name = env.GITHUB_EVENT_NAME;
  const event = env.GITHUB_EVENT_PATH ? JSON.parse(readFileSync(env.GITHUB_EVENT_PATH, 'utf8')) : {};
  const isDefaultCheckout = head === env.GITHUB_SHA;
  if (name === 'pull_request_target' && isDefaultCheckout) {
    fail('this job has checked out the base branch: run it on the pull_request event');
  }
  // The first parent of GitHub's test merge is the merge base, so no history is needed.
  const isTestMerge = name === 'pull_request' && isDefaultCheckout && head !== event.pull_request?.head?.sha;
  return {
    target:
      (isTestMerge && firstParent()) ||
      event.merge_group?.base_sha ||
      env.GITHUB_BASE_REF ||
      event.pull_request?.base?.ref ||
      event.repository?.default_branch,
    pushedBranch: name === 'push' && /^refs\/heads\/(.+)/.exec(env.GITHUB_REF)?.[1],
    before: event.before,
    needsChange: CHANGE_EVENTS.test(name),
  };
}

function readGitLabJob() {
  return {
    // The target's SHA is empty unless the pipeline runs on a merged result, as in a merge train.
    target:
      env.CI_MERGE_REQUEST_TARGET_BRANCH_SHA ||
      env.CI_MERGE_REQUEST_DIFF_BASE_SHA ||
      env.CI_EXTERNAL_PULL_REQUEST_TARGET_BRANCH_NAME ||
      env.CI_DEFAULT_BRANCH,
    pushedBranch: env.CI_PIPELINE_SOURCE === 'push' && env.CI_COMMIT_BRANCH,
    before: env.CI_COMMIT_BEFORE_SHA,
  };
}

/** Local branches can be out of date, so only a SHA needs no fetch. */
function fetchTip(ref) {
  if (FULL_SHA.test(ref) && findCommit(ref)) return { tip: findCommit(ref) };
  const { ok, reason } = fetchRef(ref, isShallow() ? ['--depth=1'] : []);
  if (ok) {
    const fetched = readFileSync(resolve(checkout, git(['rev-parse', '--git-path', 'FETCH_HEAD']).text), 'utf8');
    return { tip: findCommit('FETCH_HEAD'), isBranch: fetched.includes("\tbranch '") };
  }
  const branch = findCommit(`refs/remotes/origin/${ref}`);
  const tip = branch || findCommit(`refs/tags/${ref}`);
  if (!tip || isShallow()) failFetch(ref, reason);
  console.error(`etcdmark: cannot fetch ${ref} from origin, so the checkout's copy is used`);
  return { tip, isBranch: branch !== '' };
}

/** Returns the baseline's commit, and a label that says how it was chosen. */
function findBase({ target, pushedBranch, before = '' }) {
  if (!baseInput && git(['rev-parse', '--show-superproject-working-tree']).text) {
    fail(`${file} is in a submodule: set base to the submodule's commit to compare with`);
  }
  const ref = baseInput.replace(/^((refs\/remotes\/)?origin|refs\/heads)\//, '') || target;
  if (!ref) fail('this job has no pull request: set base to the branch or commit to compare with');
  if (ref === pushedBranch) {
    // Both platforms report zeros for a branch's first push.
    const previous = /[^0]/.test(before) ? before : (firstParent() ?? head);
    return { commit: fetchTip(previous).tip, label: `the previous commit on ${ref}` };
  }
  const { tip, isBranch } = fetchTip(ref);
  if (!isBranch || tip === head) return { commit: tip, label: FULL_SHA.test(ref) ? 'the base commit' : ref };
  // With part of the history, git can return an older common ancestor than the merge base.
  if (isShallow()) {
    const { ok, reason } = fetchRef(ref, ['--unshallow']);
    if (!ok) failFetch(ref, reason);
  }
  const commit = runGit(['merge-base', head, tip]).text;
  if (commit) return { commit, label: `the merge base with ${ref}` };
  if (isShallow()) fail(`cannot find the merge base with ${ref}: fetch the whole history`);
  return { commit: tip, label: `the tip of the unrelated branch ${ref}` };
}

/** Follows symlinks within the commit's own tree. Returns undefined if the path does not lead to a file there. */
function readVersion(commit, path) {
  const { text } = git(['cat-file', '--batch-check', '--follow-symlinks'], `${commit}:${path}\n`);
  const blob = /^(\w+) blob /.exec(text)?.[1];
  return blob && { path, content: git(['cat-file', 'blob', blob]).stdout };
}

/** Returns the file's path and content in a commit, or undefined if the file is new. */
function findVersion(commit) {
  const realPath = relative(realpathSync(checkout), realpathSync(file));
  if (realPath.startsWith('../')) fail(`${file} links to a file outside the repository, so there is no baseline`);
  const version = readVersion(commit, relative(checkout, file)) ?? readVersion(commit, realPath);
  if (version) return version;
  const options = ['--cached', '--name-status', '-z', '--diff-filter=ART', '-l0', `-M${MIN_RENAME_SIMILARITY}`];
  const { text } = git(['diff-index', ...options, commit]);
  for (const [, oldPath, path] of text.matchAll(/(?:[AT]|R\d+\0([^\0]+))\0([^\0]+)\0/g)) {
    if (path === realPath) return oldPath && readVersion(commit, oldPath);
  }
  // A generated file would otherwise pass as new in every run.
  fail(
    `${file} is not tracked in this repository, so there is no baseline: generate both versions, and use config= in baseline and candidate`,
  );
}

function report(content, note) {
  console.error(`etcdmark: ${note.replaceAll('`', '')}`);
  if (noteFile) writeFileSync(noteFile, `> ${note}\n\n`);
  process.stdout.write(content);
}

if (!existsSync(file) || !statSync(file).isFile()) {
  fail(`${file} was not found: check out the repository first, and give the path from its root`);
}
const checkout = findCheckout(resolve(file));
const head = git(['rev-parse', 'HEAD']).text;
const job = env.GITHUB_EVENT_NAME ? readGitHubJob() : readGitLabJob();
const { commit, label } = findBase(job);
const shortSha = commit.slice(0, 8);
const baseline = findVersion(commit);
const candidate = readFileSync(file);

if (!baseline) {
  report(
    candidate,
    `\`${file}\` is new since ${shortSha} (${label}). The file is only checked for whether etcd starts with it.`,
  );
} else if (commit !== head || !baseline.content.equals(candidate)) {
  report(baseline.content, `The baseline is \`${baseline.path}\` at ${shortSha} (${label}).`);
} else if (job.needsChange) {
  fail(
    `this job has checked out the base branch, so ${shortSha} would be compared with itself: check out the pull request, or set base to an earlier commit`,
  );
} else {
  report(
    candidate,
    `Commit ${shortSha} is its own base, so \`${file}\` is compared with itself and only checked for whether etcd starts with it. To test a change, set \`base\` to an earlier commit.`,
  );
}
