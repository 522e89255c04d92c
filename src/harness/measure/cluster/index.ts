/**
 * The target of a workload: the bundled cluster, a real etcd binary, or a running cluster.
 *
 * `startTarget` resolves when all members are healthy, and otherwise throws OperationError with log lines. Started
 * members listen only on the loopback interface. They and their data are removed by `stop`, after a failed start, and
 * when this process exits for any reason.
 */
import { resolve } from 'node:path';
import { isSea } from 'node:sea';
import { loadEmbeddedAddon } from '../../../common/platform/embedded-addon.ts';
import { OperationError } from '../../../common/base/errors.ts';
import type { DiskModel } from '../../../common/disk-models/index.ts';
import { isModelFile } from '../../../common/disk-models/volume-names.ts';
import { ownProgram, type Program } from '../host/own-program.ts';
import { assertExecutable } from './member-process.ts';
import { connectToCluster } from './running/target.ts';
import { spawnCluster, type StartOptions } from './spawned.ts';
import type { StartedSpec, Target, TargetSpec } from './target.ts';
import { configure, loadConfigFile } from './config-file.ts';
import { readModel } from './read-model.ts';
import { admit } from './admission.ts';
import { assertDelayed, planFsyncDelay, whyNoFsyncDelay } from './fsync-delay.ts';

export { whyNoFsyncDelay };
export { walSizeBytes } from './wal-size.ts';
export { DataDirectoryError, VolumeFaultError, removalError, volumeFault, parseMemberSettings } from './spawned.ts';
export { TOKEN_KINDS, type TokenKind } from './auth.ts';
export { membersWithMetrics } from './target.ts';
export { endpointUrls } from './running/urls.ts';
export { httpGet } from './http.ts';
export { releasedEtcd } from './release.ts';
export { RELEASES_URL } from './releases-url.ts';
export type { Member } from './member.ts';
export type { ListedRange, MemberFaults, StartedSpec, Target, TargetSpec } from './target.ts';

/** Semi-space size in MiB. Node's default of 16 costs each member 25 MiB more and is no faster. */
const SEMI_SPACE_FLAG = '--max-semi-space-size=2';

export async function startTarget(given: TargetSpec, options: StartOptions): Promise<Target> {
  if (given.kind === 'endpoints') return connectToCluster(given.connection, options.readyTimeoutMs);
  const { spec } = await configure(loadConfigFile(given));
  const program = spec.kind === 'etcd' ? { file: spec.binary, args: [] } : bundledServer();
  const { diskModel, flags = [] } = spec;
  if (diskModel === undefined) return spawnCluster(program, spec, options);
  await checkStartedSpec(spec);
  const model = readModel(diskModel);
  const { name, confidence, objection } = model;
  const flag = `--experiment-disk-model=${isModelFile(diskModel) ? resolve(diskModel) : diskModel}`;
  return {
    ...(spec.kind === 'etcd'
      ? await spawnDelayed(program, spec, model, options)
      : await spawnCluster(program, { ...spec, flags: [...flags, flag] }, options)),
    diskModel: name,
    diskModelConfidence: confidence,
    ...(objection?.verdict === 'fail' && { diskModelFault: { text: objection.text, profile: objection.profile } }),
    ...(objection?.verdict === 'inconclusive' &&
      objection.kind === 'durability' && { diskModelFault: { text: objection.text, isDurabilityUnknown: true } }),
  };
}

async function spawnDelayed(etcd: Program, spec: StartedSpec, model: DiskModel, options: StartOptions): Promise<Target> {
  const { dataRoot, walRoot = dataRoot } = admit(spec);
  const { fsyncDelay, tracer } = planFsyncDelay(model, walRoot, options.clock);
  await using onFailure = new AsyncDisposableStack();
  const target = onFailure.use(await spawnCluster({ ...etcd, tracer }, spec, options));
  await assertDelayed(target, fsyncDelay);
  onFailure.move();
  return { ...target, fsyncDelay };
}

/** Throws the same errors as `startTarget` if the server cannot be executed, or the disk model cannot be simulated. */
export async function checkStartedSpec(spec: StartedSpec): Promise<void> {
  if (spec.kind === 'etcd') await assertExecutable(spec.binary);
  else bundledServer();
  if (spec.diskModel === undefined) return;
  const { name } = readModel(spec.diskModel);
  const obstacle = spec.kind === 'etcd' ? await whyNoFsyncDelay() : undefined;
  if (obstacle !== undefined)
    throw new OperationError(`cannot simulate the disk ${name} for a real etcd, because ${obstacle}`);
}

/** Throws OperationError if the standalone executable cannot run the server on this host. */
function bundledServer(): Program {
  if (isSea()) loadEmbeddedAddon();
  const program = ownProgram('server/serve-process.js', [SEMI_SPACE_FLAG]);
  return { ...program, args: [...program.args, 'serve'] };
}
export { readFreeBytes } from '../host/etcd-volumes.ts';
