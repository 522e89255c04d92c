/**
 * Finds the user who sends a call: by the token in its metadata, or by the name in the client's certificate. The checks throw
 * the error for the client. While authentication is off, everybody may do everything.
 *
 * Source: etcd v3.6 server/etcdserver/v3_server.go (AuthInfoFromCtx) and server/auth/store.go.
 */
import { apiError } from '../../common/api/index.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Call } from '../../common/wire/grpc/call.ts';
import { ANONYMOUS, type Caller } from '../mvcc/index.ts';
import type { AuthStore } from './auth-store.ts';
import type { JwtTokens } from './jwt-tokens.ts';
import type { SimpleTokens } from './simple-tokens.ts';

export interface AuthSettings {
  /** How long a simple token lasts after its last use. */
  readonly tokenTtlMs: number;
  /** Signs and verifies JWTs. Undefined with `--auth-token simple`. */
  readonly jwt: JwtTokens | undefined;
  /** Whether a client without a token is authenticated by the common name in its certificate. */
  readonly trustsCommonNames: boolean;
}

/** The member state that the permission checks read. */
export interface AccessedMember {
  /** The current auth store. Replaced when a snapshot from the leader is installed. */
  readonly auth: AuthStore;
  readonly appliedIndex: number;
}

/** Marks calls from the JSON gateway. On these calls, a certificate identifies the gateway, not the user. */
export const GATEWAY_HEADER = 'grpcgateway-accept';

export class Access {
  readonly #member: AccessedMember;
  readonly #settings: AuthSettings;
  readonly #tokens: SimpleTokens;
  readonly #clock: Clock;

  constructor(member: AccessedMember, settings: AuthSettings, tokens: SimpleTokens, clock: Clock) {
    this.#member = member;
    this.#settings = settings;
    this.#tokens = tokens;
    this.#clock = clock;
  }

  /** Identifies the user who makes a call. Throws invalidAuthToken for an invalid or expired token. */
  callerOf(call: Pick<Call, 'metadata' | 'peer'>): Caller {
    const { auth } = this.#member;
    if (!auth.isEnabled) return ANONYMOUS;
    const token = tokenOf(call);
    if (token === undefined) return this.#certified(call);
    const { jwt } = this.#settings;
    if (jwt !== undefined) {
      const caller = jwt.callerOf(token, this.#clock.wallMs());
      if (caller === undefined) throw apiError('invalidAuthToken');
      return caller;
    }
    const username = this.#tokens.userOf(token, this.#clock.nowMs());
    if (username === undefined) throw apiError('invalidAuthToken');
    return { username, revision: auth.revision };
  }

  /** The token from the user's last login, if it is recent enough to reuse. */
  recentTokenOf(username: string): string | undefined {
    return this.#tokens.recentOf(username, this.#clock.nowMs());
  }

  get certificatesAreLogins(): boolean {
    return this.#settings.trustsCommonNames && this.#member.auth.isEnabled;
  }

  #certified({ peer, metadata }: Pick<Call, 'metadata' | 'peer'>): Caller {
    const { commonName } = peer;
    if (!this.#settings.trustsCommonNames || commonName === undefined) return ANONYMOUS;
    if (metadata.get(GATEWAY_HEADER) !== undefined) return ANONYMOUS;
    return { username: commonName, revision: this.#member.auth.revision };
  }

  /**
   * Whether this member has yet to apply the login that issued the call's token, which can happen if another member
   * served the login. The token's suffix after the dot is the index of that log entry.
   */
  isBehind(call: Pick<Call, 'metadata'>): boolean {
    if (!this.#member.auth.isEnabled || this.#settings.jwt !== undefined) return false;
    const token = tokenOf(call);
    if (token === undefined || this.#tokens.has(token)) return false;
    const index = /\.(\d{1,15})$/.exec(token)?.[1];
    return index !== undefined && Number(index) > this.#member.appliedIndex;
  }

  checkUser(call: Call): void {
    if (this.#member.auth.isEnabled && this.callerOf(call).revision === 0) throw apiError('userEmpty');
  }

  checkRoot(call: Call): void {
    const { auth } = this.#member;
    if (auth.isEnabled) auth.checkRoot(this.callerOf(call));
  }

  checkRead(call: Call, key: ByteString, rangeEnd: ByteString): void {
    const { auth } = this.#member;
    if (auth.isEnabled) auth.checkRead(this.callerOf(call), key, rangeEnd);
  }
}

const BEARER = 'Bearer ';

function tokenOf({ metadata }: Pick<Call, 'metadata'>): string | undefined {
  const token = metadata.get('token') ?? metadata.get('authorization');
  return token?.startsWith(BEARER) === true ? token.slice(BEARER.length) : token;
}
