/** The steps of etcd's slow traces. Source: the calls of traceutil in etcd 3.4 to 3.7. */

/**
 * What a step does. `raft`: waits for a quorum. `apply`: waits until the member has applied earlier writes. `memory`:
 * computes, without an fsync or a peer. `database`: reads or writes the database file.
 */
export type StepWork = 'raft' | 'apply' | 'memory' | 'database';

export const TRACE_STEPS = {
  'process raft request': 'raft',
  'agreement among raft nodes before linearized reading': 'raft',
  'read index received': 'raft',
  'applied index is now lower than readState.Index': 'apply',
  'range keys from in-memory index tree': 'memory',
  'count revisions from in-memory index tree': 'memory',
  'keys only range from in-memory index tree': 'memory',
  "get key's previous created_revision and leaseID": 'memory',
  'get authentication metadata': 'memory',
  'filter and sort the key-value pairs': 'memory',
  'assemble the response': 'memory',
  'marshal mvccpb.KeyValue': 'memory',
  'attach lease to kv pair': 'memory',
  'range keys from bolt db': 'database',
  'store kv pair into bolt db': 'database',
  'get previous kv pair': 'database',
  compare: 'database',
  'check requests': 'database',
  'check and update compact revision': 'database',
  'schedule compaction': 'database',
  'physically apply compaction': 'database',
  'physically toApply compaction': 'database',
} as const satisfies Record<string, StepWork>;

export type TraceStep = keyof typeof TRACE_STEPS;
