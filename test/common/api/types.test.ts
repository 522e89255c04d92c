import { describe, expect, it } from 'vitest';
import {
  API_ERRORS,
  ENUMS,
  METHODS,
  SCHEMA,
  apiError,
  apiErrorFrom,
  type FieldRow,
} from '../../../src/common/api/index.ts';

const SCALARS = ['key', 'bytes', 'string', 'bool', 'uint32', 'int64', 'uint64', 'bigInt64', 'bigUint64'];

describe('the etcd API schema', () => {
  const messages = Object.entries(SCHEMA) as [string, Record<string, FieldRow>][];

  it('refers only to field types that are defined', () => {
    const known = new Set([...SCALARS, ...Object.keys(ENUMS), ...Object.keys(SCHEMA)]);
    for (const [message, fields] of messages) {
      for (const [field, [, type]] of Object.entries(fields)) {
        expect(known, `${message}.${field}`).toContain(type.replace(/\[\]$|\?$/, ''));
      }
    }
  });

  it('has unique field numbers in every message', () => {
    for (const [message, fields] of messages) {
      const numbers = Object.values(fields).map(([number]) => number);
      expect(new Set(numbers).size, message).toBe(numbers.length);
    }
  });
});

describe('methods and errors', () => {
  it('gives every method a unique, well-formed path', () => {
    const paths = Object.values(METHODS).map(({ path }) => path);
    expect(new Set(paths).size).toBe(paths.length);
    for (const path of paths) expect(path).toMatch(/^\/[a-z0-9.]+\.[A-Z][A-Za-z]+\/[A-Z][A-Za-z]+$/);
  });

  it('identifies an error by its unique message', () => {
    const messages = Object.values(API_ERRORS).map(([, message]) => message);
    expect(new Set(messages).size).toBe(messages.length);
    const sent = apiError('leaseNotFound');
    const received = apiErrorFrom(sent.code, sent.message);
    expect(received).toMatchObject({
      name: 'leaseNotFound',
      code: 5,
      message: 'etcdserver: requested lease not found',
    });
    expect(apiErrorFrom(2, 'something else').name).toBe('other');
  });
});
