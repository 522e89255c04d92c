/**
 * The write-ahead log of a member, in etcd's own format (see format.ts).
 *
 * Guarantees:
 * - A save is answered when its records are durable. Saves that arrive during a sync share the next one.
 * - A torn tail is cut off at start, and a copy of the segment is kept. Any other damage is refused, and the error
 *   names the segment and the offset.
 * - After a failed write or sync the log stops. It never tries again.
 *
 * Why it writes as it does:
 * - If only one request waits and the disk has been fast, the main thread syncs, which saves two thread switches.
 * - Entries hold the client's bytes unchanged, so nothing is encoded twice.
 * - Extra checksum records, which etcd ignores, mark what has been synced. Only damage after the last mark is a torn tail.
 * - Entries come before the hard state that commits them. Otherwise a torn write could commit old entries.
 * - etcd's checksum covers only the data of a record, so the reader cannot trust the record's type.
 *
 * How to use it: call `createLog` at the first start, and `recoverLog` with the available snapshots at every later
 * start. Then create a host and a `new WriteAheadLog({ host, recovered, onFatal })`. It answers by callbacks, never by
 * promises.
 */
export { createLog } from './recovery.ts';
export { LogDamageError, LogIncompleteError } from './files.ts';
export type { FatalHandler, LogHost, WriteOutcome } from './segment-writer.ts';
export type { LoggedSnapshot, LogMetadata } from './messages.ts';
export { hasLog, readLog, recoverLog, type RecoveredLog } from './recovery.ts';
export type { LogStart } from './replay.ts';
export { workerHost, type WorkerHostOptions } from './worker-host.ts';
export { WriteAheadLog, type LogOptions, type SaveDone, type SaveInfo, type SaveRequest } from './write-ahead-log.ts';
