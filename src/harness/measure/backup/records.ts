/**
 * Decodes the records that a database holds beside its keys. A member with a damaged file sends a snapshot with a valid
 * checksum, so only decoding shows that etcd could not start from it. Source: etcd 3.4 to 3.7, server/storage/schema.
 */
import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import { AlarmType, DecodeError, SCHEMA, type FieldRow } from '../../../common/api/index.ts';
import { Reader, skipUnknown, WIRE_BYTES } from '../../../common/api/protobuf.ts';
import { readRevisionKey } from '../../../common/api/revision-key.ts';
import { byteStringFrom, compareBytes, type ByteString } from '../../../common/base/bytes.ts';
import { BoltDamage, type BoltEntry, type BoltReader } from '../../../common/bolt/reader.ts';
import { codecs } from '../../../common/wire/messages/index.ts';
import { attempt } from '../host/tree.ts';

const ALARMS = ['NOSPACE', 'CORRUPT'] as const;
type Alarm = (typeof ALARMS)[number];

export interface Records {
  /** The version of the oldest member, such as `3.6`. */
  readonly version: string | undefined;
  /** The alarms that were active when the backup was taken. */
  readonly alarms: Alarm[];
  readonly leases: readonly { readonly id: bigint; readonly ttlS: number }[];
  /** Exceeds the last revision if the last writes were deletions that have since been compacted. */
  readonly compactedRevision: number;
  /** Whether authentication is enabled in the backup. */
  readonly hasAuth: boolean;
}

/** Returns undefined or false, or throws, if the record is corrupt. */
type Decoder<T> = (entry: BoltEntry) => T | undefined;

const Urls = z.array(z.string()).nullish();
const MemberSchema = z.object({
  id: z.number().optional(),
  name: z.string().optional(),
  peerURLs: Urls,
  clientURLs: Urls,
  isLearner: z.boolean().optional(),
});
const DowngradeSchema = z.object({ 'target-version': z.string().default(''), enabled: z.boolean().default(false) });

/** Throws BoltDamage, whose message never quotes a record. */
export function readRecords(bolt: BoltReader): Records {
  const read = <T>(what: string, [bucket, key]: readonly [ByteString, ByteString?], decode: Decoder<T>): T[] =>
    bolt
      .entries(bucket)
      .filter((entry) => key === undefined || byteStringFrom(entry.key) === key)
      .map((entry) => {
        const decoded = attempt(() => decode(entry));
        if (decoded === undefined || decoded === false) throw new BoltDamage(`${what} is corrupt`);
        return decoded;
      })
      .toArray();

  read('the authentication revision', ['auth', 'authRevision'], isUint64);
  read('a member record', ['members'], (entry) => hasMemberId(entry) && MemberSchema.parse(parseJson(entry)));
  read('the record of a removed member', ['members_removed'], hasMemberId);
  read('the downgrade record', ['cluster', 'downgrade'], isValidDowngrade);
  read('the storage version', ['meta', 'storageVersion'], isValidStorageVersion);
  read('the consistent index', ['meta', 'consistent_index'], isUint64);
  read('the Raft term', ['meta', 'term'], isUint64);
  const [version] = read('the cluster version', ['cluster', 'clusterVersion'], ({ value }) =>
    parseClusterVersion(byteStringFrom(value)),
  );
  const users = read('a user record', ['authUsers'], (entry) => decodeUser(entry, version));
  read('a role record', ['authRoles'], isValidRole);
  const hasAuth = bolt
    .entries('auth')
    .some(({ key, value }) => byteStringFrom(key) === 'authEnabled' && value[0] === 1);
  // etcd enforces this while authentication is enabled, and its health check depends on it.
  if (hasAuth && !users.some(({ name, roles }) => name === 'root' && roles.includes('root')))
    throw new BoltDamage('authentication is enabled, but the root user or its root role is missing');
  const alarms = read('an alarm record', ['alarm'], decodeAlarm);
  const compactions = ['scheduledCompactRev', 'finishedCompactRev'].flatMap((key) =>
    read('the compacted revision', ['meta', key], ({ value }) => readRevisionKey(value)?.main),
  );
  return {
    version,
    alarms: ALARMS.filter((alarm) => alarms.includes(alarm)),
    leases: read('a lease record', ['lease'], ({ value }) => {
      const { id, ttl } = codecs.Lease.decode(value);
      return { id, ttlS: ttl };
    }),
    compactedRevision: Math.max(0, ...compactions),
    hasAuth,
  };
}

interface User {
  readonly name: ByteString;
  readonly roles: readonly ByteString[];
}

function decodeUser(entry: BoltEntry, version: string | undefined): User | undefined {
  const field = splitNamedRecord('User', entry);
  for (const options of field(SCHEMA.User.options)) codecs.UserAddOptions.decode(options);
  const roles = field(SCHEMA.User.roles);
  // The protobuf library of etcd 3.7 and later rejects other strings.
  const needsUtf8 = version !== undefined && version.localeCompare('3.7', 'en', { numeric: true }) >= 0;
  if (needsUtf8 && !roles.every((role) => isUtf8(role))) return undefined;
  return { name: byteStringFrom(entry.key), roles: roles.map((role) => byteStringFrom(role)) };
}

function isValidRole(entry: BoltEntry): boolean {
  for (const permission of splitNamedRecord('Role', entry)(SCHEMA.Role.keyPermission))
    codecs.Permission.decode(permission);
  return true;
}

/**
 * Returns a lookup for the fields of a user or role, which are all length-delimited. Their codecs do not fit here, because
 * etcd also stores names that are not UTF-8. Throws if the record is corrupt, or is stored under another name.
 */
function splitNamedRecord(message: 'User' | 'Role', { key, value }: BoltEntry): (field: FieldRow) => Uint8Array[] {
  const fields = new Map<number, Uint8Array[]>();
  for (const reader = new Reader(value); reader.pos < reader.end;) {
    const tag = reader.tag();
    if ((tag & 7) === WIRE_BYTES) {
      const length = reader.length();
      fields.getOrInsert(tag >>> 3, []).push(value.subarray(reader.pos, (reader.pos += length)));
    } else skipUnknown(message, reader, tag);
  }
  const field = ([number]: FieldRow): Uint8Array[] => fields.get(number) ?? [];
  const name = field(SCHEMA[message].name).at(-1);
  if (name === undefined || compareBytes(name, key) !== 0) throw new DecodeError('the name differs from the key');
  return field;
}

function decodeAlarm({ key }: BoltEntry): Alarm | undefined {
  const { alarm } = codecs.AlarmMember.decode(key);
  return ALARMS.find((name) => AlarmType[name] === alarm);
}

/** etcd always stores the patch number 0, and rejects a cluster version above its own MAJOR.MINOR.0. */
function parseClusterVersion(text: string): string | undefined {
  return /^(3\.\d+)\.0$/.exec(text)?.[1];
}

function isValidDowngrade(entry: BoltEntry): boolean {
  const { enabled, 'target-version': target } = DowngradeSchema.parse(parseJson(entry));
  return !enabled || parseClusterVersion(target) !== undefined;
}

/** etcd ignores a storage version that it cannot parse, and has no migration from one before 3.5. */
function isValidStorageVersion({ value }: BoltEntry): boolean {
  const [, major, minor] = /^(\d+)\.(\d+)\.\d+$/.exec(byteStringFrom(value)) ?? [];
  return major === undefined || (major === '3' && Number(minor) >= 5);
}

function hasMemberId({ key }: BoltEntry): boolean {
  return /^[\da-f]{1,16}$/i.test(byteStringFrom(key));
}

function isUint64({ value }: BoltEntry): boolean {
  return value.length === BigUint64Array.BYTES_PER_ELEMENT;
}

function parseJson({ value }: BoltEntry): unknown {
  return JSON.parse(new TextDecoder().decode(value));
}
