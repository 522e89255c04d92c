import { expect, it } from 'vitest';
import { volumeFacts } from '../../../../src/harness/measure/host/volume.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { counters, judged, observed } from './observations.ts';

const FLUSHED = { stat: '  1 0 8 0  9 0 72 1 0 1 1 0 0 0 0  23156 40' };
const NEVER_FLUSHED = { stat: '  1 0 8 0  9 0 72 1 0 1 1 3 3 3 3  0 0' };
const SCSI_CACHE = 'device/scsi_disk/0:0:0:0/cache_type';

function probeWriteThrough(name: string, attributes: Record<string, string>) {
  const own = Object.entries({ 'queue/write_cache': 'write through', ...NEVER_FLUSHED, ...attributes });
  const files = {
    '/proc/self/mountinfo': `60 1 8:0 / /data rw - ext4 /dev/${name} rw\n`,
    ...Object.fromEntries(own.map(([file, text]) => [`/sys/class/block/${name}/${file}`, `${text}\n`])),
  };
  const facts = volumeFacts(recordedTree({ files, links: { '/sys/dev/block/8:0': `../${name}` } }), '/data');
  return judged({}, { observations: observed('sata-ssd', { facts, during: { ...counters, flushes: 0 } }) });
}

it.each([
  ['xvda', FLUSHED],
  ['sda', { [SCSI_CACHE]: 'write back' }],
  ['sda', { [SCSI_CACHE]: 'write back, no read (daft)' }],
  ['vda', { cache_type: 'write back' }],
  ['nvme0n1', { 'queue/fua': '1' }],
  ['loop0', { 'loop/backing_file': '/image' }],
])('is inconclusive because flushes are disabled on the device %s with the sysfs attributes %j', (name, attributes) => {
  const { checks, warnings } = probeWriteThrough(name, attributes);
  expect(checks[0]).toMatchObject({ id: 'safety', verdict: 'inconclusive', doubt: 'flushes-disabled' });
  expect(warnings.find(({ code }) => code === 'flushes-disabled')!.text).toContain(`/sys/block/${name}/`);
});

it.each([
  ['xvda', {}],
  ['sda', { ...FLUSHED, [SCSI_CACHE]: 'write through' }],
  ['sda', { ...FLUSHED, [SCSI_CACHE]: 'none' }],
  ['vda', { ...FLUSHED, cache_type: 'write through' }],
  ['nvme0n1', { 'queue/fua': '0' }],
])('passes the write-through device %s with the sysfs attributes %j', (name, attributes) => {
  expect(probeWriteThrough(name, attributes).verdict).toBe('pass');
});
