// Times whole programs, and compares them round by round.
import { readFileSync } from 'node:fs';
import { median } from './load.mjs';

const TICKS_PER_S = 100;

/** The CPU time of all descendants that have exited. Source: proc(5), cutime and cstime. */
export function childrenCpuS() {
  const [user, system] = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ').slice(13);
  return (Number(user) + Number(system)) / TICKS_PER_S;
}

/** Prints and returns how long `act` took, and the CPU time of the processes that exited meanwhile. */
export async function timed(title, act) {
  const [startCpuS, startMs] = [childrenCpuS(), performance.now()];
  await act();
  const [cpuS, wallS] = [childrenCpuS() - startCpuS, (performance.now() - startMs) / 1_000];
  console.log(`${title}: ${cpuS.toFixed(2)} s of CPU in ${wallS.toFixed(2)} s`);
  return { cpuS, wallS };
}

export function printMedian(title, ratios) {
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(', ');
  console.log(`${title}: ${median(ratios).toFixed(2)} (rounds ${each})`);
}

/** `own` and `other` have one result of `timed` per round. */
export function printRatios(title, own, other) {
  const ratios = (field) => own.map((round, i) => round[field] / other[i][field]);
  printMedian(`${title}, time`, ratios('wallS'));
  printMedian(`${title}, CPU time`, ratios('cpuS'));
}
