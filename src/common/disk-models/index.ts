/**
 * Disk models simulate the fdatasync latency of a given volume.
 *
 *   const disk = modelledDisk(nodeDisk(), { model: findDiskModel('gp3'), nowMs, random: seededRandom(1) });
 *
 * `modelledVolume` computes the latency of each fsync, and `modelledDisk` slows a real disk down to match. Every model has a date, sources
 * and a confidence. Low-confidence latencies are assumed, so present their results as estimates.
 */
export { flatLimit, type DiskModel, type LatencyModel, type LimitModel, type QuantilePoint } from './model.ts';
export { ALL_DISK_MODELS, DISK_MODELS, DISK_NAMES, findDiskModel, isUnlisted } from './catalogue.ts';
export { publishedMeasurements, withoutOverwrites, type PublishedMeasurement } from './measurements.ts';
export { DISK_ALIASES, parseVolumeName, resolveDiskAlias, volumeName } from './volume-names.ts';
export {
  instancePricePerMonth,
  PROVIDER_NAMES,
  findProvider,
  PROVIDERS,
  throughputText,
  type ProviderName,
} from './providers.ts';
export { canAttach, listInstanceTypes } from './instance-types.ts';
export { pricePerMonth, sizedVolume, type PriceList, type Speed, type Volume } from './volume-types.ts';
export { modelQuantileMs, type ModelledVolume } from './modelled-volume.ts';
export { modelledDisk, type ModelledDisk, type ModelledDiskOptions } from './modelled-disk.ts';
export { serializeModel } from './model-file.ts';
