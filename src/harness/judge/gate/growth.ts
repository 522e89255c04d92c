/** Which of etcd's functions cost more in the candidate, from the stacks that its profiler has sampled on both sides. */
import { sum } from '../../results/stats/index.ts';
import { SIDES, type CostKind, type Frame, type Side, type Suspect } from '../../results/gate.ts';

export interface Stack {
  /** As Go names them, from the outermost to the innermost. */
  readonly functions: readonly string[];
  /** Milliseconds for a request, or bytes. */
  readonly cost: number;
  /** How many samples the cost is estimated from. */
  readonly samples: number;
}

export type Stacks = Readonly<Record<Side, readonly Stack[]>>;

export interface Growth {
  readonly cost: CostKind;
  readonly functions: readonly Suspect[];
  readonly frames: readonly Frame[];
}

const MOST_FUNCTIONS = 3;
const MOST_CALLERS = 2;
/** In standard errors of the sampling. Among a few hundred functions, chance alone reaches three. */
const LEAST_ERRORS = 3.5;
/** Assumed: a function with less, of the growth of all or of the one that grew most, explains nothing. */
const LEAST_SHARE = 0.15;
/** Assumed: a function that passes this much of its growth on to one other function is only a wrapper. */
const WRAPPER_SHARE = 2 / 3;
/** A narrower frame is less than five pixels. */
const LEAST_FRAME_SHARE = 0.005;

const OF_ETCD = /^(go\.etcd\.io\/|github\.com\/coreos\/(etcd|bbolt))/;

/**
 * What etcd does itself comes first, as CPU time or as sleeps and system calls. Waits for a lock follow from that and are always
 * larger, so they count only if nothing else explains a share of `lostMs`, the time by which a request got slower.
 */
export function timeGrowth(stacks: Partial<Record<'cpu' | 'blocked' | 'locks', Stacks>>, lostMs: number): Growth {
  const [cpu, blocked, locks] = (['cpu', 'blocked', 'locks'] as const).map((cost) => growthOf(cost, stacks[cost]));
  const own = largest(blocked!) > largest(cpu!) ? blocked! : cpu!;
  const explains = largest(own) > Math.max(0, LEAST_SHARE * lostMs);
  return explains || largest(locks!) === 0 ? own : locks!;
}

/** Memory that is freed at once raises a peak too. */
export function memoryGrowth(stacks: Partial<Record<'heap' | 'allocations', Stacks>>): Growth {
  const [heap, allocations] = [growthOf('heap', stacks.heap), growthOf('allocations', stacks.allocations)];
  return largest(heap) > 0 || largest(allocations) === 0 ? heap : allocations;
}

function largest({ functions: [first] }: Growth): number {
  return first === undefined ? 0 : first.candidate - first.baseline;
}

/** `mvcc.(*store).Range`: packages have moved between releases, and the numbers of closures change. */
export function shortName(name: string): string {
  return name
    .replace(/\[.*\]/, '')
    .replace(/\/v\d+\./, '.')
    .replace(/^.*\//, '')
    .replace(/(\.(func|deferwrap|gowrap)?\d+|-fm|-range\d+)+$/, '');
}

/** Costs with everything that is called. */
interface Tally extends Record<Side, number> {
  variance: number;
}

interface Node extends Tally {
  readonly callers: Map<string, Tally>;
  readonly callees: Map<string, Tally>;
}

const grown = ({ baseline, candidate }: Tally): number => candidate - baseline;
const newTally = (): Tally => ({ baseline: 0, candidate: 0, variance: 0 });

function entryOf<T>(map: Map<string, T>, key: string, make: () => T): T {
  if (!map.has(key)) map.set(key, make());
  return map.get(key)!;
}

/** Each function once, so that neither recursion nor a closure counts twice. */
function namesOf(functions: readonly string[]): string[] {
  return [...new Set(functions.map(shortName))];
}

function ownNames({ functions }: Stack): string[] {
  return namesOf(functions.filter((name) => OF_ETCD.test(name)));
}

function callGraph(stacks: Stacks, pathOf: (stack: Stack) => string[]): Map<string, Node> {
  const nodes = new Map<string, Node>();
  for (const side of SIDES) {
    for (const stack of stacks[side]) {
      const add = (tally: Tally): void => {
        tally[side] += stack.cost;
        tally.variance += stack.cost ** 2 / Math.max(1, stack.samples);
      };
      const path = pathOf(stack);
      for (const [i, name] of path.entries()) {
        const node = entryOf(nodes, name, (): Node => ({ ...newTally(), callers: new Map(), callees: new Map() }));
        add(node);
        if (i > 0) add(entryOf(node.callers, path[i - 1]!, newTally));
        if (i + 1 < path.length) add(entryOf(node.callees, path[i + 1]!, newTally));
      }
    }
  }
  return nodes;
}

export function growthOf(cost: CostKind, stacks: Stacks = { baseline: [], candidate: [] }): Growth {
  const nodes = callGraph(stacks, ownNames);
  const ownCost = (side: Side): number => sum(stacks[side], (stack) => (ownNames(stack).length > 0 ? stack.cost : 0));
  const allGrowth = ownCost('candidate') - ownCost('baseline');
  const grownMost = [...nodes]
    .filter(([, node]) => ![...node.callees.values()].some((callee) => grown(callee) >= WRAPPER_SHARE * grown(node)))
    .map(([name, node]) => ({ name, node, callers: callersOf(name, nodes) }))
    .map((one) => ({ ...one, growth: believedGrowth(one.node, one.callers, nodes, allGrowth) }))
    .filter(({ node, growth }) => growth > LEAST_ERRORS * Math.sqrt(node.variance))
    .sort((a, b) => b.growth - a.growth);
  const least = LEAST_SHARE * Math.max(allGrowth, grownMost[0]?.growth ?? 0);
  const functions = grownMost
    .filter(({ growth }) => growth >= least)
    .slice(0, MOST_FUNCTIONS)
    .map(({ name, node: { baseline, candidate }, callers }) => ({
      name,
      baseline,
      candidate,
      callers: callers.slice(0, MOST_CALLERS),
    }));
  return { cost, functions, frames: framesOf(stacks) };
}

/** Those through which it grew most, from the nearest on. */
function callersOf(name: string, nodes: ReadonlyMap<string, Node>): string[] {
  const chain = [name];
  for (;;) {
    const callers = [...nodes.get(chain.at(-1)!)!.callers].filter(([caller]) => !chain.includes(caller));
    const [next] = callers.sort(([, a], [, b]) => grown(b) - grown(a));
    if (next === undefined) return chain.slice(1);
    chain.push(next[0]);
  }
}

/** A function that only the candidate has may have been renamed. It cannot have added more than the nearest caller that both have. */
function believedGrowth(
  node: Node,
  callers: readonly string[],
  nodes: ReadonlyMap<string, Node>,
  allGrowth: number,
): number {
  if (node.baseline > 0) return grown(node);
  const shared = callers.map((name) => nodes.get(name)!).find(({ baseline }) => baseline > 0);
  return Math.min(grown(node), shared === undefined ? allGrowth : grown(shared));
}

/** etcd's functions and the library call that they end in. Work that etcd did not call, such as Go's collector, is one frame. */
function flamePath(stack: Stack): string[] {
  const { functions } = stack;
  const library = functions[functions.findLastIndex((name) => OF_ETCD.test(name)) + 1];
  return [...ownNames(stack), ...(library === undefined ? [] : [shortName(library)])];
}

/** The candidate's stacks as a tree, each frame before its children. */
function framesOf(stacks: Stacks): Frame[] {
  const nodes = callGraph(stacks, flamePath);
  const total = sum(stacks.candidate, ({ cost }) => cost);
  const rounded = (share: number): number => Number(share.toFixed(4));
  const below = (paths: readonly { path: string[]; cost: number }[], depth: number, from: number): Frame[] => {
    const byName = new Map<string, (typeof paths)[number][]>();
    for (const one of paths) if (depth < one.path.length) entryOf(byName, one.path[depth]!, () => []).push(one);
    let end = from;
    return [...byName.keys()].sort().flatMap((name) => {
      const share = sum(byName.get(name)!, ({ cost }) => cost) / total;
      const start = end;
      end += share;
      if (!(share >= LEAST_FRAME_SHARE)) return [];
      const node = nodes.get(name)!;
      // What sampling alone can do is no change.
      const isClear = Math.abs(grown(node)) > LEAST_ERRORS * Math.sqrt(node.variance);
      const change = isClear ? grown(node) / Math.max(node.baseline, node.candidate) : 0;
      const frame = { name, depth, start: rounded(start), share: rounded(share), change: rounded(change) };
      return [frame, ...below(byName.get(name)!, depth + 1, start)];
    });
  };
  return below(
    stacks.candidate.map((stack) => ({ path: flamePath(stack), cost: stack.cost })),
    0,
    0,
  );
}
