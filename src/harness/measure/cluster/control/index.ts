/**
 * A typed client for every etcd RPC, built on @grpc/grpc-js with our codecs. Used for status, membership, alarms,
 * compaction, snapshots and everything else that is not part of a workload.
 *
 *     const etcd = connectControl({ endpoints: ['127.0.0.1:2379'], signal });
 *     const { kvs } = await etcd.range({ key: 'a', rangeEnd: 'b' });
 *     etcd.close();
 */
export type { CallOptions } from './caller.ts';
export { connectControl, withControl, type ControlClient } from './connect.ts';
export {
  certificateProblem,
  EndpointError,
  ignoreCompacted,
  isConnectionDropped,
  isTransient,
} from './endpoint-errors.ts';
export {
  controlOptions,
  endpointsOf,
  parseEndpoint,
  settingsFromEnvironment,
  type ConnectionSettings,
  type ControlOptions,
  type Endpoint,
  type TlsOptions,
} from './settings.ts';
