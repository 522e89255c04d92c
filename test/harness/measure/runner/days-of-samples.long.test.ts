import { describe, expect, it } from 'vitest';
import { loadProfile } from '../../../../src/harness/workload/profiles/load.ts';
import { spanEndS, MergedSeries } from '../../../../src/harness/results/merged-series.ts';
import { MemberLog } from '../../../../src/harness/measure/runner/metrics/member-log.ts';
import { RunSeries } from '../../../../src/harness/measure/runner/run-series.ts';
import { auditWatches } from '../../../../src/harness/measure/runner/watches.ts';
import {
  dryRun,
  KeyAudit,
  buildKeyspace,
  type LedgerReport,
  newLedger,
} from '../../../../src/harness/workload/index.ts';

const profile = loadProfile('event-flood');

it('downsamples three days of per-second points without gaps or loss', () => {
  const series = new MergedSeries<{ t: number; n: number }>((a, b) => ({ t: a.t, n: a.n + b.n }));
  for (let t = 0; t < 259_200; t++) series.add({ t, n: 1 });
  expect(series.points).toHaveLength(720);
  expect(series.points.map(spanEndS)).toEqual([...series.points.slice(1).map(({ t }) => t), 259_200]);
  expect(series.points.filter((point) => point.n !== spanEndS(point) - point.t)).toEqual([]);
});

it('includes per-second statistics that a load generator reports late', () => {
  const series = new RunSeries(0);
  const response = Uint32Array.of(500, 1);
  for (const second of [1, 9, 1])
    series.add({ second, completed: { put: 1 }, errors: 0, skipped: 0, response, service: response });
  expect(series.points().map(({ responseMs }) => responseMs.count)).toEqual([0, 2, 0, 0, 0, 0, 0, 0, 0, 1]);
});

it('keeps the slowest fsync and a leader change when the event log overflows', () => {
  const log = new MemberLog(0, 1);
  log.addEvent({ t: 400.5, kind: 'leader-change', text: '' });
  for (let t = 0; t < 1_000; t++)
    log.addEvent({ t, kind: 'slow-fsync', text: '', durationMs: t === 500 ? 4_096 : 128 });
  expect(log.omittedEvents).toBe(800);
  expect(log.events().slice(-2)).toMatchObject([{ t: 400.5 }, { t: 500 }]);
});

it('extrapolates a seven-day dry run from a sample, including compactions', () => {
  const { sources } = dryRun({ profile, seed: 1, durationS: 604_800 });
  const operations = Object.fromEntries(sources.map((one) => [one.source, one.operations]));
  expect(operations).toMatchObject({ 'event-count': 10_080, compactor: 2_016 });
  // The phases have 29.75 s of full load in 33 s.
  expect(operations['events']! / 604_800).toBeCloseTo((500 * 29.75) / 33, 1);
});

describe('keys whose lease has expired', () => {
  /** Lease n has the objects of page n and ends at second n. */
  function ledgerAt(nowMs: number): LedgerReport {
    const ledger = newLedger();
    for (let object = 0; object < 3 * 1_024; object++) {
      const page = 1 + Math.floor(object / 1_024);
      ledger.leased(BigInt(page), page * 1_000);
      ledger.acknowledged({ kind: 'create', space: 0, object, lease: BigInt(page) }, object + 1);
    }
    ledger.forgetExpired(nowMs);
    return ledger.report();
  }

  it('are no longer tracked by the lost-write check and may still exist, while unexpired keys must exist', () => {
    const ledger = ledgerAt(1_500);
    expect([...ledger.shelves[0]!.pages.keys()]).toEqual([1, 2]);
    const audit = new KeyAudit([ledger], String);
    audit.found({ key: 'k', place: { space: 0, object: 0 }, modRevision: 1, version: 1, lease: 1n, intact: true });
    expect(audit.finish(1_500)).toMatchObject({ acknowledgedWrites: 3_072, doubledWrites: 0, lostWrites: 2_048 });
  });

  it.each([0, 5])('cause no false watch consistency errors, and do not hide missing events (%i missing)', (gaps) => {
    const watch = {
      name: 'w',
      key: '/p/events/',
      startRevision: 0,
      gaps: 0,
      disorders: 0,
      violations: [],
      ended: undefined,
    };
    const watches = [{ ...watch, events: 4_096 - gaps, deletions: 1_024 }];
    const report = { kind: 'watch', watches, delivery: new Uint32Array(0) } as const;
    expect(auditWatches(report, [ledgerAt(1_500)], buildKeyspace(profile, '/p', 1))).toMatchObject({
      gaps,
      disorders: 0,
    });
  });
});
