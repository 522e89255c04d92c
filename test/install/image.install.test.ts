/** Builds the Dockerfile in a clean clone, and runs the lines of docs/install.md. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, afterAll, beforeAll, expect, it } from 'vitest';
import { describeWithPeers } from '../support/peers.ts';
import { expectAssessment, ROOT, SHORT_ASSESSMENT, VERDICT_EXIT_CODES } from './support.ts';

// Building the image takes minutes, so CI leaves it to .ci/release.
const describeImage = process.env['WITHOUT_IMAGE']
  ? (name, body) => describe.skip(`${name} (skipped: WITHOUT_IMAGE is set)`, body)
  : (name, body) => describeWithPeers(['podman', 'runc'], name, body);

describeImage('the container image', () => {
  let folder: string;
  let runRoot: string;
  let podman: string[];
  // These settings also work inside a container or a small virtual machine.
  const limits = ['--network=host', '--ulimit=nofile=1024:1024'];
  const run = (...args: string[]) =>
    execa({ reject: false })`${podman} --runtime=runc run --rm --pid=host ${limits} --ulimit=nproc=1024:1024
      --volume=${folder}/disk:/var/lib/etcd ${args}`;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'etcdmark-image-'));
    // podman 4 refuses a path of over 50 characters here.
    runRoot = mkdtempSync('/tmp/etcdmark-run-');
    podman = ['podman', `--root=${folder}/images`, `--runroot=${runRoot}`, '--storage-driver=vfs'];
    mkdirSync(join(folder, 'disk'));
    await execa`git clone --quiet ${ROOT} ${folder}/clone`;
    await execa`${ROOT}/test/install/base-image.sh ${folder}/base.tar`;
    await execa`${podman} import --quiet ${folder}/base.tar localhost/base`;
    const cache = await execa`npm config get cache`;
    await execa`${podman} build --isolation=chroot --layers=false --pull=never ${limits} --volume=${cache}:/npm-cache
      --build-arg=NODE=localhost/base --build-arg=BASE=localhost/base --tag=etcdmark ${folder}/clone`;
  });

  afterAll(() => {
    for (const path of [folder, runRoot]) rmSync(path, { recursive: true, force: true });
  });

  it('probes the mounted disk, and prints one line', async () => {
    const { exitCode, stdout, stderr } = await run('--env=ETCDMARK_DURATION=3s', 'localhost/etcdmark');
    expect(VERDICT_EXIT_CODES, stderr).toContain(exitCode);
    expect(stdout.split('\n')).toEqual([expect.stringContaining('WAL fsync p99')]);
  });

  it('brings the libatomic that a slim base image lacks', async () => {
    const check = await run('--entrypoint=sh', 'localhost/etcdmark', '-c', 'test -s /usr/lib/libatomic.so.1');
    expect(check.exitCode, check.stderr).toBe(0);
  });

  it('assesses the mounted disk', async () => {
    expectAssessment(await run('--workdir=/var/lib/etcd', 'localhost/etcdmark', ...SHORT_ASSESSMENT));
  });
});
