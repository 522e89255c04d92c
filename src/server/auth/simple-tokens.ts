/**
 * The tokens of `--auth-token simple`: random text that every member remembers when it applies the login. They are only in
 * memory, so after a restart clients log in again.
 */

interface Login {
  readonly username: string;
  expiresAtMs: number;
}

/**
 * A token's expiry is refreshed at most once per this interval. etcd checks for expired tokens at the same interval.
 */
const RESOLUTION_MS = 1000;

/** Logins of a user within this time get the same token. Otherwise thousands of logins a second would fill the memory. */
const SHARED_MS = 1000;

export class SimpleTokens {
  readonly #ttlMs: number;
  /** Logins by token, in expiry order. Insertion order is enough for that, because all tokens have the same TTL. */
  readonly #logins = new Map<string, Login>();
  /** The last token of each user. */
  readonly #newest = new Map<string, { readonly token: string; readonly sinceMs: number }>();

  constructor(ttlMs: number) {
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#logins.size;
  }

  add(token: string, username: string, nowMs: number): void {
    this.#dropExpired(nowMs);
    this.#logins.delete(token);
    this.#logins.set(token, { username, expiresAtMs: nowMs + this.#ttlMs });
    this.#newest.set(username, { token, sinceMs: nowMs });
  }

  /** Whether this member has applied the login, and the token was not dropped yet. */
  has(token: string): boolean {
    return this.#logins.has(token);
  }

  /** The token that was issued to the user within the last SHARED_MS, if any. */
  recentOf(username: string, nowMs: number): string | undefined {
    const newest = this.#newest.get(username);
    return newest === undefined || nowMs - newest.sinceMs >= SHARED_MS ? undefined : newest.token;
  }

  /** Returns the token's user and refreshes its TTL. Undefined if the token is unknown or has expired. */
  userOf(token: string, nowMs: number): string | undefined {
    const login = this.#logins.get(token);
    if (login === undefined) return undefined;
    if (login.expiresAtMs <= nowMs) {
      this.#dropExpired(nowMs);
      return undefined;
    }
    const expiresAtMs = nowMs + this.#ttlMs;
    if (expiresAtMs - login.expiresAtMs >= RESOLUTION_MS) {
      login.expiresAtMs = expiresAtMs;
      this.#logins.delete(token);
      this.#logins.set(token, login);
    }
    return login.username;
  }

  dropUser(username: string): void {
    this.#newest.delete(username);
    for (const [token, login] of this.#logins) if (login.username === username) this.#logins.delete(token);
  }

  clear(): void {
    this.#newest.clear();
    this.#logins.clear();
  }

  #dropExpired(nowMs: number): void {
    for (const [token, { expiresAtMs }] of this.#logins) {
      if (expiresAtMs > nowMs) return;
      this.#logins.delete(token);
    }
  }
}
