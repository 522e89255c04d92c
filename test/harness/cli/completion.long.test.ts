import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';

/** The scripts ask the program at each Tab. */
const PROGRAM = `etcdmark() { '${process.execPath}' '${join(import.meta.dirname, '../../../dist/main.js')}' "$@"; }\n`;

describeWithPeers(['bash'], 'completion bash', () => {
  it.each([
    [['pro'], ['probe', 'profiles']],
    [['run', 'event-f'], ['event-flood']],
    [['run', '--find'], ['--find-knee']],
    [
      ['run', '--client', ''],
      ['lean', 'grpc-js'],
    ],
    [['run', '--client', '=', 'l'], ['lean']],
    [
      ['run', '--client', '='],
      ['lean', 'grpc-js'],
    ],
    [
      ['run', '--disk-model', 'gp3'],
      ['gp3', 'gp3-busy', 'gp3:root'],
    ],
    [['run', '--cacert', ''], []],
    [['fleet', 'w'], ['watch']],
    [['fleet', '--hos'], ['--hosts']],
    [['fleet', 'watch', '--p'], ['--port']],
    [['fleet', '--hosts', 'watch', 'pr'], ['probe']],
    [['runbook', 'def'], ['defragment']],
    [['runbook', 'upgrade', '--ru'], []],
  ])('offers tab completions for the arguments %j', async (words, expected) => {
    const { stdout } = await runCli(['completion', 'bash']);
    const ask =
      'COMP_WORDS=(etcdmark "$@"); COMP_CWORD=$#; _etcdmark_yargs_completions; printf "%s\\n" "${COMPREPLY[@]}"';
    const answer = execFileSync(peerPath('bash'), ['-c', `${PROGRAM}${stdout}\n${ask}`, 'bash', ...words], {
      encoding: 'utf8',
    });
    expect(answer.split('\n').filter((line) => line !== '')).toEqual(expected);
  });
});

/** Types `$2` and Tab in a terminal, and waits for `$3`. Source: zsh's manual, "The zsh/zpty Module". */
const TYPE_IN_ZSH = `
zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell "TERM=dumb; autoload -U compinit; compinit -u -D; source $1; echo REA''DY"
zpty -r -m shell seen '*READY*'
zpty -w -n shell "$2"$'\\t'
zpty -r -m shell seen "*$3*"
`;

describeWithPeers(['zsh'], 'completion zsh', () => {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-zsh-'));
  const script = join(directory, '_etcdmark');
  afterAll(() => rmSync(directory, { recursive: true }));

  it.each([
    ['etcdmark comple', 'completion'],
    ['etcdmark run event-fl', 'event-flood'],
    ['etcdmark run --find', '--find-knee'],
    ['etcdmark run --client=gr', 'grpc-js'],
  ])('tab-completes the command line %j', async (typed, expected) => {
    writeFileSync(script, PROGRAM + (await runCli(['completion', 'zsh'])).stdout);
    const args = ['-f', '-c', TYPE_IN_ZSH, 'zsh', script, typed, expected];
    // It fails if the time is over before the word appears.
    execFileSync(peerPath('zsh'), args, { timeout: 200_000, stdio: 'ignore' });
  });
});
