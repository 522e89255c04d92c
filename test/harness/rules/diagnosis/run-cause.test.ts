import { describe, expect, it } from 'vitest';
import { isMiss } from '../../../../src/harness/rules/run/reasons.ts';
import { splitLatency, estimateWaits } from '../../../../src/harness/rules/run/time-spent.ts';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { exactly } from '../loaded.ts';
import { recorded, RECORDED, withMetrics, without } from './recorded-runs.ts';

const PLANTED: Readonly<Record<string, readonly [cause?: string, code?: string]>> = {
  none: [],
  'leader-disk': ['disk', 'slow-disk'],
  'follower-disks': ['disk', 'slow-disk'],
  links: ['network', 'slow-network'],
  'cpu-limit': ['cpu', 'cpu-limit'],
  generator: ['generator', 'late-generator'],
  quota: ['quota'],
  lists: ['clients', 'flooding-client'],
};

describe.each(RECORDED)('a recorded run with the injected fault %s', (name) => {
  const [cause, code] = PLANTED[name.replace(/=.*/, '')]!;

  it('reports the injected fault, if any, as the cause', () => {
    const run = runResult(recorded(name));
    expect(run.cause?.cause).toBe(cause);
    if (code !== undefined) expect(run.cause?.code).toBe(code);
    expect(run.verdict).toBe(cause === undefined ? 'pass' : cause === 'generator' ? 'inconclusive' : 'fail');
  });

  it('reports no wrong cause without the members’ CPU metrics', () => {
    expect([cause, 'unknown']).toContain(runResult(without(recorded(name), /^cpu/)).cause?.cause);
  });

  it('has the same bottleneck in every phase that has one', () => {
    const answers = runResult(recorded(name)).phases!.map(({ bottleneck }) => bottleneck!.answer);
    expect(new Set(answers.filter((answer) => answer !== 'none')).size).toBe(cause === undefined ? 0 : 1);
  });
});

it.each([
  ['leader-disk', 'wal'],
  ['links', 'network'],
  ['generator', 'generator'],
  ['cpu-limit', 'cpu'],
] as const)('with the fault %s, attributes the longest wait to %s', (name, place) => {
  const run = runResult(recorded(name));
  const { ms } = estimateWaits(
    run,
    run.reasons.filter(isMiss).map(({ metric }) => metric),
  );
  expect(ms[place]).toBe(Math.max(...Object.values(ms).map((one = 0) => one)));
});

it('with slow follower disks, writes wait longer for the WAL than for the network, reads or the load generator', () => {
  const {
    wal,
    network = 0,
    read = 0,
    generator = 0,
  } = estimateWaits(recorded('follower-disks'), ['total.responseMs.p99']).ms;
  expect(wal).toBeGreaterThan(Math.max(network, read, generator));
});

it.each(['cpu-limit', 'lists', 'leader-disk'])('with %s, the latency breakdown does not exceed the total', (name) => {
  const spent = estimateWaits(recorded(name), ['total.responseMs.p99']);
  const shares = splitLatency(spent, 'cpu');
  expect(shares[0]).toMatchObject({ place: 'cpu', ms: shares[0]!.measuredMs });
  const total = (figure: 'ms' | 'measuredMs'): number => shares.reduce((sum, share) => sum + share[figure], 0);
  expect(total('ms')).toBeCloseTo(Math.min(spent.slowMs, total('measuredMs')));
});

it('attributes no network latency to a single member', () => {
  const run = recorded('links');
  expect(estimateWaits({ ...run, target: { ...run.target, members: 1 } }, []).ms.network).toBe(0);
});

describe('slow peer links', () => {
  const links = without(recorded('links'), /^cpu/);

  it('are not blamed if the request latency is ten times what they explain', () => {
    const total = { ...links.total, responseMs: exactly(10 * links.total.responseMs.p99!) };
    expect(runResult({ ...links, total }).cause?.cause).toBe('unknown');
  });

  it('are not blamed if reads were fast before the load began', () => {
    const queued = withMetrics(links, (metrics) => ({ ...metrics, idleConfirmMs: 1 }));
    expect(runResult(queued).cause?.cause).toBe('unknown');
  });
});

it('fails a run despite load generator lag if the monitoring reads were slow too', () => {
  const run = withMetrics(recorded('generator'), (metrics) => ({ ...metrics, readMs: 5_000 }));
  expect(runResult(run).verdict).toBe('fail');
});

it('attributes slow responses during a fault that the profile injects to that fault', () => {
  const events = [{ t: 10, kind: 'fault', member: 'm1', text: 'paused the leader (SIGSTOP)' } as const];
  expect(runResult({ ...recorded('cpu-limit'), events }).cause?.code).toBe('planned-fault');
});

it.each([
  ['served requests meanwhile', {}, 'cpu-limit'],
  ['delayed a request until its end', { max: 7_900 }, 'planned-fault'],
  ['made requests time out', { errors: 3 }, 'planned-fault'],
])(
  'blames a defragmentation only if it blocked: the member %s',
  (_, change: { max?: number; errors?: number }, code) => {
    const run = recorded('cpu-limit');
    const events = [{ t: 2, kind: 'defrag', member: 'm1', text: 'defragmented', durationMs: 8_000 } as const];
    const { max, errors = 0 } = change;
    const series = run.series.map((second) =>
      second.t === 10 ? { ...second, errors, responseMs: { ...second.responseMs, ...(max && { max }) } } : second,
    );
    expect(runResult({ ...run, series, events }).cause?.code).toBe(code);
  },
);

it.each([
  ['links', 'slow-network', true],
  ['cpu-limit', 'slow-network', false],
  ['quota', 'request-errors', true],
  ['none', 'request-errors', false],
])('keeps the finding codes of earlier releases: with the fault %s, %s is reported: %s', (name, code, has) => {
  expect(runResult(recorded(name)).findings.some((finding) => finding.code === code)).toBe(has);
});
