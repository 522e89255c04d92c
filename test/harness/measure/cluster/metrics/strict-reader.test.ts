import { describe, expect, it } from 'vitest';
import { StrictReader } from '../../../../../src/harness/measure/cluster/metrics/strict-reader.ts';

const newReader = (): StrictReader =>
  new StrictReader(
    {
      names: ['has_leader', 'sync_bucket', 'stored_objects', 'cpu_seconds_total'],
      neededLabels: { stored_objects: 'resource' },
    },
    (why) => new Error(`f ${why}`),
  );
const PODS = 'stored_objects{resource="pods"}';

it.each([
  `${PODS} 3000`,
  `${PODS} 3e+03 1741082400000`,
  `\ufeff${PODS}\u00a0\t3000.0 `,
  'stored_objects{resource=“pods”, } 3000',
  `> > ${PODS} 3000`,
  `- \`${PODS} 3000\``,
  `| ${PODS} 3000 |`,
  `saved/cp-1.txt:12:${PODS} 3000`,
  `cp-1 | ${PODS} 3000`,
  `2025-03-04T10:00:00Z ${PODS} 3000`,
  `${PODS} 3000 # too many?`,
  '\x1b[01;31m\x1b[Kstored\x1b[m\x1b[K_objects{resource="pods"} 3000',
])('parses the metric sample in the line %j', (line) =>
  expect(newReader().read(line)).toMatchObject({ labels: { resource: 'pods' }, value: 3_000 }),
);

it.each([
  PODS,
  ...['3,000', '3.000', '3 000', '5,0e+09', '5.0e+', '5.0e+0', '2.147', '3k', '0x10', 'NaN', '+Inf', 'many', '3\0'].map(
    (value) => `${PODS} ${value}`,
  ),
  `${PODS}3000`,
  'stored_objects{resource="po',
  'stored_objects{resource=pods} 3',
  "stored_objects{resource='pods'} 3",
  'stored_objects{resorce="pods"} 3',
  'sync_bucket{le="0,001"} 3',
  'sync_bucket 3',
  'has_leader',
  'has_leader 1 other 2',
  'other{a="b"} 1has_leader 0',
  'other 1 has_leader 0',
  '# TYPE has_leader gauge has_leader 0',
])('rejects and quotes the malformed line %j', (line) => {
  expect(() => newReader().read(line)).toThrow(/^f is malformed/);
  expect(() => newReader().read(line)).toThrow(line.replace('\0', ''));
});

it.each([
  'other{le="0,001" 3,000',
  'has_leader_since 3,000',
  '# HELP has_leader Whether there is one. 1 is yes.',
  '# TYPE has_leader gauge',
  '$ curl -s localhost:2381/metrics | grep has_leader',
  'has_leader is 0 on one of them',
  '`has_leader` looks fine:',
  'has_leader:',
  'has_leader{job="etcd"} == 0',
  'histogram_quantile(0.99, rate(sync_bucket[5m]))',
  'We saw has_leader 0',
])('ignores the line %j, which is not a sample of a requested metric', (line) =>
  expect(newReader().read(line)).toBeUndefined(),
);

it('redacts secrets in a quoted malformed line', () => {
  expect(() => newReader().read('has_leader{endpoint="https://a:hunter2@b",token="hunter2"} x')).toThrow(
    /^(?!.*hunter2).*has_leader/,
  );
});

describe('the last line of a metrics file', () => {
  it.each([
    [`${PODS} 30`, true],
    [`${PODS} 30\n`, false],
    [`${PODS} 30\nThanks`, false],
    [`${PODS} 3e+07`, false],
    [`${PODS} 0`, false],
    ['has_leader 1', false],
  ])('reports whether %j may be truncated: %s', (text, isOpen) => {
    const reader = newReader();
    for (const line of text.split('\n')) reader.read(line);
    expect(reader.openLine !== undefined).toBe(isOpen);
  });
});
