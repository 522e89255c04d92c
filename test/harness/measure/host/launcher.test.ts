import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { listDifferences } from '../../../../src/harness/jobs/gate/measure/differences.ts';
import { applyConfigFile, loadConfigFile } from '../../../../src/harness/measure/cluster/config-file.ts';
import { explicitSettings } from '../../../../src/harness/measure/host/config/settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-unit-'));
afterAll(() => rmSync(folder, { recursive: true }));

const IMAGE = 'registry.example.com/etcd:v3.6.18';

/** `unit` is the value of ExecStart, and any lines after it. */
function load(unit: string) {
  const path = join(folder, 'etcd.service');
  writeFileSync(path, `[Service]\nExecStart=${unit.replaceAll('IMG', IMAGE)}`);
  return loadConfigFile({ kind: 'etcd', binary: 'etcd', members: 1, flags: [`--config-file=${path}`] });
}
const read = (unit: string) => Object.fromEntries(explicitSettings(load(unit).file));

function compare(before: string, after: string) {
  const differences = listDifferences(applyConfigFile(load(before)), applyConfigFile(load(after)));
  const kind = ({ isTested, affectsPerformance }) =>
    isTested ? 'tested' : affectsPerformance ? 'untested' : 'harmless';
  return Object.fromEntries(differences.map((difference) => [difference.name, kind(difference)]));
}

describe('a unit that starts etcd in a container', () => {
  it.each([
    '/usr/bin/docker run --rm -p 2379:2379 --mount type=bind,source=/d,destination=/etcd --name etcd IMG /usr/local/bin/etcd --max-wals 7',
    '-/usr/bin/docker -H unix:///run/d.sock container run -it --oom-score-adj -500 --init IMG etcd -max-wals=7',
    'podman run --cidfile=%t/%n.id --sdnotify=conmon -d --replace IMG --max-wals=7',
    'docker run --new-switch --name etcd -v/a:/var/lib/etcd -- IMG etcd --max-wals=7',
    'docker run --net=host\\\n-e ETCD_MAX_WALS=7\\\nIMG',
    'docker run -deETCD_MAX_WALS=7 IMG',
    'docker run --env=ETCD_MAX_WALS=1 --env "ETCD_MAX_WALS=${N}" IMG\nEnvironment=N=7',
    'docker run -e ETCD_MAX_WALS IMG\nEnvironment=ETCD_MAX_WALS=7 ETCD_MAX_SNAPSHOTS=1',
    'docker run $OPTS $I etcd $FLAGS\nEnvironment="OPTS=--rm --name x" I=IMG "FLAGS=--max-wals 7"',
    'docker run --entrypoint /usr/local/bin/etcd IMG --max-wals=7',
    'docker run --entrypoint "" IMG etcd --max-wals=7',
    `podman run --entrypoint '["etcd", "--max-wals=7"]' IMG`,
    `docker run -e N=7 --entrypoint sh IMG -c 'exec etcd --max-wals=$$N'\nEnvironment=N=1`,
    `docker run -e N=7 IMG /bin/sh -c 'exec etcd --max-wals=$N'\nEnvironment=N=1`,
    `/bin/sh -c 'docker rm etcd; exec docker run --name etcd IMG etcd --max-wals=$N'\nEnvironment=N=7`,
    '/usr/bin/env docker run --name etcd -v ${DATA}:/d IMG etcd --max-wals=7\nEnvironmentFile=/etc/host',
    'docker run IMG etcd --max-wals=7\nExecStartPre=docker run IMG etcd --max-snapshots=1',
  ])("reads only etcd's settings and image from %j", (unit) => {
    expect(read(unit)).toEqual({ 'max-wals': '7' });
    expect(load(unit).file.image).toBe(IMAGE);
  });

  it.each([
    ['docker run --name etcd example/etcd-exporter:1 --log-level=debug', 'is not etcd'],
    ['/usr/bin/env docker run --name etcd example/exporter --log-level=debug', 'is not etcd'],
    ['docker run IMG etcdctl defrag', 'is not etcd'],
    ['docker run --entrypoint etcdctl IMG --debug', 'is not etcd'],
    ['docker run IMG etcd grpc-proxy start --max-send-bytes=1', 'is a proxy'],
    ['docker start -a etcd\nExecStartPre=docker create --name etcd IMG', 'does not start etcd'],
    [`/bin/sh -c 'exec docker start -a etcd'`, 'does not start etcd'],
    ['docker compose run etcd --max-wals=7', 'does not start etcd'],
    ['docker run --env-file=/etc/etcd.env IMG /usr/local/bin/etcd', '--env-file gives'],
    ['podman run --env-host IMG', '--env-host gives'],
    ['podman run -e ETCD_* IMG', '--env gives'],
    ['docker run $OPTS IMG', 'does not define'],
    ['docker run -e ${SETTING} IMG', 'does not define'],
    ['docker run IMG etcd $FLAGS\nEnvironmentFile=/etc/host', 'does not define'],
    ['docker run IMG etcd --max-wals=${N}\nEnvironmentFile=/etc/host', 'max-wals has an unrendered'],
    ['docker run -e ETCD_MAX_WALS IMG\nEnvironmentFile=/etc/host', 'max-wals has an unrendered'],
    ['podman run --secret wals,type=env,target=ETCD_MAX_WALS IMG', 'max-wals has an unrendered'],
    ['docker run IMG etcd --config-file /etc/etcd.yml', 'pass that file'],
  ])('refuses %j', (unit, message) => expect(() => load(unit)).toThrow(message));

  it('warns about a variable that stays outside the container', () => {
    const loaded = load('docker run IMG\nEnvironment=GOGC=50');
    expect(applyConfigFile(loaded).spec.env).toEqual({});
    expect(loaded.file.warnings).toEqual([expect.stringContaining('GOGC is not applied')]);
  });

  it("does not take another image's tag for etcd's version", () => {
    expect(load('docker run alpine:3.18.4 /opt/etcd').file.image).toBeUndefined();
  });

  it.each([
    ['docker run -m 1g --name a IMG', 'docker run --name=a --memory=1g IMG', {}],
    [
      'docker run --name a IMG',
      'docker run --name b --cpus 1 IMG',
      { 'container.name': 'harmless', 'container.cpus': 'untested' },
    ],
    ['docker run -e GOGC IMG\nEnvironment=GOGC=50', 'docker run -e GOGC IMG\nEnvironment=GOGC=80', { GOGC: 'tested' }],
    ['docker run IMG', 'docker run IMG\nEnvironment=ETCD_MAX_WALS=7', { ETCD_MAX_WALS: 'untested' }],
    ['docker run IMG etcd', 'podman run IMG etcd', { 'startup command': 'untested' }],
    ['docker run $I etcd\nEnvironment=I=IMG', 'docker run IMG etcd --max-wals=7', { 'max-wals': 'tested' }],
  ])('compares %j with %j', (before, after, expected) => expect(compare(before, after)).toEqual(expected));
});

describe('a unit that starts k3s or RKE2', () => {
  it.each([
    "/usr/local/bin/k3s \\\n    server \\\n\t'--cluster-init' \\\n\t'--etcd-arg' \\\n\t'max-wals=7' \\\n\n",
    "/usr/local/bin/k3s \\\n    server \\\n\t'--etcd-arg=max-wals=7' \\",
    'k3s --debug server --name a --kube-apiserver-arg --log-level=debug --etcd-arg --max-wals=7 --token ${TOKEN}',
    '/usr/bin/rke2 server --etcd-arg max-wals=1 $MORE\nEnvironment="MORE=--etcd-arg max-wals=7" ETCD_MAX_SNAPSHOTS=1',
  ])("reads only etcd's settings from %j", (unit) => expect(read(unit)).toEqual({ 'max-wals': '7' }));

  it.each([
    ['k3s agent --etcd-arg=max-wals=7', 'does not start etcd'],
    ['k3s server --disable-etcd', 'does not run etcd'],
    ['k3s server\nEnvironment=K3S_DATASTORE_ENDPOINT=postgres://db', 'does not run etcd'],
    ['k3s server --cluster-init $ARGS\nEnvironmentFile=/etc/k3s.env', 'does not define'],
    ['k3s server --etcd-arg ${ARG}', 'does not define'],
    ['k3s server --etcd-arg max-wals=7 max-snapshots=1', 'argument 2 is not an option'],
    ['k3s server --etcd-args=max-wals=7', 'did you mean etcd-arg'],
  ])('refuses %j', (unit, message) => expect(() => load(unit)).toThrow(message));

  it("applies the distribution's defaults, and names the file that can hold more settings", () => {
    const loaded = load('rke2 server');
    expect(applyConfigFile(loaded).spec.flags).toContain('--heartbeat-interval=500');
    expect(loaded.file.unread).toEqual([expect.stringContaining('/etc/rancher/rke2/config.yaml is not read')]);
  });

  it('classifies options like the keys of config.yaml', () => {
    const after = 'k3s server -t b --disable traefik --etcd-arg=max-wals=7 --secrets-encryption';
    expect(compare('k3s server --token a', after)).toEqual({
      'max-wals': 'tested',
      'secrets-encryption': 'untested',
      token: 'harmless',
      disable: 'harmless',
    });
  });
});

it.each(['/usr/bin/etcd --name k3s --max-wals=7', `/bin/sh -c 'docker run helper; exec etcd --name k3s --max-wals=7'`])(
  'still reads the etcd that %j starts directly',
  (unit) => expect(read(unit)).toEqual({ name: 'k3s', 'max-wals': '7' }),
);
