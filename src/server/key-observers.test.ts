/**
 * A key observer that tracks the keys only through the notifications it receives must always agree
 * with the keyspace.
 */
import assert from 'node:assert/strict';
import { latin1, latin1Bytes } from '../common/base/bytes.ts';
import { Prng } from '../common/base/prng.ts';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { testEngine } from '../database/engine/testing.ts';
import { PayloadWriter } from '../database/persistence/rdb/payload.ts';
import { feedAll, saved, testReader } from '../database/persistence/rdb/testing.ts';
import type { Keyspace } from '../storage/keyspace/keyspace.ts';
import type { KeyObserver } from '../storage/keyspace/observers.ts';
import { families } from './families.ts';

const names = ['a', 'b', 'c', 'd'];

/** Keeps the DUMP payload of every key, as an index would keep its entries. */
class Mirror implements KeyObserver {
  payloads = [new Map<string, string>(), new Map<string, string>()];
  removals = 0;
  readonly #keyspace: Keyspace;
  readonly #writer: PayloadWriter;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#writer = new PayloadWriter(keyspace);
  }

  changed(database: number, key: Uint8Array, start: number, end: number): void {
    const ref = this.#keyspace.databases[database].find(key, start, end);
    const name = latin1(key, start, end);
    if (ref === 0) this.payloads[database].delete(name);
    else this.payloads[database].set(name, this.#dump(ref));
  }

  #dump(ref: number): string {
    this.#writer.write(ref, false);
    return latin1(this.#writer.bytes, 0, this.#writer.length);
  }

  removing(database: number, ref: number): void {
    const key = this.#keyspace.keyOf(ref);
    this.payloads[database].delete(latin1(key, 0, key.length));
    this.removals++;
  }

  flushing(database: number): void {
    this.payloads[database]?.clear();
  }

  swapping(): void {
    this.payloads.reverse();
  }

  loaded(): void {
    for (const database of [0, 1]) {
      for (const name of names) this.changed(database, latin1Bytes(name), 0, 1);
    }
  }
}

const templates =
  `SET K v;SET K v PX 30;APPEND K v;INCR K;DEL K;UNLINK K;GETDEL K;GET K;PEXPIRE K 20;PERSIST K
RENAME K K;COPY K K REPLACE;MOVE K D;SELECT D;SWAPDB 0 1;FLUSHDB;RPUSH K v;LPOP K
SADD K v;SPOP K;SUNIONSTORE K K K;ZADD K 1 v;ZPOPMIN K;HSET K f v g v;HDEL K f;HGETALL K
HPEXPIRE K 20 FIELDS 1 f;XADD K * f v;ZUNIONSTORE K 1 K;ARSET K 3 v;ARDEL K 3;VADD K VALUES 2 1 2 v
VREM K v;LMOVE K K LEFT RIGHT`.split(/[;\n]/);

slowTest('observers see writes, deletions, expiry, renames, flushes, swaps and loads', () => {
  const random = new Prng(1);
  const engine = testEngine(families);
  const { keyspace } = engine;
  const mirror = new Mirror(keyspace);
  keyspace.observers.add(mirror);
  const fresh = new Mirror(keyspace);
  const fill = (word: string): string => {
    if (word === 'K') return names[random.below(names.length)];
    return word === 'D' ? String(random.below(2)) : word;
  };
  for (let step = 0; step < 5000; step++) {
    const words = templates[random.below(templates.length)].split(' ').map(fill);
    if (words[0] === 'SWAPDB' && step % 5 === 0) {
      const file = saved(keyspace);
      keyspace.emptyAll(false);
      feedAll(testReader(keyspace, { dropsExpired: false }), file);
    } else {
      engine.run(...words);
    }
    engine.nowMs += random.below(8);
    fresh.loaded();
    assert.deepEqual(mirror.payloads, fresh.payloads, `step ${step}: ${words.join(' ')}`);
  }
  assert(mirror.removals > 100);
  keyspace.observers.remove(mirror);
  assert(!keyspace.observers.isOn);
});
