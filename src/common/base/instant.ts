/* eslint-disable no-restricted-globals -- these convert a given time and read no clock */

/** Parses an ISO 8601 timestamp into milliseconds since the Unix epoch. */
export function instantMs(text: string): number {
  return Date.parse(text);
}

/** Formats a timestamp as ISO 8601 in UTC. Returns an empty string if `ms` is not a valid time. */
export function instantText(ms: number): string {
  return new Date(ms).toJSON() ?? '';
}
