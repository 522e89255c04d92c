import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { buildStorageClassResult } from '../../../../../src/harness/jobs/disk/rules/fleet.result.ts';
import type { Agent } from '../../../../../src/harness/measure/remote/channel.ts';
import { pendingReason, volumeLeftover, type WaitingPod } from '../../../../../src/harness/jobs/disk/fleet/claims.ts';
import { classJob, formatQuantity } from '../../../../../src/harness/jobs/disk/fleet/class-manifest.ts';
import { parseNodeSelector } from '../../../../../src/harness/measure/remote/nodes.ts';
import { probeClasses } from '../../../../../src/harness/jobs/disk/fleet/probe-classes.ts';
import type { Kubectl, KubernetesEvent } from '../../../../../src/harness/measure/remote/kubectl.ts';
import { render } from '../../../../../src/harness/jobs/reports.ts';
import { parseResult } from '../../../../../src/harness/store/parse-result.ts';
import { runCli } from '../../../../support/cli.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { buildProbe } from '../../../../support/run-builder.ts';
import { noProgress } from '../../../../support/no-progress.ts';

const GIB = 2 ** 30;
const CLAIMS = { volumeBytes: 8 * GIB, nodes: [], tolerated: [], image: 'etcdmark' };
const PRINT = ['fleet', 'probe', '--kubernetes', '--print-yaml'];

const event = (reason: string, message: string, type = 'Warning'): KubernetesEvent => ({
  type,
  reason,
  message,
  involvedObject: { name: '' },
});
const UNKNOWN = event('ProvisioningFailed', 'storageclass.storage.k8s.io "nope" not found');
const EXTERNAL = event(
  'ExternalProvisioning',
  "Waiting for a volume to be created either by the external provisioner 'ebs.csi.aws.com' or",
  'Normal',
);

describe('the Kubernetes Job that tests a StorageClass', () => {
  const textOf = (isOpenShift: boolean, args: string[] = []): string =>
    JSON.stringify(
      classJob({ ...CLAIMS, name: 'a', storageClass: 'b', args, stdin: true, deadlineS: 1, keptS: 1, isOpenShift }),
    );

  it('meets the restricted Pod Security Standard, has no tolerations, and uses an ephemeral PVC', () => {
    const text = textOf(false);
    expect(text).not.toMatch(/hostPath|hostNetwork|tolerations|"add"/);
    for (const part of [
      '"runAsNonRoot":true',
      '"fsGroup":65534',
      'RuntimeDefault',
      '"drop":["ALL"]',
      '"allowPrivilegeEscalation":false',
      '"ephemeral"',
      'ttlSecondsAfterFinished',
    ])
      expect(text).toContain(part);
  });

  it('lets OpenShift assign the user and group IDs', () => {
    expect(textOf(true)).not.toMatch(/runAsUser|runAsGroup|fsGroup/);
  });

  it('escapes $(VAR) in container arguments so that Kubernetes does not expand it', () => {
    expect(textOf(false, ['a=$(HOME)'])).toContain('a=$$(HOME)');
  });

  it('formats the PVC size as an exact Kubernetes quantity', () => {
    expect([8 * GIB, 20e9, 1.5 * GIB, 1e9 + 1].map(formatQuantity)).toEqual(['8Gi', '20G', '1536Mi', '1000000001']);
  });

  it('parses a node selector as kubectl does', () => {
    expect(parseNodeSelector('a=1, b!=2,c,!d,e in (3, 4)')).toEqual([
      { key: 'a', operator: 'In', values: ['1'] },
      { key: 'b', operator: 'NotIn', values: ['2'] },
      { key: 'c', operator: 'Exists' },
      { key: 'd', operator: 'DoesNotExist' },
      { key: 'e', operator: 'In', values: ['3', '4'] },
    ]);
  });
});

describe('fleet probe --print-yaml', () => {
  it.each([
    [[], '8Gi'],
    [['--nodes=40'], '8Gi'],
    [['--database-size=2GB'], '10Gi'],
    [['--nodes=300', '--database-size=4GB'], '19Gi'],
  ])('with %j, requests a %s PVC, which is large enough for the disk test', async (flags, size) => {
    expect((await runCli([...PRINT, '--storage-class=a', ...flags])).stdout).toContain(`storage: ${size}\n`);
  });

  it.each([[[]], [['--storage-class=a']]])('with %j prints a Job that has --strict-commits', async (flags) => {
    expect((await runCli([...PRINT, ...flags, '--strict-commits'])).stdout).toContain('- --strict-commits\n');
  });

  it('prints one Job per StorageClass, and passes on the disk test options', async () => {
    const options = [
      '--storage-class',
      `no,${'a.'.repeat(60)}b`,
      '--nodes=300',
      '--set=jobs=50',
      '--database-size=4GB',
      '--budget=8ms',
    ];
    const { stdout } = await runCli([...PRINT, ...options]);
    const names = parseAllDocuments(stdout).map((job) => job.getIn(['metadata', 'name']));
    expect(names).toEqual(['etcdmark-1-no', expect.stringMatching(/^[a-z0-9-]{1,60}[a-z]$/)]);
    // kubectl reads YAML 1.1, in which a bare no is false.
    for (const part of [
      'storageClassName: "no"',
      'storage: 19Gi',
      '--nodes=300',
      '--set=jobs=50',
      '--database-size=4000000000B',
      '--budget=8ms',
      '--turn=1',
    ])
      expect(stdout).toContain(part);
    expect(stdout).not.toContain('--rate');
  });

  it.each([
    ['--storage-class=a /data', 'remove the path /data'],
    ['--storage-class=a --hosts=h', 'remove --hosts'],
    ['--storage-class=a --all-at-once', 'remove --all-at-once'],
    ['--storage-class=a --distribution=k3s', 'remove --distribution'],
    ['--storage-class=a --peer-rtt-ms=5', 'remove --peer-rtt-ms'],
    ['--storage-class=a --peer-port=1', 'remove --peer-port'],
    ['--storage-class=a --profile=profiles/ci-200-jobs.yaml', 'cannot read --profile'],
    ['--storage-class=a --volume-size=8Mi', 'at least 1Gi'],
    ['--storage-class=a --node-selector=a=b=c', 'not a valid selector'],
    ['--storage-class=a,a', 'lists a twice'],
    ['--storage-class=a,', 'not a valid StorageClass name'],
    ['--storage-class=a --plan=plan.json', 'cannot read the --plan file'],
    ['--storage-class=a --require-mount', 'remove --require-mount'],
    ['--volume-size=8Gi', 'add --storage-class'],
    ['--storage-class=a --kubernetes=false', 'requires --kubernetes'],
  ])('rejects the invalid or conflicting options %s', async (words, text) => {
    const start = PRINT.filter((word) => !words.includes(`${word}=`));
    const { exitCode, stderr } = await runCli([...start, ...words.split(' ')]);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining(text)]);
  });
});

describe('a disk test pod or PVC that stays Pending', () => {
  const quota = event(
    'FailedBinding',
    'ephemeral volume disk: persistentvolumeclaims "c" is forbidden: exceeded quota: q',
  );
  const noVolume = "0/1 nodes are available: 1 node(s) didn't find available persistent volumes to bind";
  const reasonOf = (changes: Partial<WaitingPod>) =>
    pendingReason({
      isScheduled: false,
      podEvents: [],
      claimEvents: [],
      claim: undefined,
      volumeBytes: 8 * GIB,
      knownClasses: ['a', 'b'],
      ...changes,
    });

  it.each<[string, boolean, Partial<WaitingPod>]>([
    ['use one of a, b', true, { claimEvents: [UNKNOWN] }],
    ['ask your administrator', true, { claimEvents: [UNKNOWN], knownClasses: undefined }],
    ['exceeded quota: q', true, { podEvents: [quota] }],
    ['no provisioner', true, { claimEvents: [event('ProvisioningFailed', 'no volume plugin matched name: x')] }],
    ['no available 8Gi volume', true, { podEvents: [event('FailedScheduling', noVolume)] }],
    ['Insufficient cpu', false, { podEvents: [event('FailedScheduling', `${noVolume}, 1 Insufficient cpu`)] }],
    ['provisioner ebs.csi.aws.com', false, { claimEvents: [EXTERNAL] }],
    ['failed (throttled)', false, { claimEvents: [EXTERNAL, event('ProvisioningFailed', 'throttled')] }],
    ['is not starting (no device)', false, { isScheduled: true, podEvents: [event('FailedMount', 'no device')] }],
  ])('is explained with the message "%s" (permanent failure: %s)', (text, isFinal, changes) => {
    expect(reasonOf(changes)).toEqual({ text: expect.stringContaining(text) as string, isFinal });
  });

  it('ignores events for problems that are already resolved', () => {
    expect(reasonOf({ podEvents: [quota], claim: { spec: {} } })).toBeUndefined();
    expect(reasonOf({ claimEvents: [UNKNOWN], claim: { spec: { volumeName: 'v' } } })).toBeUndefined();
  });
});

it('suggests deleting a retained volume only if it was dynamically provisioned', () => {
  const commandOf = (annotations: Record<string, string>): string =>
    volumeLeftover({ metadata: { name: 'v', annotations }, spec: { persistentVolumeReclaimPolicy: 'Retain' } }, [
      '--context=a b',
    ]).command;
  expect(commandOf({})).toBe(`kubectl '--context=a b' patch pv v -p '{"spec":{"claimRef":null}}'`);
  expect(commandOf({ 'pv.kubernetes.io/provisioned-by': 'x' })).toContain('"Delete"');
});

describe('benchmarking StorageClasses', () => {
  interface Cluster {
    readonly policy?: string;
    readonly isLimited?: boolean;
    readonly interruptAt?: 'create' | 'probe';
  }

  /** The classes `fast` and `slow` give a volume, `csi` has no running provisioner, and no other exists. */
  async function measure(classes: string[], { policy = 'Delete', isLimited = false, interruptAt }: Cluster = {}) {
    const interruption = new AbortController();
    const clock = new ManualClock();
    const steps: string[] = [];
    let job = '';
    let storageClass = '';
    let volumeLooks = 0;
    const isBound = (): boolean => ['fast', 'slow'].includes(storageClass);
    const itemsOf = (kind: string | undefined): object[] => {
      if (kind === 'pods') {
        const status = isBound()
          ? { phase: 'Running', containerStatuses: [{ state: { running: {} } }] }
          : { phase: 'Pending' };
        return [{ metadata: { name: `${job}-0` }, spec: isBound() ? { nodeName: 'node-1' } : {}, status }];
      }
      if (kind === 'pvc') return [{ spec: isBound() ? { volumeName: 'pv-1' } : {} }];
      if (isLimited) throw new Error('forbidden');
      if (kind === 'storageclasses') return [{ metadata: { name: 'fast' } }];
      const spec = { persistentVolumeReclaimPolicy: policy, claimRef: { name: `${job}-0-disk` } };
      return isBound() && (policy === 'Retain' || volumeLooks++ < 2) ? [{ metadata: { name: 'pv-1' }, spec }] : [];
    };
    const call = (name: string): Promise<unknown> => {
      if (name === interruptAt) interruption.abort();
      return Promise.resolve(name === 'probe' ? buildProbe({ medianMs: storageClass === 'fast' ? 1 : 80 }) : {});
    };
    const kubectl: Kubectl = {
      run: ([verb], input = '') => {
        if (verb === 'create')
          [, job = '', storageClass = ''] = /"name":"(.*?)".*"storageClassName":"(.*?)"/.exec(input)!;
        if (verb === interruptAt) interruption.abort();
        if (verb !== 'api-versions') steps.push(`${verb} ${storageClass}`);
        return Promise.resolve('');
      },
      list: <Item>(kind?: string) => Promise.resolve().then(() => itemsOf(kind) as Item[]),
      events: (...args) =>
        Promise.resolve(args.at(-1)?.endsWith('-disk') ? [storageClass === 'csi' ? EXTERNAL : UNKNOWN] : []),
      attach: (host) => ({ host, address: undefined, call, close: () => Promise.resolve() }) as Agent,
    };
    const environment = { clock, signal: interruption.signal, onNotice: () => undefined, progress: noProgress };
    const options = { ...CLAIMS, ...environment, classes, flags: [], namespace: undefined };
    const ticking = setInterval(() => clock.advance(5_000), 0);
    const measured = await probeClasses(options, {}, environment, kubectl).finally(() => clearInterval(ticking));
    return { steps, fleet: buildStorageClassResult(measured, 8 * GIB, { warnAboveMs: 10, accepted: false }) };
  }

  it('deletes each PVC before creating the next, continues after a Pending PVC, and recommends a class', async () => {
    const classes = ['nope', 'slow', 'csi', 'fast'];
    const { steps, fleet } = await measure(classes);
    expect(steps).toEqual(classes.flatMap((name) => [`create ${name}`, `delete ${name}`]));
    expect(fleet).toMatchObject({
      verdict: 'fail',
      storageClasses: { recommended: 'fast' },
      timeouts: [],
      writeWaits: [],
    });
    const text = await render(parseResult(JSON.stringify(fleet), 'result'), 'markdown');
    for (const part of [
      'Recommended: fast.\n\nFailed: slow. Inconclusive: csi and nope.',
      'use one of fast',
      'has not created a volume',
    ])
      expect(text).toContain(part);
    expect(text).not.toMatch(/as leader|round trip|peer RTT|heartbeat|Leftover resources/i);
  });

  it('recommends no class that did not pass', async () => {
    expect((await measure(['slow', 'nope'])).fleet.storageClasses).not.toHaveProperty('recommended');
  });

  it.each(['create', 'probe'] as const)(
    'deletes the PVC after Ctrl-C during %s, and reports a retained volume',
    async (interruptAt) => {
      const { steps, fleet } = await measure(['fast', 'slow'], { policy: 'Retain', interruptAt });
      expect(steps).toEqual(['create fast', 'delete fast']);
      expect(fleet.hosts).toMatchObject([
        { leftover: { text: expect.stringContaining('pv-1 was kept') as string } },
        { error: 'interrupted before the probe started' },
      ]);
    },
  );

  it('works with namespace-only permissions, and does not assume that the volume was deleted', async () => {
    const { fleet } = await measure(['fast'], { isLimited: true });
    expect(fleet.hosts).toMatchObject([{ verdict: 'pass', leftover: { command: 'kubectl get pv pv-1' } }]);
  });
});
