import { expect, it } from 'vitest';
import { type Reading, parseReading } from '../../../../../src/harness/measure/cluster/metrics/readings.ts';
import { createSampleConverter } from '../../../../../src/harness/jobs/operations/diagnose/changes.ts';
import type { KernelCounters } from '../../../../../src/harness/measure/host/processes.ts';

const AT_START: KernelCounters = {
  isStopped: false,
  cpuMs: 5_000,
  waitedS: 1,
  stoppedS: 0,
  stolenS: 7,
  otherProgramsS: 90,
};

function readingAt(t: number, kernel: Partial<KernelCounters>, more: Partial<Reading> = {}): Reading {
  const answers = { answerMs: 3, pingMs: 1, readMs: 2 };
  return {
    ...parseReading('a', t * 1_000, 'etcd_server_has_leader 1\n'),
    answers,
    kernel: { ...AT_START, ...kernel },
    ...more,
  };
}

it('reports a member’s CPU, suspended and steal time separately from the CPU time of other processes', () => {
  const reading = readingAt(1, { cpuMs: 5_250, waitedS: 1.5, stoppedS: 0.375, stolenS: 7.125, otherProgramsS: 91 });
  expect(createSampleConverter('', AT_START)(reading, 1).process).toEqual({
    isStopped: false,
    ranS: 0.25,
    waitedS: 0.5,
    stoppedS: 0.375,
    stolenS: 0.125,
    otherProgramsS: 1,
  });
});

it('never reports negative CPU time for other processes', () => {
  expect(createSampleConverter('', AT_START)(readingAt(1, { otherProgramsS: 89.99 }), 1).process?.otherProgramsS).toBe(
    0,
  );
});

it('includes the period of a failed scrape in the next successful sample', () => {
  const toSample = createSampleConverter('', AT_START);
  toSample(readingAt(0, {}), 0);
  const silent = toSample(readingAt(10, { stoppedS: 10 }, { metricsError: 'timeout' }), 10);
  expect(silent).toEqual({ member: 'a', t: 10, seconds: 10, answerMs: null, error: 'timeout' });
  expect(toSample(readingAt(12, { stoppedS: 11 }), 12)).toMatchObject({ seconds: 12, process: { stoppedS: 11 } });
});
