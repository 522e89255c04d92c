/** Parses the files for `--rules` and `--accepted`. */
import * as z from 'zod';
import { MistakeError, UsageError } from '../../../../common/base/errors.ts';
import { mistakeText } from '../../../../common/base/schema-mistakes.ts';
import { type Dimension, DURATION_MS, parseQuantity, SHARE, SIZE_BYTES } from '../../../../common/base/units.ts';
import { blockingDifferences, type Difference } from '../../../results/gate.ts';
import { formatPercent } from '../../../base/format/figures.ts';
import {
  defaultLimits,
  knownMetric,
  METRIC_NAMES,
  metricOf,
  type MetricName,
  type Rule,
  type Unit,
} from '../rules/metrics.ts';
import { dryRun, PercentSchema, type Profile } from '../../../workload/index.ts';
import { acceptanceText, unusedAcceptanceText, wholeListText } from './acceptance-notes.ts';
import { canonicalValue } from './quantities.ts';

const ShareSchema = PercentSchema.refine((share) => share > 0, 'must be above 0%');

const METRIC_HINT = `use one of ${METRIC_NAMES.join(', ')}, or a profile metric such as NAME.cpuMsPerRequest`;
const MetricSchema = z.string().refine((key) => knownMetric(key) !== undefined, METRIC_HINT);

const RulesSchema = z.strictObject({
  schemaVersion: z.literal(1, 'must be 1, without quotes'),
  metrics: z.record(
    MetricSchema,
    z
      .strictObject({
        /** The threshold: a larger regression fails the metric. */
        smallestEffect: ShareSchema.optional(),
        /** The regression size that a pass must rule out. */
        margin: ShareSchema.optional(),
        /** `warn`: reported, but never affects the verdict. `off`: not compared. */
        action: z.enum(['fail', 'warn', 'off'], 'use fail, warn or off').optional(),
      })
      .refine(({ smallestEffect = 0, margin = Infinity }) => margin >= smallestEffect, {
        path: ['margin'],
        error: 'must not be less than smallestEffect, for example { smallestEffect: 2%, margin: 10% }',
      }),
  ),
});

/** The units of the metrics that can have an absolute threshold. */
const MAX_UNITS: Partial<Record<Unit, { dimension: Dimension; example: string }>> = {
  ms: { dimension: DURATION_MS, example: '250ms' },
  bytes: { dimension: SIZE_BYTES, example: '4KiB' },
  share: { dimension: SHARE, example: '5%' },
};

const JUSTIFICATION = {
  reason: z.string().min(1),
  /** The commit that made the change, if any. */
  commit: z
    .string()
    .regex(/^[0-9a-f]{7,64}$/, 'must be a quoted commit hash of 7 to 64 hex digits')
    .optional(),
  /** The last day on which the change is accepted. */
  until: z.iso.date('must be a date such as 2027-03-31'),
};

const AcceptedDifferenceSchema = z.strictObject({
  /** The name of a difference that the gate cannot test, or that can stop all writes. */
  difference: z.string().min(1),
  /** Accepts only this value of the candidate. */
  to: z.union([z.string(), z.number(), z.boolean()]).transform(String).optional(),
  ...JUSTIFICATION,
});

const AcceptedRegressionSchema = z
  .strictObject({
    metric: MetricSchema,
    /** The gate still fails if the metric regresses by more than this. */
    upTo: ShareSchema.optional(),
    /** Replaces `upTo` by a value in the metric's unit, such as 3s. */
    max: z.union([z.string(), z.number()]).optional(),
    ...JUSTIFICATION,
  })
  .transform(({ max, ...entry }, context) => {
    const reject = (key: string, message: string): never => {
      context.addIssue({ code: 'custom', path: [key], message });
      return z.NEVER;
    };
    if ((max === undefined) === (entry.upTo === undefined)) return reject('upTo', 'set either upTo or max');
    if (max === undefined) return { ...entry, max, maxText: '' };
    const unit = MAX_UNITS[metricOf(entry.metric).unit];
    if (unit === undefined) return reject('max', `${entry.metric} has no absolute threshold: use upTo`);
    const value = parseQuantity(String(max), unit.dimension, 'max');
    return value
      ? { ...entry, max: value, maxText: String(max) }
      : reject('max', `must be above zero and have a unit, such as ${unit.example}`);
  });

const AcceptedSchema = z.strictObject({
  schemaVersion: z.literal(1, 'must be 1, without quotes'),
  accepted: z.array(z.looseObject({})),
});

/** Validates each entry as its own kind, because the errors of a union do not name the wrong field. */
function parseAccepted(
  data: unknown,
  file: string,
): (z.infer<typeof AcceptedDifferenceSchema> | z.infer<typeof AcceptedRegressionSchema>)[] {
  return parse(AcceptedSchema, data, file).accepted.map((entry, i) =>
    parse('difference' in entry ? AcceptedDifferenceSchema : AcceptedRegressionSchema, entry, file, ['accepted', i]),
  );
}

/** Validates a rules file and merges it with the defaults. `data` is the parsed YAML, and `file` is used in error messages. */
export function parseRules(
  data: unknown,
  file: string,
  names: readonly MetricName[] = METRIC_NAMES,
  hasBackup = false,
): Rule[] {
  const { metrics } = parse(RulesSchema, data, file);
  return names.flatMap((metric) => {
    const own = metrics[metric] ?? {};
    const defaults = defaultLimits(metric, hasBackup);
    // A user who sets only the threshold expects a pass to rule it out.
    const margin = own.margin ?? own.smallestEffect ?? defaults.margin;
    const smallestEffect = own.smallestEffect ?? Math.min(defaults.smallestEffect, margin);
    const action = own.action ?? metricOf(metric).action;
    return action === 'off' ? [] : [{ metric, smallestEffect, margin, action }];
  });
}

/**
 * Rejects rules for misspelled profiles or request types, which would silently have no effect. Skipped without profiles, because
 * the file may be shared with another gate.
 */
export function assertRulesApply(data: unknown, file: string, profiles: readonly Profile[]): void {
  for (const key of Object.keys(parse(RulesSchema, data, file).metrics)) {
    if (!key.includes('.') || profiles.length === 0) continue;
    const refuse = (what: string, known: readonly string[]): never => {
      throw new MistakeError(['metrics', key], `${file}: unknown ${what} in "${key}": use one of ${known.join(', ')}`);
    };
    const profile =
      profiles.find(({ name }) => key.startsWith(`${name}.`)) ??
      refuse(
        'profile',
        profiles.map(({ name }) => name),
      );
    const known = dryRun({ profile, seed: 1 }).classes.map((kind) => `${profile.name}.${kind}.p50Ms`);
    if (key.endsWith('.p50Ms') && !known.includes(key)) refuse('request type', known);
  }
}

export interface AcceptedRules {
  readonly rules: readonly Rule[];
  /** One note per entry in the file, saying whether it applies. */
  readonly notes: readonly string[];
}

/** Raises the thresholds of metrics with a regression that is still accepted on `today`, a date such as 2026-12-17. */
export function acceptRegressions(rules: readonly Rule[], data: unknown, file: string, today: string): AcceptedRules {
  const accepted = parseAccepted(data, file).filter((entry) => 'metric' in entry);
  const valid = accepted.filter(({ until }) => today <= until);
  return {
    rules: rules.map((rule) => valid.filter(({ metric }) => metric === rule.metric).reduce(widenRule, rule)),
    notes: accepted.map(({ metric, upTo, maxText, reason, commit, until }) => {
      const extent = upTo === undefined ? `to at most ${maxText}` : `of up to ${formatPercent(upTo)}`;
      const source = commit === undefined ? '' : ` (${commit.slice(0, 12)})`;
      return today <= until
        ? `A regression ${extent} in ${metric} is accepted until ${until}: ${reason}${source}`
        : `The accepted regression in ${metric} expired after ${until}: ${reason}${source}`;
    }),
  };
}

/** Marks the differences that are still accepted on `today`. The notes say which entries apply, have expired or match nothing. */
export function acceptDifferences(
  differences: readonly Difference[],
  data: unknown,
  file: string,
  today: string,
): { differences: Difference[]; notes: string[] } {
  const entries = parseAccepted(data, file)
    .filter((entry) => 'difference' in entry)
    .sort((a, b) => b.until.localeCompare(a.until));
  const blocking = blockingDifferences(differences);
  const matches = new Map(blocking.map((each) => [each, entries.find((entry) => covers(entry, each))]));
  const describe = (entry: (typeof entries)[number]): string[] => {
    const covered = blocking.filter((each) => covers(entry, each));
    if (covered.length === 0)
      return [
        unusedAcceptanceText(
          entry,
          blocking.find(({ name }) => name === entry.difference),
        ),
      ];
    if (!covered.some((each) => matches.get(each) === entry)) return [];
    const parts = covered.map(({ name }) => name).filter((name) => name !== entry.difference);
    const isValid = today <= entry.until;
    const canStopWrites = covered.some((each) => each.canStopWrites);
    return [
      acceptanceText(entry, isValid, canStopWrites),
      ...(isValid && parts.length > 0 ? [wholeListText(entry, parts)] : []),
    ];
  };
  return {
    differences: differences.map((each) => {
      const until = matches.get(each)?.until ?? '';
      return today <= until ? { ...each, acceptedUntil: until } : each;
    }),
    notes: entries.flatMap(describe),
  };
}

function covers(
  { difference, to }: z.infer<typeof AcceptedDifferenceSchema>,
  { name, candidate, partOf = [] }: Difference,
): boolean {
  if (to === undefined) return difference === name || partOf.includes(difference);
  return difference === name && candidate !== undefined && canonicalValue(name, to) === canonicalValue(name, candidate);
}

function widenRule(rule: Rule, { upTo = 0, max = 0, until }: z.infer<typeof AcceptedRegressionSchema>): Rule {
  if (max > (rule.acceptedMax ?? 0)) return { ...rule, acceptedMax: max, acceptedUntil: until };
  if (upTo <= rule.smallestEffect) return rule;
  return { ...rule, smallestEffect: upTo, margin: Math.max(rule.margin, upTo), acceptedUntil: until };
}

function parse<Schema extends z.ZodType>(
  schema: Schema,
  data: unknown,
  file: string,
  at: readonly PropertyKey[] = [],
): z.infer<Schema> {
  if (data === null) throw new UsageError(`${file} is empty: start the file with schemaVersion: 1`);
  const parsed = schema.safeParse(data, { error: mistakeText });
  if (parsed.success) return parsed.data;
  const first = parsed.error.issues[0]!;
  const issue = { ...first, path: [...at, ...first.path] };
  const place = issue.path.length === 0 ? '' : `${issue.path.map(String).join('.')}: `;
  if (issue.code === 'invalid_key') {
    throw new MistakeError(issue.path, `${file}: metrics: unknown key "${String(issue.path.at(-1))}": ${METRIC_HINT}`);
  }
  if (issue.code !== 'unrecognized_keys') throw new MistakeError(issue.path, `${file}: ${place}${issue.message}`);
  throw new MistakeError([...issue.path, issue.keys[0]!], `${file}: ${place}unknown key "${issue.keys[0]}"`);
}
