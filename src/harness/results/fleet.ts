/** The result of `fleet probe`. */
import * as z from 'zod';
import { RecommendationSchema } from './run/advice.ts';
import { SupersededSchema } from './run/check.ts';
import { documentSchema, fields, flag, listOf, number, object, text, texts, verdict } from './run/fields.ts';
import { ProbeSchema, type Probe } from './run/probe.ts';

/** The RTT from one member to another. */
const MemberRttSchema = object({ from: text, to: text, ...fields(number, 'meanMs', 'p99Ms', 'samples') });
export type MemberRtt = z.infer<typeof MemberRttSchema>;

const FailedLinkSchema = object(fields(text, 'from', 'to', 'error'));
export type FailedLink = z.infer<typeof FailedLinkSchema>;

/** A resource that may remain in the cluster, and the command that cleans it up. */
const LeftoverSchema = object(fields(text, 'text', 'command'));
export type Leftover = z.infer<typeof LeftoverSchema>;

const HostSchema = object({
  /** The host name as the user typed it, or the class name in a result with `storageClasses`. */
  host: text,
  verdict,
  probe: ProbeSchema.optional(),
  /** Why the disk was not measured, and what to do. */
  error: text.optional(),
  /** Set if the disk passed but exceeds the warning limit. */
  warning: text.optional(),
  /** The provisioned volume, as far as it was readable. `capacity` is a Kubernetes quantity, such as `8Gi`. */
  claim: object(fields(text.optional(), 'node', 'volume', 'capacity')).optional(),
  leftover: LeftoverSchema.optional(),
  superseded: SupersededSchema.optional(),
});
export type FleetHost = z.infer<typeof HostSchema>;

export const FleetSchema = documentSchema('fleet', {
  verdict,
  superseded: SupersededSchema.optional(),
  /** The user accepted a failed disk with --accept. */
  accepted: z.literal(true).optional(),
  /** Sorted best first, with unmeasured hosts last. */
  hosts: listOf(HostSchema, 1),
  /** Pairs of hosts that slow each other down, and whether that check ran. */
  sharedStorage: listOf(texts),
  sharedStorageChecked: flag,
  rttMs: listOf(MemberRttSchema),
  /** Links that failed on the peer port. Absent if there are none. */
  failedLinks: listOf(FailedLinkSchema).optional(),
  /** Estimated write latency with each member as leader, slowest first. */
  writeWaits: listOf(object({ leader: text, p50Ms: number, p99Ms: number })),
  /** Heartbeat interval and election timeout for the slowest disk and the highest RTT. */
  timeouts: listOf(RecommendationSchema),
  /** Set if StorageClasses were probed instead of hosts. `recommended` is the best class that passed. */
  storageClasses: object({ requestedBytes: number, recommended: text.optional() }).optional(),
  ...fields(text.optional(), 'startedAt', 'command'),
});
export type Fleet = z.infer<typeof FleetSchema>;

export interface RoundTrip {
  readonly from: string;
  readonly to: string;
  readonly peer: NonNullable<Probe['peers']>[number];
}

export interface FleetMeasurement {
  readonly hosts: readonly MeasuredHost[];
  readonly roundTrips: readonly RoundTrip[];
  readonly failedLinks?: readonly FailedLink[];
  /** Undefined if the check did not run. */
  readonly sharedStorage: readonly (readonly [string, string])[] | undefined;
}

export type MeasuredHost = Pick<FleetHost, 'host' | 'probe' | 'error' | 'claim' | 'leftover'>;
