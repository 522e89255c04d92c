/** The options that state a cluster's current timeouts. They have the names of etcd's flags. */
import { UsageError } from '../../common/base/errors.ts';
import { DURATION_MS, parseInUnit } from '../../common/base/units.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import { grouped, option, withRules, type ValueKind } from './options.ts';

/** etcd does not start with fewer. Source: Validate in server/embed/config.go. */
const MIN_HEARTBEATS_PER_ELECTION = 5;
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
export const TIMEOUT_OPTIONS = grouped('Your cluster', {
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
