/** Redacts log lines from processes that hold user data. etcd logs keys, for example for slow requests. */
import { attempt } from '../host/tree.ts';

/** Messages from Go, etcd and the OS that explain a failure. */
const CAUSE =
  /flag provided but not defined: [\w-]+|unknown flag:? [\w-]+|for flag -[\w-]+|address already in use|no space left on device|permission denied|cannot allocate memory|out of memory|version \\?"[\d.]+\\?" is not supported|^panic\b/i;

/** Returns the constant parts of a log line, or an empty string if none are known to be constant. */
export function redactLogLine(line: string): string {
  const message = attempt(() => (JSON.parse(line) as { msg?: unknown }).msg);
  // Most messages are constants. The others put their values after a colon, or in quotes or brackets.
  const words = typeof message === 'string' ? /^[a-z ,;'-]*/i.exec(message)![0].trim() : '';
  return [words, CAUSE.exec(line)?.[0]].filter(Boolean).join(': ');
}
