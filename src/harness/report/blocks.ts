/** What reports are made of. All text in a block is plain: the renderers in formats/ escape it and break its lines. */
import type { Verdict } from '../results/run/index.ts';
import type { Chart } from './charts/draw.ts';

export type Format = 'text' | 'markdown' | 'html';

export type Mark = Verdict | 'warning' | 'info';

/** A sign or a word always carries the same meaning as a colour. */
export const MARKS: Readonly<Record<Mark, { readonly sign: string; readonly word: string }>> = {
  pass: { sign: '✓', word: 'Pass' },
  fail: { sign: '✗', word: 'Fail' },
  inconclusive: { sign: '?', word: 'Inconclusive' },
  warning: { sign: '!', word: 'Warning' },
  info: { sign: '•', word: 'Note' },
};

/** An item of a list, or a cell of a table. */
export interface Item {
  readonly mark?: Mark | undefined;
  /** In bold, before the text. */
  readonly title?: string;
  readonly text: string;
  /** In small print, after the text. */
  readonly aside?: string;
  /** On a page, the title or else the text links to this address. */
  readonly href?: string | undefined;
}

export interface Card extends Item {
  /** What the mark means here, in a word. */
  readonly badge: string;
  /** Left out on a terminal. */
  readonly more: readonly Block[];
}

/** A verdict is shown as a word with its sign or colour. */
export type Cell = string | Item | { readonly verdict: Verdict };

export interface DataTable {
  readonly title?: string;
  readonly columns: readonly string[];
  /** The first cell is the header of its row. */
  readonly rows: readonly (readonly Cell[])[];
  /** Aligns the cells as words, not as numbers. */
  readonly words?: boolean;
  /** Left out on a terminal. */
  readonly note?: string | undefined;
}

export interface Figure {
  readonly label: string;
  readonly value: string;
  readonly note: string;
  /** Only if the figure was judged. */
  readonly verdict?: Verdict;
}

/** One aligned row below an answer. */
export interface CheckRow {
  readonly mark: Mark;
  readonly name: string;
  readonly value: string;
  /** What the value is judged by: `limit 10 ms`. */
  readonly limit: string;
  /** How much of its limit the figure uses: 1 is at the limit. A page draws it as a bar. */
  readonly share?: number | undefined;
}

/** Failures come first. Other rows keep their order. */
export function worstMarksFirst<Marked extends { readonly mark: Mark }>(all: readonly Marked[]): Marked[] {
  const rankOf = ({ mark }: Marked): number => (mark === 'fail' ? 0 : mark === 'inconclusive' ? 1 : 2);
  return all.toSorted((a, b) => rankOf(a) - rankOf(b));
}

export interface AnswerBlock {
  /** What the report is about. It is also the title of a page. */
  readonly subject: string;
  readonly verdict?: Verdict | undefined;
  readonly text: string;
  /** The start of `text`, if that only states conditions. A page sets it in small type, so that the headline is the answer. */
  readonly lead?: string;
  /** Puts the verdict as a word before a text that does not start with Yes or No. */
  readonly namesVerdict?: boolean;
  /** Nothing was tested, so the badge of a page must not say that it passed. */
  readonly isComputed?: boolean;
  readonly partial?: boolean | undefined;
  readonly second?: Item | undefined;
  /** What was measured, and where. */
  readonly about?: string | undefined;
  /** Left out on a terminal. */
  readonly startedAt?: string | undefined;
  readonly figures?: readonly Figure[];
  readonly checks?: readonly CheckRow[];
  /** In place of `checks` and `figures`, for rows with more than one value. */
  readonly comparison?: DataTable | undefined;
  /** What to set in etcd. */
  readonly settings?: readonly Block[];
  /** What the rows cannot say. */
  readonly notes?: readonly Item[];
  /** What to do, in a sentence or two each. */
  readonly next?: readonly string[];
}

/** As a format gets it: a list that was left out is empty. */
export type Answer = AnswerBlock & Required<Pick<AnswerBlock, keyof typeof NO_LISTS>>;
const NO_LISTS = { figures: [], checks: [], notes: [], next: [], settings: [] };

export interface Section {
  readonly title: string;
  readonly blocks: readonly Block[];
  readonly isFolded?: boolean;
  readonly id?: string | undefined;
}

export type Block = { readonly formats?: readonly Format[] } & (
  | ({ readonly type: 'answer' } & Answer)
  | ({ readonly type: 'section' } & Section)
  | ({ readonly type: 'table' } & DataTable)
  | { readonly type: 'paragraph' | 'note' | 'line'; readonly text: string }
  | { readonly type: 'paste'; readonly text: string; readonly language: string }
  | { readonly type: 'list' | 'steps'; readonly items: readonly Item[] }
  | { readonly type: 'cards'; readonly items: readonly Card[] }
  | { readonly type: 'facts'; readonly rows: readonly (readonly [name: string, value: string])[] }
  | { readonly type: 'chart'; readonly name: string; readonly make: MakeChart; readonly instead: readonly Block[] }
);

/** Undefined if there is too little to draw. */
type MakeChart = () => Chart | undefined;

/** Blocks as a description writes them: nested, and with gaps. The functions below give no block for empty content. */
export type Blocks = Block | false | undefined | readonly Blocks[];

export function flat(blocks: Blocks): Block[] {
  if (blocks === undefined || blocks === false) return [];
  return 'type' in blocks ? [blocks] : blocks.flatMap(flat);
}

export const answer = (block: AnswerBlock): Blocks => ({ type: 'answer', ...NO_LISTS, ...block });
export const paragraph = (text = ''): Blocks => text !== '' && { type: 'paragraph', text };
export const note = (text = ''): Blocks => text !== '' && { type: 'note', text };
/** A terminal neither indents nor breaks it, so that a script can read it. */
export const line = (text = ''): Blocks => text !== '' && { type: 'line', text };
export const paste = (text = '', language = 'sh'): Blocks => text !== '' && { type: 'paste', text, language };
export const cards = (items: readonly Card[]): Blocks => items.length > 0 && { type: 'cards', items };
export const table = (data?: DataTable): Blocks => data && data.rows.length > 0 && { type: 'table', ...data };
export const section = (title: string, ...blocks: Blocks[]): Blocks => ({
  type: 'section',
  title,
  blocks: flat(blocks),
});

/** A section that links and style rules can refer to. */
export function sectionWithId(id: string, title: string, ...blocks: Blocks[]): Blocks {
  return { type: 'section', title, blocks: flat(blocks), id };
}

/** `steps` are numbered. */
export function list(items: readonly (string | Item)[], type: 'list' | 'steps' = 'list'): Blocks {
  return items.length > 0 && { type, items: items.map(itemOf) };
}

export function itemOf(cell: Cell): Item {
  if (typeof cell === 'string') return { text: cell };
  return 'text' in cell ? cell : { mark: cell.verdict, text: MARKS[cell.verdict].word };
}

export type Fact = readonly [name: string, value: string | null | undefined];

/** Names with their values. Unknown values are left out. */
export function facts(all: readonly Fact[]): Blocks {
  const rows = all.flatMap(([name, value]) => (value ? [[name, value] as const] : []));
  return rows.length > 0 && { type: 'facts', rows };
}

/** Only a page draws it. Where it is not drawn, `instead` is shown. */
export function chart(name: string, make: MakeChart, instead?: Blocks): Blocks {
  return { type: 'chart', name, make, instead: flat(instead) };
}

/** Removes the named charts at any depth, for a page that already shows them elsewhere. */
export function withoutCharts(blocks: Blocks, names: readonly string[]): Block[] {
  return flat(blocks)
    .filter((block) => block.type !== 'chart' || !names.includes(block.name))
    .map((block) => (block.type === 'section' ? { ...block, blocks: withoutCharts(block.blocks, names) } : block));
}

/** A detail that the reader opens. `id` is for links to it. */
export function folded(title: string, blocks: Blocks, id?: string): Blocks {
  return detail({ type: 'section', title, blocks: flat(blocks), isFolded: true, id });
}

/** Left out on a terminal, which stays short. */
export const detail = (...blocks: Blocks[]): Blocks => only(['markdown', 'html'], blocks);
/** What a terminal says in place of a detail. */
export const inShort = (...blocks: Blocks[]): Blocks => only(['text'], blocks);
export const onPage = (...blocks: Blocks[]): Blocks => only(['html'], blocks);

function only(formats: readonly Format[], blocks: Blocks): Blocks {
  return flat(blocks).map((block) => ({ ...block, formats: formats.filter((format) => isIn(format, block)) }));
}

function isIn(format: Format, { formats }: Block): boolean {
  return formats?.includes(format) ?? true;
}

/** The blocks that a format shows. A section with nothing in it is left out. */
export function shownIn(format: Format, blocks: Blocks): Block[] {
  return flat(blocks).flatMap((block): Block[] => {
    if (!isIn(format, block)) return [];
    if (block.type === 'chart' && format !== 'html') return shownIn(format, block.instead);
    if (block.type !== 'section') return [block];
    const inner = shownIn(format, block.blocks);
    return inner.length === 0 ? [] : [{ ...block, blocks: inner }];
  });
}
