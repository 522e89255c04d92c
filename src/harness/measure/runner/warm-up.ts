/**
 * Warms up newly started members. Otherwise a short run would mostly measure V8 compiling the bundled server, which
 * keeps the CPUs busy for the first 30 s. etcd is compiled ahead of time, and needs only the profile's own warm-up.
 */
import type { Clock } from '../../../common/base/clock.ts';
import { errorMessage } from '../../../common/base/errors.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import { withControl } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { composeProfile, parseProfile, type Profile } from '../../workload/index.ts';
import { runProfile } from './run-profile.ts';
import { compactHistory } from './compact-history.ts';

const PREFIX = '/etcdmark/warm-up';
/** Warm-up duration. Six seconds made the members no faster. */
const DURATION_S = 4;

interface WarmUpOptions {
  readonly clock: Clock;
  readonly warmUpS?: number | undefined;
  readonly signal: Interrupt;
}

/**
 * Resolves when the members are warm and the warm-up keys are deleted. Never rejects, because the workload that follows
 * hits the same fault and reports it. Returns any error message, for the log.
 */
export async function warmUp(target: Target, options: WarmUpOptions): Promise<string | undefined> {
  const { clock, signal, warmUpS = DURATION_S } = options;
  const profile = frequentRequests(warmUpS);
  try {
    await runProfile({ profile, target, seed: 1, client: 'lean', prefix: PREFIX, workers: 1, clock, signal });
    // Keep a backup's history for the compaction under load.
    if (target.snapshot === undefined) await withControl(target.connection, compactHistory);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}

/**
 * Builds a profile of the most frequent kube-apiserver requests. It uses few clients, so that members run the same code
 * paths as later under low load. With more clients they would batch requests, and V8 would optimize different code.
 */
function frequentRequests(durationS: number): Profile {
  const fewClients = { kind: 'closed', clients: 5 };
  const sometimes = { kind: 'constant', rate: '10/s' };
  const written = {
    schemaVersion: 1,
    name: 'warm-up',
    description: 'The most frequent kube-apiserver requests, without a rate limit',
    phases: [{ name: 'warm-up', kind: 'hold', duration: `${durationS}s` }],
    objects: {
      manifest: { resource: 'deployments', count: 100, size: '2KiB' },
      pod: { resource: 'pods', size: '2KiB' },
      event: { resource: 'events', size: '512B' },
    },
    sources: [
      { name: 'apply', model: 'apply', object: 'manifest', unchanged: 0.3, arrivals: fewClients },
      {
        name: 'pods',
        model: 'pod',
        object: 'pod',
        statusWrites: 4,
        events: 5,
        eventObject: 'event',
        eventLease: { ttl: '1h', reuseFor: '60s', reuseObjects: 1000 },
        bindAfter: '0ms',
        statusEvery: '0ms',
        runFor: '0ms',
        arrivals: fewClients,
      },
      { name: 'lists', model: 'list', object: 'manifest', page: 500, arrivals: sometimes },
      { name: 'health', model: 'health', arrivals: sometimes },
    ],
    watches: [
      { name: 'manifests', object: 'manifest', count: 2 },
      { name: 'pods', object: 'pod', count: 2, progressEvery: '100ms' },
      { name: 'events', object: 'event', count: 1 },
    ],
  };
  return composeProfile(parseProfile(written, 'warm-up'), () => undefined);
}
