/** Locates the bundles built by `deploy/build/bundle.mjs`, which start twice as fast as the compiled files. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';

/** This relative path works from src/common/platform, dist/common/platform and the bundles. */
export function unbundledEntry(compiled: string): URL {
  return new URL(`../../../dist/${compiled}`, import.meta.url);
}

/** Returns the bundle for a compiled entry point, or the compiled file if the bundle is stale, as in `npm run dev`. */
export function bundledEntry(compiled: string): URL {
  const changedMs = (path: string): number => statSync(unbundledEntry(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const [program] = compiled.split('/');
  const bundle = `bundle/${program}/${basename(compiled)}`;
  const isFresh = changedMs(bundle) > Math.max(changedMs('common.tsbuildinfo'), changedMs(`${program}.tsbuildinfo`));
  return unbundledEntry(isFresh ? bundle : compiled);
}
