/** Parses log timestamps. All times are Unix times in ms. */

const TIME = /(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d+))?(Z| ?[+-]\d\d:?\d\d)?/;
/** The most common timestamp format, which has a fast path. */
const UTC_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:[0-5]\d\.\d{3,9}Z$/;
const KIBANA_TIME = /^(\w{3} \d\d?, \d{4}) @ ([\d:.]+)$/;

const DAY_MS = 86_400_000;
/** The year 2286. Larger numbers must be in a smaller unit than seconds. */
const MAX_UNIX_TIME_S = 1e10;

/** Parses the first date in a string, or a Unix time in s, ms, µs or ns. A time without a zone is UTC. */
export function parseTimestamp(stamp: unknown): number | undefined {
  if (typeof stamp === 'number') {
    const perS = [1, 1e3, 1e6, 1e9].find((unit) => stamp / unit < MAX_UNIX_TIME_S);
    return perS === undefined || stamp <= 0 ? undefined : (stamp / perS) * 1_000;
  }
  if (typeof stamp !== 'string') return undefined;
  if (UTC_TIME.test(stamp)) return parseUtcTimestamp(stamp);
  if (/^\d{10,19}(?:\.\d+)?$/.test(stamp)) return parseTimestamp(Number(stamp));
  const [, day, time] = KIBANA_TIME.exec(stamp) ?? [];
  if (day !== undefined) return Date.parse(`${day} ${time} UTC`) || undefined;
  const found = TIME.exec(stamp);
  if (found === null) return undefined;
  const [, year, month, date, clock, fraction = '0', zone = 'Z'] = found;
  return Date.parse(`${year}-${month}-${date}T${clock}.${fraction}${zone.trim()}`) || undefined;
}

/** Caches the last minute, because Date.parse is slow and most lines share the previous line's minute. */
const lastMinute = { stamp: '-', ms: NaN };

function parseUtcTimestamp(stamp: string): number | undefined {
  if (!stamp.startsWith(lastMinute.stamp)) {
    lastMinute.stamp = stamp.slice(0, 17);
    lastMinute.ms = Date.parse(`${lastMinute.stamp}00Z`);
  }
  const digit = (at: number): number => stamp.charCodeAt(at) - 48;
  return (
    lastMinute.ms + digit(17) * 10_000 + digit(18) * 1_000 + digit(20) * 100 + digit(21) * 10 + digit(22) || undefined
  );
}

/** Resolves a timestamp without year and zone, such as `Mar 4 10:00:00`, to its latest occurrence that has passed in some time zone. */
export function parsePartialTimestamp(stamp: string, nowMs: number): number | undefined {
  const latestMs = nowMs + DAY_MS;
  const year = new Date(latestMs).getUTCFullYear();
  const inYear = (year: number): number => Date.parse(`${stamp.replace(/ (?=\d\d:)/, ` ${year} `)} UTC`);
  return [year, year - 1].map(inYear).find((ms) => ms <= latestMs);
}

/** Moves a time to the year that brings it closest to `nearMs`. */
export function moveToNearestYear(ms: number, nearMs: number): number {
  const date = new Date(ms);
  return date.setUTCFullYear(date.getUTCFullYear() + Math.round((nearMs - ms) / (365.25 * DAY_MS)));
}
