// Brings the results of a run into a form that can be compared between targets.

/** Shortens jobs to half a second and removes the warm-up: which requests fall into it depends on the speed of the server. */
export function shortened(profile) {
  const sources = profile.sources.map((source) =>
    source.model === 'pod' ? { ...source, bindAfter: 50, statusEvery: 50, runFor: 300 } : source,
  );
  return { ...profile, sources, warmup: 0 };
}

/** Requests of each class, without those that were repeated because of a conflict. */
export function appliedRequests({ operations }) {
  return Object.fromEntries(
    Object.entries(operations).map(([name, { completed, conflicts }]) => {
      const resource = name.replace(/^get /, '');
      const askedAgain = name === resource ? 0 : (operations[`create ${resource}`]?.conflicts ?? 0);
      return [name, completed - conflicts - askedAgain];
    }),
  );
}

/** Maps every key under a prefix to its version. */
export async function keysUnder(control, prefix) {
  const rangeEnd = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  const { kvs } = await control.range({ key: prefix, rangeEnd, keysOnly: true });
  return Object.fromEntries(kvs.map(({ key, version }) => [key, version]));
}

/** Number of violations that the audit found. A run without an audit counts as one. */
export function violationsIn(audit) {
  if (audit === undefined) return 1;
  const { lostWrites, doubledWrites, revisionRegressions, watchGaps, watchDisorders } = audit;
  return lostWrites + doubledWrites + revisionRegressions + watchGaps + watchDisorders;
}
