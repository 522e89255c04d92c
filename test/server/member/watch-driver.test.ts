import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import type { InternalRaftRequest } from '../../../src/common/api/types.ts';
import { Store } from '../../../src/server/mvcc/index.ts';
import type { Member } from '../../../src/server/member/member.ts';
import { WatchDriver } from '../../../src/server/member/watch-driver.ts';
import { MetricsRegistry } from '../../../src/server/metrics/registry.ts';
import { MemoryBackend, memoryMedia } from '../../support/memory-backend.ts';
import { putRequest, raftRequest, watchCreateRequest } from '../mvcc/requests.ts';
import { plainEvent, TestSink } from '../mvcc/watch/test-sink.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { SETTINGS } from '../../support/member-parts.ts';

function setUp() {
  const store = new Store(new MemoryBackend(memoryMedia()));
  const clock = new ManualClock();
  const parts = {
    clock,
    random: seededRandom(1),
    metrics: { registry: new MetricsRegistry() },
    settings: SETTINGS,
  };
  const driver = new WatchDriver({ store, parts } as unknown as Member);
  const apply = (request: Partial<InternalRaftRequest>): void => {
    const { events } = store.apply(raftRequest(request), store.appliedIndex + 1, 1, 0);
    if (events !== undefined) driver.onEvents(events);
  };
  const put = (key: string): void => apply({ put: putRequest({ key }) });
  return { clock, driver, put };
}

describe('a watch stream whose send buffer was full', () => {
  it('receives the missed events once the buffer drains, without further writes', () => {
    const { clock, driver, put } = setUp();
    const sink = new TestSink();
    const stream = driver.openStream(sink);
    stream.create(watchCreateRequest({ key: 'a', rangeEnd: 'z' }));
    sink.room = 1;
    for (const key of ['b', 'c', 'd', 'e']) put(key);
    clock.advance(10);
    sink.room = Infinity;
    driver.resume(stream);
    clock.advance(10);
    const keys = sink.taken.flatMap(({ events }) => events.map((event) => plainEvent(event).kv.key));
    expect(keys).toEqual(['b', 'c', 'd', 'e']);
    driver.stop();
  });
});
