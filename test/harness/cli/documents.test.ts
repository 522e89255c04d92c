/** The manual: every command line in it parses, and every link resolves. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { composeProfile, dryRun, parseProfile, idleSourcesWarning } from '../../../src/harness/workload/index.ts';
import { MODELS } from '../../../src/harness/workload/models.ts';
import { optionsOf, parseOptions, wordsOf } from '../../support/command-lines.ts';
import { COMMANDS } from '../../support/commands.ts';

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
const examples = COMMANDS.flatMap((command) => [command, ...(command.subcommands ?? [])]).flatMap((command) =>
  command.examples.map(([line]) => line),
);

it('finds more than 80 command examples in the docs', () => expect(pasted.length).toBeGreaterThan(80));

it.each([...new Set([...pasted, ...examples])].filter((line) => !line.startsWith('serve')))(
  'parses the documented command %s',
  (line) => {
    const [name, ...words] = wordsOf(line);
    expect(() => parseOptions(optionsOf(name!), words, name!)).not.toThrow();
  },
);

it('uses only existing flags in inline commands in the docs', () => {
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

it('has valid example profiles in docs/reference/profiles.md, which generate requests with every source model', () => {
  const [app, mine, more] = [...textOf(join(ROOT, 'docs/reference/profiles.md')).matchAll(/```yaml\n([^]*?)```/g)].map(
    ([, yaml]) => parse(yaml!) as { objects: object; sources: { model: string }[] },
  );
  expect(composeProfile(parseProfile(app, 'app.yaml'), () => undefined).sources).toHaveLength(1);
  const models = [...mine!.sources, ...more!.sources].map(({ model }) => model);
  expect(models.toSorted()).toEqual(MODELS.map(({ name }) => name).toSorted());
  for (const source of more!.sources) {
    const written = { ...mine, objects: { ...mine!.objects, ...more!.objects }, sources: [...mine!.sources, source] };
    const profile = composeProfile(parseProfile(written, 'mine.yaml'), () => undefined);
    expect(dryRun({ profile, seed: 1, rateScale: 1 }).sources[1]!.requests, source.model).toBeGreaterThan(0);
    expect(idleSourcesWarning({ profile, seed: 1 })).toBeUndefined();
  }
});
