/** Text, signs and list items in an HTML page. */
import { type Item, type Mark, MARKS } from '../blocks.ts';
import { html, type HtmlValue } from '../html.ts';
import { printable, splitWords } from './characters.ts';
import { splitAtCode } from './inline-code.ts';

/** Longer words may wrap, so that a headline fits on a phone. */
const MAX_UNBROKEN_CHARACTERS = 24;

/** Escapes a sentence, and styles its commands and flags as code. */
export function prose(text: string): HtmlValue {
  return splitAtCode(printable(text)).map((part, i) => (i % 2 === 0 ? wordsHtml(part) : codeHtml(part)));
}

/** A command wraps before a flag, so that the flag stays with its value. A long part breaks only if it is wider than the line. */
function codeHtml(code: string): HtmlValue {
  const parts = code
    .split(/ (?=-)/)
    .map((part, i) => [
      i > 0 && ' ',
      part.length > MAX_UNBROKEN_CHARACTERS
        ? html`<span class="long">${wordsHtml(part)}</span>`
        : html`<span class="whole">${part}</span>`,
    ]);
  return html`<code class="inline">${parts}</code>`;
}

/** Browsers would wrap a flag or a path at its hyphens. Here, a word breaks only if it is wider than the line. */
export function commandHtml(command: string): HtmlValue {
  return command.split(/(\s+)/).map((word) => (word.includes('-') ? html`<span class="long">${word}</span>` : word));
}

/** Browsers break lines at spaces, hyphens and slashes: `2 MB/s` and `ci-200-jobs` stay whole. */
function wordsHtml(text: string): HtmlValue {
  return splitWords(text).map((word, i) => [
    i > 0 && ' ',
    /[ /-]/.test(word) && word.length <= MAX_UNBROKEN_CHARACTERS ? html`<span class="whole">${word}</span>` : word,
  ]);
}

export function sign(mark: Mark | undefined): HtmlValue {
  return (
    mark && html`<span class="sign ${mark}" role="img" aria-label="${MARKS[mark].word}">${MARKS[mark].sign}</span> `
  );
}

export function itemHtml({ title, text, aside, code, href }: Item): HtmlValue {
  const head = title === undefined ? prose(text) : html`<b>${prose(title)}</b>`;
  return [
    href === undefined ? head : html`<a href="${href}">${head}</a>`,
    title !== undefined && [' ', prose(text)],
    aside && html` <small class="source">${prose(aside)}</small>`,
    code && html`<pre><code>${commandHtml(code)}</code></pre>`,
  ];
}
