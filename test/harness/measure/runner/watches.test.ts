import { describe, expect, it } from 'vitest';
import { loadProfile } from '../../../../src/harness/workload/profiles/load.ts';
import type { Generator } from '../../../../src/harness/measure/runner/worker/generator.ts';
import { auditWatches, waitForWatches, supportsProgress } from '../../../../src/harness/measure/runner/watches.ts';
import { buildKeyspace, newLedger } from '../../../../src/harness/workload/index.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

describe('supportsProgress', () => {
  it.each([
    ['3.4.23', false],
    ['3.4.31', true],
    ['3.5.12', false],
    ['3.5.13', true],
    ['3.6.0-rc.1', true],
    ['3.7.1', true],
  ])('tells whether etcd %s supports watch progress requests: %s', (version, asks) => {
    expect(supportsProgress(version)).toBe(asks);
  });
});

describe('a watch that is 60 events behind when the load ends', () => {
  const keyspace = buildKeyspace(loadProfile('event-flood'), '/p', 1);
  const ledger = newLedger();
  for (let object = 0; object < 60; object++) ledger.acknowledged({ kind: 'create', space: 0, object }, object + 1);
  const ledgers = [ledger.report()];

  async function audited(eventsPerS: number) {
    const clock = new ManualClock();
    const watch = { name: 'w', key: '/p/events/', startRevision: 0, gaps: 0, disorders: 0, violations: [] };
    const report = () => {
      setImmediate(() => clock.advance(1_000));
      const events = (eventsPerS * clock.nowMs()) / 1_000;
      return Promise.resolve({ kind: 'watch', watches: [{ ...watch, events }], delivery: [] });
    };
    const last = await waitForWatches([{ report } as unknown as Generator], ledgers, keyspace, clock);
    return auditWatches(last!, ledgers, keyspace).violations;
  }

  it('has missed nothing if it catches up within ten seconds', async () => {
    expect(await audited(6)).toEqual([]);
  });

  it('is reported as incomplete if it has not caught up after ten seconds', async () => {
    expect(await audited(1)).toEqual([
      'watch "w" on /p/events/ had delivered only 11 of 60 events 10 s after the workload ended',
    ]);
  });
});
