/** Joins messages into running text. One that ends in a command has no period, and gets one if another message follows. */
export function joinSentences(messages: readonly (string | false | null | undefined)[]): string {
  const texts = messages.flatMap((text) => text || []);
  return texts.map((text, i) => (i === texts.length - 1 || /[.!?:]$/.test(text) ? text : `${text}.`)).join(' ');
}
