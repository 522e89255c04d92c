/** Formats the parts of a Run or Probe that several messages name, such as its target, cluster and start time. */
import { instantMs, instantText } from '../../../common/base/instant.ts';
import {
  pluralize,
  formatMs,
  formatNumber,
  formatBytes,
  formatCount,
  formatQuantity,
  formatSeconds,
} from '../../base/format/figures.ts';
import { isMeasured } from './latency-values.ts';
import type { Probe } from './probe.ts';
import type { FsyncDelay, Run, MeasuredRun } from './run.ts';
import { MIB } from '../../../common/base/byte-units.ts';
import type { Check } from './check.ts';
import type { DiskSpeed } from './maintenance.ts';

/** Describes the target and any remote load generators. The bundled server must never be mistaken for etcd. */
export function targetText(run: Run): string {
  const { kind, version, members, diskModel, tls } = run.target;
  const count =
    (run.target.isBehindProxy ? 'behind a grpc-proxy' : pluralize(members, 'member')) + (tls ? ' with TLS' : '');
  const model = diskModel === undefined ? '' : `, disk model ${diskModel}`;
  switch (kind) {
    case 'bundled':
      return `bundled cluster (not etcd), ${count}${model}`;
    case 'etcd':
      return `etcd ${version}, ${count} on this host${model}`;
    case 'endpoints':
      return `etcd ${version} at the given endpoints, ${count}${generatorsText(run.generator)}`;
  }
}

/** States what a real etcd got of each disk model. Empty if there are none. */
export function fsyncDelayText(delays: readonly (FsyncDelay & { readonly name: string })[]): string {
  const { delayed = [], slower = [] } = Object.groupBy(delays, ({ modelMs, diskMs }) =>
    modelMs > diskMs ? 'delayed' : 'slower',
  );
  const typical = delayed.map(({ name, modelMs }) => `${name} (${formatMs(modelMs)})`).join(', ');
  return [
    ...(typical
      ? [
          `etcd got only the typical fsync latency of ${typical}; the latency tail and the IOPS limit were not simulated.`,
        ]
      : []),
    ...slower.map(
      ({ name, modelMs, diskMs }) =>
        `This host’s disk is too slow to simulate ${name}, so etcd ran without a delay: an fsync takes ${formatMs(diskMs)}, against ${formatMs(modelMs)} in the model.`,
    ),
  ].join(' ');
}

function generatorsText({ each = [], startSkewMs = 0 }: Run['generator']): string {
  if (each.length === 0) return '';
  const hosts = new Set(each.map(({ host }) => host));
  const from = hosts.size > 4 ? `${hosts.size} hosts` : [...hosts].join(', ');
  return `, load from ${from}${each.length === 1 ? '' : ` (started within ${formatMs(startSkewMs)})`}`;
}

/** `14 March 2026, 09:26:53 UTC`, independent of the locale. */
export function formatInstant(iso: string): string {
  const ms = instantMs(iso);
  if (Number.isNaN(ms)) return iso;
  const day = new Intl.DateTimeFormat('en-GB', { dateStyle: 'long', timeZone: 'UTC' }).format(ms);
  return `${day}, ${instantText(ms).slice(11, 19)} UTC`;
}

/** Describes how a running etcd affected the probe. Each item is an independent clause without final punctuation. */
export function liveEtcdTexts({ liveEtcd }: Pick<Probe, 'liveEtcd'>): string[] {
  if (liveEtcd === undefined) return [];
  const { pid, evidence, pacedToPerS, walFsyncMs, unreadable } = liveEtcd;
  const detection = pid === undefined ? evidence : `an etcd process is running here (pid ${pid})`;
  const own = isMeasured(walFsyncMs)
    ? formatLiveFsyncLatency(walFsyncMs.count, walFsyncMs.p99)
    : unreadable && `etcd's own fsync latency is unknown (${unreadable})`;
  return [
    pacedToPerS === undefined
      ? detection
      : `the probe is limited to ${formatNumber(pacedToPerS)} fsyncs/s because ${detection}`,
    ...(own === undefined ? [] : [own]),
  ];
}

/** With fewer samples, the p99 is just the slowest fsync. */
const MIN_SAMPLES_FOR_P99 = 100;

function formatLiveFsyncLatency(count: number, p99Ms: number): string {
  if (count < MIN_SAMPLES_FOR_P99) return `etcd has made only ${pluralize(count, 'fsync')} since it started`;
  return `etcd's own WAL fsync p99 since it started is ${formatMs(p99Ms)} (${pluralize(count, 'sample')})`;
}

/** The number of members that shared one disk. Undefined if each had its own disk or disk model. */
export function membersSharingDisk({ target }: MeasuredRun): number | undefined {
  return target.colocated === true && target.members > 1 && target.diskModel === undefined ? target.members : undefined;
}

export function formatCheck(value: number, unit: Check['unit']): string {
  if (unit === 'MiB/s') return `${formatBytes(value * MIB)}/s`;
  return unit === 'IOPS' ? `${formatCount(value)} IOPS` : formatQuantity(value, unit);
}

/** Estimates have two significant digits, and none below a tenth of a second. */
export function roughTimeText(seconds: number): string {
  return formatSeconds(Number(seconds < 1 ? seconds.toFixed(1) : seconds.toPrecision(2)));
}

export function diskSpeedText({ writeBytesPerS, readBytesPerS, isAssumed, mayBeBurst }: DiskSpeed): string {
  const write = `${formatBytes(writeBytesPerS)}/s`;
  if (isAssumed) return `The disk’s throughput was not measured, so time estimates assume ${write}.`;
  const basis = readBytesPerS
    ? `Estimated for ${write} of writes and ${formatBytes(readBytesPerS)}/s of reads.`
    : `Estimated for ${write} of writes, assuming that reads are as fast.`;
  return mayBeBurst ? `${basis} That throughput may be a burst, so maintenance can take longer.` : basis;
}
