<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="etcdmark gates" tests="1" failures="1" skipped="0" errors="0" time="0.000">
    <testcase classname="etcdmark.gates" name="verdict" time="0">
      <failure message="Candidates name=&#60;b&#62;1 and name=&#60;b&#62;2 failed. Candidate name=&#60;b&#62;0 passed.">Candidates name=&#60;b&#62;1 and name=&#60;b&#62;2 failed. Candidate name=&#60;b&#62;0 passed.</failure>
    </testcase>
  </testsuite>
  <testsuite name="etcdmark gate: ./old --name=&#60;b&#62;0" tests="2" failures="0" skipped="0" errors="0" time="240.000">
    <testcase classname="etcdmark.gate.1" name="cpuMsPerWrite" time="0"/>
    <testcase classname="etcdmark.gate.1" name="writeP50Ms" time="0"/>
  </testsuite>
  <testsuite name="etcdmark gate: ./old --name=&#60;b&#62;1" tests="2" failures="1" skipped="0" errors="0" time="240.000">
    <testcase classname="etcdmark.gate.2" name="cpuMsPerWrite" time="0">
      <failure message="CPU time per write regressed by more than 2%: +50% (confidence interval +50% to +50%).">CPU time per write regressed by more than 2%: +50% (confidence interval +50% to +50%).</failure>
    </testcase>
    <testcase classname="etcdmark.gate.2" name="writeP50Ms" time="0"/>
  </testsuite>
  <testsuite name="etcdmark gate: ./old --name=&#60;b&#62;2" tests="2" failures="1" skipped="0" errors="0" time="240.000">
    <testcase classname="etcdmark.gate.3" name="cpuMsPerWrite" time="0"/>
    <testcase classname="etcdmark.gate.3" name="writeP50Ms" time="0">
      <failure message="Write latency p50 regressed by more than 5%: +100% (confidence interval +100% to +100%).">Write latency p50 regressed by more than 5%: +100% (confidence interval +100% to +100%).</failure>
    </testcase>
  </testsuite>
</testsuites>
