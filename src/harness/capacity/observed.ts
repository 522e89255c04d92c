/** A cluster as it was observed: in the metrics of kube-apiserver, in etcd, or in a backup. */
import { sum } from '../results/stats/index.ts';
import { assumed, type Figure, type Input, measured, type Origin } from './estimate.ts';
import {
  EVENT_TTL_S,
  none,
  RENEW_LEASE_S,
  usualObjects,
  type Cluster,
  type ObjectKind,
  type Quantity,
} from './cluster.ts';

export interface ObservedKind {
  /** The resource, as kubectl names it. */
  readonly name: string;
  readonly count: number;
  /** Undefined if it was not observed. */
  readonly valueBytes?: number | undefined;
  /** The mean of the values that were written. */
  readonly writeBytes?: number | undefined;
  readonly sizeSigma?: number;
  /** In place of that of all kinds. */
  readonly sizeSpread?: number | undefined;
  /** The lengths of some values. */
  readonly lengths?: readonly number[];
  /** Undefined if they were not observed. */
  readonly updatesPerS: number | undefined;
  readonly createsPerS: number | undefined;
  readonly keptShare?: number | undefined;
}

export interface Observed extends Pick<
  Cluster,
  'present' | 'burstFactor' | 'warnings' | 'inputs' | 'contents' | 'jobs' | 'leftOut'
> {
  /** By default `measured`. */
  readonly origin?: Origin;
  readonly kinds: readonly ObservedKind[];
  /** Where the figures come from, for readers. */
  readonly source: string;
  /** How much the true sizes and rates may differ from the observed ones: 1.2 is a fifth. */
  readonly sizeSpread: number;
  readonly rateSpread: number;
  /** Doubts about the rates, which a history in Prometheus removes. */
  readonly rateWarnings?: readonly string[];
  /** Only without Kubernetes: how long the history is kept, as seen or as advised. */
  readonly retention?: { readonly everyS: number; readonly isSeen: boolean };
}

/** Values of kinds whose size is not known. Sources: as for `usualObjects`. */
const USUAL_BYTES: Readonly<Record<string, readonly [number, number, number]>> = {
  pods: [5_000, 9_600, 20_000],
  nodes: [8_000, 17_000, 55_000],
  leases: [500, 700, 870],
  events: [500, 700, 1_500],
  secrets: [1_500, 2_900, 8_000],
  configmaps: [1_500, 2_900, 8_000],
  masterleases: [60, 62, 80],
};
const OTHER_BYTES = [800, 1_800, 4_000] as const;

/** Profiles name the Leases of nodes and of leaders after their namespaces. */
const GROWS_WITH_NODES = /^(nodes|leases|kube-node-lease|csinodes|csistoragecapacities|ciliumnodes|machines)\b/;
const FIXED =
  /^(namespaces|kube-system|customresourcedefinitions|apiservices|clusterroles|clusterrolebindings|flowschemas|prioritylevelconfigurations|priorityclasses|storageclasses|masterleases|ranges|apiServerIPInfo|.*webhookconfigurations)\b/;

/** Only these add to the range: varying each of a thousand custom resources would take minutes. */
const MOST_VARIED_KINDS = 12;

export function observedCluster(observed: Observed, settings: Pick<Cluster, 'members' | 'compactEveryS'>): Cluster {
  const {
    kinds,
    source,
    origin = 'measured',
    rateSpread,
    present,
    burstFactor,
    warnings = [],
    rateWarnings = [],
  } = observed;
  const countOf = (name: string): number => sum(kinds, (kind) => (kind.name === name ? kind.count : 0));
  const size = { nodes: countOf('nodes') || countOf('kube-node-lease'), pods: countOf('pods') };
  const usual = usualObjects({ ...size, eventTtlS: EVENT_TTL_S });
  // One figure for all rates: if the cluster is busier than usual, most of its objects are.
  const busy = { ...measured('rate of writes', 1, source, rateSpread), origin };
  const times = (perS: number | undefined, usually: Quantity = none): Quantity =>
    perS === undefined ? usually : (read) => perS * read(busy);
  // kube-apiserver knows the sizes only of what it caches, so never those of events.
  const hasSizes = kinds.every(
    ({ name, count, valueBytes }) => count === 0 || name === 'events' || valueBytes !== undefined,
  );
  const weightOf = (kind: ObservedKind): number =>
    sizeOf(kind, observed).value *
    (kind.count + 2 * settings.compactEveryS * ((kind.updatesPerS ?? 0) + (kind.createsPerS ?? 0)));
  const largest = new Set(kinds.toSorted((a, b) => weightOf(b) - weightOf(a)).slice(0, MOST_VARIED_KINDS));
  const inputs: Input[] = [
    ...(observed.inputs ?? []),
    ...(origin !== 'measured' ? [{ name: 'no objects besides those of this load', origin: 'assumed' } as const] : []),
    { name: 'numbers of objects', origin },
    { name: 'sizes of objects', origin: hasSizes ? origin : 'assumed' },
    {
      name: 'rates of writes',
      origin: kinds.some(({ updatesPerS }) => updatesPerS !== undefined) ? origin : 'assumed',
    },
  ];
  return {
    ...size,
    ...settings,
    present,
    measured: present?.fileBytes ? { fileBytes: present.fileBytes, hasSizes } : undefined,
    burstFactor,
    warnings: [...warnings, ...rateWarnings],
    hasKubernetes: observed.retention === undefined,
    inputs,
    contents: observed.contents,
    jobs: observed.jobs,
    leftOut: observed.leftOut,
    kinds: kinds.map((kind): ObjectKind => {
      const { name, count, sizeSigma, writeBytes, updatesPerS, createsPerS, keptShare } = kind;
      const bytes = sizeOf(kind, observed);
      const isVaried = largest.has(kind);
      const known = usual.find((one) => one.name === name);
      const one: ObjectKind = {
        name,
        growsWith: GROWS_WITH_NODES.test(name) ? 'nodes' : FIXED.test(name) ? 'nothing' : 'pods',
        count: () => count,
        valueBytes: (read) => (isVaried ? read(bytes) : bytes.value),
        sizeSigma,
        keptShare,
        writeFactor: writeBytes && writeBytes / bytes.value,
        updatesPerS: times(updatesPerS, known?.updatesPerS),
        createsPerS: times(createsPerS, known?.createsPerS),
      };
      return name === 'leases' ? { ...one, at: (nodes) => withMoreLeases(one, nodes - size.nodes) } : one;
    }),
  };
}

/** Each node adds its own Lease. Those of leaders, which make most writes of a small cluster, stay as they are. */
function withMoreLeases(leases: ObjectKind, more: number): ObjectKind {
  return {
    ...leases,
    count: (read) => Math.max(0, leases.count(read) + more),
    updatesPerS: (read) => Math.max(0, leases.updatesPerS(read) + more / RENEW_LEASE_S),
  };
}

function sizeOf(
  { name, writeBytes, valueBytes = writeBytes, sizeSpread: own }: ObservedKind,
  { source, sizeSpread, origin = 'measured' }: Observed,
): Figure {
  const what = `size of ${name}`;
  if (valueBytes !== undefined && valueBytes > 0)
    return { ...measured(what, valueBytes, source, own ?? sizeSpread), origin };
  return assumed(what, USUAL_BYTES[name] ?? OTHER_BYTES, 'usual size');
}
