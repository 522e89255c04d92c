/** What is known of the disks of all members of a cluster. */
import { z } from 'zod';
import { RecommendationSchema } from './run/advice.ts';
import { documentOf, fields, flag, listOf, number, object, text, texts, verdict } from './run/fields.ts';
import { ProbeSchema, type Probe } from './run/probe.ts';

/** The round trip from one member to another. */
const MemberRttSchema = object({ from: text, to: text, ...fields(number, 'meanMs', 'p99Ms', 'samples') });
export type MemberRtt = z.infer<typeof MemberRttSchema>;

const FailedLinkSchema = object(fields(text, 'from', 'to', 'error'));
export type FailedLink = z.infer<typeof FailedLinkSchema>;

/** Something that is still in the cluster, or may be, and the command that deals with it. */
const LeftoverSchema = object(fields(text, 'text', 'command'));
export type Leftover = z.infer<typeof LeftoverSchema>;

const HostSchema = object({
  /** As the user named it. In a result with `storageClasses`, it is the name of a class. */
  host: text,
  verdict,
  probe: ProbeSchema.optional(),
  /** Why the disk was not measured, and what to do. */
  error: text.optional(),
  /** The disk is within the budget, but slower than the limit for a warning. */
  warning: text.optional(),
  /** What a class gave for the claim, as far as it could be read. `capacity` is as Kubernetes writes it, such as `8Gi`. */
  claim: object(fields(text.optional(), 'node', 'volume', 'capacity')).optional(),
  leftover: LeftoverSchema.optional(),
});
export type FleetHost = z.infer<typeof HostSchema>;

export const FleetSchema = documentOf('fleet', {
  verdict,
  /** The user accepts a failed disk with --accept. */
  accepted: z.literal(true).optional(),
  /** The best disk first. Hosts that were not measured are last. */
  hosts: listOf(HostSchema, 1),
  /** Pairs of hosts that slow each other down, and whether they were looked for. */
  sharedStorage: listOf(texts),
  sharedStorageChecked: flag,
  rttMs: listOf(MemberRttSchema),
  /** Hosts that cannot reach another on the port for peers. Absent if there are none. */
  failedLinks: listOf(FailedLinkSchema).optional(),
  /** What a write waits for, for each member as leader. The slowest leader is first. */
  writeWaits: listOf(object({ leader: text, p50Ms: number, p99Ms: number })),
  /** Heartbeat interval and election timeout for the slowest disk and the longest round trip. */
  timeouts: listOf(RecommendationSchema),
  /** StorageClasses were measured instead of hosts. `recommended` is the best one that passed. */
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
  /** Undefined if it was not looked for. */
  readonly sharedStorage: readonly (readonly [string, string])[] | undefined;
}

export type MeasuredHost = Pick<FleetHost, 'host' | 'probe' | 'error' | 'claim' | 'leftover'>;
