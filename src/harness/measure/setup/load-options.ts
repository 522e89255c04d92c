/** The options of all commands that run workloads. */
import { option, toggle } from './options/options.ts';
import { oneOf, positiveNumber, measuredSeconds, seed, text, wholeNumber } from './options/value-kinds.ts';
import { NEIGHBOURS } from '../probe/index.ts';
import { LABEL_OPTION } from './options/label-option.ts';
import { STRICT_OPTION } from './limit-option.ts';
import { LIVE_ETCD_OPTION, PEER_OPTIONS, TARGET_OPTIONS } from './targets/options.ts';
import { METRICS_LISTEN_OPTION } from './options/metrics-listen-option.ts';
import { TIMEOUT_OPTIONS } from './options/timeout-options.ts';

export const NEIGHBOUR_OPTIONS = {
  neighbour: option(
    '--neighbour',
    oneOf(NEIGHBOURS, 'NAME'),
    `Add competing I/O on the members’ disk or disk model: ${NEIGHBOURS.join(', ')}`,
  ),
};

export const GENERATORS_OPTION = option(
  '--generators',
  wholeNumber(1, 256),
  'Number of load generator processes (default: automatic)',
);

export const LOAD_OPTIONS = {
  durationS: option('--duration', measuredSeconds, 'Scale the workload to this duration, such as 30s'),
  rateScale: option('--rate-scale', positiveNumber, 'Multiply all request rates by this factor'),
  seed: option('--seed', seed, 'Random seed, for a reproducible request schedule', '1'),
  client: option(
    '--client',
    oneOf(['lean', 'grpc-js']),
    'gRPC client; use grpc-js to cross-check the built-in one',
    'lean',
  ),
  generators: GENERATORS_OPTION,
  allowKubernetes: toggle('--allow-kubernetes', 'Allow load on a cluster that holds Kubernetes data'),
  allowCompaction: toggle(
    '--allow-compaction',
    'Allow compacting the history of a running cluster, during and after a run',
  ),
  output: option('--output', text('DIRECTORY'), 'Directory to store results in', 'reports/runs'),
  label: LABEL_OPTION,
  metricsListen: METRICS_LISTEN_OPTION,
  strictCommits: STRICT_OPTION,
  ...NEIGHBOUR_OPTIONS,
  liveEtcdAtRisk: LIVE_ETCD_OPTION,
  peer: PEER_OPTIONS.peer,
  ...TIMEOUT_OPTIONS,
  ...TARGET_OPTIONS,
};
