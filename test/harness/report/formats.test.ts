import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { SUMMARIES } from '../../../src/harness/cli/summaries.ts';
import * as blocks from '../../../src/harness/report/blocks.ts';
import { toMarkdown } from '../../../src/harness/report/formats/markdown.ts';
import { toPage } from '../../../src/harness/report/formats/page.ts';
import { toText } from '../../../src/harness/report/formats/text.ts';

async function rendered(description: blocks.Blocks, width = 100): Promise<Record<blocks.Format, string>> {
  const page = await toPage(blocks.blocksForFormat('html', description));
  return {
    text: toText(blocks.blocksForFormat('text', description), { width }),
    markdown: toMarkdown(blocks.blocksForFormat('markdown', description)),
    html: page.replace(/<style>.*<\/style>/s, ''),
  };
}

describe('rendering blocks as text, Markdown and HTML', () => {
  it('gives a table in all three formats', async () => {
    const rows = [
      ['gp3', '3,000'],
      ['hdd', '90'],
    ];
    const { text, markdown, html } = await rendered(blocks.table({ columns: ['Disk', 'IOPS'], rows }));
    expect(text).toBe('  Disk   IOPS\n  gp3   3,000\n  hdd      90\n');
    expect(markdown).toBe('| Disk | IOPS |\n| --- | --: |\n| gp3 | 3,000 |\n| hdd | 90 |\n');
    const cells = [...html.matchAll(/<t[hd] [^>]*>([^<]*)/g)].map(([, cell]) => cell);
    expect(cells).toEqual(['Disk', 'IOPS', ...rows.flat()]);
  });

  it('never cuts a headline, and puts its detail below it', async () => {
    const first = 'Yes. Nearly all synced writes are fast enough for etcd.';
    const rest = 'Watched for a minute under the usual load, so rarer stalls and the end of burst credits go unseen.';
    const { html } = await rendered(blocks.answer({ subject: 'Disk', text: `${first} ${rest}`, detail: 'More.' }));
    expect(html).toContain(`>${first} ${rest}</h1>`);
    expect(html).toContain('<p class="second">More.</p>');
  });

  it('omits collapsed details only on a terminal, and empty sections in every format', async () => {
    const { text, markdown, html } = await rendered([
      blocks.line('Yes.'),
      blocks.section('Why', blocks.collapsed('More', blocks.paragraph('Because.'))),
      blocks.section('Empty', blocks.list([])),
    ]);
    expect(text).toBe('Yes.\n');
    for (const long of [markdown, html]) expect(long).toMatch(/Why.*<details.*More.*Because\./s);
    expect(markdown + html).not.toContain('Empty');
  });

  it.each(['10 ms', '2 MB/s', '1.5 GiB', '120 µs'])(
    'does not break the line between the number and unit of %s',
    async (quantity) => {
      const { text, markdown, html } = await rendered(
        blocks.paragraph(`${'x'.repeat(34)} ${quantity} ci-200-jobs`),
        40,
      );
      expect(text).toContain(`x\n  ${quantity} ci-200-jobs`);
      expect(markdown).toContain(`x ${quantity.replace(' ', '\u00a0')} ci-200-jobs`);
      expect(html).toContain(`<span class="whole">${quantity}</span> <span class="whole">ci-200-jobs</span>`);
    },
  );

  it('preserves a shell snippet exactly', async () => {
    const content = `${'10 ms  '.repeat(20)}\n\t\`\`\` a&b`;
    const script = `cat <<'END'\n${content}\nEND`;
    const { text, markdown, html } = await rendered(blocks.paste(script), 40);
    expect(execFileSync('sh', { input: text, encoding: 'utf8' })).toBe(`${content}\n`);
    expect(markdown).toBe(`\`\`\`\`sh\n${script}\n\`\`\`\`\n`);
    expect(html).toContain(`\n${content.replace('&', '&amp;')}\nEND</code>`);
  });
});

describe('hostile text', () => {
  const HOSTILE = '"><img src=x>|[a](b)**c**\n# d\r\u001b[2J\u009b\u202e\0';
  const everywhere = (text: string): blocks.Blocks => {
    const item = { title: text, text, aside: text };
    const figures = [{ label: text, value: text, note: text }];
    return [
      blocks.answer({ subject: text, text, second: item, about: text, figures }),
      blocks.section(text, blocks.paragraph(text), blocks.note(text), blocks.line(text), blocks.list([item])),
      blocks.table({ title: text, columns: [text, text], rows: [[item, text]], note: text }),
      blocks.cards([{ ...item, badge: text, more: [] }]),
      blocks.facts([[text, text]]),
      blocks.collapsed(text, blocks.list([item], 'steps')),
    ];
  };

  it('brings no control character into any format', async () => {
    for (const output of Object.values(await rendered([everywhere(HOSTILE), blocks.paste(HOSTILE)]))) {
      expect(output).toContain('src=x');
      expect(output.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\u202e]/u);
    }
  });

  it('adds no markup to a page or to Markdown', async () => {
    const [hostile, harmless] = [
      await rendered(everywhere(HOSTILE)),
      await rendered(everywhere('w'.repeat(HOSTILE.length))),
    ];
    expect(hostile.html.match(/<\w+|"/g)).toEqual(harmless.html.match(/<\w+|"/g));
    // Markdown has no meaning within the summary of details.
    const syntax = (markdown: string): unknown => markdown.replaceAll(/\\.|<summary>[^<\n]*/g, '').match(/[<|[*#\n]/g);
    expect(syntax(hostile.markdown)).toEqual(syntax(harmless.markdown));
  });

  it.each([
    ['- a', '\\- a'],
    ['1. a', '1\\. a'],
    ['---', '\\---'],
    ['    a', 'a'],
  ])('%j starts no block in Markdown', async (text, escaped) => {
    expect((await rendered(blocks.paragraph(text))).markdown).toBe(`${escaped}\n`);
  });
});

it.each([
  'To measure it, add [--peer HOST:2380]. Then use [--json] or [--details].',
  'Set [--auto-compaction-retention=1h], unless a client compacts.',
  'To check: [etcdmark probe DIRECTORY --recipe sustained --json > a.json]',
  'Use [etcdmark run] with [--slo] (or [--rate 5]).',
  'Use [--rules upgrade]',
  'Check [talosctl service etcd] and the log.',
  'etcdmark runs kubectl-apply-storm on a--b -- twice.',
  'Changed: [--name=<img/src=x>]',
  Object.keys(SUMMARIES)
    .map((name) => `Run [etcdmark ${name}] again.`)
    .join(' '),
])('styles the commands and flags as code: %s', async (marked) => {
  const { html } = await rendered(blocks.paragraph(marked.replaceAll(/[[\]]/g, '')));
  const shown = html.replaceAll(/<\/?span[^>]*>/g, '').replaceAll(/<code class="inline">(.*?)<\/code>/g, '[$1]');
  expect(/<p class="lead">(.*)<\/p>/.exec(shown)![1]).toBe(marked.replaceAll('<', '&lt;').replaceAll('>', '&gt;'));
});
