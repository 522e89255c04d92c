/** What a plan recommends for each member, and how to check the volume. */
import { PROVIDERS } from '../../../common/disk-models/index.ts';
import { DRIVE_YEARS, planSettingsText, type Plan } from '../../capacity/index.ts';
import { countOf, formatBytes, formatCount, formatMs, formatNumber, formatRate } from '../../results/run/index.ts';
import { type Blocks, detail, type Fact, facts, note, paragraph, paste, section, table } from '../blocks.ts';
import { ifKnown, joined, OR } from './parts.ts';
import { speedText } from './plan-disks.ts';

const mibText = (mibPerS: number): string => `${formatCount(mibPerS)} MiB/s`;

/** Name, use today, minimum, recommended, and the figure of etcd's guide. */
function needRows(plan: Plan): (readonly [string, string, string, string, string])[] {
  const { order, ...one } = plan.target ?? plan;
  const { guide, minimum } = order;
  const least = (value: number | undefined, format: (value: number) => string): string => ifKnown(value, format) ?? '–';
  return [
    [
      'Volume size',
      formatBytes(one.databaseBytes.value),
      least(minimum?.sizeBytes, formatBytes),
      formatBytes(one.diskSizeBytes),
      '–',
    ],
    [
      'IOPS',
      formatCount(one.diskWritesPerS.value),
      least(minimum?.iops, formatCount),
      formatCount(order.iops),
      formatCount(guide.iops),
    ],
    [
      'Throughput',
      `${formatBytes(one.diskBytesPerS.value)}/s`,
      least(minimum?.mibPerS, mibText),
      mibText(order.mibPerS),
      `${formatCount(guide.megabytesPerS)} MB/s`,
    ],
    ['CPUs', '–', least(minimum?.cpus, formatCount), `${order.cpus}`, `${guide.cpus}`],
    ['Memory', formatBytes(one.memoryBytes.value), '–', formatBytes(one.machineMemoryBytes), `${guide.memoryGB} GB`],
  ];
}

export function needsInShort(plan: Plan): Blocks {
  const rows = needRows(plan).map(([name, , minimum, recommended]) => [name, minimum, recommended]);
  return table({ columns: ['Each member', 'Minimum', 'Recommended'], rows });
}

export function needsInFull(plan: Plan): Blocks {
  const { order, writesPerS } = plan.target ?? plan;
  const { guide, writtenBytesPerYear } = order;
  return section(
    'What each member needs',
    table({
      columns: ['', 'Recommended', 'Minimum', plan.target ? 'Mean use' : 'Mean use today', 'etcd’s guide'],
      rows: needRows(plan).map(([name, uses, minimum, recommended, inGuide]) => [
        name,
        recommended,
        minimum,
        uses,
        inGuide,
      ]),
    }),
    facts([
      machineFact(plan),
      ['Wear', ifKnown(writtenBytesPerYear, (bytes) => `at least ${terabytes(bytes)} written a year`)],
    ]),
    paragraph(
      `This covers ${countOf(plan.horizon.months, 'month')} of growth, bursts of ${formatCount(order.burstWritesPerS)} writes/s (usually ${formatRate(writesPerS.value)}), full lists, compaction, a snapshot to a new member and defragmentation, on a volume that etcd has to itself.`,
    ),
    detail(
      note(
        `A volume between the minimum and the recommendation is enough if it allows short bursts above its limits, which only a probe tells. The guide's figures are a whole ${guide.machine}, its example for ${countOf(guide.nodes, 'node')}. Add what kube-apiserver needs if it shares the machine.`,
      ),
    ),
  );
}

function terabytes(bytes: number): string {
  return `${formatNumber(Number((bytes / 1e12).toPrecision(2)))} TB`;
}

export function machineFact(plan: Plan): Fact {
  const { order } = plan.target ?? plan;
  const { provider, types = [], enduranceBytes } = order.machine ?? {};
  if (enduranceBytes !== undefined) {
    return [
      'Drive',
      `power-loss protection, and an endurance of at least ${terabytes(enduranceBytes)}W for ${DRIVE_YEARS} years`,
    ];
  }
  const named =
    provider && (types.length > 0 ? OR.format(types) : `no known type of ${PROVIDERS[provider].title} is enough`);
  return ['Machine', joined([`a baseline of ${speedText(order)}`, named], ': ')];
}

/** Timeouts may be set higher already, as by k3s. */
export function settingsFact({ settings }: Plan): Fact {
  const of = (name: string): number => Number(settings.find(({ setting }) => setting === name)?.recommended);
  const timeouts = `heartbeat ${formatMs(of('heartbeat-interval'))}, election timeout ${formatMs(of('election-timeout'))}`;
  return ['Settings', `at least ${timeouts}, quota ${formatBytes(of('quota-backend-bytes'))}`];
}

export function settingsToPaste(plan: Plan): Blocks {
  return section('Settings of etcd (keep higher values)', paste(planSettingsText(plan, 'flags').trimEnd()));
}

/** The flags that only choose the output. */
const OUTPUT_FLAGS = /\s--(?:(?:output|format)[= ](?:'[^']*'|\S)+|(?:force|details|json)(?:=\S+)?(?=\s|$))/g;

export function volumeCheck({ command = 'etcdmark plan' }: Plan): Blocks {
  const save = `${command.replaceAll(OUTPUT_FLAGS, '')} --json > plan.json`;
  return section(
    'Check each volume before etcd uses it',
    paste(`${save}\netcdmark probe /var/lib/etcd --plan plan.json`),
  );
}
