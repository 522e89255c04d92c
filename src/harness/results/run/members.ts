/** What is known about each member of a running cluster. */
import * as z from 'zod';
import { storedObject } from './stored-object.ts';

const bytes = z.number().nonnegative();

/** These figures are from one member, and are never combined with those of another. */
const MemberDatabaseSchema = storedObject({
  fileBytes: bytes,
  /** The file without its free pages. */
  inUseBytes: bytes.optional(),
  /** Absent if the member does not report its quota. Negative if it has none. */
  quotaBytes: z.number().optional(),
});
export type MemberDatabase = z.infer<typeof MemberDatabaseSchema>;

export const MemberStateSchema = storedObject({
  /** In hexadecimal. */
  id: z.string().optional(),
  /** The member's name in the cluster. If that is unknown, its ID or address. */
  name: z.string(),
  /** A member that is `not-started` counts toward the quorum, but has never run. */
  role: z.enum(['voter', 'learner', 'not-started']),
  version: z.string().optional(),
  /** Absent if the member could not be read. */
  database: MemberDatabaseSchema.optional(),
  /** The alarms that this member raised. Absent if none is known. */
  alarms: z.array(z.string()).readonly().optional(),
  /** The member's name in a run's samples and events. */
  sampledAs: z.string().optional(),
});
export type MemberState = z.infer<typeof MemberStateSchema>;
