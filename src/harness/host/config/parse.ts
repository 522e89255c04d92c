/** Detects the format of a configuration file. Errors quote no values, because such files hold tokens and keys. */
import { Lexer } from 'yaml';
import { errorMessage, UsageError } from '../../../common/base/errors.ts';
import { parseYamlAsText } from '../../../common/platform/user-file.ts';
import { asList, asMapping, asText, type Entry, type EtcdConfig, listDetails, type Mapping } from './config.ts';
import { readKubeadm, readRancher, readTalos } from './distribution-files.ts';
import { isEnvironmentFile, readEnvironmentFile } from './environment-file.ts';
import { readEtcdYaml } from './etcd-yaml.ts';
import { readManifest } from './manifest.ts';
import { isSetting, variableSetting } from './setting-names.ts';

const READERS = [readManifest, readKubeadm, readTalos, readRancher, readEtcdYaml];
/** Other documents that can configure etcd or its disk, such as a ConfigMap with its variables. */
const RELEVANT_DOCUMENT = /^\w*(Etcd|Volume|StorageClass|LimitRange)|ETCD_|\bmachine=/;

/** Throws UsageError if the text is no etcd configuration. */
export function parseConfig(text: string): EtcdConfig {
  const config = isEnvironmentFile(text) ? readEnvironmentFile(text) : readDocuments(parseDocuments(text));
  if (config !== undefined) return config;
  throw new UsageError(
    "no etcd settings found: pass etcd's YAML, an environment file, a pod manifest, or a kubeadm, k3s, RKE2 or Talos configuration",
  );
}

/** The settings that have a value, by flag name and without the defaults. As in etcd, flags override variables. */
export function explicitSettings({ variables = [], keys = [], flags = [] }: EtcdConfig): Map<string, string> {
  const fromVariables = variables.map(([name, value]): Entry => [variableSetting(name), value]);
  const all = [...fromVariables.filter(([name]) => isSetting(name)), ...keys, ...flags];
  return new Map([...new Map(all)].filter(([, value]) => value !== ''));
}

/** Later documents of the same format are patches of the first. */
function readDocuments(documents: readonly Mapping[]): EtcdConfig | undefined {
  const read = READERS.find((reader) => documents.some((document) => reader(document)));
  if (read === undefined) return undefined;
  const configs = documents.flatMap((document) => read(document) ?? []);
  if (configs.length > 1 && read === readManifest)
    throw new UsageError(`found ${configs.length} etcd pods: pass a file with only one`);
  const others: Record<string, Mapping[]> = {};
  for (const document of documents.filter((each) => read(each) === undefined))
    (others[`${asText(document['kind']) || 'other'} document`] ??= []).push(document);
  return {
    flags: configs.flatMap(({ flags = [] }) => flags),
    keys: configs.flatMap(({ keys = [] }) => keys),
    variables: configs.flatMap(({ variables = [] }) => variables),
    defaults: configs[0]!.defaults ?? [],
    image: configs.findLast(({ image }) => image)?.image,
    details: [...configs.flatMap(({ details = [] }) => details), ...listDetails(others, RELEVANT_DOCUMENT)],
  };
}

function parseDocuments(text: string): Mapping[] {
  // YAML would read an unquoted placeholder as nested mappings.
  const tokens = [...new Lexer().lex(text)];
  if (tokens.some((token, i) => token === '{' && tokens[i + 1] === '{')) throw new UsageError('not valid YAML');
  let linesBefore = 0;
  return text
    .replace(/^%YAML .*/gm, '')
    .split(/^(?=---(?:\s|$))/m)
    .flatMap((part) => {
      const data = parsePart(part, linesBefore);
      linesBefore += part.split('\n').length - 1;
      return asList(asMapping(data)['items'] ?? data).map(asMapping);
    })
    .flatMap((document) => {
      // The ConfigMap kubeadm-config holds the configuration as text.
      const embedded = asMapping(document['data'])['ClusterConfiguration'];
      return typeof embedded === 'string' ? parseDocuments(embedded) : [document];
    });
}

function parsePart(text: string, linesBefore: number): unknown {
  try {
    return parseYamlAsText(text, 'the file');
  } catch (error) {
    const message = errorMessage(error);
    if (!message.includes('not valid YAML')) throw error;
    const problem =
      /the key "[\w+-]+"/.exec(message)?.[0].concat(' is set twice') ??
      (message.includes('Tabs') ? 'YAML does not allow the tab' : 'not valid YAML');
    const line = /at line (\d+)/.exec(message)?.[1];
    throw new UsageError(line === undefined ? problem : `${problem} at line ${linesBefore + Number(line)}`);
  }
}
