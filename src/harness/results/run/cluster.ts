/** The description of the user's cluster that a result applies to. */
import * as z from 'zod';
import { storedObject } from './stored-object.ts';

const quantity = z.number().nonnegative().optional();

/** Contains only values that the user specified, without defaults. */
export const StatedClusterSchema = storedObject({
  nodes: quantity,
  pods: quantity,
  databaseBytes: quantity,
  /** Profile parameters from --set. */
  parameters: z.record(z.string(), z.string()).optional(),
  peerRttMs: quantity,
  /** The minimum write latency: the peer RTT plus a typical fsync. */
  leastWriteMs: quantity,
});
export type StatedCluster = z.infer<typeof StatedClusterSchema>;
