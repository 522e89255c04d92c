/** The limits of all inputs. They are far above real use, and keep a wrong file or number from exhausting the memory. */
import { GIB, KIB, MIB } from './byte-units.ts';
import { UsageError } from './errors.ts';

export interface InputLimit {
  /** A description of the limited input, as shown in the first column of the table in docs/reference/configuration.md#input-limits. */
  readonly what: string;
  readonly max: number;
  /** The unit that `max` is in: `bytes`, `seconds`, or a word for what is counted. */
  readonly unit: string;
}

const DAY_S = 86_400;

export const INPUT_LIMITS = {
  duration: { what: 'the duration of a run, probe or other measurement', max: 7 * DAY_S, unit: 'seconds' },
  yamlFile: { what: 'a YAML file, such as a profile', max: MIB, unit: 'bytes' },
  depth: { what: 'nesting in YAML and JSON', max: 64, unit: 'levels' },
  /** More entries than the result file of the longest run contains, in any release. */
  json: { what: 'objects and arrays in one JSON file', max: 4_000_000, unit: 'entries' },
  mapping: { what: 'one mapping in YAML', max: 10_000, unit: 'keys' },
  aliases: { what: 'one anchor in YAML', max: 100, unit: 'uses' },
  /** The rendered chart of a whole control plane has a few dozen documents and a few thousand values. */
  configDocuments: { what: 'the YAML documents of an etcd configuration', max: 500, unit: 'documents' },
  configValues: { what: 'an etcd configuration', max: 50_000, unit: 'values' },
  expandedConfig: { what: 'an etcd configuration, with its aliases expanded', max: 8 * MIB, unit: 'bytes' },
  /** kubeadm's command takes about 1 KiB. */
  configCommand: { what: "etcd's command, settings and variables, after expansion", max: 64 * KIB, unit: 'bytes' },
  profileParts: {
    what: 'each list of a profile: phases, sources, objects, watches, actions, includes',
    max: 1_000,
    unit: 'entries',
  },
  objects: { what: 'the objects of a profile', max: 100_000_000, unit: 'objects' },
  preload: { what: 'the preload of a profile', max: 20_000_000, unit: 'objects' },
  /** Ten times the largest request that etcd recommends (recommendedMaxRequestBytes in etcdserver/server.go). */
  value: { what: 'one value of a profile', max: 100 * MIB, unit: 'bytes' },
  watches: { what: 'the watches of a profile', max: 500_000, unit: 'watches' },
  clients: { what: 'the clients or the burst of one source', max: 100_000, unit: 'at once' },
  steps: { what: 'the events, updates or renewals of one pod or lease', max: 100_000, unit: 'requests' },
  /** Ten times the highest request rate that one load generator process reaches on a fast host. */
  rate: { what: 'the rate of one source', max: 2_000_000, unit: 'per second' },
  storedResult: { what: 'a stored result', max: 512 * MIB, unit: 'bytes' },
  /** Enough for a few hundred etcd scrapes, or one kube-apiserver scrape with a few thousand custom resources. */
  metrics: { what: 'relevant series in saved metrics or kube-apiserver metrics', max: 200_000, unit: 'lines' },
  /** If the metrics lack etcd_server_id, each scrape counts toward this limit as a separate member. */
  members: { what: 'the members in saved metrics', max: 1_000, unit: 'members' },
  kinds: { what: 'resource types with objects or writes in kube-apiserver metrics', max: 5_000, unit: 'kinds' },
  plannedParts: { what: 'the objects or disks listed for a plan', max: 50, unit: 'names' },
  plannedGrowth: { what: 'total growth over a plan', max: 1_000, unit: 'times' },
  plannedBytes: { what: 'the objects and history at the end of a plan', max: 1_024 * GIB, unit: 'bytes' },
  plannedWrites: { what: 'the writes at the end of a plan', max: 2_000_000, unit: 'per second' },
  fioJobs: { what: 'the jobs in one fio output file', max: 1_000, unit: 'jobs' },
  /** etcd's profiles are a few hundred KiB. Parsing can expand them a hundredfold in memory. */
  goProfile: { what: 'an uncompressed Go profile', max: 2 * MIB, unit: 'bytes' },
  backup: { what: 'the uncompressed size of a compressed backup', max: 32 * GIB, unit: 'bytes' },
  /** A Talos support bundle has a few hundred files and tens of MiB per node. */
  zippedLogs: { what: 'the uncompressed size of a log archive', max: 4 * GIB, unit: 'bytes' },
  zippedFiles: { what: 'the files in a log archive', max: 50_000, unit: 'files' },
  textFile: { what: 'any other text file', max: 32 * MIB, unit: 'bytes' },
} as const satisfies Record<string, InputLimit>;

/** Formats a limit, for example `32 MiB`, `7 days` or `100,000 watches`. */
export function limitText({ max, unit }: InputLimit): string {
  if (unit === 'seconds') return `${max / DAY_S} days`;
  if (unit !== 'bytes') return `${max.toLocaleString('en-US')} ${unit}`;
  if (max >= GIB) return `${max / GIB} GiB`;
  return max >= MIB ? `${max / MIB} MiB` : `${max / KIB} KiB`;
}

/** Throws UsageError if `value` exceeds the limit. `name` identifies the file or flag in the message. */
export function assertWithin(limit: InputLimit, value: number, name: string): void {
  if (value > limit.max) throw new UsageError(`${name} is over the limit of ${limitText(limit)} for ${limit.what}`);
}
