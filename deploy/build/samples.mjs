/** The sample outputs in the README and the guides. */
const SAMPLE = /^(?<fence>```text example=(?<name>\w+)(?:,paragraphs=(?<paragraphs>\d+))?\n)[^]*?^```$/gm;

/**
 * Puts an example's summary into each block of a page that opens with "```text example=NAME". With ",paragraphs=2" after the name,
 * the block gets only the first two paragraphs.
 */
export function fillSamples(page, summaries) {
  return page.replaceAll(SAMPLE, (...match) => {
    const { fence, name, paragraphs = Infinity } = match.at(-1);
    if (!summaries.has(name)) throw new Error(`a sample names the unknown example ${name}`);
    const sample = summaries.get(name).trimEnd().split('\n\n').slice(0, Number(paragraphs)).join('\n\n');
    return `${fence}${sample}\n\`\`\``;
  });
}
