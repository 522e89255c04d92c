/** The stored plan's `host`. Its verdict and its shortfalls follow from the host's rows. */
import { definedOf } from '../../common/base/defined.ts';
import { answerState, STATE_VERDICTS } from '../judge/plan/answer.ts';
import { lacksEvidence } from '../judge/plan/host.ts';
import { publishedSizing } from '../judge/plan/published-sizings.ts';
import type { Host } from '../results/plan-limits.ts';
import { fitsDefragmented } from './answer/host-actions.ts';
import { beforeShrinking, type HostRows } from './answer/host-rows.ts';
import { earliestDueDay, isLacking, type Row } from './answer/row.ts';
import { largerHost } from './limits/host-choice.ts';
import { neededHost, needsLowerSnapshotCount, reservedBytes } from './limits/host.ts';
import type { PlanParts } from './parts.ts';

export function describeHost(parts: PlanParts, hostRows: HostRows): Host {
  const { hardware, host } = parts;
  const { axes } = hardware;
  const { cpus, memoryBytes, type, isGiven, sharing } = host;
  const workloads = parts.workloads.map(({ planned }) => planned);
  // The rows of a host to order are for a shared one, but this field describes the host for etcd alone.
  const rows = isGiven ? [...hostRows.size, ...hostRows.disk] : [];
  const lacking = rows.filter(isLacking);
  const shown = rows.map((row) => beforeShrinking(row, parts));
  const isUnverified = sharing !== undefined && axes.growth(axes.horizon).some((use) => lacksEvidence(use, sharing));
  const reserveBytes = reservedBytes(parts, 'tuned');
  const untunedReserveBytes = reservedBytes(parts, 'cluster');
  const coveredSizes = workloads.map(({ memory }) => memory.maxDatabaseBytesWith(reserveBytes));
  return {
    cpus,
    memoryBytes,
    isGiven,
    isShared: sharing !== undefined,
    verdict: STATE_VERDICTS[answerState(shown)],
    reserveBytes,
    reserveCoversBytes: Math.max(0, Math.min(...coveredSizes)),
    needsSnapshotCount: needsLowerSnapshotCount(parts),
    shortfalls: listShortfalls(shown.filter(isLacking)),
    ...definedOf({
      untunedReserveBytes: untunedReserveBytes > reserveBytes ? untunedReserveBytes : undefined,
      isUnverified: isUnverified || undefined,
      fitsDefragmented: (!isUnverified && fitsDefragmented(parts, lacking)) || undefined,
      type,
      next: lacking.length > 0 ? largerHost(hardware, host, axes.horizon) : undefined,
      controlPlane: describeControlPlane(parts),
    }),
  };
}

/** Earliest first. */
function listShortfalls(lacking: readonly Row[]): NonNullable<Host['shortfalls']> {
  const groups = [
    { resource: 'memory', rows: lacking.filter(({ resource }) => resource === 'memoryBytes') },
    { resource: 'cpu', rows: lacking.filter(({ resource }) => resource === 'cpus') },
    { resource: 'disk', rows: lacking.filter(({ basis }) => basis === 'instance') },
  ] as const;
  return groups
    .filter(({ rows }) => rows.length > 0)
    .map(({ resource, rows }) => {
      const verdict = STATE_VERDICTS[answerState(rows)];
      return { resource, day: earliestDueDay(rows), verdict };
    })
    .sort((a, b) => a.day.localeCompare(b.day));
}

function describeControlPlane({ hardware: { axes }, host: { controlPlane } }: PlanParts): Host['controlPlane'] {
  if (controlPlane === undefined) return undefined;
  const uses = axes.growth(axes.horizon);
  const nodes = Math.max(...uses.map((use) => use.nodes));
  return {
    ...neededHost(uses, controlPlane),
    nodes,
    apiserverBytes: controlPlane.apiserver?.bytes,
    published: [publishedSizing(nodes, controlPlane.distribution)],
  };
}
