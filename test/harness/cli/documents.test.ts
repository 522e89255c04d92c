/** The manual: every command line in it parses, every link resolves, and it stays short. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { parseOptions } from '../../../src/harness/cli/command-line.ts';
import { GLOBAL_OPTIONS } from '../../../src/harness/cli/command.ts';
import { COMMANDS } from '../../../src/harness/cli/program.ts';
import { existingDirectory, type OptionTable } from '../../../src/harness/tasks/options.ts';
import { parseProfile } from '../../../src/harness/workload/index.ts';

const ROOT = join(import.meta.dirname, '../../..');
const pagesIn = (folder: string): string[] =>
  readdirSync(join(ROOT, folder))
    .filter((file) => file.endsWith('.md'))
    .map((file) => join(ROOT, folder, file));
const pages = [...pagesIn('.'), ...pagesIn('docs')];
const textOf = (page: string): string => readFileSync(page, 'utf8');

const blocks = pages.flatMap((page) => textOf(page).match(/```(?:sh|yaml)\n[^]*?```/g) ?? []);
const pasted = blocks.flatMap((block) =>
  [...block.matchAll(/(?:^|[|:-] |setsid |\.\/)etcdmark ([a-z][^\n]*)/gm)].map(([, line]) => line!),
);
const examples = COMMANDS.flatMap((command) => command.examples.map(([line]) => line));

/** The words up to a comment, a redirection or the next command. */
function wordsOf(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|\S)+/g)!;
  const end = words.findIndex((word) => /^(?:[#>|&]|2>)/.test(word));
  return words.slice(0, end === -1 ? undefined : end).map((word) => word.replace(/^(['"])(.*)\1$/, '$2'));
}

function optionsOf(name: string): OptionTable {
  const options = Object.entries({ ...COMMANDS.find((command) => command.name === name)!.options, ...GLOBAL_OPTIONS });
  // The directories of the examples are not on this machine.
  return Object.fromEntries(
    options.map(([key, one]) => [
      key,
      one.placeholder === existingDirectory.placeholder ? { ...one, read: String } : one,
    ]),
  );
}

it('has command lines', () => expect(pasted.length).toBeGreaterThan(80));

it.each([...new Set([...pasted, ...examples])].filter((line) => !line.startsWith('serve')))('etcdmark %s', (line) => {
  const [name, ...words] = wordsOf(line);
  expect(() => parseOptions(optionsOf(name!), words, name!)).not.toThrow();
});

it('names only flags that exist in the commands within its sentences', () => {
  const named = pages.flatMap((page) => [...textOf(page).matchAll(/`etcdmark (?!serve)([a-z]+) ([^`\n]+)`/g)]);
  const unknown = named.flatMap(([line, name, rest]) => {
    const known = ['--help', ...Object.values(optionsOf(name!)).map(({ flag }) => flag)];
    return wordsOf(rest!).some((word) => word.startsWith('--') && !known.includes(word.split('=')[0]!)) ? line : [];
  });
  expect(unknown).toEqual([]);
});

/** As GitHub makes them. */
function anchorsOf(page: string): string[] {
  const headings = [
    ...textOf(page)
      .replaceAll(/```[^]*?```/g, '')
      .matchAll(/^#+ (.*)$/gm),
  ];
  return headings.map(([, text]) =>
    text!
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

it.each(pages.map((page) => relative(ROOT, page)))('has only links that resolve in %s', (name) => {
  const page = join(ROOT, name);
  const broken = [...textOf(page).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g)].filter(([, path, anchor]) => {
    const target = path ? join(dirname(page), path) : page;
    return !existsSync(target) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
  });
  expect(broken.map(([link]) => link)).toEqual([]);
});

it('shows a profile that is valid', () => {
  const [, yaml] = /```yaml\n([^]*?)```/.exec(textOf(join(ROOT, 'docs/profiles.md')))!;
  expect(parseProfile(parse(yaml!), 'mine.yaml').sources).toHaveLength(1);
});

it('is no longer than 22,000 words', () => {
  const manual = [join(ROOT, 'README.md'), ...pagesIn('docs')].map(textOf).join('\n');
  expect(manual.match(/\S+/g)!.length).toBeLessThanOrEqual(22_000);
});
