/** Where etcd publishes its releases. */

/** Release assets are under URL/v3.6.16/. */
export const RELEASES_URL = 'https://github.com/etcd-io/etcd/releases/download';
