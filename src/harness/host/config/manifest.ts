/** Reads the etcd container of a static pod, or of a pod template such as that of a StatefulSet. */
import { parseFlags, readCommand, startsEtcd } from './command.ts';
import {
  asEntries,
  asList,
  asMapping,
  assertSpelling,
  asText,
  type Entry,
  type EtcdConfig,
  type Mapping,
} from './config.ts';
import { listDetails } from './details.ts';
import { variableSetting } from './setting-names.ts';

const ETCD_IMAGE = /(^|[/-])etcd(-(amd64|arm64))?([:@][^/]*)?$/;
const ENV_FROM_TEXT = 'the variables from envFrom are not applied: pass them in an environment file instead';

export function readManifest({ kind, spec, ...header }: Mapping): EtcdConfig | undefined {
  const { template, ...outer } = asMapping(spec);
  const { containers, volumes, ...pod } = template ? asMapping(asMapping(template)['spec']) : outer;
  const all = asList(containers).map(asMapping);
  const container =
    all.find(({ command, args }) => startsEtcd([command, args].flatMap(asList).map(asText))) ??
    all.find(({ command, image }) => command === undefined && ETCD_IMAGE.test(asText(image))) ??
    all.find(({ name }) => name === 'etcd');
  if (container === undefined) return undefined;
  const { command, args, env, image, resources, volumeMounts, ...fields } = container;
  assertSpelling(Object.keys(fields), ['command', 'args', 'env', 'image', 'resources']);
  const words = [command, args].flatMap(asList).map(asText);
  const declared = readVariables(env, 'env');
  const isImplicit = (words[0] ?? '-').startsWith('-');
  const read = readCommand(isImplicit ? ['etcd', ...words] : words, declared.variables, asText(fields));
  const storage = splitVolumes([...read.variables, ...parseFlags(read.args)], volumeMounts, volumes);
  const rest = {
    ...pod,
    volumes: storage.volumes,
    containers: all.map((each) => (each === container ? { name: 'etcd' } : each)),
  };
  const ownSpec = template ? { ...outer, template: { ...asMapping(template), spec: rest } } : rest;
  // Without a command, the image's entrypoint decides what the arguments mean.
  const entrypoint = command === undefined || isImplicit ? `${typeof command} ${isImplicit}` : undefined;
  return {
    ...read,
    image: asText(image),
    unread: [...(asList(fields['envFrom']).length > 0 ? [ENV_FROM_TEXT] : []), ...read.unread],
    details: [
      ...read.details,
      ...declared.details,
      ...listDetails(asMapping(resources), 'resources.'),
      ...listDetails({ certificates: storage.certificates, 'startup command': entrypoint }),
      ...listDetails({ container: { ...fields, volumeMounts: storage.mounts } }),
      ...listDetails({ [asText(kind) || 'manifest']: { ...header, spec: ownSpec } }),
    ],
  };
}

/** Reads a list of `name` and `value`. Only the real host knows a variable with `valueFrom`. */
export function readVariables(list: unknown, field: string): Required<Pick<EtcdConfig, 'variables' | 'details'>> {
  const items = Array.isArray(list) ? list.map(asMapping) : [];
  return {
    variables: asEntries(list, field).map(([name, value], i) => [name, items[i]?.['valueFrom'] ? `$(${name})` : value]),
    details: items.flatMap(({ name, value: _value, ...others }) => listDetails(others, `${field}[${asText(name)}].`)),
  };
}

/** Sets apart the volumes that hold certificates and no data. If no data directory is known, only a Secret cannot hold it. */
function splitVolumes(
  settings: readonly Entry[],
  mountList: unknown,
  volumeList: unknown,
): Record<'mounts' | 'volumes' | 'certificates', unknown[]> {
  const paths = (pattern: RegExp): string[] =>
    settings.filter(([name]) => pattern.test(variableSetting(name) || name)).map(([, path]) => `${path}/`);
  const [files, directories] = [paths(/(cert|key|ca)-file$/), paths(/^(data-dir|wal-dir)$/)];
  const isDataKnown = paths(/^data-dir$/).length > 0 && directories.every((path) => /^\/[^$]*$/.test(path));
  const [mounts, volumes] = [asList(mountList).map(asMapping), asList(volumeList).map(asMapping)];
  const holding = (held: readonly string[]): unknown[] =>
    mounts
      .filter(({ mountPath }) => held.some((path) => path.startsWith(asText(mountPath).replace(/\/?$/, '/'))))
      .map(({ name }) => name);
  const names = new Set(holding(files));
  for (const name of holding(directories)) names.delete(name);
  for (const { name, secret } of volumes) if (!isDataKnown && !secret) names.delete(name);
  const isOther = ({ name }: Mapping): boolean => !names.has(name);
  return {
    mounts: mounts.filter(isOther),
    volumes: volumes.filter(isOther),
    certificates: [...mounts, ...volumes].filter((item) => !isOther(item)),
  };
}
