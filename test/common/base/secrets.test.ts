import { expect, it } from 'vitest';
import { withoutSecrets } from '../../../src/common/base/secrets.ts';

it.each([
  ['https://root:hunter2@10.0.0.1:2379', 'https://PASSWORD@10.0.0.1:2379'],
  ["endpoint 'http://root:a/b@c@host:1' is wrong", "endpoint 'http://PASSWORD@host:1' is wrong"],
  ['https://ghp_token@github.com/x', 'https://PASSWORD@github.com/x'],
  ['--endpoints=root:hunter2@10.0.0.1:2379', '--endpoints=root:PASSWORD@10.0.0.1:2379'],
  ['cannot read -----BEGIN EC PRIVATE KEY-----\nabc\n-----END EC PRIVATE KEY----- now', 'cannot read PRIVATE-KEY now'],
  ['http://127.0.0.1:9090/?token=hunter2', 'http://127.0.0.1:9090/?HIDDEN'],
  ['--prometheus=prom/select?a=1&key=hun,ter:2', '--prometheus=prom/select?HIDDEN'],
  ['prom:9090?hunter2', 'prom:9090?HIDDEN'],
  ["cannot read 'https://a/b?hunter2': refused", "cannot read 'https://a/b?HIDDEN': refused"],
  ['{"a":"\\"http://a?t=hunter2\\"","b":1}', '{"a":"\\"http://a?HIDDEN\\"","b":1}'],
  ['https://a/?user=me@example.com&token=hunter2', 'https://PASSWORD@'],
  ['https://root:hun?ter=2@a:2379', 'https://PASSWORD@a:2379'],
  ['root:hun?ter=2@a:2379', 'root:PASSWORD@a:2379'],
  ['-----BEGIN PRIVATE KEY-----\nabc', 'PRIVATE-KEY'],
])('redacts the secret in %j', (text, expected) => {
  expect(withoutSecrets(text)).toBe(expected);
});

it.each([
  'at file:///app/node_modules/@grpc/grpc-js/build/src/client.js:1:2',
  'https://registry.npmjs.org/node_modules/@grpc/grpc-js',
  '10.0.0.1:2379,10.0.0.2:2379',
  '-----BEGIN CERTIFICATE-----',
  'did you mean http://a:2379? Try again.',
  '--selector=job=~"etcd-?a",cluster=b',
])('does not redact %j', (text) => {
  expect(withoutSecrets(text)).toBe(text);
});

it('redacts secrets in text that contains a 4 MB word without taking quadratic time', () => {
  const word = 'a'.repeat(4e6);
  expect(withoutSecrets(`${word} https://me:pw@host`).slice(word.length)).toBe(' https://PASSWORD@host');
});
