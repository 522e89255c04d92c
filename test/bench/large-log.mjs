// Measures the time and the memory that `etcdmark diagnose` needs for a large log, and whether Ctrl-C stops it.
//
//   npm run bench -- large-log [MB, 1000]
//
// Every line is a slow request with its own time and duration, so none can be skipped. Needs Linux.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { writeSlowRequestLog } from './support/inputs.mjs';

const megabytes = Number(process.argv[2] ?? 1_000);
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-large-log-'));
process.once('exit', () => rmSync(folder, { recursive: true }));
process.once('SIGINT', () => process.exit(130));
const file = join(folder, 'etcd.log');
const lines = writeSlowRequestLog(file, megabytes);

async function diagnose(isInterrupted) {
  const child = spawn(process.execPath, ['dist/main.js', 'diagnose', '--offline', '--json', '--log', file]);
  let [startMs, peakMb, stdout] = [Date.now(), 0, ''];
  child.stdout.on('data', (part) => (stdout += part));
  child.stderr.pipe(process.stderr);
  if (isInterrupted) child.stderr.once('data', () => child.kill('SIGINT') && (startMs = Date.now()));
  const looking = setInterval(() => {
    const kib = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[1];
    if (kib !== undefined) peakMb = (kib * 1_024) / 1e6;
  }, 20);
  child.once('exit', () => clearInterval(looking));
  const [exitCode] = await once(child, 'close');
  return {
    exitCode,
    peakMb,
    seconds: (Date.now() - startMs) / 1_000,
    counted: JSON.parse(stdout).log.slowRequests.count,
  };
}

const { seconds, peakMb, counted } = await diagnose(false);
console.log(
  `${megabytes} MB: ${seconds.toFixed(1)} s, ${peakMb.toFixed(0)} MB of memory, ${counted} of ${lines} lines counted`,
);
const stopped = await diagnose(true);
console.log(`Ctrl-C: exit code ${stopped.exitCode} after ${stopped.seconds.toFixed(1)} s`);
process.exitCode = seconds < 30 && peakMb < 200 && counted === lines && stopped.exitCode === 130 ? 0 : 1;
