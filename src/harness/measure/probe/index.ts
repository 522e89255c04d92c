/**
 * Disk probes: is the volume under this path fast enough for etcd, and how certain is that?
 *
 *   const measured = await measureProbe({ path: '/var/lib/etcd' }, { clock: realClock(), random: seededRandom(1) });
 *
 * The result has the latencies, and facts about the volume. A probe writes only
 * into a new hidden directory under the path and removes it afterwards. If it was killed, the next probe removes the directory.
 *
 * Each kind of measurement is a recipe: one file in `recipes/`.
 */
export { compareWithFio, FIO_PAIRS_S } from './fio.ts';
export { parseFioOutput } from './fio-output.ts';
export { hostTree, recordFacts, type LiveEtcd, type Tree } from '../host/index.ts';
export { memberHealth, type MemberHealth } from './live-etcd.ts';
export { NEIGHBOURS } from './load/load.ts';
export { parseRecordSizes } from './load/record-sizes.ts';
export { otherToolText } from './other-tools.ts';
export { probePeer, probePeers, type PeerRtt } from './peers.ts';
export { parseBudget, WAL_BUDGETS } from './recipes/budgets.ts';
export type { RecipeOptions } from './recipes/recipe.ts';
export { measureProbe, expectedProbeS } from './run-probe.ts';
export { LIVE_RATE_PER_S, MIN_COMPLETE_PROBE_S } from './recipes/member.ts';
export { DEFAULT_PROFILE } from '../../workload/profiles/names.ts';
export { liveEtcdAt, type ProbeEnvironment, type ProbeOptions, type ProbeProgress } from './setup.ts';
export { NotOwnerError, probedDirectory } from './scratch.ts';
export { describeVolume } from './probe-document.ts';
export { lightSyncs, takeTurns, type Turns } from './turns.ts';
