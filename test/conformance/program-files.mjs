/** Makes copies of the built server with a fault in them. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL, URL } from 'node:url';
import ts from 'typescript';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
/** Folders of dist that a copy of the server does not need. The bundle would run without the fault. */
const NOT_COPIED = new Set(['bundle', 'conformance', 'peers', 'simulation', 'test-types']);

const OPTIONS = {
  target: ts.ScriptTarget.ES2025,
  module: ts.ModuleKind.ESNext,
  verbatimModuleSyntax: true,
  rewriteRelativeImportExtensions: true,
};

/** Copies the build of `program` and applies the fault's edits. Each `find` must occur exactly once in its file. */
export function faultyProgram({ name, edits }, program) {
  const dist = dirname(fileURLToPath(program));
  const folders = join(ROOT, 'dist/conformance');
  mkdirSync(folders, { recursive: true });
  const root = mkdtempSync(join(folders, `fault-${process.pid}-`));
  const folder = join(root, 'dist');
  // The server reads its version from package.json.
  cpSync(join(dist, '../package.json'), join(root, 'package.json'));
  for (const entry of readdirSync(dist, { withFileTypes: true })) {
    const isNeeded = entry.name === 'main.js' || (entry.isDirectory() && !NOT_COPIED.has(entry.name));
    if (!isNeeded) continue;
    cpSync(join(dist, entry.name), join(folder, entry.name), { recursive: true });
  }
  const sources = new Map();
  for (const { file, find, replace } of edits) {
    const source = sources.get(file) ?? readFileSync(join(ROOT, file), 'utf8');
    const count = source.split(find).length - 1;
    if (count !== 1)
      throw new Error(`planted fault '${name}': ${file} must contain this once, not ${count} times: ${find}`);
    sources.set(
      file,
      source.replace(find, () => replace),
    );
  }
  for (const [file, source] of sources) {
    write(join(folder, relative('src', file).replace(/\.ts$/, '.js')), transpile(file, source));
  }
  return {
    program: pathToFileURL(join(folder, 'main.js')).href,
    remove: () => rmSync(root, { recursive: true, force: true }),
  };
}

function transpile(path, source) {
  return ts.transpileModule(source, { fileName: path, compilerOptions: OPTIONS }).outputText;
}

function write(path, code) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, code);
}
