/** Relates the name of a report file to its format. */
import { extname } from 'node:path';
import type { Format } from '../report/blocks.ts';

export type OutputFormat = Format | 'csv' | 'json';

const FORMAT_NAMES: Readonly<Record<OutputFormat, string>> = {
  text: 'plain text',
  markdown: 'Markdown',
  html: 'HTML',
  csv: 'CSV',
  json: 'JSON',
};

/** The formats that a file's extension promises, and how to get such a file. */
const FILE_TYPES: readonly { extension: RegExp; formats: readonly OutputFormat[]; hint: string }[] = [
  { extension: /^\.html?$/, formats: ['html'], hint: 'For HTML, use --report FILE' },
  { extension: /^\.csv$/, formats: ['csv'], hint: 'For CSV, use --report FILE.csv' },
  { extension: /^\.json$/, formats: ['json'], hint: 'For JSON, use --json > FILE' },
  {
    extension: /^\.(md|markdown)$/,
    formats: ['markdown'],
    hint: 'For Markdown, use etcdmark report RESULT --markdown FILE',
  },
  {
    extension: /^\.txt$/,
    formats: ['text', 'markdown', 'csv', 'json'],
    hint: 'For plain text, redirect the output with > FILE',
  },
  { extension: /^\.pdf$/, formats: [], hint: 'For a PDF, use --report FILE.html and print it from a browser' },
  { extension: /^\.(xlsx?|ods|tsv)$/, formats: [], hint: 'For a spreadsheet, use --report FILE.csv' },
  {
    extension: /^\.(docx?|odt|pptx?|png|jpe?g|svg|xml|ya?ml)$/,
    formats: [],
    hint: 'Use --report FILE.html or --report FILE.csv',
  },
];

/** The format of an output for which no --format was given. */
export function formatForFile(path: string | undefined, fallback: Format): OutputFormat {
  return path?.toLowerCase().endsWith('.csv') ? 'csv' : fallback;
}

/** Returns a warning if the file's extension promises another format. */
export function misnamedFileWarning(path: string, format: OutputFormat): string | undefined {
  const type = FILE_TYPES.find(({ extension }) => extension.test(extname(path).toLowerCase()));
  if (type === undefined || type.formats.includes(format)) return undefined;
  return `${path} will contain ${FORMAT_NAMES[format]}. ${type.hint}`;
}
