/** etcd's feature gates, and the flags that they replace. Source: etcd server/features of 3.6 and 3.7. */
import type { Entry } from './config.ts';

const GATES: Readonly<Record<string, { readonly isOnByDefault: boolean; readonly flag?: string }>> = {
  CompactHashCheck: { isOnByDefault: false, flag: 'experimental-compact-hash-check-enabled' },
  FastLeaseKeepAlive: { isOnByDefault: true },
  InitialCorruptCheck: { isOnByDefault: false, flag: 'experimental-initial-corrupt-check' },
  LeaseCheckpoint: { isOnByDefault: false, flag: 'experimental-enable-lease-checkpoint' },
  LeaseCheckpointPersist: { isOnByDefault: false, flag: 'experimental-enable-lease-checkpoint-persist' },
  PriorityRequest: { isOnByDefault: false },
  SetMemberLocalAddr: { isOnByDefault: false },
  StopGRPCServiceOnDefrag: { isOnByDefault: false, flag: 'experimental-stop-grpc-service-on-defrag' },
  TxnModeWriteWithSharedBuffer: { isOnByDefault: true, flag: 'experimental-txn-mode-write-with-shared-buffer' },
};

/** Removes the gates that are in the same state on both sides, whether by `feature-gates`, by a flag or by default. */
export function withoutEqualGates(before: readonly Entry[], after: readonly Entry[]): [Entry[], Entry[]] {
  const equal = Object.keys(GATES).filter((gate) => {
    const state = readState(before, gate);
    return state !== undefined && state === readState(after, gate);
  });
  const strip = (flags: readonly Entry[]): Entry[] =>
    flags.flatMap(([name, value]): Entry[] => {
      if (name !== 'feature-gates') return equal.some((gate) => GATES[gate]!.flag === name) ? [] : [[name, value]];
      const others = splitGates(value).filter(([gate]) => !equal.includes(gate!));
      return [[name, others.map((setting) => setting.join('=')).join()]];
    });
  return [strip(before), strip(after)];
}

/** Undefined if the value is invalid, or may come from AllAlpha or AllBeta. */
function readState(flags: readonly Entry[], gate: string): boolean | undefined {
  const { isOnByDefault, flag } = GATES[gate]!;
  const gates = flags.flatMap(([name, value]) => (name === 'feature-gates' ? splitGates(value) : []));
  const setting = gates.findLast(([name]) => name === gate) ?? flags.findLast(([name]) => name === flag);
  if (setting === undefined) return gates.some(([name]) => /^All(Alpha|Beta)$/.test(name!)) ? undefined : isOnByDefault;
  const [, value = ''] = setting;
  return /^(1|t|true)$/i.test(value) ? true : /^(0|f|false)$/i.test(value) ? false : undefined;
}

function splitGates(value: string): string[][] {
  const settings = value.split(',').filter((setting) => setting.trim() !== '');
  return settings.map((setting) => setting.split('=').map((word) => word.trim()));
}
