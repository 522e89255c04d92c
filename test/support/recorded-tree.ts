/** The /proc and /sys of another machine. */
import type { RecordedTree, Tree } from '../../src/harness/measure/host/tree.ts';

export function recordedTree({ files, links }: Pick<RecordedTree, 'files' | 'links'>): Tree {
  const paths = [...Object.keys(files), ...Object.keys(links)];
  return {
    text: (path) => files[path],
    link: (path) => links[path],
    names(path) {
      const prefix = path.endsWith('/') ? path : `${path}/`;
      const below = paths.filter((one) => one.startsWith(prefix));
      return [...new Set(below.map((one) => one.slice(prefix.length).split('/', 1)[0]!))].sort();
    },
  };
}
