/** What a probe measured about its host. The control is a thread without I/O that records how late it wakes up. */
import * as z from 'zod';
import { LatencySchema } from './latency.ts';
import { storedObject } from './stored-object.ts';
import { byTiming } from './timings.ts';

const quantity = z.number().nonnegative();

const TimingsSchema = storedObject(byTiming(() => LatencySchema.optional()));

/** The control's delays by when they began. A delay as long as the check's limit counts as 1, and a shorter one as its squared fraction. */
const OnsetsSchema = storedObject({
  duringIo: quantity,
  withoutIo: quantity,
  /** The fraction of the control's wake-ups that were due while the probe had I/O in flight. */
  ioShare: quantity,
  /** The same fraction among the wake-ups around the delays. */
  nearbyIoShare: quantity,
});
export type Onsets = z.infer<typeof OnsetsSchema>;

/** Views of the same calls, which tell the disk's latency from the host's. */
const HostSplitSchema = storedObject({
  /** The calls that began while the control was on time, as measured. */
  quiet: TimingsSchema,
  /** All calls, less the time for which the control was late. This view can prevent a pass, but never gives one. */
  net: TimingsSchema,
  /** The quiet calls, and those of all periods that no quiet calls represent. Only this view can give a pass. */
  representative: TimingsSchema.optional(),
  /** The fraction of the time that the control lost to the host, or that the calls waited for CPU if that is higher. */
  lateShare: quantity.optional(),
  /** What steal time and saturated CPUs can have added to a call without delaying the control. */
  unseenMs: quantity.optional(),
  delayOnsets: storedObject(byTiming(() => OnsetsSchema.optional())).optional(),
});
export type HostSplit = z.infer<typeof HostSplitSchema>;

export const HostDelaysSchema = storedObject({
  /** How long a thread that became runnable at a random time waited for the host. */
  wakeUpMs: LatencySchema,
  longestPauseMs: quantity,
  /** The fraction of the probe for which the control was late. */
  lateShare: quantity,
  /** The fraction of time stolen from each CPU that the probe could use. Empty if the kernel does not report it. */
  stealByCpu: z.array(storedObject({ cpu: z.int(), share: quantity })),
  /** The time for which a CPU quota throttled the probe, summed over the CPUs, as a fraction of its duration. At most 1. */
  throttledShare: quantity.optional(),
  /** The fraction of the probe for which other processes left no CPU free. */
  saturatedShare: quantity.optional(),
  /** The longest fsync or commit that was not just a host pause, and the longest of all without the control's delays. */
  longestCallMs: quantity,
  longestNetCallMs: quantity,
  split: HostSplitSchema,
  /** The control's longest delay in each second, on the time axis of the probe's `series`. */
  series: z.array(storedObject({ t: quantity, spanS: z.number().positive().optional(), maxMs: quantity })),
});
export type HostDelays = z.infer<typeof HostDelaysSchema>;
