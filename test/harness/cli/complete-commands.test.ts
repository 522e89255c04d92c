/** A suggested command reaches the cluster or the result that it was printed for, and no other. */
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { splitShellWords } from '../../../src/common/base/shell.ts';
import { settingsFromEnvironment } from '../../../src/harness/measure/cluster/control/index.ts';
import { verifyText } from '../../../src/harness/report/settings/verify-text.ts';
import { toText } from '../../../src/harness/report/formats/text.ts';
import { etcdctlCommand, etcdmarkCommand } from '../../../src/harness/results/commands.ts';
import { commandTarget } from '../../../src/harness/measure/cluster/command-target.ts';
import { commandLineFor } from '../../../src/harness/measure/setup/context.ts';
import { runCli } from '../../support/cli.ts';

const env = { ETCDCTL_ENDPOINTS: 'a:1,b:2', ETCDCTL_CACERT: "/Dr. O'Neil: ca.pem", ETCDCTL_USER: 'root:secret' };
const target = commandTarget(settingsFromEnvironment(env), { env });

describe('a suggested command for a cluster', () => {
  it('has flags for the endpoints and certificates in the environment', () => {
    const words = ['etcdmark', 'diagnose', '--endpoints', 'a:1,b:2', '--cacert', env.ETCDCTL_CACERT];
    expect(splitShellWords(etcdmarkCommand('diagnose', target))).toEqual(words);
    expect(splitShellWords(commandLineFor(['diagnose'], target))).toEqual(words);
  });

  it('has absolute paths and the user name, but no password', () => {
    const typed = commandTarget({ endpoints: ['a:1'], key: 'key.pem', user: 'root:se:cret' }, { env: {} });
    expect(splitShellWords(etcdmarkCommand('plan', typed)).slice(4)).toEqual([
      '--key',
      resolve('key.pem'),
      '--user',
      'root',
    ]);
  });

  it('is followed by a line break, so that the citation after it is not copied with it', () => {
    const command = etcdmarkCommand('runbook defragment', target);
    expect(toText([{ type: 'list', items: [{ text: `Run: ${command}`, aside: 'Source' }] }])).toContain(`${command}\n`);
  });

  it('unsets ETCDCTL variables that would conflict with its flags', () => {
    expect(etcdctlCommand('alarm list', target)).toMatch(
      /^env -u ETCDCTL_ENDPOINTS -u ETCDCTL_CACERT etcdctl alarm list --endpoints=a:1,b:2 /,
    );
  });

  it.each(['runbook recover-space --run', 'diagnose', 'plan'])(
    'if the endpoints are unknown, has a HOST:PORT placeholder that fails when run unedited: %s',
    async (call) => {
      const { exitCode, stderr } = await runCli(splitShellWords(etcdmarkCommand(call, undefined)).slice(1));
      expect(stderr).toContain('HOST:PORT');
      expect(exitCode).toBe(2);
    },
  );

  it.each([
    ['Free up space now: ', etcdmarkCommand('runbook recover-space', target), ''],
    ['Next: clear the alarm: ', etcdctlCommand('alarm disarm', target), ''],
    ['To measure the database, run ', 'etcdmark plan --snapshot FILE', ', or give its size.'],
  ])('is not wrapped in a narrow terminal when it follows the text "%s"', (before, command, after) => {
    expect(toText([{ type: 'paragraph', text: before + command + after }], { width: 40 })).toContain(command);
  });
});

describe('the suggested command for verifying recommended timeouts', () => {
  it('includes the result path, and --peer-rtt-ms if the result has no RTT', () => {
    expect(verifyText({ resultPath: 'my runs/1', peerRttMs: 250 })).toMatch(
      /: etcdmark advise 'my runs\/1' --verify --peer-rtt-ms 250$/,
    );
  });

  it('starts by saving the result as JSON if no result file exists yet', () => {
    expect(verifyText({}, 'etcdmark diagnose --log a.log --report a.html')).toContain(
      ': etcdmark diagnose --log a.log --json > etcdmark-diagnose.json; etcdmark advise etcdmark-diagnose.json --verify',
    );
  });
});
