import { expect, it, beforeEach } from 'vitest';
import { ClosingSteps, exitAfterGrace, type GraceOptions } from '../../../src/server/start/stop.ts';
import { ManualClock } from '../../support/manual-clock.ts';

it('runs shutdown actions one at a time, in reverse order of registration', async () => {
  const closing = new ClosingSteps();
  const events: string[] = [];
  let endSecond: () => void = () => undefined;
  closing.add('first', () => void events.push('first'));
  closing.add('second', () => new Promise((resolve) => (endSecond = resolve)));
  closing.add('third', () => void events.push('third'));
  const closed = closing.close();
  await Promise.resolve();
  await Promise.resolve();
  expect([events, closing.current]).toEqual([['third'], 'second']);
  endSecond();
  await closed;
  expect([events, closing.current, closing.count]).toEqual([['third', 'first'], undefined, 0]);
});

it('close(n) runs all but the last n shutdown actions, which a later close() runs', async () => {
  const closing = new ClosingSteps();
  const events: string[] = [];
  for (const name of ['a', 'b', 'c']) closing.add(name, () => void events.push(name));
  await closing.close(1);
  expect(events).toEqual(['c', 'b']);
  await closing.close();
  expect(events).toEqual(['c', 'b', 'a']);
});

it('names the shutdown action that failed, and leaves the remaining actions pending', async () => {
  const closing = new ClosingSteps();
  closing.add('lock', () => undefined);
  closing.add('log', () => Promise.reject(new Error('no such file')));
  await expect(closing.close()).rejects.toThrow('no such file');
  expect([closing.current, closing.count]).toEqual(['log', 1]);
});

let clock: ManualClock;
let said: unknown[];
let exits: number;
beforeEach(() => {
  clock = new ManualClock();
  said = [];
  exits = 0;
});

const begin = (changed: Partial<GraceOptions> = {}) =>
  exitAfterGrace({
    clock,
    graceMs: 25_000,
    log: { fatal: (_message, fields) => said.push(fields) },
    currentStep: () => 'backend',
    openResources: () => ['MessagePort', 'Timeout', 'Timeout'],
    exit: () => exits++,
    ...changed,
  });

it('does not exit during the grace period', () => {
  begin();
  clock.advance(24_999);
  expect([exits, said]).toEqual([0, []]);
});

it('exits after the grace period and logs what the member was waiting for', () => {
  let step = 'peer transport';
  begin({ currentStep: () => step });
  step = 'backend';
  clock.advance(25_000);
  expect(said).toEqual([{ grace: '25000ms', 'waits-for': 'backend', 'held-by': 'MessagePort, Timeout x2' }]);
  expect(exits).toBe(1);
  clock.advance(100_000);
  expect(exits).toBe(1);
});

it('does not exit after the grace timer is cancelled', () => {
  begin().cancel();
  clock.advance(30_000);
  expect(exits).toBe(0);
});
