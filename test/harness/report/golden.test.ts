import { execFileSync } from 'node:child_process';
import { HistogramLogReader } from 'hdr-histogram-js';
import { describe, expect, it } from 'vitest';
import { render } from '../../../src/harness/jobs/reports.ts';
import { renderIntervalLog } from '../../../src/harness/report/interval-log.ts';
import { renderJUnit } from '../../../src/harness/jobs/junit.ts';
import { renderPrometheusText } from '../../../src/harness/jobs/prometheus-text.ts';
import { upgradeResult } from '../../../src/harness/store/upgrade.ts';
import { runsOf } from '../../support/reports.ts';
import { expectGolden } from '../../support/golden.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';
import { buildRun } from '../../support/run-builder.ts';

const healthy = upgradeResult(buildRun({ durationS: 12 }));
const slow = upgradeResult(
  buildRun({
    durationS: 12,
    seed: 7,
    kind: 'etcd',
    name: 'ci-200-jobs',
    fsyncMedianMs: 30,
    fsyncSigma: 0.6,
    events: [
      { t: 4, kind: 'leader-change', member: 'm2', text: 'm2 leads in term 4' },
      { t: 9, kind: 'slow-fsync', member: 'm1', durationMs: 1400, text: 'fdatasync took 1.4 s' },
    ],
    changes: { verdict: 'fail' },
  }),
);

/** A change of the style sheet or the script must not change the golden files. */
function withoutStyle(page: string): string {
  return page.replaceAll(/<(style|script)\b[^]*?<\/\1>/g, '<$1></$1>').replaceAll(/'sha256-[^']*'/g, "'sha256'");
}

const STORED = { resultPath: 'runs/slow' };

describe('benchmark reports', () => {
  it.each([
    ['healthy', healthy],
    ['slow', slow],
  ])('match the golden files for a %s run', async (name, run) => {
    expectGolden(`report/${name}.html`, withoutStyle(await render(run, 'html', STORED)));
    expectGolden(`report/${name}.md`, await render(run, 'markdown', STORED));
    expectGolden(`report/${name}.xml`, renderJUnit(run));
    expectGolden(`report/${name}.prom`, renderPrometheusText(run));
    expectGolden(`report/${name}.txt`, await render(run, 'text', { ...STORED, color: false, width: 100 }));
    // Compressed histograms differ between versions of zlib.
    expectGolden(`report/${name}.hlog`, renderIntervalLog(run).replaceAll(/,HISTFAA\S+$/gm, ',HISTOGRAM'));
  });

  it('match the golden files for the assess command', async () => {
    const runs = [healthy, slow];
    const assessment = upgradeResult({ schemaVersion: 1, kind: 'assessment', verdict: 'fail', runs } as never);
    expectGolden('report/assessment.md', await render(assessment, 'markdown', STORED));
    expectGolden('report/assessment.xml', renderJUnit(assessment));
    expectGolden('report/assessment.txt', await render(assessment, 'text', STORED));
  });

  it('match the golden file for a comparison of two runs', async () => {
    const page = await render(runsOf([healthy, slow]), 'html');
    expectGolden('report/comparison.html', page.slice(page.indexOf('<body'), page.indexOf('<details class="more"')));
  });

  it('are byte-identical when rendered again, even after another report', async () => {
    const first = await render(slow, 'html');
    await render(healthy, 'html');
    expect(await render(slow, 'html')).toBe(first);
  });
});

describe('the HdrHistogram interval log', () => {
  it('can be read by hdr-histogram-js, with one interval per second', () => {
    const reader = new HistogramLogReader(renderIntervalLog(healthy));
    let intervals = 0;
    let samples = 0;
    const tags = new Set<string>();
    for (let next = reader.nextIntervalHistogram(); next; next = reader.nextIntervalHistogram()) {
      if (next.tag === 'NO TAG') {
        intervals++;
        samples += next.totalCount;
      } else tags.add(next.tag);
    }
    expect(intervals).toBe(12);
    expect(samples).toBe(healthy.total.completed);
    expect([...tags].sort()).toEqual(['create', 'get', 'list', 'update', 'walFsync']);
  });
});

it('labels the result series in metrics.prom, so that different disks and workloads share none', () => {
  const seriesOf = (diskModel, name) => {
    const text = renderPrometheusText({ ...healthy, target: { ...healthy.target, diskModel }, profile: { name } });
    return text.match(/^etcdmark_result_\S+/gm);
  };
  const all = [seriesOf('gp3', 'a'), seriesOf('gp3', 'b'), seriesOf('io2', 'a')].flat();
  expect(all).toContain('etcdmark_result_wal_fsync_seconds{disk="io2",workload="a",source="members",quantile="0.99"}');
  expect(new Set(all).size).toBe(all.length);
});

describeWithPeers(['promtool'], 'metrics.prom', () => {
  it.each([
    ['a healthy run', healthy],
    ['a slow run', slow],
    ['a run with hostile names', { ...healthy, profile: { name: 'a"b\\c\n# TYPE d gauge' } }],
  ])('of %s passes promtool check metrics', (_, run) => {
    const options = { input: renderPrometheusText(run), encoding: 'utf8', stdio: 'pipe' } as const;
    expect(execFileSync(peerPath('promtool'), ['check', 'metrics'], options)).toBe('');
  });
});
