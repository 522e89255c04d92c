/** What the HTML report of a plan says, and how often. */
import { describe, expect, it } from 'vitest';
import { render } from '../../../src/harness/report/index.ts';
import type { StoredPlan } from '../../../src/harness/results/plan.ts';
import { planned } from '../capacity/planned.ts';

const SHORT = '--nodes 800 --jobs 400 --instance m5.large --disk gp2 --quota 2GiB';
const ORDER = '--nodes 500 --provider aws';

const plan = (flags: string): Promise<StoredPlan> => planned(...flags.split(' '));

/** The text of a page from its header on, with a bar between the cells of a row. */
async function pageText(result: StoredPlan): Promise<string> {
  const [main] = /<main>[^]*<\/main>/.exec(await render(result, 'html'))!;
  return main
    .replaceAll(/<\/t[hd]>/g, ' | ')
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/\s+/g, ' ');
}

/** An answer assumes nothing about the hardware that it leaves out. */
function withRows(result: StoredPlan, isKept: (resource: string) => boolean): StoredPlan {
  const rows = result.answer!.rows.filter(({ resource }) => isKept(resource));
  return { ...result, answer: { ...result.answer!, rows, assumptions: [] } };
}

/** The text from the Hardware section on, which leaves out the answer. */
async function bodyText(result: StoredPlan): Promise<string> {
  const text = await pageText(result);
  return text.slice(text.indexOf('Hardware'));
}

describe('the HTML report of a plan', () => {
  it('lists each assumption once', async () => {
    const result = await plan(SHORT);
    const text = (await pageText(result)).toLowerCase();
    for (const assumption of result.answer!.assumptions)
      expect(text.split(assumption.text.toLowerCase()), assumption.text).toHaveLength(2);
  });

  it('shows one amount per cell, and labels a worst case', async () => {
    expect(await pageText(await plan(SHORT))).toMatch(
      /Throughput \| 75 MiB\/s \| \d+ MiB\/s \| \d+ MiB\/s worst case \d+ MiB\/s \|/,
    );
  });

  it('repeats the need of a row under Hardware, and labels a larger amount', async () => {
    const result = await plan(ORDER);
    const { atHorizon } = result.answer!.rows.find(({ resource }) => resource === 'mibPerS')!;
    const text = await bodyText(result);
    expect(text).toContain(`Throughput | ${atHorizon} MiB/s |`);
    expect(text).toContain(`for fast maintenance | ${result.order.mibPerS} MiB/s |`);
  });

  it('takes its color from the mark of the headline', async () => {
    const result = await plan('--nodes 100 --database-size 1GiB --quota 2GiB');
    expect(await render({ ...result, verdict: 'pass' }, 'html')).toContain('<header class="verdict warning"');
  });

  it('shows what a disk needs, but no product, price or instance type, if the answer has no disk row', async () => {
    const text = await bodyText(await plan('--nodes 500 --database-size 500MiB'));
    expect(text).toMatch(/IOPS \| [\d,]+ \|/);
    expect(text).not.toMatch(/gp3|io2|\$|Provision|to order|\b[a-z]\d[a-z]*\.\d*x?large/);
  });

  it('names no instance type if the answer has no host row', async () => {
    const text = await bodyText(withRows(await plan(ORDER), (resource) => !/memory|cpus/.test(resource)));
    expect(text).toContain('gp3');
    expect(text).not.toMatch(/\b[a-z]\d[a-z]*\.\d*x?large/);
  });
});
