/** The table of a plan. */
import { plannedSize } from '../../judge/plan/chosen.ts';
import type { Plan } from '../../results/plan.ts';
import { type CsvTable, tabulate } from './table.ts';

export function planTable(plan: Plan): CsvTable {
  // The earliest plans have no prices.
  const currency = Object.hasOwn(plan, 'prices') ? plan.prices.currency : 'USD';
  return tabulate(plannedSize(plan).disks, {
    Disk: ({ name }) => name,
    Verdict: ({ verdict }) => verdict,
    'fsync p99 (ms)': ({ syncP99Ms }) => syncP99Ms,
    'Size (GiB)': ({ sizeGiB }) => sizeGiB,
    IOPS: ({ iops }) => iops,
    'Throughput (MiB/s)': ({ mibPerS }) => mibPerS,
    [`Cost for all members (${currency}/month)`]: ({ pricePerMonth }) => pricePerMonth,
  });
}
