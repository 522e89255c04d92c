/** Finds the etcd functions that cost more in the candidate, from the profiles of both sides. */
import { sum } from '../../../base/stats/index.ts';
import { SIDES, type CostKind, type Frame, type Side, type Suspect } from '../../../results/gate.ts';

export interface Stack {
  /** Go function names, outermost first. */
  readonly functions: readonly string[];
  /** Milliseconds per request, or bytes. */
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

const MAX_FUNCTIONS = 3;
const MAX_CALLERS = 2;
/** The minimum growth, in standard errors of the sampling. Among a few hundred functions, chance alone reaches three. */
const MIN_Z_SCORE = 3.5;
/** Assumed: a function is irrelevant if its growth is below this share of the total growth or of the largest single growth. */
const MIN_GROWTH_SHARE = 0.15;
/** Assumed: a function is only a wrapper if one callee accounts for this share of its growth. */
const WRAPPER_SHARE = 2 / 3;
/** A narrower frame would be under five pixels wide. */
const MIN_FRAME_SHARE = 0.005;

const ETCD_FUNCTION = /^(go\.etcd\.io\/|github\.com\/coreos\/(etcd|bbolt))/;

/**
 * Picks the profile that best explains a slowdown. CPU time and blocking come first. Lock contention results from those and is
 * always larger, so it is only used if nothing else explains enough of `lostMs`, the added latency per request.
 */
export function timeGrowth(stacks: Partial<Record<'cpu' | 'blocked' | 'locks', Stacks>>, lostMs: number): Growth {
  const [cpu, blocked, locks] = (['cpu', 'blocked', 'locks'] as const).map((cost) => diffProfiles(cost, stacks[cost]));
  const own = topGrowth(blocked!) > topGrowth(cpu!) ? blocked! : cpu!;
  const explains = topGrowth(own) > Math.max(0, MIN_GROWTH_SHARE * lostMs);
  return explains || topGrowth(locks!) === 0 ? own : locks!;
}

/** Picks the profile that best explains memory growth. Short-lived allocations also raise peak memory. */
export function memoryGrowth(stacks: Partial<Record<'heap' | 'allocations', Stacks>>): Growth {
  const [heap, allocations] = [diffProfiles('heap', stacks.heap), diffProfiles('allocations', stacks.allocations)];
  return topGrowth(heap) > 0 || topGrowth(allocations) === 0 ? heap : allocations;
}

function topGrowth({ functions: [first] }: Growth): number {
  return first === undefined ? 0 : first.candidate - first.baseline;
}

/**
 * Normalizes a Go function name to a form like `mvcc.(*store).Range`, because package paths and closure numbers change between
 * releases.
 */
export function shortName(name: string): string {
  return name
    .replace(/\[.*\]/, '')
    .replace(/\/v\d+\./, '.')
    .replace(/^.*\//, '')
    .replace(/(\.(func|deferwrap|gowrap)?\d+|-fm|-range\d+)+$/, '');
}

/** Cumulative cost per side, including callees. */
interface Tally extends Record<Side, number> {
  variance: number;
}

interface Node extends Tally {
  readonly callers: Map<string, Tally>;
  readonly callees: Map<string, Tally>;
}

const costIncrease = ({ baseline, candidate }: Tally): number => candidate - baseline;
const newTally = (): Tally => ({ baseline: 0, candidate: 0, variance: 0 });

/** Returns each function once, so that recursion and closures are not counted twice. */
function uniqueNames(functions: readonly string[]): string[] {
  return [...new Set(functions.map(shortName))];
}

function etcdFunctionNames({ functions }: Stack): string[] {
  return uniqueNames(functions.filter((name) => ETCD_FUNCTION.test(name)));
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
        const node = nodes.getOrInsertComputed(name, (): Node => ({
          ...newTally(),
          callers: new Map(),
          callees: new Map(),
        }));
        add(node);
        if (i > 0) add(node.callers.getOrInsertComputed(path[i - 1]!, newTally));
        if (i + 1 < path.length) add(node.callees.getOrInsertComputed(path[i + 1]!, newTally));
      }
    }
  }
  return nodes;
}

export function diffProfiles(cost: CostKind, stacks: Stacks = { baseline: [], candidate: [] }): Growth {
  const nodes = callGraph(stacks, etcdFunctionNames);
  const ownCost = (side: Side): number =>
    sum(stacks[side], (stack) => (etcdFunctionNames(stack).length > 0 ? stack.cost : 0));
  const allGrowth = ownCost('candidate') - ownCost('baseline');
  const byGrowth = [...nodes]
    .filter(
      ([, node]) =>
        ![...node.callees.values()].some((callee) => costIncrease(callee) >= WRAPPER_SHARE * costIncrease(node)),
    )
    .map(([name, node]) => ({ name, node, callers: traceCallers(name, nodes) }))
    .map((suspect) => ({ ...suspect, growth: cappedGrowth(suspect.node, suspect.callers, nodes, allGrowth) }))
    .filter(({ node, growth }) => growth > MIN_Z_SCORE * Math.sqrt(node.variance))
    .sort((a, b) => b.growth - a.growth);
  const minGrowth = MIN_GROWTH_SHARE * Math.max(allGrowth, byGrowth[0]?.growth ?? 0);
  const functions = byGrowth
    .filter(({ growth }) => growth >= minGrowth)
    .slice(0, MAX_FUNCTIONS)
    .map(({ name, node: { baseline, candidate }, callers }) => ({
      name,
      baseline,
      candidate,
      callers: callers.slice(0, MAX_CALLERS),
    }));
  return { cost, functions, frames: buildFrames(stacks) };
}

/** Returns the chain of callers through which the function grew most, nearest first. */
function traceCallers(name: string, nodes: ReadonlyMap<string, Node>): string[] {
  const chain = [name];
  for (;;) {
    const callers = [...nodes.get(chain.at(-1)!)!.callers].filter(([caller]) => !chain.includes(caller));
    const [next] = callers.sort(([, a], [, b]) => costIncrease(b) - costIncrease(a));
    if (next === undefined) return chain.slice(1);
    chain.push(next[0]);
  }
}

/**
 * A function that only the candidate has may just have been renamed, so its growth is capped at that of the nearest caller that
 * both sides have.
 */
function cappedGrowth(
  node: Node,
  callers: readonly string[],
  nodes: ReadonlyMap<string, Node>,
  allGrowth: number,
): number {
  if (node.baseline > 0) return costIncrease(node);
  const shared = callers.map((name) => nodes.get(name)!).find(({ baseline }) => baseline > 0);
  return Math.min(costIncrease(node), shared === undefined ? allGrowth : costIncrease(shared));
}

/**
 * Reduces a stack to etcd's functions plus the first library call. Work that etcd did not call, such as garbage collection,
 * becomes one frame.
 */
function flamePath(stack: Stack): string[] {
  const { functions } = stack;
  const library = functions[functions.findLastIndex((name) => ETCD_FUNCTION.test(name)) + 1];
  return [...etcdFunctionNames(stack), ...(library === undefined ? [] : [shortName(library)])];
}

/** Builds the flame graph of the candidate's stacks, with each frame before its children. */
function buildFrames(stacks: Stacks): Frame[] {
  const nodes = callGraph(stacks, flamePath);
  const total = sum(stacks.candidate, ({ cost }) => cost);
  const rounded = (share: number): number => Number(share.toFixed(4));
  const below = (paths: readonly { path: string[]; cost: number }[], depth: number, from: number): Frame[] => {
    const deeper = paths.filter(({ path }) => depth < path.length);
    const byName = Map.groupBy(deeper, ({ path }) => path[depth]!);
    let end = from;
    return [...byName.keys()].sort().flatMap((name) => {
      const share = sum(byName.get(name)!, ({ cost }) => cost) / total;
      const start = end;
      end += share;
      if (!(share >= MIN_FRAME_SHARE)) return [];
      const node = nodes.get(name)!;
      // A difference within the sampling noise counts as no change.
      const isClear = Math.abs(costIncrease(node)) > MIN_Z_SCORE * Math.sqrt(node.variance);
      const change = isClear ? costIncrease(node) / Math.max(node.baseline, node.candidate) : 0;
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
