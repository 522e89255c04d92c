/** Migrates a model of version 1, which has some facts only in its title, source, note and objection. Nothing else reads those texts. */
import { GIB } from '../base/byte-units.ts';
import { definedOf } from '../base/defined.ts';
import type { DiskModel, MeasuredLimit } from './model.ts';
import { modelQuantileMs } from './modelled-volume.ts';
import { isShortProbe, type ProbeExtent, probeFacts } from './probe-facts.ts';

const PROVISIONAL_NOTE = 'The probe was short, so this model is provisional.';
/** The recipes whose source does not give the duration of the whole probe. */
const STEPPED_RECIPES = ['ladder', 'together'];

const DURABILITY_DOUBT = /filesystem$|cache flushes|does not reach the disk|cache acknowledges/;
/** A latency failure took the place of the doubt about these volume classes. */
const VOLATILE_CLASS =
  /^(tmpfs|ramfs|ram-disk|overlay|nfs|cifs|smb3?|9p|virtiofs|fuse\S*|ceph|glusterfs|lustre|beegfs|gpfs|afs) at /;
const LOAD_MISS = /^(WAL fsync|Backend commit|Write latency) p99|too close to|too few samples|was interrupted/;

/** Assumed: the search covered etcd's default quota, or 20 minutes of its writes, which is about twice their history. */
const [MIN_DATABASE_BYTES, DATABASE_WRITES_S] = [2 * GIB, 1200];
/** A failing probe could stop after this long, so a longer one says nothing about the trials. */
const EARLY_STOP_S = 29;

/** The p99.9 as a share of the longest fsync. Fitted: a saturated volume with 8 MiB/s had 0.3. */
const MIN_QUEUE_TAIL_SHARE = 0.2;

const UNKNOWN_END = {
  verdict: 'inconclusive',
  text: 'this model from etcdmark 1.6.0 does not show whether a stall ended its search, so repeat probe --find-knee',
} as const;

export function upgradeModel(stored: DiskModel): DiskModel {
  const model = withFindings(stored);
  return model.confidence === 'measured' ? { ...model, probe: probeFacts(model, parseExtent(model)) } : model;
}

function parseExtent(model: DiskModel): ProbeExtent {
  const { recipe, samples } = parseSource(model);
  return {
    isShort: isShortProbe(probedDurationS(model) ?? Infinity) || model.note?.includes(PROVISIONAL_NOTE) === true,
    // The title starts with the volume's name if the user gave one, and otherwise with its class.
    volumeClass: model.title.split(' ')[0],
    sustainedSyncs: recipe === 'sustained' ? samples : 0,
  };
}

/** Undefined if the model does not tell. */
function probedDurationS(model: DiskModel): number | undefined {
  const { recipe, samples } = parseSource(model);
  if (recipe === undefined || STEPPED_RECIPES.includes(recipe) || model.latency.kind !== 'measured') return undefined;
  return samples / model.latency.tables[0]!.ratePerS;
}

function parseSource({ sources: [source = ''] }: DiskModel): { recipe: string | undefined; samples: number } {
  const [, recipe, samples = 0] = /--recipe (\S+): (\d+) samples$/.exec(source) ?? [];
  return { recipe, samples: Number(samples) };
}

/** Adds the fields that models up to 1.6.0 lack. */
function withFindings(model: DiskModel): DiskModel {
  const { objection, volume } = model;
  const isDoubted = objection?.verdict === 'inconclusive' && DURABILITY_DOUBT.test(objection.text);
  const known: DiskModel = isDoubted ? { ...model, objection: { ...objection, kind: 'durability' } } : model;
  if (volume?.limit === undefined || volume.limit.conditions) return known;
  const { limit } = volume;
  const { text, isStrict, resource, failedFactor, writes } = limit;
  const databaseBytes = Math.max(MIN_DATABASE_BYTES, DATABASE_WRITES_S * writes.walBytesPerS);
  const failedAt =
    failedFactor === undefined
      ? undefined
      : {
          text,
          isStrict,
          resource,
          writesPerS: failedFactor * writes.writesPerS,
          walBytesPerS: failedFactor * writes.walBytesPerS,
        };
  return {
    ...known,
    ...definedOf({ objection: upgradeObjection(known, limit) }),
    volume: { ...volume, failedAt, limit: { ...limit, conditions: { databaseBytes, trialS: deriveTrialS(model) } } },
  };
}

/** A failure was the load's only if the search or its first probe found a rate limit. */
function upgradeObjection(model: DiskModel, { resource, failedFactor }: MeasuredLimit): DiskModel['objection'] {
  const { objection, title } = model;
  if ((resource ?? model.volume?.unthrottledSyncMs) === undefined && failedFactor !== undefined)
    return objection ?? UNKNOWN_END;
  if (objection === undefined || VOLATILE_CLASS.test(title)) return objection;
  const isLoad = objection.text.startsWith('Longest stall') ? hasQueueTail(model) : LOAD_MISS.test(objection.text);
  return isLoad ? { ...objection, kind: 'load' } : objection;
}

/** A queue grows gradually, so many fsyncs come near the longest one. A stall hits only one. */
function hasQueueTail(model: DiskModel): boolean {
  const longestMs = Math.max(model.stalls?.lengthMs ?? 0, modelQuantileMs(model, 1));
  return modelQuantileMs(model, 0.999) >= MIN_QUEUE_TAIL_SHARE * longestMs;
}

/** Full trials took as long as the first probe. */
function deriveTrialS(model: DiskModel): number | undefined {
  const { objection } = model;
  const probedS = probedDurationS(model) ?? Infinity;
  return probedS < (objection?.verdict === 'fail' ? EARLY_STOP_S : Infinity) ? probedS : undefined;
}
