/** A table of plain values, and its encoding as CSV. */
import { printable } from '../formats/characters.ts';

/** An unknown value is an empty cell. */
type CsvValue = string | number | boolean | null | undefined;

/** Maps each header, which includes the unit, to the function that reads its value from a row. */
export type Columns<Row> = Readonly<Record<string, (row: Row) => CsvValue>>;

/** The first line is the header. */
export type CsvTable = readonly (readonly CsvValue[])[];

export function tabulate<Row>(rows: readonly Row[], columns: Columns<Row>): CsvTable {
  return [Object.keys(columns), ...rows.map((row) => Object.values(columns).map((read) => read(row)))];
}

/** Applies columns to a part of each row. A row without that part gets empty cells. */
export function columnsOfPart<Row, Part>(columns: Columns<Part>, select: (row: Row) => Part | undefined): Columns<Row> {
  const readPart =
    (read: (part: Part) => CsvValue) =>
    (row: Row): CsvValue => {
      const part = select(row);
      return part === undefined ? undefined : read(part);
    };
  return Object.fromEntries(Object.entries(columns).map(([header, read]) => [header, readPart(read)]));
}

export function toPercent(share: number | undefined): number | undefined {
  return share === undefined ? undefined : 100 * share;
}

export function toCsv(table: CsvTable): string {
  return table.map((row) => `${row.map(encodeCell).join(',')}\n`).join('');
}

const MAX_DECIMALS = 6;

/**
 * The start of a formula, also in full-width characters. In many locales, a spreadsheet starts a new cell after a semicolon.
 */
const FORMULA_START = /(^|;)(?=[\s"]*[=+\-@\uff1d\uff0b\uff0d\uff20])/g;

function encodeCell(value: CsvValue): string {
  if (typeof value === 'number') return Number.isFinite(value) ? String(Number(value.toFixed(MAX_DECIMALS))) : '';
  const text = printable(String(value ?? '')).replaceAll(FORMULA_START, "$1'");
  return /[",;]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
