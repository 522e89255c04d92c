/** Reads --feature-gates, for example `Name=true,Other=false`. */
import { OperationError } from '../../common/base/errors.ts';
import { parseFlag } from './values.ts';

interface Gate {
  /** As shown in the metrics of etcd v3.6. Absent if v3.6 does not have the gate. */
  readonly stage?: 'ALPHA' | 'BETA';
  /** Why the gate cannot be enabled; absent if it can. */
  readonly refused?: string;
}

/** Gates of etcd v3.6 and v3.7. Source: server/features. */
const GATES: Readonly<Record<string, Gate>> = {
  CompactHashCheck: { stage: 'ALPHA', refused: 'use --corrupt-check-time to compare hashes' },
  InitialCorruptCheck: { stage: 'ALPHA' },
  LeaseCheckpoint: { stage: 'ALPHA' },
  LeaseCheckpointPersist: { stage: 'ALPHA' },
  SetMemberLocalAddr: { stage: 'ALPHA', refused: 'the system chooses the local address' },
  StopGRPCServiceOnDefrag: { stage: 'ALPHA', refused: 'requests are served during a defragmentation' },
  // Changes a read buffer of etcd's database that this server does not have. Both settings are accepted.
  TxnModeWriteWithSharedBuffer: { stage: 'BETA' },
  PriorityRequest: { refused: 'requests have no priority' },
  FastLeaseKeepAlive: { refused: 'the apply queue never delays lease renewals' },
};

export interface FeatureState {
  readonly name: string;
  readonly stage: string;
  readonly isEnabled: boolean;
}

export interface Features {
  /** Compare the data with other members before serving. */
  readonly initialCorruptCheck: boolean;
  /** The leader writes the remaining time of long leases to the log. It survives a restart, as in a cluster of version 3.6. */
  readonly leaseCheckpoints: boolean;
  /** All gates of etcd v3.6. */
  readonly gates: readonly FeatureState[];
}

/** Combines --feature-gates with `flags`, the older experimental flags. A gate overrides the equivalent flag. */
export function readFeatures(
  gates: string,
  flags: Omit<Features, 'gates'> & { readonly leaseCheckpointPersist: boolean },
): Features {
  const enabled = readGates(gates);
  const initialCorruptCheck = enabled.get('InitialCorruptCheck') ?? flags.initialCorruptCheck;
  const leaseCheckpoints = enabled.get('LeaseCheckpoint') ?? flags.leaseCheckpoints;
  const leaseCheckpointPersist = enabled.get('LeaseCheckpointPersist') ?? flags.leaseCheckpointPersist;
  if (leaseCheckpointPersist && !leaseCheckpoints) {
    throw new OperationError(
      'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint',
    );
  }
  const states: Readonly<Record<string, boolean>> = {
    InitialCorruptCheck: initialCorruptCheck,
    LeaseCheckpoint: leaseCheckpoints,
    LeaseCheckpointPersist: leaseCheckpointPersist,
    TxnModeWriteWithSharedBuffer: enabled.get('TxnModeWriteWithSharedBuffer') ?? true,
  };
  return {
    initialCorruptCheck,
    leaseCheckpoints,
    gates: Object.entries(GATES).flatMap(([name, { stage }]) =>
      stage === undefined ? [] : { name, stage, isEnabled: states[name] ?? false },
    ),
  };
}

function readGates(text: string): ReadonlyMap<string, boolean> {
  const gates = new Map<string, boolean>();
  for (const part of text.split(',').filter((piece) => piece.trim() !== '')) {
    const [name = '', setting] = part.split('=').map((piece) => piece.trim());
    if (!Object.hasOwn(GATES, name)) throw new OperationError(`--feature-gates: unrecognized feature gate: ${name}`);
    if (setting === undefined) throw new OperationError(`--feature-gates: missing bool value for ${name}`);
    const isEnabled = parseFlag(`feature-gates ${name}`, setting);
    const reason = GATES[name]?.refused;
    if (isEnabled && reason !== undefined)
      throw new OperationError(`--feature-gates: ${name} is not supported: ${reason}`);
    gates.set(name, isEnabled);
  }
  return gates;
}
