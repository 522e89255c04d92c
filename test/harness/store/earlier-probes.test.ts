/** Probes that earlier releases stored. Those in earlier-probes/ have checks, but none with a doubt or a next step. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { render } from '../../../src/harness/jobs/reports.ts';
import { parseStoredProbe } from '../../../src/harness/store/parse-result.ts';

const probes = ['earlier-probes', '../../golden/released'].flatMap((folder) => {
  const names = readdirSync(join(import.meta.dirname, folder), { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => /(^|\/)probe-.*\.json/.test(name))
    .map((name) => {
      const bytes = readFileSync(join(import.meta.dirname, folder, name));
      return {
        name,
        probe: parseStoredProbe((name.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString(), name),
      };
    });
});

it.each(probes)(
  'the stored disk test $name renders with its original verdict, and with advice if inconclusive',
  async ({ probe }) => {
    const sign = { pass: '✓', fail: '✗', inconclusive: '?' }[probe.verdict];
    const summary = await render(probe, 'text', { summary: true, width: 200 });
    expect([summary[0], /^Disk {2}(\S) /m.exec(summary)![1]], summary).toEqual([sign, sign]);
    expect(summary + (await render(probe, 'text'))).not.toMatch(/undefined|NaN/);
    if (probe.verdict !== 'inconclusive' || probe.partial) return;
    expect(summary.replaceAll(/\s+/g, ' ')).toMatch(
      /^[^✗]*: (there are too few samples[^✗]*--duration 5m|the CPU was busy[^✗]*Stop other work|the probe was waiting for CPU[^✗]*Stop other processes)/,
    );
  },
);

it.each([
  ['ladder', /p99 +10\.8 ms +limit 10 ms/],
  ['backend', /Backend commit p99 +29\.6 ms +limit 25 ms/],
])(
  'shows the metric that decided the verdict, and its limit, for a stored disk test of type %s',
  async (recipe, row) => {
    const { probe } = probes.find((one) => one.name.startsWith('e1e1bbc') && one.probe.recipe === recipe)!;
    expect(await render(probe, 'text', { summary: true })).toMatch(row);
  },
);
