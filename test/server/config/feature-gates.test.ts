import { describe, expect, it } from 'vitest';
import { OperationError } from '../../../src/common/base/errors.ts';
import { readFeatures } from '../../../src/server/config/feature-gates.ts';

const CLOSED = { initialCorruptCheck: false, leaseCheckpoints: false, leaseCheckpointPersist: false };

function features(gates: string, flags: Partial<typeof CLOSED> = {}) {
  return readFeatures(gates, { ...CLOSED, ...flags });
}

describe('feature gates', () => {
  it('enable the initial corruption check, and override the older flag', () => {
    expect(features('').initialCorruptCheck).toBe(false);
    expect(features('', { initialCorruptCheck: true }).initialCorruptCheck).toBe(true);
    expect(features('InitialCorruptCheck=true').initialCorruptCheck).toBe(true);
    expect(features('InitialCorruptCheck=false', { initialCorruptCheck: true }).initialCorruptCheck).toBe(false);
    expect(features('TxnModeWriteWithSharedBuffer=true, InitialCorruptCheck=1').initialCorruptCheck).toBe(true);
  });

  it('enable lease checkpoints, and reject LeaseCheckpointPersist without LeaseCheckpoint', () => {
    expect(features('').leaseCheckpoints).toBe(false);
    expect(features('', { leaseCheckpoints: true }).leaseCheckpoints).toBe(true);
    expect(features('LeaseCheckpoint=true,LeaseCheckpointPersist=true').leaseCheckpoints).toBe(true);
    expect(features('LeaseCheckpoint=false', { leaseCheckpoints: true }).leaseCheckpoints).toBe(false);
    const alone = 'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint';
    expect(() => features('LeaseCheckpointPersist=true')).toThrow(alone);
    expect(() => features('', { leaseCheckpointPersist: true })).toThrow(alone);
  });

  it('are all listed as enabled or disabled', () => {
    const open = (gates: string): string[] =>
      features(gates)
        .gates.filter(({ isEnabled }) => isEnabled)
        .map(({ name }) => name);
    expect(features('').gates).toHaveLength(7);
    expect(open('')).toEqual(['TxnModeWriteWithSharedBuffer']);
    expect(open('LeaseCheckpoint=true,TxnModeWriteWithSharedBuffer=false')).toEqual(['LeaseCheckpoint']);
  });

  it('are rejected if unknown, unsupported or missing a boolean value', () => {
    expect(() => features('NoSuchGate=true')).toThrow(/unrecognized feature gate: NoSuchGate/);
    expect(() => features('CompactHashCheck=true')).toThrow(/CompactHashCheck is not supported: /);
    expect(() => features('constructor=true')).toThrow(OperationError);
    expect(() => features('InitialCorruptCheck')).toThrow(/missing bool value/);
    expect(() => features('InitialCorruptCheck=maybe')).toThrow(/is not true or false/);
    expect(features('CompactHashCheck=false').initialCorruptCheck).toBe(false);
  });
});
