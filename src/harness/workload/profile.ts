/** The format of a profile: its schema, and one-line errors for profiles that do not match it. */
import { z } from 'zod';
import { MistakeError, UsageError } from '../../common/base/errors.ts';
import { isEmptyValue, mistakeText } from '../../common/base/schema-mistakes.ts';
import { DURATION_MS, NUMBER, parseInUnit, RATE_PER_S, SHARE, SIZE_BYTES } from '../../common/base/units.ts';
import { SourceSchema } from './models.ts';
import { fillParameters, isRecord, type Mistake, ParametersSchema, REFERENCE } from './parameters.ts';
import { NameSchema, ObjectSchema, PhaseSchema } from './schema.ts';
import { DurationSchema, numeric, PositiveSchema, reader, SizeSchema } from './quantities.ts';

const PROFILE_SCHEMA_VERSION = 1;

/** Watches that are open until the run ends. */
const WatchSchema = z.strictObject({
  name: NameSchema,
  object: NameSchema,
  count: PositiveSchema.default(1),
  /** `all`: each watches the whole resource, as a watch cache does. `one`: each watches one key, as a kubelet does. */
  scope: z.enum(['all', 'one']).default('all'),
  /** False: a client watches objects that kube-apiserver does not cache, such as events. */
  cached: z.boolean().default(true),
  /** Sends RequestProgress this often, as kube-apiserver does for consistent reads from its cache. */
  progressEvery: DurationSchema.optional(),
  /** A slow client: it reads one response in this time. The rest waits in etcd. */
  readEvery: DurationSchema.optional(),
  /** Starts this many revisions before the load, in the preload. Such watches open one after the other during the load. */
  behind: PositiveSchema.optional(),
});

/** Something that is done to the members. `at` counts from the end of the warm-up. */
const ActionSchema = z.strictObject({
  at: DurationSchema,
  /**
   * `defragment`: one member after the other. `kill-leader`, `pause-leader`: SIGKILL or SIGSTOP; the member is down `for` this
   * time. `restart-members`: one after the other, each down `for` this time. `recover-space`: compact, defragment, disarm.
   * `compact`: the history from before the load.
   */
  do: z.enum(['defragment', 'kill-leader', 'pause-leader', 'restart-members', 'recover-space', 'compact']),
  for: DurationSchema.default(0),
});

/** `total` or a class of requests, and one of its figures; or a storage size. Checked here, because otherwise only a run would find a typo. */
const THRESHOLD_METRIC =
  /^server\.(?:dbSize|dbInUse|walSize)Bytes$|^(?:total|operations\..+)\.(?:scheduled|completed|errors|skipped|conflicts|ratePerS|errorShare|completedShare|errorsByCode\.[A-Z_]+|(?:response|service)Ms\.(?:count|min|p(?:[1-9]\d*|[1-9]\d?\.\d+)|max|mean|stdDev))$/;

/** A run passes only if all thresholds hold. */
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

/** In a profile, the value may have the unit of its metric. */
const WrittenThresholdSchema = ThresholdSchema.extend({ value: z.union([z.number(), z.string()]) }).transform(
  (threshold, context): z.infer<typeof ThresholdSchema> => {
    const { dimension, unit, example } = VALUE_UNITS.find(({ metric }) => metric.test(threshold.metric))!;
    const { value: written, metric } = threshold;
    if (typeof written === 'number') return { ...threshold, value: written };
    const mistake = (): string => `"${written}" is not a valid value for ${metric}: use a value such as ${example}`;
    const read = reader((text) => parseInUnit(text, dimension, unit), mistake, ['value']);
    return { ...threshold, value: read(written, context) };
  },
);

/**
 * What changes as soon as one parameter is set, so that the load without parameters can stay as it is. Objects, sources and watches are
 * added, or replace those of the same name. The other keys replace those of the profile.
 */
const WhenSetSchema = z.strictObject({
  description: z.string().optional(),
  leavesOut: z.string().optional(),
  phases: z.array(PhaseSchema).optional(),
  objects: z.record(NameSchema, ObjectSchema).default({}),
  sources: z.array(SourceSchema).default([]),
  watches: z.array(WatchSchema).default([]),
});

/** What `etcdmark learn` knows about the cluster beyond the workload. Only a plan reads it. */
const LearnedSchema = z.strictObject({
  /** How long the writes were watched. */
  duration: DurationSchema,
  /** Settings that could not be measured. The profile has kube-apiserver's defaults for them. */
  assumed: z.array(z.enum(['compaction-interval', 'event-ttl'])).default([]),
  /** The number or the mean size of the stored objects, where they differ from what `objects` preloads and writes. */
  stored: z.record(NameSchema, z.strictObject({ count: PositiveSchema, size: SizeSchema }).partial()).default({}),
});

const ProfileSchema = z.strictObject({
  schemaVersion: z.literal(PROFILE_SCHEMA_VERSION),
  name: NameSchema,
  description: z.string(),
  /** What a real cluster would have too. Results repeat it. */
  leavesOut: z.string().optional(),
  learned: LearnedSchema.optional(),
  /** What `--set NAME=VALUE` can change. `$NAME` stands for its value. */
  parameters: ParametersSchema.optional(),
  /** Adds the sources, objects, watches and actions of other profiles. `scale` multiplies their rates and counts. */
  include: z
    .array(z.strictObject({ profile: NameSchema, scale: numeric(z.number().positive()).prefault(1) }))
    .default([]),
  /** The size of the simulated cluster. It multiplies rates and counts that are `per` node or pod. */
  cluster: z
    .strictObject({ nodes: PositiveSchema.prefault(1), pods: PositiveSchema.prefault(1) })
    .default({ nodes: 1, pods: 1 }),
  /** Load before the measurement, at the level at which the first phase starts. */
  warmup: DurationSchema.default(0),
  /** If empty, the load lasts for one rollout, or until all jobs were replaced. */
  phases: z.array(PhaseSchema),
  objects: z.record(NameSchema, ObjectSchema).default({}),
  sources: z.array(SourceSchema).default([]),
  watches: z.array(WatchSchema).default([]),
  actions: z.array(ActionSchema).default([]),
  thresholds: z.array(WrittenThresholdSchema).default([]),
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
  /** Names in the profile's `objects`: all that belong to the jobs. */
  readonly objects: readonly string[];
  /** Those whose size matters, and was not given. */
  readonly assumed: readonly string[];
  /** Those of finished jobs. There would be `count` of them, but Kubernetes keeps no more than `most`. */
  readonly finished: readonly { readonly object: string; readonly count: number; readonly most?: number }[];
}

export type Profile = Omit<z.infer<typeof ProfileSchema>, 'whenSet'> & {
  /** The parameters of this profile that the user has set. */
  readonly set?: Readonly<Record<string, string>>;
  /** The jobs of Tekton or Argo that some of the sources stand for. */
  readonly pipelines?: Pipelines;
  /** The objects that stand for a usual cluster of the size in `cluster`. The others are a load on top of it. */
  readonly usualObjects?: readonly string[];
};
export type WatchGroup = z.infer<typeof WatchSchema>;
export type Action = z.infer<typeof ActionSchema>;

/** The JSON Schema of profiles, for completion and checks in an editor. */
export function profileJsonSchema(): Readonly<Record<string, unknown>> {
  return z.toJSONSchema(ProfileSchema, {
    io: 'input',
    reused: 'ref',
    // A parameter can stand for a quantity or a choice.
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
 * Checks `data`, a parsed YAML document. `where` names it in errors. With `set`, the values of some parameters, it is the profile with its
 * `whenSet`. Throws UsageError with one line if it is not valid.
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
  const [first] = profileMistakes(data);
  if (first !== undefined) throw new MistakeError(first.path, `${where}: ${first.text}`);
  const filled = fillParameters(data, set ?? {});
  // The defaults are right, so any mistake now is in a value that was set.
  const [wrong] = set === undefined ? [] : schemaMistakes(filled.data);
  if (wrong !== undefined) {
    const place = wrong.path.join('.');
    const name = filled.names.get(place);
    const text = name === undefined ? wrong.text : wrong.text.replace(`${place}: `, '');
    throw new UsageError(`--set${name === undefined ? '' : ` ${name}=${set![name]}`}: ${text}`);
  }
  const { whenSet, ...profile } = ProfileSchema.parse(filled.data);
  if (set === undefined) return profile;
  return { ...profile, ...(whenSet && changedBy(whenSet, profile)), set };
}

function changedBy(whenSet: z.infer<typeof WhenSetSchema>, profile: Profile): Profile {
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

/** Where a part of the profile with its `whenSet` is written in `data`. */
export function pathWhenSet(data: unknown, path: readonly PropertyKey[]): readonly PropertyKey[] {
  const [key = '', part = '', ...rest] = path;
  const changed = valueAt(['whenSet', key], data);
  if (changed === undefined) return path;
  if (key === 'phases' || memberOf(changed, part) !== undefined) return ['whenSet', ...path];
  const own = valueAt([key], data);
  if (!Array.isArray(changed) || !Array.isArray(own)) return path;
  const kept = own.filter((one) => !changed.some((other) => memberOf(other, 'name') === memberOf(one, 'name')));
  return [key, own.indexOf(kept[Number(part) - changed.length]), ...rest];
}

/** Everything that is wrong in the parameters, or does not match the schema when they have their defaults. */
export function profileMistakes(written: unknown): readonly Mistake[] {
  const { data, mistakes } = fillParameters(written, {});
  const places = mistakes.map(({ path }) => path.join('.'));
  return [...mistakes, ...schemaMistakes(data).filter(({ path }) => !places.includes(path.join('.')))];
}

function schemaMistakes(data: unknown): readonly Mistake[] {
  const issues = (ProfileSchema.safeParse(data, { error: issueText }).error?.issues ?? []).map(mostRelevant);
  const unknown = issues.filter((issue) => issue.code === 'unrecognized_keys');
  // A misspelt key causes two errors: one unknown key and one missing key. The unknown key explains both.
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

/** Where the error is, what is wrong, and what is allowed. */
function describeIssue(issue: Issue, data: unknown): string {
  const place = issue.path.length === 0 ? '' : `${issue.path.map(String).join('.')}: `;
  if (issue.code === 'invalid_union' && 'options' in issue && Array.isArray(issue.options)) {
    return `${place}${describeValue(valueAt(issue.path, data))}; allowed: ${issue.options.join(', ')}`;
  }
  if (issue.code === 'invalid_type' && valueAt(issue.path, data) === undefined) return `${place}missing`;
  if (issue.code === 'invalid_value') {
    // YAML takes a bare > for the start of a folded text.
    const quotes = issue.values.includes('>') ? ' (in quotes)' : '';
    return `${place}${describeValue(valueAt(issue.path, data))}; allowed: ${issue.values.map(String).join(', ')}${quotes}`;
  }
  return `${place}${issue.message}`;
}

function describeValue(value: unknown): string {
  if (isEmptyValue(value)) return 'is empty';
  return value === undefined ? 'missing' : `unknown value ${JSON.stringify(value)}`;
}

/** If all branches of a union fail, the most deeply nested issue is the best explanation. */
function mostRelevant(issue: Issue): Issue {
  if (issue.code !== 'invalid_union' || issue.errors.length === 0) return issue;
  const inner = issue.errors.flat().map((each) => mostRelevant({ ...each, path: [...issue.path, ...each.path] }));
  return inner.toSorted((a, b) => relevanceOf(b) - relevanceOf(a))[0] ?? issue;
}

/** A wrong type often means only that another branch was intended. */
function relevanceOf(issue: Issue): number {
  return issue.path.length * 2 + (issue.code === 'invalid_type' ? 0 : 1);
}

/** Only while zod parses does an issue know its object, and so the keys that are allowed. */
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
