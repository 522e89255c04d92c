/** The oldest supported Node.js, as in `engines` in package.json. Before 26.10, zlib reads only the first frame of a zstd file. */
export const OLDEST_NODE = '26.10.0';

/** Returns an error message if this version of Node.js is too old. npm only warns about it during an installation. */
export function nodeVersionError(version: string = process.versions.node): string | undefined {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const [oldestMajor = 0, oldestMinor = 0] = OLDEST_NODE.split('.').map(Number);
  if (major > oldestMajor || (major === oldestMajor && minor >= oldestMinor)) return undefined;
  return `etcdmark needs Node.js ${oldestMajor}.${oldestMinor} or newer, but this is ${version}`;
}
