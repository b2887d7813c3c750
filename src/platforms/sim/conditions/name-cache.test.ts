/** The name cache, with a resolver that the test answers by hand. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { NameCache } from '../../../common/platform/name-cache.ts';
import { World } from '../world.ts';

/** Returns a cache in which the name has the address `old`. */
function arrange() {
  const world = new World(1);
  const asked: Done<readonly string[]>[] = [];
  const cache = new NameCache(world.addMachine('m').boot().clock, (_, done) => asked.push(done));
  const events: string[] = [];
  const lookUp = (waitMs: number): void => {
    const done: Done<readonly string[]> = (found) =>
      events.push(found instanceof Failure ? found.code : found.join());
    cache.lookUp('name', done, () => events.push('outdated'));
    world.advance(waitMs);
  };
  cache.lookUp('name', () => {});
  asked.pop()?.(['old']);
  return { asked, cache, events, lookUp };
}

test('with healthy DNS, a changed address is used at once', () => {
  const { asked, events, lookUp } = arrange();
  lookUp(200);
  asked[0](['new']);
  assert.deepEqual(events, ['new']);
});

test('callers share a slow lookup, use the last address, and learn that it has changed', () => {
  const { asked, events, lookUp } = arrange();
  lookUp(1000);
  lookUp(1);
  asked[0](['new']);
  lookUp(1);
  assert.deepEqual(events, ['old', 'old', 'outdated', 'outdated', 'new']);
  assert.equal(asked.length, 1);
});

test('an address outlives a DNS failure, but not the deletion of its name', () => {
  const { asked, events, lookUp } = arrange();
  for (const code of ['EAI_AGAIN', 'ENOTFOUND', 'EAI_AGAIN']) {
    lookUp(1);
    asked.pop()?.(new Failure(code, ''));
  }
  assert.deepEqual(events, ['old', 'ENOTFOUND', 'EAI_AGAIN']);
});

test('a caller that cannot identify its peer gets no address from an earlier lookup', () => {
  const { asked, cache, lookUp } = arrange();
  const answers = [['slow'], new Failure('EAI_AGAIN', ''), ['new']];
  const results: unknown[] = [];
  for (const answer of answers) {
    cache.lookUp('name', (found) => results.push(found));
    lookUp(1000);
    asked.pop()?.(answer);
  }
  assert.deepEqual(results, answers);
});
