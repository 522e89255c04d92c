/** Reads a cluster's active alarms from Prometheus. */
import { COUNTERS } from '../../../measure/cluster/metrics/names.ts';
import { type Prometheus, queryLabels } from '../../../measure/cluster/metrics/prometheus.ts';
import type { MemberState } from '../../../results/run/index.ts';

/** Source: etcd 3.6, whose applier adds one for each activation, and subtracts one when the alarm is disarmed. */
const ALARMS = 'etcd_debugging_server_alarms';
/** Assumed: covers two scrapes at any usual interval. */
const RECENT = '5m';

/** Leaves the alarms unknown if the metrics show none, because older versions lack the gauge, and a restart resets it. */
export async function withMetricAlarms(
  members: readonly MemberState[],
  server: Prometheus,
  selector: string,
  atMs: number,
): Promise<readonly MemberState[]> {
  // An alarm that was raised twice leaves the gauge above zero after it is disarmed, so it counts only if writes have stopped.
  const acceptsWrites = `idelta(${COUNTERS.putBytes}{${selector}}[${RECENT}]) > 0`;
  const active = await queryLabels(
    server,
    `${ALARMS}{${selector}} > 0 unless on() ${acceptsWrites}`,
    Math.floor(atMs / 1000),
  );
  if (active.length === 0) return members;
  const ids = members.map(({ id }) => id);
  const alarmsOf = (id: string | undefined): string[] =>
    ['NOSPACE', 'CORRUPT'].filter((name) =>
      active.some(
        ({ alarm_type: type, server_id: raised }) => type === name && (raised === id || !ids.includes(raised)),
      ),
    );
  return members.map((member) => ({ ...member, alarms: alarmsOf(member.id) }));
}
