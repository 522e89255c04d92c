/** Starts that k3s, RKE2 or Talos wait for. The logs are made up, with the words of their sources; the answers are model-labelled. */
import { describe, expect, it } from 'vitest';
import { A, caseText, fromFiles, START_MS, zap } from './support.ts';

const iso = (atS: number): string => new Date(START_MS + atS * 1_000).toISOString();
const journal = (atS: number, text: string, who = 'm1 k3s'): string =>
  `Mar 04 ${iso(atS).slice(11, 19)} ${who}[7]: ${text.trim()}\n`;
const said = (atS: number, message: string, who?: string, level = 'info'): string =>
  journal(atS, `time="${iso(atS).replace('.000', '')}" level=${level} msg="${message}"`, who);
const talos = (atS: number, text: string): string => `cp-1: user: warning: [${iso(atS)}]: [talos] ${text}\n`;
const repeated = (untilS: number, line: (atS: number) => string): string =>
  Array.from({ length: untilS / 5 + 1 }, (_, i) => line(5 * i)).join('');

const ETCD_LINES = [
  zap(0, 'starting an etcd server', { name: 'm1' }),
  zap(1, `raft.node: ${A} elected leader ${A} at term 2`),
];
const ETCD = ETCD_LINES.map((line, i) => journal(i, line)).join('');
const TIMED_OUT = 'Failed to test data store connection: context deadline exceeded';
const READY = 'etcd data store connection OK';

const causeOf = async (...logs: string[]): Promise<string> => (await fromFiles('log', ...logs)).cause;

describe('a k3s or RKE2 server whose address changed', () => {
  const log = caseText('log-k3s-new-address.log');

  it.each([
    ['as recorded', log],
    [
      'with the wording of newer releases',
      log.replaceAll('data store connection: this server is a not', 'etcd connection: this server is not'),
    ],
    ['without etcd’s own lines', log.replace(/^.*"caller".*\n/gm, '')],
    ['without journal prefixes', log.replace(/^.*?\[702\]: /gm, '')],
    ['in reverse order', log.trim().split('\n').reverse().join('\n')],
    ['of RKE2', log.replace(/^.*"caller".*\n/gm, '').replaceAll('k3s', 'rke2')],
    [
      'that also lists other members',
      log.replaceAll('Found [', `Found [${'edge-z-1a2b3c4d=https://192.0.2.9:2380 '.repeat(4)}`),
    ],
  ])('diagnoses the failed start from the log %s', async (_, text) => {
    const found = await fromFiles('log', text);
    expect(found).toMatchObject({ cause: 'pause', text: expect.stringContaining('another address') as string });
    expect(found.evidence[0]).toMatch(/192\.0\.2\.14.*192\.0\.2\.57/);
    const resets = found.steps.filter((step) => step.includes('cluster-reset'));
    expect(resets).toEqual([
      expect.stringMatching(/^Only if this is the only server.*removes all other members.*backup/),
    ]);
  });

  it('does not suggest cluster-reset if the log shows the failure only once', async () => {
    const { cause, steps } = await fromFiles('log', log.split('\n').slice(0, 6).join('\n'));
    expect([cause, steps.join().includes('reset')]).toEqual(['unknown', false]);
  });
});

it.each([
  ['k3s-defragments-for-ever', 'pause', /Defragmenting the database/],
  ['k3s-healthy-start', 'none', /^No problems found/],
  ['talos-etcd-waits', 'unknown', /Talos has been waiting for 39 s.*Waiting for etcd spec.*talosctl service etcd/],
])('diagnoses the fixture log-%s.log with the cause code "%s"', async (name, wanted, words) => {
  const { cause, text, evidence, steps } = await fromFiles('log', caseText(`log-${name}.log`));
  expect(cause).toBe(wanted);
  expect([text, evidence[0], ...steps].join(' ')).toMatch(words);
});

describe.each([
  [TIMED_OUT, READY],
  ['Failed to test etcd connection: etcdserver: no leader', 'Connection to etcd is ready'],
  ['Failed to test etcd connection: this server has not yet been promoted from learner to voting member', READY],
  [
    'Failed to test temporary data store connection: context deadline exceeded',
    'etcd temporary data store connection OK',
  ],
  ['Waiting for etcd server to become available', 'ETCD server is now running'],
  ['Waiting for other members to finish joining etcd cluster: etcdserver: too many learner members in cluster', READY],
  ['Waiting to retrieve etcd cluster member list: failed to get MemberList from server', READY],
  ['Waiting for container runtime to become ready before joining etcd cluster', 'k3s is up and running'],
  ['Pod for etcd not synced (pod sandbox not found), retrying', 'Pod for etcd is synced'],
  ['Waiting for etcd to do what no release does yet', READY],
])('a k3s or RKE2 startup that waits with the message "%s"', (wait, success) => {
  const waits = (untilS: number): string => ETCD + repeated(untilS, (atS) => said(atS, wait));

  it.each([
    ['for ten minutes', 'pause', waits(600)],
    ['for just under ten minutes', 'unknown', waits(595)],
    ['until the log ends after seconds', 'unknown', waits(5)],
    ['for two minutes before startup succeeds', 'none', waits(120) + said(125, success)],
    ['for ten minutes before startup succeeds', 'pause', waits(600) + said(605, success)],
    ['after an earlier success', 'unknown', said(-60, success) + waits(30)],
    ['for ten minutes and only another server starts', 'pause', waits(600) + said(605, success, 'm2 k3s')],
  ])('if the message repeats %s, reports the cause code "%s"', async (_, cause, log) => {
    expect(await causeOf(log)).toBe(cause);
  });
});

const API = 'Waiting for API server to become available';
const started = ETCD + said(2, READY);
const state = (atS: number, text: string): string => talos(atS, `service[etcd]${text}`);
const HEALTHY = '(Running): Health check successful';
const RESTARTED =
  '(Waiting): Error running Containerd(etcd), going to restart forever: task "etcd" failed: exit code 1';

it.each([
  ['an API server that never becomes ready', 'unknown', started + repeated(900, (atS) => said(atS + 2, API))],
  [
    'an API server that becomes ready',
    'none',
    started + repeated(60, (atS) => said(atS + 2, API)) + said(70, 'k3s is up and running'),
  ],
  [
    'a running k3s waiting for a CRD',
    'none',
    started +
      said(3, 'k3s is up and running') +
      repeated(60, (atS) => said(atS + 4, 'Waiting for CRD etcdsnapshotfiles.k3s.cattle.io')),
  ],
  [
    'a restarted k3s waiting for the API server',
    'unknown',
    started +
      said(3, 'k3s is up and running') +
      said(9, 'Starting k3s v1.31.2+k3s1') +
      repeated(60, (atS) => said(atS + 10, API)),
  ],
  [
    'a k3s agent waiting for its configuration',
    'none',
    started + repeated(60, (atS) => said(atS, 'Waiting to retrieve agent configuration', 'w1 k3s')),
  ],
  ['Cilium waiting for etcd', 'none', started + repeated(60, (atS) => said(atS, 'Waiting for etcd', 'm1 cilium'))],
  [
    'a pod that runs while its etcd does not answer',
    'pause',
    repeated(600, (atS) => said(atS, TIMED_OUT, 'm1 rke2') + said(atS, 'Pod for etcd is synced', 'm1 rke2')),
  ],
  [
    'transient errors before etcd is ready',
    'none',
    ETCD +
      said(30, TIMED_OUT) +
      said(31, 'Failed to check local etcd status for learner management', undefined, 'error') +
      said(35, READY),
  ],
  [
    'two servers that become ready in the same second',
    'none',
    ETCD + ['m1 k3s', 'm2 k3s'].map((who) => said(1, TIMED_OUT, who) + said(6, READY, who)).join(''),
  ],
  [
    'a host that was off between two etcd connection tests',
    'none',
    said(-3_600, TIMED_OUT) + ETCD + said(1, TIMED_OUT) + said(6, READY),
  ],
  [
    'a connection timeout without a timestamp',
    'unknown',
    `${ETCD_LINES.join('')}INFO[0002] ${READY}\nINFO[0009] ${TIMED_OUT}\n`,
  ],
  [
    'the Talos etcd service stuck in Preparing for ten minutes',
    'pause',
    state(0, '(Preparing): Running pre state') + talos(600, 'other'),
  ],
  [
    'Talos failing to pull the etcd image',
    'pause',
    state(0, '(Failed): Failed to run pre stage: failed to pull image'),
  ],
  [
    'Talos restarting etcd repeatedly',
    'pause',
    repeated(10, (atS) => state(atS, RESTARTED) + state(atS + 4, '(Running): Started task etcd')),
  ],
  [
    'etcd waiting to join on the Talos console',
    'unknown',
    '[   21.5] [talos] etcd is waiting to join the cluster, if this node is the first\n',
  ],
  [
    'an etcd start canceled by a Talos bootstrap',
    'unknown',
    state(0, '(Failed): Failed to run pre stage: context canceled'),
  ],
])('diagnoses a startup log that shows %s with the cause code "%s"', async (_, cause, log) => {
  expect(await causeOf(log)).toBe(cause);
});

it.each([
  [
    'none',
    state(0, '(Running): Health check failed: context deadline exceeded') + state(9, HEALTHY) + talos(900, 'other'),
  ],
  [
    'none',
    state(-9, '(Failed): Failed to run pre stage: odd') + state(0, '(Starting): Starting service') + state(9, HEALTHY),
  ],
  ['unknown', state(9, HEALTHY) + state(300, '(Running): Health check failed: no leader') + state(320, HEALTHY)],
])('ignores Talos service failures only before etcd first becomes healthy (cause code "%s")', async (cause, log) => {
  expect(await causeOf(log, ETCD_LINES.join(''))).toBe(cause);
});

it.each([
  ['cp-1', 'cp-1.example.org-1a2b3c4d'],
  ['cp-2', 'cp-2'],
])('attributes RKE2 startup timeouts on %s to a matching member, or else to the host', async (host, member) => {
  const pod = ETCD_LINES.join('').replace('"m1"', '"cp-1.example.org-1a2b3c4d"');
  const waits = repeated(600, (atS) => said(atS, TIMED_OUT, `${host} rke2`));
  expect(await fromFiles('log', waits, pod)).toMatchObject({ cause: 'pause', member });
});

it.each([talos(0, 'service[kubelet](Running): Health check successful'), 'NODE     192.0.2.21\nID       etcd\n'])(
  'suggests the right talosctl commands for the unusable log %j',
  async (log) => {
    await expect(fromFiles('log', log)).rejects.toThrow(/talosctl logs etcd.*talosctl dmesg/);
  },
);
