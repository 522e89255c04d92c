/** Formats numbers for display: at most three significant digits, always with a unit, independent of the locale. */
import { groupDigits } from '../../../common/base/digits.ts';

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

/** Three significant digits below 1,000; above, a whole number with thousands separators. */
export function formatNumber(value: number): string {
  const size = Math.abs(value);
  if (size >= 999.5) return formatCount(value);
  if (size === 0) return '0';
  const decimals = Math.max(0, Math.min(3, 2 - Math.floor(Math.log10(size))));
  return String(Number(value.toFixed(decimals)));
}

/** A whole number with all its digits. */
export function formatCount(value: number): string {
  return groupDigits(Math.round(value));
}

/** `1 key`, `2,000 keys`. */
export function pluralize(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${Math.round(count) === 1 ? '' : 's'}`;
}

/** A duration in a suitable unit: `120 µs`, `8.4 ms`, `2.5 s`. */
export function formatMs(ms: number): string {
  if (ms !== 0 && Math.abs(ms) < 0.9995) return `${formatNumber(ms * 1000)} µs`;
  if (Math.abs(ms) < 999.5) return `${formatNumber(ms)} ms`;
  return `${formatNumber(ms / 1000)} s`;
}

/** A longer duration: `45 s`, `12 min`, `1 h 30 min`. */
export function formatSeconds(seconds: number): string {
  if (seconds < 120) return `${formatNumber(seconds)} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 120) return `${minutes} min`;
  const rest = minutes % 60;
  return `${Math.floor(minutes / 60)} h${rest === 0 ? '' : ` ${rest} min`}`;
}

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** `Dec 2028` for `2028-12` or `2028-12-29`. */
export function formatMonth(day: string): string {
  return `${MONTHS[Number(day.slice(5, 7)) - 1]} ${day.slice(0, 4)}`;
}

/** Formats the value of a duration flag, such as `1h` or `30m`. */
export function formatRetention(retentionS: number): string {
  return retentionS % 3600 === 0 ? `${retentionS / 3600}h` : `${retentionS / 60}m`;
}

export function formatRate(perS: number): string {
  return `${formatNumber(perS)}/s`;
}

/** Bytes in binary units: `512 B`, `2 GiB`. */
export function formatBytes(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (Math.abs(value) >= 1023.5 && unit < BYTE_UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${formatNumber(value)} ${BYTE_UNITS[unit] ?? 'B'}`;
}

/** Formats a fraction (0 to 1) as a percentage. */
export function formatPercent(share: number): string {
  return `${formatNumber(share * 100)}%`;
}

/** Lowercases the first letter, so that the sentence can be embedded in another. */
export function uncapitalize(sentence: string): string {
  return sentence.charAt(0).toLowerCase() + sentence.slice(1);
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Formats a value in the unit of its field or threshold. */
export function formatQuantity(value: number, unit = ''): string {
  const format = { ms: formatMs, s: formatSeconds, bytes: formatBytes, '/s': formatRate, '': formatNumber };
  return Object.hasOwn(format, unit) ? format[unit as keyof typeof format](value) : `${formatNumber(value)} ${unit}`;
}

/** Formats a value, adding "just over" or "just under" if rounding makes it look equal to its limit. */
export function formatNearLimit(figure: number, limit: number, format: (figure: number) => string): string {
  const text = format(figure);
  if (figure === limit || text !== format(limit)) return text;
  return `just ${figure > limit ? 'over' : 'under'} ${text}`;
}
