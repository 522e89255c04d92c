/** Parses a log line as zap (JSON or console), capnslog or plain text. */
import { parseTruncatedJson, parseJsonObject, asString, type Fields } from './fields.ts';
import { parseTimestamp } from './times.ts';
import type { Unwrapped } from './wrappers.ts';

export interface Entry {
  /** A `bare` line has no sign of its author. A `foreign` line is never from the etcd server. */
  readonly format: 'zap' | 'capnslog' | 'bare' | 'foreign';
  readonly message: string;
  readonly fields: Fields;
  /** zap's caller, or the package that capnslog names. */
  readonly source?: string | undefined;
  /** The first letter of the level, in lower case. capnslog lines in the journal have no level. */
  readonly level?: string | undefined;
  /** Unix time. */
  readonly atMs?: number | undefined;
  readonly isDamaged?: boolean;
}

const ZAP_JSON = /\{ ?"(?:level|ts|caller|msg)": ?/;
const ZAP_CONSOLE = /[\dZ]\s{1,8}(debug|info|warn|error|dpanic|panic|fatal)\s+(?:([\w.-]+)\s+)?(\S+\.go:\d+)\s+/i;
const CAPNSLOG = /(?:^|\d )([CEWNIDT]) \| (?:([\w/.-]+): )?|raft ?\d{4}\/\S+ \S+ ([A-Z])[A-Z]+: /;
/** Matches klog, logrus on a terminal, kernel messages, journalctl notices and Markdown fences. */
const FOREIGN = /^(?:[IWEF]\d{4} \d\d:|[A-Z]{4}\[\d|\[ *\+?\d+\.\d+\] |-- |```)/;
const GRPC = /(?:^| )(?:(?:WARNING|INFO): [\d[]|\[WARNING\])/;

export function parseEntry({ text, fields, atMs, program }: Unwrapped): Entry {
  if (fields !== undefined && 'caller' in fields) return zapEntry(text, fields, atMs);
  const head = text.slice(0, 400);
  if (FOREIGN.test(head)) return { format: 'foreign', message: text, fields: {}, atMs };
  const jsonAt = text.search(ZAP_JSON);
  if (jsonAt !== -1) {
    const whole = parseJsonObject(text.slice(jsonAt, text.lastIndexOf('}') + 1));
    const found = whole ?? parseTruncatedJson(text.slice(jsonAt));
    const entry = zapEntry(asString(found['msg']), found, atMs ?? parseTimestamp(head.slice(0, jsonAt)));
    return whole === undefined ? { ...entry, isDamaged: true } : entry;
  }
  const zap = ZAP_CONSOLE.exec(head);
  if (zap !== null) {
    const [found, level, logger, caller] = zap;
    const rest = text.slice(zap.index + found.length);
    const at = rest.search(/\s\{"|$/);
    const more = parseJsonObject(rest.slice(at).trim()) ?? parseTruncatedJson(rest);
    return zapEntry(
      rest.slice(0, at).trim(),
      { ...more, level, logger, caller, ts: head.slice(0, zap.index + 1) },
      atMs,
    );
  }
  const capnslog = CAPNSLOG.exec(head);
  if (capnslog !== null) {
    const [found, level, source, raftLevel] = capnslog;
    const start = capnslog.index + found.length;
    return {
      format: 'capnslog',
      message: text.slice(start),
      // The microseconds distinguish identical lines from members that start together.
      fields: { ts: head.slice(0, capnslog.index + 1) },
      source: raftLevel === undefined ? source : 'raft',
      level: (level ?? raftLevel)?.toLowerCase(),
      // capnslog's own timestamp is local time without a zone.
      atMs: atMs ?? parseTimestamp(head.slice(0, start)),
      // A second prefix means that line breaks were lost.
      isDamaged: isGarbled(text) || /\d [CEWNIDT] \| /.test(text.slice(start)),
    };
  }
  if (GRPC.test(head)) return { format: 'foreign', message: text, fields: {}, atMs };
  // k0s adds its own level to every line that it forwards.
  const isForwarded = fields !== undefined && 'stream' in fields;
  if (fields !== undefined && !isForwarded) return zapEntry(text, fields, atMs);
  const left = /"(?:msg|caller|level)\\?":/.test(head) ? parseTruncatedJson(text) : undefined;
  return {
    // capnslog omits its prefix when it writes to the journal.
    format: program === 'etcd' && left === undefined && !isForwarded ? 'capnslog' : 'bare',
    message: asString(left?.['msg']) ?? text,
    fields: left ?? {},
    atMs: atMs ?? parseTimestamp(head.slice(0, 60)),
    isDamaged: (left !== undefined && parseJsonObject(text) === undefined) || isGarbled(text),
  };
}

function zapEntry(message: string | undefined, fields: Fields, collectedMs: number | undefined): Entry {
  // kube-apiserver and k3s log their own failed requests through etcd's client library.
  const isClient = fields['logger'] === 'etcd-client' || message === 'retrying of unary invoker failed';
  const level = asString(fields['level'])?.[0]?.toLowerCase();
  return {
    format: isClient ? 'foreign' : 'zap',
    message: message ?? '',
    fields,
    source: asString(fields['caller']),
    level,
    atMs: parseTimestamp(fields['ts']) ?? collectedMs,
    // Other programs have JSON lines without a level.
    isDamaged: (level === undefined || message === undefined) && 'caller' in fields,
  };
}

/** A level followed by a caller in etcd's server, as zap writes them. Escaping and quoting keep both intact. */
const LEVEL_AND_CALLER =
  /(?:etcdserver|etcdmain|rafthttp|traceutil|mvcc|wal)\\?\/\w+\.go:\d(?<=(?:info|warn|error|fatal|panic).{1,200})/i;

/** Finds etcd's lines in any wrapper. Ignoring NUL bytes makes ASCII text readable in every Unicode encoding. */
export function containsEtcdLine(text: string): boolean {
  return LEVEL_AND_CALLER.test(text.replaceAll('\0', ''));
}

function isGarbled(text: string): boolean {
  return text.includes('\0') || text.includes('\ufffd');
}
