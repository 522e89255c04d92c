/** Reads alarms from the errors in Status, because the Alarm call itself writes through Raft. */

const ALARMS = ['NOSPACE', 'CORRUPT'];

export function parseAlarms(errors: readonly string[]): { alarms: string[]; alarmedIds: Record<string, string> } {
  const found = ALARMS.flatMap((name) =>
    alarmedMembers(errors, name)
      .slice(0, 1)
      .map((id) => [name, id] as const),
  );
  return { alarms: found.map(([name]) => name), alarmedIds: Object.fromEntries(found) };
}

/** Hexadecimal IDs of the members with this alarm. ID 0 means the whole cluster. */
export function alarmedMembers(errors: readonly string[], alarm: string): string[] {
  return errors
    .filter((error) => error.includes(alarm))
    .map((error) => BigInt(/memberID:\s*(\d+)/.exec(error)?.[1] ?? 0).toString(16));
}

/** The alarms of one of the members with `ids`. An alarm of the whole cluster, or of a removed member, counts for each of them. */
export function alarmsOf(id: string, ids: readonly string[], errors: readonly string[]): string[] {
  return ALARMS.filter((name) => alarmedMembers(errors, name).some((raised) => raised === id || !ids.includes(raised)));
}
