// The workloads of plan-cpu.mjs. Their rates suit three members and the load generator on two CPUs.
const objects = (count, size) => ({ entry: { resource: 'entries', count, preload: count, size, entropy: 0.35 } });
const source = (model, perS, fields) => ({
  name: model,
  model,
  object: 'entry',
  arrivals: { kind: 'poisson', rate: `${perS}/s` },
  ...fields,
});
const watches = (count) => [{ name: 'clients', object: 'entry', count }];
const SMALL = objects(1000, '500B');
const LOCKS = { lock: { resource: 'locks', size: '100B' } };
/** Each lease lives for one second, so the rate is steady after the warm-up. */
const renewals = (perS) =>
  source('lease', perS / 100, { object: 'lock', ttl: '5s', keepAlives: 100, keepAliveEvery: '10ms' });

/** Most stress one cost. */
export const FITTED = {
  'updates, 200/s': { objects: objects(1000, '3kB'), sources: [source('update', 200)] },
  'updates, 1,500/s': { objects: objects(1000, '3kB'), sources: [source('update', 1500)] },
  'puts, 3,000/s': { objects: SMALL, sources: [source('put', 3000)] },
  'puts of 100 kB, 100/s': { objects: objects(100, '100kB'), sources: [source('put', 100)] },
  'gets, 3,000/s': { objects: SMALL, sources: [source('get', 3000)] },
  'gets, 9,000/s': { objects: SMALL, sources: [source('get', 9000)] },
  'lists of 100 B, 300/s': { objects: objects(1000, '100B'), sources: [source('list', 300, { page: 0 })] },
  'lists of 10 kB, 20/s': { objects: objects(1000, '10kB'), sources: [source('list', 20, { page: 0 })] },
  'lists of 100 B, 800/s': { objects: objects(1000, '100B'), sources: [source('list', 800, { page: 0 })] },
  'lists of 10 kB, 60/s': { objects: objects(1000, '10kB'), sources: [source('list', 60, { page: 0 })] },
  'counts of 10,000, 900/s': { objects: objects(10_000, '100B'), sources: [source('count', 900)] },
  'paged lists and key lists': {
    objects: objects(5000, '2kB'),
    sources: [source('list', 15, { page: 500 }), source('list-keys', 30), source('replace', 50)],
  },
  'events, 20,000/s': { objects: SMALL, sources: [source('put', 100)], watches: watches(200) },
  'events, 60,000/s': { objects: SMALL, sources: [source('put', 100)], watches: watches(600) },
  'renewals, 3,000/s': { objects: LOCKS, sources: [renewals(3000)] },
  'renewals, 8,000/s': { objects: LOCKS, sources: [renewals(8000)] },
};

/** Mixes, sizes and models that the fit does not see. */
export const HELD_OUT = {
  'service registry': {
    objects: { ...objects(3000, '1kB'), ...LOCKS },
    sources: [source('mixed', 3000, { reads: '95%' }), renewals(2000)],
    watches: watches(50),
  },
  'small pages and puts': {
    objects: objects(2000, '5kB'),
    sources: [source('list', 25, { page: 200 }), source('put', 100)],
  },
  'large gets and key lists': {
    objects: objects(500, '50kB'),
    sources: [source('get', 1000), source('list-keys', 100)],
  },
  'large events': {
    objects: objects(500, '10kB'),
    sources: [source('apply', 200, { unchanged: '50%' })],
    watches: watches(60),
  },
  'one read and two events per write': {
    objects: objects(1000, '3kB'),
    sources: [source('update', 600), source('get', 600)],
    watches: watches(2),
  },
  // A single member gets more of the two CPUs, so this checks a higher use than any that is fitted.
  'one member': {
    members: 1,
    objects: { ...objects(3000, '1kB'), ...LOCKS },
    sources: [source('get', 4000), source('put', 100), renewals(2000)],
    watches: watches(200),
  },
};
