/** Access to /proc and /sys, either live or from a recording. */
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

export interface Tree {
  /** The text of a file; undefined if it cannot be read. */
  text(path: string): string | undefined;
  /** The target of a symbolic link, not resolved; undefined if there is no link. */
  link(path: string): string | undefined;
  /** The sorted names in a directory; empty if it cannot be read. */
  names(path: string): readonly string[];
}

export function hostTree(): Tree {
  return {
    text: (path) => attempt(() => readFileSync(path, 'utf8')),
    link: (path) => attempt(() => readlinkSync(path)),
    names: (path) => attempt(() => readdirSync(path).sort()) ?? [],
  };
}

export function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** The number in a line such as `name: 12` or `name 12`. */
export function numberAfter(name: string, text: string | undefined): number | undefined {
  const digits = new RegExp(`^${name}:?\\s+(\\d+)`, 'm').exec(text ?? '')?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** A recorded tree. `--record-facts` writes it, tests read it. */
export interface RecordedTree {
  /** Either 'recorded', or 'built from' followed by the sources of a synthetic tree. */
  readonly origin: string;
  /** A short description of the host. */
  readonly machine: string;
  /** The path for `volumeFacts`. */
  readonly path: string;
  readonly files: Readonly<Record<string, string>>;
  readonly links: Readonly<Record<string, string>>;
}

/** A tree that records everything that is read from it. */
export function recordingTree(tree: Tree): { readonly tree: Tree } & Pick<RecordedTree, 'files' | 'links'> {
  const files: Record<string, string> = {};
  const links: Record<string, string> = {};
  const recording: Tree = {
    text(path) {
      const text = tree.text(path);
      if (text !== undefined) files[path] = text;
      return text;
    },
    link(path) {
      const target = tree.link(path);
      if (target !== undefined) links[path] = target;
      return target;
    },
    names(path) {
      const names = tree.names(path);
      // A directory of links, such as `slaves` of a mapped device, is recorded as its links.
      for (const name of names) recording.link(`${path}/${name}`);
      return names;
    },
  };
  return { tree: recording, files, links };
}
