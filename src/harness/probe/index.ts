/**
 * Disk probes: is the volume under this path fast enough for etcd, and how certain is that?
 *
 *   const probe = await runProbe({ path: '/var/lib/etcd' }, { clock: realClock(), random: seededRandom(1) });
 *
 * The resulting Probe has a verdict with a confidence interval of the p99, facts about the volume, and warnings. A probe writes only
 * into a new hidden directory under the path and removes it afterwards. If it was killed, the next probe removes the directory.
 *
 * Each kind of measurement is a recipe: one file in `recipes/`.
 */
export { compareWithFio, FIO_PAIRS_S, fioText } from './fio.ts';
export { parseFioOutput } from './fio-output.ts';
export { hostTree, recordFacts, type LiveEtcd, type Tree } from '../host/index.ts';
export { liveEtcdTexts, memberHealth, type MemberHealth } from './live-etcd.ts';
export { historyKey, volumeHistory, type HistoryRow } from './history.ts';
export { NEIGHBOURS } from './load/load.ts';
export { parseRecordSizes } from './load/record-sizes.ts';
export { otherToolText } from './other-tools.ts';
export { probePeer, probePeers, type PeerRtt } from './peers.ts';
export { parseBudget, WAL_BUDGETS } from './recipes/budgets.ts';
export { findRecipe, judgedLatency, judgedName, RECIPES, recipeView } from './recipes/index.ts';
export type { RecipeOptions, RecipeTable } from './recipes/recipe.ts';
export { runProbe, runProbes, usualProbeS } from './run-probe.ts';
export { DEFAULT_PROFILE, LIVE_RATE_PER_S } from './recipes/member.ts';
export { liveEtcdAt, type ProbeEnvironment, type ProbeOptions, type ProbeProgress } from './setup.ts';
export { modelFromProbe } from './save-model.ts';
export { AS_OWNER, probedDirectory } from './scratch.ts';
export { volumeOf } from './probe-document.ts';
export { lightSyncs, takeTurns, type Turns } from './turns.ts';
