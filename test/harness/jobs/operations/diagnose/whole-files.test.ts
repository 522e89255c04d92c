/** Files as people bring them, in which etcd is one writer among many. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { SeenLines } from '../../../../../src/harness/jobs/operations/diagnose/log/seen-lines.ts';
import { A, B, casePath, caseText, fromFiles, offline, START_MS, zap } from './support.ts';

const CASES: [name: string, cause: string, text: RegExp][] = [
  [
    'log-restart-loop.log',
    'pause',
    /^cp-1 was stopped 8 times in 44 min\. Downtime was at least 35 min.* ends with a shutdown/,
  ],
  ['log-panic-of-another-pod.log', 'none', /^No problems found in 15 min/],
  ['log-sections-healthy.log', 'none', /^No problems found in 15 min/],
  ['log-tail-of-start.log', 'none', /^No problems found in 15 min/],
  ['log-k0s.log', 'disk', /node-1 .* 3 WAL fsyncs .* \(max 2.9 s\)/],
  ['log-export.csv', 'disk', /3 WAL fsyncs .* \(max 2.9 s\)/],
  ['log-wal-damaged.log', 'corrupt', /^The WAL on m1 is corrupt/],
  ['log-slow-lists.log', 'clients', /large lists of scans.example.org/],
  ['log-renamed-fields.log', 'network', /m-0 failed to reach/],
];

it.each(CASES)('diagnoses the fixture %s with the cause code "%s"', async (name, cause, text) => {
  expect(await offline({ log: casePath(name) })).toMatchObject({ cause, text: expect.stringMatching(text) as unknown });
});

const OTHERS = [
  'I0310 09:00:01.100000    2001 start.go:100] step 0 done',
  'E0310 09:00:01.100000       1 writers.go:122] write /var/log/a: no space left on device',
  'Mar 10 09:00:02 cp-1 dockerd[7]: panic: freepages: failed to get all reachable pages',
  'Mar 10 09:00:02 node-1 containerd[8]: time="2026-03-10T09:00:02Z" level=fatal msg="hash mismatch"',
  'Mar 10 09:00:02 node-1 k0s[911]: time="2026-03-10 09:00:02" level=info msg="panic: nil map" component=kubelet stream=stderr',
  'Mar 10 09:00:03 node-1 kernel: Out of memory: Killed process 12 (java)',
  'Mar 10 09:00:03 node-1 systemd[1]: Stopping etcd-backup.service - Backup of etcd...',
  'Mar 10 09:00:03 node-1 app[9]: {"level":"error","ts":"2026-03-10T09:00:03Z","caller":"main/ap',
  'web-1  | fatal error: all goroutines are asleep',
  '[pod/web-1/web] panic: assignment to entry in nil map',
  '{"level":"fatal","ts":"2026-03-10T09:00:04Z","caller":"controller/run.go:7","msg":"input/output error"}',
  '{"level":"error","ts":"2026-03-10T09:00:04Z","msg":"Reconciler error"}',
  '{"ts":1773133204.1,"caller":"app/server.go:1","msg":"no level","v":0}',
  '{"level":"warn","ts":"2026-03-10T09:00:04Z","logger":"etcd-client","msg":"retrying of unary invoker failed","error":"context canceled"}',
  '2026-03-10 09:00:05.000000 C | op-mon: failed to start',
  'time="2026-03-10T09:00:05Z" level=error msg="failed to pull image"',
  'cp: error writing /tmp/a: no space left on device',
  '| start | minikube | v1.34.0 |',
  'Name:               cp-1',
];

it('gives the same diagnosis with log lines of other programs interleaved', () => {
  const older = ['capnslog', 'docker-json', 'journal-text', 'k3s-no-space', 'vm-pause'].map((one) => `log-${one}.log`);
  const name = fc.constantFrom(...CASES.map(([one]) => one), ...older);
  const others = fc.array(fc.tuple(fc.nat(), fc.constantFrom(...OTHERS)), { minLength: 1, maxLength: 30, size: 'max' });
  const answerTo = async (lines: string[]): Promise<unknown> => {
    const { cause, text, evidence } = await fromFiles('log', lines.join('\n'));
    return { cause, text, evidence };
  };
  const answers = new Map<string, unknown>();
  const property = fc.property(name, others, async (file, added) => {
    const lines = caseText(file).split('\n');
    const mixed = [...lines];
    for (const [at, line] of added) mixed.splice(at % mixed.length, 0, line);
    if (!answers.has(file)) answers.set(file, await answerTo(lines));
    expect(await answerTo(mixed)).toEqual(answers.get(file));
  });
  return fc.assert(property, { numRuns: 60 });
});

it('does not count the time until a journal line of an unknown year as downtime', async () => {
  const log = caseText('log-restart-loop.log').replaceAll('2026-', '2020-');
  expect((await fromFiles('log', `${log}${OTHERS[2]}\n`)).evidence).toEqual((await fromFiles('log', log)).evidence);
});

function folderOf(files: Readonly<Record<string, string | Uint8Array>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-bundle-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

const sync = (atS: number, took = '2.5s'): string => zap(atS, 'slow fdatasync', { level: 'warn', took });
const SYNCS = sync(0) + sync(9, '1.5s');

describe('a log directory', () => {
  it('names the files that were used', async () => {
    const { cause, sources, members, log } = await offline({ log: casePath('bundle') });
    expect({ cause, sources, members }).toMatchObject({
      cause: 'none',
      sources: [
        '14 lines in cp-1/containers/etcd-cp-1_kube-system_etcd-0a1b.log (skipped: 14 duplicate lines, 2 non-etcd files)',
      ],
      members: [{ name: 'cp-1' }],
    });
    expect(log?.used).toMatchObject([{ lines: 14 }, { lines: 0, repeated: 14 }]);
  });

  it('attributes a kube-apiserver error to the member on the same node, using the year of the etcd log', async () => {
    const log = folderOf({
      'cp-1/apiserver.log': 'E0310 09:05:00.000000 1 status.go:71] etcdserver: mvcc: database space exceeded\n',
      'README.md': 'If you see "etcdserver: corrupt cluster" or "slow fdatasync", call us.\n',
    });
    cpSync(casePath('bundle'), log, { recursive: true });
    expect(await offline({ log })).toMatchObject({
      text: expect.stringContaining('was full at 2026-03-10 09:05:00 UTC') as unknown,
      causes: [{ cause: 'quota', member: 'cp-1' }],
      members: { length: 1 },
    });
  });

  it('is rejected without an etcd log, and inconclusive if a log cannot be decompressed', async () => {
    await expect(offline({ log: folderOf({ 'a.txt': 'a' }) })).rejects.toThrow('has no etcd log in its 1 file');
    const log = folderOf({ 'etcd.log': zap(0, 'ready'), 'etcd.log.1.zst': Buffer.from([0x28, 0xb5, 0x2f, 0xfd]) });
    expect((await offline({ log })).cause).toBe('unknown');
  });
});

describe('duplicate log lines', () => {
  it.each<[string, (string | Uint8Array)[]]>([
    ['pasted twice', [SYNCS + SYNCS]],
    ['repeated in a gzipped copy', [SYNCS, gzipSync(SYNCS)]],
    ['repeated in an excerpt of the log', [sync(0), SYNCS]],
    ['in the journal and in a file', [SYNCS, SYNCS.replace(/^\{/gm, 'Mar  4 11:00:00 node-1 etcd[7]: {')]],
  ])('are counted once when %s', async (_, files) => {
    expect(await fromFiles('log', ...files)).toMatchObject({
      log: { slowSyncs: { count: 2 } },
      members: { length: 1 },
    });
  });

  it('are counted separately for different members', async () => {
    const files = [A, B].map((id) => zap(0, 'ready', { 'local-member-id': id }) + SYNCS);
    expect((await fromFiles('log', ...files)).log?.slowSyncs.count).toBe(4);
  });

  it('are detected even if the copy is longer than the deduplication table', () => {
    const seen = new SeenLines(4);
    const isNew = (atMs: number): boolean =>
      seen.findFirstWriter({ message: 'a', fields: {} }, { atMs, kind: 'slow-sync', writer: 0 }, () => true) ===
      undefined;
    const times = [1, 2, 3, 4, 5, 6, 7];
    expect([...times, ...times, 8].filter(isNew)).toEqual([...times, 8]);
  });
});

const TIME = new Date(START_MS).toISOString();
const LINE = sync(0).trim();
const FIELDS = { caller: 'wal/wal.go:805', took: '2.5s' };
const quoted = `"${LINE.replaceAll('"', '""')}"`;

it.each([
  ['CSV with semicolons below a title', `Export\n\nhost;message;pid\nnode-1;${quoted};7`],
  ['CSV without a header', `${TIME},${quoted},7`],
  ['CSV with a cell that ends in the next line', `log,stream\n${quoted.slice(0, -1)}\n",stderr`],
  [
    'CSV with a column for each field',
    `@timestamp,level,message,took\n"Mar 4, 2025 @ 10:00:00.000",warn,slow fdatasync,2.5s`,
  ],
  ['logfmt', `ts=${TIME} level=warn caller=wal/wal.go:805 msg="slow fdatasync" took=2.5s`],
  [
    'JSON with renamed fields',
    JSON.stringify({ ...FIELDS, '@timestamp': START_MS, 'log.level': 'WARN', message: 'slow fdatasync' }),
  ],
  [
    'indented JSON with nested fields',
    JSON.stringify(
      [{ timestamp: TIME, severity: 'ERROR', jsonPayload: { ...FIELDS, msg: 'slow fdatasync' } }],
      null,
      2,
    ),
  ],
  ['a string in a JSON array', JSON.stringify(['1', LINE])],
  ['kubectl logs --prefix --timestamps', `[pod/etcd-0/etcd] ${TIME} ${LINE}`],
  ['the output of an old minikube', `* ==> etcd [0a1b] <==\n* ${LINE}`],
  ['kubectl cluster-info dump', `==== START logs for container etcd of pod kube-system/etcd-0 ====\n${LINE}`],
])('finds a slow fsync in a log exported as %s', async (_, content) => {
  const { log, evidence } = await fromFiles('log', content);
  expect(log).toMatchObject({ from: TIME, slowSyncs: { count: 1, longestMs: 2_500 } });
  expect(evidence.join()).not.toContain('Incomplete data');
});

it.each([LINE.slice(0, -4), LINE.replace('2.5s"}', '120m')])(
  'does not report an fsync duration from the truncated log line %s',
  async (line) => {
    expect((await fromFiles('log', line)).text).toMatch(/1 WAL fsync on m1 took over 1 s\.$/);
  },
);

const JOURNAL = [
  'etcdserver: published {Name:m1 ClientURLs:[http://10.0.0.1:2379]} to cluster cdf818194e3a8c32',
  'ready to serve client requests',
  'store.index: compact 100',
  'finished scheduled compaction at 100 (took 1.2ms)',
]
  .map((text, i) => `2026-03-04T10:0${i}:00+0000 node-1 etcd[7]: ${text}`)
  .join('\n');

it('reads a journal without a final newline like one with it', async () => {
  const [unended, ended] = [await fromFiles('log', JOURNAL), await fromFiles('log', `${JOURNAL}\n`)];
  expect([unended.log.lines, ended.log.lines]).toEqual([4, 4]);
  expect([unended.cause, ended.cause]).toEqual(['none', 'none']);
  expect(JSON.stringify(unended)).not.toContain('truncated');
});

it.each([
  ['1m30s, expected less than 1s', 90_000],
  ['1m', undefined],
])('takes the duration of a journal’s last line only if it is whole: %s', async (end, ms) => {
  const { log } = await fromFiles(
    'log',
    `${JOURNAL}\n2026-03-04T10:05:00+0000 node-1 etcd[7]: sync duration of ${end}`,
  );
  expect(log.slowSyncs.count).toBe(1);
  if (ms === undefined) expect(log.slowSyncs.longestMs ?? 0).toBeLessThan(60_000);
  else expect(log.slowSyncs.longestMs).toBe(ms);
});

it('accepts a log that starts in the middle of a line', async () => {
  expect((await fromFiles('log', caseText('log-tail-of-start.log').slice(30))).cause).toBe('none');
});

it.each(['etcd-1  | ', 'Mar  4 10:00:09 node-1 k3s[7]: ', `${TIME} `])(
  'detects an etcd panic after the line prefix "%s"',
  async (prefix) => {
    const { text } = await fromFiles('log', `${prefix}${zap(0, 'ready')}${prefix}panic: nil map\n`);
    expect(text).toContain('exited with a fatal error');
  },
);

it('is inconclusive if an etcd container logged only unrecognized lines', async () => {
  const log = `${caseText('log-sections-healthy.log')}==> etcd [9f] <==\nexec /usr/bin/etcd: exec format error\n`;
  expect((await fromFiles('log', log)).text).toMatch(/^Inconclusive: etcd \[9f\] .* exec format error/);
});

it.each([
  ['/registry/pods/web/shop-0', '/registry/pods/web/shop-0'],
  ['/registry/pods0', '/registry/pods0'],
  ['/openshift.io/oauth/accesstokens/hunter2', '/openshift.io/oauth/accesstokens/…'],
  ['/registry/secrets/web/hunter2', '/registry/secrets/…'],
  ['/sessions/hunter2/user', '/sessions/…'],
  ['hunter2', '…'],
])('redacts only potentially sensitive etcd keys in slow requests: shows %s as %s', async (key, shown) => {
  const slow = zap(1, 'apply request took too long', { level: 'warn', took: '2s', request: `key:"${key}" limit:1` });
  const diagnosis = await fromFiles('log', slow);
  expect(diagnosis.log!.slowRequests.longest).toBe(`key:"${shown}" limit:1`);
  expect(JSON.stringify(diagnosis)).not.toContain('hunter2');
});
