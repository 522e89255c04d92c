/** Parses the files for `--rules` and `--accepted`. */
import { z } from 'zod';
import { MistakeError, UsageError } from '../../common/base/errors.ts';
import { mistakeText } from '../../common/base/schema-mistakes.ts';
import { formatPercent } from '../results/run/index.ts';
import {
  defaultLimits,
  knownMetric,
  METRIC_NAMES,
  metricOf,
  type MetricName,
  type Rule,
} from '../judge/gate/metrics.ts';
import { dryRun, PercentSchema, type Profile } from '../workload/index.ts';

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

const AcceptedSchema = z.strictObject({
  schemaVersion: z.literal(1, 'must be 1, without quotes'),
  accepted: z.array(
    z.strictObject({
      metric: MetricSchema,
      /** The gate still fails if the metric regresses by more than this. */
      upTo: ShareSchema,
      reason: z.string().min(1),
      /** The commit that caused the regression, if any. */
      commit: z
        .string()
        .regex(/^[0-9a-f]{7,64}$/, 'must be a quoted commit hash of 7 to 64 hex digits')
        .optional(),
      /** The last day on which the regression is accepted. */
      until: z.iso.date('must be a date such as 2027-03-31'),
    }),
  ),
});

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
  const { accepted } = parse(AcceptedSchema, data, file);
  const valid = accepted.filter(({ until }) => today <= until);
  return {
    rules: rules.map((rule) => {
      const [widest] = valid
        .filter(({ metric, upTo }) => metric === rule.metric && upTo > rule.smallestEffect)
        .sort((a, b) => b.upTo - a.upTo);
      if (widest === undefined) return rule;
      const { upTo, until } = widest;
      return { ...rule, smallestEffect: upTo, margin: Math.max(rule.margin, upTo), acceptedUntil: until };
    }),
    notes: accepted.map(({ metric, upTo, reason, commit, until }) => {
      const source = commit === undefined ? '' : ` (${commit.slice(0, 12)})`;
      return today <= until
        ? `A regression of up to ${formatPercent(upTo)} in ${metric} is accepted until ${until}: ${reason}${source}`
        : `The accepted regression in ${metric} expired after ${until}: ${reason}${source}`;
    }),
  };
}

function parse<Schema extends z.ZodType>(schema: Schema, data: unknown, file: string): z.infer<Schema> {
  if (data === null) throw new UsageError(`${file} is empty: start the file with schemaVersion: 1`);
  const parsed = schema.safeParse(data, { error: mistakeText });
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0]!;
  const place = issue.path.length === 0 ? '' : `${issue.path.map(String).join('.')}: `;
  if (issue.code === 'invalid_key') {
    throw new MistakeError(issue.path, `${file}: metrics: unknown key "${String(issue.path.at(-1))}": ${METRIC_HINT}`);
  }
  if (issue.code !== 'unrecognized_keys') throw new MistakeError(issue.path, `${file}: ${place}${issue.message}`);
  throw new MistakeError([...issue.path, issue.keys[0]!], `${file}: ${place}unknown key "${issue.keys[0]}"`);
}
