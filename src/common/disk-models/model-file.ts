/** Loads a disk model from the catalog, or from a file written by `probe --save-model`. */
import * as z from 'zod';
import { definedOf } from '../base/defined.ts';
import { errorCode, errorMessage, UsageError } from '../base/errors.ts';
import { shellWord } from '../base/shell.ts';
import { mistakeText } from '../base/schema-mistakes.ts';
import { findDiskModel } from './catalogue.ts';
import type { DiskModel } from './model.ts';
import { upgradeModel } from './upgrade-model.ts';
import { isModelFile } from './volume-names.ts';

const positive = z.number().positive();
const amount = z.number().nonnegative();
const share = z.number().min(0).max(1);
const resource = z.enum(['iops', 'mibPerS']).optional();
const writes = z.strictObject({
  writesPerS: amount,
  walBytesPerS: amount,
  burstWritesPerS: amount,
  burstWalBytesPerS: amount,
  burstRevocationsPerS: amount,
});

const DISK_MODEL_VERSION = 2;

const Version1Schema = z.strictObject({
  schemaVersion: z.literal(1),
  kind: z.literal('disk-model'),
  name: z.string().min(1).max(100),
  title: z.string(),
  asOf: z.string(),
  sources: z.array(z.string()),
  confidence: z.enum(['measured', 'high', 'medium', 'low']),
  note: z.string().optional(),
  writesPerSync: positive,
  bytesPerS: positive,
  latency: z.discriminatedUnion('kind', [
    z.strictObject({
      kind: z.literal('lognormal'),
      medianUs: positive,
      sigma: amount,
      outliers: z.strictObject({ share, fromMs: amount, toMs: amount }),
    }),
    z.strictObject({
      kind: z.literal('measured'),
      tables: z
        .array(
          z.strictObject({ ratePerS: positive, quantiles: z.array(z.strictObject({ q: share, us: positive })).min(2) }),
        )
        .min(1),
    }),
  ]),
  limits: z.array(
    z.strictObject({ unit: z.enum(['writes', 'bytes']), baselinePerS: positive, burstPerS: positive, credits: amount }),
  ),
  episodes: z.strictObject({ everyS: positive, lengthS: positive, factor: positive }).optional(),
  stalls: z.strictObject({ everyS: positive, lengthMs: positive }).optional(),
  objection: z
    .strictObject({
      verdict: z.enum(['fail', 'inconclusive']),
      text: z.string(),
      profile: z.string().optional(),
      kind: z.enum(['load', 'durability']).optional(),
    })
    .optional(),
  volume: z
    .strictObject({
      sizeBytes: amount,
      iops: positive,
      unthrottledSyncMs: positive,
      passedLoad: z.strictObject({
        size: z.strictObject({ unit: z.enum(['nodes', 'jobs']), count: positive }).optional(),
        writes,
        databaseBytes: amount,
        isStrict: z.boolean(),
      }),
      probedFor: z.strictObject({ iops: amount, mibPerS: amount }),
      limit: z.strictObject({
        text: z.string(),
        writes,
        failedFactor: positive.optional(),
        isLowerBound: z.boolean(),
        isUnconfirmed: z.literal(true).optional(),
        isStrict: z.boolean(),
        resource,
        conditions: z
          .strictObject({
            trialS: positive.optional(),
            databaseBytes: amount,
            jobDurationS: amount.optional(),
            syncP99Ms: amount.optional(),
            drainedS: amount.optional(),
          })
          .optional(),
      }),
      failedAt: z.strictObject({
        text: z.string(),
        writesPerS: positive,
        walBytesPerS: positive,
        isStrict: z.boolean(),
        resource,
      }),
      wakeUpMs: positive,
      readBytesPerS: positive,
      pagewiseBytesPerS: positive,
      mayBeBurst: z.literal(true),
    })
    .partial()
    .optional(),
});

const ModelFileSchema = Version1Schema.extend({
  schemaVersion: z.literal(DISK_MODEL_VERSION),
  probe: z.strictObject({ isProvisional: z.boolean(), mayHaveCredits: z.boolean() }).optional(),
}).refine(({ confidence, probe }) => confidence !== 'measured' || probe !== undefined, {
  path: ['probe'],
  error: 'is required in a measured model',
});

export function serializeModel({ savedS: _savedS, ...model }: DiskModel): string {
  return JSON.stringify({ schemaVersion: DISK_MODEL_VERSION, kind: 'disk-model', ...model }, null, 1) + '\n';
}

/** Parses a model file. `name` identifies the file in errors. Throws UsageError. */
export function parseModel(text: string, name: string): DiskModel {
  if (text.includes('\0')) throw new UsageError(`${name} is not UTF-8: save it as UTF-8`);
  let value: unknown;
  try {
    value = JSON.parse(text.replace(/^\uFEFF/, ''));
  } catch {
    throw new UsageError(
      `${name} is not a disk model, because it is not valid JSON: use a file written by probe --save-model`,
    );
  }
  const { kind, schemaVersion } = Object(value) as { kind?: unknown; schemaVersion?: unknown };
  if (kind === 'disk-model' && Number.isInteger(schemaVersion) && Number(schemaVersion) > DISK_MODEL_VERSION) {
    throw new UsageError(
      `${name} is a disk model of version ${Number(schemaVersion)}, but this etcdmark reads only up to version ${DISK_MODEL_VERSION}: use a newer etcdmark`,
    );
  }
  const result = (schemaVersion === 1 ? Version1Schema : ModelFileSchema).safeParse(value, { error: mistakeText });
  if (!result.success) {
    const [issue] = result.error.issues;
    const where = issue?.path.length ? `${issue.path.map(String).join('.')}: ` : '';
    throw new UsageError(`${name} is not a disk model: ${where}${issue?.message ?? 'invalid'}`);
  }
  const { schemaVersion: version, kind: _kind, note, episodes, stalls, objection, volume, ...rest } = result.data;
  const { probe, ...required } = { probe: undefined, ...rest };
  const model = { ...required, ...definedOf({ note, episodes, stalls, objection, volume, probe }) };
  return version === 1 ? upgradeModel(model) : model;
}

/** Loads a model by name or file path. Throws UsageError. */
export function readDiskModel(text: string, readText: (path: string) => string): DiskModel {
  if (!isModelFile(text)) return findDiskModel(text);
  let content: string;
  try {
    content = readText(text);
  } catch (error) {
    if (errorCode(error) === 'EISDIR')
      throw new UsageError(
        `${text} is a directory, not a disk model: measure it with etcdmark probe ${shellWord(text)} --save-model disk.json, and use disk.json`,
      );
    throw new UsageError(`cannot read disk model ${text}: ${errorMessage(error)}`);
  }
  return parseModel(content, text);
}
