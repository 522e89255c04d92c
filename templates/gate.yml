# A GitLab CI/CD component: fails if a candidate etcd regresses against a baseline. Both are benchmarked on the same runner.
#
# Three parallel jobs measure every default metric in less than half the time:
#
#   .gate: &gate
#     etcdmark: https://gitlab.example.com/GROUP/etcdmark.git
#     ref: FULL_COMMIT_SHA
#     config: cluster/etcd.yaml
#     rules: upgrade
#     time-budget: 3m
#   include:
#     - component: $CI_SERVER_FQDN/GROUP/etcdmark/gate@FULL_COMMIT_SHA
#       inputs:
#         <<: *gate
#         job-name: etcdmark-gate-1
#         profiles: gate/reads, gate/watches, gate/compaction, gate/production
#     - component: $CI_SERVER_FQDN/GROUP/etcdmark/gate@FULL_COMMIT_SHA
#       inputs:
#         <<: *gate
#         job-name: etcdmark-gate-2
#         profiles: gate/one-writer, gate/many-writers, gate/many-readers, gate/lagging-watches, gate/replication
#     - component: $CI_SERVER_FQDN/GROUP/etcdmark/gate@FULL_COMMIT_SHA
#       inputs:
#         <<: *gate
#         job-name: etcdmark-gate-3
#         profiles: gate/cluster
spec:
  inputs:
    etcdmark:
      description: URL of the etcdmark Git repository
    ref:
      description: Branch, tag or full commit SHA of etcdmark to run. Use the same one as in the include. Defaults to the default branch
      default: ''
    job-name:
      description: Name of the job. Each include of this component needs a different one
      default: etcdmark-gate
    config:
      description: Path of an etcd configuration or pod manifest. Compares the merge request's version with the merge base's
      default: ''
    base:
      description: Branch, tag or full commit SHA with the baseline's version of config. For a branch, the merge base is used. Defaults to the base of the merge request
      default: ''
    baseline:
      description: "Known-good etcd: a binary, a version such as 3.6.18, 'bundled' or host:port, followed by any etcd flags. With config, defaults to the file's image tag"
      default: ''
    candidate:
      description: The etcd under test, in the same format as the baseline. With config, defaults to the baseline input
      default: ''
    profiles:
      description: Workload profiles (names or files) to run instead of the default scenarios, separated by commas or newlines
      default: ''
    time-budget:
      description: Maximum measurement time. The gate stops early once it has a verdict. Defaults to 8m, or less if profiles is set
      default: ''
    rules:
      description: YAML file with per-metric thresholds and actions, or 'upgrade' to compare etcd releases
      default: ''
    accepted:
      description: YAML file with accepted regressions and their expiry dates
      default: ''
    releases:
      description: Base URL for etcd release downloads, such as a mirror
      default: ''
    live-etcd-at-risk:
      description: Allow load on a disk that a running etcd uses, for example kind or k3s on the runner
      type: boolean
      default: false
    fail-on-inconclusive:
      description: Fail the job if the gate is inconclusive. By default, that is only a warning
      type: boolean
      default: false
    stage:
      default: test
---
# The project's workflow:rules select the pipelines. A rule here could create a merge request pipeline with only this job,
# which would let a change merge although the project's other jobs failed.
'$[[ inputs.job-name ]]':
  stage: $[[ inputs.stage ]]
  image: node:26
  # A project's variables override those of a job, so these have a prefix.
  variables:
    GATE_REPOSITORY: $[[ inputs.etcdmark ]]
    GATE_REF: $[[ inputs.ref ]]
    GATE_CONFIG: $[[ inputs.config ]]
    GATE_BASE: $[[ inputs.base ]]
    GATE_BASELINE: $[[ inputs.baseline ]]
    GATE_CANDIDATE: $[[ inputs.candidate ]]
    GATE_TIME_BUDGET: $[[ inputs.time-budget ]]
    GATE_PROFILES: $[[ inputs.profiles ]]
    GATE_RULES: $[[ inputs.rules ]]
    GATE_ACCEPTED: $[[ inputs.accepted ]]
    GATE_RELEASES: $[[ inputs.releases ]]
    GATE_LIVE_ETCD_AT_RISK: '$[[ inputs.live-etcd-at-risk ]]'
    GATE_FAIL_ON_INCONCLUSIVE: '$[[ inputs.fail-on-inconclusive ]]'
  before_script:
    # A shell runner keeps its files from one job to the next.
    - gate_checkout=$(mktemp -d)
    - trap 'rm -rf "$gate_checkout"' EXIT
    - git clone -q --depth 1 "$GATE_REPOSITORY" "$gate_checkout"
    # git clone --branch does not accept a commit SHA.
    - |
      if [ -n "$GATE_REF" ]; then
        git -C "$gate_checkout" fetch -q --depth 1 origin "$GATE_REF"
        git -C "$gate_checkout" checkout -q FETCH_HEAD
      fi
    - npm --prefix "$gate_checkout" run -s setup
    # strace delays etcd's fsyncs. Installing it needs root, which a shell runner may not have.
    - |
      command -v strace >/dev/null || { apt-get -qq update && apt-get -qq install -y --no-install-recommends strace; } ||
        echo 'etcdmark: strace could not be installed, so fsyncs cannot be delayed: install it on the runner' >&2
  script:
    - |
      gate_note="$gate_checkout/note.md"
      if [ -n "$GATE_CONFIG" ]; then
        base_config="$gate_checkout/base-${GATE_CONFIG##*/}"
        sh "$gate_checkout/deploy/base-config.sh" "$GATE_CONFIG" "$GATE_BASE" "$gate_note" > "$base_config" || exit 2
        GATE_CANDIDATE="${GATE_CANDIDATE:-$GATE_BASELINE}"
        GATE_CANDIDATE="${GATE_CANDIDATE:+$GATE_CANDIDATE }config=$GATE_CONFIG"
        # With one path on both sides, the gate never passes without starting etcd.
        if grep -q ' is new since ' "$gate_note"; then base_config="$GATE_CONFIG"; fi
        GATE_BASELINE="${GATE_BASELINE:+$GATE_BASELINE }config=$base_config"
      elif [ -z "$GATE_BASELINE" ] || [ -z "$GATE_CANDIDATE" ]; then
        echo 'etcdmark: set config, or both baseline and candidate' >&2; exit 2
      fi
    - |
      set -- --baseline "$GATE_BASELINE" --candidate "$GATE_CANDIDATE"
      if [ -n "$GATE_TIME_BUDGET" ]; then set -- "$@" --time-budget "$GATE_TIME_BUDGET"; fi
      if [ -n "$GATE_RULES" ]; then set -- "$@" --rules "$GATE_RULES"; fi
      if [ -n "$GATE_ACCEPTED" ]; then set -- "$@" --accepted "$GATE_ACCEPTED"; fi
      if [ -n "$GATE_RELEASES" ]; then set -- "$@" --releases "$GATE_RELEASES"; fi
      if [ "$GATE_LIVE_ETCD_AT_RISK" = true ]; then set -- "$@" --live-etcd-at-risk; fi
      while read -r profile; do
        if [ -n "$profile" ]; then set -- "$@" --profile "$profile"; fi
      done <<END
      $(printf '%s' "$GATE_PROFILES" | tr , '\n')
      END
    - |
      code=0
      node "$gate_checkout/dist/main.js" gate "$@" --junit gate.xml --markdown gate.md --report gate.html --force || code=$?
      if [ -f "$gate_note" ] && [ -f gate.md ]; then cat gate.md >> "$gate_note"; mv "$gate_note" gate.md; fi
      if [ "$code" = 3 ] && [ "$GATE_FAIL_ON_INCONCLUSIVE" = true ]; then code=1; fi
      if [ "$code" != 0 ]; then exit "$code"; fi
  # Exit code 3 means inconclusive, which GitLab then shows as a warning.
  allow_failure:
    exit_codes: 3
  artifacts:
    when: always
    paths: [gate.md, gate.html, 'reports/runs/*.pprof']
    reports:
      junit: gate.xml
