import { expect, it } from 'vitest';
import { withoutSecrets } from '../../../src/common/base/secrets.ts';

it.each([
  ['https://root:hunter2@10.0.0.1:2379', 'https://PASSWORD@10.0.0.1:2379'],
  ["endpoint 'http://root:a/b@c@host:1' is wrong", "endpoint 'http://PASSWORD@host:1' is wrong"],
  ['https://ghp_token@github.com/x', 'https://PASSWORD@github.com/x'],
  ['--endpoints=root:hunter2@10.0.0.1:2379', '--endpoints=root:PASSWORD@10.0.0.1:2379'],
  ['cannot read -----BEGIN EC PRIVATE KEY-----\nabc\n-----END EC PRIVATE KEY----- now', 'cannot read PRIVATE-KEY now'],
  ['-----BEGIN PRIVATE KEY-----\nabc', 'PRIVATE-KEY'],
])('redacts the secret in %j', (text, expected) => {
  expect(withoutSecrets(text)).toBe(expected);
});

it.each([
  'at file:///app/node_modules/@grpc/grpc-js/build/src/client.js:1:2',
  'https://registry.npmjs.org/node_modules/@grpc/grpc-js',
  '10.0.0.1:2379,10.0.0.2:2379',
  '-----BEGIN CERTIFICATE-----',
])('does not redact %j', (text) => {
  expect(withoutSecrets(text)).toBe(text);
});

it('redacts secrets in text that contains a 4 MB word without taking quadratic time', () => {
  const word = 'a'.repeat(4e6);
  expect(withoutSecrets(`${word} https://me:pw@host`).slice(word.length)).toBe(' https://PASSWORD@host');
});
