/** Extracts the required series from saved or pasted etcd and kube-apiserver metrics. */
import { stripVTControlCharacters } from 'node:util';
import { excerptOf } from '../../../../common/base/excerpt.ts';
import { INPUT_LIMITS, limitText } from '../../../../common/base/input-limits.ts';
import { parseSample, type NamedSample } from './text.ts';

/** Source: assumed; ten times the longest relevant line with all the labels of a federated Prometheus. */
const MAX_LINE_CHARACTERS = 4_000;

/** Line prefixes added by email quoting, lists, tables, grep, timestamps and multi-host tools. */
const LINE_PREFIX = /^(?:[^\s#]+(?::|\]| \|))?(?:[^\p{L}#]|(?<=\d)[TZ])*$/u;
/** Matches the end of the previous line, if the line break was lost. */
const PREVIOUS_LINE = String.raw`^[\w:]+(?:\{.*\})? [-+.\de]+|# TYPE \w+ (?:counter|gauge|histogram)`;
/** Text after a metric name that marks the line as prose, a query or a wrapped `# TYPE`. */
const PROSE =
  /^(?:\{[^{}]*\})?(?:\[\d+[a-z]+\]|[`'"*)]*(?:[:,.?!]$|[:,.?!]? (?:(?!NaN|Inf)\(?\p{L}+[,:']?\p{L}* \S|(?:[=!<>]=|[<>/*–—-]) |(?:counter|gauge)$)))/u;
/** Integer-valued metrics. A fraction in their value means a thousands separator or a lost exponent. */
const INTEGER_METRIC = /(?:_bucket|_count|_bytes|_objects|(?<!seconds)_total)$/;
/** Values that cannot have been truncated. Source: Go writes exponents with two digits. */
const COMPLETE_VALUE = /(?: 0|e[+-]\d\d| \d{13}|_leader(?:\{.*\})? 1)$/;

export interface UsedSeries {
  /** The full names of the used series, with `_bucket`, `_sum` and `_count`. */
  readonly names: readonly string[];
  /** The required label of a series, by series name. */
  readonly neededLabels?: Readonly<Record<string, string>>;
}

export class StrictReader {
  /**
   * The last line read, if it is relevant and may be truncated. Callers must also pass the empty line after a final
   * line break.
   */
  openLine: string | undefined;
  private readonly used: UsedSeries;
  private readonly errorOf: (why: string) => Error;
  private readonly usedName: RegExp;
  private readonly joinedLines: RegExp;
  private count = 0;

  /** `errorOf` receives text that follows the input's name, such as `is malformed…`. */
  constructor(used: UsedSeries, errorOf: (why: string) => Error) {
    this.used = used;
    this.errorOf = errorOf;
    this.joinedLines = new RegExp(`(?:${PREVIOUS_LINE}) ?(?:${used.names.join('|')})(?:\\{| -?\\d)`);
    this.usedName = new RegExp(`(?<![a-zA-Z_])(?:${used.names.join('|')})(?!\\w)`);
  }

  /**
   * Returns undefined for irrelevant lines. Throws for a malformed line of a required series, or if the input exceeds
   * the limit.
   */
  read(raw: string): NamedSample | undefined {
    this.openLine = undefined;
    const start = raw.slice(0, MAX_LINE_CHARACTERS);
    // grep --color inserts escape sequences into the names.
    const plain = start.includes('\x1b') ? stripVTControlCharacters(start) : start;
    if (!this.usedName.test(plain)) return undefined;
    // Copy the line, because a substring keeps the whole source string alive.
    const line = Buffer.from(plain)
      .toString()
      .replace(/[“”„]/g, '"')
      .replace(/[\s\u200b]+/g, ' ')
      .trim();
    const { 0: name, index } = this.usedName.exec(line)!;
    const margin = line.slice(0, index);
    const text = line.slice(index).replace(/ ?(?:`{1,3}|\|)$| # .*/, '');
    if (this.joinedLines.test(line)) throw this.malformedError('missing line break', line);
    if (!LINE_PREFIX.test(margin)) return undefined;
    const sample = parseSample(text);
    if (sample === undefined) {
      if (PROSE.test(line.slice(index + name.length))) return undefined;
      throw this.malformedError('expected a metric name and a value', line);
    }
    const fault = this.validateSample(sample, text);
    if (fault !== undefined) throw this.malformedError(fault, line);
    if (++this.count > INPUT_LIMITS.metrics.max)
      throw this.errorOf(`exceeds the limit of ${limitText(INPUT_LIMITS.metrics)}: pass fewer scrapes`);
    if (line.endsWith(text) && !COMPLETE_VALUE.test(text)) this.openLine = text;
    return sample;
  }

  private validateSample({ name, series, labels, value }: NamedSample, text: string): string | undefined {
    // A timestamp has 13 digits. Any other digits after a space are a split-off part of the value.
    const written = /^ (\S+)(?: \d{13})?$/.exec(text.slice(series.length))?.[1];
    if (written === undefined || !Number.isFinite(value)) return 'expected a metric name and a value';
    if (INTEGER_METRIC.test(name) && (!Number.isInteger(value) || /^[1-9]\d{0,2}\.000$|e\+[01]$/.test(written)))
      return 'count is truncated or not an integer';
    if (name.endsWith('_bucket') && !/^(?:\+?Inf|\d+(?:\.\d+)?(?:e[+-]?\d+)?)$/.test(labels['le'] ?? ''))
      return 'bucket has no numeric le label';
    const needed = this.used.neededLabels?.[name];
    return needed === undefined || needed in labels ? undefined : `missing label ${needed}`;
  }

  private malformedError(why: string, line: string): Error {
    return this.errorOf(malformedText(`${why}: ${excerptOf(line)}`));
  }
}

export function malformedText(why: string): string {
  return `is malformed (${why}): save the metrics again`;
}

/** `line` is the `openLine` at the end of `file`. */
export function truncatedText(file: string, line: string): string {
  return `${file} does not end with a line break, so the last value may be truncated: ${excerptOf(line)}`;
}
