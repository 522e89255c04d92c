/** Reads a cluster's active alarms from Prometheus. */
import { COUNTERS } from '../../cluster/metrics/names.ts';
import { type Prometheus, queryLabels } from '../../cluster/metrics/prometheus.ts';

/** Source: etcd 3.6, whose applier adds one for each activation, and subtracts one when the alarm is disarmed. */
const ALARMS = 'etcd_debugging_server_alarms';
/** Assumed: covers two scrapes at any usual interval. */
const RECENT = '5m';

/** Undefined if the metrics show none. That proves nothing, because older versions lack the gauge, and a restart resets it. */
export async function readMetricAlarms(
  server: Prometheus,
  selector: string,
  atMs: number,
): Promise<string[] | undefined> {
  // An alarm that was raised twice leaves the gauge above zero after it is disarmed, so it counts only if writes have stopped.
  const acceptsWrites = `idelta(${COUNTERS.putBytes}{${selector}}[${RECENT}]) > 0`;
  const active = await queryLabels(
    server,
    `${ALARMS}{${selector}} > 0 unless on() ${acceptsWrites}`,
    Math.floor(atMs / 1000),
  );
  const names = ['NOSPACE', 'CORRUPT'].filter((name) => active.some((labels) => labels['alarm_type'] === name));
  return names.length > 0 ? names : undefined;
}
