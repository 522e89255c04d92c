/** Locates the harness bundles built by `deploy/build/bundle.mjs`, which start twice as fast as unbundled code. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';

/** Returns the bundle for a compiled entry point, or the compiled file if the bundle is stale, as in `npm run dev`. */
export function bundledEntry(compiled: string): URL {
  const urlOf = (path: string): URL => new URL(`../../../dist/${path}`, import.meta.url);
  const changedMs = (path: string): number => statSync(urlOf(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const bundle = `bundle/harness/${basename(compiled)}`;
  const isFresh = changedMs(bundle) > Math.max(changedMs('common.tsbuildinfo'), changedMs('harness.tsbuildinfo'));
  return urlOf(isFresh ? bundle : compiled);
}
