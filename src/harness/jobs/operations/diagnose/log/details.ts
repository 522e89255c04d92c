/** Extracts details from an event's text. Source: the messages of etcd 3.4 to 3.7, Go and systemd. */
import type { Detail, LogEvent } from '../../../../results/diagnosis/events.ts';

const PATTERNS: Readonly<Record<Detail, RegExp>> = {
  timeout: /timeout/,
  'expired-certificate': /certificate has expired/,
  tls: /x509|tls: /,
  'open-files': /too many open files|file descriptors/,
  'other-cluster': /cluster ID/,
  'members-differ': /alarm|hash|corrupt cluster/i,
  wal: /\bwal(?:pb)?\b/i,
  'disk-full': /no space left|quota/,
  'from-systemd': /\.service: /,
  'closed-itself': /^closing/,
};

export function extractDetails(text: string | undefined): Pick<LogEvent, 'details' | 'restarts'> {
  if (text === undefined) return {};
  const details = (Object.keys(PATTERNS) as Detail[]).filter((detail) => PATTERNS[detail].test(text));
  const restarts = /counter is at (\d+)/.exec(text)?.[1];
  return { details, ...(restarts !== undefined && { restarts: Number(restarts) }) };
}
