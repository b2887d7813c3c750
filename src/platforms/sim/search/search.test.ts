/**
 * Compares random queries over changing data with a naive scan: on a primary, on its replica, for a
 * user with key patterns, and after restarts. STARLING_SEARCH_SEEDS sets the number of seeds.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import type { Machine } from '../machine.ts';
import { asked, Shard } from '../shard/testing.ts';
import { type Ask, createIndex, createReader, isForReader, SearchModel } from './testing.ts';

const seeds = Number(process.env.STARLING_SEARCH_SEEDS ?? 1);
const rounds = 12;

function clientOf(shard: Shard, machine: Machine): Ask {
  const client = shard.connect(machine);
  return (...words) => asked(shard, client, ...words);
}

function nowMs(ask: Ask): number {
  const [seconds, microseconds] = ask('TIME') as string[];
  return Number(seconds) * 1000 + Math.floor(Number(microseconds) / 1000);
}

/**
 * Runs `step` and passes it the current time. Keys expire at whole seconds, so the time is kept
 * away from a whole second.
 */
function between<T>(shard: Shard, ask: Ask, step: (nowMs: number) => T): T {
  const fraction = nowMs(ask) % 1000;
  if (fraction < 100 || fraction > 700) shard.advance((1150 - fraction) % 1000);
  return step(nowMs(ask));
}

function run(seed: number, restartsFrom: 'snapshot' | 'log'): void {
  const appendonly = restartsFrom === 'log' ? 'yes' : 'no';
  const settings = [['appendonly', appendonly] as const, ['appendfsync', 'always'] as const];
  const shard = new Shard(seed, ['primary', 'replica'], settings);
  const [primary, replica] = shard.machines;
  const model = new SearchModel(new Prng(seed));
  let ask = clientOf(shard, primary);
  const askReplica = clientOf(shard, replica);
  const write = (count: number) => {
    for (let i = 0; i < count; i++) between(shard, ask, (now) => model.change(ask, now));
  };
  let matches = 0;
  const check = (client: Ask, count: number, mayRead?: (key: string) => boolean) => {
    for (let i = 0; i < count; i++) {
      matches += between(shard, ask, (now) => model.check(client, now, mayRead));
    }
  };
  write(60);
  assert.equal(ask(...createIndex), 'OK');
  for (let round = 1; round <= rounds; round++) {
    for (let i = 0; i < 8; i++) {
      write(6);
      check(ask, 1);
    }
    assert.equal(ask('WAIT', 1, 0), 1);
    check(askReplica, 4);
    assert.equal(ask(...createReader), 'OK');
    const askAsReader = clientOf(shard, primary);
    assert.equal(askAsReader('AUTH', 'reader', 'any'), 'OK');
    check(askAsReader, 3, isForReader);
    shard.advance(600);
    if (round % 4 !== 0) continue;
    if (restartsFrom === 'snapshot') assert.equal(ask('SAVE'), 'OK');
    primary.crash();
    shard.boot(primary);
    shard.advance(3000);
    shard.until('the replica is in sync', () => shard.isLinked(replica));
    ask = clientOf(shard, primary);
    check(ask, 4);
  }
  assert.ok(matches > 1000, `the queries matched only ${matches} documents`);
}

for (const restartsFrom of ['snapshot', 'log'] as const) {
  test(`queries agree with a scan on a replica and after a restart from the ${restartsFrom}`, () => {
    for (let seed = 1; seed <= seeds; seed++)
      run(restartsFrom === 'log' ? seed : -seed >>> 0, restartsFrom);
  });
}
