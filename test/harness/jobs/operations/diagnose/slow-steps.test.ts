import { expect, it } from 'vitest';
import { caseText, fromFiles, zap } from './support.ts';

const INDEX_STEP = 'range keys from in-memory index tree';
const AGREEMENT = 'agreement among raft nodes before linearized reading';
const BEHIND = 'applied index is now lower than readState.Index';

/** A trace of 800 ms in the format of etcd 3.4 to 3.6. */
const trace = (atS: number, ...steps: [string, number][]): string =>
  zap(atS, `trace[${atS}] range`, {
    caller: 'traceutil/trace.go:171',
    duration: '800ms',
    steps: steps.map(
      ([name, ms]) => `trace[${atS}] '${name}' {req_type:range; range_begin:/it's; } (duration: ${ms}ms)`,
    ),
  });

async function answer(log: string): Promise<string> {
  const diagnosis = await fromFiles('log', log);
  expect(diagnosis.cause).toBe('unknown');
  return JSON.stringify(diagnosis);
}

it.each([
  [INDEX_STEP, 'Check m1 for a CPU shortage'],
  ["get key's previous created_revision and leaseID", 'Check m1 for a CPU shortage'],
  [AGREEMENT, 'Check the WAL fsync latency'],
  ['process raft request', 'Check the WAL fsync latency'],
  [BEHIND, 'Check the backend commit latency'],
  ['range keys from bolt db', 'Check m1 for large range requests'],
])('names the step "%s", and checks it first', async (step, firstStep) => {
  for (const log of [caseText('log-trace-index.log').replaceAll(INDEX_STEP, step), trace(1, [step, 790])]) {
    const text = await answer(log);
    expect(text).toContain(step);
    expect(text).toContain(`"steps":["${firstStep}`);
  }
});

it('adds up the repeated steps of a transaction', async () => {
  expect(await answer(trace(1, [AGREEMENT, 300], [INDEX_STEP, 250], [INDEX_STEP, 250]))).toContain(INDEX_STEP);
});

it('counts traces of the same moment by their own steps', async () => {
  const log = trace(1, [AGREEMENT, 790]) + trace(1.01, [INDEX_STEP, 790]) + trace(1.02, [INDEX_STEP, 790]);
  expect(await answer(log)).toContain('In 2 of 3 slow traces');
});

it('does not blame the quorum for reads that wait until the member has applied its writes', async () => {
  const log = trace(1, [BEHIND, 790]) + trace(2, [AGREEMENT, 790]) + trace(3, [AGREEMENT, 790]);
  expect(await answer(log)).toContain('"steps":["Check the backend commit latency');
});

it.each([
  ['a small part of its trace', trace(1, [INDEX_STEP, 100])],
  ['unknown', trace(1, ['constructor', 790])],
  ['one of several', trace(1, [INDEX_STEP, 790]) + trace(2, [AGREEMENT, 790]) + trace(3, ['compare', 790])],
])('names no step that is %s', async (_, log) => expect(await answer(log)).toContain('does not show why'));
