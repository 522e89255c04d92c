/** Blocks as Markdown, for a pull request or the summary of a CI step. */
import { formatInstant } from '../../results/run/index.ts';
import {
  type Answer,
  type Block,
  cardItem,
  type Cell,
  type CheckRow,
  type DataTable,
  toItem,
  MARKS,
  needsAsTable,
  type Schedule,
  belowSettings,
  settingValue,
} from '../blocks.ts';
import { escapeText } from '../html.ts';
import { pasteable, printable, splitWords } from './characters.ts';

/** GitHub accepts step summaries of up to 1,024 KiB. */
const MAX_CHARACTERS = 200_000;
/** Only web URLs become links. Other targets are local to the HTML report, or could break out of the link syntax. */
const WEB_ADDRESS = /^https:\/\/[\w./#?=&%:+-]+$/;

export function toMarkdown(blocks: readonly Block[]): string {
  const text = `${blocksText(blocks, 3)}\n`;
  if (text.length <= MAX_CHARACTERS) return text;
  return `${text.slice(0, text.lastIndexOf('\n', MAX_CHARACTERS))}\n\nThis summary was truncated. See report.html for the full report.\n`;
}

/** `level` is the heading level. */
function blocksText(blocks: readonly Block[], level: number): string {
  return paragraphs(blocks.map((block) => blockText(block, level)));
}

function paragraphs(parts: readonly (string | undefined)[]): string {
  return parts.filter(Boolean).join('\n\n');
}

function blockText(block: Block, level: number): string {
  switch (block.type) {
    case 'answer':
      return answerText(block);
    case 'section': {
      const body = blocksText(block.blocks, level + 1);
      if (!block.isFolded) return `${'#'.repeat(level)} ${escaped(block.title)}\n\n${body}`;
      return `<details><summary>${escapeText(printable(block.title))}</summary>\n\n${body}\n\n</details>`;
    }
    case 'table':
      return tableText(block);
    case 'settings': {
      const rows = block.rows.map((row) => [row.label, settingValue(row), row.evidence]);
      const table = tableText({ title: block.title, columns: ['Setting', 'Value', 'Evidence'], rows, words: true });
      return paragraphs([table, blocksText(belowSettings(block), level)]);
    }
    case 'needs':
      return tableText(needsAsTable(block));
    case 'schedule':
      return scheduleText(block);
    case 'paragraph':
    case 'note':
    case 'line':
      return escaped(block.text);
    case 'paste': {
      // The fence is longer than any sequence of backticks in the text.
      const fence = '`'.repeat(1 + Math.max(2, ...[...block.text.matchAll(/`+/g)].map(([ticks]) => ticks.length)));
      return `${fence}${block.language}\n${pasteable(block.text)}\n${fence}`;
    }
    case 'list':
    case 'steps':
      return block.items.map((item, i) => `${block.type === 'list' ? '-' : `${i + 1}.`} ${cellText(item)}`).join('\n');
    case 'cards':
      return paragraphs(block.items.flatMap((card) => [cellText(cardItem(card)), blocksText(card.more, level)]));
    case 'facts':
      return block.rows.map(([name, value]) => `- ${escaped(name)}: ${escaped(value)}`).join('\n');
    case 'chart':
      return '';
  }
}

function answerText(block: Answer): string {
  const { verdict, text, namesVerdict, partial, second, about = '', startedAt, figures, checks, notes, next } = block;
  const rows = figures.map(({ label, value, note }) => [label, { title: value, text: '' }, note]);
  return paragraphs([
    `## ${cellText({ mark: block.badge?.mark ?? verdict, text: verdict && namesVerdict ? `${MARKS[verdict].word}: ${text}` : text })}`,
    block.detail && escaped(block.detail),
    second && cellText(second),
    [escaped(about), startedAt && escaped(formatInstant(startedAt)), partial && '**stopped early**']
      .filter(Boolean)
      .join(', '),
    rows.length > 0 ? tableText({ columns: ['Metric', 'Value', ''], rows, words: true }) : '',
    checksText('Check', checks),
    ...block.groups.map((group) => checksText(group.label, group.rows)),
    block.comparison && tableText(block.comparison),
    blocksText(block.body, 0),
    blockText({ type: 'list', items: notes }, 0),
    ...next.map(escaped),
    block.settings && blockText(block.settings, 0),
  ]);
}

function scheduleText({ steps, total }: Schedule): string {
  const end = steps.some(({ cost }) => cost !== '') ? undefined : -1;
  const rows: Cell[][] = steps.map((step, i) => [`${i + 1}. ${step.when}`, step, step.cost].slice(0, end));
  if (total !== undefined) rows.push(['', 'Total', total]);
  return tableText({ columns: ['When', 'Change', 'Per month'].slice(0, end), rows, words: true });
}

function checksText(heading: string, checks: readonly CheckRow[]): string {
  const rows = checks.map(({ mark, name, value, limit }) => [{ mark, text: name }, value, limit]);
  return rows.length > 0 ? tableText({ columns: [heading, 'Result', ''], rows, words: true }) : '';
}

function tableText({ title, columns, rows, words, note }: DataTable): string {
  const rule = columns.map((_, i) => (i === 0 || words ? '---' : '--:'));
  const lines = [columns.map(escaped), rule, ...rows.map((row) => row.map(cellText))];
  const body = lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
  return paragraphs([title && `**${escaped(title)}**`, body, note && escaped(note)]);
}

function cellText(cell: Cell): string {
  const { mark, title, text, aside, code, href = '' } = toItem(cell);
  const parts = [
    mark && MARKS[mark].sign,
    title && `**${escaped(title)}**`,
    WEB_ADDRESS.test(href) ? `[${escaped(text)}](${href})` : escaped(text),
    aside && `(${escaped(aside)})`,
    code && `\`${code}\``,
  ];
  return parts.filter(Boolean).join(' ');
}

function escaped(text: string): string {
  const words = splitWords(text)
    .filter(Boolean)
    .map((word) => word.replaceAll(' ', '\u00a0'));
  const startOfListOrRule = /^(\d+(?=[.)] )|(?=[-+] |-+$))/;
  return words
    .join(' ')
    .replaceAll(/[\\`*_{}[\]#|~$]/g, '\\$&')
    .replace(startOfListOrRule, '$1\\')
    .replaceAll(/[&<>]/g, escapeText);
}
