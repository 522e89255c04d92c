/** Reads the etcd container of a static pod, or of a pod template such as that of a StatefulSet. */
import { readCommand, startsEtcd } from './command.ts';
import {
  asEntries,
  asList,
  asMapping,
  assertSpelling,
  asText,
  type Detail,
  type EtcdConfig,
  listDetails,
  type Mapping,
} from './config.ts';
import { variableSetting } from './setting-names.ts';

const ETCD_IMAGE = /(^|[/-])etcd(-(amd64|arm64))?([:@][^/]*)?$/;
/** The fields of a workload, pod or container that decide which CPU, memory, disk and network etcd gets. */
const RELEVANT_FIELD =
  /^(replicas|volumeClaimTemplates|resources|hostNetwork|runtimeClassName|nodeName|nodeSelector|affinity|topologySpreadConstraints|initContainers|sidecars|lifecycle|envFrom|<<)=/;

export function readManifest(document: Mapping): EtcdConfig | undefined {
  const { template, ...outer } = asMapping(document['spec']);
  const { containers, ...pod }: Mapping = { ...outer, ...asMapping(asMapping(template)['spec']) };
  const all = asList(containers).map(asMapping);
  const container =
    all.find(({ command, args }) => startsEtcd([command, args].flatMap(asList).map(asText))) ??
    all.find(({ command, image }) => command === undefined && ETCD_IMAGE.test(asText(image))) ??
    all.find(({ name }) => name === 'etcd');
  if (container === undefined) return undefined;
  const { command, args, env, image, resources, name: _name, ...fields } = container;
  assertSpelling(Object.keys(fields), ['command', 'args', 'env', 'image', 'resources']);
  const words = [command, args].flatMap(asList).map(asText);
  const injected = asList(env)
    .map(asMapping)
    .filter((variable) => 'valueFrom' in variable);
  const environment = asEntries(env, 'env').filter(([name]) => !injected.some((variable) => variable['name'] === name));
  const read = readCommand((words[0] ?? '-').startsWith('-') ? ['etcd', ...words] : words, environment);
  const directories = [...read.flags, ...read.variables]
    .filter(([name]) => /^(data|wal)-dir$/.test(variableSetting(name) || name))
    .map(([, path]) => path);
  const sidecars = all.filter((other) => other !== container);
  return {
    ...read,
    image: asText(image),
    details: [
      ...read.details,
      ...resourceDetails(asMapping(resources)),
      ...injected.map(({ name, valueFrom }) => ({
        name: `${asText(name)}.valueFrom`,
        value: asText(valueFrom),
        affectsPerformance: /^(GO|ETCD_)/.test(asText(name)),
      })),
      { name: 'data volume', value: asText(findVolumes(directories, container, pod)), affectsPerformance: true },
      ...listDetails({ metadata: document['metadata'], sidecars, ...pod }, RELEVANT_FIELD),
      ...listDetails(fields, RELEVANT_FIELD, 'container.'),
    ],
  };
}

function resourceDetails(resources: Mapping): Detail[] {
  return ['requests', 'limits']
    .flatMap((kind) => listDetails(asMapping(resources[kind]), /./, `resources.${kind}.`))
    .map((detail) => ({ ...detail, isPublic: true }));
}

/** Returns the sources of the volumes that hold the directories. If no directory is known, any volume may hold the data. */
function findVolumes(directories: readonly string[], container: Mapping, pod: Mapping): Mapping[] {
  const names = asList(container['volumeMounts'])
    .map(asMapping)
    .filter(({ mountPath }) =>
      directories.some((path) => `${path}/`.startsWith(asText(mountPath).replace(/\/?$/, '/'))),
    )
    .map(({ name }) => name);
  return asList(pod['volumes'])
    .map(asMapping)
    .flatMap(({ name, ...source }) => (names.length === 0 || names.includes(name) ? [source] : []));
}
