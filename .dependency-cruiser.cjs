/** Which folder may import which. `npm run lint` checks it, and ARCHITECTURE.md explains it. */
const folders = (part, names) => names.split(' ').map((name) => `src/${part}/${name}`);

const COMMON = folders('common', 'base/ api/ bolt/ platform/ disk-models/ wire/');
const SERVER = folders('server', 'raft/ mvcc/ auth/ config/ disk/ metrics/ peer/ member/ api/ start/');
const CORE = folders('harness', 'vendor/ stats/ format/ progress/ workload/ profiles/ results/ judge/');
const MEASURING = folders(
  'harness',
  'host/ cluster/ backup/ probe/ runner/ capacity/ learn/ fleet/ gate/ diagnose/ runbook/',
);
const PRESENTING = folders('harness', 'wording/ assemble/ report/');
const COMMANDS = folders('harness', 'store/ tasks/ index cli/');

const anyOf = (paths) => `^(${paths.join('|')})`;
const forbid = (name, from, to) => ({ name, severity: 'error', from: { path: anyOf(from) }, to: { path: anyOf(to) } });
/** A folder imports only from those before it. */
const inOrder = (all) =>
  all.slice(0, -1).map((folder, i) => forbid('imports-a-later-folder', [folder], all.slice(i + 1)));

module.exports = {
  forbidden: [
    ...inOrder(COMMON),
    ...inOrder(SERVER),
    ...inOrder([...CORE, ...MEASURING, ...PRESENTING, ...COMMANDS]),
    forbid('presenting-imports-measuring', PRESENTING, MEASURING),
    forbid('common-imports-a-program', ['src/common/'], ['src/server/', 'src/harness/']),
    forbid('harness-imports-server', ['src/harness/'], ['src/server/']),
    forbid('server-imports-harness', ['src/server/'], ['src/harness/']),
    { name: 'circle', severity: 'error', from: {}, to: { circular: true } },
  ],
  options: { includeOnly: '^src/', tsPreCompilationDeps: true },
};
