/** Finds the real etcds that `npm run peers` builds. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, URL } from 'node:url';

/** Contains a folder for each version, with etcd, etcdctl and etcdutl. Git ignores it. */
export const PEERS_FOLDER = fileURLToPath(new URL('../../dist/peers/', import.meta.url));

/** The versions that the bundled server is compared with, besides Debian's 3.4. */
export const VERSIONS = ['3.5.35', '3.6.18', '3.7.5'];

/** etcd's own load tool, called benchmark in its repository. `npm run peers -- load-tool` builds it. */
export const LOAD_TOOL = join(PEERS_FOLDER, 'load-tool', 'benchmark');

const VERSION = /^\d+\.\d+\.\d+$/;

export function isVersion(text) {
  return VERSION.test(text);
}

/** The path of a version that has been built. Returns a path or name unchanged. */
export function etcdOf(given) {
  if (!isVersion(given)) return given;
  const path = join(PEERS_FOLDER, given, 'etcd');
  if (!existsSync(path)) throw new Error(`etcd ${given} is missing: build it with npm run peers -- ${given}`);
  return path;
}
