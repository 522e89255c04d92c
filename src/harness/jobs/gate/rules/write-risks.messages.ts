/** Messages about settings that can stop all writes. */
import { formatBytes, formatNumber, pluralize } from '../../../base/format/figures.ts';
import type { Compaction } from '../../../results/current-state.ts';
import { lookUpWording, type Wording } from '../../../rules/look-up.messages.ts';
import type { SmallQuota, WriteRisk } from './write-risks.ts';

const GROWTH = 'Unless something else compacts the history, the database can grow until etcd rejects writes.';

const RISK_MESSAGES: Wording<WriteRisk, string> = {
  'lower-quota'({ fromBytes, toBytes }) {
    const [from, to] = [fromBytes === Infinity ? 'unlimited' : formatBytes(fromBytes), formatBytes(toBytes)];
    // Rounding can hide a small change.
    const change = from === to ? `${fromBytes} to ${toBytes} bytes` : `${from} to ${to}`;
    return `The quota is lowered from ${change}. etcd rejects writes if its database is larger.`;
  },
  'auto-compaction': ({ compaction, hasDurationAsRevisions }) =>
    hasDurationAsRevisions
      ? `Automatic compaction never runs, because revision mode reads each second of the retention as a billion revisions. ${GROWTH}`
      : `Automatic compaction ${historyText(compaction)}. ${GROWTH}`,
  'apiserver-compaction': ({ compaction }) => `kube-apiserver's compaction ${historyText(compaction)}. ${GROWTH}`,
};

function historyText(compaction: Compaction): string {
  if (compaction.mode === 'none') return 'is turned off';
  if (compaction.mode === 'revision')
    return `keeps ${pluralize(compaction.revisions, 'revision')}, which is more than the quota holds`;
  const keptS = compaction.mode === 'periodic' ? compaction.retentionS : compaction.everyS;
  return `keeps ${formatNumber(keptS / 3_600)} hours of history`;
}

export function writeRiskText(risk: WriteRisk): string {
  return lookUpWording(RISK_MESSAGES, risk, undefined);
}

export function smallQuotaText({ quotaBytes, backupBytes }: SmallQuota): string {
  return `The backup (${formatBytes(backupBytes)}) does not fit the candidate's quota (${formatBytes(quotaBytes)}), so etcd would reject all writes. Raise quota-backend-bytes.`;
}

export function raisedQuotaText(side: string): string {
  return `The ${side} was measured with a larger quota, because its own leaves too little room beside the backup.`;
}

export const WRITE_RISK_STEP = 'Revert the settings that can stop all writes, or review and accept them';
