/** The tables of the commands that operate a cluster. */
import type { ResultOf } from '../../../results/result.ts';
import { type CsvTable, tabulate, toPercent } from '../../../report/csv/table.ts';

/** One row per member, or only the answer if the diagnosis has no figures. */
export function diagnosisTable(diagnosis: ResultOf<'diagnosis'>): CsvTable {
  const members = 'at' in diagnosis ? [] : (diagnosis.memberFigures ?? []);
  const answer = { 'Overall verdict': () => diagnosis.verdict, Cause: () => diagnosis.cause };
  if (members.length === 0) return tabulate([diagnosis], { ...answer, Summary: ({ text }) => text });
  return tabulate(members, {
    Member: ({ name }) => name,
    Role: ({ role }) => role,
    Version: ({ version }) => version,
    'Max response (ms)': ({ slowestAnswerMs }) => slowestAnswerMs,
    'WAL fsync p99 upper bound (ms)': ({ syncP99UnderMs }) => syncP99UnderMs,
    'Max fsync lower bound (ms)': ({ longestSyncOverMs }) => longestSyncOverMs,
    'Database (bytes)': ({ databaseBytes }) => databaseBytes,
    'Quota used (%)': ({ quotaShare }) => toPercent(quotaShare),
    ...answer,
  });
}

export function adviceTable({ recommendations, tried, alternatives = [] }: ResultOf<'advice'>): CsvTable {
  if (tried === undefined)
    return tabulate(recommendations, {
      Setting: ({ setting }) => setting,
      Unit: ({ unit }) => unit,
      Current: ({ current }) => current,
      Recommended: ({ recommended }) => recommended,
      Action: ({ answer }) => answer,
    });
  return tabulate([...tried, ...alternatives], {
    'Heartbeat interval (ms)': ({ heartbeatMs }) => heartbeatMs,
    'Election timeout (ms)': ({ electionMs }) => electionMs,
    Current: (trial) => trial === tried[0],
    'False elections': ({ falseElections }) => falseElections,
    'Median failover (ms)': ({ failoverMs }) => failoverMs,
    'Max failover (ms)': ({ maxFailoverMs }) => maxFailoverMs,
    Writes: ({ writes }) => writes,
    'Failed writes': ({ failedWrites }) => failedWrites,
  });
}

export function backupTable({ files }: ResultOf<'backup'>): CsvTable {
  return tabulate(files, {
    File: ({ file }) => file,
    Verdict: ({ verdict }) => verdict,
    Revision: ({ revision }) => revision,
    Keys: ({ keys }) => keys,
    'Size (bytes)': ({ bytes }) => bytes,
    'Restore time (s)': ({ restoreS }) => restoreS,
    Summary: ({ text }) => text,
  });
}

/** Leaves out the commands, because escaping would change them. */
export function runbookTable(runbook: ResultOf<'runbook'>): CsvTable {
  if ('done' in runbook) return tabulate(runbook.done, { Done: (text) => text });
  return tabulate(runbook.steps, {
    Step: ({ title }) => title,
    Note: ({ note }) => note,
    Manual: ({ isByHand = false }) => isByHand,
  });
}

export function clusterTable({ members }: ResultOf<'cluster'>): CsvTable {
  return tabulate(members, {
    Member: ({ name }) => name,
    'Client URL': ({ clientUrl }) => clientUrl,
    PID: ({ pid }) => pid,
  });
}
