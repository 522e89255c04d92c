/**
 * Sends every request as every kind of user, and writes down who gets which answer. The same steps run on the bundled server and
 * on a real etcd.
 */
import {
  AlarmAction,
  AlarmType,
  DowngradeAction,
  METHODS,
  PermissionType,
  type MessageInput,
  type MessageName,
  type MethodName,
} from '../../../src/common/api/index.ts';
import { realClock } from '../../../src/common/platform/clock.ts';
import { ClientPool, Metadata, PreparedMethod, tcpNetwork } from '../../../src/common/wire/index.ts';
import { statusName } from '../../../src/common/wire/grpc/status.ts';
import { codecs, type Codec } from '../../../src/common/wire/messages/index.ts';

type RequestOf<M extends MethodName> = MessageInput<(typeof METHODS)[M]['request']>;
type Fields = Readonly<Record<string, unknown>>;

interface Answer {
  /** 'ok', or the code and text of the error. */
  readonly outcome: string;
  readonly response: Fields | undefined;
}

const ANSWER_MS = 60_000;
const clock = realClock();
const bytes = (text: string): Buffer => Buffer.from(text);

/** Messages on one stream, each with one answer. */
interface OpenStream {
  ask(request: object): Promise<Answer>;
  /** The next message, such as an event. */
  next(): Promise<Answer>;
  close(): void;
}

class Client {
  readonly #pool: ClientPool;

  constructor(endpoint: string) {
    const colon = endpoint.lastIndexOf(':');
    this.#pool = new ClientPool({
      endpoints: [{ host: endpoint.slice(0, colon), port: Number(endpoint.slice(colon + 1)) }],
      connections: 1,
      clock,
      network: tcpNetwork(),
    });
  }

  close(): void {
    this.#pool.close();
  }

  call<M extends MethodName>(method: M, request: RequestOf<M>, token?: string): Promise<Answer> {
    if (METHODS[method].streaming !== 'unary') {
      const stream = this.open(method, token);
      return stream.ask(request).finally(() => stream.close());
    }
    return new Promise((resolve) => {
      const options = { deadlineMs: clock.nowMs() + ANSWER_MS, metadata: metadataWith(token) };
      this.#pool.unary(new PreparedMethod(METHODS[method].path), encode(method, request), options, (error, answer) => {
        if (error !== undefined) resolve({ outcome: outcomeOf(error), response: undefined });
        else resolve({ outcome: 'ok', response: decode(method, answer) });
      });
    });
  }

  open(method: MethodName, token?: string): OpenStream {
    const waiting: ((answer: Answer) => void)[] = [];
    let end: Answer | undefined;
    const stream = this.#pool.stream(
      new PreparedMethod(METHODS[method].path),
      {
        onMessage: (message) => {
          const response = decode(method, message);
          const reason = response['cancelReason'];
          waiting.shift()?.({ outcome: typeof reason === 'string' && reason !== '' ? reason : 'ok', response });
        },
        onEnd: (error) => {
          end = { outcome: error === undefined ? 'the stream ends' : outcomeOf(error), response: undefined };
          for (const resolve of waiting.splice(0)) resolve(end);
        },
      },
      { metadata: metadataWith(token) },
    );
    const next = (): Promise<Answer> =>
      new Promise((resolve) => (end === undefined ? waiting.push(resolve) : resolve(end)));
    return {
      next,
      ask: (request) => {
        const answer = next();
        if (end !== undefined) return answer;
        stream.send(encode(method, request));
        // etcd answers only when it knows that there is no second request.
        if (METHODS[method].streaming === 'serverStream') stream.halfClose();
        return answer;
      },
      close: () => stream.cancel(),
    };
  }
}

function metadataWith(token: string | undefined): Metadata {
  return token === undefined ? Metadata.empty : Metadata.of({ token });
}

function encode(method: MethodName, request: object): Buffer {
  return (codecs[METHODS[method].request] as unknown as Codec<MessageName>).encode(request);
}

function decode(method: MethodName, answer: Uint8Array): Fields {
  const codec = codecs[METHODS[method].response] as unknown as Codec<MessageName>;
  return codec.decode(Buffer.from(answer));
}

function outcomeOf({ code, message }: { readonly code: number; readonly message: string }): string {
  return `${statusName(code)}: ${message}`;
}

interface Row {
  readonly name: string;
  readonly method: MethodName;
  readonly request: object;
  /** The answer is written down too, without its header. */
  readonly shows?: boolean;
  /** What root does before each call. */
  readonly before?: (root: Root) => Promise<unknown>;
  /** What root does after a call that succeeded. */
  readonly after?: (root: Root, response: Fields) => Promise<unknown>;
}

type Root = <M extends MethodName>(method: M, request: RequestOf<M>) => Promise<Answer>;

function row<M extends MethodName>(name: string, method: M, request: RequestOf<M>, rest: Partial<Row> = {}): Row {
  return { name, method, request, ...rest };
}

const IN = { key: 'p/1' };
const OUT = { key: 'q/1' };
const ALL_IN = { key: 'p/', rangeEnd: 'p0' };
const TOO_MANY = { key: 'p/', rangeEnd: 'q0' };
const EVERYTHING = { key: '\0', rangeEnd: '\0' };
const value = bytes('v');
/** Leases with a key below p/, with a key below q/, and without keys. */
const [LEASE_IN, LEASE_OUT, LEASE_FREE] = [11n, 12n, 13n];

const grantLeases = async (root: Root): Promise<void> => {
  for (const id of [LEASE_IN, LEASE_OUT, LEASE_FREE]) await root('leaseGrant', { id, ttl: 3600 });
  await root('put', { key: 'p/leased', lease: LEASE_IN });
  await root('put', { key: 'q/leased', lease: LEASE_OUT });
};
const dropUser = (root: Root): Promise<Answer> => root('userDelete', { name: 'new' });
const addUser = (root: Root): Promise<Answer> => root('userAdd', { name: 'new', password: 'n' });
const dropRole = (root: Root): Promise<Answer> => root('roleDelete', { role: 'new' });
const addRole = (root: Root): Promise<Answer> => root('roleAdd', { name: 'new' });
const perm = { permType: PermissionType.READ, key: 'x', rangeEnd: '' };

const KEYS: readonly Row[] = [
  row('Range of a key', 'range', IN),
  row('Range of another key', 'range', OUT),
  row('Range of the prefix', 'range', ALL_IN),
  row('Range of more than the prefix', 'range', TOO_MANY),
  row('Range of everything', 'range', EVERYTHING),
  row('Range without a key', 'range', {}),
  row('serializable Range', 'range', { ...IN, serializable: true }),
  row('Put', 'put', { ...IN, value }),
  row('Put of another key', 'put', { ...OUT, value }),
  row('Put with prev_kv', 'put', { ...IN, value, prevKv: true }),
  row('Put with a lease of the prefix', 'put', { key: 'p/2', lease: LEASE_IN }, { before: grantLeases }),
  row('Put with a lease of other keys', 'put', { key: 'p/2', lease: LEASE_OUT }, { before: grantLeases }),
  row('DeleteRange', 'deleteRange', { key: 'p/none' }),
  row('DeleteRange of the prefix with prev_kv', 'deleteRange', { key: 'p/n', rangeEnd: 'p/o', prevKv: true }),
  row('DeleteRange of other keys', 'deleteRange', { key: 'q/none' }),
  row('Txn that reads', 'txn', { success: [{ requestRange: IN }] }),
  row('Txn that reads other keys', 'txn', { success: [{ requestRange: IN }], failure: [{ requestRange: OUT }] }),
  row('Txn that writes', 'txn', { success: [{ requestPut: IN }] }),
  row('Txn that compares and writes', 'txn', { compare: [IN], success: [{ requestPut: IN }] }),
  row('Txn that would write other keys', 'txn', { success: [{ requestPut: IN }], failure: [{ requestPut: OUT }] }),
  row('Txn in a Txn', 'txn', { success: [{ requestTxn: { success: [{ requestDeleteRange: { key: 'p/none' } }] } }] }),
  row('empty Txn', 'txn', {}),
  row('Compact', 'compact', { revision: 1 }),
  row('Watch of the prefix', 'watch', { createRequest: ALL_IN }),
  row('Watch of another key', 'watch', { createRequest: OUT }),
  row('Watch of everything', 'watch', { createRequest: {} }),
];

const LEASES: readonly Row[] = [
  row('LeaseGrant', 'leaseGrant', { id: 20n, ttl: 60 }, { after: (root) => root('leaseRevoke', { id: 20n }) }),
  row('LeaseRevoke without keys', 'leaseRevoke', { id: LEASE_FREE }, { before: grantLeases }),
  row('LeaseRevoke with keys of the prefix', 'leaseRevoke', { id: LEASE_IN }, { before: grantLeases }),
  row('LeaseRevoke with other keys', 'leaseRevoke', { id: LEASE_OUT }, { before: grantLeases }),
  row('LeaseRevoke of no lease', 'leaseRevoke', { id: 99n }),
  row('LeaseKeepAlive without keys', 'leaseKeepAlive', { id: LEASE_FREE }, { before: grantLeases }),
  row('LeaseKeepAlive with keys of the prefix', 'leaseKeepAlive', { id: LEASE_IN }),
  row('LeaseKeepAlive with other keys', 'leaseKeepAlive', { id: LEASE_OUT }),
  row('LeaseTimeToLive', 'leaseTimeToLive', { id: LEASE_OUT }),
  row('LeaseTimeToLive with keys of the prefix', 'leaseTimeToLive', { id: LEASE_IN, keys: true }),
  row('LeaseTimeToLive with other keys', 'leaseTimeToLive', { id: LEASE_OUT, keys: true }),
  row('LeaseLeases', 'leaseLeases', {}),
];

const CLUSTER: readonly Row[] = [
  row('MemberList', 'memberList', {}),
  row('linearizable MemberList', 'memberList', { linearizable: true }),
  row(
    'MemberAdd',
    'memberAdd',
    { peerUrls: ['http://127.0.0.1:1'], isLearner: true },
    { after: (root, { member }) => root('memberRemove', { id: (member as { id: bigint }).id }) },
  ),
  row('MemberAdd without a URL', 'memberAdd', {}),
  row('MemberRemove', 'memberRemove', { id: 1n }),
  row('MemberUpdate', 'memberUpdate', { id: 1n, peerUrls: ['http://127.0.0.1:1'] }),
  row('MemberPromote', 'memberPromote', { id: 1n }),
  row('Alarm GET', 'alarm', {}),
  row('Alarm ACTIVATE', 'alarm', { action: AlarmAction.ACTIVATE, alarm: AlarmType.NONE }),
  row('Alarm DEACTIVATE', 'alarm', { action: AlarmAction.DEACTIVATE, alarm: AlarmType.NOSPACE }),
  row('Status', 'status', {}),
  row('Defragment', 'defragment', {}),
  row('Hash', 'hash', {}),
  row('HashKV', 'hashKV', {}),
  row('Snapshot', 'snapshot', {}),
  row('MoveLeader', 'moveLeader', { targetId: 1n }),
  row('Downgrade VALIDATE', 'downgrade', { action: DowngradeAction.VALIDATE, version: '3.5' }),
  row('Downgrade VALIDATE of another version', 'downgrade', { action: DowngradeAction.VALIDATE, version: '3.4' }),
  row('Downgrade without a version', 'downgrade', {}),
  row('Downgrade CANCEL', 'downgrade', { action: DowngradeAction.CANCEL }),
  row('health Check', 'healthCheck', {}),
  row('health Watch', 'healthWatch', {}),
];

const QUEUES: readonly Row[] = [
  row('Lock', 'lock', { name: 'p/lock', lease: LEASE_FREE }, { before: grantLeases }),
  row('Lock of another name', 'lock', { name: 'q/lock', lease: LEASE_FREE }, { before: grantLeases }),
  row(
    'Lock without a lease',
    'lock',
    { name: 'p/own' },
    { after: (root, { key }) => root('unlock', { key: key as string }) },
  ),
  row('Unlock', 'unlock', { key: 'p/lock/d' }),
  row('Unlock of another name', 'unlock', { key: 'q/lock/d' }),
  row('Campaign', 'campaign', { name: 'p/race', lease: LEASE_FREE }, { before: grantLeases }),
  row('Campaign of another name', 'campaign', { name: 'q/race', lease: LEASE_FREE }, { before: grantLeases }),
  row('Leader', 'leader', { name: 'p/race' }),
  row('Leader of another name', 'leader', { name: 'q/race' }),
  row('Observe', 'observe', { name: 'p/race' }),
  row('Observe of another name', 'observe', { name: 'q/race' }),
  row('Proclaim', 'proclaim', { leader: { key: 'p/race/d', lease: LEASE_FREE, rev: 1 } }),
  row('Resign', 'resign', { leader: { key: 'p/race/d', lease: LEASE_FREE, rev: 1 } }),
];

const USERS: readonly Row[] = [
  row('AuthStatus', 'authStatus', {}),
  row('AuthEnable', 'authEnable', {}),
  row('Authenticate', 'authenticate', { name: 'reader', password: 'reader' }),
  row('Authenticate with a wrong password', 'authenticate', { name: 'reader', password: 'x' }),
  row('Authenticate as nobody', 'authenticate', { name: 'x', password: 'x' }),
  row('Authenticate without a name', 'authenticate', {}),
  row('Authenticate as a user without a password', 'authenticate', { name: 'certified', password: 'x' }),
  row('UserAdd', 'userAdd', { name: 'new', password: 'n' }, { after: dropUser }),
  row('UserAdd without a password', 'userAdd', { name: 'new', options: { noPassword: true } }, { after: dropUser }),
  row('UserAdd with a password of 73 bytes', 'userAdd', { name: 'new', password: 'x'.repeat(73) }),
  row('UserAdd without a name', 'userAdd', { password: 'n' }),
  row('UserAdd of an existing user', 'userAdd', { name: 'reader', password: 'n' }),
  row('UserGet of oneself', 'userGet', { name: 'reader' }, { shows: true }),
  row('UserGet of another user', 'userGet', { name: 'root' }, { shows: true }),
  row('UserGet of no user', 'userGet', { name: 'x' }),
  row('UserList', 'userList', {}, { shows: true }),
  row('UserDelete', 'userDelete', { name: 'new' }, { before: addUser }),
  row('UserDelete of no user', 'userDelete', { name: 'x' }),
  row('UserDelete of root', 'userDelete', { name: 'root' }),
  row('UserChangePassword', 'userChangePassword', { name: 'new', password: 'm' }, { before: addUser, after: dropUser }),
  row('UserChangePassword to none', 'userChangePassword', { name: 'new' }, { before: addUser, after: dropUser }),
  row('UserChangePassword of no user', 'userChangePassword', { name: 'x', password: 'm' }),
  row('UserGrantRole', 'userGrantRole', { user: 'new', role: 'read' }, { before: addUser, after: dropUser }),
  row('UserGrantRole that the user has', 'userGrantRole', { user: 'reader', role: 'read' }),
  row('UserGrantRole of no role', 'userGrantRole', { user: 'reader', role: 'x' }),
  row('UserGrantRole to no user', 'userGrantRole', { user: 'x', role: 'read' }),
  row('UserRevokeRole that the user does not have', 'userRevokeRole', { name: 'reader', role: 'write' }),
  row('UserRevokeRole of root', 'userRevokeRole', { name: 'root', role: 'root' }),
  row('UserRevokeRole of no user', 'userRevokeRole', { name: 'x', role: 'read' }),
  row('RoleAdd', 'roleAdd', { name: 'new' }, { after: dropRole }),
  row('RoleAdd without a name', 'roleAdd', {}),
  row('RoleAdd of an existing role', 'roleAdd', { name: 'read' }),
  row('RoleGet of an own role', 'roleGet', { role: 'read' }, { shows: true }),
  row('RoleGet of another role', 'roleGet', { role: 'other' }, { shows: true }),
  row('RoleGet of root', 'roleGet', { role: 'root' }, { shows: true }),
  row('RoleGet of no role', 'roleGet', { role: 'x' }),
  row('RoleList', 'roleList', {}, { shows: true }),
  row('RoleDelete', 'roleDelete', { role: 'new' }, { before: addRole }),
  row('RoleDelete of no role', 'roleDelete', { role: 'x' }),
  row('RoleDelete of root', 'roleDelete', { role: 'root' }),
  row('RoleGrantPermission', 'roleGrantPermission', { name: 'new', perm }, { before: addRole, after: dropRole }),
  row('RoleGrantPermission of nothing', 'roleGrantPermission', { name: 'read' }),
  row('RoleGrantPermission without a key', 'roleGrantPermission', { name: 'read', perm: {} }),
  row('RoleGrantPermission of an empty range', 'roleGrantPermission', {
    name: 'read',
    perm: { key: 'b', rangeEnd: 'a' },
  }),
  row('RoleGrantPermission to no role', 'roleGrantPermission', { name: 'x', perm }),
  row('RoleRevokePermission that the role does not have', 'roleRevokePermission', { role: 'read', key: 'x' }),
  row('RoleRevokePermission of no role', 'roleRevokePermission', { role: 'x', key: 'x' }),
];

export const ROWS: readonly Row[] = [...KEYS, ...LEASES, ...CLUSTER, ...QUEUES, ...USERS];

/** They may read below p/, write below p/, do nothing any more, and not even log in any more. */
const NAMES = ['reader', 'writer', 'revoked', 'deleted', 'root'] as const;

export async function accessMatrix(endpoint: string): Promise<string> {
  const client = new Client(endpoint);
  try {
    return await new Matrix(client).run();
  } finally {
    client.close();
  }
}

class Matrix {
  readonly #client: Client;
  /** Undefined means that no token is sent. */
  readonly #tokens = new Map<string, string | undefined>([
    ['no user', undefined],
    ['wrong token', 'abcdefghijklmnop.1'],
  ]);

  constructor(client: Client) {
    this.#client = client;
  }

  readonly #asRoot: Root = (method, request) => this.#client.call(method, request, this.#tokens.get('root'));

  async #must<M extends MethodName>(method: M, request: RequestOf<M>): Promise<Fields> {
    const { outcome, response } = await this.#asRoot(method, request);
    if (response === undefined) throw new Error(`${method}: ${outcome}`);
    return response;
  }

  async run(): Promise<string> {
    await this.#setUp();
    const lines: string[] = [];
    for (const each of ROWS) lines.push(each.name, ...(await this.#outcomes(each)), '');
    lines.push(...(await this.#revokedMidStream()), '');
    lines.push(...(await this.#disabled()));
    return `${lines.join('\n')}\n`;
  }

  async #setUp(): Promise<void> {
    for (const name of NAMES) await this.#must('userAdd', { name, password: name });
    await this.#must('userAdd', { name: 'certified', options: { noPassword: true } });
    for (const name of ['read', 'write', 'other', 'root']) await this.#must('roleAdd', { name });
    const read = { permType: PermissionType.READ, ...ALL_IN };
    const write = { permType: PermissionType.WRITE, ...ALL_IN };
    await this.#must('roleGrantPermission', { name: 'read', perm: read });
    await this.#must('roleGrantPermission', { name: 'write', perm: write });
    for (const user of ['reader', 'revoked', 'deleted']) await this.#must('userGrantRole', { user, role: 'read' });
    for (const user of ['writer', 'revoked', 'deleted']) await this.#must('userGrantRole', { user, role: 'write' });
    await this.#must('userGrantRole', { user: 'root', role: 'root' });
    await this.#must('put', { ...IN, value });
    await this.#must('authEnable', {});
    for (const name of NAMES) await this.#login(name);
    for (const role of ['read', 'write']) await this.#must('userRevokeRole', { name: 'revoked', role });
    await this.#must('userDelete', { name: 'deleted' });
  }

  async #login(name: string): Promise<void> {
    const { outcome, response } = await this.#client.call('authenticate', { name, password: name });
    if (response === undefined) throw new Error(`${name} cannot log in: ${outcome}`);
    this.#tokens.set(name, response['token'] as string);
  }

  /** One line for each answer, with the users who get it. */
  async #outcomes({ method, request, shows, before, after }: Row): Promise<string[]> {
    const users = new Map<string, string[]>();
    for (const [user, token] of this.#tokens) {
      await before?.(this.#asRoot);
      const { outcome, response } = await this.#client.call(method, request, token);
      if (response !== undefined && outcome === 'ok') await after?.(this.#asRoot, response);
      const told = shows === true && response !== undefined ? `ok ${shown(response)}` : outcome;
      users.set(told, [...(users.get(told) ?? []), user]);
    }
    return [...users].map(([told, names]) => `  ${names.join(', ')}: ${told}`);
  }

  /** Alice opens streams and loses her role while they are open. */
  async #revokedMidStream(): Promise<string[]> {
    await grantLeases(this.#asRoot);
    await this.#must('userAdd', { name: 'alice', password: 'alice' });
    const lines: string[] = [];
    for (const [loss, lose] of [
      ['the role to read', () => this.#must('userRevokeRole', { name: 'alice', role: 'read' })],
      ['the role to write', () => this.#must('userRevokeRole', { name: 'alice', role: 'write' })],
      ['her password', () => this.#must('userChangePassword', { name: 'alice', password: 'alice' })],
      ['her account', () => this.#must('userDelete', { name: 'alice' })],
    ] as const) {
      for (const role of ['read', 'write']) await this.#must('userGrantRole', { user: 'alice', role });
      await this.#login('alice');
      const token = this.#tokens.get('alice');
      this.#tokens.delete('alice');
      const watch = this.#client.open('watch', token);
      const leases = this.#client.open('leaseKeepAlive', token);
      const opened = [await watch.ask({ createRequest: ALL_IN }), await leases.ask({ id: LEASE_IN })];
      await lose();
      const event = watch.next();
      await this.#must('put', { key: 'p/event' });
      lines.push(
        `Alice loses ${loss} while her streams are open`,
        `  before: ${opened.map(({ outcome }) => outcome).join(', ')}`,
        `  her watch: ${(await event).outcome}`,
        `  another watch on the stream: ${(await watch.ask({ createRequest: ALL_IN })).outcome}`,
        `  LeaseKeepAlive: ${(await leases.ask({ id: LEASE_IN })).outcome}`,
        `  Range: ${(await this.#client.call('range', IN, token)).outcome}`,
      );
      watch.close();
      leases.close();
    }
    return lines;
  }

  async #disabled(): Promise<string[]> {
    const disable = row('AuthDisable', 'authDisable', {});
    const off = [
      row('Authenticate without authentication', 'authenticate', { name: 'root', password: 'root' }),
      row('Range without authentication', 'range', OUT),
      row('UserGet without authentication', 'userGet', { name: 'reader' }, { shows: true }),
    ];
    const lines: string[] = [];
    for (const each of [disable, ...off]) lines.push(each.name, ...(await this.#outcomes(each)));
    return lines;
  }
}

/** A response without its header. */
function shown(response: Fields): string {
  const { header: _header, ...rest } = response;
  return JSON.stringify(rest);
}
