/** Tables in an HTML page. A phone shows every column without scrolling sideways. */
import { largest, sum } from '../../base/stats/index.ts';
import { type Cell, type DataTable, MARKS, toItem } from '../blocks.ts';
import { html, type Html, type HtmlValue } from '../html.ts';
import { printable, splitWords } from './characters.ts';
import { itemHtml, prose, sign } from './page-text.ts';

/** The characters that fit across a 390 px screen in a wide system font, and those that the row headers take. See report.css. */
const PHONE_CHARS = 44;
const ROW_HEADER_CHARS = 13;
/** The characters that fit in a cell of a stacked row. Its label has a smaller font. */
const CELL_CHARS = 8;
const LABEL_CHARS = 11;
const MAX_PHONE_GRID_COLUMNS = 5;

export function tableHtml(table: DataTable, label = 'Table'): Html {
  const { columns, rows, words, note, isGrid, highlighted } = table;
  const stacked = (isGrid ? columns.length <= MAX_PHONE_GRID_COLUMNS : fitsPhone(table))
    ? undefined
    : stackedAttributes(table);
  const align = (i: number): string => (i === 0 || words || isGrid ? 'words' : 'num');
  const cellHtml = (cell: Cell, i: number): Html => {
    const item = toItem(cell);
    if (i === 0) return html`<th scope="row">${sign(item.mark)}${itemHtml(item)}</th>`;
    if (typeof cell === 'string')
      return html`<td class="${align(i)}" ${stacked?.[i]}>${words ? prose(cell) : printable(cell)}</td>`;
    const text =
      'text' in cell ? itemHtml(item) : html`<span class="verdict-word" aria-hidden="true">${item.text}</span>`;
    return html`<td class="${align(i)} whole${isGrid && ` ${item.mark}`}" ${stacked?.[i]}>
      ${sign(item.mark)}${text}
    </td>`;
  };
  const head = columns.map((column, i) => html`<th scope="col" class="${align(i)}">${prose(column)}</th>`);
  const body = rows.map(
    (row, i) =>
      html`<tr${highlighted?.includes(i) && html` class="highlighted"`}>
        ${row.map(cellHtml)}
      </tr>`,
  );
  const classes = ['scroll', stacked && 'stacked', isGrid && 'grid'].filter(Boolean).join(' ');
  return html`<div class="${classes}" tabindex="0" role="region" aria-label="${printable(label)}">
      <table>
        <thead>
          <tr>
            ${head}
          </tr>
        </thead>
        <tbody>
          ${body}
        </tbody>
      </table>
    </div>
    ${note && html`<p class="note">${prose(note)}</p>`}`;
}

/** Estimates the table's width with everything wrapped that can wrap. */
function fitsPhone({ columns, rows, words }: DataTable): boolean {
  const unbroken = (cell: Cell = ''): string[] => {
    if (typeof cell === 'string') return words ? splitWords(cell) : [cell];
    return 'text' in cell
      ? splitWords(cell.text).map((word) => (cell.mark ? `${MARKS[cell.mark].sign} ${word}` : word))
      : [];
  };
  const widths = columns.map((column, i) =>
    largest([...splitWords(column), ...rows.flatMap((row) => unbroken(row[i]))].map(({ length }) => length + 1)),
  );
  return ROW_HEADER_CHARS + sum(widths.slice(1)) <= PHONE_CHARS;
}

/** Returns the attributes with which a phone labels and sizes the cells of each column. */
function stackedAttributes({ columns, rows }: DataTable): HtmlValue[] {
  return columns.map((column, i) => {
    const chars = largest(rows.map((row) => toItem(row[i] ?? '').text.length));
    const width = chars > PHONE_CHARS / 2 ? 'full' : (chars > CELL_CHARS || column.length > LABEL_CHARS) && 'double';
    return [html` data-label="${printable(column)}"`, width && html` data-width="${width}"`];
  });
}
