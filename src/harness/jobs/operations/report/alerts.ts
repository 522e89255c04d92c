/** Describes the Prometheus alerts. On a terminal, the output is only the rule file. */
import { pluralize } from '../../../base/format/figures.ts';
import { answer, type Blocks, reportOnly, paste } from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import { rulesText } from '../../../report/formats/prometheus-rules.ts';

export function describeAlerts({ alerts }: ResultOf<'alerts'>): Blocks {
  const text = pluralize(alerts.length, 'Prometheus alerting rule');
  return [reportOnly(answer({ subject: 'Alerts', text })), paste(rulesText(alerts), 'yaml')];
}
