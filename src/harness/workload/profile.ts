/** The profile schema, and one-line validation errors. */
import * as z from 'zod';
import { MistakeError, UsageError } from '../../common/base/errors.ts';
import { isEmptyValue, mistakeText } from '../../common/base/schema-mistakes.ts';
import { DURATION_MS, NUMBER, parseInUnit, RATE_PER_S, SHARE, SIZE_BYTES } from '../../common/base/units.ts';
import { SourceSchema } from './models.ts';
import { substituteParameters, type ProfileError, ParametersSchema, REFERENCE } from './parameters.ts';
import { isRecord } from '../../common/base/defined.ts';
import { NameSchema, ObjectSchema, PhaseSchema } from './schema.ts';
import { CountSchema, DurationSchema, numeric, PositiveSchema, parseTransform, SizeSchema } from './quantities.ts';
import { invalidSloText, readSlo, sloThresholds } from './slo.ts';

const PROFILE_SCHEMA_VERSION = 1;

/** Watches that are open until the run ends. */
const WatchSchema = z.strictObject({
  name: NameSchema,
  object: NameSchema,
  /** With 0, the entry has no effect, so that a parameter can turn it on. */
  count: CountSchema.default(1),
  /** `all`: each watches the whole resource, as a watch cache does. `one`: each watches one key, as a kubelet does. */
  scope: z.enum(['all', 'one']).default('all'),
  /** Set to false for a direct watch on objects that kube-apiserver does not cache, such as events. */
  cached: z.boolean().default(true),
  /** Sends RequestProgress this often, as kube-apiserver does for consistent reads from its cache. */
  progressEvery: DurationSchema.optional(),
  /** Simulates a slow client that reads one response per interval. The remaining events queue up in etcd. */
  readEvery: DurationSchema.optional(),
  /** Starts this many revisions before the end of the preload. Such watches open one at a time during the workload. */
  behind: PositiveSchema.optional(),
});

/** A maintenance operation or fault. `at` is relative to the end of the warm-up. */
const ActionSchema = z.strictObject({
  at: DurationSchema,
  /**
   * `defragment` and `restart-members` handle one member at a time. `kill-leader` and `pause-leader` send SIGKILL or
   * SIGSTOP. `for` is how long a member stays down. `recover-space` compacts, defragments and disarms the alarm.
   * `compact` discards the history from before the workload.
   */
  do: z.enum(['defragment', 'kill-leader', 'pause-leader', 'restart-members', 'recover-space', 'compact']),
  for: DurationSchema.default(0),
});

/**
 * Matches a statistic of `total` or of a request class, or a storage size. Validating it here catches typos before a
 * run.
 */
const THRESHOLD_METRIC =
  /^server\.(?:dbSize|dbInUse|walSize)Bytes$|^(?:total|operations\..+)\.(?:scheduled|completed|errors|skipped|conflicts|ratePerS|errorShare|completedShare|errorsByCode\.[A-Z_]+|(?:response|service)Ms\.(?:count|min|p(?:[1-9]\d*|[1-9]\d?\.\d+)|max|mean|stdDev))$/;

/** A pass/fail criterion. A run passes only if it meets all thresholds. */
export const ThresholdSchema = z.strictObject({
  metric: z
    .string()
    .regex(
      THRESHOLD_METRIC,
      'unknown metric: use total.STAT or operations.CLASS.STAT (such as total.responseMs.p95), server.dbSizeBytes, server.dbInUseBytes or server.walSizeBytes',
    ),
  comparison: z.enum(['<', '<=', '>', '>=', '=']),
  value: numeric(z.number()),
  unit: z.string().optional(),
  source: z.string().optional(),
});

const VALUE_UNITS = [
  { metric: /Ms\.(?!count$)[\w.]+$/, dimension: DURATION_MS, unit: 'ms', example: '100ms' },
  { metric: /\.ratePerS$/, dimension: RATE_PER_S, unit: '/s', example: '200/s' },
  { metric: /Bytes$/, dimension: SIZE_BYTES, unit: 'B', example: '2GiB' },
  { metric: /Share$/, dimension: SHARE, unit: '', example: '5%' },
  { metric: /./, dimension: NUMBER, unit: '', example: '10' },
];

/** A threshold as written in a profile, where the value may include a unit. */
const WrittenThresholdSchema = ThresholdSchema.extend({ value: z.union([z.number(), z.string()]) }).transform(
  (threshold, context): z.infer<typeof ThresholdSchema> => {
    const { dimension, unit, example } = VALUE_UNITS.find(({ metric }) => metric.test(threshold.metric))!;
    const { value: written, metric } = threshold;
    if (typeof written === 'number') return { ...threshold, value: written };
    const mistake = (): string => `"${written}" is not a valid value for ${metric}: use a value such as ${example}`;
    const read = parseTransform((text) => parseInUnit(text, dimension, unit), mistake, ['value']);
    return { ...threshold, value: read(written, context) };
  },
);

const SloSchema = z
  .string({ error: 'must be an SLO such as p99<50ms, or have the keys metric, comparison and value' })
  .describe('A threshold in the syntax of --slo, such as p95<20ms or errors<1%')
  .transform(parseTransform(readSlo, invalidSloText));

const ThresholdsSchema = z
  .array(z.union([SloSchema, WrittenThresholdSchema]))
  .default([])
  .transform((entries): z.infer<typeof ThresholdSchema>[] => {
    const explicit = entries.filter((entry) => 'metric' in entry);
    return entries.flatMap((entry) =>
      'metric' in entry ? entry : sloThresholds(entry, `${entry.text} in the profile`, explicit),
    );
  });

/**
 * Overrides that apply once any parameter is set, so that the default workload can stay unchanged. Objects, sources and
 * watches are added, or replace those with the same name. Other keys replace the profile's.
 */
const WhenSetSchema = z.strictObject({
  description: z.string().optional(),
  leavesOut: z.string().optional(),
  phases: z.array(PhaseSchema).optional(),
  objects: z.record(NameSchema, ObjectSchema).default({}),
  sources: z.array(SourceSchema).default([]),
  watches: z.array(WatchSchema).default([]),
});

/** Facts that `etcdmark learn` records about the cluster besides its workload. Only `plan` reads them. */
const LearnedSchema = z.strictObject({
  /** How long the writes were watched. */
  duration: DurationSchema,
  /** Settings that could not be measured. The profile has kube-apiserver's defaults for them. */
  assumed: z.array(z.enum(['compaction-interval', 'event-ttl'])).default([]),
  /** The number or the mean size of the stored objects, where they differ from what `objects` preloads and writes. */
  stored: z.record(NameSchema, z.strictObject({ count: PositiveSchema, size: SizeSchema }).partial()).default({}),
});

const SEVERAL_JOBS_HINT =
  'Give one value, or find the most jobs that a disk sustains with etcdmark probe DIRECTORY --find-knee';

const ProfileSchema = z.strictObject({
  schemaVersion: z.literal(PROFILE_SCHEMA_VERSION),
  name: NameSchema,
  description: z.string(),
  /** Real traffic that the workload does not model. Copied into results. */
  leavesOut: z.string().optional(),
  learned: LearnedSchema.optional(),
  /** Values that `--set NAME=VALUE` can change, referenced as `$NAME`. */
  parameters: ParametersSchema.optional(),
  /** Adds the sources, objects, watches and actions of other profiles. `scale` multiplies their rates and counts. */
  include: z
    .array(z.strictObject({ profile: NameSchema, scale: numeric(z.number().positive()).prefault(1) }))
    .default([]),
  /** The size of the simulated cluster, which multiplies rates and counts marked `per` node or pod. */
  cluster: z
    .strictObject({ nodes: PositiveSchema.prefault(1), pods: PositiveSchema.prefault(1) })
    .default({ nodes: 1, pods: 1 }),
  /** Duration of unmeasured load before the first phase, at that phase's starting level. */
  warmup: DurationSchema.default(0),
  /** If empty, the workload runs for one rollout, or until every job has been replaced. */
  phases: z.array(PhaseSchema),
  objects: z.record(NameSchema, ObjectSchema).default({}),
  sources: z.array(SourceSchema).default([]),
  watches: z.array(WatchSchema).default([]),
  actions: z.array(ActionSchema).default([]),
  thresholds: ThresholdsSchema,
  /** etcd flags for members that are started for this profile. */
  memberFlags: z.array(z.string().startsWith('--')).default([]),
  whenSet: WhenSetSchema.optional(),
});

export interface Pipelines {
  readonly system: 'tekton' | 'argo';
  readonly jobs: number;
  readonly jobMs: number;
  readonly tasks: number;
  readonly runBytes: number;
  readonly taskBytes: number;
  /** Undefined if the pods have the size of the profile's object. */
  readonly podBytes: number | undefined;
  readonly keptMs: number;
  /** Names of all profile objects that belong to the jobs. */
  readonly objects: readonly string[];
  /** The objects whose size matters but was not specified. */
  readonly assumed: readonly string[];
  /** The objects of finished jobs. There would be `count` of them, but Kubernetes keeps at most `most`. */
  readonly finished: readonly { readonly object: string; readonly count: number; readonly most?: number }[];
}

export type Profile = Omit<z.infer<typeof ProfileSchema>, 'whenSet'> & {
  /** The parameters of this profile that the user has set. */
  readonly set?: Readonly<Record<string, string>>;
  /** The Tekton or Argo jobs that some of the sources were expanded from. */
  readonly pipelines?: Pipelines;
  /**
   * The objects that represent a typical cluster of the size in `cluster`. The others belong to the workload on top of
   * it.
   */
  readonly baseObjects?: readonly string[];
};
export type WatchGroup = z.infer<typeof WatchSchema>;
export type Action = z.infer<typeof ActionSchema>;

/** The JSON Schema of profiles, for completion and checks in an editor. */
export function profileJsonSchema(): Readonly<Record<string, unknown>> {
  return z.toJSONSchema(ProfileSchema, {
    io: 'input',
    reused: 'ref',
    // Allow a parameter reference in place of any quantity or enum value.
    override: ({ jsonSchema }) => {
      const { pattern, enum: choices, examples } = jsonSchema;
      if (examples !== undefined && pattern !== undefined && !pattern.endsWith(REFERENCE.source)) {
        jsonSchema.pattern = `${pattern}|${REFERENCE.source}`;
      }
      if (choices === undefined) return;
      delete jsonSchema.enum;
      jsonSchema.anyOf = [{ enum: choices }, { pattern: REFERENCE.source }];
    },
  });
}

/**
 * Validates `data`, a parsed YAML document. `where` identifies it in errors. If `set` is given, its parameter values
 * and the profile's `whenSet` are applied. Throws a one-line UsageError if the profile is invalid.
 */
export function parseProfile(data: unknown, where: string, set?: Readonly<Record<string, string>>): Profile {
  if (!isRecord(data)) {
    throw new UsageError(
      `${where} is not a profile: expected a YAML mapping with schemaVersion, name, description and phases`,
    );
  }
  const version = data['schemaVersion'];
  if (typeof version === 'number' && version > PROFILE_SCHEMA_VERSION) {
    throw new MistakeError(
      ['schemaVersion'],
      `${where}: schemaVersion ${version} is newer than ${PROFILE_SCHEMA_VERSION}, the latest that this version of etcdmark supports`,
    );
  }
  const [first] = validateProfile(data);
  if (first !== undefined) throw new MistakeError(first.path, `${where}: ${first.text}`);
  const filled = substituteParameters(data, set ?? {});
  // The defaults are valid, so any error now comes from a --set value.
  const [wrong] = set === undefined ? [] : validateSchema(filled.data);
  if (wrong !== undefined) {
    const place = wrong.path.join('.');
    const name = filled.names.get(place);
    const text = name === undefined ? wrong.text : wrong.text.replace(`${place}: `, '');
    if (name === undefined) throw new UsageError(`--set: ${text}`);
    const hint = name === 'jobs' && set![name]!.includes(',') ? `. ${SEVERAL_JOBS_HINT}` : '';
    throw new UsageError(`--set ${name}=${set![name]}: ${text}${hint}`);
  }
  const { whenSet, ...profile } = ProfileSchema.parse(filled.data);
  if (set === undefined) return profile;
  return { ...profile, ...(whenSet && applyWhenSet(whenSet, profile)), set };
}

function applyWhenSet(whenSet: z.infer<typeof WhenSetSchema>, profile: Profile): Profile {
  const { description = profile.description, leavesOut = profile.leavesOut, phases = profile.phases } = whenSet;
  const merged = <Part extends { name: string }>(own: readonly Part[], changed: readonly Part[]): Part[] => [
    ...changed,
    ...own.filter(({ name }) => !changed.some((part) => part.name === name)),
  ];
  return {
    ...profile,
    description,
    leavesOut,
    phases,
    objects: { ...profile.objects, ...whenSet.objects },
    sources: merged(profile.sources, whenSet.sources),
    watches: merged(profile.watches, whenSet.watches),
  };
}

/** Maps a path in the profile with `whenSet` applied back to its location in `data`. */
export function resolveWhenSetPath(data: unknown, path: readonly PropertyKey[]): readonly PropertyKey[] {
  const [key = '', part = '', ...rest] = path;
  const changed = valueAt(['whenSet', key], data);
  if (changed === undefined) return path;
  if (key === 'phases' || memberOf(changed, part) !== undefined) return ['whenSet', ...path];
  const own = valueAt([key], data);
  if (!Array.isArray(changed) || !Array.isArray(own)) return path;
  const kept = own.filter((item) => !changed.some((other) => memberOf(other, 'name') === memberOf(item, 'name')));
  return [key, own.indexOf(kept[Number(part) - changed.length]), ...rest];
}

/** Lists all parameter errors, and all schema errors with the parameters at their defaults. */
export function validateProfile(written: unknown): readonly ProfileError[] {
  const { data, mistakes } = substituteParameters(written, {});
  const places = mistakes.map(({ path }) => path.join('.'));
  return [...mistakes, ...validateSchema(data).filter(({ path }) => !places.includes(path.join('.')))];
}

function validateSchema(data: unknown): readonly ProfileError[] {
  const issues = (ProfileSchema.safeParse(data, { error: issueText }).error?.issues ?? []).flatMap(relevantIssues);
  const unknown = issues.filter((issue) => issue.code === 'unrecognized_keys');
  // A misspelled key causes two errors: one unknown key and one missing key. The unknown key explains both.
  const others = issues.filter(
    (issue) =>
      issue.code !== 'unrecognized_keys' &&
      (valueAt(issue.path, data) !== undefined ||
        !unknown.some(({ path }) => path.join('.') === issue.path.slice(0, -1).join('.'))),
  );
  return [...unknown, ...others].map((issue) => ({
    path: issue.code === 'unrecognized_keys' ? [...issue.path, issue.keys[0]!] : issue.path,
    text: describeIssue(issue, data),
  }));
}

type Issue = z.core.$ZodIssue;

/** Formats an issue: its location, what is wrong, and what is allowed. */
function describeIssue(issue: Issue, data: unknown): string {
  const place = issue.path.length === 0 ? '' : `${issue.path.map(String).join('.')}: `;
  if (issue.code === 'invalid_union' && 'options' in issue && Array.isArray(issue.options)) {
    return `${place}${describeValue(valueAt(issue.path, data))}; allowed: ${issue.options.join(', ')}`;
  }
  if (issue.code === 'invalid_type' && valueAt(issue.path, data) === undefined) return `${place}missing`;
  if (issue.code === 'invalid_value') {
    const unquoted = issue.values.map(String).find((value) => value === valueAt(issue.path, data));
    if (unquoted !== undefined) return `${place}must be ${unquoted}, without quotes`;
    // YAML reads an unquoted > as the start of a folded scalar.
    const quotes = issue.values.includes('>') ? ' (in quotes)' : '';
    return `${place}${describeValue(valueAt(issue.path, data))}; allowed: ${issue.values.map(String).join(', ')}${quotes}`;
  }
  return `${place}${issue.message}`;
}

function describeValue(value: unknown): string {
  if (isEmptyValue(value)) return 'is empty';
  return value === undefined ? 'missing' : `unknown value ${JSON.stringify(value)}`;
}

/** Explains a failed union by the only branch that has the value's type, or else by the most deeply nested issue. */
function relevantIssues(issue: Issue): Issue[] {
  if (issue.code !== 'invalid_union' || issue.errors.length === 0) return [issue];
  const branches = issue.errors.map((issues) =>
    issues.flatMap((each) => relevantIssues({ ...each, path: [...issue.path, ...each.path] })),
  );
  const ofSameType = branches.filter((issues) =>
    issues.some(({ code, path }) => code !== 'invalid_type' || path.length > issue.path.length),
  );
  if (ofSameType.length === 1) return ofSameType[0]!;
  return [branches.flat().toSorted((a, b) => scoreIssue(b) - scoreIssue(a))[0] ?? issue];
}

/** Ranks issues by depth. Type errors rank lower, because they often just mean that another branch was intended. */
function scoreIssue(issue: Issue): number {
  return issue.path.length * 2 + (issue.code === 'invalid_type' ? 0 : 1);
}

/** Formats an issue during parsing, which is the only time that zod exposes the object schema and thus the allowed keys. */
function issueText(issue: z.core.$ZodRawIssue): string {
  if (issue.code !== 'unrecognized_keys' || !(issue.inst instanceof z.ZodObject)) return mistakeText(issue);
  const unknown = issue.keys.map((key) => `"${key}"`).join(', ');
  return `unknown key ${unknown}; allowed: ${Object.keys(issue.inst.shape).join(', ')}`;
}

function valueAt(path: readonly PropertyKey[], data: unknown): unknown {
  return path.reduce(memberOf, data);
}

function memberOf(value: unknown, key: PropertyKey): unknown {
  if (Array.isArray(value)) return value[Number(key)] as unknown;
  return isRecord(value) ? value[String(key)] : undefined;
}
