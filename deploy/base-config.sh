#!/bin/sh
# Prints a file as it is on the base branch, for the GitHub action and the GitLab component.
# Usage: base-config.sh FILE [BASE], where BASE is a branch or tag of origin, or a full commit SHA.
set -eu

fail() {
  echo "etcdmark: $1" >&2
  exit 2
}

file=$1
base=${2:-}
[ -f "$file" ] || fail "$file was not found: check out the repository first, and give the path from its root"
path=$(realpath -- "$file")
cd "${path%/*}"

# GitHub checks out a merge commit. Its first parent is the base, even if the branch has moved since.
if [ -z "$base" ] && [ "${GITHUB_EVENT_NAME:-}" = pull_request ] && [ "$(git rev-parse HEAD)" = "${GITHUB_SHA:-}" ]; then
  base=$(git cat-file commit HEAD | sed -n '2s/^parent //p')
fi
# GitLab sets the target's SHA only in merged results pipelines.
base=${base:-${GITHUB_BASE_REF:-${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-${CI_MERGE_REQUEST_DIFF_BASE_SHA:-${CI_DEFAULT_BRANCH:-}}}}}
[ -n "$base" ] || fail 'this job has no pull request: set base to the branch or commit to compare with'

commit=$(git rev-parse -q --verify "$base^{commit}" || true)
# Local branches can be out of date, so only a SHA needs no fetch.
if [ "$commit" != "$base" ]; then
  set -- -q --no-tags
  if [ "$(git rev-parse --is-shallow-repository)" = true ]; then set -- "$@" --depth 1; fi
  git fetch "$@" -- origin "$base" || fail "cannot fetch $base from origin: keep the checkout's credentials, or fetch the whole history"
  commit=$(git rev-parse FETCH_HEAD)
fi
if [ "${GITHUB_EVENT_NAME:-}" = pull_request_target ] && [ "$(git rev-parse HEAD)" = "${GITHUB_SHA:-}" ]; then
  fail 'this job has checked out the base branch: run it on the pull_request event'
fi
git cat-file blob "$commit:./${path##*/}" 2>/dev/null ||
  fail "$file does not exist in $base, so there is no baseline: add or rename the file in a separate change"
