/** Messages for the causes of a probe's missed checks, and their remedies. */
import type { Speed } from '../../../common/disk-models/index.ts';
import type { DiskCause } from './cause.ts';
import type { HostCause } from './host.ts';
import { formatBytes, formatCount, formatMs, formatPercent, formatSeconds } from '../../base/format/figures.ts';
import { formatCheck } from '../../results/run/index.ts';
import { remedyText } from './checks.messages.ts';
import { lookUpWording, type Wording } from '../look-up.messages.ts';

type Cause = DiskCause | HostCause;

const RATES = {
  writes: (perS: number): string => formatCheck(perS, 'IOPS'),
  writtenBytes: (perS: number): string => `${formatBytes(perS)}/s`,
  fsyncs: (perS: number): string => `${formatCount(perS)} fsyncs/s`,
};

const CAUSES: Wording<Cause, string> = {
  'slow-sync': ({ measured }) =>
    `high latency per write; even a small fsync takes ${formatMs(measured)} with no other load`,
  'wakes-up': ({ measured }) => `the disk takes ${formatMs(measured)} to wake up from idle`,
  'low-throughput': ({ measured }) => `write throughput is limited to about ${RATES.writtenBytes(measured)}`,
  'low-iops': ({ measured }) => `random writes are limited to about ${RATES.writes(measured)}`,
  'burst-credits': ({ measured, burstPerS, counted }) =>
    `the volume’s burst credits ran out, and it slowed from at least ${RATES[counted](burstPerS)} to ${RATES[counted](measured)}`,
  'other-writer': ({ command, peakBytesPerS, idleWritesPerS }) => {
    const writer = `another process${command === undefined ? '' : ` (${command})`}`;
    return idleWritesPerS === undefined
      ? `fsyncs were slow while ${writer} used this disk at ${RATES.writtenBytes(peakBytesPerS)}`
      : `${writer} keeps this disk busy with ${formatCount(idleWritesPerS)} writes/s`;
  },
  stalls: ({ count, measured, everyS }) =>
    everyS === null
      ? `the disk stalled for up to ${formatMs(measured)}`
      : `the disk stalled ${count} times for up to ${formatMs(measured)}, on average ${formatSeconds(everyS)} apart`,
  'host-quota': ({ measured }) => `a CPU limit throttled the probe ${formatPercent(measured)} of the time`,
  'host-steal': ({ measured }) => `the hypervisor withheld a CPU ${formatPercent(measured)} of the time (steal time)`,
  'host-busy': ({ measured }) => `other processes kept all CPUs busy ${formatPercent(measured)} of the time`,
  'host-paused': ({ measured }) => `the host froze the probe ${formatPercent(measured)} of the time`,
};

function mayBeDisk(cause: Cause): boolean {
  return 'mayBeDisk' in cause && cause.mayBeDisk;
}

export function causeText(cause: Cause): string {
  const text = lookUpWording(CAUSES, cause, undefined);
  return mayBeDisk(cause) ? `${text}, mostly during disk I/O, so the disk may be stopping the host` : text;
}

/** This rate leaves gaps between fsyncs of up to 200 ms. */
const RULE_OUT_DISK =
  'To rule out the disk, run etcdmark probe with --rate 5 (fsyncs/s). If the disk passes or stays inconclusive, the host is the likely cause.';

export function causeRemedyText(cause: Cause): string {
  if (mayBeDisk(cause)) return `${RULE_OUT_DISK} ${remedyText(cause.remedy)}`;
  if (cause.id === 'slow-sync')
    return `Use storage that completes a small fsync in under ${formatMs(cause.targetMs)}, such as a local SSD with power-loss protection.`;
  if (!('provision' in cause)) return remedyText(cause.remedy);
  const [amount, most] = [speedText(cause.provision), speedText(cause.worstCase ?? {})];
  const worstCase = most && ` In the worst case, without a burst allowance, it takes ${most}.`;
  if (cause.cgroup !== undefined)
    return `Allow the cgroup ${cause.cgroup} at least ${amount}, or remove its write limit.${worstCase}`;
  return cause.id === 'burst-credits'
    ? `Provision a baseline of at least ${amount}, so that the volume needs no burst credits.${worstCase}`
    : `Provision at least ${amount}, and check that the instance allows as much.${worstCase}`;
}

function speedText({ iops, mibPerS }: Partial<Speed>): string {
  return [iops && formatCheck(iops, 'IOPS'), mibPerS && formatCheck(mibPerS, 'MiB/s')].filter(Boolean).join(' and ');
}
