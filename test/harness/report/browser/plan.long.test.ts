/** The layout of a plan's report on a laptop and on a phone. */
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { planned } from '../../jobs/plan/planned.ts';
import { contentWidth, cutOffElements, labelFaults, squeezedTexts, tableWidths, unfold } from './in-page.ts';

const LAPTOP = { width: 1280, height: 900 };
const PHONE = { width: 390, height: 844 };

/** Two or three short words. */
const MIN_LINE_CHARS = 12;

const PLANS = [
  '--nodes 150 --jobs 60 --what-if jobs=200 --instance m5.xlarge --disk gp3 --quota 2GiB',
  '--nodes 500 --provider aws',
  '--nodes 800 --jobs 400 --instance m5.large --disk gp2 --quota 2GiB',
  '--nodes 300 --jobs 500 --provider eks --growth 60%/year',
  '--nodes 200 --cpus 8 --memory 32GiB --provider metal --disk nvme --distribution kubeadm',
  '--nodes 100 --database-size 1GiB --quota 2GiB',
  '--nodes 50 --disk hdd --peer-rtt-ms 80 --growth 0%',
];

const LONG_HEADLINE =
  '1,500 nodes with 2,000 Tekton jobs are short of quota, IOPS, throughput and memory today, and exceed Kubernetes’ limit of 150,000 pods from Nov 2028.';

const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

describeWithPeers(['chromium'], 'the report of a plan in a browser', () => {
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: peerPath('chromium'), args: FLAGS });
    page = await browser.newPage({ javaScriptEnabled: false });
  });

  afterAll(() => browser.close());

  describe.each(PLANS)('plan %s', (flags) => {
    let report: string;

    beforeAll(async () => {
      report = await render(await planned(...flags.split(' ')), 'html');
    });

    it.each([LAPTOP, PHONE])('cuts off and squeezes nothing at $width px', async (viewport) => {
      await page.setViewportSize(viewport);
      await page.setContent(report.replace(/<h1>.*<\/h1>/, `<h1>${LONG_HEADLINE}</h1>`));
      await page.evaluate(unfold);
      expect(await page.evaluate(contentWidth)).toBeLessThanOrEqual(viewport.width);
      expect(await page.evaluate(cutOffElements)).toEqual([]);
      expect(await page.evaluate(squeezedTexts, MIN_LINE_CHARS)).toEqual([]);
      expect(await page.evaluate(labelFaults)).toEqual([]);
      expect(await page.evaluate(tableWidths)).toHaveLength(1);
    });

    it('has the rows, the actions and the settings on the first screen, and then the chart', async () => {
      await page.setViewportSize(LAPTOP);
      await page.setContent(report);
      const { y, height } = (await page.locator('.plan').boundingBox())!;
      expect(y + height).toBeLessThan(LAPTOP.height);
      const settings = flags.includes('eks') ? [] : ['Heartbeat', 'Election timeout', 'Quota'];
      expect((await page.locator('header .settings tbody th').allTextContents()).slice(0, 3)).toEqual(settings);
      expect(await page.locator('header + .charts h4').allTextContents()).toEqual([
        expect.stringMatching(/ by month$/),
      ]);
    });
  });
});
