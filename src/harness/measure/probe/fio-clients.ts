/** Separates the hosts in the text of `fio --client`. Source: fio's client.c. */
import { BEFORE_RESULT } from './fio-reports.ts';
import { LAYOUT } from './fio-text-workload.ts';

/** The text as fio would have printed it on that host. */
export interface HostText {
  /** Several if the text does not show which of them it is. Empty for a local run. */
  readonly hosts: readonly string[];
  readonly text: string;
}

/** The client prefixes a server's own messages with its name, but not its results. */
const SERVER_LINE = /<([^\s<>]{1,253})>(?: (.*)|$)/gm;
const SERVER_START = /<([^\s<>]{1,253})> (?:.{1,100}: \(g=\d+\): |Starting \d+ )/g;
const NEXT_RUN = /^.*(?:\bhostname=\S{1,253}, be=|: \(g=\d+\): )/m;

/** `text` has no interim reports. Returns undefined if a host that started has no results. */
export function splitByHost(text: string): HostText[] | undefined {
  if (text.search(SERVER_START) === -1) return [{ hosts: [], text }];
  const runs = [''];
  for (const part of text.split(BEFORE_RESULT)) {
    const at = part.includes('(groupid=') ? part.search(NEXT_RUN) : -1;
    runs[runs.length - 1] += at === -1 ? part : part.slice(0, at);
    if (at !== -1) runs.push(part.slice(at));
  }
  const split = runs.map(splitRun);
  return split.includes(undefined) ? undefined : split.flatMap((texts) => texts ?? []);
}

/**
 * A server sends an empty line with each report, and the client prints its results once it has finished. Servers that
 * finish together can be printed in any order.
 */
function splitRun(run: string): HostText[] | undefined {
  const messages = new Map([...run.matchAll(SERVER_START)].map(([, host]) => [host!, '']));
  const [start = '', ...results] = run.split(BEFORE_RESULT);
  if (messages.size === 0 || (results.length === 0 && run.includes('"client_stats"')))
    return [{ hosts: [], text: run }];
  const reports = [start];
  for (const [i, result] of results.entries()) {
    const isNext = i === 0 || /Run status group|<\S{1,253}> ?$/m.test(results[i - 1]!);
    reports.push(isNext ? result : reports.pop()! + result);
  }
  if (reports.length - 1 < messages.size) return undefined;
  const finishedBefore = new Map<string, number>();
  for (const [i, report] of reports.entries()) {
    for (const [, host, message = ''] of report.matchAll(SERVER_LINE)) {
      if (!messages.has(host!)) continue;
      if (message.trim() === '') finishedBefore.set(host!, i + 1);
      else messages.set(host!, `${messages.get(host!)}${message}\n`);
    }
  }
  const all = [...messages.keys()].sort();
  const countLayouts = (host: string): number => messages.get(host)!.match(LAYOUT)?.length ?? 0;
  let finished: string[] = [];
  let printed = 0;
  return reports.slice(1).map((report, i) => {
    if (printed >= finished.length) [finished, printed] = [[], 0];
    finished = [...finished, ...all.filter((host) => finishedBefore.get(host) === i + 1)].sort();
    printed++;
    const hosts = finished.length > 0 && finishedBefore.size === all.length ? finished : all;
    // If any of these hosts reused its file, this one may have.
    const host = hosts.reduce((a, b) => (countLayouts(b) < countLayouts(a) ? b : a));
    return {
      hosts,
      text: `${start.replace(SERVER_LINE, '')}\n${messages.get(host)}${report.replace(SERVER_LINE, '')}`,
    };
  });
}
