/** Reads the etcd container of a static pod, or of a pod template such as that of a StatefulSet. */
import { parseFlags, readCommand, startsEtcd, STARTUP_COMMAND } from './command.ts';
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
import { listIdleVolumes, markWorkload } from './objects.ts';

export const ETCD_IMAGE = /(^|[/-])etcd(-(amd64|arm64))?([:@][^/]*)?$/;
/** The variables that etcd, Go or the loader can read. */
const PROCESS_VARIABLE = /^(ETCD_|GO|GRPC_|LD_|PATH$)|_PROXY$/i;
const ENV_FROM_TEXT = 'the variables from envFrom are not applied: pass them in an environment file instead';

export function readManifest({ kind, spec, ...header }: Mapping): EtcdConfig | undefined {
  const { template, ...outer } = asMapping(spec);
  const { containers, ...pod } = template ? asMapping(asMapping(template)['spec']) : outer;
  const all = asList(containers).map(asMapping);
  const container =
    all.find(({ command, args }) => startsEtcd([command, args].flatMap(asList).map(asText))) ??
    all.find(({ command, image }) => command === undefined && ETCD_IMAGE.test(asText(image))) ??
    all.find(({ name }) => name === 'etcd');
  if (container === undefined) return undefined;
  const { command, args, env, image, resources, ...fields } = container;
  assertSpelling(Object.keys(fields), ['command', 'args', 'env', 'image', 'resources']);
  const words = [command, args].flatMap(asList).map(asText);
  const declared = readVariables(env, 'env');
  const isImplicit = (words[0] ?? '-').startsWith('-');
  const read = readCommand(isImplicit ? ['etcd', ...words] : words, declared.variables, asText(fields));
  const rest = { ...pod, containers: all.map((each) => (each === container ? { name: 'etcd' } : each)) };
  const ownSpec = template ? { ...outer, template: { ...asMapping(template), spec: rest } } : rest;
  // Without a command, the image's entrypoint decides what the arguments mean.
  const entrypoint = command === undefined || isImplicit ? `${typeof command} ${isImplicit}` : undefined;
  const startup = [...read.details, ...listDetails({ [STARTUP_COMMAND]: entrypoint })];
  const mentioned = new Set(asText(fields).match(/\w+/g));
  const isUnused = ([name]: Entry): boolean =>
    startup.length === 0 && !PROCESS_VARIABLE.test(name) && !mentioned.has(name);
  const idle = listIdleVolumes(container, rest, [...read.variables, ...parseFlags(read.args)], asText(startup));
  const ownFields = listDetails({ container: fields, [asText(kind) || 'manifest']: { ...header, spec: ownSpec } });
  return {
    ...read,
    variables: read.variables.filter((variable) => !isUnused(variable)),
    image: asText(image),
    // The entrypoint of Bitnami's image sets variables before it runs the arguments.
    isPartial: read.isPartial || words.length === 0 || (command === undefined && asText(image).includes('bitnami')),
    unread: [...(asList(fields['envFrom']).length > 0 ? [ENV_FROM_TEXT] : []), ...read.unread],
    details: [
      ...startup,
      ...read.variables.filter(isUnused).map(([name, value]) => ({ name, value, isUnchecked: true })),
      ...listDetails(asMapping(resources), 'resources.').map((each) => ({ ...each, isDefault: each.value === '{}' })),
      ...markWorkload([...declared.details, ...ownFields], idle),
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
