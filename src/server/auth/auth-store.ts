/**
 * Users, roles and their permissions. They are changed through the log, so every member has the same ones. The backend holds
 * them as in etcd, so that snapshots are interchangeable.
 *
 * Source: etcd v3.6 server/auth/store.go and range_perm_cache.go.
 */
import { apiError, PermissionType, type InternalRaftRequest, type Message } from '../../common/api/index.ts';
import type { Backend } from '../../common/base/backend.ts';
import { byteStringFrom, type ByteString } from '../../common/base/bytes.ts';
import { codecs } from '../../common/wire/messages/index.ts';
import { KeyIntervals, type AuthResponse, type Caller } from '../mvcc/index.ts';
import type { SimpleTokens } from './simple-tokens.ts';

type User = Message<'User'>;
type Role = Message<'Role'>;
type Permission = Message<'Permission'>;

/** The name of both the superuser and its role. */
export const ROOT = 'root';

/** The caller for the member's internal requests. The root role check ignores the auth revision. */
export const AS_ROOT: Caller = { username: ROOT, revision: 1 };

/** User and role names are database keys, whose length is limited. etcd exits on a name longer than 32 KiB. */
const MAX_NAME_BYTES = 1024;

const ENABLED_KEY = 'authEnabled';
const REVISION_KEY = 'authRevision';
const ENABLED = Uint8Array.of(1);
const DISABLED = Uint8Array.of(0);
const NO_BYTES = new Uint8Array(0);

/** The permission that RoleGet returns for the root role, regardless of what is stored. */
const EVERYTHING: Permission = { permType: PermissionType.READWRITE, key: '', rangeEnd: '\0' };

/** A range end that sorts after every key, because keys only contain characters up to 0xff. */
const NO_END = '\u0100';

interface Allowed {
  readonly read: KeyIntervals;
  readonly write: KeyIntervals;
}

export class AuthStore {
  readonly #backend: Backend;
  readonly #tokens: SimpleTokens;
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  /** The key ranges that each user may read and write, computed on first use. */
  readonly #allowed = new Map<string, Allowed>();
  #isEnabled: boolean;
  #revision: number;

  constructor(backend: Backend, tokens: SimpleTokens) {
    this.#backend = backend;
    this.#tokens = tokens;
    this.#isEnabled = backend.get('auth', ENABLED_KEY)?.[0] === 1;
    const stored = backend.get('auth', REVISION_KEY);
    this.#revision = stored === undefined ? 1 : Number(viewOf(stored).getBigUint64(0));
    backend.scan('authUsers', (_key, value) => {
      const user = codecs.User.decode(Buffer.from(value));
      this.#users.set(user.name, user);
    });
    backend.scan('authRoles', (_key, value) => {
      const role = codecs.Role.decode(Buffer.from(value));
      this.#roles.set(role.name, role);
    });
  }

  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** The auth revision, which increases with every change to users, roles or permissions. */
  get revision(): number {
    return this.#revision;
  }

  user(name: string): User | undefined {
    return this.#users.get(name);
  }

  /** Throws if authentication is enabled and the caller may not read all these keys. */
  checkRead(caller: Caller, key: ByteString, rangeEnd: ByteString): void {
    if (this.#isEnabled) this.#checkKeys(caller, 'read', key, rangeEnd);
  }

  checkWrite(caller: Caller, key: ByteString, rangeEnd: ByteString): void {
    if (this.#isEnabled) this.#checkKeys(caller, 'write', key, rangeEnd);
  }

  /** Throws if authentication is enabled and the caller does not have the role root. */
  checkRoot(caller: Caller): void {
    if (!this.#isEnabled) return;
    if (caller.username === '') throw apiError('userEmpty');
    const user = this.#users.get(caller.username);
    if (user === undefined) throw apiError('userNotFound');
    if (!user.roles.includes(ROOT)) throw apiError('permissionDenied');
  }

  isRoot(caller: Caller): boolean {
    return !this.#isEnabled || this.#users.get(caller.username)?.roles.includes(ROOT) === true;
  }

  #checkKeys({ username, revision }: Caller, access: keyof Allowed, key: ByteString, rangeEnd: ByteString): void {
    if (revision === 0) throw apiError('userEmpty');
    if (revision < this.#revision) throw apiError('authRevisionOld');
    const user = this.#users.get(username);
    if (user === undefined) throw apiError('permissionDenied');
    if (user.roles.includes(ROOT)) return;
    let allowed = this.#allowed.get(username);
    if (allowed === undefined) {
      allowed = this.#allowedTo(user);
      this.#allowed.set(username, allowed);
    }
    if (!allowed[access].covers(key, endOf(key, rangeEnd))) throw apiError('permissionDenied');
  }

  #allowedTo({ roles }: User): Allowed {
    const allowed = { read: new KeyIntervals(), write: new KeyIntervals() };
    for (const name of roles) {
      for (const { permType, key, rangeEnd } of this.#roles.get(name)?.keyPermission ?? []) {
        if (permType !== PermissionType.WRITE) allowed.read.add(key, endOf(key, rangeEnd));
        if (permType !== PermissionType.READ) allowed.write.add(key, endOf(key, rangeEnd));
      }
    }
    return allowed;
  }

  /** Applies a request from the log. Undefined if it is not about users and roles. Throws the error for the client. */
  apply(request: InternalRaftRequest, caller: Caller, index: number, nowMs: number): AuthResponse | undefined {
    if (request.authenticate !== undefined) return this.#login(request.authenticate, index, nowMs);
    if (request.authUserGet !== undefined) return this.#getUser(request.authUserGet.name, caller);
    if (request.authRoleGet !== undefined) return this.#getRole(request.authRoleGet.role, caller);
    const change = this.#changeIn(request);
    if (change === undefined) return undefined;
    this.checkRoot(caller);
    return { header: undefined, ...change() };
  }

  #changeIn(request: InternalRaftRequest): (() => object | void) | undefined {
    const { authUserAdd, authUserDelete, authUserChangePassword, authUserGrantRole, authUserRevokeRole } = request;
    const { authRoleAdd, authRoleDelete, authRoleGrantPermission, authRoleRevokePermission } = request;
    if (request.authEnable !== undefined) return () => this.#enable();
    if (request.authDisable !== undefined) return () => this.#disable();
    if (request.authStatus !== undefined) return () => ({ enabled: this.#isEnabled, authRevision: this.#revision });
    if (authUserAdd !== undefined) return () => this.#addUser(authUserAdd);
    if (authUserDelete !== undefined) return () => this.#deleteUser(authUserDelete.name);
    if (authUserChangePassword !== undefined) return () => this.#changePassword(authUserChangePassword);
    if (authUserGrantRole !== undefined) return () => this.#grantRole(authUserGrantRole);
    if (authUserRevokeRole !== undefined) return () => this.#revokeRole(authUserRevokeRole);
    if (request.authUserList !== undefined) return () => ({ users: inByteOrder(this.#users.keys()) });
    if (request.authRoleList !== undefined) return () => ({ roles: inByteOrder(this.#roles.keys()) });
    if (authRoleAdd !== undefined) return () => this.#addRole(authRoleAdd.name);
    if (authRoleDelete !== undefined) return () => this.#deleteRole(authRoleDelete.role);
    if (authRoleGrantPermission !== undefined) return () => this.#grantPermission(authRoleGrantPermission);
    if (authRoleRevokePermission !== undefined) return () => this.#revokePermission(authRoleRevokePermission);
    return undefined;
  }

  #enable(): void {
    if (this.#isEnabled) return;
    const root = this.#users.get(ROOT);
    if (root === undefined) throw apiError('rootUserNotExist');
    if (!root.roles.includes(ROOT)) throw apiError('rootRoleNotGranted');
    this.#backend.put('auth', ENABLED_KEY, ENABLED);
    this.#isEnabled = true;
  }

  #disable(): void {
    if (!this.#isEnabled) return;
    this.#backend.put('auth', ENABLED_KEY, DISABLED);
    this.#isEnabled = false;
    this.#tokens.clear();
    this.#raiseRevision();
  }

  /** Applies a login. The API layer has already verified the password. */
  #login(
    { name, simpleToken }: Message<'InternalAuthenticateRequest'>,
    index: number,
    nowMs: number,
  ): Message<'AuthenticateResponse'> {
    if (!this.#isEnabled) throw apiError('authNotEnabled');
    const user = this.#users.get(name);
    if (user === undefined || user.options?.noPassword === true) throw apiError('authFailed');
    if (simpleToken === '') return { header: undefined, token: '' };
    const token = `${simpleToken}.${index}`;
    this.#tokens.add(token, name, nowMs);
    return { header: undefined, token };
  }

  #addUser(request: Message<'AuthUserAddRequest'>): void {
    const { name } = request;
    if (name === '') throw apiError('userEmpty');
    if (this.#users.has(name)) throw apiError('userExists');
    const options = request.options ?? { noPassword: false };
    const password = options.noPassword ? NO_BYTES : storedPassword(request.hashedPassword);
    this.#putUser({ name, password, roles: [], options });
    this.#raiseRevision();
  }

  #deleteUser(name: string): void {
    if (this.#isEnabled && name === ROOT) throw apiError('invalidAuthManagement');
    if (!this.#users.delete(name)) throw apiError('userNotFound');
    this.#backend.delete('authUsers', keyOfName(name));
    this.#tokens.dropUser(name);
    this.#raiseRevision();
  }

  #changePassword({ name, hashedPassword }: Message<'AuthUserChangePasswordRequest'>): void {
    const user = this.#existingUser(name);
    const password = user.options?.noPassword === true ? NO_BYTES : storedPassword(hashedPassword);
    this.#putUser({ ...user, password });
    this.#tokens.dropUser(name);
    this.#raiseRevision();
  }

  #grantRole({ user: name, role }: Message<'AuthUserGrantRoleRequest'>): void {
    const user = this.#existingUser(name);
    if (role !== ROOT && !this.#roles.has(role)) throw apiError('roleNotFound');
    if (user.roles.includes(role)) return;
    this.#putUser({ ...user, roles: inByteOrder([...user.roles, role]) });
    this.#raiseRevision();
  }

  #revokeRole({ name, role }: Message<'AuthUserRevokeRoleRequest'>): void {
    if (this.#isEnabled && name === ROOT && role === ROOT) throw apiError('invalidAuthManagement');
    const user = this.#existingUser(name);
    if (!user.roles.includes(role)) throw apiError('roleNotGranted');
    this.#putUser({ ...user, roles: user.roles.filter((held) => held !== role) });
    this.#raiseRevision();
  }

  #addRole(name: string): void {
    if (name === '') throw apiError('roleEmpty');
    if (this.#roles.has(name)) throw apiError('roleExists');
    this.#putRole({ name, keyPermission: [] });
    this.#raiseRevision();
  }

  #deleteRole(name: string): void {
    if (this.#isEnabled && name === ROOT) throw apiError('invalidAuthManagement');
    if (!this.#roles.delete(name)) throw apiError('roleNotFound');
    this.#backend.delete('authRoles', keyOfName(name));
    for (const user of [...this.#users.values()]) {
      if (user.roles.includes(name)) this.#putUser({ ...user, roles: user.roles.filter((held) => held !== name) });
    }
    this.#raiseRevision();
  }

  #grantPermission({ name, perm }: Message<'AuthRoleGrantPermissionRequest'>): void {
    if (perm === undefined) throw apiError('permissionNotGiven');
    if (perm.key === '' || endOf(perm.key, perm.rangeEnd) <= perm.key) throw apiError('invalidAuthManagement');
    const role = this.#existingRole(name);
    const others = role.keyPermission.filter((held) => !isSameRange(held, perm));
    const keyPermission = [...others, perm].sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
    this.#putRole({ name, keyPermission });
    this.#raiseRevision();
  }

  #revokePermission({ role: name, key, rangeEnd }: Message<'AuthRoleRevokePermissionRequest'>): void {
    const role = this.#existingRole(name);
    const keyPermission = role.keyPermission.filter((held) => !isSameRange(held, { key, rangeEnd }));
    if (keyPermission.length === role.keyPermission.length) throw apiError('permissionNotGranted');
    this.#putRole({ name, keyPermission });
    this.#raiseRevision();
  }

  /** Users may get their own record. Other records require root. */
  #getUser(name: string, caller: Caller): Message<'AuthUserGetResponse'> {
    if (name !== caller.username) this.checkRoot(caller);
    return { header: undefined, roles: this.#existingUser(name).roles };
  }

  /** Users may see the roles that they have. */
  #getRole(name: string, caller: Caller): Message<'AuthRoleGetResponse'> {
    if (this.#users.get(caller.username)?.roles.includes(name) !== true) this.checkRoot(caller);
    const role = this.#existingRole(name);
    return { header: undefined, perm: name === ROOT ? [EVERYTHING] : role.keyPermission };
  }

  #existingUser(name: string): User {
    const user = this.#users.get(name);
    if (user === undefined) throw apiError('userNotFound');
    return user;
  }

  #existingRole(name: string): Role {
    const role = this.#roles.get(name);
    if (role === undefined) throw apiError('roleNotFound');
    return role;
  }

  #putUser(user: User): void {
    this.#backend.put('authUsers', keyOfName(user.name), codecs.User.encode(user));
    this.#users.set(user.name, user);
  }

  #putRole(role: Role): void {
    this.#backend.put('authRoles', keyOfName(role.name), codecs.Role.encode(role));
    this.#roles.set(role.name, role);
  }

  #raiseRevision(): void {
    this.#revision++;
    const bytes = new Uint8Array(8);
    viewOf(bytes).setBigUint64(0, BigInt(this.#revision));
    this.#backend.put('auth', REVISION_KEY, bytes);
    this.#allowed.clear();
  }
}

/**
 * Converts etcd's `range_end` to an exclusive bound. Empty means a single key, and `\0` means all keys from `key` on.
 */
function endOf(key: ByteString, rangeEnd: ByteString): ByteString {
  if (rangeEnd === '') return `${key}\0`;
  return rangeEnd === '\0' ? NO_END : rangeEnd;
}

function isSameRange(a: Pick<Permission, 'key' | 'rangeEnd'>, b: Pick<Permission, 'key' | 'rangeEnd'>): boolean {
  return a.key === b.key && a.rangeEnd === b.rangeEnd;
}

/** Decodes the base64 password hash in a log entry. */
function storedPassword(hashedPassword: string): Uint8Array {
  // Validate in two steps, because a single regular expression would need stack space proportional to the input.
  const digits = hashedPassword.replace(/={1,2}$/, '');
  const isBase64 = hashedPassword.length % 4 === 0 && !/[^A-Za-z0-9+/]/.test(digits);
  if (!isBase64) throw apiError('noPasswordUser');
  return Buffer.from(hashedPassword, 'base64');
}

function keyOfName(name: string): ByteString {
  const bytes = Buffer.from(name);
  if (bytes.length > MAX_NAME_BYTES) throw apiError('requestTooLarge');
  return byteStringFrom(bytes);
}

/** Sorts names by their UTF-8 bytes, as the backend does. */
function inByteOrder(names: Iterable<string>): string[] {
  return [...names].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
