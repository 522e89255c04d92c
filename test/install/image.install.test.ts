/** Builds every Dockerfile in a clean clone, and runs the lines of docs/install.md and the backup CronJob's script. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { CRON_JOB } from '../support/cron-job.ts';
import { describeWithPeers, peerPath } from '../support/peers.ts';
import { startRealEtcd } from '../support/real-etcd.ts';
import { expectAssessment, ROOT, SHORT_ASSESSMENT, VERDICT_EXIT_CODES } from './support.ts';

const IMAGES = { Dockerfile: 'etcdmark', 'deploy/backup.Dockerfile': 'etcdmark-backup' };

it('has an image for every Dockerfile', async () => {
  const { stdout } = await execa({ cwd: ROOT, lines: true })`git ls-files *Dockerfile*`;
  expect(stdout).toEqual(Object.keys(IMAGES));
});

describeWithPeers(['podman', 'runc', 'etcd', 'etcdctl'], 'the container images', () => {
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
    await execa`${ROOT}/test/install/base-image.sh ${folder}/node.tar ${folder}/base.tar`;
    const tools = join(folder, 'etcd/usr/local/bin');
    mkdirSync(tools, { recursive: true });
    for (const tool of ['etcd', 'etcdctl'] as const) copyFileSync(peerPath(tool), join(tools, tool));
    const etcdutl = join(dirname(peerPath('etcd')), 'etcdutl');
    if (existsSync(etcdutl)) copyFileSync(etcdutl, join(tools, 'etcdutl'));
    await execa`tar --create --file ${folder}/etcd.tar -C ${folder}/etcd .`;
    const bases = ['node', 'base', 'etcd'];
    for (const name of bases) await execa`${podman} import --quiet ${folder}/${name}.tar localhost/${name}`;
    const baseArguments = bases.map((name) => `--build-arg=${name.toUpperCase()}=localhost/${name}`);
    mkdirSync(join(folder, 'clone/dist'));
    await execa({ cwd: ROOT })`npm run build:executable -- ${folder}/clone/dist/etcdmark`;
    const cache = await execa`npm config get cache`;
    for (const [file, tag] of Object.entries(IMAGES)) {
      await execa`${podman} build --isolation=chroot --layers=false --pull=never ${limits} --volume=${cache}:/npm-cache
        ${baseArguments} --file=${folder}/clone/${file} --tag=${tag} ${folder}/clone`;
    }
  });

  afterAll(() => {
    for (const path of [folder, runRoot]) rmSync(path, { recursive: true, force: true });
  });

  it('probes the mounted disk, and prints one line', async () => {
    const { exitCode, stdout, stderr } = await run('--env=ETCDMARK_DURATION=3s', 'localhost/etcdmark');
    expect(VERDICT_EXIT_CODES, stderr).toContain(exitCode);
    expect(stdout.split('\n')).toEqual([expect.stringContaining('WAL fsync p99')]);
  });

  it.each(Object.values(IMAGES))('starts etcdmark in %s, although the base image lacks libatomic', async (tag) => {
    const { exitCode, stderr } = await run('--entrypoint=/usr/local/bin/etcdmark', `localhost/${tag}`, '--version');
    expect(exitCode, stderr).toBe(0);
  });

  it('has strace, although the base image lacks it', async () => {
    const { stdout, stderr } = await run('--entrypoint=/usr/local/bin/strace', 'localhost/etcdmark', '--version');
    expect(stdout, stderr).toContain('strace -- version');
  });

  it('saves and checks a backup with the script of the CronJob', async () => {
    const backups = mkdtempSync(join(folder, 'backups-'));
    const etcd = await startRealEtcd();
    try {
      await execa`${peerPath('etcdctl')} --endpoints=${etcd.endpoint} put /registry/pods/default/a 1`;
      const env = { ...CRON_JOB.env, SCRATCH: '/tmp', ETCDCTL_ENDPOINTS: etcd.endpoint };
      const variables = Object.entries(env)
        .filter(([, value]) => !value.startsWith('/etcd-certificates/'))
        .map(([name, value]) => `--env=${name}=${value}`);
      const job = await run(
        `--volume=${backups}:/backups`,
        ...variables,
        'localhost/etcdmark-backup',
        ...CRON_JOB.command,
      );
      expect(job.exitCode, job.stdout + job.stderr).toBe(0);
      expect(readdirSync(backups)).toEqual([expect.stringMatching(/Z\.etcdmark\.db$/)]);
    } finally {
      await etcd.stop();
    }
  });

  it('assesses the mounted disk', async () => {
    expectAssessment(await run('--workdir=/var/lib/etcd', 'localhost/etcdmark', ...SHORT_ASSESSMENT));
  });
});
