/** Rules for the repository: what only some files may do, and names that must exist. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';

process.chdir(join(import.meta.dirname, '..'));

/** The files that may use argv, stdout and the exit code of the process. */
const OWNS_PROCESS =
  /^src\/(main|standalone\/main|server\/serve(-process)?|common\/platform\/process)\.ts$|^src\/harness\/cli\//;

const documents = [...readdirSync('.'), ...filesIn('docs')].filter((file) => file.endsWith('.md'));
const sources = filesIn('src').filter((file) => file.endsWith('.ts'));
const testCode = [...filesIn('test').filter((file) => /\.(ts|mjs)$/.test(file)), 'vitest.config.ts'];
const texts = new Map([...documents, ...sources, ...testCode].map((file) => [file, readFileSync(file, 'utf8')]));

describe('the repository', () => {
  it('has no source file that nothing imports', () => {
    const imported = new Set([...sources, ...testCode].flatMap((file) => importsOf(file)));
    // Processes and threads are started by path.
    const isEntry = /(-worker|-process|worker|main)\.ts$|\/index\.ts$|^src\/standalone\/(thread|lmdb-addon)\.ts$/;
    expect(sources.filter((file) => !imported.has(file) && !isEntry.test(file))).toEqual([]);
  });

  it('uses argv, stdout and exit codes only in the CLI and the process entry points', () => {
    const owned = /\bprocess\.(argv|exit|exitCode|stdout)\b|\bconsole\./;
    const wrong = sources
      .filter((file) => !OWNS_PROCESS.test(file))
      .filter((file) => owned.test(withoutComments(textOf(file))));
    expect(wrong).toEqual([]);
  });

  it('deletes files in only one module of the harness', () => {
    const deleting = /\b(rm|unlink)(Sync)?\(|\brm -/;
    const found = sources.filter((file) => file.startsWith('src/harness/') && deleting.test(textOf(file)));
    expect(found).toEqual(['src/harness/measure/host/temp-directory.ts']);
  });

  it('has no to-do markers, suppressed type checks or focused tests', () => {
    const leftover = /\b(TODO|FIXME|XXX)\b|@ts-(ignore|nocheck)|\b(describe|it|test)\.only\(/;
    const wrong = [...sources, ...testCode].filter((file) => leftover.test(textOf(file)));
    expect(wrong).toEqual(['test/tidy.test.ts']);
  });

  it.each(['conformance', 'simulation'])(
    'contains exactly one match for each source snippet that the %s tests patch to inject a bug',
    async (folder) => {
      const { PLANTED_FAULTS } = (await import(`./${folder}/planted-faults.mjs`)) as { PLANTED_FAULTS: PlantedFault[] };
      const wrong = PLANTED_FAULTS.flatMap(({ name, edits }) =>
        edits
          .filter(({ file, find }) => readFileSync(file, 'utf8').split(find).length !== 2)
          .map(({ file, find }) => `${name}: ${file} must contain this exactly once: ${find}`),
      );
      expect(wrong).toEqual([]);
    },
  );

  it('resolves every relative named import of the .mjs scripts in test/', () => {
    // No compiler checks these files.
    const wrong = testCode
      .filter((file) => file.endsWith('.mjs'))
      .flatMap((file) =>
        namedImports(file).flatMap(({ names, target }) => {
          if (!existsSync(target)) return [`${file} imports ${target}, which does not exist`];
          const exported = exportsOf(target);
          return names.filter((name) => !exported.has(name)).map((name) => `${target} does not export ${name}`);
        }),
      );
    expect(wrong).toEqual([]);
  });

  it('has every file that its code and documents name', () => {
    const path = /(?<![\w./@-])(src|test|profiles|docs)\/[\w./-]*\.(ts|mjs|md|json|yaml)\b/g;
    const inCode = [...sources, ...testCode].flatMap((file) =>
      [...textOf(file).matchAll(path)].map(([named]) => ({ file, named })),
    );
    const inDocuments = documents.flatMap((file) => namedPaths(file).map((named) => ({ file, named })));
    const wrong = [...inCode, ...inDocuments].filter(({ named }) => !existsSync(named));
    expect(wrong.map(({ file, named }) => `${file}: ${named}`)).toEqual([]);
  });

  it('has every npm script that its documents name', () => {
    const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: object };
    const wrong = documents.flatMap((file) =>
      [...textOf(file).matchAll(/npm run ([\w:-]+)/g)].map((match) => match[1]!).filter((name) => !(name in scripts)),
    );
    expect(wrong).toEqual([]);
  });
});

interface PlantedFault {
  readonly name: string;
  readonly edits: readonly { readonly file: string; readonly find: string }[];
}

function filesIn(folder: string): string[] {
  return readdirSync(folder).flatMap((entry) => {
    const path = join(folder, entry);
    return statSync(path).isDirectory() ? filesIn(path) : [path];
  });
}

function textOf(file: string): string {
  return texts.get(file)!;
}

/** The files that a file imports or re-exports. */
function importsOf(file: string): string[] {
  const statements = textOf(file).matchAll(/(?:from|import)\s*\(?\s*'(\.[^']+)'/g);
  return [...statements].map((match) => join(dirname(file), match[1]!));
}

/** Link targets and quoted paths. If a table row starts with a folder, its file names are relative to that folder. */
function namedPaths(document: string): string[] {
  const text = textOf(document);
  const links = [...text.matchAll(/\]\((?!https?:|#)([^)#]+)/g)].map((match) => join(dirname(document), match[1]!));
  const quoted = text.split('\n').flatMap((line) => {
    const names = [...line.matchAll(/`([\w./-]+(?:\/|\.\w+))`/g)].map((match) => match[1]!);
    const [, folder] = /^\| `([\w./-]+\/)` /.exec(line) ?? [];
    return names.map((name) => (folder === undefined || name === folder ? name : join(folder, name)));
  });
  return [...links, ...quoted.filter((path) => /^(src|test|docs|profiles)\//.test(path))];
}

/** The imports with names in braces. Compiled files in dist/ are replaced by their sources. */
function namedImports(file: string): { names: string[]; target: string }[] {
  return [...textOf(file).matchAll(/^import \{([^}]*)\} from '(\.[^']+)'/gm)].map(([, list, path]) => {
    const target = join(dirname(file), path!);
    return {
      names: listedNames(list!).map(([name]) => name),
      target: target.startsWith('dist/') ? target.replace('dist/', 'src/').replace(/\.js$/, '.ts') : target,
    };
  });
}

function exportsOf(file: string): Set<string> {
  const text = textOf(file);
  const declared = text.matchAll(/^export (?:async )?(?:function\*?|const|let|(?:abstract )?class) (\w+)/gm);
  const listed = [...text.matchAll(/^export \{([^}]*)\}/gm)].flatMap(([, list]) => listedNames(list!));
  const passedOn = [...text.matchAll(/^export \* from '([^']+)'/gm)].flatMap(([, target]) => [
    ...exportsOf(join(dirname(file), target!)),
  ]);
  return new Set([...[...declared].map((match) => match[1]!), ...listed.map(([, name]) => name), ...passedOn]);
}

/** The names in `{ a, b as c }`, each before and after the `as`. Leaves out types. */
function listedNames(list: string): [before: string, after: string][] {
  return withoutComments(list)
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '' && !entry.startsWith('type '))
    .map((entry) => entry.split(' as '))
    .map(([before, after]) => [before!, after ?? before!]);
}

function withoutComments(text: string): string {
  return text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/^\s*\/\/.*$|\s\/\/ .*$/gm, '');
}
