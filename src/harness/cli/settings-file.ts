/** The name of the settings file, and the files that are mistaken for it. */

export const SETTINGS_FILE = 'etcdmark.yaml';

/** Names that other tools would accept. `etcdmark.json` is more likely a result. */
const SIMILAR_NAME = /^\.?etcd[-_]?mark(rc|([.-]?(rc|config|conf))?\.(ya?ml|toml)(\.txt)?)$/i;

/** Warns about those of a directory's files that look like the settings file, unless an argument names them. */
export function misnamedFileWarnings(files: readonly string[], argv: readonly string[], hasFile: boolean): string[] {
  // A file system may ignore case.
  const isRead = (name: string): boolean =>
    name === SETTINGS_FILE || (hasFile && !files.includes(SETTINGS_FILE) && name.toLowerCase() === SETTINGS_FILE);
  const advice = hasFile ? `move its options to ${SETTINGS_FILE}` : `rename it to ${SETTINGS_FILE}`;
  return files
    .filter((name) => SIMILAR_NAME.test(name) && !isRead(name) && !argv.some((word) => word.includes(name)))
    .map((name) => `${name} is ignored: ${advice}`);
}
