/** The manual: every command line in it parses, and every link resolves. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { render } from '../../../src/harness/index.ts';
import type { Result } from '../../../src/harness/results/result.ts';
import { composeProfile, dryRun, parseProfile, idleSourcesWarning } from '../../../src/harness/workload/index.ts';
import { MODELS } from '../../../src/harness/workload/models.ts';
import { optionsOf, parseOptions, wordsOf } from '../../support/command-lines.ts';
import { COMMANDS } from '../../support/commands.ts';

const ROOT = join(import.meta.dirname, '../../..');
const filesAt = (path: string): string[] =>
  statSync(path).isDirectory() ? readdirSync(path).flatMap((entry) => filesAt(join(path, entry))) : [path];
const isPage = (file: string): boolean => file.endsWith('.md');
const manual = filesAt(join(ROOT, 'docs')).filter(isPage);
const pages = [
  ...readdirSync(ROOT)
    .filter(isPage)
    .map((file) => join(ROOT, file)),
  ...manual,
];
const textOf = (page: string): string => readFileSync(page, 'utf8');

const blocks = pages.flatMap((page) => textOf(page).match(/```(?:sh|yaml)\n[^]*?```/g) ?? []);
const pasted = blocks.flatMap((block) =>
  [...block.matchAll(/(?:^|[|:-] |setsid |\.\/)etcdmark ([a-z][^\n]*)/gm)].map(([, line]) => line!),
);
const examples = COMMANDS.flatMap((command) => [command, ...(command.subcommands ?? [])]).flatMap((command) =>
  command.examples.map(([line]) => line),
);

it('finds at least 80 command examples in the docs', () => expect(pasted.length).toBeGreaterThanOrEqual(80));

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

interface Link {
  readonly target: string;
  readonly anchor: string | undefined;
}

function linksOf(page: string): Link[] {
  return [...textOf(page).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g)].map(([, path, anchor]) => ({
    target: path ? join(dirname(page), path) : page,
    anchor,
  }));
}

function isBroken({ target, anchor }: Link): boolean {
  return !existsSync(target) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
}

it.each(pages.map((page) => relative(ROOT, page)))('has only links that resolve in %s', (name) => {
  expect(linksOf(join(ROOT, name)).filter(isBroken)).toEqual([]);
});

it('lists every page of the manual in its index', () => {
  const index = join(ROOT, 'docs/README.md');
  const listed = [index, ...linksOf(index).map(({ target }) => target)];
  expect(manual.filter((page) => !listed.includes(page))).toEqual([]);
});

it('has every page and heading that the source, the manifests and the CI files name', () => {
  const files = ['src', 'deploy', 'templates', 'profiles', 'action.yml', '.ci'].flatMap((path) =>
    filesAt(join(ROOT, path)),
  );
  const named = files.flatMap((file) => {
    const text = textOf(file).replaceAll(/https?:\/\/(?!\S*\/etcdmark\/)\S+/g, '');
    return [...text.matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)].map(([, path, anchor]) => ({
      file,
      target: join(ROOT, path!),
      anchor,
    }));
  });
  expect(named).not.toEqual([]);
  expect(named.filter(isBroken)).toEqual([]);
});

/** Whether an entry of `files` in package.json covers a path. `npm pack` would tell, but it rebuilds dist/. */
function covers(entry: string, path: string): boolean {
  const pattern = entry
    .replaceAll(/^!?\/?|\/$/g, '')
    .replaceAll('.', '\\.')
    .replaceAll(/\*\*\/|\*/g, (stars) => (stars === '*' ? '[^/]*' : '(.*/)?'))
    .replaceAll(/\{(.*?)\}/g, (_, names: string) => `(${names.replaceAll(',', '|')})`);
  return new RegExp(`^${pattern}(/|$)`).test(path);
}

it('ships every page, and every file that a page links to', () => {
  const { files } = JSON.parse(textOf(join(ROOT, 'package.json'))) as { files: string[] };
  // npm always includes the last two.
  const entries = [...files, 'package.json', 'LICENSE'];
  const isShipped = (path: string): boolean =>
    entries.findLast((entry) => covers(entry, path))?.startsWith('!') === false;
  expect(['src/main.ts', 'deploy/build/setup.mjs'].filter(isShipped)).toEqual([]);

  const needed = [...pages, ...pages.flatMap(linksOf).map(({ target }) => target)];
  expect(needed.map((file) => relative(ROOT, file)).filter((path) => !isShipped(path))).toEqual([]);
});

it('has a valid example profile in docs/reference/profiles.md', () => {
  const [, yaml] = /```yaml\n([^]*?)```/.exec(textOf(join(ROOT, 'docs/reference/profiles.md')))!;
  const profile = composeProfile(parseProfile(parse(yaml!), 'mine.yaml'), () => undefined);
  expect(profile.sources).toHaveLength(2);
  expect(idleSourcesWarning({ profile, seed: 1 })).toBeUndefined();
});

it('generates requests with every source model from docs/examples/models.yaml', () => {
  const example = parse(textOf(join(ROOT, 'docs/examples/models.yaml'))) as { sources: { model: string }[] };
  expect(example.sources.map(({ model }) => model).toSorted()).toEqual(MODELS.map(({ name }) => name).toSorted());
  const profile = composeProfile(parseProfile(example, 'models.yaml'), () => undefined);
  expect(dryRun({ profile, seed: 1, rateScale: 1 }).sources.filter(({ requests }) => requests === 0)).toEqual([]);
  expect(idleSourcesWarning({ profile, seed: 1 })).toBeUndefined();
});

it('has under 30,000 words in the README and the manual', () => {
  const words = [join(ROOT, 'README.md'), ...manual].flatMap((page) => textOf(page).match(/\S+/g)!);
  expect(words.length).toBeLessThan(30_000);
});

describe('sample outputs', async () => {
  const { fillSamples } = (await import(join(ROOT, 'deploy/build/samples.mjs'))) as {
    fillSamples: (page: string, summaries: ReadonlyMap<string, string>) => string;
  };

  it('fills each marked block with its example’s summary, and changes nothing else', async () => {
    const stored = gunzipSync(readFileSync(join(ROOT, 'test/golden/report/measured', 'probe.json.gz')));
    const probe = await render(JSON.parse(stored.toString()) as Result, 'text', { summary: true, width: 80 });
    const summaries = new Map(Object.entries({ probe, plan: 'Costs $1.\n\nTable\n\nNotes\n' }));
    const page = (first: string, second: string): string =>
      `\`\`\`text example=probe\n${first}\`\`\`\n\n\`\`\`text\nKept\n\`\`\`\n\n\`\`\`text example=plan,paragraphs=2\n${second}\`\`\`\n`;
    expect(fillSamples(page('', 'Old\n'), summaries)).toBe(page(`${probe.trimEnd()}\n`, 'Costs $1.\n\nTable\n'));
  });

  it('rejects a block that names no example', () => {
    expect(() => fillSamples('```text example=porbe\n```\n', new Map())).toThrow('unknown example porbe');
  });

  it.each(['qualify-a-disk', 'gate-in-ci', 'plan-capacity', 'benchmark-a-cluster'])(
    'opens the result of %s',
    (guide) => {
      expect(textOf(join(ROOT, `docs/${guide}.md`))).toMatch(/Read the result\n\n(.*\n\n)?```text example=/);
    },
  );

  it('has no sample that `npm run examples` does not regenerate', () => {
    const typed = [join(ROOT, 'README.md'), ...manual].filter((page) => /^```text$/m.test(textOf(page)));
    expect(typed).toEqual([]);
  });
});
