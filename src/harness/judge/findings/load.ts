/** What a run shows about its load: whether it counts, what limited it, and whether its figures are those of the target. */
import { formatMs, fullVolumeText, VOLUME_FULL, wrongAnswers } from '../../results/run/index.ts';
import type { Bottleneck, Evidence, RunCause } from '../../results/run/index.ts';
import { median } from '../../results/stats/index.ts';
import { otherPrograms } from '../cpu-waits.ts';
import type { Case } from '../evidence.ts';
import { nextStep } from '../next-steps.ts';
import { type Explained, type FindingRule, type Found, MEASUREMENT_RULES } from './finding-rule.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

/** What makes the figures of a run meaningless. */
export const VALIDITY_RULES: readonly FindingRule[] = [
  {
    id: 'wrong-answers',
    source: MEASUREMENT_RULES,
    severity: 'critical',
    title: 'The target gave wrong answers',
    next: 'Find the cause first. Until then its latencies and rates mean nothing.',
    check: ({ run: { audit } }) => audit && ifAny(wrongAnswers(audit).map((text) => ({ text }))),
  },
  {
    id: VOLUME_FULL,
    source: 'etcd ends if it cannot write the next segment of its log',
    severity: 'critical',
    title: 'The volume ran full',
    next: 'Run the load again, with --data-root on a larger volume or with a shorter --duration.',
    check({ run }) {
      const text = fullVolumeText(run);
      return text !== undefined && { because: [{ text }] };
    },
  },
];

export const LOAD_RULES: readonly FindingRule[] = [
  {
    id: 'bottleneck-none',
    limit: 'dominantShare',
    severity: 'good',
    title: 'No bottleneck at this load',
    check: ofCause,
  },
  {
    id: 'slow-generator',
    limit: 'slowGeneratorMs',
    severity: 'warning',
    title: 'A load generator was slower than the others',
    next: 'Its requests make the latencies of this run worse. Check the CPU of that host and its network to the target, or leave it out.',
    check: slowGenerators,
  },
  {
    id: 'no-steady-state',
    source: 'Barrett and others, "Virtual machine warmup blows hot and cold" (2017)',
    severity: 'unknown',
    title: 'The run did not reach a steady state',
    check: ({ run }) =>
      run.steadyState?.reached === false && { text: run.steadyState.text, next: nextStep('longer', run), because: [] },
  },
];

function ifAny(because: Evidence[]): Found | false {
  return because.length > 0 && { because };
}

const BOTTLENECKS: Readonly<Record<string, Bottleneck['answer']>> = {
  disk: 'disk',
  'disk-neighbour': 'disk',
  cpu: 'cpu',
  network: 'network',
  generator: 'generator',
  unknown: 'cannot tell',
};

/** The cause in the fewer words that programs know from earlier releases. */
export function bottleneckOf(cause: RunCause | undefined): Bottleneck {
  if (cause === undefined) return { answer: 'none', because: [{ text: 'The load missed no limit' }] };
  return { answer: BOTTLENECKS[cause.cause] ?? 'server queue', because: cause.evidence.map((text) => ({ text })) };
}

export function causeText({ cause, because }: RunCause): string {
  return `${cause === 'unknown' ? 'The cause is unknown' : 'The cause'}: ${because}`;
}

function ofCause({ run, cause }: Explained): Found | false {
  const { answer, because } = bottleneckOf(cause);
  if (cause === undefined) return run.total.scheduled > 0 && { text: 'The target completed the load.', because };
  const found = { title: causeText(cause), text: cause.steps[0]!, because };
  if (cause.cause === 'quota') return { ...found, id: 'quota-reached', severity: 'critical' };
  if (cause.cause === 'disk-neighbour') return { ...found, id: 'disk-neighbour-load', severity: 'critical' };
  if (answer === 'cannot tell') return { ...found, id: 'bottleneck-unknown', severity: 'unknown' };
  if (answer === 'generator') return { ...found, id: 'generator-bound', severity: 'unknown' };
  if (answer === 'cpu' && otherPrograms(run).length > 0) return { ...found, id: 'busy-machine', severity: 'unknown' };
  return { ...found, id: `bottleneck-${answer.replace(' ', '-')}`, severity: 'warning' };
}

/** Load generators on other machines share the load equally, so a difference comes from the machine or its network. */
function slowGenerators({ run }: Case, limitMs: number): Found[] {
  const each = run.generator.each ?? [];
  const figures = [
    { what: 'sent requests late (p99)', of: (one: (typeof each)[number]) => one.scheduleLagMs.p99 ?? 0 },
    { what: 'waited for answers (median)', of: (one: (typeof each)[number]) => one.serviceMs.p50 ?? 0 },
  ];
  return each.flatMap((one) => {
    const others = each.filter((other) => other !== one);
    if (others.length === 0) return [];
    const because = figures.flatMap(({ what, of }): Evidence[] => {
      const [own, usual] = [of(one), median(others.map(of))];
      const isSlow = own > usual * DEFAULT_THRESHOLDS.slowGenerator.value && own > usual + limitMs;
      return isSlow
        ? [{ text: `It ${what}: ${formatMs(own)}; the others: ${formatMs(usual)}`, value: own, unit: 'ms' }]
        : [];
    });
    if (because.length === 0) return [];
    return { title: `The load generator on ${one.host} was slower than the others`, because };
  });
}
