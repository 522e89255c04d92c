/** `etcdmark runbook`: prints or executes a maintenance procedure for a cluster. */
import { randomBytes } from 'node:crypto';
import { errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import { readBolt } from '../../../common/bolt/reader.ts';
import { storedRevisions } from '../../../common/bolt/revisions.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { checksumMatches } from '../../../common/platform/snapshot-checksum.ts';
import { withUnpacked } from '../../backup/unpack.ts';
import { controlOptions, EndpointError } from '../../cluster/control/index.ts';
import { storedMembers, type StoredMember } from '../../cluster/stored-members.ts';
import { DISTRIBUTION_IDS } from '../../host/distributions.ts';
import { pasteable } from '../../report/formats/characters.ts';
import { readCluster, stoppedCluster } from '../../runbook/cluster-state.ts';
import { runSteps } from '../../runbook/run.ts';
import {
  usesVendorProcedure,
  RUNBOOKS,
  runbookToRun,
  writeRunbook,
  type NewMember,
  type Snapshot,
} from '../../runbook/runbooks.ts';
import { listOption, option, toggle, type ValueKind, type Values } from '../../tasks/options/options.ts';
import { oneOf, text, inputFile } from '../../tasks/options/value-kinds.ts';
import { CLUSTER_OPTIONS, clusterSettings } from '../../tasks/targets/target-options.ts';
import { withHeadline } from '../../report/index.ts';
import { defineCommand, jsonText, type CommandContext } from '../command.ts';
import type { GLOBAL_OPTIONS } from '../global-options.ts';
import { defineGroup } from '../group.ts';
import { print } from '../print.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { SUMMARIES } from '../summaries.ts';
import { commandTarget } from '../../cluster/command-target.ts';

const newMember: ValueKind<NewMember> = {
  placeholder: 'NAME=PEER-URL',
  pairsOf: 'text',
  parse: (value, flag) => {
    const [, name, peerUrl = ''] = /^([^=,]+)=(https?:\/\/[^/\s,]+:\d+)$/.exec(value) ?? [];
    if (name === undefined || !URL.canParse(peerUrl))
      throw new UsageError(`${flag} ${value} is not NAME=URL: use a value such as etcd-4=https://10.0.0.4:2380`);
    return { name, peerUrl };
  },
};

/** The path may be on another host, so it does not have to exist locally. */
const directory: ValueKind<string> = {
  placeholder: 'PATH',
  parse: (value, flag) => {
    if (!/^\/[^/]/.test(value))
      throw new UsageError(`${flag} ${value} is not an absolute path: use a path such as /var/lib/etcd`);
    return value.replace(/\/+$/, '');
  },
};

const COMMON_OPTIONS = {
  ...CLUSTER_OPTIONS,
  distribution: option(
    '--distribution',
    oneOf(DISTRIBUTION_IDS, 'NAME'),
    `Distribution that installed etcd: ${DISTRIBUTION_IDS.join(', ')} (default: detected or assumed)`,
  ),
  dataDirectory: option(
    '--data-dir',
    directory,
    'Data directory of the members; {name} expands to the member name (default: detected or assumed)',
  ),
  walDirectory: option('--wal-dir', directory, 'WAL directory of the members, if separate'),
  run: toggle('--run', 'Execute the steps, stopping at the first failed check'),
};

const SPECIFIC_OPTIONS = {
  size: option('size', text('FROM-to-TO'), 'Current and target member count, such as 3-to-5'),
  member: option('--member', text('NAME'), 'Member to replace (default: all unreachable members)'),
  add: listOption('--add', newMember, 'Member to add'),
  snapshot: option('--snapshot', inputFile, 'Backup to read the member list from if no member is reachable'),
  to: option('--to', text('VERSION'), 'Target version (default: the next minor version)'),
};

type RunbookArguments = Values<typeof COMMON_OPTIONS> &
  Partial<Values<typeof SPECIFIC_OPTIONS>> &
  Values<typeof GLOBAL_OPTIONS>;

/** Runbook-specific options and example arguments. */
const OPTIONS_BY_RUNBOOK: Readonly<
  Record<string, { readonly options: Partial<typeof SPECIFIC_OPTIONS>; readonly example: string }>
> = {
  'replace-member': {
    options: { member: SPECIFIC_OPTIONS.member, add: SPECIFIC_OPTIONS.add },
    example: '--member etcd-2',
  },
  grow: {
    options: { size: SPECIFIC_OPTIONS.size, add: SPECIFIC_OPTIONS.add },
    example: '3-to-5 --add e4=https://10.0.0.4:2380 --add e5=https://10.0.0.5:2380',
  },
  'lost-quorum': {
    options: {
      member: { ...SPECIFIC_OPTIONS.member, help: 'Member to recover from (default: the most up-to-date member)' },
      snapshot: SPECIFIC_OPTIONS.snapshot,
    },
    example: '--member etcd-1',
  },
  restore: {
    options: { snapshot: { ...SPECIFIC_OPTIONS.snapshot, help: 'Backup file to restore' } },
    example: '--snapshot backup.db',
  },
  'renew-certificates': { options: { snapshot: SPECIFIC_OPTIONS.snapshot }, example: '' },
  upgrade: { options: { to: SPECIFIC_OPTIONS.to }, example: '--to 3.6' },
};

const SUBCOMMANDS = Object.entries(RUNBOOKS).map(([name, { summary, canRun }]) => {
  const { options, example = '' } = OPTIONS_BY_RUNBOOK[name] ?? {};
  const call = `runbook ${name} ${example}`.trimEnd();
  return defineCommand({
    name: `runbook ${name}`,
    summary,
    examples: [
      [`${call} --endpoints 10.0.0.1:2379`, 'Print the commands for this cluster'],
      ...(canRun ? [[`${call} --run`, 'Execute the steps from a member host'] as const] : []),
    ],
    // An unsupported --run is hidden but still rejected, so that a script cannot mistake printed commands for a repair.
    options: { ...options, ...COMMON_OPTIONS, run: { ...COMMON_OPTIONS.run, isHidden: !canRun } },
    run: (args, context) => handleRunbook(name, args as RunbookArguments, context),
  });
});

const listCommand = defineCommand({
  name: 'runbook',
  summary: 'List all runbooks',
  examples: [],
  options: {},
  run: async (args, context) => {
    const runbooks = Object.entries(RUNBOOKS).map(([name, { summary, canRun }]) => ({ name, summary, canRun }));
    await print({ schemaVersion: 1, kind: 'runbooks', runbooks }, args, context);
    return EXIT.done;
  },
});

export const runbookCommand = defineGroup({
  name: 'runbook',
  summary: SUMMARIES.runbook,
  examples: [
    ['runbook', listCommand.summary],
    ['runbook recover-space --endpoints 10.0.0.1:2379', 'Recover from a NOSPACE alarm'],
    ['runbook defragment --run', 'Defragment one member at a time, with health checks'],
  ],
  argument: { name: option('name', oneOf(Object.keys(RUNBOOKS), 'NAME'), 'Runbook name') },
  subcommands: SUBCOMMANDS,
  bare: listCommand,
});

async function handleRunbook(name: string, args: RunbookArguments, context: CommandContext): Promise<number> {
  const { clock, signal, stdout, stderr, progress } = context;
  const { distribution, dataDirectory, walDirectory } = args;
  if (args.run && !RUNBOOKS[name]!.canRun)
    throw new UsageError(`${name} does not support --run: run the printed commands on the member hosts`);
  const settings = clusterSettings(args, context);
  const connection = controlOptions(settings, context.signal);
  const { snapshot } = args;
  const backup =
    snapshot === undefined
      ? undefined
      : await withUnpacked(snapshot, (unpacked) => readBackup(snapshot, unpacked), { signal });
  const overrides = definedOf({ distribution, dataDirectory, walDirectory });
  const state = await readCluster(connection, settings, overrides).catch((error: unknown) => {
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

async function readBackup(path: string, unpacked: string): Promise<Backup> {
  try {
    const file = nodeDisk().open(unpacked, 'read');
    try {
      const bolt = readBolt(file);
      const isChecksumValid = await checksumMatches(file, () => Promise.resolve());
      if (isChecksumValid === false) throw new Error('the checksum does not match');
      let revision = 0;
      for (const { main } of storedRevisions(bolt)) revision = main;
      const version = [...bolt.entries('cluster')].find(
        ({ key }) => Buffer.from(key).toString() === 'clusterVersion',
      )?.value;
      return {
        path,
        revision,
        fileBytes: file.sizeBytes(),
        isPacked: unpacked !== path,
        lacksChecksum: isChecksumValid === undefined,
        members: storedMembers(bolt),
        version: version && Buffer.from(version).toString(),
      };
    } finally {
      file.close();
    }
  } catch (error) {
    throw new OperationError(`cannot read --snapshot ${path} as an etcd backup: ${errorMessage(error)}`);
  }
}
