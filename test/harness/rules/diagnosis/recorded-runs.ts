/** The runs in runs/ are recordings of `npm run bench -- causes`: three members of etcd 3.6.16 with the planted cause of their name. */
import { readdirSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import type { Run } from '../../../../src/harness/results/run/index.ts';

const FOLDER = new URL('runs/', import.meta.url);
export const RECORDED = readdirSync(FOLDER).map((file) => file.replace('.json.gz', ''));
export const recorded = (name: string): Run =>
  JSON.parse(gunzipSync(readFileSync(new URL(`${name}.json.gz`, FOLDER))).toString()) as Run;

type Metrics = Record<string, number>;
export const withMetrics = (run: Run, change: (metrics: Metrics) => Metrics): Run => ({
  ...run,
  samples: run.samples!.map((sample) => ({ ...sample, metrics: change(sample.metrics) })),
});
export const without = (run: Run, names: RegExp): Run =>
  withMetrics(run, (metrics) => Object.fromEntries(Object.entries(metrics).filter(([name]) => !names.test(name))));
