name: etcdmark gate
description: Fails if a candidate etcd regresses against a baseline. Both are benchmarked on the same runner

inputs:
  config:
    description: Path of an etcd configuration or pod manifest. Compares the pull request's version with the merge base's
    default: ''
  base:
    description: Branch, tag or full commit SHA with the baseline's version of config. For a branch, the merge base is used. Defaults to the base of the pull request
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
    description: "Set to 'true' to allow load on a disk that a running etcd uses, for example kind or k3s on the runner"
    default: 'false'
  fail-on-inconclusive:
    description: "Set to 'true' to fail the job if the gate is inconclusive. By default, that is only a warning"
    default: 'false'
  report:
    description: Path of an HTML report to write
    default: ''
  history:
    description: Path of a history file. The result is appended as one line of JSON
    default: ''
  comment:
    description: "When to post the summary as a pull request comment: 'never', 'on-regression' or 'always'. Later runs update the comment"
    default: never
  comment-id:
    description: Identifies this gate's comment within the workflow. By default, each job, matrix entry and step has its own comment
    default: ''
  pull-request:
    description: Number of the pull request to comment on. Needed for events such as issue_comment and workflow_run
    default: ${{ github.event.pull_request.number }}
  token:
    description: "Token for the comment. Needs the permission 'pull-requests: write'"
    default: ${{ github.token }}

outputs:
  verdict:
    description: The gate's verdict (pass, fail or inconclusive)
    value: ${{ steps.gate.outputs.verdict }}

runs:
  using: composite
  steps:
    # This also puts Node.js 26 on the PATH of the caller's later steps.
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
      with:
        node-version: ^26.10
        # The cache would be keyed on the caller's lockfile, not on etcdmark's.
        package-manager-cache: false
    - name: Build etcdmark
      shell: bash
      run: |
        if [[ "$(node --version 2>&1)" == *libatomic* ]]; then
          echo '::error title=etcdmark gate::Node.js 26 needs libatomic, which this runner lacks. Install it before this step: apt-get install libatomic1 on Debian and Ubuntu, or dnf install libatomic on RHEL'
          exit 1
        fi
        npm --prefix "$ETCDMARK" run -s setup
      env:
        ETCDMARK: ${{ github.action_path }}
    - name: Install strace, which delays etcd's fsyncs
      shell: bash
      run: |
        if [ "$RUNNER_OS" != Linux ] || command -v strace >/dev/null; then exit 0; fi
        apt=(apt-get -qq)
        if [ "$(id -u)" != 0 ]; then apt=(sudo -n "${apt[@]}"); fi
        { "${apt[@]}" update && "${apt[@]}" install -y --no-install-recommends strace; } ||
          echo '::warning title=etcdmark gate::strace could not be installed, so fsyncs cannot be delayed. Install it on the runner'
      env:
        DEBIAN_FRONTEND: noninteractive
    - name: Compare the candidate with the baseline
      id: gate
      shell: bash
      run: |
        case "$FAIL_ON_INCONCLUSIVE" in
          true | false | '') ;;
          *) echo '::error title=etcdmark gate::fail-on-inconclusive must be true or false'; exit 2 ;;
        esac
        case "$COMMENT" in
          never | on-regression | always | '') ;;
          *) echo '::error title=etcdmark gate::comment must be never, on-regression or always'; exit 2 ;;
        esac
        summary="$(mktemp -d)/gate.md"
        echo "summary=$summary" >> "$GITHUB_OUTPUT"
        note="${summary%/*}/note.md"
        if [ -n "$CONFIG" ]; then
          base_config="${summary%/*}/base-${CONFIG##*/}"
          trap 'rm -f "$base_config"' EXIT
          sh "$ETCDMARK/deploy/base-config.sh" "$CONFIG" "$BASE" "$note" > "$base_config"
          CANDIDATE="${CANDIDATE:-$BASELINE}"
          CANDIDATE="${CANDIDATE:+$CANDIDATE }config=$CONFIG"
          # With one path on both sides, the gate never passes without starting etcd.
          if grep -q ' is new since ' "$note"; then old_config="$CONFIG"; else old_config="$base_config"; fi
          BASELINE="${BASELINE:+$BASELINE }config=$old_config"
        elif [ -z "$BASELINE" ] || [ -z "$CANDIDATE" ]; then
          echo '::error title=etcdmark gate::Set config, or both baseline and candidate'; exit 2
        fi
        options=(--baseline "$BASELINE" --candidate "$CANDIDATE" --markdown "$summary")
        if [ -n "$TIME_BUDGET" ]; then options+=(--time-budget "$TIME_BUDGET"); fi
        if [ -n "$RULES" ]; then options+=(--rules "$RULES"); fi
        if [ -n "$ACCEPTED" ]; then options+=(--accepted "$ACCEPTED"); fi
        if [ -n "$RELEASES" ]; then options+=(--releases "$RELEASES"); fi
        if [ "$LIVE_ETCD_AT_RISK" = true ]; then options+=(--live-etcd-at-risk); fi
        if [ -n "$REPORT" ]; then options+=(--report "$REPORT" --force); fi
        if [ -n "$HISTORY" ]; then options+=(--history "$HISTORY"); fi
        while read -r profile; do
          if [ -n "$profile" ]; then options+=(--profile "$profile"); fi
        done <<< "${PROFILES//,/$'\n'}"
        code=0
        node "$ETCDMARK/dist/main.js" gate "${options[@]}" || code=$?
        if [ -f "$note" ] && [ -f "$summary" ]; then cat "$summary" >> "$note"; mv "$note" "$summary"; fi
        if [ -f "$summary" ]; then cat "$summary" >> "$GITHUB_STEP_SUMMARY"; fi
        case "$code" in
          0) echo 'verdict=pass' >> "$GITHUB_OUTPUT" ;;
          3)
            echo 'verdict=inconclusive' >> "$GITHUB_OUTPUT"
            if [ "$FAIL_ON_INCONCLUSIVE" = true ]; then level=error; else level=warning code=0; fi
            echo "::$level title=etcdmark gate::Inconclusive: a regression could not be ruled out. See the job summary for next steps."
            ;;
          99)
            echo 'verdict=fail' >> "$GITHUB_OUTPUT"
            echo '::error title=etcdmark gate::The candidate regressed, did not start, or has a setting that can stop all writes. See the job summary for details.'
            ;;
        esac
        exit "$code"
      env:
        ETCDMARK: ${{ github.action_path }}
        CONFIG: ${{ inputs.config }}
        BASE: ${{ inputs.base }}
        BASELINE: ${{ inputs.baseline }}
        CANDIDATE: ${{ inputs.candidate }}
        TIME_BUDGET: ${{ inputs.time-budget }}
        PROFILES: ${{ inputs.profiles }}
        RELEASES: ${{ inputs.releases }}
        LIVE_ETCD_AT_RISK: ${{ inputs.live-etcd-at-risk }}
        FAIL_ON_INCONCLUSIVE: ${{ inputs.fail-on-inconclusive }}
        REPORT: ${{ inputs.report }}
        HISTORY: ${{ inputs.history }}
        RULES: ${{ inputs.rules }}
        ACCEPTED: ${{ inputs.accepted }}
        COMMENT: ${{ inputs.comment }}
    # A separate step keeps the token out of the candidate's environment.
    - name: Comment on the pull request
      if: ${{ !cancelled() && steps.gate.outputs.summary != '' && (inputs.comment == 'on-regression' || inputs.comment == 'always') }}
      shell: bash
      run: node "$ETCDMARK/deploy/pr-comment.mjs"
      env:
        ETCDMARK: ${{ github.action_path }}
        COMMENT: ${{ inputs.comment }}
        COMMENT_ID: ${{ inputs.comment-id }}
        COMMENT_TOKEN: ${{ inputs.token }}
        SUMMARY: ${{ steps.gate.outputs.summary }}
        VERDICT: ${{ steps.gate.outputs.verdict }}
        PULL_REQUEST: ${{ inputs.pull-request }}
        HEAD_SHA: ${{ github.event.pull_request.head.sha }}
        MATRIX_INDEX: ${{ strategy.job-index }}
