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
import { IDLE_CLUSTER } from '../../judge/plan/load.ts';
import { judgeFit } from '../../judge/plan/fit.ts';
import { fitText } from '../../wording/disk-models.ts';
import type { KnownDisk } from '../../results/documents.ts';
import { listOption } from '../../tasks/options/options.ts';
import { diskModelName } from '../../tasks/options/value-kinds.ts';
import { defineCommand } from '../command.ts';
import { DETAILS_OPTION, print } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';

export const disksCommand = defineCommand({
  name: 'disks',
  summary: SUMMARIES.disks,
  examples: [
    ['disks', 'List all built-in disk models'],
    ['disks gp3 io2:5000iops gp2:334GiB', 'Show specific models, with a size or provisioned IOPS'],
  ],
  options: {
    model: listOption('model', diskModelName, 'Disk models to show (default: all)'),
    details: { ...DETAILS_OPTION, help: 'Show the description and caveats of every model' },
  },
  run: async ({ model: names, json, details }, context) => {
    const areNamed = names.length > 0;
    const disks = (areNamed ? names.map(findDiskModel) : ALL_DISK_MODELS).map(summarizeModel);
    await print({ schemaVersion: 1, kind: 'disks', disks }, { json }, context, { details: details || areNamed });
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
