import { join } from 'node:path';
import { expect, it } from 'vitest';
import { typeErrors } from '../../support/type-errors.ts';

it('derives the message types from the schema', async () => {
  expect(await typeErrors([join(import.meta.dirname, 'message-types.ts')])).toBe('');
});
