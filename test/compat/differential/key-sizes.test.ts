/**
 * The histograms of INFO keysizes are updated incrementally. After each random request from the
 * differential test's templates, they must equal histograms computed by scanning all keys.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import { testEngine } from '../../../src/database/engine/testing.ts';
import { dumpFamily } from '../../../src/database/persistence/dump-commands.ts';
import { families } from '../../../src/server/families.ts';
import type { Database } from '../../../src/storage/keyspace/database.ts';
import type { Keyspace } from '../../../src/storage/keyspace/keyspace.ts';
import { listLength } from '../../../src/storage/values/list.ts';
import { typeOf, types, type ValueType } from '../../../src/storage/values/value.ts';
import { ownCommandTable } from './commands.ts';
import { isHarmless } from './guards.ts';
import { pick } from './sources/draws.ts';
import { sources } from './sources.ts';
import { compileTemplate } from './template.ts';

const requests = 20_000;

const measures = new Map<ValueType, (keyspace: Keyspace, ref: number) => number>([
  [types.string, ({ records }, ref) => records.readableLength(ref)],
  [types.list, ({ arena }, ref) => listLength(arena, ref)],
  [types.set, ({ values }, ref) => values.sets.count(ref)],
  [types.zset, ({ values }, ref) => values.zsets.length(ref)],
  [types.hash, ({ values }, ref) => values.hashes.count(ref)],
]);

/** Checks the histograms of a database, and returns its number of keys. */
function check(keyspace: Keyspace, db: Database, request: string): number {
  const refs: number[] = [];
  for (let at = 0; at >= 0;) at = db.traversal.collect(at, refs);
  for (const [type, measure] of measures) {
    const counts = db.sizes.histogram(type).slice();
    for (const ref of refs) {
      if (typeOf(keyspace.arena, ref) !== type) continue;
      const size = measure(keyspace, ref);
      counts[size === 0 ? 0 : size.toString(2).length]--;
    }
    assert(
      counts.every((count) => count === 0),
      request,
    );
  }
  return refs.length;
}

test('the histograms of key sizes follow every command, and expiry', () => {
  const engine = testEngine([...families, dumpFamily()]);
  const { keyspace } = engine;
  const client = engine.session();
  client.session.deniesBlocking = true;
  const prng = new Prng(1);
  const draws = ownCommandTable
    .filter(({ family }) => !/^(transaction|connection|client|pubsub|mistake|config)/.test(family))
    .flatMap(({ commands }) => commands)
    .map((row) => (typeof row === 'string' ? row : 'template' in row ? row.template : row[0]))
    .map((template) => compileTemplate(template, sources));
  let keysSeen = 0;
  for (let i = 0; i < requests; i++) {
    const words = pick(prng, draws)(prng);
    if (!isHarmless(words) || (/^flush/i.test(words[0]) && prng.chance(0.9))) continue;
    client.wire(...words);
    engine.feed();
    engine.events();
    if (prng.chance(0.01)) {
      engine.nowMs += 10 ** prng.below(10);
      keyspace.setTime(engine.nowMs);
      keyspace.activeExpiry.cycle(() => 0);
    }
    const request = JSON.stringify(words);
    for (const db of keyspace.databases) {
      if (db.index === 0 || db.size > 0) keysSeen += check(keyspace, db, request);
    }
  }
  assert(keysSeen > 10 * requests, `there are keys to count: ${keysSeen}`);
});
