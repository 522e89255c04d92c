/** The fields of Kubernetes objects that can affect etcd's performance. Their schemas are closed, so no other field can. */
import { asList, asMapping, asText, type Detail, type Entry, type Mapping } from './config.ts';
import { namePattern } from './details.ts';
import { variableSetting } from './setting-names.ts';

/** Source: the Kubernetes API reference. The resources, the data volume, the placement, the runtime, and what runs beside etcd. */
const POD_FIELD = namePattern([
  'replicas resources resizePolicy resourceClaims overhead volumes volumeMounts volumeDevices volumeClaimTemplates workingDir',
  'nodeName nodeSelector affinity tolerations topologySpreadConstraints schedulerName',
  'runtimeClassName hostNetwork hostUsers securityContext.sysctls',
  'containers initContainers image command args env envFrom lifecycle.postStart',
]);
/** What another workload asks of etcd, and how often. */
const CLIENT_FIELD = namePattern([
  'replicas schedule suspend parallelism command args env envFrom volumes[*].configMap',
]);
/** The path to a field of a workload, its pod or one of its containers. */
const PATH = /^(?!env\[)\w+(\[[^\]]*\])?\.((spec|template|jobTemplate|(initC|c)ontainers\[[^\]]*\])\.)*/;
const DEFAULT =
  /\.(replicas=1|schedulerName=default-scheduler|volumeMode=Filesystem|hostUsers=true|(hostNetwork|readOnly|suspend)=false|(resources|limits|requests|affinity|nodeSelector|securityContext|metadata|annotations)=\{\})$/;
/** The API server fills in these fields of a claim template. */
const IMPLIED =
  /\.volumeClaimTemplates\[[^\]]*\]\.(apiVersion=v1|kind=PersistentVolumeClaim|status=\{\}|status\.phase=Pending)$/;

const WORKLOAD = /^(Pod|StatefulSet|Deployment|DaemonSet|ReplicaSet|ReplicationController|Job|CronJob)\b/;
/** These apply to a pod that does not name them. */
const AMBIENT = /^(StorageClass|PersistentVolume|LimitRange)\b/;
const REFERENCED = /^(ConfigMap|Secret|PersistentVolumeClaim|RuntimeClass|VolumeAttributesClass)\b/;
/** Addresses, monitors and permissions. */
const UNRELATED =
  /^(Service|Ingress|\w+Monitor|PrometheusRule|PodDisruptionBudget|PriorityClass|Namespace|ServiceAccount|(Cluster)?(Role|RoleBinding|Issuer)|Certificate|\w*NetworkPolicy|PodSecurityPolicy)\b/;
const CREDENTIAL = /^(?!ETCD_AUTH_).*(password|token|secret|[-_.](key|crt|pem)$)/i;
/** The start of a certificate or key, as text or in base64. */
const PEM = /^\s*(-----BEGIN |LS0tLS1CRUdJTi)/;
const CONTENT = /^(ConfigMap|Secret)\[[^\]]*\]\.(data|stringData|binaryData)\./;
/** A script or configuration that sends requests to etcd, or uses its disk. */
const ETCD_ACCESS =
  /etcd(ctl|utl|[-_]?(servers|url|host|addr))|\/\/etcd|defrag|endpoint|\b2379\b|\/var\/lib\/etcd|snapshot\W+save/i;
/** A workload's name, image or arguments can also show what it is for. */
const ETCD_CHORE = /backup|snapshot|compact|bench/i;
/** Even a single Job can fill the quota with these. */
const ETCD_LOAD = /\bbenchmark\b|etcdmark|etcdctl\W.*\b(put|txn|perf|datascale)\b/;
/** A workload with these fields can tune etcd's process or host. */
const HOST_ACCESS = /\.(hostPID|privileged)=true$|\bhostPath\b/;

/** Other programs act on annotations, whose keys then have a domain. These domains only keep records or grant permissions. */
const ANNOTATION =
  /\.annotations\.(?!checksum\/|.*(description|change-cause|kubernetes\.io\/config|(prometheus|argoproj|kubeadm\.kubernetes|kubectl\.kubernetes|security\.\w+\.kubernetes)\.io\/|helm\.sh\/))[^/]*\./;
const HASH_ANNOTATION = /\.annotations\..*(checksum|hash)/i;
const SIDECAR_LABEL = /\.labels\..*(inject|istio\.io\/)/;

/** The volumes that hold neither etcd's data or logs, nor anything that a script or another container may use. */
export function listIdleVolumes(
  container: Mapping,
  pod: Mapping,
  settings: readonly Entry[],
  script: string,
): string[] {
  const paths = (pattern: RegExp): string[] =>
    settings.filter(([name]) => pattern.test(variableSetting(name) || name)).flatMap(([, path]) => path.split(','));
  const mounts = (...containers: unknown[]): Mapping[] =>
    containers.flatMap(asList).flatMap((each) => asList(asMapping(each)['volumeMounts']).map(asMapping));
  const isWithin = (path: string, parent: string): boolean => `${path}/`.startsWith(parent.replace(/\/?$/, '/'));
  const holding = (held: readonly string[]): Set<unknown> => {
    const overlaps = (mount: string): boolean => held.some((path) => isWithin(path, mount) || isWithin(mount, path));
    return new Set(mounts(container).flatMap(({ name, mountPath }) => (overlaps(asText(mountPath)) ? [name] : [])));
  };
  const [data, certificates] = [
    holding(paths(/^((data|wal)-dir|log-outputs?)$/)),
    holding(paths(/(cert|key|ca)-file$/)),
  ];
  const files = (script.match(/\/[\w./-]+/g) ?? []).filter((path) => !/\.(crt|key|pem)$/.test(path));
  const programs = holding(['/usr/local/bin/etcd', ...files]);
  const shared = new Set(mounts(pod['containers'], pod['initContainers']).map(({ name }) => name));
  // A variable from envFrom can move the WAL to any volume.
  const needed = asList(container['envFrom']).length > 0 ? [/^data-dir$/, /^wal-dir$/] : [/^data-dir$/];
  const isDataKnown =
    needed.every((name) => paths(name).length > 0) && paths(/^(data|wal)-dir$/).every((path) => /^\/[^$]*$/.test(path));
  const isIdle = ({ name, secret, projected, downwardAPI }: Mapping): boolean => {
    const mayHoldData = data.has(name) || !(isDataKnown || secret || projected || downwardAPI);
    const isUnused = Boolean(secret) || (script === '' && !shared.has(name));
    return !mayHoldData && !programs.has(name) && (isUnused || certificates.has(name));
  };
  return asList(pod['volumes'])
    .map(asMapping)
    .flatMap((volume) => (isIdle(volume) ? asText(volume['name']) : []));
}

/** Marks the fields of etcd's own workload. A custom resource can define any field around its pod template. */
export function markWorkload(details: readonly Detail[], idleVolumes: readonly string[]): Detail[] {
  return details.map((detail) => {
    const volume = /\.volume(?:s|Mounts)\[([^\]]*)\]/.exec(detail.name)?.[1] ?? '';
    const isOpen = !WORKLOAD.test(detail.name) && /^\w+\.spec\.(?!template\.|selector\.)/.test(detail.name);
    const isUnchecked = idleVolumes.includes(volume) || !canMatter(detail, isOpen ? /^/ : POD_FIELD);
    const isDefault = [DEFAULT, IMPLIED].some((pattern) => pattern.test(`${detail.name}=${detail.value}`));
    return { ...detail, isUnchecked, isDefault };
  });
}

/** If the pod reads a ConfigMap that is not in the file, only a hash shows that its settings changed. */
export function markHashes(own: readonly Detail[], objects: readonly (readonly Detail[])[]): readonly Detail[] {
  const isMissing = own
    .filter(({ isUnchecked }) => !isUnchecked)
    .flatMap(({ name, value }) => `${name}=${value}`.match(/(?<=configMap(\w*Ref)?\W{1,9}name\W{1,9})[\w.-]+/g) ?? [])
    .some((name) => !objects.some(([first]) => first?.name.startsWith(`ConfigMap[${name}]`)));
  const isHash = ({ name }: Detail): boolean => HASH_ANNOTATION.test(name) && !CREDENTIAL.test(name);
  return own.map((detail) => (isMissing && isHash(detail) ? { ...detail, isUnchecked: false } : detail));
}

/** Marks the objects beside etcd's workload, each of which is given as its details. */
export function markOtherObjects(own: readonly Detail[], objects: readonly (readonly Detail[])[]): Detail[] {
  const ownName = own.find(({ name }) => /^\w+\.metadata\.name$/.test(name))?.value;
  const mentionsEtcd = ({ name, value }: Detail): boolean =>
    !/\.metadata\.(?!name$)/.test(name) && (/etcd|:2379/i.test(name + value) || value === ownName);
  const workloads = objects.filter((details) => WORKLOAD.test(details[0]?.name ?? '') && details.some(mentionsEtcd));
  const clientFields = (details: readonly Detail[]): Detail[] =>
    details.filter((detail) => !detail.name.includes('.metadata.') && canMatter(detail, CLIENT_FIELD));
  const clients = new Set(workloads.flatMap(clientFields));
  const claims = objects.flat().filter(({ name }) => name.startsWith('PersistentVolumeClaim'));
  const used = listReferences([
    ...own.filter(({ isUnchecked }) => !isUnchecked),
    ...workloads.filter(canAffectEtcd).flatMap(clientFields),
    // A client's variables can set its load, whatever they are called.
    ...[...clients].filter(({ name }) => /\.env(From)?\b/.test(name)),
    ...claims,
  ]);
  const usedByClients = listReferences([...clients]);
  const mounted = listReferences(own.filter(({ name }) => /\.volumes\b.*\.(configMap|secret|projected)\b/.test(name)));
  const matters = (detail: Detail, isAboutEtcd: boolean, accessesEtcd: boolean): boolean => {
    const { name, value } = detail;
    if (WORKLOAD.test(name)) return clients.has(detail);
    if (UNRELATED.test(name)) return name.startsWith('Namespace') && /inject|istio\.io\//.test(name);
    if (!canMatter(detail, /^/)) return false;
    if (!REFERENCED.test(name)) return isAboutEtcd || AMBIENT.test(name);
    const object = /\[(.*?)\]/.exec(name)?.[1] ?? '';
    const isMountedFile = mounted.has(object) && CONTENT.test(name) && !PEM.test(value);
    return used.has(object) || isMountedFile || (usedByClients.has(object) && accessesEtcd);
  };
  return objects.flatMap((details) => {
    const isAboutEtcd = details.some(mentionsEtcd);
    const accessesEtcd = details.some(({ name, value }) => CONTENT.test(name) && ETCD_ACCESS.test(`${name}=${value}`));
    return details.map((detail) => ({ ...detail, isOutOfScope: !matters(detail, isAboutEtcd, accessesEtcd) }));
  });
}

/** Includes the names of all objects that the fields refer to. */
function listReferences(details: readonly Detail[]): Set<string> {
  return new Set(
    details
      .filter(({ name }) => /Ref\.name$|envFrom|\.volumes\b|ClassName$/.test(name))
      .flatMap(({ value }) => value.match(/[\w.-]+/g) ?? []),
  );
}

/** Whether a workload can reach etcd's host, or keeps sending requests to etcd. A Job sends its requests only once, so it counts only if it writes. */
function canAffectEtcd(workload: readonly Detail[]): boolean {
  const signs = /^Job\b/.test(workload[0]!.name) ? [HOST_ACCESS, ETCD_LOAD] : [HOST_ACCESS, ETCD_ACCESS, ETCD_CHORE];
  return workload.some(({ name, value }) => signs.some((sign) => sign.test(`${name}=${value}`)));
}

function canMatter({ name, value }: Detail, fields: RegExp): boolean {
  // The metadata of a workload does not reach its pods.
  if (/^(?!Pod\b)\w+\.metadata\b/.test(name) && WORKLOAD.test(name)) return false;
  if (/\.metadata\b/.test(name)) return ANNOTATION.test(name) || SIDECAR_LABEL.test(name);
  const field = name.replace(PATH, '');
  const [, variable, key] = /^(?:env\[(.*?)\]|(?:data|stringData)\.(.*))/.exec(field) ?? [];
  const isOwnAddress = name.includes('.fieldRef.') && !value.includes('[');
  // A host path's type only says what must exist at the path.
  const isPathCheck = field.endsWith('.hostPath.type');
  return fields.test(field) && !isOwnAddress && !isPathCheck && !CREDENTIAL.test(variable ?? key ?? '');
}
