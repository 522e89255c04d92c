/** The causes that only a run can find, because it knows its load generator, its injected faults and the latency to explain. */
import { spanEndS } from '../../../results/merged-series.ts';
import type { MeasuredRun, RunEvent } from '../../../results/run/index.ts';
import { sum } from '../../../base/stats/index.ts';
import type { DiagnosisContext, ClusterFinding, Place } from '../context.ts';

/** `ruledOut` has the time that was measured at each place outside etcd. */
export type LoadCause =
  | ClusterFinding<'late-generator', { measured: number | undefined }>
  | ClusterFinding<'planned-fault', { fault: RunEvent }>
  | ClusterFinding<'added-links' | 'distant-generator', { measured: number }>
  | ClusterFinding<'inside-etcd', { measured: number; ruledOut: [Place, number][] }>;

export function lateGenerator({ miss }: DiagnosisContext): LoadCause | undefined {
  if (miss === undefined) return undefined;
  const { ms, doubted, isSlow } = miss;
  // CPU contention on the host also delays the load generator.
  if (doubted !== 'generator' && (ms.generator ?? 0) < (ms.cpu ?? 0)) return undefined;
  return { id: 'late-generator', cause: 'generator', measured: isSlow ? ms.generator : undefined };
}

export function plannedFault({ miss }: DiagnosisContext): LoadCause | undefined {
  const fault = miss?.run.events?.find(
    ({ t, kind, durationMs = 0 }) =>
      (kind === 'fault' ||
        (kind === 'defrag' && miss.explains(durationMs) && blockedRequests(miss.run, t, durationMs))) &&
      miss.samples.some((sample) => Math.abs(sample.t - t) <= 1 + (miss.slowMs + durationMs) / 1_000),
  );
  return fault && { id: 'planned-fault', cause: 'pause', fault };
}

/** Source: assumed; a blocked member delays its first request for nearly the whole defragmentation. */
const MIN_BLOCKED_SHARE = 0.5;

/** Whether a request waited for most of a defragmentation, or failed during it. A non-blocking one serves requests meanwhile. */
function blockedRequests({ series }: MeasuredRun, fromS: number, durationMs: number): boolean {
  // A blocked request completes just after the defragmentation, which may be in the next second.
  const during = series.filter((second) => spanEndS(second) > fromS && second.t <= fromS + durationMs / 1_000 + 1);
  return during.some(({ errors, responseMs }) => errors > 0 || (responseMs.max ?? 0) >= MIN_BLOCKED_SHARE * durationMs);
}

export function addedLinks({ miss }: DiagnosisContext): LoadCause | undefined {
  const links = miss?.run.target.links;
  return links && { id: 'added-links', cause: 'network', measured: links.rttMs };
}

/** Detects a distant load generator: even the fastest request is slow, and so is a call that one member serves alone. */
export function distantGenerator({ miss }: DiagnosisContext): LoadCause | undefined {
  if (miss === undefined || miss.samples.length === 0 || miss.run.generator.each !== undefined) return undefined;
  const measured = Math.min(
    miss.run.total.serviceMs.min ?? 0,
    ...miss.samples.map(({ metrics }) => metrics['pingMs'] ?? 0),
  );
  return miss.explains(measured) ? { id: 'distant-generator', cause: 'network', measured } : undefined;
}

const OUTSIDE_ETCD: readonly Place[] = ['wal', 'network', 'cpu', 'generator'];

/** Blames etcd itself if every place outside etcd was measured, and together they leave most of the latency unexplained. */
export function insideEtcd({ miss }: DiagnosisContext): LoadCause | undefined {
  const places = OUTSIDE_ETCD.filter((place) => place !== 'network' || miss?.run.target.members !== 1);
  const ruledOut = places.map((place): [Place, number] => [place, miss?.ms[place] ?? Infinity]);
  const measured = (miss?.slowMs ?? 0) - sum(ruledOut, ([, ms]) => ms);
  return miss?.explains(measured) ? { id: 'inside-etcd', cause: 'etcd', measured, ruledOut } : undefined;
}
