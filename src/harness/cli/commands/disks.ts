/** `etcdmark disks`: lists the built-in disk models with their latencies, limits and sources. */
import {
  ALL_DISK_MODELS,
  DISK_ALIASES,
  findDiskModel,
  modelQuantileMs,
  publishedMeasurements,
  type DiskModel,
} from '../../../common/disk-models/index.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { IDLE_CLUSTER } from '../../rules/planning/load.ts';
import { judgeFit } from '../../rules/planning/fit.ts';
import { fitText } from '../../rules/disk-models.messages.ts';
import type { KnownDisk } from '../../results/documents.ts';
import { describeDisks } from '../../jobs/disk/report/disks.ts';
import { blocksForFormat } from '../../report/blocks.ts';
import { toText } from '../../report/formats/text.ts';
import { defineCommand } from '../command.ts';
import { DISKS_USAGE } from '../usage/disks.ts';

export const disksCommand = defineCommand({
  ...DISKS_USAGE,
  run: async ({ model: names, json, details }, context) => {
    const areNamed = names.length > 0;
    const disks = (areNamed ? names.map(findDiskModel) : ALL_DISK_MODELS).map(summarizeModel);
    const result = { schemaVersion: 1, kind: 'disks', disks } as const;
    const options = { ...context.textOptions, details: details || areNamed };
    // `print` loads the reports of all results.
    if (json) await (await import('../print.ts')).print(result, { json }, context);
    else context.stdout.write(toText(blocksForFormat('text', describeDisks(result, options)), options));
    return EXIT.done;
  },
});

function summarizeModel(model: DiskModel): KnownDisk {
  const { name, title, asOf, confidence, note, sources } = model;
  const writes = model.limits.find(({ unit }) => unit === 'writes');
  const p99Ms = modelQuantileMs(model, 0.99);
  const judged = judgeFit(model, IDLE_CLUSTER);
  return {
    name,
    aliases: [...DISK_ALIASES.keys()].filter((alias) => DISK_ALIASES.get(alias) === name),
    title,
    p50Ms: modelQuantileMs(model, 0.5),
    p99Ms,
    writesPerS: writes?.baselinePerS ?? null,
    burstWritesPerS: writes === undefined || writes.credits === 0 ? null : writes.burstPerS,
    verdict: judged.verdict,
    text: fitText(judged.ruling),
    asOf,
    confidence,
    ...(note === undefined ? {} : { note }),
    sources,
    measurements: publishedMeasurements(name),
  };
}
