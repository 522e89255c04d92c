import { Writable } from 'node:stream';
import { expect, it } from 'vitest';
import { OperationError, UsageError } from '../../../src/common/base/errors.ts';
import { reportError } from '../../../src/common/platform/process.ts';

function report(error: unknown, signal = new AbortController().signal): readonly [exitCode: number, stderr: string] {
  let stderr = '';
  const stream = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      stderr += chunk.toString();
      done();
    },
  });
  const context = { stdout: stream, stderr: stream, env: {}, argv: [], version: '0', signal };
  return [reportError(error, false, context), stderr];
}

it('prints one line, and returns exit code 2 for a usage error and 1 for a failure', () => {
  expect(report(new UsageError('a\n  b'))).toEqual([2, 'etcdmark: a b\n']);
  expect(report(new OperationError('c'))).toEqual([1, 'etcdmark: c\n']);
});

it('returns 130 for an error that an interruption caused', () => {
  const signal = AbortSignal.abort('SIGTERM');
  expect(report('SIGTERM', signal)[0]).toBe(130);
  expect(report(new OperationError('stopped', { cause: 'SIGTERM' }), signal)).toEqual([130, 'etcdmark: stopped\n']);
  expect(report(new OperationError('cannot store the run'), signal)[0]).toBe(1);
});
