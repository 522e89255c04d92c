/**
 * `etcdmark serve` runs one member in place of the etcd binary, with the same flags, exit codes, signals and log lines.
 * `startMember` starts the member. This file handles the process itself: arguments, signals and exit.
 */
// Not execa: loading it would slow every member's start.
import { spawn } from 'node:child_process';
import { createWriteStream, openSync, readFileSync, type WriteStream } from 'node:fs';
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { randomBytes } from 'node:crypto';
import type * as Yaml from 'yaml';
import { errorCode, errorMessage, OperationError, firstLine } from '../common/base/errors.ts';
import { seededRandom } from '../common/base/random.ts';
import { softLimit } from '../common/platform/limits.ts';
import { backgroundTimers, realClock } from '../common/platform/clock.ts';
import {
  type CliContext,
  EXIT,
  hardExit,
  processContext,
  projectVersion,
  reportError,
} from '../common/platform/process.ts';
import { nodeDisk } from '../common/platform/node-disk.ts';
import { DEFAULT_STOP_GRACE_MS, exitAfterGrace, type GraceOptions } from './start/stop.ts';
import { memberConfig, type MemberConfig } from './config/member-config.ts';
import { serveHelp, shortServeHelp } from './config/flags.ts';
import { takeExperimentFlags, hasFaults } from './config/experiments.ts';
import { gatewayRoute } from './api/gateway/grpc-backend.ts';
import { jsonLogger, type Logger } from '../common/platform/log.ts';
import { MemberRemovedError } from './peer/membership.ts';
import type { DiskModel } from '../common/disk-models/index.ts';
import { startMember, type StartedMember } from './start/start-member.ts';
import { ETCD_VERSION } from './config/version.ts';

/**
 * How much the heap may grow before garbage is collected. V8 allows up to 300 %. In measurements 60 % cost throughput, and
 * 150 % used more memory.
 */
const HEAP_GROWTH_PERCENT = 100;

/** Runs `etcdmark serve` with the arguments of this process. Returns the exit code. */
export async function main(): Promise<number> {
  const version = projectVersion();
  const context = processContext(version);
  const [, ...argv] = context.argv;
  try {
    return await serve(argv, context, version);
  } catch (error) {
    // Threads and sockets of the failed member must not keep the process alive.
    hardExit(reportError(error, argv.includes('--debug'), context));
  }
}

/** Runs a member until a shutdown signal arrives. Returns the exit code. */
export async function serve(argv: readonly string[], context: CliContext, ownVersion: string): Promise<number> {
  if (argv.some((argument) => /^--?(help|h)$/.test(argument))) {
    context.stdout.write(argv.some((argument) => /^--?help$/.test(argument)) ? serveHelp() : shortServeHelp());
    return EXIT.done;
  }
  if (argv.some((argument) => /^--?version$/.test(argument))) {
    context.stdout.write(
      `etcd Version: ${ETCD_VERSION}\netcdmark Version: ${ownVersion}\nNode Version: ${process.version}\n`,
    );
    return EXIT.done;
  }
  const { faults, diskModel: modelName, diskNeighbour, stopGraceMs, rest } = takeExperimentFlags(argv);
  const diskModel = modelName === undefined ? undefined : await loadDiskModel(modelName, diskNeighbour);
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_PERCENT}`);
  const clock = realClock();
  const config = memberConfig({ argv: rest, env: context.env, readConfigFile });
  const log = openLogger(config, context);
  if (hasFaults(faults)) log.warn('messages between members are delayed or lost for an experiment', { ...faults });
  if (diskModel !== undefined)
    log.warn('the write-ahead log is slowed down to a disk model', { model: diskModel.name });
  const failed = Promise.withResolvers<Error>();
  let fail: (error: Error) => void = failed.resolve;
  let started: StartedMember | undefined;
  limitStop(context.signal, {
    // Transferring the leadership may take as long as an election.
    graceMs: (stopGraceMs ?? DEFAULT_STOP_GRACE_MS) + config.electionMs,
    log,
    currentStep: () => (started === undefined ? 'start' : (started.closingStep ?? 'nothing, everything is closed')),
  });
  let member: StartedMember;
  try {
    member = started = await startMember({
      config,
      disk: nodeDisk(),
      clock,
      random: seededRandom(randomBytes(6).readUIntBE(0, 6)),
      log,
      ownVersion,
      networkFaults: faults,
      diskModel,
      onConverted: (original) => warnOfConversion(config, original, context),
      onFatal: (error) => fail(error),
      routes: ({ grpc, member: { access } }) => {
        const maxBodyBytes = gatewayBodyBytes(config);
        const certificatesAreLogins = (): boolean => access.certificatesAreLogins;
        return config.enableGateway ? [gatewayRoute({ grpc, clock, maxBodyBytes, certificatesAreLogins })] : [];
      },
    });
  } catch (error) {
    log.fatal('failed to start etcd', { error: errorMessage(error) });
    throw error;
  }
  // Without a listener, SIGHUP would terminate the process.
  const reload = (): void => log.info('certificates are read again whenever their files change');
  process.on('SIGHUP', reload);
  void member.ready.then(() => notifySystemd(context.env, log));
  try {
    const stopped = new Promise<undefined>((resolve) => {
      if (context.signal.aborted) resolve(undefined);
      else context.signal.addEventListener('abort', () => resolve(undefined), { once: true });
    });
    const error = await Promise.race([failed.promise, stopped]);
    if (error instanceof MemberRemovedError) {
      log.warn('server error', { error: error.message });
      log.warn('data-dir used by this member must be removed', { 'data-dir': config.dataDir });
    } else if (error !== undefined) {
      throw fatalError(error, log);
    }
    log.info('closing etcd server', { name: config.name, 'data-dir': config.dataDir });
    // Ignore further MemberRemovedErrors during shutdown: every peer reports the removal.
    const failedStopping = new Promise<Error>((resolve) => {
      fail = (late) => void (late instanceof MemberRemovedError || resolve(late));
    });
    const late = await Promise.race([failedStopping, member.stop()]);
    if (late !== undefined) throw fatalError(late, log);
    log.info('closed etcd server', { name: config.name, 'data-dir': config.dataDir });
    return EXIT.done;
  } finally {
    process.off('SIGHUP', reload);
  }
}

/** The messages of `DiskError` and LMDB for a full disk. */
const DISK_IS_FULL = /no space left on (the )?device|disk quota exceeded/i;

function isOutOfAddressSpace(message: string): boolean {
  return /cannot allocate memory/i.test(message) && softLimit('address space') < Infinity;
}

/** The process exits without closing the member, because closing could wait for a write that never succeeds. */
function fatalError(error: Error, log: Logger): OperationError {
  const text = errorMessage(error);
  const advice = DISK_IS_FULL.test(text)
    ? '; free some space and start the member again, no acknowledged write is lost'
    : isOutOfAddressSpace(text)
      ? '; raise the virtual memory limit with ulimit -v and start the member again'
      : '; remove the cause and start the member again';
  log.fatal('the member cannot continue', { error: text + advice });
  return new OperationError(text + advice);
}

/** Limits the time from a shutdown signal to the exit, even if the signal arrives during startup. */
function limitStop(signal: AbortSignal, options: Pick<GraceOptions, 'graceMs' | 'log' | 'currentStep'>): void {
  const begin = (): void =>
    void exitAfterGrace({
      ...options,
      clock: backgroundTimers,
      openResources: () => process.getActiveResourcesInfo(),
      exit: () => hardExit(EXIT.operationError),
    });
  if (signal.aborted) begin();
  else signal.addEventListener('abort', begin, { once: true });
}

/** Imports the disk model parser lazily, because it is larger than the rest of the server. */
async function loadDiskModel(name: string, neighbour: string | undefined): Promise<DiskModel> {
  const { readDiskModel } = await import('../common/disk-models/model-file.ts');
  const { withNeighbour } = await import('../common/disk-models/neighbours.ts');
  const model = readDiskModel(name, (path) => readFileSync(path, 'utf8'));
  return neighbour === undefined ? model : withNeighbour(model, neighbour);
}

/** Base64 makes values a third longer, and JSON adds the names of the fields. */
function gatewayBodyBytes(config: MemberConfig): number {
  return 2 * (config.maxRequestBytes + 512 * 1024);
}

function readConfigFile(path: string): unknown {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw new OperationError(`--config-file: ${errorMessage(error)}`);
  }
  try {
    // Load the YAML parser lazily, because it would be a third of the code loaded at startup.
    const { parse } = createRequire(import.meta.url)('yaml') as typeof Yaml;
    return parse(text) as unknown;
  } catch (error) {
    throw new OperationError(`--config-file ${path} is not valid YAML: ${firstLine(error)}`);
  }
}

/** Writes to stderr whatever the log settings are, because the user may have expected etcd's directory to stay as it was. */
function warnOfConversion(config: MemberConfig, original: string, context: CliContext): void {
  openLogger({ ...config, logLevel: 'warn', logOutputs: ['stderr'] }, context).warn(
    `etcd can no longer use ${config.dataDir}, because its database was converted. To go back, run 'etcdctl snapshot save FILE' ` +
      "against this server, then 'etcdutl snapshot restore FILE --data-dir NEW', and start etcd on NEW",
    { 'original-database': original },
  );
}

/** As in etcd, a log that cannot be opened prevents the start, and one that fails later does not stop the member. */
function openLogFile(path: string, { stderr }: CliContext): WriteStream {
  try {
    return createWriteStream(path, { fd: openSync(path, 'a', 0o600) }).on('error', (error) =>
      stderr.write(`cannot write to the log file ${path}: ${error.message}\n`),
    );
  } catch (error) {
    const reason = errorCode(error) === 'ENOENT' ? 'its directory does not exist' : errorMessage(error);
    throw new OperationError(`--log-outputs: cannot open ${path}: ${reason}`);
  }
}

function openLogger(config: MemberConfig, context: CliContext): Logger {
  const outputs = config.logOutputs.map((output) => {
    if (output === 'default' || output === 'stderr') return context.stderr;
    if (output === 'stdout') return context.stdout;
    return openLogFile(output, context);
  });
  return jsonLogger({
    level: config.logLevel,
    caller: 'etcdmark/serve',
    clock: realClock(),
    write: (line) => {
      for (const output of outputs) output.write(line);
    },
  });
}

/**
 * Tells systemd that a `Type=notify` unit is ready. Uses `systemd-notify`, because Node has no Unix datagram sockets.
 */
function notifySystemd(env: CliContext['env'], log: Logger): void {
  if ((env['NOTIFY_SOCKET'] ?? '') === '') return;
  const child = spawn('systemd-notify', ['--ready', `--pid=${process.pid}`], { stdio: 'ignore' });
  child.on('error', (error) => log.warn('cannot notify systemd', { error: error.message }));
}
