/** The assess report on paper and on a phone. */
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { flat, paragraph, table } from '../../../../src/harness/report/blocks.ts';
import { toPage } from '../../../../src/harness/report/formats/page.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { upgradeResult } from '../../../../src/harness/store/upgrade.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { sustained } from '../../../support/probes.ts';
import { buildProbe, buildRun } from '../../../support/run-builder.ts';
import { columnEdges, contentWidth } from './in-page.ts';

const WORKLOADS = ['kubectl-apply-storm', 'event-flood', 'ci-200-jobs'];
const PHONE = { width: 390, height: 800 };
const MARGIN = { top: '1cm', right: '1cm', bottom: '1cm', left: '1cm' };

describeWithPeers(['chromium'], 'the assess report', () => {
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: peerPath('chromium'), args: ['--no-sandbox', '--disable-gpu'] });
    page = await browser.newPage({ viewport: PHONE });
  });

  afterAll(() => browser.close());

  it('keeps flags and bounds on one line on a phone, and wraps a flag that is wider than the screen', async () => {
    const [flag, bound] = ['--auto-compaction-retention=10m', { mark: 'pass', text: '< 16 ms' } as const];
    const blocks = flat([
      paragraph(`To limit the history, set ${flag} and --data-dir=/${'x'.repeat(100)}.`),
      table({ columns: ['Disk', 'Probe', ...WORKLOADS], rows: [['gp3', bound, bound, bound, bound]], isGrid: true }),
    ]);
    await page.setContent(await toPage(blocks));
    for (const text of [flag, bound.text])
      expect((await page.getByText(text, { exact: true }).first().boundingBox())!.height, text).toBeLessThan(25);
    expect(await page.evaluate(contentWidth)).toBe(PHONE.width);
  });

  describe.each([
    ['pass', 1],
    ['fail', 40],
  ] as const)('with the verdict %s', (verdict, fsyncMedianMs) => {
    beforeAll(async () => {
      const disk = buildProbe({ medianMs: fsyncMedianMs, changes: { series: sustained.series!, verdict } });
      const runs = WORKLOADS.map((name) =>
        upgradeResult(buildRun({ durationS: 2, name, fsyncMedianMs, changes: { disk, verdict } })),
      );
      await page.setContent(
        await render(upgradeResult({ schemaVersion: 1, kind: 'assessment', verdict, runs } as never), 'html'),
      );
    });

    it('has each chart once, including those in collapsed sections', async () => {
      // A chart's description has its values, so it also reveals a copy under another title.
      for (const selector of ['figure h4', 'figure .narrow desc']) {
        const texts = await page.locator(selector).allTextContents();
        expect(texts.length).toBeGreaterThan(1);
        expect(texts).toEqual([...new Set(texts)]);
      }
    });

    it('shows the errors, WAL fsync p99 and all percentiles of each workload on a phone', async () => {
      await page.emulateMedia({ media: 'screen' });
      const toggle = page.getByText('Bundled server details');
      await toggle.click();
      for (const columns of [
        ['WAL fsync p99', 'Errors'],
        ['p50', 'p95', 'p99', 'Max'],
      ]) {
        const edges = await page.evaluate(columnEdges, columns);
        expect(edges).toHaveLength(columns.length);
        expect(Math.max(...edges)).toBeLessThanOrEqual(PHONE.width);
      }
      await toggle.click();
    });

    it.each(['A4', 'Letter'])(
      'prints the verdict, settings, workloads and charts on at most four %s pages',
      async (format) => {
        await page.emulateMedia({ media: 'print' });
        for (const selector of [
          'h1',
          '.checks',
          'header .settings table',
          '#workloads table',
          '#disk-series .plot:visible',
          '#disk-fsync .plot:visible',
        ])
          expect(await page.locator(selector).first().isVisible(), selector).toBe(true);
        const pdf = (await page.pdf({ format, margin: MARGIN })).toString('latin1');
        expect(pdf.match(/\/Type \/Page\b/g)?.length).toBeLessThanOrEqual(4);
      },
    );
  });
});
