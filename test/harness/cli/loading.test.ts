/** What a command loads before it runs. Reads the static imports of the bundle. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { COMMAND_LOADERS } from '../../../src/harness/cli/load-command.ts';

const read = (file) => readFileSync(join(import.meta.dirname, '../../../dist/bundle/harness', file), 'utf8');
const ENTRY = 'own-process.js';

/** A text that only the code of each package has. */
const MARKERS = {
  zod: '$ZodError',
  yaml: 'YAMLParseError',
  grpc: 'grpc-node-js',
  execa: 'ExecaSyncError',
  histogram: 'V2CompressedEncodingCookieBase',
  vega: 'vega.github.io/schema/vega/',
  x509: 'TBSCertificate',
};

function loadedText(...files) {
  const loaded = new Set([ENTRY, ...files]);
  for (const file of loaded)
    for (const [, next] of read(file).matchAll(/(?<!then\(\(\) => [\w.(]*)require\("\.\/([^"]+)"\)/g)) loaded.add(next);
  return [...loaded].map(read).join('\n');
}

const chunkOf = (name) => new RegExp(String.raw`require\("\./([^"]+)"\)\)\)\.${name}\b`).exec(loadedText())[1];
const packagesOf = (name) => {
  const text = loadedText(chunkOf(name));
  return Object.keys(MARKERS).filter((key) => text.includes(MARKERS[key]));
};

it.each(Object.keys(COMMAND_LOADERS).filter((name) => name !== 'serve'))('%s loads no package for its help', (name) => {
  expect(packagesOf(`${name.toUpperCase()}_USAGE`)).toEqual([]);
});

it.each(['disks', 'plan'])('%s loads no schema, YAML, client, subprocess, chart or certificate code', (name) => {
  expect(packagesOf(`${name}Command`)).toEqual(['histogram']);
});

it('finds the packages that a run needs, and loads its charts only on first use', () => {
  expect(packagesOf('runCommand')).toEqual(['zod', 'yaml', 'grpc', 'execa', 'histogram']);
});
