/** Classifies etcd's log messages. Source: etcd 3.4 to 3.7 (etcdserver, rafthttp, wal, mvcc, embed) and its Raft library. */
import { MIB } from '../../../../../common/base/byte-units.ts';
import { parseGoDurationMs } from '../../../../../common/base/duration.ts';
import { describeKey } from '../../../../measure/cluster/resource-counts.ts';
import { detectDistribution, type DistributionId } from '../../../../measure/host/distributions.ts';
import { MIN_SLOW_OPERATION_MS } from '../../../../rules/diagnosis/slow-operations.ts';
import type { EventKind, LogEvent, StartFailure } from '../../../../results/diagnosis/events.ts';
import { flagValues } from '../../../../results/run/member-flags.ts';
import { asString } from './fields.ts';
import type { Entry } from './formats.ts';
import { findDominantStep } from './traces.ts';

type Classifier = EventKind | ((entry: Entry, found: RegExpExecArray) => LogEvent | undefined);

/** Underlying errors. Many different messages wrap them, so they take precedence over the message. */
const ERRORS: readonly (readonly [RegExp, EventKind])[] = [
  [/no space left on device|input\/output error|read-only file system|disk quota exceeded/, 'disk-error'],
  [/database space exceeded|etcdserver: no space|ALARM NOSPACE/, 'no-space'],
  [
    /corrupt cluster|ALARM CORRUPT|crc mismatch|data inconsistency|raft log corrupted|state\.commit \d+ is out of range|snapshot file doesn't exist/,
    'corrupt',
  ],
  [/freepages: failed|invalid freelist page|invalid page type|page \d+ already freed|Page expected to be/, 'corrupt'],
];

/** Errors that mean an unreadable WAL, snapshot or database. etcd repairs a torn WAL tail itself. SIGBUS means a truncated database. */
const UNREADABLE =
  /signal SIGBUS: bus error code=0x2|does not match with snapshot|of the backend is missing|max entry size limit|wal: (?:file not found|file sequence|snapshot (?:mismatch|not found)|conflicting|slice bounds)|walpb: |cannot be repaired|failed to repair WAL|snap: (?:empty|no available) snapshot|recover(?:ing)? (?:v3 )?backend from snapshot|(?:open database|open backend|cannot open database).{0,300}(?:invalid database|checksum error|file size too small)|proto: (?:illegal|wrong wireType|\w+: (?:illegal|wiretype))/;
/** Errors that prevent opening files that may well be intact. */
const NOT_OPENED = /permission denied|file already locked|too many open files|cannot allocate memory/;

/** etcd exits after these messages, although it logs them below the `fatal` level. */
const STARTUP_FAILURE =
  /^(?:failed to verify flags|error verifying flags|discovery failed|bootstrap failed|failed to start(?: etcd)?(?::|$)|creating peer listener failed)/;
/** These messages mean a failed start at any log level. */
const STARTUP_REJECTION =
  /has been permanently removed|data-dir used by this member|get cluster response|--initial-cluster|unsupported architecture without/;

/** Crash output that the Go runtime prints without a logger. */
const GO_CRASH = /^(?:panic: |fatal error: |SIG(?:SEGV|BUS|ILL|ABRT): |unexpected fault address)/;

/** The first match wins. Most patterns have the zap wording, followed by the capnslog wording. */
const MESSAGES: readonly (readonly [RegExp, Classifier])[] = [
  [
    /apply request took too long|took too long \((\S+)\) to execute|apply entries took too long \[(?:(\S+) )?/,
    slowRequest,
  ],
  [/^request stats/, requestStats],
  [
    /slow fdatasync|sync duration of (?:([^\s,]+)[\s,])?/,
    ({ fields }, [, took]) => ({ kind: 'slow-sync', ms: parseDurationMs(fields['took'] ?? took) }),
  ],
  [
    /failed to send out heartbeat on time(?: \(.{0,40} for ([^\s,)]+)[\s,)])?/,
    ({ fields }, [, late]) => ({ kind: 'late-heartbeat', ms: parseDurationMs(fields['exceeded-duration'] ?? late) }),
  ],
  [
    /raft\.node: \w+ (?:elected leader|changed leader from \w+ to) (\w+) at term (\d+)|\b(\w{1,16}) became leader at term (\d+)/,
    (_, found) => ({ kind: 'election', peer: found[1] ?? found[3], term: Number(found[2] ?? found[4]) }),
  ],
  [/ lost leader (\w+) at term (\d+)/, (_, [, peer, term]) => ({ kind: 'no-leader', peer, term: Number(term) })],
  [
    /is starting a new election|no leader at term|quorum is not active|became (?:pre-)?candidate|false; no leader/,
    'no-leader',
  ],
  [/received MsgTimeoutNow from (\w+)|starts to transfer leadership/, (_, [, peer]) => ({ kind: 'transfer', peer })],
  [/^Running: *$|^recognized and used environment variable(?: ETCD_UNSAFE_NO_FSYNC=(.*))?/, fsyncSetting],
  // From etcd 3.6, bbolt logs the setting in force, which can also come from a configuration file.
  [/^Opening db file \(.*\bsnap[/\\]db\) .* NoSync: true\b/, () => ({ kind: 'fsync-off' })],
  [/^starting an etcd server|^etcd Version: /, 'start'],
  [
    /^(?:(?:re)?starting (?:local )?member|starting etcd server|newRaft |published (?:local member|\{)|ready to serve client)/,
    'starting',
  ],
  [/received (?:\w+ )?signal[;,] shutting down|^closing etcd server/, 'stop'],
  [/^alarm disarmed/, 'alarm-cleared'],
  [/alarm (?:\w+ )?raised(?: by peer (\w+))?|due to an alarm/, alarm],
  [/message exceeded backend quota/, 'no-space'],
  [/hash mismatch|found different hash values|hashes must match|snap file is corrupt/, 'corrupt'],
  [/^finished defragmenting directory/, ({ fields }) => ({ kind: 'defragment', ms: parseDurationMs(fields['took']) })],
  // Source: etcd 3.8, server/storage/backend. The first message has no duration, and the second has that of the pause.
  [
    /^defragmenting \(non-blocking\)|^non-blocking defragmentation/,
    ({ fields }) => ({ kind: 'non-blocking-defragment', ms: parseDurationMs(fields['stopTheWorldDuration']) }),
  ],
  [/^finished scheduled compaction(?: at \d+ \(took ([^\s)]+)\))?/, ifSlow('compaction')],
  [/^opened backend db/, ifSlow('database-open')],
  [
    /^db file is flocked by another process|loading backend file is taking >10 seconds/,
    () => ({ kind: 'database-opening', ms: 10_000 }),
  ],
  [/^receiving database snapshot/, 'snapshot-receiving'],
  [/^(?:successfully )?received and saved database snapshot(?:.{0,200} took: ([^\s\]]+)\])?/, receivedSnapshot],
  [
    /prober found high clock drift|clock difference against peer \w+ is too high \[(?:(\S+) )?/,
    (entry, [, drift]) => ({
      kind: 'clock-drift',
      peer: extractPeerId(entry),
      ms: parseDurationMs(entry.fields['clock-drift'] ?? drift),
    }),
  ],
  [/peer (?:\w+ )?became active/, (entry) => ({ kind: 'peer-up', peer: extractPeerId(entry) })],
  [
    /prober detected unhealthy|health check for peer|peer (?:\w+ )?became inactive|lost (?:the )?TCP streaming/,
    peerFailure,
  ],
  [/failed to reach the peer|^failed to get version|cannot get the version of member|cluster ID mismatch/, peerFailure],
  [/failed to (?:dial|read|write) \w+ on (?:stream|pipeline)/, peerFailure],
  [
    /dropped .{0,100}(?:sending|receiving) buffer is full/,
    (entry) => ({ kind: 'dropped', peer: extractPeerId(entry) }),
  ],
  [
    /ReadIndex response took too long|timed out waiting for read index|out-of-date read index|sending read state/,
    'slow-answer',
  ],
];

/** Warnings that healthy members log about flags, disconnecting clients and replaced connections. */
const HARMLESS = [
  /single port|simple token is not|deprecat|recommended|scheme is http|ignoring .{0,40}TLS|'data-dir' was empty|no data-dir/i,
  /file permission|invalid file|ignored file|non.snap|environment variable|unsupported architecture|quota.{0,30} exceeds/,
  /(?:closed|established|stopped|started) .{0,20}(?:TCP stream|stream (?:reader|writer))|stopp\w+ (?:in)?secure grpc server/,
  /(?:from|to) gRPC stream|grpc service status changed|server has stopped|higher.version|is not up-to-date/,
  // A k3s client keeps dialing the temporary etcd after it has stopped.
  /failed to connect to .{0,30}127\.0\.0\.1:2399\b/,
  /rejected connection.{0,120}(?:EOF|reset by peer|closed network connection)|get file descriptor usage|FDUsage|lease not found|revision has been compacted|current member isn't a leader/,
];

/** Returns undefined for an irrelevant line. Any warning that is not known to be harmless is relevant. */
export function classifyEntry(whole: Entry): LogEvent | undefined {
  const { format, fields, level } = whole;
  if (isTrace(whole)) return slowTrace(whole);
  // capnslog puts the duration after the request, which can be long.
  const message =
    whole.message.length > 2_000 ? whole.message.slice(0, 1_000) + whole.message.slice(-1_000) : whole.message;
  const entry = message === whole.message ? whole : { ...whole, message };
  const isFatal = (level !== undefined && 'cfp'.includes(level)) || GO_CRASH.test(message);
  const variable = isFatal ? fields['environment-variable'] : undefined;
  const error = asString(fields['error'] ?? fields['output'] ?? variable)?.slice(0, 1_000);
  const text = error === undefined ? message : `${message}: ${error}`;
  const rootError = ERRORS.find(([pattern]) => pattern.test(text))?.[1];
  // Any program can report a full disk.
  const isFromOtherProgram =
    rootError === 'disk-error' && format === 'bare' && !isFatal && !/member\/(?:wal|snap)/.test(text);
  if (rootError !== undefined && !isFromOtherProgram) return { kind: rootError, text };
  const isStartupFailure = STARTUP_FAILURE.test(message);
  const canBeLast =
    isFatal || isStartupFailure || level === undefined || (level !== 'i' && STARTUP_REJECTION.test(text));
  const end = canBeLast ? classifyExitError(text, isStartupFailure) : undefined;
  if (end !== undefined) return end;
  for (const [pattern, meaning] of MESSAGES) {
    const found = pattern.exec(message);
    if (found !== null) return typeof meaning === 'string' ? { kind: meaning, text } : meaning(entry, found);
  }
  // etcd 3.5 and later log "server is stopping" after any server error, and that error is more informative.
  if (isFatal && !text.endsWith('server is stopping')) return { kind: 'crash', text };
  if (format === 'bare') return undefined;
  const isWarning =
    level === undefined
      ? /fail|error|cannot|timed out|rejected c|overloaded|too long/i.test(text)
      : !'indt'.includes(level);
  return isWarning && !HARMLESS.some((pattern) => pattern.test(text)) ? { kind: 'warning', text } : undefined;
}

function ifSlow(kind: EventKind): Classifier {
  return ({ fields }, [, took]) => {
    const ms = parseDurationMs(fields['took'] ?? took) ?? 0;
    return ms >= MIN_SLOW_OPERATION_MS ? { kind, ms } : undefined;
  };
}

function receivedSnapshot({ fields }: Entry, [, took]: RegExpExecArray): LogEvent {
  const bytes = fields['incoming-snapshot-size-bytes'];
  const ms = parseDurationMs(fields['download-took'] ?? took);
  return { kind: 'snapshot', ms, bytes: typeof bytes === 'number' ? bytes : undefined };
}

/** etcd logs the variables that it uses, and from 3.5 its arguments. With a configuration file, it ignores the other arguments. */
function fsyncSetting({ fields }: Entry, [, plainValue]: RegExpExecArray): LogEvent | undefined {
  const { args, 'variable-name': name, 'variable-value': value } = fields;
  const flags = flagValues(Array.isArray(args) ? args.flatMap((word) => asString(word) ?? []) : []);
  const fromVariable = name === 'ETCD_UNSAFE_NO_FSYNC' ? asString(value) : undefined;
  const setting = flags['--unsafe-no-fsync'] ?? fromVariable ?? plainValue ?? '';
  const isOff = /^(?:1|t|true)$/i.test(setting) && !('--config-file' in flags);
  return isOff ? { kind: 'fsync-off' } : undefined;
}

function slowTrace({ fields }: Entry): LogEvent {
  const ms = parseDurationMs(fields['duration']);
  return { kind: 'slow-trace', ms, step: findDominantStep(fields['steps'], ms) };
}

/** Up to etcd 3.6, the message starts with the trace ID. etcd 3.7 has a field for it. */
function isTrace({ message, fields, source }: Entry): boolean {
  return (
    message.startsWith('trace[') ||
    (message === 'trace' && (source?.startsWith('traceutil/') ?? 'step_count' in fields))
  );
}

/** Classifies the error with which etcd exited, including as quoted by the program that runs etcd. */
export function classifyExitError(text: string, isAtStart: boolean): LogEvent | undefined {
  const rootError = isAtStart ? ERRORS.find(([pattern]) => pattern.test(text))?.[1] : undefined;
  if (rootError !== undefined) return { kind: rootError, text };
  if (UNREADABLE.test(text) && !NOT_OPENED.test(text)) return { kind: 'corrupt', text };
  const refusal = classifyStartFailure(text);
  if (refusal === undefined && !isAtStart) return undefined;
  // etcd says "discovery failed" even without discovery, and the member list would push the reason out of the excerpt.
  return { kind: 'failed-start', refusal, text: text.replace(/^discovery failed: | \{ClusterID:.*\}/g, '') };
}

/** Assumed: a page of 500 Kubernetes objects is smaller. */
const LARGE_READ_BYTES = 10 * MIB;

/** A truncated line can end inside a key. */
const KEY = /\b(key|range_end):"((?:[^"\\]|\\.)*)"?/g;

function slowRequest({ fields, message }: Entry, found: RegExpExecArray): LogEvent {
  const bytes = Number(
    /range_response_count:\d+ size:(\d{1,15})/.exec(asString(fields['response']) ?? message)?.[1] ?? 0,
  );
  const request =
    asString(fields['request']) ?? /request "(.*?)" (?:with result|took)/.exec(message)?.[1]?.replaceAll('\\"', '"');
  const resources: (string | undefined)[] = [];
  const text = request?.replace(KEY, (_, field: string, key: string) => {
    const { resource, shown } = describeKey(key);
    resources.push(resource);
    return `${field}:"${shown}"`;
  });
  const isLarge = bytes >= LARGE_READ_BYTES;
  return {
    kind: isLarge ? 'large-read' : 'slow-request',
    ms: parseDurationMs(fields['took'] ?? found[1] ?? found[2]),
    bytes,
    resource: resources[0],
    cachePage: isLarge ? detectCachePage(request ?? '') : undefined,
    text,
  };
}

/** A cache check reads a whole resource in pages of 10,000, at the revision of the cache. Source: recorded from kube-apiserver 1.34. */
const CACHE_PAGE = /^key:"((?:[^"\\]|\\.)*)"\s+range_end:"([^"\\]*)0"\s+limit:10000\s+revision:[1-9]\d*\s*$/;

function detectCachePage(request: string): LogEvent['cachePage'] {
  const [, key, end] = CACHE_PAGE.exec(request) ?? [];
  const prefix = `${end}/`;
  if (!key?.startsWith(prefix) || !isResourcePrefix(prefix)) return undefined;
  return key === prefix ? 'first' : 'later';
}

/** A namespace's prefix also resolves to a resource, but in that case so does its parent prefix. */
function isResourcePrefix(prefix: string): boolean {
  const { resource } = describeKey(prefix);
  return resource !== undefined && describeKey(prefix.replace(/[^/]*\/$/, '')).resource !== resource;
}

/** At the `debug` level, etcd logs request stats for every request. */
function requestStats({ fields, level }: Entry): LogEvent | undefined {
  const [method, client] = [asString(fields['response type']), asString(fields['remote'])];
  if (level === 'd' || method?.includes('Maintenance/Defragment') === true) return undefined;
  const bytes = typeof fields['response size'] === 'number' ? fields['response size'] : 0;
  return {
    kind: 'slow-answer',
    ms: parseDurationMs(fields['time spent']),
    bytes,
    text: client && `${method} from ${client}`,
  };
}

function alarm({ fields, message }: Entry, [, peer]: RegExpExecArray): LogEvent {
  const text = `${message} ${asString(fields['alarm']) ?? ''}`;
  const kind = text.includes('CORRUPT') ? 'corrupt' : text.includes('NOSPACE') ? 'no-space' : 'warning';
  return { kind, peer: asString(fields['from']) ?? peer, text };
}

function peerFailure(entry: Entry): LogEvent {
  const text = asString(entry.fields['error'])?.slice(0, 1_000) ?? entry.message;
  const about = { peer: extractPeerId(entry), text };
  if (/x509|tls: |cluster ID mismatch/.test(text)) return { kind: 'peer-rejected', ...about };
  if (/dial tcp.{0,300}(?:timeout|timed out|lookup)|no route to host|is unreachable|no such host/.test(text)) {
    return { kind: 'peer-unreachable', ...about };
  }
  // An established connection also times out if the process at the other end stalls.
  return { kind: text.includes('connection refused') ? 'peer-down' : 'peer-lost', ...about };
}

function extractPeerId({ fields, message }: Entry): string | undefined {
  const named = asString(fields['remote-peer-id'] ?? fields['peer-id'] ?? fields['remote-member-id']);
  return named ?? /\b[\da-f]{12,16}\b/.exec(message)?.[0];
}

/** zap writes a duration in Go syntax or as a number of seconds. */
function parseDurationMs(value: unknown): number | undefined {
  if (typeof value === 'number') return value >= 0 && value < 1e9 ? value * 1_000 : undefined;
  if (typeof value !== 'string' || value.length > 40) return undefined;
  // Fast path, because a large log has millions of durations.
  return /^\d+(?:\.\d+)?m?s$/.test(value)
    ? parseFloat(value) * (value.endsWith('ms') ? 1 : 1_000)
    : parseGoDurationMs(value);
}

export interface Identity {
  hasOldLog?: true | undefined;
  id?: string | undefined;
  name?: string | undefined;
  version?: string | undefined;
  electionMs?: number | undefined;
  heartbeatMs?: number | undefined;
  distribution?: DistributionId | undefined;
  dataDirectory?: string | undefined;
  walDirectory?: string | undefined;
}

const IDENTITY_MESSAGE =
  /^(?:(?:raft\.node: |(?:re)?starting member )?([\da-f]{12,16}) (?:became|is starting|elected|changed|lost|in cluster)|name = (\S+)|etcd Version: (\S+)|election = (\S+)|data dir = (.+)|dedicated WAL dir = (.+)|(?:peer|Client)TLS: (.+)|(?:heartbeat = |failed to send out heartbeat on time \(exceeded the )(\S+))/;

/** Extracts what a line reveals about the member that wrote it. */
export function extractIdentity({ format, message, fields }: Entry): Identity {
  const found = IDENTITY_MESSAGE.exec(message);
  const dataDirectory = parseDirectory(
    fields['data-dir'] ?? found?.[5] ?? asString(fields['path'])?.split('/member/snap/db', 2).slice(0, -1)[0],
  );
  const certificates = asString(fields['tls-info']) ?? found?.[7];
  return {
    id: asString(fields['local-member-id']) ?? found?.[1],
    name: message === 'starting an etcd server' ? asString(fields['name']) : found?.[2],
    version: asString(fields['etcd-version']) ?? found?.[3],
    ...(format === 'capnslog' && { hasOldLog: true }),
    heartbeatMs: parseDurationMs(fields['heartbeat-interval'] ?? found?.[8]),
    electionMs: parseDurationMs(fields['election-timeout'] ?? found?.[4]),
    distribution:
      detectRancherDistribution(dataDirectory) ??
      (certificates === undefined ? undefined : detectDistribution(certificates)),
    dataDirectory,
    walDirectory: parseDirectory(fields['wal-dir'] ?? found?.[6]),
  };
}

/** Accepts only plain absolute paths, because the path ends up in a suggested command. */
function parseDirectory(value: unknown): string | undefined {
  return typeof value === 'string' && /^\/[\w./@ -]{1,200}$/.test(value)
    ? value.replace(/(?<=\/db\/etcd)-tmp$/, '')
    : undefined;
}

/** Detects k3s or RKE2 from a program name or a data directory. */
export function detectRancherDistribution(name: string | undefined): 'k3s' | 'rke2' | undefined {
  return name === undefined
    ? undefined
    : (['k3s', 'rke2'] as const).find((id) => name === id || name.includes(`/${id}/server/`));
}

/** The first match wins. Damaged files and a full disk are separate causes. */
const START_ERRORS: Readonly<Record<StartFailure, RegExp>> = {
  removed: /has been (?:permanently )?removed from the cluster|data-dir used by this member must be removed/,
  unit: /Failed at step |status=2\d\d\/[A-Z]|Failed to load environment files/,
  settings:
    /verify(?:ing)? flags|^flag (?:provided but not defined|needs an argument)|^invalid (?:boolean )?value .{1,300} for (?:flag )?-|conflicting environment variable|couldn't find local name|--initial-(?:cluster|advertise-peer-urls) (?:has|must)|to match --initial-cluster|has duplicate url|error setting up initial cluster|on unsupported architecture without/,
  'no-data': /has already been bootstrapped/,
  'member-list': /error validating peerURLs|member count is unequal|duplicate node name found/,
  join: /cannot fetch cluster info|(?:failed to|could not) get cluster response|etcd (?:cluster )?join failed/i,
  version:
    /cannot be downgraded|invalid downgrade|incompatible with current running cluster|version .{1,20} is not supported/,
  'in-use': /bind: address already in use|file already locked/,
  address: /bind: cannot assign requested address/,
  certificate:
    /(?:^|: )open \S{1,300}\.(?:crt|key|pem): |^(?:[\w ]{1,60}: )?tls: (?:failed to (?:find|parse)|private key|found a)|KeyFile and CertFile|TLS key\/cert/,
  access:
    /cannot (?:access|write to) \w+ directory|error listing data dir|(?:^|: )(?:open|mkdir) \S{1,300}: permission denied/,
};

/** Classifies why a member fails to start. Source: the errors of etcd 3.4 to 3.7 and k3s, and systemd.exec(5). */
function classifyStartFailure(error: string): StartFailure | undefined {
  return (Object.keys(START_ERRORS) as StartFailure[]).find((refusal) => START_ERRORS[refusal].test(error));
}
