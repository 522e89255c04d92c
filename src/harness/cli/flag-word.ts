/** Splits one argument into its flag and its value. */

/** Flag names from earlier releases. They still work, but are hidden from the help. */
export const FLAG_ALIASES: Readonly<Record<string, string>> = { '--workers': '--generators' };

/** Splits an argument such as `--no-dryRun=1`, and normalizes the flag to its spelling in the help. */
export function splitFlag(word: string): { flag: string; isNegated: boolean; value: string | undefined } {
  const [typed = '', value] = word.split(/=(.*)/s);
  const dashed = typed.replace(/(?<=[a-z])[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  const flag = dashed.replace(/^--no-/, '--');
  return { flag: FLAG_ALIASES[flag] ?? flag, isNegated: flag !== dashed, value };
}
