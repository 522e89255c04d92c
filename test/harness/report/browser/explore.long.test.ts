/** Reports of real results in a browser: tooltips, navigation, phones and print. */
import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { plan, readResult } from '../../../../src/harness/index.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { formatMs, formatNumber } from '../../../../src/harness/base/format/figures.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { brokenIds, contentWidth, cutOffElements, labelFaults, overflowingTables, unfold } from './in-page.ts';

/** Real measurements. Each has its command in `command`. */
const MEASURED = ['assessment', 'run', 'failed-run', 'probe', 'gate'];
const RELEASED = ['plan-contents', 'plan-tekton', 'plan-managed', 'diagnosis', 'fleet'];
const GOLDEN = join(import.meta.dirname, '../../../golden');
const [DESKTOP, PHONE] = [1440, 390];
/** The width of A4 and the height of Letter, without the margins. */
const PRINTABLE = { width: 703, height: 965 };
/** A line of small text, with its share of a row's padding. */
const LINE_PX = 22;
const HOSTILE = `"'></script><img src=x onerror=alert(1)>&amp;`;
const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

describeWithPeers(['chromium'], 'a report in a browser', () => {
  const results = {};
  const pages: Record<string, string> = {};
  const complaints: string[] = [];
  let browser: Browser;
  let page: Page;
  let directory: string;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'etcdmark-report-'));
    for (const name of MEASURED) {
      const path = join(directory, `${name}.json`);
      writeFileSync(path, gunzipSync(readFileSync(join(GOLDEN, `report/measured/${name}.json.gz`))));
      results[name] = await readResult(path);
    }
    for (const name of RELEASED) results[name] = await readResult(join(GOLDEN, `released/25d3ced/${name}.json`));
    results['failed-gate'] = await readResult(join(GOLDEN, 'released/c5cdba9/gate.json'));
    results.plan = await plan({ nodes: 300, provider: 'aws' });
    results['earlier-plan'] = await readResult(join(GOLDEN, 'released/f239a75/plan.json'));
    results.hostile = {
      ...results.run,
      samples: [2, 3, 4].map((t) => ({ t, member: HOSTILE, metrics: { walFsyncP99Ms: 7 } })),
      events: [{ t: 3.5, kind: 'compaction', member: `a\tb\n${HOSTILE}`, text: HOSTILE }],
    };
    browser = await chromium.launch({ executablePath: peerPath('chromium'), args: ['--no-sandbox', '--disable-gpu'] });
    page = await browser.newPage({ hasTouch: true });
    page.on('console', (message) => complaints.push(message.text()));
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('request', (request) => request.isNavigationRequest() || complaints.push(request.url()));
  });

  afterEach(() => expect(complaints.splice(0)).toEqual([]));

  afterAll(async () => {
    await browser.close();
    await rm(directory, { recursive: true, force: true });
  });

  async function open(name: string, width = DESKTOP): Promise<void> {
    await page.mouse.move(0, 0);
    await page.goto('about:blank');
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ media: null, colorScheme: 'light' });
    await page.setContent((pages[name] ??= await render(results[name], 'html')));
  }

  const plot = (id: string) => page.locator(`#${id} .plot:visible`);
  const tooltips = () => page.locator('.tooltip:visible');
  /** The title and the values of a chart's tooltip. */
  const valuesIn = (chart: Locator) => chart.locator('.tooltip:visible b').allTextContents();
  const latencyAt = (t: number, { p50, p99, max }) => [`${t} s`, ...[p50, p99, max].map(formatMs)];

  /** Finds the middle of a second from the labels on the axis, as a reader does. */
  async function positionOf(chart: Locator, t: number): Promise<[number, number]> {
    await chart.scrollIntoViewIfNeeded();
    const [at10, at20] = await Promise.all(
      ['10 s', '20 s'].map(async (label) => (await chart.locator(`text:text-is("${label}")`).first().boundingBox())!),
    );
    return [at10.x + at10.width / 2 + ((t + 0.5 - 10) / 10) * (at20.x - at10.x), at10.y - 60];
  }

  it('copies a command from a report that is opened as a file, and prints no button', async () => {
    const path = join(directory, 'probe.html');
    writeFileSync(path, await render(results.probe, 'html'));
    await page.emulateMedia({ media: null });
    await page.goto(`file://${path}`);
    await page.locator('.origin .copy').click();
    await page.locator('.origin .copy:text-is("Copied")').waitFor();
    await page.evaluate('document.body.append(document.createElement("textarea"))');
    await page.locator('textarea').press('ControlOrMeta+v');
    expect(await page.locator('textarea').inputValue()).toBe(results.probe.command);
    expect(await page.locator('.copy').count()).toBe(await page.locator('pre').count());
    await page.emulateMedia({ media: 'print' });
    expect(await page.locator('.copy:visible').count()).toBe(0);
  });

  it.each([0, 7, 25])('shows the stored values of second %d in all time charts on hover', async (t) => {
    await open('run');
    await page.mouse.move(...(await positionOf(plot('throughput'), t)));
    const { series, samples } = results.run;
    const completed = Object.values<number>(series[t].completed).reduce((a, b) => a + b);
    const members = samples
      .filter((one) => Math.round(one.t) === t + 1)
      .sort((a, b) => a.member.localeCompare(b.member));
    expect(await valuesIn(plot('throughput'))).toEqual([
      `${t} s`,
      ...[completed, series[t].planned, 0, 0].map(formatNumber),
    ]);
    expect(await valuesIn(plot('latency'))).toEqual(latencyAt(t, series[t].responseMs));
    expect(await valuesIn(plot('wal-fsync'))).toEqual([
      `${t} s`,
      ...members.map(({ metrics }) => formatMs(metrics.walFsyncP99Ms)),
    ]);
    expect(await valuesIn(plot('percentiles'))).toEqual([]);
    await page.mouse.move(0, 0);
    expect(await tooltips().count()).toBe(0);
  });

  it('keeps a tooltip after a tap, until a tap elsewhere', async () => {
    await open('run', PHONE);
    await page.touchscreen.tap(...(await positionOf(plot('latency'), 14)));
    expect(await valuesIn(plot('latency'))).toEqual(latencyAt(14, results.run.series[14].responseMs));
    await page.locator('#latency h4').tap();
    expect(await tooltips().count()).toBe(0);
  });

  it('reaches each chart with Tab, and each second with the arrow keys', async () => {
    await open('probe');
    const reached = new Set<string | undefined>();
    for (let i = 0; i < 25; i++) {
      await page.keyboard.press('Tab');
      reached.add(await page.evaluate<string | undefined>(`document.querySelector('figure:has(.selected:focus)')?.id`));
    }
    expect([...reached].filter(Boolean)).toEqual(['series', 'rate', 'fsync', 'disk-percentiles']);
    const { series } = results.probe;
    for (const [key, t] of Object.entries({ End: 59, ArrowLeft: 58, Home: 0, ArrowRight: 1, 'Shift+ArrowRight': 11 })) {
      await plot('series').press(key);
      expect((await valuesIn(plot('series'))).toSpliced(1, 1).slice(0, 4)).toEqual(latencyAt(t, series[t]));
    }
    expect(await plot('series').locator('.event').allTextContents()).toContain('write burst');
    await page.keyboard.press('Escape');
    expect(await tooltips().count()).toBe(0);
  });

  it('charts each workload of an assess report on its own timeline', async () => {
    await open('assessment');
    await page.getByText('Bundled server details').click();
    for (const [i, { series }] of results.assessment.runs.entries()) {
      const chart = page.locator('#workloads [data-timeline] .plot:visible').nth(i);
      await chart.press('ArrowRight');
      expect(await valuesIn(chart)).toEqual(latencyAt(1, series[1].responseMs));
      expect(await tooltips().count()).toBe(1);
    }
  });

  it.each([
    ['gate', 'changes', /^. (.*): /],
    ['failed-gate', 'flame', /^(mvcc\..*\w)$/],
    ['failed-run', 'time-spent', /^(.*) · /],
  ])('in the %s report, the tooltip of the "%s" chart matches the hovered label', async (name, id, pattern) => {
    await open(name);
    const label = plot(id).locator('text', { hasText: pattern }).last();
    await label.hover();
    expect((await valuesIn(plot(id)))[0]).toContain(pattern.exec((await label.textContent())!)![1]);
  });

  it('ends the free space bar beyond the tick of its minimum if there is ample space', async () => {
    await open('probe');
    const row = page.locator('.checks tr', { hasText: 'Free space' });
    const [bar, mark] = [await row.locator('rect').last().boundingBox(), await row.locator('path').boundingBox()];
    expect(bar!.x + bar!.width).toBeGreaterThan(mark!.x);
  });

  it('scales a plan’s growth chart so that the curve of a small database stays above the axis', async () => {
    await open('earlier-plan');
    const curve = await plot('months-chart').locator('path[stroke="var(--series-1)"]').boundingBox();
    const label = await plot('months-chart').locator('text').first().boundingBox();
    expect(label!.y - curve!.y).toBeGreaterThan(45);
  });

  it('shows labels that contain markup as plain text', async () => {
    await open('hostile');
    await plot('wal-fsync').press('End');
    expect(await plot('wal-fsync').locator('.reading').textContent()).toBe(`${HOSTILE}7 ms`);
    expect(await plot('latency').locator('.event').last().textContent()).toContain(`a b ${HOSTILE}`);
    expect(await page.locator('img, script').count()).toBe(1);
  });

  it('runs no script but its own, which is under 30 kB', async () => {
    await open('fleet');
    expect(Buffer.byteLength((await page.locator('script').textContent())!)).toBeLessThan(30_000);
    await page.setContent(pages.fleet.replace('<main>', '<main><script>document.title = "ran"</script>'));
    expect(await page.title()).not.toBe('ran');
    expect(complaints.splice(0).join()).toContain('script-src');
  });

  it('keeps the navigation in view, and marks the current section', async () => {
    await open('run');
    expect(await page.locator('nav li').allTextContents()).toEqual(await page.locator('h2').allTextContents());
    await page.locator('nav li a').nth(1).click();
    await page.locator('nav li:nth-child(2) [aria-current="true"]').waitFor();
    const bar = (await page.locator('nav').boundingBox())!;
    expect(bar.y).toBe(0);
    const heading = (await page.locator('h2').nth(1).boundingBox())!;
    expect(heading.x - bar.width).toBeGreaterThanOrEqual(0);
    const [first, second] = [await plot('latency').boundingBox(), await plot('wal-fsync').boundingBox()];
    expect(first!.y).toBe(second!.y);
  });

  it('shows the whole menu, one chart per row and a command with unbroken flags on a phone', async () => {
    await open('run', PHONE);
    expect(await page.evaluate(cutOffElements)).toEqual([]);
    const [first, second] = [await plot('latency').boundingBox(), await plot('wal-fsync').boundingBox()];
    expect(first!.y).toBeLessThan(second!.y);
    const command = page.locator('.origin code').first();
    expect(await command.innerText()).toBe(await command.textContent());
    expect((await command.getByText(/^--/).first().boundingBox())!.height).toBeLessThan(LINE_PX);
  });

  it.each(['gate', 'failed-gate'])('gives a metric of the %s report at most three lines on a phone', async (name) => {
    await open(name, PHONE);
    await page.locator('summary', { hasText: /^All \d+ metrics$/ }).click();
    const rows = await page.locator('tbody tr:visible').all();
    expect(rows.length).toBeGreaterThan(3);
    for (const row of rows) expect((await row.boundingBox())!.height).toBeLessThan(3 * LINE_PX);
  });

  it.each([
    ['run', 'light', DESKTOP],
    ['failed-gate', 'dark', PHONE],
  ] as const)('%s: axe finds no serious problem with a tooltip open (%s, %d px)', async (name, colorScheme, width) => {
    await open(name, width);
    await page.emulateMedia({ colorScheme });
    await page.locator('.plot:visible').first().focus();
    await page.evaluate(AXE);
    const { violations } = await page.evaluate(`axe.run({ resultTypes: ['violations'] })`);
    expect(violations.filter(({ impact }) => impact === 'serious' || impact === 'critical')).toEqual([]);
  });

  describe.each([...MEASURED, ...RELEASED, 'failed-gate', 'plan'])('the %s report', (name) => {
    it('prints every chart, but no data table, on at most four pages', async () => {
      await open(name);
      const charts = await page.locator('figure:visible').count();
      expect(await page.evaluate(labelFaults)).toEqual([]);
      expect(await page.evaluate(brokenIds)).toEqual([]);
      await page.emulateMedia({ media: 'print' });
      expect(await page.locator('.plot:visible').count()).toBe(charts);
      expect(await page.locator('nav:visible, details:visible').count()).toBe(0);
      await page.setViewportSize(PRINTABLE);
      const origin = (await page.locator('.origin').boundingBox())!;
      expect(origin.y + origin.height, 'the end of the origin').toBeLessThan(PRINTABLE.height);
      for (const format of ['A4', 'Letter']) {
        const pdf = (await page.pdf({ format })).toString('latin1');
        expect(pdf.match(/\/Type \/Page\b/g)!.length, format).toBeLessThanOrEqual(4);
      }
    });

    it('fits every table and tooltip on a phone', async () => {
      await open(name, PHONE);
      await page.evaluate(unfold);
      expect(await page.evaluate(overflowingTables)).toEqual([]);
      for (const chart of await page.locator('.plot:visible').all()) {
        await chart.press('End');
        expect((await valuesIn(chart)).length).toBeGreaterThan(1);
        expect(await page.evaluate(contentWidth)).toBeLessThanOrEqual(PHONE);
      }
    });
  });
});
