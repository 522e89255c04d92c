import { describe, expect, it } from 'vitest';
import { recipeView } from '../../../../../src/harness/report/parts/probe-recipes.ts';
import { latencyFromDurations } from '../../../../../src/harness/results/histogram.ts';
import { emptyLatency, type Probe } from '../../../../../src/harness/results/run/index.ts';
import { render } from '../../../../../src/harness/jobs/reports.ts';
import { pageOf, probesOf } from '../../../../support/reports.ts';
import { downsampleSeconds, probeLatencyChart } from '../../../../../src/harness/report/charts/probe-over-time.ts';
import { fsyncChart } from '../../../../../src/harness/report/charts/distribution.ts';
import { splitWords } from '../../../../../src/harness/report/formats/characters.ts';
import { rankProbes } from '../../../../../src/harness/jobs/disk/report/probes.ts';
import { probeVerdictLine } from '../../../../../src/harness/jobs/disk/report/probe-line.ts';
import { probeReasons } from '../../../../../src/harness/report/parts/probe-answer.ts';
import { probeSentence } from '../../../../../src/harness/jobs/disk/report/probe-summary.ts';
import { upgradeResult } from '../../../../../src/harness/store/upgrade.ts';
import { ladder, second, sustained, together, wal } from '../../../../support/probes.ts';
import { buildProbe, buildRun } from '../../../../support/run-builder.ts';
import { judged } from '../../../rules/disk/observations.ts';
import { timed } from '../../../rules/loaded.ts';

function probe(path: string, ms: number, changes: Partial<Probe> = {}): Probe {
  return upgradeResult<Probe>({
    schemaVersion: 1,
    kind: 'probe',
    path,
    startedAt: '2026-01-01T00:00:00.000Z',
    verdict: 'pass',
    band: 'healthy',
    walFsyncMs: latencyFromDurations(new Array<number>(1000).fill(ms)),
    p99IntervalMs: [ms, ms],
    confidence: 0.95,
    budgetMs: 10,
    volume: { device: 'sda', model: null, filesystem: 'ext4', mountOptions: null, rotational: false, class: 'ssd' },
    warnings: [],
    ...changes,
  });
}

const figureIds = (page: string): string[] =>
  [...page.matchAll(/<figure class="chart" id="([^"]+)"/g)].map((m) => m[1]!);

describe('the HTML report of a disk probe', () => {
  it.each([
    ['wal', wal, ['fsync', 'series', 'disk-percentiles'], ['WAL segment switch', 'The wal recipe appends records']],
    [
      'ladder',
      ladder,
      ['ladder', 'fsync'],
      ['100/s is the highest rate', 'The disk sustains at least 100 fsyncs/s within the 10 ms limit'],
    ],
    ['together', together, ['neighbours', 'fsync'], ['with image-pull', 'over the limit']],
    [
      'sustained',
      sustained,
      ['fsync', 'series', 'rate'],
      ['burst credits ran out', 'Burst credits ran out after 3 min'],
    ],
  ] as const)('has the charts specific to --recipe %s', async (_, probe, ids, texts) => {
    const page = await pageOf(probe);
    for (const id of ids) expect(figureIds(page)).toContain(id);
    for (const text of texts) expect(page).toContain(text);
    expect(page).not.toContain('<script');
    expect(page.match(/<svg/g)?.length).toBeGreaterThanOrEqual(2 * ids.length);
    // Every chart has a table.
    expect(page.match(/<summary>Data table: /g)).toHaveLength(figureIds(page).length);
  });

  it('shows latency by fsync rate as a table without a chart if only one rate was tested', async () => {
    const page = await pageOf(probesOf([{ ...ladder, ladder: ladder.ladder!.slice(0, 1) }]));
    expect(figureIds(page)).not.toContain('ladder');
    expect(page).toContain('<h4>Write latency by fsync rate</h4>');
    expect(page).toContain('Target rate');
  });

  it('renders deterministically', async () => {
    expect(await pageOf(ladder)).toBe(await pageOf(ladder));
  });

  it('ranks several disks and links to each', async () => {
    const bad = buildProbe({ medianMs: 30, changes: { path: '/mnt/bad', verdict: 'fail', band: 'degraded' } });
    const page = await pageOf(probesOf([bad, wal]));
    expect(page).toContain('1 of 2 disks passed');
    expect(page).toMatch(/href="#p2-top"[^]{0,100}\/mnt\/bad/);
    expect(page).toContain('id="p2-top"');
    const ids = figureIds(page);
    expect(new Set(ids).size).toBe(ids.length);
  });

  it('draws the limit in the chart of several disks, unless their limits differ', async () => {
    const legendWith = async (changes: object) => {
      const page = await pageOf(probesOf([wal, { ...wal, path: '/mnt/other', ...changes }]));
      return /id="compare-volumes".*?<ul class="legend">(.*?)<\/ul>/s.exec(page)![1];
    };
    expect(await legendWith({})).toContain('10 ms limit');
    expect(await legendWith({ budgetMs: 20 })).not.toContain('limit');
  });

  it('shows the newest probe of a disk in full and the others as history', async () => {
    const day = (i: number) =>
      buildProbe({ medianMs: i < 5 ? 1 : 5, changes: { startedAt: `2026-03-${10 + i}T00:00:00.000Z` } });
    const page = await pageOf(probesOf([3, 1, 0, 2, 9, 4, 5, 6, 7, 8].map(day)));
    expect(page.match(/<h1/g)).toHaveLength(1);
    expect(page).toContain('19 March 2026');
    expect(figureIds(page)).toContain('history');
    expect(page).toContain('p99 from');
  });

  it('escapes the path', async () => {
    const hostile = buildProbe({ changes: { path: '/<script>alert(1)</script>' } });
    expect(await pageOf(probesOf([hostile, wal]))).not.toContain('<script');
  });

  it('rejects an empty list of probes', async () => {
    await expect(pageOf(probesOf([]))).rejects.toThrow('at least one probe');
  });
});

describe('the text report of a disk probe', () => {
  const text = (probe: Probe) => render(probe, 'text');

  it('shows the I/O pattern, the latencies and the warnings', async () => {
    const shown = await text({ ...wal, warnings: [{ code: 'swap', text: 'Swap is on.' }] });
    expect(shown).toContain('The wal recipe appends records');
    expect(shown).toMatch(/WAL fsync +[\d,]+/);
    expect(shown).toContain('! Swap is on.');
  });

  it('shows the results of the stepped-rate, competing-I/O and burst credit tests', async () => {
    expect(await text(ladder)).toMatch(/400\/s +400\/s .* no\n/);
    expect((await text(ladder)).split('\n')[0]).toContain('write latency (at 100/s)');
    expect(await text(together)).toMatch(/with image-pull .* fail\n/);
    expect(await text(sustained)).toContain('At 300/s, full burst credits would last 12 min.');
  });

  it('strips escape sequences from the path', async () => {
    expect(await text(buildProbe({ changes: { path: '/a\u001b[2J' } }))).not.toContain('\u001b');
  });
});

describe('the headline of a probe', () => {
  it.each([
    [60, '/a meets etcd’s disk requirements'],
    [5, '/a meets etcd’s disk requirements (provisional: probed for only 5 s)'],
  ])('after probing for %i s reads "%s"', (durationS, headline) => {
    expect(probeSentence(probe('/a', 1, { durationS }))).toBe(headline);
  });

  it('names a custom limit in place of etcd’s requirements', () => {
    const budget = { name: 'custom', p99Ms: 50, source: 'test' };
    expect(probeSentence(probe('/a', 30, { budget, budgetMs: 50 }))).toBe('/a meets the custom 50 ms limit');
  });
});

describe('the findings of a sustained-load disk probe', () => {
  const textsOf = (found: Probe['sustained']): string[] =>
    probeReasons({ ...sustained, durationS: 60, sustained: found }).map(({ text }) => text);

  it('say if burst credits did not run out, or never would', () => {
    expect(textsOf({ changes: [], burst: null, exhaustion: null })).toContain(
      'Burst credits did not run out within 60 s.',
    );
    const slow = { ...sustained.sustained!, exhaustion: { ratePerS: 100, afterS: null } };
    expect(textsOf(slow).join()).toContain('would never run out');
  });
});

describe('the conclusion of a probe with competing I/O', () => {
  const answer = (...verdicts: Probe['verdict'][]): string | undefined => {
    const phases = together.phases!.map((phase, i) => ({ ...phase, verdict: verdicts[i]! }));
    return recipeView({ ...together, verdict: 'inconclusive', phases }).reasons?.[0]?.text;
  };

  it('names the competing load during which fsyncs may be too slow', () => {
    expect(answer('pass', 'pass', 'pass')).toBe('WAL fsync p99 stayed within the limit in every phase.');
    expect(answer('pass', 'pass', 'inconclusive')).toMatch(/with competing I\/O from: image-pull\.$/);
  });

  it('does not blame competing I/O if fsyncs are slow even without it', () => {
    expect(answer('fail', 'fail', 'inconclusive')).toMatch(
      /^WAL fsync p99 may exceed the limit even without competing I\/O/,
    );
  });
});

describe('downsampleSeconds', () => {
  it('preserves the sample count, the number of WAL segment switches and the worst p99', () => {
    const seconds = Array.from({ length: 1000 }, (_, t) => ({ ...second(t, 1 + (t % 7)), switches: 1 }));
    const stretches = downsampleSeconds(seconds, 30);
    expect(stretches.length).toBeLessThanOrEqual(30);
    expect(stretches.reduce((sum, one) => sum + one.countPerS * one.spanS, 0)).toBeCloseTo(100_000);
    expect(stretches.reduce((sum, one) => sum + (one.switches ?? 0), 0)).toBe(1000);
    expect(Math.max(...stretches.map((one) => one.p99))).toBe(14);
  });
});

describe('probeVerdictLine', () => {
  it('suggests a next step for an inconclusive probe from an earlier release', () => {
    const inconclusive = { verdict: 'inconclusive', p99IntervalMs: null } as const;
    expect(probeVerdictLine(probe('/a', 9, { ...inconclusive, secondsToDecide: 90 }))).toMatch(
      /^INCONCLUSIVE .*too few samples for an upper bound.*For a conclusive result, run etcdmark probe with --duration 5m\.$/,
    );
    expect(probeVerdictLine(probe('/a', 9, { ...inconclusive, secondsToDecide: null }))).toContain(
      'The disk has no spare capacity',
    );
  });

  it('reports commit latency for a backend probe', () => {
    const backend = probe('/a', 1, {
      walFsyncMs: emptyLatency(),
      backendCommitMs: latencyFromDurations([4]),
      recipe: 'backend',
    });
    expect(probeVerdictLine(backend)).toContain('backend commit p99 4 ms');
  });
});

describe('the ranking of several disks', () => {
  const probes = [
    probe('/slow', 30, { verdict: 'fail' }),
    probe('/good', 2),
    probe('/best', 1),
    probe('/?', 3, { verdict: 'inconclusive' }),
  ];

  it('keeps the disks of two hosts apart, even if their paths and devices are the same', async () => {
    const { environment } = buildRun({ durationS: 1 });
    const slow = probe('/etcd', 30, { verdict: 'fail', environment: { ...environment, hostName: 'a' } });
    const fast = probe('/etcd', 1, { environment: { ...environment, hostName: 'b' } });
    const text = await render(probesOf([slow, fast]), 'text');
    expect(text.split('\n')[0]).toBe('1 of 2 disks passed. Recommended: /etcd (b, sda)');
    expect(text).toMatch(/✗ \/etcd \(a, sda\) +WAL fsync p99/);
  });

  it('is by verdict, then by p99', () => {
    expect(rankProbes(probes).map((one) => one.path)).toEqual(['/best', '/good', '/?', '/slow']);
  });

  it('is an aligned table on a terminal, with one row each', async () => {
    const text = await render(probesOf(probes), 'text', { width: 110 });
    expect(text).toMatch(/^2 of 4 disks passed\. Recommended: \/best \(lowest p99 latency\)\n/);
    const lines = text.slice(text.indexOf('  Path ')).split('\n');
    const end = lines[0]!.indexOf('fsync p99') + 'fsync p99'.length;
    const rows = lines.slice(1, 5).map((line) => /^ +(\S \S+) +[\d.]+ ms$/.exec(line.slice(0, end))?.[1]);
    expect(rows).toEqual(['✓ /best', '✓ /good', '? /?', '✗ /slow']);
  });
});

it.each([
  [5, true],
  [400, false],
])(
  'explains chart spikes over the limit only if the overall p99 meets it (%i of 5,000 fsyncs slow: %s)',
  (slow, isExplained) => {
    const series = [0, 1].map((t) => ({ t, count: 2500, p50: 1, p99: 12, max: 12 }));
    const { caption } = probeLatencyChart({ ...judged({ walFsyncMs: timed(5000, slow, 12) }), series }, 10)!;
    expect(caption.includes('Individual seconds may exceed it')).toBe(isExplained);
  },
);

it('draws a slow fsync that the low weight of its compaction rounds away', () => {
  const chart = fsyncChart(latencyFromDurations([1, 1]), 10, { whileCompacting: latencyFromDurations([1, 45]) });
  expect(chart.table.rows.map(([, count]) => count)).toEqual(['2', '1']);
  expect(chart.description).toContain('max 45 ms');
});

it('breaks no line within a bound', () => {
  expect(splitWords('p99 < 4 ms for 3 members > file')).toEqual(['p99', '< 4 ms', 'for', '3', 'members', '>', 'file']);
});

it('ends a command before the next sentence of the --quiet line', () => {
  const warnings = ['Run: etcdmark probe --recipe sustained', 'tmpfs is small.'].map((text) => ({
    code: 'stall',
    text,
  }));
  expect(probeVerdictLine(probe('/a', 1, { warnings }))).toContain('--recipe sustained. tmpfs is small. ');
});
