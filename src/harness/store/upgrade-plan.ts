/** Adds what a report shows to a plan of version 1. It keeps all its fields, and is not judged again. */
import { definedOf } from '../../common/base/defined.ts';
import { plannedSize } from '../rules/planning/chosen.ts';
import { IDLE_WAL_BYTES, MAX_DATABASE_BYTES, minVolumeFor, withVolumeSizes } from '../rules/sizing.ts';
import { SNAPSHOT_COUNT_BEFORE_3_6 } from '../rules/wal.ts';
import type { Version1Needs, Outlook, Version1Plan } from '../results/plan.ts';
import { formatBytes } from '../base/format/figures.ts';
import type { Sizing } from '../results/run/index.ts';

export function upgradePlan(stored: Version1Plan): Version1Plan {
  const plan = withSizings(stored);
  return Object.hasOwn(plan, 'outlook') ? plan : { ...plan, outlook: reconstructOutlook(plan) };
}

/** Releases up to 1.3.0 stored the facts of the outlook in separate fields, and listed remedies without an order. */
function reconstructOutlook(plan: Version1Plan): Outlook {
  const { isQuotaFull, beyond, horizon, presentQuotaLasts, forecast, mainAssumption } = plan;
  const { sizing, restsOnSizes } = plannedSize(plan).order;
  const alertDay = isQuotaFull ? horizon.from : presentQuotaLasts?.value;
  const quotaDay = alertDay && alertDay <= horizon.until ? alertDay : undefined;
  const isTooLarge = beyond?.figure === 'databaseBytes';
  const day = quotaDay ?? (isTooLarge ? beyond.day : undefined);
  const quotaBytes = (quotaDay && sizing.currentQuotaBytes) || sizing.quotaBytes;
  const raise = plan.managed || quotaBytes >= sizing.quotaBytes ? [] : [raiseStep(sizing)];
  return {
    state: isQuotaFull ? 'full' : day ? 'outgrows' : restsOnSizes ? 'uncertain' : 'fits',
    verdict: isQuotaFull ? 'fail' : isTooLarge || restsOnSizes ? 'inconclusive' : 'pass',
    quotaBytes,
    ...definedOf({ day, assumption: restsOnSizes && mainAssumption }),
    ...(forecast && quotaBytes === sizing.quotaBytes && { forecast }),
    steps: day === undefined ? [] : [...(isTooLarge || raise.length === 0 ? plan.remedies : []), ...raise],
  };
}

function raiseStep({ quotaBytes, volumeBytes }: Sizing): Outlook['steps'][number] {
  return {
    id: 'raise-quota',
    text: `Raise the quota to ${formatBytes(quotaBytes)}. This requires volumes of ${formatBytes(volumeBytes)} or more.`,
    command: `--quota-backend-bytes=${quotaBytes}`,
    savesBytes: 0,
  };
}

function withSizings(stored: Version1Plan): Version1Plan {
  const plan = { ...stored, inputs: stored.inputs.map(withInputId) };
  if (Object.hasOwn(plan.order, 'sizing')) return plan;
  const withSizing = <Needs extends Version1Needs>(needs: Needs): Needs => ({
    ...needs,
    order: { ...needs.order, sizing: reconstructSizing(needs, plan) },
  });
  const sized = { ...withSizing(plan), ...(plan.target && { target: withSizing(plan.target) }) };
  const { quotaBytes, order } = plannedSize(sized);
  const { sizing, minimum } = order;
  const warning = `This plan was made by an earlier release. Its minimum volume is too small for its ${formatBytes(sizing.quotaBytes)} quota, which needs ${formatBytes(sizing.minVolumeBytes)}.`;
  const hasDates = quotaBytes.value === sizing.quotaBytes && sizing.peakBytes < MAX_DATABASE_BYTES;
  return {
    ...sized,
    ...(hasDates && { forecast: { alert: plan.alertReached, full: plan.quotaReached } }),
    ...(minimum && minimum.sizeBytes < sizing.minVolumeBytes && { warnings: [...plan.warnings, warning] }),
  };
}

/** Earlier releases stored an input's name without its id. */
function withInputId(input: Version1Plan['inputs'][number]): Version1Plan['inputs'][number] {
  return input.name.startsWith('a round trip') ? { ...input, id: input.id ?? 'round-trip' } : input;
}

/** Releases up to 1.2.0 assumed Kubernetes, and a WAL of fixed size. */
function reconstructSizing({ order, quotaBytes: minQuota, diskSizeBytes }: Version1Needs, plan: Version1Plan): Sizing {
  const { id, recommendedBytes: quotaBytes = minQuota.value } = order.quota ?? {};
  const sizing = withVolumeSizes({
    databaseBytes: order.databaseBytes.value,
    peakBytes: order.databaseBytes.value,
    isKubernetes: true,
    isMeasured: plan.leftOut === undefined,
    quotaBytes,
    quotaReason: id === 'maximum' ? id : quotaBytes > minQuota.value ? 'custom-resources' : 'database',
    ...(plan.presentQuotaBytes !== undefined && { currentQuotaBytes: plan.presentQuotaBytes }),
    snapshotCount: SNAPSHOT_COUNT_BEFORE_3_6,
    walBytes: IDLE_WAL_BYTES,
  });
  return diskSizeBytes >= minVolumeFor(quotaBytes) ? { ...sizing, volumeBytes: diskSizeBytes } : sizing;
}
