<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="etcdmark kubectl-apply-storm" tests="7" failures="0" skipped="0" errors="0" time="12.000" timestamp="2026-03-14T09:26:53">
    <testcase classname="etcdmark.kubectl-apply-storm" name="disk.walFsyncMs.p99" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="total.completedShare" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="total.errorShare" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.walFsyncMs.max" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.walFsyncMs.p99" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.backendCommitMs.p99" time="0"/>
    <testcase classname="etcdmark.kubectl-apply-storm" name="server.writeWaitMs.p99" time="0"/>
  </testsuite>
</testsuites>
