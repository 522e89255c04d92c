/** What was tested, where, when and how, so that a forwarded or printed report stands alone. All of it comes from the result. */
import { instantMs } from '../../common/base/instant.ts';
import { formatBytes, formatMs, pluralize } from '../base/format/figures.ts';
import { type Block, type Fact, knownFacts, type Origin } from '../report/blocks.ts';
import { cpuText, formatLabels } from '../report/parts/common.ts';
import { ifKnown, joined } from '../report/parts/phrases.ts';
import { loadText } from '../report/parts/plan-words.ts';
import { hasAnswer } from '../report/parts/stored-plan.ts';
import type { Plan } from '../results/plan.ts';
import type { Result } from '../results/result.ts';
import {
  type Environment,
  formatCluster,
  formatInstant,
  type Probe,
  type Run,
  targetText,
} from '../results/run/index.ts';
import { growthText } from '../rules/sizing.messages.ts';

type Measurement = Pick<Probe, 'startedAt' | 'command' | 'environment'>;

/** Gives the first summary the origin of the whole result. A result that stores none keeps the summary's own `about`. */
export function withOrigin(blocks: readonly Block[], result: Result): Block[] {
  const first = blocks.find((block) => block.type === 'answer');
  return blocks.map((block) => (block === first ? { ...first, origin: findOrigin(result, first.about) } : block));
}

function findOrigin(result: Result, about: string | undefined): Origin | undefined {
  switch (result.kind) {
    case 'probe':
      return probesOrigin([result]);
    case 'probes':
      return probesOrigin(result.probes);
    case 'fleet': {
      const probes = result.hosts.flatMap(({ probe }) => probe ?? []);
      // The fleet's command started those of the hosts.
      const onHosts = probes.map(({ environment }) => ({ environment }));
      return measuredOrigin([['Probe', about], diskFact(probes)], [result, ...onHosts]);
    }
    case 'run':
      return runsOrigin([result]);
    case 'runs':
    case 'assessment':
      return runsOrigin(result.runs);
    case 'disk-comparison':
      return runsOrigin(result.disks.map(({ run }) => run));
    case 'gate':
      return measuredOrigin([['Tested', about]], [result]);
    case 'gates':
    case 'gate-self-test':
      return measuredOrigin([['Tested', about]], result.documents);
    case 'history':
      return measuredOrigin(
        [['Results', about]],
        result.series.flatMap(({ entries }) => entries),
      );
    case 'diagnosis': {
      if ('at' in result) return undefined;
      const members = distinct(
        result.members.map(({ name }) => name),
        ', ',
      );
      return measuredOrigin(
        [
          ['Examined', about],
          ['Members', members],
        ],
        [result],
        'Diagnosed from',
      );
    }
    case 'plan':
      return planOrigin(result);
    default:
      return undefined;
  }
}

/** More would push the rest off the first page. The sections below the summary have each result. */
const MAX_LISTED = 6;

function distinct(texts: readonly (string | false | null | undefined)[], separator = '; '): string {
  const all = [...new Set(texts.filter(Boolean))];
  return joined([...all.slice(0, MAX_LISTED), all.length > MAX_LISTED && `${all.length - MAX_LISTED} more`], separator);
}

/** `hostRole` says what etcdmark's host did, because it is not always the host under test. */
function measuredOrigin(subject: readonly Fact[], measurements: readonly Measurement[], hostRole = 'Host'): Origin {
  const hosts = measurements.flatMap(({ environment }) => environment ?? []);
  const times = measurements.flatMap(({ startedAt }) => startedAt ?? []).sort((a, b) => instantMs(a) - instantMs(b));
  const [first, last] = [times[0], times.at(-1)];
  const laterDay = last?.slice(0, 10) === first?.slice(0, 10) ? undefined : last;
  return {
    rows: knownFacts([
      ...subject,
      [hostRole, hostsText(hosts)],
      ['Labels', distinct(hosts.map((host) => formatLabels(host).join(', ')))],
      ['Date', joined([ifKnown(first, formatInstant), ifKnown(laterDay, formatInstant)], ' to ')],
      ['Version', distinct(hosts.map(({ etcdmark }) => `etcdmark ${etcdmark}`))],
    ]),
    command: [...new Set(measurements.flatMap(({ command }) => command || []))].join('\n'),
  };
}

/** Hosts with the same hardware share its description. */
function hostsText(hosts: readonly Environment[]): string {
  const byHardware = Map.groupBy(hosts, (host) =>
    joined([host.instanceType, cpuText(host), `${formatBytes(host.memoryBytes)} of memory`, host.kernel]),
  );
  const namesOf = (same: readonly Environment[]): string =>
    distinct(
      same.map(({ hostName }) => hostName),
      ', ',
    );
  return distinct([...byHardware].map(([hardware, same]) => joined([namesOf(same), hardware])));
}

function diskText(path: string | undefined, volume: Partial<Probe['volume']> = {}): string {
  const known = distinct([volume.device, volume.model, volume.filesystem, volume.class], ', ');
  return joined([path, known && `(${known})`], ' ');
}

function diskFact(probes: readonly Probe[]): Fact {
  return ['Disk', distinct(probes.map(({ path, volume }) => diskText(path, volume)))];
}

function probesOrigin(probes: readonly Probe[]): Origin {
  if (probes.every(({ warnings }) => warnings.some(({ code }) => code === 'from-fio')))
    return measuredOrigin([['fio output', distinct(probes.map(({ path }) => path))]], probes, 'Imported on');
  const workloads = probes.map(({ load, recipe, cluster }) =>
    joined([load?.name ?? (recipe && `${recipe} recipe`), formatCluster(cluster)]),
  );
  return measuredOrigin([diskFact(probes), ['Workload', distinct(workloads)]], probes);
}

function runsOrigin(runs: readonly Run[]): Origin {
  const disks = runs.map(({ disk, target: { dataDirectory, volume } }) =>
    disk ? diskText(disk.path, disk.volume) : diskText(volume?.mountPoint ?? dataDirectory, volume),
  );
  const names = runs.map(({ profile }) => profile.name);
  // A disk model is a disk, so that runs on several models name their server once.
  const servers = runs.map((run) => targetText({ ...run, target: { ...run.target, diskModel: undefined } }));
  const models = runs.map(({ target }) => target.diskModel);
  return measuredOrigin(
    [
      ['Server', distinct(servers)],
      ['Workload', joined([distinct(names, ', '), distinct(runs.map(sharedSizeText(runs)))])],
      ['Disk', distinct(disks)],
      ['Disk model', distinct(models)],
      ['Peer RTT', distinct(runs.map(peerRttText))],
    ],
    runs,
    runs.some(({ target }) => target.kind === 'endpoints') ? 'Run from' : 'Host',
  );
}

function peerRttText({ cluster: { peerRttMs = 0, leastWriteMs } = {} }: Run): string | undefined {
  return ifKnown(leastWriteMs, (ms) => `${formatMs(peerRttMs)}, so a write takes at least ${formatMs(ms)}`);
}

/** Leaves out the parameters that differ between runs, which the summary's table names. */
function sharedSizeText(runs: readonly Run[]): (run: Run) => string | undefined {
  const isShared = ([name, value]: [string, string]): boolean =>
    runs.every(({ cluster }) => (cluster?.parameters?.[name] ?? value) === value);
  return ({ cluster }) =>
    formatCluster({
      ...cluster,
      parameters: Object.fromEntries(Object.entries(cluster?.parameters ?? {}).filter(isShared)),
    });
}

/** The earliest plans have no horizon. */
function planOrigin(plan: Plan): Origin {
  const { host, managed, members, source, etcdmark, command = '' } = plan;
  const isDated = Object.hasOwn(plan, 'horizon');
  const size = joined([hasAnswer(plan) ? loadText(plan) : undefined, managed ?? pluralize(members, 'member')], ', ');
  const growth =
    isDated &&
    plan.horizon.months > 0 &&
    `growth of ${growthText(plan)} for ${pluralize(plan.horizon.months, 'month')}`;
  const given = host?.isGiven ? host : undefined;
  return {
    rows: knownFacts([
      ['Cluster', joined([size, growth])],
      [
        'Host',
        given && joined([given.type, pluralize(given.cpus, 'vCPU'), `${formatBytes(given.memoryBytes)} of memory`]),
      ],
      ['Disk', plan.options?.disk],
      ['Basis', source],
      ['Date', isDated ? plan.horizon.from : undefined],
      ['Version', etcdmark && `etcdmark ${etcdmark}`],
    ]),
    command,
  };
}
