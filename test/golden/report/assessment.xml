<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="etcdmark disk" tests="1" failures="0" skipped="0" errors="0" time="60.000">
    <testcase classname="etcdmark.disk" name="disk.walFsyncMs.p99" time="0"/>
  </testsuite>
  <testsuite name="etcdmark kubectl-apply-storm" tests="6" failures="0" skipped="0" errors="0" time="12.000" timestamp="2026-03-14T09:26:53">
    <testcase classname="etcdmark.kubectl-apply-storm" name="total.completedShare" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="total.errorShare" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.walFsyncMs.max" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.walFsyncMs.p99" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.backendCommitMs.p99" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.writeWaitMs.p99" time="0"/>
  </testsuite>
  <testsuite name="etcdmark ci-200-jobs" tests="7" failures="3" skipped="1" errors="0" time="12.000" timestamp="2026-03-14T09:26:53">
    <testcase classname="etcdmark.ci-200-jobs" name="server.walFsyncMs.p99" time="0">
      <failure message="WAL fsync p99: 118 ms (must be below 10 ms). Use a faster disk.">WAL fsync p99: 118 ms (must be below 10 ms). Use a faster disk.</failure>
    </testcase>
    <testcase classname="etcdmark.ci-200-jobs" name="server.backendCommitMs.p99" time="0">
      <failure message="Backend commit p99: 228 ms (must be below 100 ms). For faster commits, increase the volume’s IOPS and throughput.">Backend commit p99: 228 ms (must be below 100 ms). For faster commits, increase the volume’s IOPS and throughput.</failure>
    </testcase>
    <testcase classname="etcdmark.ci-200-jobs" name="server.leaderChanges" time="0">
      <failure message="The cluster had 1 unplanned leader election.">The cluster had 1 unplanned leader election.</failure>
    </testcase>
    <testcase classname="etcdmark.ci-200-jobs" name="server.writeWaitMs.p99" time="0">
      <skipped message="Disk wait over 150 ms: up to 18% of the time (must be at most 1%). That is inconclusive, because a latency histogram does not show queueing time. For exact fsync latencies, run etcdmark probe on that member’s disk.">Disk wait over 150 ms: up to 18% of the time (must be at most 1%). That is inconclusive, because a latency histogram does not show queueing time. For exact fsync latencies, run etcdmark probe on that member’s disk.</skipped>
    </testcase>
    <testcase classname="etcdmark.ci-200-jobs" name="total.completedShare" time="0"/>
    <testcase classname="etcdmark.ci-200-jobs" name="total.errorShare" time="0"/>
    <testcase classname="etcdmark.ci-200-jobs" name="server.walFsyncMs.max" time="0"/>
  </testsuite>
</testsuites>
