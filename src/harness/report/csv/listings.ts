/** The tables of results that list or check definitions, and measure nothing. */
import type { ResultOf } from '../../results/result.ts';
import { type CsvTable, tabulate } from './table.ts';

export function disksTable({ disks }: ResultOf<'disks'>): CsvTable {
  return tabulate(disks, {
    Disk: ({ name }) => name,
    Description: ({ title }) => title,
    Verdict: ({ verdict }) => verdict,
    'fsync p50 (ms)': ({ p50Ms }) => p50Ms,
    'fsync p99 (ms)': ({ p99Ms }) => p99Ms,
    'Sustained limit (writes/s)': ({ writesPerS }) => writesPerS,
    'Burst limit (writes/s)': ({ burstWritesPerS }) => burstWritesPerS,
    Confidence: ({ confidence }) => confidence,
  });
}

export function dryRunTable({ sources }: ResultOf<'dry-run'>): CsvTable {
  return tabulate(sources, {
    Source: ({ source }) => source,
    Requests: ({ requests }) => requests,
    'Rate (requests/s)': ({ requestsPerS }) => requestsPerS,
    'Written (bytes)': ({ writtenBytes, maxWrittenBytes }) => writtenBytes ?? maxWrittenBytes,
    Clients: ({ clients }) => clients,
  });
}

export function profilesTable({ profiles }: ResultOf<'profiles'>): CsvTable {
  return tabulate(profiles, {
    Profile: ({ name }) => name,
    'Duration (s)': ({ durationS }) => durationS,
    Description: ({ description }) => description,
  });
}

export function profileTable({ parameters = {} }: ResultOf<'profile'>): CsvTable {
  return tabulate(Object.entries(parameters), {
    Parameter: ([name]) => name,
    Default: ([, parameter]) => parameter.default,
    Description: ([, { description }]) => description,
  });
}

export function profileCheckTable(check: ResultOf<'profile-check'>): CsvTable {
  const rows: readonly { line?: number; text: string | undefined }[] = check.valid
    ? [{ text: check.warnings?.join(' ') }]
    : check.mistakes;
  return tabulate(rows, {
    File: () => check.file,
    Valid: () => check.valid,
    Line: ({ line }) => line,
    Message: ({ text }) => text,
  });
}

export function runbooksTable({ runbooks }: ResultOf<'runbooks'>): CsvTable {
  return tabulate(runbooks, {
    Runbook: ({ name }) => name,
    Summary: ({ summary }) => summary,
    'Supports --run': ({ canRun }) => canRun,
  });
}

export function alertsTable({ alerts }: ResultOf<'alerts'>): CsvTable {
  return tabulate(alerts, {
    Alert: ({ name }) => name,
    Severity: ({ severity }) => severity,
    Expression: ({ value }) => value,
    Comparison: ({ comparison }) => comparison,
    Limit: ({ limit }) => limit,
    Unit: ({ unit }) => unit,
    'For (min)': ({ forMinutes }) => forMinutes,
    Condition: ({ and }) => and,
  });
}
