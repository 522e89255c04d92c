/** What the upgrades share. */
import { isDeepStrictEqual } from 'node:util';

/** A result as an earlier release stored it, possibly without these fields. */
export type Lacking<Current, Field extends keyof Current> = Omit<Current, Field> & Partial<Pick<Current, Field>>;

/** Replaces stored values that are wrong or harmful, and keeps each under `superseded`. */
export function supersede<Stored extends { readonly superseded?: Record<string, unknown> | undefined }>(
  stored: Stored,
  corrected: Partial<Stored>,
): Stored {
  const replaced = Object.entries(stored).filter(
    ([field, value]) =>
      value !== undefined && field in corrected && !isDeepStrictEqual(value, corrected[field as keyof Stored]),
  );
  if (replaced.length === 0) return { ...stored, ...corrected };
  return { ...stored, ...corrected, superseded: { ...Object.fromEntries(replaced), ...stored.superseded } };
}
