/** Parses the values of flags. Each function throws a UsageError that names the flag and says what to write instead. */
import { parseGoDurationMs } from '../../common/base/duration.ts';
import { UsageError } from '../../common/base/errors.ts';

/** A Go duration (`1h30m`, `250ms`, `0`) in milliseconds. */
export function parseDurationMs(name: string, text: string): number {
  const durationMs = parseGoDurationMs(text);
  if (durationMs === undefined) {
    throw new UsageError(`--${name}: '${text}' is not a duration; use a number with a unit, such as 250ms or 1h30m`);
  }
  return durationMs;
}

/** A decimal integer of at most 53 bits. It may be negative. */
export function parseWhole(name: string, text: string): number {
  const value = Number(text);
  if (!/^-?\d+$/.test(text) || !Number.isSafeInteger(value)) {
    throw new UsageError(`--${name}: '${text}' is not a whole number`);
  }
  return value;
}

/** true or false, in any spelling that Go's flags accept. */
export function parseFlag(name: string, text: string): boolean {
  if (/^(1|t|true)$/i.test(text)) return true;
  if (/^(0|f|false)$/i.test(text)) return false;
  throw new UsageError(`--${name}: '${text}' is not true or false`);
}

/** Where a member listens or can be reached. */
export interface MemberUrl {
  readonly href: string;
  readonly secure: boolean;
  /** The host name, the IP address (IPv6 without brackets), or the path of a Unix socket. */
  readonly host: string;
  /** Undefined for a Unix socket. */
  readonly port: number | undefined;
}

/** URLs separated by commas. An empty text is an empty list. */
export function parseUrls(name: string, text: string): MemberUrl[] {
  return text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map((part) => parseUrl(name, part));
}

export function parseUrl(name: string, text: string): MemberUrl {
  const socket = /^unix(s?):\/\/(\S+)$/.exec(text);
  if (socket !== null) return { href: text, secure: socket[1] === 's', host: socket[2]!, port: undefined };
  const match = /^(https?):\/\/(\[[0-9a-fA-F:.]+\]|[^/:\s]+):(\d{1,5})\/?$/.exec(text);
  const port = Number(match?.[3]);
  if (match === null || port > 65_535) {
    throw new UsageError(
      `--${name}: '${text}' is not a member URL; use http://HOST:PORT, https://HOST:PORT or unix://PATH`,
    );
  }
  const host = match[2]!.replace(/^\[|\]$/g, '');
  return { href: text.replace(/\/$/, ''), secure: match[1] === 'https', host, port };
}

/** Reads `n1=url,n1=url2,n2=url` into names with their URLs, in the same order. */
export function parseInitialCluster(text: string): Map<string, string[]> {
  const members = new Map<string, string[]>();
  for (const part of text.split(',').filter((piece) => piece !== '')) {
    const at = part.indexOf('=');
    if (at <= 0) throw new UsageError(`--initial-cluster: '${part}' is not NAME=URL`);
    const name = part.slice(0, at);
    const url = parseUrl('initial-cluster', part.slice(at + 1)).href;
    members.set(name, [...(members.get(name) ?? []), url]);
  }
  return members;
}
