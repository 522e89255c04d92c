/**
 * Models of kube-apiserver's background requests: masterlease renewal, compaction, database size polling and health
 * checks.
 */
import { CompareResult, CompareTarget } from '../../common/api/index.ts';
import { bytesFrom } from '../../common/base/bytes.ts';
import { grantCall } from './lease-model.ts';
import {
  type Call,
  clusterModel,
  ROUND_ROBIN_OBJECT,
  type LeaseSlot,
  type ModelContext,
  objectModel,
  once,
  type Script,
  sequence,
  type TargetObject,
  scripted,
  send,
  onObject,
} from './model.ts';
import { getCall, listCall } from './read-models.ts';
import { updateObject } from './write-models.ts';

export const masterleaseModel = objectModel({
  name: 'masterlease',
  summary: 'Renews a kube-apiserver masterlease and compares the masterleases with the published endpoints.',
  fields: {},
  picks: () => ROUND_ROBIN_OBJECT,
  writes: true,
  changes: ({ object }) => [{ object, updates: 1 }],
  reads: ({ object }) => [{ object, gets: MASTERLEASE_READS }],
  start: (source, context) => onObject(source, context, (subject) => renewMasterlease(context, subject)),
});

/** Source: recorded from kube-apiserver 1.34.4, which renews every ten seconds. */
const MASTERLEASE_TTL_S = 15;
/** The reads in `renewMasterlease`. */
const MASTERLEASE_READS = 4;

/** Sends the requests of a masterlease renewal, in the order recorded from kube-apiserver 1.34.4. */
function renewMasterlease({ keyspace }: ModelContext, subject: TargetObject): Script {
  const { space, key } = subject;
  const slot: LeaseSlot = { id: undefined, failed: false };
  const get = (path: string): Script => once(getCall(space.classes.get, path));
  return sequence(
    [
      () => get(key),
      () => grantInto(slot),
      () => updateObject(subject, 0, slot),
      () => get(`${keyspace.prefix}/services/endpoints/default/kubernetes`),
      () => once(listCall(space, space.resourcePrefix, 0, 0)),
      () => get(`${keyspace.prefix}/endpointslices/default/kubernetes`),
    ].map((start) => ({ afterMs: 0, start })),
  );
}

function grantInto(slot: LeaseSlot): Script {
  return scripted(function* () {
    slot.id = (yield send(grantCall(MASTERLEASE_TTL_S))).leaseId;
  });
}

/**
 * API servers take turns: a Txn on the version of a shared key decides which one compacts. The winner compacts to the
 * previous round's revision, which keeps one interval of history. The key is under the profile's own prefix, so that
 * the workload does not disturb a real cluster's compaction.
 */
export const compactModel = clusterModel({
  name: 'compact',
  summary: 'Compacts the history as kube-apiserver does.',
  compacts: true,
  reads: () => [],
  start: (_source, context) => {
    const key = `${context.keyspace.prefix}/compact_rev_key`;
    let version = 0;
    let lastRevision = 0;
    return () =>
      scripted(function* () {
        const { revision, succeeded } = yield send(takeTurnCall(key, version, lastRevision));
        const compactTo = lastRevision;
        lastRevision = revision;
        if (!succeeded) return;
        version++;
        if (compactTo === 0 || !context.mayCompact) return;
        yield send({ class: 'compact', method: 'compact', request: { revision: compactTo } });
      });
  },
});

function takeTurnCall(key: string, version: number, revision: number): Call {
  return {
    class: 'compact txn',
    method: 'txn',
    request: {
      compare: [{ result: CompareResult.EQUAL, target: CompareTarget.VERSION, key, version }],
      success: [{ requestPut: { key, value: bytesFrom(String(revision)) } }],
      failure: [{ requestRange: { key } }],
    },
  };
}

export const statusModel = clusterModel({
  name: 'status',
  summary: 'Reads member status, as kube-apiserver does to report the database size.',
  reads: () => [{ object: undefined, emptyReads: 1 }],
  start: () => () => once({ class: 'status', method: 'status', request: {} }),
});

export const healthModel = clusterModel({
  name: 'health',
  summary: 'Reads one key, as the kube-apiserver health check does.',
  reads: () => [{ object: undefined, emptyReads: 1 }],
  start: (_source, { keyspace }) => {
    const key = `${keyspace.prefix}/health`;
    return () => once({ class: 'health', method: 'range', request: { key } });
  },
});
