/** Text sanitizing and word splitting shared by all formats. */
import stringWidth from 'string-width';

/** Control characters, line separators, and the marks that reverse the direction of text. */
const CONTROLS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** Removes control characters, so that the name of an object cannot move the cursor or start a line. */
export function printable(text: string): string {
  return text.replaceAll(CONTROLS, ' ');
}

/** Keeps newlines and tabs. Other control characters become U+FFFD, because a space would split a word of a command. */
export function pasteable(text: string): string {
  return text.replace(/\n$/, '').replaceAll(CONTROLS, (char) => ('\n\t'.includes(char) ? char : '\ufffd'));
}

const UNIT = String.raw`(?:[µm]?s|min|h|[kKMGT]?i?B|IOPS|CPUs?|UTC)\b`;
const BREAK = new RegExp(String.raw`(?<![\d<>≤≥]) |(?<=\d) (?!${UNIT})|(?<=[<>≤≥]) (?!\d)`);

/** Splits at the spaces where a line may break: a number, its unit and a sign such as `<` are one word. */
export function splitWords(text: string): string[] {
  return printable(text).split(BREAK);
}

/** ASCII, and the signs that reports use. Each takes one column. */
const NARROW = /^[ -~µ·×’–…→•✓✗≤≥]*$/;

/** The columns that a text takes in a terminal. Most texts need no splitting into graphemes, which is slow. */
export function displayWidth(text: string): number {
  return NARROW.test(text) ? text.length : stringWidth(text);
}

export function truncate(text: string, columns: number): string {
  if (displayWidth(text) <= columns) return text;
  const characters = Array.from(text).slice(0, Math.max(0, columns - 1));
  while (characters.length > 0 && displayWidth(characters.join('')) >= columns) characters.pop();
  return characters.length === 0 ? '' : `${characters.join('')}…`;
}
