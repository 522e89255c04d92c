import { expect, it } from 'vitest';
import { AuthStore } from '../../../src/server/auth/auth-store.ts';
import { SimpleTokens } from '../../../src/server/auth/simple-tokens.ts';
import { ANONYMOUS } from '../../../src/server/mvcc/index.ts';
import { MemoryBackend, memoryMedia } from '../../support/memory-backend.ts';
import { raftRequest } from '../mvcc/requests.ts';

const addUser = (hashedPassword: string): (() => unknown) => {
  const auth = new AuthStore(new MemoryBackend(memoryMedia()), new SimpleTokens(Infinity));
  const authUserAdd = { name: 'alice', password: '', hashedPassword, options: undefined };
  return () => auth.apply(raftRequest({ authUserAdd }), ANONYMOUS, 1, 0);
};

it('accepts a 16 MB password hash without an error that would crash every member', () => {
  expect(addUser('A'.repeat(16_000_000))).not.toThrow();
});

it.each(['A', 'AA', 'AAA', 'A===', '====', '==', 'AA=A', 'AA==AAAA', 'AAA-', 'AAAA\n'])(
  'rejects the invalid base64 password hash %j',
  (hash) => {
    expect(addUser(hash)).toThrow('password was given for no password user');
  },
);

it.each(['', 'AAAA', 'AA==', 'AAA=', '+/09'])('accepts the base64 password hash %j', (hash) => {
  expect(addUser(hash)).not.toThrow();
});
