/** `fleet probe --kubernetes` with an image that does not run, on a mock of kubectl and of the node behind it. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { runCli } from '../../../../support/cli.ts';
import { fileSaver } from '../../plan/planned.ts';

const save = fileSaver();

/**
 * As Kubernetes 1.34 with containerd: the kubelet makes a folder of the type DirectoryOrCreate before it pulls, and the runtime makes
 * any other with the container that mounts it. The image `other` is there, but is not etcdmark, so nothing cleans up.
 */
const KUBECTL = `#!${process.execPath}
const fs = require('node:fs');
const [args, stored] = [process.argv.join(' '), __filename + '.pod'];
const print = (...items) => console.log(JSON.stringify({ items }));
if (args.includes('get nodes')) {
  print({ metadata: { name: 'node-1' }, spec: {}, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
} else if (args.includes('create')) {
  const { volumes, initContainers, containers } = JSON.parse(fs.readFileSync(0, 'utf8')).spec.template.spec;
  const make = ({ hostPath }) => fs.mkdirSync(hostPath.path, { recursive: true });
  volumes.filter(({ hostPath }) => hostPath.type === 'DirectoryOrCreate').forEach(make);
  const initContainerStatuses = [];
  for (const { name, image, imagePullPolicy, restartPolicy, volumeMounts = [] } of [...initContainers, ...containers]) {
    if (image !== 'other') {
      if (imagePullPolicy !== 'Never') fs.writeFileSync(__filename + '.pulled', image);
      const reason = imagePullPolicy === 'Never' ? 'ErrImageNeverPull' : 'ErrImagePull';
      initContainerStatuses.push({ name, state: { waiting: { reason } } });
      break;
    }
    volumes.filter((volume) => volumeMounts.some((mount) => mount.name === volume.name)).forEach(make);
    initContainerStatuses.push({ name, state: { terminated: { exitCode: 1 } } });
    // A sidecar counts as started at once.
    if (restartPolicy !== 'Always') break;
  }
  const status = { phase: containers[0].image === 'other' ? 'Failed' : 'Pending', initContainerStatuses };
  fs.writeFileSync(stored, JSON.stringify({ metadata: { name: 'p' }, spec: { nodeName: 'node-1' }, status }));
} else if (args.includes('delete job')) fs.rmSync(stored);
else print(JSON.parse(fs.readFileSync(stored, 'utf8')));
`;

afterEach(() => {
  vi.unstubAllEnvs();
});

it.each([
  [['--image=localhost/etcdmark:typo'], 'localhost/etcdmark:typo', /ErrImagePull.*docker tag.*docker push.*--image/],
  [['--image=etcdmark'], 'etcdmark', /ErrImagePull/],
  [[], '', /etcdmark image is not present.*docker push.*--image/],
  [['--image=other'], '', /failed to run etcdmark.*--image/],
])(
  'with the flags %j, tries to pull the image %j, explains the image error, and cleans up',
  async (flags, pulled, message) => {
    const kubectl = save('kubectl', KUBECTL);
    const pulls = save('kubectl.pulled', '');
    const data = join(dirname(kubectl), 'etcd');
    rmSync(data, { recursive: true, force: true });
    mkdirSync(data);
    vi.stubEnv('PATH', dirname(kubectl));
    const { exitCode, stdout } = await runCli(['fleet', 'probe', data, '--kubernetes', '--json', ...flags]);
    expect(readdirSync(data)).toEqual([]);
    expect(existsSync(`${kubectl}.pod`)).toBe(false);
    expect(readFileSync(pulls, 'utf8')).toBe(pulled);
    expect(JSON.parse(stdout)).toMatchObject({ hosts: [{ error: expect.stringMatching(message) as string }] });
    expect(exitCode).toBe(1);
  },
);

it.each(['probe', 'watch'])(
  'deploy/%s.yaml never pulls an image, and creates no host directory before it checks the image',
  (name) => {
    const text = readFileSync(`deploy/${name}.yaml`, 'utf8');
    expect(text).not.toContain('DirectoryOrCreate');
    expect(text).toContain('- name: image-check');
    expect(text.match(/image: etcdmark\s+imagePullPolicy: Never/g)).toHaveLength(text.match(/ image: /g)!.length);
  },
);
