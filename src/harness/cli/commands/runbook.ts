/** `etcdmark runbook`: prints or executes a maintenance procedure for a cluster. */
import { randomBytes } from 'node:crypto';
import { errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import { readBolt } from '../../../common/bolt/reader.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { scanBackup } from '../../measure/backup/inspect.ts';
import { unpackBackup } from '../../measure/backup/unpack.ts';
import { controlOptions, EndpointError } from '../../measure/cluster/control/index.ts';
import type { RunningCluster } from '../../measure/cluster/running/read-cluster.ts';
import { assertOneCluster, TwoClustersError } from '../../measure/cluster/running/target.ts';
import { clusterWarnings } from '../../measure/cluster/running/warnings.ts';
import { storedMembers, type StoredMember } from '../../measure/cluster/stored-members.ts';
import { pasteable } from '../../report/formats/characters.ts';
import { readClusterState, stoppedCluster } from '../../jobs/operations/runbook/cluster-state.ts';
import { runSteps } from '../../jobs/operations/runbook/run.ts';
import {
  usesVendorProcedure,
  runbookToRun,
  writeRunbook,
  type Snapshot,
} from '../../jobs/operations/runbook/runbooks.ts';
import { RUNBOOKS } from '../../jobs/operations/runbook/catalog.ts';
import { clusterSettings } from '../../measure/setup/targets/target-options.ts';
import { withHeadline } from '../../jobs/headline.ts';
import { defineCommand, jsonText, type CommandContext } from '../command.ts';
import { defineGroup, subcommandName } from '../group.ts';
import { print } from '../print.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { commandTarget } from '../../measure/cluster/command-target.ts';
import { type RunbookArguments, LIST_USAGE, RUNBOOK_USAGE } from '../usage/runbook.ts';

const listCommand = defineCommand({
  ...LIST_USAGE,
  run: async (args, context) => {
    const runbooks = Object.entries(RUNBOOKS).map(([name, { summary, canRun }]) => ({ name, summary, canRun }));
    await print({ schemaVersion: 1, kind: 'runbooks', runbooks }, args, context);
    return EXIT.done;
  },
});

export const runbookCommand = defineGroup(
  RUNBOOK_USAGE,
  RUNBOOK_USAGE.subcommands.map((usage) =>
    defineCommand({
      ...usage,
      run: (args, context) => handleRunbook(subcommandName(usage), args as RunbookArguments, context),
    }),
  ),
  listCommand,
);

async function handleRunbook(name: string, args: RunbookArguments, context: CommandContext): Promise<number> {
  const { clock, signal, stdout, stderr, progress } = context;
  const { distribution, dataDirectory, walDirectory } = args;
  if (args.run && !RUNBOOKS[name]!.canRun)
    throw new UsageError(`${name} does not support --run: run the printed commands on the member hosts`);
  const settings = clusterSettings(args, context);
  const connection = controlOptions(settings, context.signal);
  const { snapshot } = args;
  const backup = snapshot === undefined ? undefined : await readBackup(snapshot, signal);
  const overrides = definedOf({ distribution, dataDirectory, walDirectory });
  const onRead = (found: RunningCluster): void => {
    if (args.run) assertOneCluster(found);
    for (const { text } of clusterWarnings(found)) progress.note(text);
  };
  const state = await readClusterState(connection, settings, overrides, onRead).catch((error: unknown) => {
    if (error instanceof TwoClustersError) throw error;
    const stopped = stoppedCluster(settings, overrides, backup?.members);
    if (!args.run && usesVendorProcedure(name, stopped)) {
      progress.note(errorMessage(error));
      return stopped;
    }
    // Expired certificates make members unreachable too.
    if (!['restore', 'lost-quorum', 'renew-certificates'].includes(name)) throw error;
    // A cluster that merely rejects this client may still have quorum.
    if (
      name === 'lost-quorum' &&
      !(error instanceof EndpointError && ['refused', 'silent', 'deadline', 'lost'].includes(error.problem))
    )
      throw error;
    if (stopped.members.length === 0) throw error;
    progress.note(
      `no member is reachable (${errorMessage(error)}); using the member list from ${backup ? 'the backup' : 'the local data directory'}`,
    );
    return { ...stopped, version: backup?.version };
  });
  const isTargetKnown = settings.endpoints !== undefined || state.members.some(({ status }) => status !== undefined);
  const cluster = { ...state, target: isTargetKnown ? commandTarget(settings, context) : undefined };
  const runbook = (args.run ? runbookToRun : writeRunbook)(name, cluster, {
    member: args.member,
    add: args.add ?? [],
    snapshot: backup,
    to: args.size ?? args.to,
    token: `restored-${randomBytes(4).toString('hex')}`,
  });
  if (!args.run) {
    await print({ schemaVersion: 1, kind: 'runbook', ...runbook }, args, context);
    return EXIT.done;
  }
  const done: string[] = [];
  const onLine = (line: string): void => {
    done.push(line);
    (args.json ? stderr : stdout).write(`${pasteable(line)}\n`);
  };
  await runSteps(runbook, { connection, cluster, clock, signal, onLine });
  if (args.json) stdout.write(jsonText(withHeadline({ schemaVersion: 1, kind: 'runbook', name, done })));
  return EXIT.done;
}

interface Backup extends Snapshot {
  readonly members: readonly StoredMember[];
  readonly version: string | undefined;
}

async function readBackup(path: string, signal: AbortSignal): Promise<Backup> {
  await using unpacked = await unpackBackup(path, { signal });
  try {
    const file = nodeDisk().open(unpacked.path, 'read');
    try {
      const { revision, isChecksumVerified, version } = await scanBackup(file, { signal, withoutChecksum: undefined });
      return {
        path,
        revision,
        fileBytes: file.sizeBytes(),
        isPacked: unpacked.path !== path,
        lacksChecksum: !isChecksumVerified,
        members: storedMembers(readBolt(file)),
        version: version && `${version}.0`,
      };
    } finally {
      file.close();
    }
  } catch (error) {
    signal.throwIfAborted();
    throw new OperationError(`cannot read --snapshot ${path} as an etcd backup: ${errorMessage(error)}`);
  }
}
