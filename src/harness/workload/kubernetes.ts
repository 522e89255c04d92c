/** Kubernetes constants shared by the rollout and jobs models. */
import * as z from 'zod';
import { COUNT } from '../../common/base/units.ts';
import { numeric } from './quantities.ts';

/** `kwok` simulates nodes. It writes one status when a pod starts, and no event. */
export const KubeletSchema = z.enum(['real', 'kwok']).default('real');

/**
 * Per-pod writes that only a real kubelet sends. Source: assumed. At startup: the statuses ContainerCreating, IP
 * assigned and Running, and the events Pulled, Created and Started. When stopping a running pod: the final status and
 * the Killing event.
 */
export const KUBELET_WRITES = {
  real: { startStatuses: 3, startEvents: 3, stopStatuses: 1, stopEvents: 1 },
  kwok: { startStatuses: 0, startEvents: 0, stopStatuses: 0, stopEvents: 0 },
} as const;

/** A whole number from 1 to `maxCount`. */
export function countUpTo(maxCount: number): z.ZodType<number, number | string> {
  // The first call of toLocaleString loads locale data, which would slow every start.
  const error = (): string => `must be a whole number from 1 to ${maxCount.toLocaleString('en')}`;
  return numeric(z.int({ error }).min(1, { error }).max(maxCount, { error }), COUNT);
}

/** A controller rate limit. The maximum is far above what one controller can send. */
export const QpsSchema = countUpTo(100_000);
