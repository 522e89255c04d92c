/** Recognizes requests that exceed etcd's size limit. etcd's errors do not name the setting. */

/** The first message is etcd's. gRPC sends the second if a request exceeds the limit by more than 512 KiB. */
const TOO_LARGE = /etcdserver: request is too large|received message larger than max/;

export const TOO_LARGE_TEXT =
  "a key and its value exceed etcd's request size limit: raise --max-request-bytes on every member, or use smaller values";

export function isRequestTooLarge(message: string): boolean {
  return TOO_LARGE.test(message);
}
