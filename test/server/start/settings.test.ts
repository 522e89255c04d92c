import { describe, expect, it } from 'vitest';
import { memberSettings } from '../../../src/server/start/settings.ts';
import { memberConfig } from '../../../src/server/config/member-config.ts';

function settings(...argv: string[]) {
  return memberSettings(memberConfig({ argv, env: {}, readConfigFile: () => expect.unreachable() }));
}

describe('the settings of a member', () => {
  it('write lease checkpoints only with the feature gate or its older flag, but always keep existing ones', () => {
    expect(settings()).toMatchObject({ leaseCheckpoints: false, store: { leases: { persistCheckpoints: true } } });
    expect(settings('--feature-gates=LeaseCheckpoint=true')).toMatchObject({ leaseCheckpoints: true });
    expect(settings('--experimental-enable-lease-checkpoint')).toMatchObject({ leaseCheckpoints: true });
  });

  it('use --quota-backend-bytes, and a minimum lease TTL above the election timeout', () => {
    expect(settings('--quota-backend-bytes=-1').store.quotaBytes).toBe(-1);
    expect(settings('--quota-backend-bytes=1048576').store.quotaBytes).toBe(1_048_576);
    expect(settings('--heartbeat-interval=500', '--election-timeout=5000').store.leases.minTtlS).toBe(8);
  });
});
