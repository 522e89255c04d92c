/**
 * Tokens for `--auth-token jwt`. They are signed and name the user, so members need not store them. The claims are
 * etcd's, so etcd and this server accept each other's tokens.
 *
 * Sources: RFC 7515, RFC 7518 (section 3), etcd v3.6 server/auth/jwt.go and options.go.
 */
import {
  constants,
  createHmac,
  createPrivateKey,
  createPublicKey,
  sign,
  timingSafeEqual,
  verify,
  type KeyObject,
} from 'node:crypto';
import { parseGoDurationMs } from '../../common/base/duration.ts';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import type { Caller } from '../mvcc/index.ts';

export interface JwtOptions {
  /** Such as RS256. */
  readonly signMethod: string;
  readonly ttlMs: number;
  /** The texts of the key files. One of them is enough: without the private key, the member can only verify tokens. */
  readonly publicKey: string | undefined;
  readonly privateKey: string | undefined;
}

/** The curve that each ES method needs, by OpenSSL's names. */
const CURVES: Readonly<Record<string, string>> = { ES256: 'prime256v1', ES384: 'secp384r1', ES512: 'secp521r1' };

/** Size of the token caches. Verifying a signature takes much longer than serving a Put. */
const MAX_REMEMBERED = 10_000;

const DEFAULT_TTL_MS = 300_000;

/**
 * Reads the value of --auth-token, such as `jwt,sign-method=RS256,priv-key=FILE,ttl=10m`. Undefined means simple tokens. Throws
 * OperationError.
 */
export function jwtTokensFrom(text: string, readFile: (path: string) => string): JwtTokens | undefined {
  const [type, ...pairs] = text.split(',');
  const options = new Map(pairs.map((pair) => pair.split('=', 2) as [string, string | undefined]));
  const known = ['sign-method', 'pub-key', 'priv-key', 'ttl'];
  for (const [name, value] of options) {
    if (!known.includes(name)) throw new OperationError(`--auth-token: '${name}' is not one of ${known.join(', ')}`);
    if (value === undefined || value === '') throw new OperationError(`--auth-token: ${name} needs a value`);
  }
  if (options.size < pairs.length) throw new OperationError('--auth-token: an option is given twice');
  if (type === 'simple') return undefined;
  if (type !== 'jwt') throw new OperationError(`--auth-token: '${type}' is not one of simple, jwt`);
  const ttlMs = parseGoDurationMs(options.get('ttl') ?? `${DEFAULT_TTL_MS}ms`);
  if (ttlMs === undefined)
    throw new OperationError(`--auth-token: ttl=${options.get('ttl')} is not a duration such as 10m`);
  const keyIn = (name: string): string | undefined => {
    const path = options.get(name);
    try {
      return path === undefined ? undefined : readFile(path);
    } catch (error) {
      throw new OperationError(`--auth-token: cannot read ${name}: ${errorMessage(error)}`);
    }
  };
  const keys = { publicKey: keyIn('pub-key'), privateKey: keyIn('priv-key') };
  return new JwtTokens({ signMethod: options.get('sign-method') ?? '', ttlMs, ...keys });
}

interface Signer {
  /** Undefined if there is only a public key. */
  readonly sign: ((data: Buffer) => Buffer) | undefined;
  verify(data: Buffer, signature: Buffer): boolean;
}

interface Verified {
  readonly caller: Caller;
  readonly expiresAtMs: number;
}

export class JwtTokens {
  readonly #method: string;
  readonly #ttlMs: number;
  readonly #signer: Signer;
  readonly #verified = new Map<string, Verified>();
  /**
   * Recently signed tokens, keyed by claims. Signing can take over 1 ms, so a user's logins in one second share a
   * token.
   */
  readonly #created = new Map<string, string>();

  /** Throws OperationError if the method is unknown or needs another type of key. */
  constructor({ signMethod, ttlMs, publicKey, privateKey }: JwtOptions) {
    this.#method = signMethod;
    this.#ttlMs = ttlMs;
    this.#signer = signerFor(signMethod, publicKey, privateKey);
  }

  get canSign(): boolean {
    return this.#signer.sign !== undefined;
  }

  /** `wallMs` is Unix time. */
  create({ username, revision }: Caller, wallMs: number): string {
    if (this.#signer.sign === undefined) throw new OperationError('auth: token signing attempted with verify-only key');
    const header = encoded({ alg: this.#method, typ: 'JWT' });
    const claims = encoded({ exp: Math.floor((wallMs + this.#ttlMs) / 1000), revision, username });
    const known = this.#created.get(claims);
    if (known !== undefined) return known;
    const signature = this.#signer.sign(Buffer.from(`${header}.${claims}`));
    const token = `${header}.${claims}.${signature.toString('base64url')}`;
    if (this.#created.size >= MAX_REMEMBERED) this.#created.clear();
    this.#created.set(claims, token);
    return token;
  }

  /** Undefined if the token is not valid at `wallMs`. */
  callerOf(token: string, wallMs: number): Caller | undefined {
    let verified = this.#verified.get(token);
    if (verified === undefined) {
      verified = this.#verify(token, wallMs);
      if (verified === undefined) return undefined;
      if (this.#verified.size >= MAX_REMEMBERED) this.#verified.clear();
      this.#verified.set(token, verified);
    }
    if (verified.expiresAtMs > wallMs) return verified.caller;
    this.#verified.delete(token);
    return undefined;
  }

  #verify(token: string, wallMs: number): Verified | undefined {
    const [header = '', claims = '', signature = '', ...rest] = token.split('.');
    if (rest.length > 0 || decoded(header)?.['alg'] !== this.#method) return undefined;
    if (!this.#signer.verify(Buffer.from(`${header}.${claims}`), Buffer.from(signature, 'base64url'))) return undefined;
    const { username, revision, exp = Infinity, nbf = 0 } = decoded(claims) ?? {};
    if (typeof username !== 'string' || typeof revision !== 'number') return undefined;
    if (typeof exp !== 'number' || typeof nbf !== 'number' || nbf * 1000 > wallMs) return undefined;
    return { caller: { username, revision }, expiresAtMs: exp * 1000 };
  }
}

function encoded(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

function decoded(part: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value = JSON.parse(Buffer.from(part, 'base64url').toString()) as unknown;
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

function signerFor(method: string, publicText: string | undefined, privateText: string | undefined): Signer {
  const [, family = '', bits = ''] = /^(RS|PS|ES|HS)(256|384|512)$/.exec(method) ?? [];
  if (family === '' && method !== 'EdDSA') {
    throw new OperationError(`--auth-token: sign-method '${method}' is not one of RS256, PS256, ES256, HS256, EdDSA`);
  }
  const digest = method === 'EdDSA' ? null : `sha${bits}`;
  if (family === 'HS') return hmacSigner(digest!, privateText);
  const { publicKey, privateKey } = keyPair(publicText, privateText);
  checkKind(method, family, publicKey);
  const options =
    family === 'ES'
      ? { dsaEncoding: 'ieee-p1363' as const }
      : family === 'PS'
        ? { padding: constants.RSA_PKCS1_PSS_PADDING }
        : {};
  const signing = { ...options, ...(family === 'PS' && { saltLength: constants.RSA_PSS_SALTLEN_DIGEST }) };
  return {
    sign: privateKey && ((data) => sign(digest, data, { key: privateKey, ...signing })),
    verify: (data, signature) => verify(digest, data, { key: publicKey, ...options }, signature),
  };
}

function hmacSigner(digest: string, secret: string | undefined): Signer {
  if (secret === undefined || secret === '')
    throw new OperationError('--auth-token: set priv-key for this sign-method');
  const hmac = (data: Buffer): Buffer => createHmac(digest, secret).update(data).digest();
  return {
    sign: hmac,
    verify: (data, signature) => {
      const expected = hmac(data);
      return signature.length === expected.length && timingSafeEqual(signature, expected);
    },
  };
}

interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject | undefined;
}

function keyPair(publicText: string | undefined, privateText: string | undefined): KeyPair {
  const read = (name: string, parse: () => KeyObject): KeyObject => {
    try {
      return parse();
    } catch (error) {
      throw new OperationError(`--auth-token: cannot read ${name}: ${errorMessage(error)}`);
    }
  };
  const privateKey =
    privateText === undefined ? undefined : read('priv-key', () => createPrivateKey({ key: privateText }));
  const given = publicText === undefined ? undefined : read('pub-key', () => createPublicKey(publicText));
  const publicKey = privateKey === undefined ? given : createPublicKey(privateKey);
  if (publicKey === undefined) throw new OperationError('--auth-token: set pub-key, priv-key or both');
  if (given?.equals(publicKey) === false) throw new OperationError('--auth-token: pub-key does not belong to priv-key');
  return { publicKey, privateKey };
}

function checkKind(method: string, family: string, key: KeyObject): void {
  const kind = family === 'ES' ? 'ec' : method === 'EdDSA' ? 'ed25519' : 'rsa';
  const isRight = key.asymmetricKeyType === kind && key.asymmetricKeyDetails?.namedCurve === CURVES[method];
  if (!isRight) throw new OperationError(`--auth-token: the key does not fit sign-method=${method}`);
}
