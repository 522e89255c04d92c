/** What a run shows about the cluster: its leader, database and size. */
import { countOf, formatBytes, formatShare } from '../../results/run/index.ts';
import { isBundled } from '../evidence.ts';
import { unplannedElections } from '../members.ts';
import { nextStep } from '../next-steps.ts';
import { isNearQuota } from '../quota.ts';
import { DEFAULT_THRESHOLDS, ETCD_MIXIN } from '../thresholds.ts';
import { type FindingRule, MEASUREMENT_RULES } from './finding-rule.ts';

export const CLUSTER_RULES: readonly FindingRule[] = [
  {
    id: 'leader-changes',
    source: ETCD_MIXIN,
    severity: 'critical',
    title: 'Unexpected leader changes',
    check({ run }) {
      const value = unplannedElections(run);
      return (
        value > 0 && { because: [{ text: countOf(value, 'leader change'), metric: 'server.leaderChanges', value }] }
      );
    },
  },
  {
    id: 'quota-near',
    limit: 'quotaFullShare',
    severity: 'critical',
    title: 'The database has almost reached its quota',
    next: 'etcd refuses all writes when its database reaches the quota. Compact, then defragment one member at a time, the leader last. Then find out what fills the database.',
    check({ run: { server, target }, cause }) {
      const [value, quota] = [server.dbSizeBytes ?? 0, target.settings?.quotaBackendBytes ?? 0];
      if (cause?.cause === 'quota' || !isNearQuota(value, quota)) return undefined;
      const text = `${formatBytes(value)} of ${formatBytes(quota)}, ${formatShare(value / quota)}`;
      return { because: [{ text, metric: 'server.dbSizeBytes', value, unit: 'bytes' }] };
    },
  },
  {
    id: 'fragmented',
    limit: 'fragmentedShare',
    severity: 'warning',
    title: 'Most of the database file is unused',
    text: 'Unused pages count towards the quota until the member is defragmented.',
    check({ run }, share) {
      // Members that were started for the run have only freed what etcdmark wrote.
      if (run.target.kind !== 'endpoints' && run.events?.some(({ kind }) => kind === 'compaction')) return undefined;
      const { fragmentedAbove } = DEFAULT_THRESHOLDS;
      const { dbSizeBytes, dbInUseBytes: value } = run.server;
      if (dbSizeBytes === null || value === null || dbSizeBytes < fragmentedAbove.value) return undefined;
      const text = `${formatBytes(value)} in use of ${formatBytes(dbSizeBytes)}`;
      return (
        value < dbSizeBytes * share && { because: [{ text, metric: 'server.dbInUseBytes', value, unit: 'bytes' }] }
      );
    },
  },
  {
    id: 'even-members',
    source: 'etcd documentation, FAQ',
    severity: 'warning',
    title: 'The number of members is even',
    next: 'If one of them fails, etcd refuses all writes. Add a third member.',
    check({ run }) {
      const { kind, members } = run.target;
      // A cluster that was started for the run is gone, so its size does not matter.
      if (kind !== 'endpoints' || members % 2 === 1) return undefined;
      const text = `${members} members need ${members / 2 + 1} for a majority`;
      return {
        title: `${members} members tolerate no more failures than ${members - 1}`,
        ...(members > 2 && { next: `Remove one member, or add one to tolerate ${members / 2} failures.` }),
        because: [{ text, metric: 'target.members', value: members }],
      };
    },
  },
  {
    id: 'bundled-target',
    source: MEASUREMENT_RULES,
    severity: 'info',
    title: 'This run measured the bundled cluster, not etcd',
    text: 'The result for the disk is valid for etcd on the same volume. Rates, latencies, CPU and memory use are not.',
    check: ({ run }) =>
      isBundled(run) && {
        ...(run.target.diskModel !== undefined && {
          text: 'Its disk was simulated, so the result is only as good as the model: probe a real volume before you rely on it. Rates, CPU and memory use are not those of etcd.',
        }),
        next: nextStep('realEtcd', run),
        because: [{ text: `Target: bundled cluster, ${countOf(run.target.members, 'member')}` }],
      },
  },
];
