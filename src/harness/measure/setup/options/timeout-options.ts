/** The options that state a cluster's current timeouts. They have the names of etcd's flags. */
import { UsageError } from '../../../../common/base/errors.ts';
import { DURATION_MS, parseInUnit } from '../../../../common/base/units.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { grouped, option, withRules, type ValueKind, type Values } from './options.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { resolveTimeouts, type PartialTimeouts } from '../../../rules/settings.ts';
import { resolveConflicts } from './conflicts.ts';

/** etcd does not start with fewer. Source: Validate in server/embed/config.go. */
const MIN_HEARTBEATS_PER_ELECTION = DEFAULT_THRESHOLDS.electionPerHeartbeat.value;
const MAX_ELECTION_MS = DEFAULT_THRESHOLDS.electionMax.value;

/** A plain number is in milliseconds, as in etcd. */
function timeoutMs(minMs: number, maxMs: number, example: string): ValueKind<number> {
  return {
    placeholder: 'MS',
    parse: (text, flag) => {
      const ms = parseInUnit(text, DURATION_MS, 'ms', flag);
      if (ms !== undefined && Number.isInteger(ms) && ms >= minMs && ms <= maxMs) return ms;
      throw new UsageError(
        `${flag}: '${text}' is not a whole number of milliseconds from ${minMs} to ${maxMs}: write ${example}`,
      );
    },
  };
}

/** Both values are in milliseconds. */
export const TIMEOUT_OPTIONS = grouped('Current timeouts', {
  heartbeatInterval: option(
    '--heartbeat-interval',
    timeoutMs(1, MAX_ELECTION_MS / MIN_HEARTBEATS_PER_ELECTION, '250 or 250ms'),
    'Current heartbeat interval of your etcd, in ms or with a unit',
  ),
  electionTimeout: withRules(
    option(
      '--election-timeout',
      timeoutMs(MIN_HEARTBEATS_PER_ELECTION, MAX_ELECTION_MS, '2500 or 2.5s'),
      'Current election timeout of your etcd, in ms or with a unit',
    ),
    {
      excludes: ['--heartbeat-interval'],
      when: ({ heartbeatInterval, electionTimeout }) =>
        Number(electionTimeout) < MIN_HEARTBEATS_PER_ELECTION * Number(heartbeatInterval),
      error: (flag) =>
        `--election-timeout must be at least ${MIN_HEARTBEATS_PER_ELECTION} times ${flag}, as in etcd: check both values`,
    },
  ),
});

type TimeoutArguments = Values<typeof TIMEOUT_OPTIONS>;

/** Undefined if neither option is set. Throws UsageError if etcd would reject the pair. */
export function givenTimeouts(args: TimeoutArguments): PartialTimeouts | undefined {
  const { heartbeatInterval: heartbeatMs, electionTimeout: electionMs } = resolveConflicts(TIMEOUT_OPTIONS, args, {});
  return (heartbeatMs ?? electionMs) === undefined ? undefined : definedOf({ heartbeatMs, electionMs });
}

/** The flags that start members with the given timeouts. A configuration file supplies the value that was not given. */
export function timeoutFlags(given: PartialTimeouts | undefined, hasConfigFile: boolean): string[] {
  if (given === undefined) return [];
  const { heartbeatMs, electionMs } = resolveTimeouts({ given });
  return Object.entries({ '--heartbeat-interval': heartbeatMs, '--election-timeout': electionMs }).flatMap(
    ([flag, { value, origin }]) => (hasConfigFile && origin === 'assumed' ? [] : `${flag}=${value}`),
  );
}
