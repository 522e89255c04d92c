import { expect, it, onTestFinished } from 'vitest';
import { type Asking, PasswordThread } from '../../../src/server/auth/secrets.ts';

it('caches a successful password check, but never a failed check', async () => {
  const secrets = new PasswordThread(4);
  onTestFinished(() => secrets.close());
  const asking: Asking = { cancelled: false, peer: { remoteAddress: 'test', encrypted: false } };
  const hash = await new Promise<string>((resolve) => secrets.hash('right', asking, (_error, made) => resolve(made)));
  const ask = async (password: string, stored: string): Promise<[isMatch: boolean, atOnce: boolean]> => {
    let atOnce = true;
    const answer = new Promise<[boolean, boolean]>((resolve) => {
      secrets.matches(password, stored, asking, (_error, isMatch) => resolve([isMatch, atOnce]));
    });
    atOnce = false;
    return answer;
  };
  expect(await ask('right', hash)).toEqual([true, false]);
  expect(await ask('right', hash)).toEqual([true, true]);
  expect(await ask('wrong', hash)).toEqual([false, false]);
  expect(await ask('wrong', hash)).toEqual([false, false]);
  const changed = await new Promise<string>((resolve) => secrets.hash('new', asking, (_error, made) => resolve(made)));
  expect(await ask('right', changed)).toEqual([false, false]);
});
