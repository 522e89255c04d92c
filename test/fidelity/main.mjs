/**
 * Records what a real kube-apiserver sends to etcd, and stores a summary:
 *
 *     node test/fidelity/main.mjs --kubernetes FOLDER --kwok BINARY [--kwok-stages FOLDER] --endpoint HOST:PORT
 *                                 [--etcd-version TEXT] [--only SCENARIO]... [--keep FILE] [--output FILE]
 *     node test/fidelity/main.mjs --from FILE [--output FILE]       summarizes a recording that --keep stored
 *
 * FOLDER contains kube-apiserver, kube-controller-manager, kube-scheduler and kubectl. The etcd at HOST:PORT must be empty.
 * This takes about ten minutes. The tests use the summary in test/golden/kubernetes/kube-apiserver.json.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { distilled, record } from './record.ts';

const { values } = parseArgs({
  options: {
    kubernetes: { type: 'string' },
    kwok: { type: 'string' },
    'kwok-stages': { type: 'string' },
    endpoint: { type: 'string' },
    'etcd-version': { type: 'string', default: 'unknown' },
    only: { type: 'string', multiple: true, default: [] },
    keep: { type: 'string' },
    from: { type: 'string' },
    output: { type: 'string' },
  },
});
const recording = values.from === undefined ? await recorded() : deserialize(readFileSync(values.from));
if (values.keep !== undefined) writeFileSync(values.keep, serialize(recording));
const text = `${lines(distilled(recording), 4)}\n`;
if (values.output === undefined) console.log(text);
else writeFileSync(values.output, text);

async function recorded() {
  for (const name of ['kubernetes', 'kwok', 'endpoint']) {
    if (values[name] === undefined) throw new Error(`--${name} is missing`);
  }
  const recording = await record({
    binaries: { kubernetes: values.kubernetes, kwok: values.kwok, stages: values['kwok-stages'] },
    endpoint: values.endpoint,
    only: values.only,
    progress: (line) => console.error(line),
  });
  recording.versions.etcd = values['etcd-version'];
  return recording;
}

/** JSON with a line for each member in the outer `depth` levels. */
function lines(value, depth, indent = '') {
  if (depth === 0 || typeof value !== 'object') return JSON.stringify(value);
  const deeper = indent + '  ';
  const members = Object.entries(value).map(([name, member]) => {
    const inner = name === 'lives' || name === 'sizes' ? 1 : depth - 1;
    return `${deeper}${JSON.stringify(name)}: ${lines(member, inner, deeper)}`;
  });
  return `{\n${members.join(',\n')}\n${indent}}`;
}
