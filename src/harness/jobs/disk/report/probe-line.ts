/** A probe's summary on one line, for --quiet. */
import { judgedLatency } from '../../../rules/disk/stored.ts';
import { formatRate } from '../../../base/format/figures.ts';
import { formatClusterAssumptions, type Probe } from '../../../results/run/index.ts';
import { rowText } from '../../../rules/disk/checks.messages.ts';
import { joinSentences } from '../../../rules/sentences.messages.ts';
import { formatLabels, orDash } from '../../../report/parts/common.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';
import { intervalText, samplesText } from '../../../report/parts/probe-answer.ts';
import { capacityParts } from './probe-capacity.ts';
import { judgedName } from '../../../report/parts/probe-recipes.ts';
import { probeNotes, probeOutcome, probeRows, testedText } from './probe-summary.ts';

/** Formats `PASS  /var/lib/etcd: meets etcd’s disk requirements. … WAL fsync p99 1.2 ms (…); sda, ext4, ssd`. */
export function probeVerdictLine(probe: Probe): string {
  const { volume, recipe, maxRateWithinBudgetPerS: maxRatePerS } = probe;
  const p99 = `${judgedName(probe)} p99 ${orDash(judgedLatency(probe), 'p99')} (${intervalText(probe)}, ${samplesText(probe)})`;
  const parts = [
    `${probe.verdict.toUpperCase()}  ${probe.path}: ${probeText(probe)} ${p99}`,
    `${volume.device ?? 'no device'}, ${volume.filesystem ?? 'unknown filesystem'}, ${volume.class ?? 'unknown class'}`,
    ...capacityParts(probe),
    ...formatLabels(probe.environment),
    recipe !== undefined && recipe !== 'wal' && recipe !== 'member' && `recipe ${recipe}`,
    ifKnown(maxRatePerS, (rate) => (rate ? `max rate within the limit ${formatRate(rate)}` : 'no rate met the limit')),
    probe.partial && 'interrupted',
  ];
  return joined([joined(parts, '; '), probe.next], '. ');
}

/** The summary as running text that follows the disk's name. Checks that passed are omitted. */
export function probeText(probe: Probe): string {
  const rows = probeRows(probe).filter(({ mark }) => mark !== 'pass');
  const sentences = [
    `${probeOutcome(probe).replace(/^is inconclusive: /, '')}.`,
    ...rows.map((row) => `${rowText(row)}.`),
    ...probeNotes(probe).map(({ text }) => text),
    formatClusterAssumptions(probe.cluster),
    testedText(probe),
  ];
  return joinSentences(sentences);
}
