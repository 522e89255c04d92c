/**
 * The two main stored documents: a Run is one load test, and a Probe is one disk probe. Reports, gates and
 * recommendations use nothing else, so a stored Run can be rendered again without measuring.
 *
 * `serializeRun` validates and writes, and is deterministic. `parseRun` keeps unknown fields and rejects newer
 * versions. Times are UTC, durations have their unit in their name, and `t` is in seconds from the start.
 */
export { emptyLatency, isMeasured, slowestByP99, type Latency } from './latency.ts';
export { formatCheck, VERDICTS, worstFirst, worstVerdict } from './check.ts';
export type { Check, Decision, Reason, Verdict } from './check.ts';
export { checksOf, diskVerdictOf, PROBE_SCHEMA_VERSION } from './probe.ts';
export type { Band, Environment, Probe, Volume, Warning } from './probe.ts';
export { clusterField, formatCluster, formatClusterAssumptions, type StatedCluster } from './cluster.ts';
export { formatInstant, targetText } from './describe.ts';
export { SEVERITIES, type Evidence, type Finding, type Need, type Recommendation } from './advice.ts';
export type { HostDelays, HostSplit } from './host-delays.ts';
export type { Headroom, JobLoad, Knee, ProbeKnee } from './knee.ts';
export type { Sizing } from './sizing.ts';
export { metricAt } from './metric.ts';
export { firstResponseLimit, parsePercentile, RESPONSE_METRIC } from './percentile.ts';
export { schemaWarning, parseProbe, parseRun, serializeProbe, serializeRun } from './parse.ts';
export {
  volumeFaultCode,
  volumeFaultText,
  type VolumeFault,
  RUN_SCHEMA_VERSION,
  VOLUME_FAILED,
  DIRECTORY_REMOVED,
  VOLUME_FULL,
  listViolations,
} from './run.ts';
export type * from './run.ts';
export type { PlannedNeeds, Resources } from './probe.ts';
