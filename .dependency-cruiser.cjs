/** Which folder may import which. `npm run lint` checks it, and ARCHITECTURE.md explains it. */
const folders = (part, names) => names.split(' ').map((name) => `src/${part}/${name}`);

const COMMON = folders('common', 'base/ api/ bolt/ platform/ disk-models/ wire/');
const SERVER = folders('server', 'raft/ mvcc/ auth/ config/ disk/ metrics/ peer/ member/ api/ start/');
const BASE = folders('harness/base', 'vendor/ stats/ format/ progress/');
const JUDGING = [...BASE, ...folders('harness', 'workload/[^/]+$ workload/profiles/ results/ rules/')];
const MEASURE = folders('harness/measure', 'host/ cluster/ backup/ probe/ runner/ capacity/ remote/ setup/');
const JOBS = folders('harness/jobs', 'plan/ gate/ operations/ benchmark/ disk/ [^/]+$');
const HARNESS = [
  ...JUDGING,
  'src/harness/report/',
  ...MEASURE,
  'src/harness/store/',
  ...JOBS,
  ...folders('harness', 'index cli/'),
];

const JOB = 'src/harness/jobs/([^/]+)/';
const JOB_INDEX = 'src/harness/jobs/[^/]+/index\\.ts$';
/** In a directory of rules, these files have the messages, and join them to the verdicts. */
const [MESSAGES, RESULT] = ['messages', 'result'].map((part) => `src/harness/.*\\.${part}\\.ts$`);

const anyOf = (paths) => `^(${paths.join('|')})`;
const forbid = (name, from, to) => ({ name, severity: 'error', from: { path: anyOf(from) }, to: { path: anyOf(to) } });
const forbidExcept = (name, from, to, allowed) => ({
  ...forbid(name, from, to),
  to: { path: anyOf(to), pathNot: allowed.map((path) => `^${path}`) },
});
/** A folder imports only from those before it. */
const inOrder = (all) =>
  all.slice(0, -1).map((folder, i) => forbid('imports-a-later-folder', [folder], all.slice(i + 1)));

module.exports = {
  forbidden: [
    ...inOrder(COMMON),
    ...inOrder(SERVER),
    ...inOrder(HARNESS),
    // These also cover a directory that is not listed above.
    ...inOrder(
      folders('harness', 'base/ workload/ results/ rules/ report/ measure/ store/ jobs/[^/]+/ jobs/[^/]+$ index cli/'),
    ),
    // $2 is the job of the importing file.
    forbidExcept('job-bypasses-an-index', [JOB], [JOB], ['src/harness/jobs/$2/', JOB_INDEX]),
    forbidExcept(
      'rule-imports-a-later-step',
      [`${JOB}rules/`],
      ['src/harness/'],
      [...JUDGING, 'src/harness/jobs/$2/rules/'],
    ),
    forbidExcept(
      'report-imports-measuring',
      [`${JOB}report/`],
      ['src/harness/'],
      [...JUDGING, 'src/harness/report/', 'src/harness/jobs/$2/(rules|report)/', JOB_INDEX],
    ),
    {
      ...forbid('verdict-imports-text', [], [MESSAGES, RESULT]),
      from: { path: '^src/harness.*/rules/', pathNot: anyOf([MESSAGES, RESULT]) },
    },
    forbid('messages-import-a-result', [MESSAGES], [RESULT]),
    forbid('common-imports-a-program', ['src/common/'], ['src/server/', 'src/harness/']),
    forbid('harness-imports-server', ['src/harness/'], ['src/server/']),
    forbid('server-imports-harness', ['src/server/'], ['src/harness/']),
    { name: 'circle', severity: 'error', from: {}, to: { circular: true } },
  ],
  options: { includeOnly: '^src/', tsPreCompilationDeps: true },
};
