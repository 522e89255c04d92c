/** How long ago a cluster last compacted, by its members' metrics. */
type Times = Readonly<Partial<Record<'compactedAtS' | 'startedAtS', number | undefined>>>;

/** A member forgets that time when it restarts, so the age then counts from the earliest start. Undefined if it is unknown. */
export function compactionAge(
  members: readonly Times[],
  atMs: number,
): { readonly ageS: number; readonly wasCompacted: boolean } | undefined {
  const times = members.flatMap(({ compactedAtS }) => compactedAtS ?? []);
  if (times.length === 0) return undefined;
  const newest = Math.max(...times);
  const sinceS = newest > 0 ? newest : Math.min(...members.flatMap(({ startedAtS }) => startedAtS ?? []));
  if (sinceS === Infinity) return undefined;
  return { ageS: Math.max(0, atMs / 1_000 - sinceS), wasCompacted: newest > 0 };
}
