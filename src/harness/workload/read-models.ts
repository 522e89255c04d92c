/**
 * Models that read objects as kube-apiserver does: get, list, list-keys, cached-list, count and watch.
 *
 * Source of the requests: recorded from kube-apiserver 1.34.4 (test/golden/kubernetes/kube-apiserver.json); before that,
 * etcd's client/v3/kubernetes and pkg/storage/etcd3 of kubernetes/apiserver.
 */
import * as z from 'zod';
import type { MessageInput } from '../../common/api/index.ts';
import { type ByteString, prefixEnd } from '../../common/base/bytes.ts';
import type { ObjectSpace } from './keyspace.ts';
import {
  type Call,
  NO_OBJECT,
  RANDOM_OBJECT,
  type Script,
  objectModel,
  once,
  scripted,
  send,
  type Model,
} from './model.ts';
import { CountSchema, SwitchSchema } from './quantities.ts';

export const CONSISTENCY = {
  /**
   * The member responds from its local data, which can be stale, without contacting the leader. kube-apiserver never
   * does this.
   */
  serializable: SwitchSchema,
};

interface Consistency {
  readonly serializable?: boolean | undefined;
}

/** Applies the consistency option. Serializable reads get their own request class, because they are much faster. */
export function withConsistency(call: Call, { serializable }: Consistency): Call {
  if (!serializable || call.method !== 'range') return call;
  return { ...call, class: `serializable ${call.class}`, request: { ...call.request, serializable } };
}

export const getModel = objectModel({
  name: 'get',
  summary: 'Reads one object by its key.',
  fields: CONSISTENCY,
  picks: () => RANDOM_OBJECT,
  writes: false,
  reads: ({ object }) => [{ object, gets: 1 }],
  getShare: () => 1,
  start: (source, { keyspace }) => {
    const space = keyspace.of(source.object);
    return (operation) => once(withConsistency(getCall(space.classes.get, space.keyOf(operation.object)), source));
  },
});

/** kube-apiserver lists from etcd only what it does not cache (events), to fill its cache, and to check its cache (`exact`). */
export const listModel = objectModel({
  name: 'list',
  summary: 'Lists a resource from etcd in pages of `page` objects; 0 requests everything at once.',
  fields: {
    /** Source: the page size of kubectl and of client-go's pager. */
    page: CountSchema.default(500),
    /** Reads the current revision first and lists at it, as kube-apiserver does to compare its cache with etcd. */
    exact: z.boolean().default(false),
    /** Moves the first list into the measurement period, however short the run is. */
    atLeastOnce: z.boolean().optional(),
    ...CONSISTENCY,
  },
  check: ({ atLeastOnce, arrivals }) =>
    atLeastOnce && arrivals.kind !== 'constant' ? 'atLeastOnce requires constant arrivals' : undefined,
  picks: () => NO_OBJECT,
  writes: false,
  reads: ({ object, page, exact }) => [
    { object, emptyReads: Number(exact), scan: { isList: true, pageKeys: page === 0 ? undefined : page } },
  ],
  start: (source, { keyspace }) => {
    const space = keyspace.of(source.object);
    return () => listPages(space, source.page, source.exact, source);
  },
});

export const listKeysModel = objectModel({
  name: 'list-keys',
  summary: 'Lists all keys of a resource without their values.',
  fields: CONSISTENCY,
  picks: () => NO_OBJECT,
  writes: false,
  // etcd 3.6 loads the values too, and drops them from the response.
  reads: ({ object }) => [{ object, scan: { isList: true } }],
  start: (source, { keyspace }) => wholeResource(keyspace.of(source.object), 'list-keys', { keysOnly: true }, source),
});

export const cachedListModel = objectModel({
  name: 'cached-list',
  summary: 'Reads only the current revision, as kube-apiserver does for a consistent list from its watch cache.',
  fields: {},
  picks: () => NO_OBJECT,
  writes: false,
  reads: ({ object }) => [{ object, emptyReads: 1 }],
  start: (source, { keyspace }) => {
    const space = keyspace.of(source.object);
    return () => once(revisionCall(space));
  },
});

export const countModel = objectModel({
  name: 'count',
  summary: 'Counts the objects of a resource.',
  fields: CONSISTENCY,
  picks: () => NO_OBJECT,
  writes: false,
  reads: ({ object }) => [{ object, scan: { isList: false } }],
  start: (source, { keyspace }) => wholeResource(keyspace.of(source.object), 'count', { countOnly: true }, source),
});

export const watchModel = objectModel({
  name: 'watch',
  summary: 'Opens a watch on a resource and closes it as soon as it is created.',
  fields: {},
  picks: () => NO_OBJECT,
  writes: false,
  // Assumed: opening and closing a watch costs as much as a read.
  reads: ({ object }) => [{ object, emptyReads: 1 }],
  start: (source, { keyspace }) => {
    const { resourcePrefix, kind } = keyspace.of(source.object);
    // Start revision 0 means the current revision.
    const request = { ...watchRequest(resourcePrefix, 0, false), startRevision: 0 };
    const call: Call = { class: `watch ${kind.resource}`, method: 'watch', request };
    return () => once(call);
  },
});

/** A linearizable Range of one key. */
export function getCall(name: string, key: ByteString): Call {
  return { class: name, method: 'range', request: { key, limit: 1 } };
}

/** One page from key `from`, with at most `limit` objects (0: all), at `revision` (0: the current one). */
export function listCall(space: ObjectSpace, from: ByteString, limit: number, revision: number): Call {
  const rangeEnd = prefixEnd(space.resourcePrefix);
  return {
    class: space.classes.list,
    method: 'range',
    request: { key: from, rangeEnd, limit, revision },
    isList: true,
  };
}

/**
 * Reads only the current revision, with a Range on a key that does not exist. kube-apiserver then waits for its cache
 * to reach that revision.
 */
function revisionCall({ classes, resourcePrefix }: ObjectSpace): Call {
  return getCall(classes.revision, resourcePrefix.slice(0, -1));
}

/** The request class of a list's pages, such as `list-page pods` for `list pods`. */
export function pageClass(listClass: string): string {
  return listClass.replace('list', 'list-page');
}

/** Lists page after page, all at the revision of the first page. */
function listPages(space: ObjectSpace, page: number, exact: boolean, consistency: Consistency): Script {
  const pageCall = (from: ByteString, revision: number): Call => {
    const call = withConsistency(listCall(space, from, page, revision), consistency);
    return page === 0 ? call : { ...call, class: pageClass(call.class), pageOf: call.class };
  };
  return scripted(function* () {
    let revision = exact ? (yield send(revisionCall(space))).revision : 0;
    let reply = yield send(pageCall(space.resourcePrefix, revision));
    revision ||= reply.revision;
    while (reply.more) reply = yield send(pageCall(`${reply.lastKey}\0`, revision));
  });
}

/**
 * A watch that starts after `revision`. A key that ends in a slash is a prefix and covers the whole resource. `cached`: with
 * progress notifications, as the watch cache of kube-apiserver opens it; clients that watch directly do not request them.
 */
export function watchRequest(key: ByteString, revision: number, cached: boolean): MessageInput<'WatchCreateRequest'> {
  return {
    key,
    rangeEnd: key.endsWith('/') ? prefixEnd(key) : '',
    startRevision: revision + 1,
    prevKv: true,
    progressNotify: cached,
  };
}

function wholeResource(
  space: ObjectSpace,
  verb: string,
  only: MessageInput<'RangeRequest'>,
  consistency: Consistency,
): Model {
  const request = { key: space.resourcePrefix, rangeEnd: prefixEnd(space.resourcePrefix), ...only };
  const name = `${verb} ${space.kind.resource}`;
  return () => once(withConsistency({ class: name, method: 'range', request }, consistency));
}
