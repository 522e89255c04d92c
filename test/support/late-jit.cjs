/**
 * Makes V8 optimize later and inline less in every Node.js process of a test. Most of them exit within seconds, before
 * optimized code repays the cost of compiling it. Later versions of Node.js have a cheaper compiler tier, and reject the
 * first flag.
 */
if (process.versions.node.startsWith('20.') && process.getBuiltinModule('node:worker_threads').isMainThread) {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  setFlagsFromString('--interrupt-budget=1000000');
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=150');
}
