/**
 * Regenerates the example reports, the README's picture, and the samples in the README and the guides:
 *
 *     npm run peers -- 3.6.18 3.7.2 3.7.3 && npm run examples
 *
 * Takes about 16 minutes on an idle host, and needs Chromium in PATH and a writable /var/lib/etcd that no etcd uses.
 * The results stay in dist/examples/, and are only rendered again. Delete one to measure it again.
 */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { chromium } from 'playwright-core';
import { EXIT } from '../../dist/common/platform/process.js';
import { readResult, render } from '../../dist/harness/index.js';
import { consecutivePorts } from '../../dist/harness/measure/cluster/ports.js';
import { fillSamples } from './samples.mjs';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const RESULTS = at('dist/examples');
const VERDICT_EXIT_CODES = [EXIT.done, EXIT.inconclusive, EXIT.measuredFail];

/** A page can show the summary of each command, up to `sampleEnd`. */
const EXAMPLES = {
  probe: { command: 'probe /var/lib/etcd' },
  disk: { command: 'assess /var/lib/etcd', hasReport: true, picture: ['docs/report.webp', 'header'] },
  capacity: { command: 'probe /var/lib/etcd --jobs 100 --find-knee', hasReport: true },
  disks: { command: 'assess --disk-model nvme,ssd,gp3,io2', hasReport: true },
  gate: {
    command: 'gate --baseline ./etcd-3.7.3 --candidate ./etcd-3.7.2',
    hasReport: true,
    sampleEnd: 'go tool pprof',
  },
  plan: { command: 'plan --nodes 400 --instance m6i.xlarge --disk gp3', hasReport: true },
  diskTypes: { command: 'plan --jobs 200 --disk nvme,ssd,gp3,io2' },
  knee: {
    command: "run mixed-read-write --endpoints 127.0.0.1:2379 --set reads=0 --find-knee --slo 'p99<20ms'",
    needsEtcd: true,
  },
  sweep: {
    command:
      "run mixed-read-write --endpoints 127.0.0.1:2379 --set reads=0 --sweep clients=1,10,100,1000 --slo 'p99<20ms' --duration 10s",
    hasReport: true,
    needsEtcd: true,
  },
};

/** Stores the result without --json in its command, which a report shows. */
async function measure(file, { command, needsEtcd }) {
  // If another etcd had these ports, the run would write to it.
  if (needsEtcd) await consecutivePorts(2379, 2);
  // An earlier example's history would slow this one down, and take its room.
  rmSync(join(RESULTS, 'default.etcd'), { recursive: true, force: true });
  const inResults = execa({ cwd: RESULTS, reject: false });
  const etcd = needsEtcd ? inResults({ stdio: 'ignore' })`${at('dist/peers/3.6.18/etcd')}` : undefined;
  try {
    if (etcd) await inResults`${at('dist/peers/3.6.18/etcdctl')} endpoint health`;
    const line = `"$0" "$1" ${command} --json`;
    const { exitCode, stdout } = await inResults({ stderr: 'inherit' })`
      sh -c ${line} ${process.execPath} ${at('dist/main.js')}`;
    if (!VERDICT_EXIT_CODES.includes(exitCode)) throw new Error(`etcdmark ${command} exited with ${exitCode}`);
    writeFileSync(file, stdout.replaceAll(/ --json(?=")/g, ''));
  } finally {
    etcd?.kill();
    await etcd;
  }
}

async function savePicture(report, [file, selector]) {
  const executablePath = process.env.PATH.split(delimiter)
    .map((directory) => join(directory, 'chromium'))
    .find(existsSync);
  await using browser = await chromium.launch({ executablePath });
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, deviceScaleFactor: 1.5 });
  await page.goto(pathToFileURL(report).href);
  const clip = { ...(await page.locator(selector).first().boundingBox()), scale: 1.5 };
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send('Page.captureScreenshot', { format: 'webp', quality: 90, clip });
  writeFileSync(at(file), data, 'base64');
}

if (mkdirSync(RESULTS, { recursive: true }) !== undefined)
  for (const version of ['3.7.2', '3.7.3']) symlinkSync(`../peers/${version}/etcd`, join(RESULTS, `etcd-${version}`));
const summaries = new Map();
for (const [name, example] of Object.entries(EXAMPLES)) {
  const file = join(RESULTS, `${name}.json`);
  if (!existsSync(file)) await measure(file, example);
  const result = await readResult(file);
  const report = at(`reports/${name}.html`);
  if (example.hasReport) writeFileSync(report, await render(result, 'html'));
  if (example.picture) await savePicture(report, example.picture);
  const [summary] = (await render(result, 'text', { summary: true, width: 80 })).split(example.sampleEnd);
  summaries.set(name, summary);
}
for (const page of globSync(['README.md', 'docs/*.md'], { cwd: at('') }).map(at))
  writeFileSync(page, fillSamples(readFileSync(page, 'utf8'), summaries));
