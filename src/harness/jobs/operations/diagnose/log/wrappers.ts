/** Strips the envelopes that log collectors add: the journal, CRI, Docker, kubectl, k0s and log store exports. */
import { stripVTControlCharacters } from 'node:util';
import { MAX_LINE_LENGTH } from '../lines.ts';
import { parseCsvRow, firstString, parseLogfmt, parseJsonObject, asString, unquote, type Fields } from './fields.ts';
import { parseTimestamp } from './times.ts';

export interface Unwrapped {
  /** What the program wrote. */
  text: string;
  /** The other fields of a structured line, if `text` is its message. */
  fields?: Fields | undefined;
  /** The Unix time that the collector recorded. */
  atMs?: number | undefined;
  /** A timestamp without year and zone, such as `Mar 4 10:00:00`. */
  partialTimestamp?: string | undefined;
  /** The host or pod, in a log that may have several. */
  origin?: string | undefined;
  /** The program or container. */
  program?: string | undefined;
}

const CRI = /^(\d\S{19,39}) std(?:err|out) ([FP])(?: |$)/;
const SYSLOG =
  /^(?:(\S{2,5} +\d\d? \d\d:\d\d:\d\d(?:\.\d+)?)|(\d{4}-\S+|\w{3} \d{4}-\S+ \S+ \w+)|\[ *[\d.]+\]) (?!fatal |panic:)(?:([\w.-]{2,}) ([\w.@/()-]+)(?:\[\d+\])?|([\w.@/-]+)\[\d+\]):(?: |$)/;
/** The line prefix of `talosctl dmesg`. */
const DMESG = /^(?:([\w.:-]{1,253}): +)?(?:kern|user|daemon): +[a-z]+: \[(\d{4}-[^\]]{15,35})\]: /;
/** The line prefixes of `talosctl logs`, `docker compose logs`, goreman and `kubectl logs --prefix`. */
const ORIGIN =
  /^(?:([\w.:-]{1,253}): (?=\{"|\d{4}-)|(\d[\d.]{6,14}): |(?:[\d:]{8} +)?([\w.-]{2,253}) +\| |\[pod\/([^/]{1,253})\/([^\]]{1,253})\] )/;
/** The prefix that `--timestamps` adds in kubectl and Docker. It is not followed by a level, unlike the time in zap's console format. */
const STAMP = /^(\d{4}-\d\d-\d\dT\S{8,30}) (?!\s*(?:debug|info|warn|error|d?panic|fatal)\s+(?!error:))/i;
const LOGFMT = /^(?:time|ts|level|caller|msg)=/;
const QUOTED_ZAP = /\{ ?(\\"|"")(?:level|ts|caller|msg)\1:/;
const KLOG = /^[IWEF](\d\d)(\d\d) (\d\d:\d\d:\d\d\.\d+) /;

/** Docker splits lines at 16 KiB. */
const DOCKER_PART_LENGTH = 16_000;
/** Assumed: a CSV header appears within this many lines of the start. */
const HEADER_WITHIN_LINES = 10;
const MAX_LAYERS = 6;

/** The field names that log shippers and stores use for each value, most reliable first. */
const NAMES = {
  text: 'msg log MESSAGE message line Line textPayload _raw _msg body Body content Content Message @message'.split(' '),
  level: 'level lvl log.level log_level loglevel severity severity_text SeverityText Level'.split(' '),
  time: 'ts time timestamp @timestamp __REALTIME_TIMESTAMP _time Timestamp Time date Date'.split(' '),
  pod: ['pod_name', 'pod', 'kubernetes.pod_name', 'kubernetes.pod.name'],
  host: ['_HOSTNAME', 'hostname', 'host', 'Host', 'host.name', 'node', 'instance'],
  program: 'SYSLOG_IDENTIFIER _COMM container_name kubernetes.container_name container component'.split(' '),
  nested:
    '_source result attributes fields jsonPayload log_processed log message resource labels kubernetes metadata'.split(
      ' ',
    ),
};

/** Reads the lines of one file or section, in order. */
export class Unwrapper {
  #lines = 0;
  #table: { readonly separator: string; readonly columns: readonly string[] } | undefined;
  /** The start of a line that the container runtime has split. */
  #split = '';
  /** The accumulated lines of a pretty-printed JSON object, such as jq's output. */
  #indented: { readonly depth: number; json: string } | undefined;

  /** Returns undefined for an empty line, a header, or a fragment of a longer entry. */
  read(raw: string): Unwrapped | undefined {
    // Text copied from a web page can contain non-breaking spaces.
    const plain = raw.includes('\u001b') ? stripVTControlCharacters(raw) : raw;
    const clean = plain.includes('\u00a0') ? plain.replaceAll('\u00a0', ' ') : plain;
    const line = this.#joinIndented(clean);
    if (line === '' || (this.#lines++ < HEADER_WITHIN_LINES && this.#isHeader(line))) return undefined;
    const found: Unwrapped = { text: line };
    if (this.#table !== undefined && !line.startsWith('{')) this.#openRow(found, this.#table);
    for (let layers = 0; layers < MAX_LAYERS; layers++) if (!this.#peel(found)) break;
    return found.text === '' && found.fields?.['caller'] === undefined ? undefined : found;
  }

  #joinIndented(line: string): string {
    const text = line.trim();
    const open = this.#indented;
    // A trailing space on a split line is part of the content.
    if (open === undefined && text !== '{') return line.endsWith(' ') && CRI.test(line) ? line : text;
    const depth = line.search(/\S/);
    if (open !== undefined && depth === -1) return '';
    if (open !== undefined && depth > open.depth && open.json.length < MAX_LINE_LENGTH) {
      open.json += text;
      return '';
    }
    this.#indented = text === '{' ? { depth, json: text } : undefined;
    return open !== undefined && text.startsWith('}') ? `${open.json}}` : text === '{' ? '' : text;
  }

  #isHeader(line: string): boolean {
    const separator = /[,;\t]/.exec(line)?.[0];
    if (separator === undefined || line.length > 4_000 || line.includes('{')) return false;
    const columns = parseCsvRow(line, separator);
    if (line.includes('":') || !columns.some((name) => NAMES.text.includes(name))) return false;
    if (!columns.every((name) => /^[\w@.() /-]{0,100}$/.test(name))) return false;
    this.#table = { separator, columns };
    return true;
  }

  #openRow(found: Unwrapped, { separator, columns }: { separator: string; columns: readonly string[] }): void {
    const cells = parseCsvRow(found.text, separator);
    // Such a row lacks quotes around its log line, which is still found by searching the whole row.
    if (cells.length > columns.length || (cells.length < columns.length && !found.text.includes('"'))) return;
    const filled = cells.flatMap((cell, i) => (cell === '' ? [] : [[columns[i]!, cell] as const]));
    this.#open(found, Object.fromEntries(filled));
  }

  /** Strips one envelope, and returns whether there was one. */
  #peel(found: Unwrapped): boolean {
    const { text } = found;
    const json = text.startsWith('{') ? parseJsonObject(text.endsWith(',') ? text.slice(0, -1) : text) : undefined;
    if (json !== undefined) return this.#open(found, json);
    if (LOGFMT.test(text)) return this.#open(found, parseLogfmt(text));
    const head = text.slice(0, 400);
    const cut = (prefix: string, about: Omit<Unwrapped, 'text'>): true => {
      found.text = text.slice(prefix.length);
      found.fields = undefined;
      found.atMs ??= about.atMs;
      found.partialTimestamp ??= about.partialTimestamp;
      found.origin ??= about.origin;
      found.program ??= about.program;
      return true;
    };
    const cri = CRI.exec(head);
    if (cri !== null) return cut(cri[0], { atMs: parseTimestamp(cri[1]) }) && this.#joinSplit(found, cri[2] === 'F');
    const log = SYSLOG.exec(head);
    if (log !== null)
      return cut(log[0], {
        partialTimestamp: log[1],
        atMs: parseTimestamp(log[2]),
        origin: log[3],
        program: log[4] ?? log[5],
      });
    const dmesg = DMESG.exec(head);
    if (dmesg !== null) return cut(dmesg[0], { origin: dmesg[1], atMs: parseTimestamp(dmesg[2]), program: 'talos' });
    const from = ORIGIN.exec(head);
    if (from !== null) return cut(from[0], { origin: from.slice(1, 5).find(Boolean), program: from[5] });
    const stamp = STAMP.exec(head);
    if (stamp !== null) return cut(stamp[0], { atMs: parseTimestamp(stamp[1]) });
    // Old minikube versions prefix every line with "* ", and email quotes lines with "> ".
    if (/^[*>] /.test(head)) return cut('* ', {});
    const [, month, day, time] = KLOG.exec(head) ?? [];
    if (month !== undefined) found.partialTimestamp ??= `${month}/${day} ${time}`;
    // Skip klog lines: where Kubernetes quotes etcd's output, the quote is truncated.
    const quoted = month === undefined && !head.includes('{"level"') ? QUOTED_ZAP.exec(head) : null;
    if (quoted === null) return false;
    const rest = text.slice(quoted.index);
    // A whole export on one line must not be mistaken for its first entry.
    if (quoted[1] !== '""' && QUOTED_ZAP.test(rest.slice(1))) return false;
    found.text = (quoted[1] === '""' ? parseCsvRow(`"${rest}`, ',')[0]! : unquote(rest)).trim();
    return true;
  }

  /** Descends into the message of a structured line. */
  #open(found: Unwrapped, record: Fields): boolean {
    const message = asString(record['msg']);
    if (message !== undefined && 'level' in record && 'ts' in record && !message.startsWith('{')) {
      // This is a zap line itself, so its `host` field does not name the writer.
      found.text = message;
      found.fields = record;
      if (
        record['kubernetes'] ??
        record['metadata'] ??
        record['pod'] ??
        record['pod_name'] ??
        record['kubernetes.pod_name']
      )
        found.origin ??= firstString(flattenRecord(record), NAMES.pod);
      return false;
    }
    const all = flattenRecord(record);
    const bytes = all['MESSAGE'];
    // The journal writes a message with control characters as a list of bytes.
    const text = Array.isArray(bytes)
      ? stripVTControlCharacters(Buffer.from(bytes.filter((byte) => typeof byte === 'number')).toString())
      : firstString(all, NAMES.text);
    if (text === undefined) return false;
    const level = firstString(all, NAMES.level);
    found.text = text;
    found.fields = level === undefined && !('caller' in all) ? undefined : { ...all, level };
    found.atMs = parseTimestamp(all[NAMES.time.find((name) => name in all) ?? '']) ?? found.atMs;
    found.origin ??= firstString(all, NAMES.pod) ?? firstString(all, NAMES.host);
    found.program = firstString(all, NAMES.program) ?? found.program;
    if ('caller' in all && !text.startsWith('{')) return false;
    return this.#joinSplit(found, !('log' in all) || text.length < DOCKER_PART_LENGTH || text.endsWith('\n'));
  }

  #joinSplit(found: Unwrapped, isWhole: boolean): boolean {
    const text = this.#split + found.text;
    this.#split = isWhole || text.length > MAX_LINE_LENGTH ? '' : text;
    found.text = this.#split === '' ? text.trim() : '';
    return found.text !== '';
  }
}

/** Flattens a record, because log stores nest etcd's fields and pod metadata one or two levels deep. */
function flattenRecord(record: Fields): Fields {
  let all = record;
  for (const name of NAMES.nested) {
    const inner = all[name];
    if (typeof inner === 'object' && inner !== null && !Array.isArray(inner)) all = { ...all, ...inner };
  }
  return all;
}
