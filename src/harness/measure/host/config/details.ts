/** Flattens the parts of a document that no reader understands, so that they can be compared value by value. */
import { splitArguments } from './argument-lists.ts';
import { asMapping, asText, type Detail, type Mapping } from './config.ts';

/** Source: Kubernetes, "Object Names and IDs". */
const MAX_NAME_CHARS = 253;
/** In other lists, the order has no meaning. */
const ORDERED_LIST = /(commands?|args?|patches|partitions|options)\+?$/i;
/** These values cannot be secrets. */
const PUBLIC =
  /^(resources\.(requests|limits)\.[\w-]+|kubernetesVersion|cluster-init|secrets-encryption|etcd-snapshot-schedule-cron)$|\.spec\.(replicas|storageClassName)$|[.[](etcd-compaction-interval|event-ttl|watch-cache)(\]|\]\.value)?$/;

/** Neither can sizes, counts, durations and switches in these fields. An acceptance can only be limited to a value that is shown. */
const NUMERIC_FIELD =
  /^(?!Secret\b|ConfigMap\b).*\b((kube|system)-?reserved|eviction-?(hard|soft)|resources?[.-](requests|limits)|watch-cache-sizes?|feature-?gates|sysctls)\b/i;
const NUMERIC_VALUE = /^(([\w./-]{1,40}[=<#])?([\d.]{1,12}(%|[a-z]i?)?|true|false)(,|$))+$/i;

/** Names each value by its path, such as `Pod.spec.volumes[data].hostPath.path`. */
export function listDetails(fields: Mapping, prefix = '', parents: readonly string[] = []): Detail[] {
  return Object.entries(fields).flatMap(([key, value]) => flatten(value, prefix + key, parents));
}

/** Kubernetes and Talos identify a document by its kind and name. */
export function documentDetails({ kind, ...fields }: Mapping): Detail[] {
  if (kind === undefined) return listDetails(fields);
  return flatten(fields, nameOf(fields) ? `${asText(kind)}[${nameOf(fields)}]` : asText(kind), []);
}

/** Matches the names in `lines`, and their parts. In a name, `*` stands for any text. */
export function namePattern(lines: readonly string[]): RegExp {
  const names = lines
    .join(' ')
    .replace(/[.[\]]/g, '\\$&')
    .replaceAll('*', '.*');
  return new RegExp(`^(${names.replace(/\s+/g, '|')})(?=$|[.[+])`);
}

function flatten(value: unknown, name: string, parents: readonly string[], isFlag = false): Detail[] {
  if (value === undefined || value === null) return [];
  const flags = splitArguments(value, name);
  if (flags !== undefined)
    return flags.flatMap(([flag, text]) => flatten(text, flag, parents, true)).map((flag) => ({ ...flag, list: name }));
  const inside = [...parents, name];
  // An empty list of taints removes kubeadm's default taint.
  if (Array.isArray(value) && value.every(nameOf) && !name.endsWith('.taints'))
    return value.flatMap((item) => flatten(withoutName(item), `${name}[${nameOf(item)}]`, inside));
  if (Object.keys(asMapping(value)).length > 0) return listDetails(asMapping(value), `${name}.`, inside);
  // Kubernetes and k3s read YAML 1.1, in which `yes` is a boolean.
  const word = typeof value === 'string' && !isFlag ? /^(?:(true|yes|on)|false|no|off)$/i.exec(value) : null;
  const text = word
    ? String(word[1] !== undefined)
    : typeof value === 'string' && value !== ''
      ? value
      : canonicalText(value, name);
  const isPublic = PUBLIC.test(name) || (NUMERIC_FIELD.test(name) && NUMERIC_VALUE.test(text));
  return [{ name, value: text, parents, isPublic }];
}

function withoutName(item: unknown): Mapping {
  const { name: _name, ...fields } = asMapping(item);
  return fields;
}

function nameOf(item: unknown): string {
  const { name, metadata } = asMapping(item);
  return asText(name ?? asMapping(metadata)['name']).slice(0, MAX_NAME_CHARS);
}

function canonicalText(value: unknown, key: string): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (!Array.isArray(value)) {
    const fields = Object.entries(value).map(([name, inner]) => `${name}:${canonicalText(inner, name)}`);
    return `{${fields.sort().join()}}`;
  }
  const items = value.map((item) => canonicalText(item, key));
  return `[${(ORDERED_LIST.test(key) ? items : items.sort()).join()}]`;
}
