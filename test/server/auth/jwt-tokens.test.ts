import { generateKeyPairSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { JwtTokens } from '../../../src/server/auth/jwt-tokens.ts';

it('signs one JWT for all logins of a user in the same second', () => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const tokens = new JwtTokens({ signMethod: 'ES256', ttlMs: 60_000, publicKey: undefined, privateKey: pem });
  const alice = { username: 'alice', revision: 3 };
  // Two signatures of the same text would differ.
  const token = tokens.create(alice, 5000);
  expect(tokens.create(alice, 5999)).toBe(token);
  for (const other of [
    tokens.create(alice, 6000),
    tokens.create({ ...alice, revision: 4 }, 5000),
    tokens.create({ ...alice, username: 'bob' }, 5000),
  ]) {
    expect(other).not.toBe(token);
  }
  expect(tokens.callerOf(token, 6000)).toEqual(alice);
});
