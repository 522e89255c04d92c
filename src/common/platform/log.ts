/**
 * A log of one JSON object per line with etcd's keys (`level`, `ts`, `caller`, `msg`), so that tools which read etcd's log
 * can read this one.
 */
import type { Clock } from '../base/clock.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'panic' | 'fatal';

export const LOG_LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'panic', 'fatal'];

export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  fatal(message: string, fields?: LogFields): void;
}

export type LogFields = Readonly<Record<string, unknown>>;

/** Creates a JSON logger. `caller` is a component name, whereas etcd logs a source location in that field. */
export function jsonLogger(options: {
  readonly level: LogLevel;
  readonly caller: string;
  readonly clock: Clock;
  readonly write: (line: string) => void;
}): Logger {
  const threshold = LOG_LEVELS.indexOf(options.level);
  const at =
    (level: LogLevel) =>
    (message: string, fields: LogFields = {}): void => {
      if (LOG_LEVELS.indexOf(level) < threshold) return;
      const ts = new Date(options.clock.wallMs()).toISOString();
      options.write(
        `${JSON.stringify({ level, ts, caller: options.caller, msg: message, ...fields }, withoutBigInts)}\n`,
      );
    };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error'), fatal: at('fatal') };
}

/** Writes nothing; for tests and the simulator. */
export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  fatal: () => undefined,
};

function withoutBigInts(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString(16) : value;
}
