/** `etcdmark runbook`: prints the lines that solve a known problem of one cluster, or does them. */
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
  isLeftToVendor,
  RUNBOOKS,
  runbookToRun,
  writeRunbook,
  type NewMember,
  type Snapshot,
} from '../../runbook/runbooks.ts';
import { listOption, oneOf, option, text, toggle, type Kind } from '../../tasks/options.ts';
import { CLUSTER_OPTIONS, clusterSettings } from '../../tasks/target-options.ts';
import { answered } from '../../report/index.ts';
import { defineCommand, jsonText } from '../command.ts';
import { print } from '../print.ts';
import { definedOf } from '../../../common/base/defined.ts';

const newMember: Kind<NewMember> = {
  placeholder: 'NAME=PEER-URL',
  parse: (value, flag) => {
    const [, name, peerUrl = ''] = /^([^=,]+)=(https?:\/\/[^/\s,]+:\d+)$/.exec(value) ?? [];
    if (name === undefined || !URL.canParse(peerUrl))
      throw new UsageError(`${flag} ${value} is not NAME=URL: write etcd-4=https://10.0.0.4:2380`);
    return { name, peerUrl };
  },
};

/** It may be on another machine, so it need not exist. */
const directory: Kind<string> = {
  placeholder: 'PATH',
  parse: (value, flag) => {
    if (!/^\/[^/]/.test(value))
      throw new UsageError(`${flag} ${value} is not a full path: write, for example, /var/lib/etcd`);
    return value.replace(/\/+$/, '');
  },
};

export const runbookCommand = defineCommand({
  name: 'runbook',
  summary: 'Print what to type to repair or change this cluster, or do it with --run',
  examples: [
    ['runbook', 'List all runbooks'],
    ['runbook recover-space --endpoints 10.0.0.1:2379', 'The database is full'],
    ['runbook defragment --run', 'One member at a time, with checks between'],
    ['runbook grow 3-to-5 --add e4=https://10.0.0.4:2380 --add e5=https://10.0.0.5:2380', 'Two more members'],
    ['runbook restore --snapshot backup.db', 'Go back to a backup'],
  ],
  options: {
    name: option('name', oneOf(Object.keys(RUNBOOKS), 'NAME'), `One of: ${Object.keys(RUNBOOKS).join(', ')}`),
    size: option('size', text('FROM-to-TO'), 'For grow: 3-to-5'),
    ...CLUSTER_OPTIONS,
    distribution: option(
      '--distribution',
      oneOf(DISTRIBUTION_IDS, 'NAME'),
      `Who installed etcd: ${DISTRIBUTION_IDS.join(', ')} (default: found or guessed)`,
    ),
    dataDirectory: option(
      '--data-dir',
      directory,
      'The --data-dir of the members; {name} stands for the name of each (default: found or guessed)',
    ),
    walDirectory: option('--wal-dir', directory, 'Their --wal-dir, if they have one'),
    run: toggle('--run', 'Do the steps one by one, and stop at the first surprise'),
    member: option(
      '--member',
      text('NAME'),
      'For replace-member: the one to replace (default: all that do not answer). For lost-quorum: the one to keep',
    ),
    add: listOption('--add', newMember, 'For grow and replace-member: a new member'),
    snapshot: option('--snapshot', text('FILE'), 'For restore: the backup'),
    to: option('--to', text('VERSION'), 'For upgrade: the new version (default: the next minor version)'),
  },
  run: async (args, context) => {
    const { clock, signal, stdout, stderr, progress } = context;
    const { name, distribution, dataDirectory, walDirectory } = args;
    if (name === undefined) {
      const runbooks = Object.entries(RUNBOOKS).map(([one, { summary, canRun }]) => ({ name: one, summary, canRun }));
      await print({ schemaVersion: 1, kind: 'runbooks', runbooks }, args, context);
      return EXIT.done;
    }
    if (args.run && !RUNBOOKS[name]!.canRun)
      throw new UsageError(`--run cannot do ${name}: run its lines on the machines of the members`);
    if (args.size !== undefined && name !== 'grow')
      throw new UsageError(`unexpected argument '${args.size}': only grow takes one`);
    const settings = clusterSettings(args, context);
    const connection = controlOptions(settings);
    const { snapshot } = args;
    const backup =
      snapshot === undefined
        ? undefined
        : await withUnpacked(snapshot, (unpacked) => readBackup(snapshot, unpacked), { signal });
    const typed = definedOf({ distribution, dataDirectory, walDirectory });
    const cluster = await readCluster(connection, settings, typed).catch((error: unknown) => {
      const stopped = stoppedCluster(settings, typed, backup?.members);
      if (!args.run && isLeftToVendor(name, stopped)) {
        progress.note(errorMessage(error));
        return stopped;
      }
      // Expired certificates make members unreachable too.
      if (!['restore', 'lost-quorum', 'renew-certificates'].includes(name)) throw error;
      // A cluster that only refuses this client may well have its quorum.
      if (
        name === 'lost-quorum' &&
        !(error instanceof EndpointError && ['refused', 'silent', 'deadline', 'lost'].includes(error.problem))
      )
        throw error;
      if (stopped.members.length === 0) throw error;
      progress.note(
        `no member answers (${errorMessage(error)}), so ${backup ? 'the backup' : 'the data on this machine'} tells which members there are`,
      );
      return { ...stopped, version: backup?.version };
    });
    const runbook = (args.run ? runbookToRun : writeRunbook)(name, cluster, {
      member: args.member,
      add: args.add,
      snapshot: backup,
      to: name === 'grow' ? args.size : args.to,
      token: `restored-${randomBytes(4).toString('hex')}`,
    });
    if (!args.run) {
      await print({ schemaVersion: 1, kind: 'runbook', ...runbook }, args, context);
      return EXIT.done;
    }
    const done: string[] = [];
    const onLine = (line: string): void => {
      progress.done();
      done.push(line);
      (args.json ? stderr : stdout).write(`${pasteable(line)}\n`);
    };
    await runSteps(runbook, { connection, cluster, clock, signal, onLine });
    if (args.json) stdout.write(jsonText(answered({ schemaVersion: 1, kind: 'runbook', name, done })));
    return EXIT.done;
  },
});

interface Backup extends Snapshot {
  readonly members: readonly StoredMember[];
  readonly version: string | undefined;
}

async function readBackup(path: string, unpacked: string): Promise<Backup> {
  try {
    const file = nodeDisk().open(unpacked, 'read');
    try {
      const bolt = readBolt(file);
      const isWhole = await checksumMatches(file, () => Promise.resolve());
      if (isWhole === false) throw new Error('its checksum does not match');
      let revision = 0;
      for (const { main } of storedRevisions(bolt)) revision = main;
      const version = [...bolt.entries('cluster')].find(
        ({ key }) => Buffer.from(key).toString() === 'clusterVersion',
      )?.value;
      return {
        path,
        revision,
        isPacked: unpacked !== path,
        lacksChecksum: isWhole === undefined,
        members: storedMembers(bolt),
        version: version && Buffer.from(version).toString(),
      };
    } finally {
      file.close();
    }
  } catch (error) {
    throw new OperationError(`--snapshot ${path} cannot be read as a backup of etcd: ${errorMessage(error)}`);
  }
}
