/** Makes the requests between a target's slices, and decides how long to wait for them. */
import type { Clock } from '../../../common/base/clock.ts';
import { connectControl, type ControlClient } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { METRICS_TIMEOUT_MS } from '../cluster/metrics/source.ts';
import { type MemberCounters, type Moment, readMemberCounters } from './slice-counters.ts';

/** Assumed: longer than a busy CI host stalls. */
const STARTED_MEMBER_TIMEOUT_MS = 30_000;

export interface ResponseListener {
  readonly clock: Clock;
  /** Called with the latency of each metrics scrape and short request to a member that etcdmark started. */
  readonly onResponse: (tookMs: number) => void;
}

export interface SliceConnection {
  readonly control: ControlClient;
  readonly readCounters: (moment: Moment) => Promise<MemberCounters[]>;
}

/**
 * An external cluster keeps the user's timeouts. A started member gets a long timeout, so that a busy host does not end the
 * measurement. Its latencies are reported, so that the long timeout does not hide a stall.
 */
export function connectTo(target: Target, { clock, onResponse }: ResponseListener): SliceConnection {
  if (target.kind === 'endpoints') {
    return {
      control: connectControl(target.connection),
      readCounters: (moment) => readMemberCounters(target, moment, METRICS_TIMEOUT_MS),
    };
  }
  const timed =
    <Args extends unknown[], Response>(send: (...args: Args) => Promise<Response>) =>
    async (...args: Args): Promise<Response> => {
      const startMs = clock.nowMs();
      const response = await send(...args);
      onResponse(clock.nowMs() - startMs);
      return response;
    };
  const timeoutMs = STARTED_MEMBER_TIMEOUT_MS;
  const control = connectControl({ ...target.connection, timeoutMs, dialTimeoutMs: timeoutMs });
  return {
    control: { ...control, range: timed(control.range), put: timed(control.put), status: timed(control.status) },
    readCounters: timed((moment) => readMemberCounters(target, moment, timeoutMs)),
  };
}
