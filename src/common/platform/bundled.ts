/** Finds the programs of the harness that `deploy/build/bundle.mjs` has joined, which start in half the time. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';

/** The joined form of a compiled file, unless the compiled files are newer, as during `npm run dev`. */
export function bundledEntry(compiled: string): URL {
  const urlOf = (path: string): URL => new URL(`../../../dist/${path}`, import.meta.url);
  const changedMs = (path: string): number => statSync(urlOf(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const bundle = `bundle/harness/${basename(compiled)}`;
  const isFresh = changedMs(bundle) > Math.max(changedMs('common.tsbuildinfo'), changedMs('harness.tsbuildinfo'));
  return urlOf(isFresh ? bundle : compiled);
}
