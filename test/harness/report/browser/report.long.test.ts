import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { plan, readResult } from '../../../../src/harness/index.ts';
import type { RunEvent } from '../../../../src/harness/results/run/index.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { probesOf, runsOf } from '../../../support/reports.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { ladder, sustained, together, wal } from '../../../support/probes.ts';
import { upgradeResult } from '../../../../src/harness/store/upgrade.ts';
import { buildProbe, buildRun } from '../../../support/run-builder.ts';
import { brokenIds, columnEdges, contentWidth, labelFaults, lowContrast, pageGround, unfold } from './in-page.ts';

const WIDTHS = [360, 768, 1440];
const HEIGHT = 800;
/** WCAG 2.2, 1.4.3: ordinary text. */
const LEAST_CONTRAST = 4.5;

const EVENTS: readonly RunEvent[] = [
  { t: 0, kind: 'leader-change', text: 'm2 leads' },
  { t: 0, kind: 'slow-fsync', text: 'fdatasync took 1.2 s' },
  { t: 0, kind: 'compaction', text: 'compacted' },
];

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

describeWithPeers(['chromium'], 'the HTML report in a browser', () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-report-'));
  const pages = new Map<string, string>();
  let browser: Browser;
  /** Shared by the tests, because a new page starts a process, which takes longer than most checks. */
  let tab: Page;

  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: peerPath('chromium'), args: FLAGS });
    tab = await browser.newPage({ javaScriptEnabled: false });
    const long = 'a-very-long-name-without-a-single-place-to-break-it-'.repeat(4);
    const healthy = buildRun({ durationS: 8 });
    const awkward = {
      ...buildRun({ durationS: 8, kind: 'etcd', fsyncMedianMs: 40, changes: { verdict: 'fail', command: long } }),
      id: long,
    };
    const crowd = Array.from({ length: 60 }, (_, i) => ({ ...EVENTS[i % EVENTS.length]!, t: (i % 20) * 0.4 }));
    const named = { ...awkward, profile: { ...awkward.profile, name: long }, partial: true, events: crowd };
    const kinds = {
      ...healthy,
      operations: { 'update status of horizontalpodautoscalers in all namespaces': healthy.total },
    };
    const failed = buildRun({ durationS: 8, fsyncMedianMs: 40, changes: { verdict: 'fail' } });
    const renderings = {
      failed: [failed],
      kinds: [kinds],
      healthy: [healthy],
      awkward: [named],
      comparison: [healthy, awkward],
    };
    for (const [name, runs] of Object.entries(renderings)) {
      const path = join(folder, `${name}.html`);
      writeFileSync(path, await render(upgradeResult(runsOf(runs)), 'html'));
      pages.set(name, pathToFileURL(path).href);
    }
    const profiles = ['kubectl-apply-storm', 'event-flood', 'ci-200-jobs'];
    const runs = profiles.map((name, i) => upgradeResult(buildRun({ durationS: 8, seed: i, name })));
    const links = profiles.map((name) => `${name}/report.html`);
    const assessment = join(folder, 'assessment.html');
    writeFileSync(
      assessment,
      await render(upgradeResult({ schemaVersion: 1, kind: 'assessment', verdict: 'pass', runs } as never), 'html', {
        links,
      }),
    );
    pages.set('assessment', pathToFileURL(assessment).href);
    const gate = await readResult(join(import.meta.dirname, '../../../golden/released/087bb78/gate.json'));
    for (const result of [gate, await plan({ nodes: 300, provider: 'aws' })]) {
      const path = join(folder, `${result.kind}.html`);
      writeFileSync(path, await render(result, 'html'));
      pages.set(result.kind, pathToFileURL(path).href);
    }
    const slow = buildProbe({ medianMs: 30, changes: { path: `/mnt/${long}`, verdict: 'fail', band: 'degraded' } });
    const kept = Array.from({ length: 12 }, (_, i) =>
      buildProbe({ medianMs: i < 7 ? 1 : 5, changes: { startedAt: new Date(Date.UTC(2026, 2, i + 1)).toISOString() } }),
    );
    const probes = {
      wal: [wal],
      ladder: [ladder],
      together: [together],
      sustained: [sustained],
      volumes: [wal, slow],
      kept,
    };
    for (const [name, of] of Object.entries(probes)) {
      const path = join(folder, `probe-${name}.html`);
      writeFileSync(path, await render(probesOf(of), 'html'));
      pages.set(`probe-${name}`, pathToFileURL(path).href);
    }
  });

  afterAll(async () => {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Opens a page as a reader without scripts sees it, and gathers every complaint and every request. */
  async function withPage(
    name: string,
    options: { width: number; dark?: boolean; folded?: boolean },
    body: (page: Page) => Promise<void>,
  ): Promise<void> {
    await tab.setViewportSize({ width: options.width, height: HEIGHT });
    await tab.emulateMedia({ media: 'screen', colorScheme: options.dark ? 'dark' : 'light' });
    const complaints: string[] = [];
    const requests: string[] = [];
    tab.on('console', (message) => complaints.push(message.text()));
    tab.on('pageerror', (error) => complaints.push(error.message));
    tab.on('request', (request) => requests.push(request.url()));
    try {
      await tab.goto(pages.get(name)!);
      if (options.folded !== true) await tab.evaluate(unfold);
      await body(tab);
      expect(complaints).toEqual([]);
      expect(requests).toEqual([pages.get(name)]);
    } finally {
      for (const event of ['console', 'pageerror', 'request']) tab.removeAllListeners(event);
      // A page that is loaded again would stay scrolled.
      await tab.evaluate('scrollTo(0, 0)');
    }
  }

  it.each(['assessment', 'plan'])('keeps each flag on one line with its value on the "%s" page', (name) =>
    withPage(name, { width: 768 }, async (page) => {
      for (let width = 700; width < 1100; width += 40) {
        await page.setViewportSize({ width, height: HEIGHT });
        const lines = await page.$$eval('code.inline', (all) =>
          all.filter((code) => /^--\S+ \w\S*$/.test(code.textContent)).map((code) => code.getClientRects().length),
        );
        expect(Math.max(...lines)).toBe(1);
      }
    }),
  );

  const probePages = ['wal', 'ladder', 'together', 'sustained', 'volumes', 'kept'].map((name) => `probe-${name}`);

  it.each(probePages)(
    'the "%s" page fits the width, and has readable labels, enough contrast and unique ids',
    async (name) => {
      for (const width of WIDTHS) {
        await withPage(name, { width }, async (page) => {
          expect(await page.evaluate(contentWidth)).toBeLessThanOrEqual(width);
          expect(await page.evaluate(labelFaults)).toEqual([]);
          expect(await page.evaluate(brokenIds)).toEqual([]);
        });
      }
      for (const dark of [false, true]) {
        await withPage(name, { width: 1440, dark }, async (page) => {
          expect(await page.evaluate(lowContrast, LEAST_CONTRAST)).toEqual([]);
        });
      }
    },
  );

  const cases = ['healthy', 'awkward', 'comparison', 'assessment'].flatMap((name) =>
    WIDTHS.map((width) => [name, width] as const),
  );

  it.each(cases)('%s: fits %d px with readable labels, without requests or console errors', async (name, width) => {
    await withPage(name, { width }, async (page) => {
      expect(await page.evaluate(contentWidth)).toBeLessThanOrEqual(width);
      expect(await page.evaluate(labelFaults)).toEqual([]);
    });
  });

  it.each(WIDTHS)('the verdict is visible without scrolling at %d px', async (width) => {
    for (const name of ['healthy', 'awkward']) {
      await withPage(name, { width, folded: true }, async (page) => {
        const headline = await page.locator('h1').boundingBox();
        const chip = await page.locator('.chip').boundingBox();
        expect(headline!.y + headline!.height).toBeLessThan(HEIGHT);
        expect(chip!.y).toBeLessThan(150);
        expect(await page.locator('.chip').innerText()).toMatch(name === 'healthy' ? /Pass/ : /Fail\s*stopped early/);
      });
    }
  });

  it('has the sections in order', async () => {
    await withPage('healthy', { width: 1440 }, async (page) => {
      expect(await page.locator('h1, h2').allInnerTexts()).toEqual([
        expect.stringMatching(/^kubectl-apply-storm passed\b/),
        'Throughput and latency',
        'Passed checks',
        'Requests',
        'Latency distribution',
        'Details',
      ]);
    });
  });

  it.each([360, 1440])('every chart has a drawing, a title, a description and a table at %d px', async (width) => {
    await withPage('healthy', { width }, async (page) => {
      const figures = await page.locator('figure').all();
      expect(figures.length).toBe(6);
      for (const figure of figures) {
        const drawings = figure.locator('svg[role="img"]:visible');
        expect(await drawings.count()).toBe(1);
        expect((await drawings.locator('title').textContent())?.length).toBeGreaterThan(5);
        expect((await drawings.locator('desc').textContent())?.length).toBeGreaterThan(20);
        const box = await drawings.boundingBox();
        expect(box!.height).toBeGreaterThan(120);
        await figure.locator('summary').click();
        expect(await figure.locator('table:visible tbody tr').count()).toBeGreaterThan(3);
      }
    });
  });

  it.each([false, true])('text has enough contrast (dark: %s)', async (dark) => {
    await withPage('awkward', { width: 1440, dark }, async (page) => {
      expect(await page.evaluate(lowContrast, LEAST_CONTRAST)).toEqual([]);
    });
  });

  it.each(['comparison', 'assessment'])('%s: has unique ids and no broken references', async (name) => {
    await withPage(name, { width: 1440 }, async (page) => {
      expect(await page.evaluate(brokenIds)).toEqual([]);
    });
  });

  it.each([390, 1440])(
    'the assess report shows its checks and three etcd settings without scrolling at %d px',
    async (width) => {
      await withPage('assessment', { width, folded: true }, async (page) => {
        expect((await page.locator('.settings tbody th').allTextContents()).slice(0, 3)).toEqual([
          'Heartbeat',
          'Election timeout',
          'Quota',
        ]);
        for (const selector of ['header .checks', 'header .settings table']) {
          const { y, height } = (await page.locator(selector).boundingBox())!;
          expect(y + height, selector).toBeLessThan(HEIGHT);
        }
      });
    },
  );

  it('a failed check is on the first screen of a phone, with a bar that crosses its limit', async () => {
    await withPage('failed', { width: 390, folded: true }, async (page) => {
      const row = page.locator('.checks tr', { has: page.locator('.sign.fail') }).first();
      const { y, height } = (await row.boundingBox())!;
      expect(y + height).toBeLessThan(HEIGHT);
      const [bar, limit] = [
        (await row.locator('rect').last().boundingBox())!,
        (await row.locator('path').boundingBox())!,
      ];
      expect(bar.x + bar.width).toBeGreaterThan(limit.x + limit.width);
    });
  });

  it.each([
    ['probe-volumes', 'fsync p99'],
    ['plan', 'Needed now'],
    ['gate', 'Change'],
  ])('%s: the key column "%s" is visible at 390 px', async (name, column) => {
    await withPage(name, { width: 390 }, async (page) => {
      const [edge] = await page.evaluate(columnEdges, [column]);
      expect(edge).toBeLessThanOrEqual(390);
      expect(await page.evaluate(contentWidth)).toBeLessThanOrEqual(390);
    });
  });

  it('the assess report opens with its verdict, and is at most four screens long', async () => {
    await withPage('assessment', { width: 1440, folded: true }, async (page) => {
      expect(await page.locator('h1').innerText()).toMatch(/ meets etcd’s disk requirements$/);
      expect((await page.locator('html').boundingBox())!.height).toBeLessThan(4 * 900);
      expect(await page.locator('figure:visible').count()).toBe(1);
    });
  });

  it.each([
    ['healthy', ['p50', 'p99', 'Errors']],
    ['awkward', ['p50', 'p99', 'Errors']],
  ])('the "%s" report shows the columns %j on a phone', async (name, columns) => {
    await withPage(name, { width: 400, folded: true }, async (page) => {
      const edges = await page.evaluate(columnEdges, columns);
      expect(edges).toHaveLength(columns.length);
      for (const edge of edges) expect(edge).toBeLessThanOrEqual(400);
    });
  });

  it('fits a table with long request names at 1200 px without horizontal scrolling', async () => {
    await withPage('kinds', { width: 1200, folded: true }, async (page) => {
      const table = page.getByRole('region', { name: 'By request type' });
      const [frame, content] = [await table.boundingBox(), await table.locator('table').boundingBox()];
      expect(content!.width).toBeLessThanOrEqual(frame!.width);
    });
  });

  const audited = ['healthy', 'awkward', 'comparison', 'assessment', 'probe-wal'];

  it.each(audited)('%s: axe finds no serious accessibility problem', async (name) => {
    const page = await browser.newPage({ viewport: { width: 1440, height: HEIGHT }, colorScheme: 'light' });
    onTestFinished(() => page.close());
    await page.goto(pages.get(name)!);
    await page.evaluate(unfold);
    await page.evaluate(AXE);
    const seriousOf = async (options: object): Promise<string[]> => {
      const { violations } = await page.evaluate<{
        violations: { id: string; impact: string; nodes: { html: string }[] }[];
      }>(`axe.run(${JSON.stringify({ resultTypes: ['violations'], ...options })})`);
      const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
      return serious.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`);
    };
    expect(await seriousOf({})).toEqual([]);
    // The dark page differs only in its colours.
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await seriousOf({ runOnly: ['color-contrast', 'link-in-text-block'] })).toEqual([]);
  });

  it('prints on white, without the data tables', async () => {
    await withPage('healthy', { width: 1440, dark: true }, async (page) => {
      await page.emulateMedia({ media: 'print', colorScheme: 'dark' });
      expect(await page.evaluate(pageGround)).toBe('rgb(255, 255, 255)');
      expect(await page.locator('figure .plot:visible').count()).toBe(6);
      expect(await page.locator('figure table:visible').count()).toBe(0);
    });
  });
});
