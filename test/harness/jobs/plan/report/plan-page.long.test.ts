/** What the HTML report of a plan says, and how often. */
import { describe, expect, it } from 'vitest';
import { render } from '../../../../../src/harness/jobs/reports.ts';
import type { StoredPlan } from '../../../../../src/harness/results/plan.ts';
import { planned } from '../planned.ts';

const SHORT = '--nodes 800 --jobs 400 --instance m5.large --disk gp2 --quota 2GiB';

const plan = (flags: string): Promise<StoredPlan> => planned(...flags.split(' '));

/** The text of a page from its header on, with a bar between the cells of a row. */
async function pageText(result: StoredPlan): Promise<string> {
  const [main] = /<main>[^]*<\/main>/.exec(await render(result, 'html'))!;
  return main
    .replaceAll(/<\/t[hd]>/g, ' | ')
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/\s+/g, ' ');
}

/** The text from the Hardware section on, which leaves out the answer. */
async function bodyText(result: StoredPlan): Promise<string> {
  const text = await pageText(result);
  return text.slice(text.indexOf('Hardware'));
}

describe('the HTML report of a plan', () => {
  it('has each step once, with its command, and one chart', async () => {
    const result = await plan(SHORT);
    const text = await pageText(result);
    for (const { text: step, command = '' } of result.answer!.actions) {
      expect(text.split(step), step).toHaveLength(2);
      expect(text).toContain(command);
    }
    expect((await render(result, 'html')).match(/<figure/g)).toHaveLength(1);
  });

  it('escapes a label', async () => {
    expect(await render(await plan('--nodes 3 --label <i>a</i>'), 'html')).not.toContain('<i>');
  });

  it('takes its color from the mark of the headline', async () => {
    const result = await plan('--nodes 100 --database-size 1GiB --quota 2GiB');
    expect(await render({ ...result, verdict: 'pass' }, 'html')).toContain('<header class="verdict warning"');
  });

  it('shows what a disk needs, but no product, price or instance type, if the answer has no disk row', async () => {
    const text = await bodyText(await plan('--nodes 500 --database-size 500MiB'));
    expect(text).toMatch(/[\d,]+ IOPS/);
    expect(text).not.toMatch(/gp3|io2|\$|Provision|to order|\b[a-z]\d[a-z]*\.\d*x?large/);
  });
});
