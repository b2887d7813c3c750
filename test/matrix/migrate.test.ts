/**
 * Every write command, in every form, while MIGRATE transfers one of the keys that it may touch.
 * The outcome must be that of running the two one after the other, in either order.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { keySlot } from '../../src/common/base/crc16.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { answerOf } from '../../src/platforms/sim/answer.ts';
import type { Client } from './client.ts';
import { contentsOf } from './contents.ts';
import { commandsOf } from './data.ts';
import { relayPath } from './modules.ts';
import { describe, drawRequest, type Request } from './requests.ts';
import { type Node, Stage } from './stage.ts';
import { table } from './table.ts';

type Words = readonly string[];

const relayScript = 'return redis.pcall(unpack(ARGV))';

/** The ways to send a command. All but the first hide its keys or its database from the gates. */
const forms: Readonly<Record<string, (words: Words) => Words[]>> = {
  plain: (words) => [words],
  script: (words) => [['EVAL', relayScript, '1', 'other', ...words]],
  module: (words) => [['RELAY', 'other', JSON.stringify(words)]],
  transaction: (words) => [['SELECT', '1'], ['MULTI'], ['SELECT', '0'], words, ['EXEC']],
  'script in a transaction': (words) => [['MULTI'], ...forms.script(words), ['EXEC']],
};

class Pair {
  readonly stage = new Stage(1);
  readonly source: Node;
  readonly target: Node;

  constructor(...args: Words) {
    [this.source, this.target] = ['source', 'target'].map((name) =>
      this.stage.add(name, '--loadmodule', relayPath, ...args).boot(),
    );
  }

  migrateWords(key: string, database = '0'): Words {
    return ['MIGRATE', this.target.machine.address, '6379', key, database, '9000', 'REPLACE'];
  }

  /** Starts a transfer, which lasts until `release`. */
  hold(key: string, before: 'request' | 'reply' = 'reply', database = '0'): Client {
    const { source, stage } = this;
    source.release = undefined;
    source.stall({ text: 'RESTORE', before });
    const client = source.send([['SELECT', database], this.migrateWords(key, database)]);
    stage.until('the transfer begins', () => source.release !== undefined, 1);
    return client;
  }

  /** Returns the reply of MIGRATE. */
  release(migration: Client): string {
    this.source.release?.();
    this.stage.until('the transfer ends', () => migration.isDone, 1);
    migration.close();
    return String(answerOf(migration.replies[1]));
  }

  send(commands: readonly Words[]): Client {
    const client = this.source.send(commands);
    this.settle(client);
    return client;
  }

  /** Gives the client's commands time to run. They may still wait or be blocked afterwards. */
  settle(client: Client): void {
    for (let ms = 0; ms < 300 && !client.isDone; ms += 10) this.stage.world.advance(10);
  }

  reset(setup: readonly Words[]): void {
    this.target.askAll([['FLUSHALL']]);
    this.source.askAll([['FLUSHALL'], ...setup]);
  }
}

interface Race {
  readonly setup: readonly Words[];
  readonly commands: readonly Words[];
  readonly key: string;
  readonly database: string;
}

function play(pair: Pair, race: Race, when: 'before' | 'during' | 'after'): unknown {
  const { commands, database, key, setup } = race;
  pair.reset(setup);
  let client = when === 'before' ? pair.send(commands) : undefined;
  let reply: string;
  if (when === 'during') {
    const migration = pair.hold(key, 'reply', database);
    client = pair.send(commands);
    reply = pair.release(migration);
    pair.settle(client);
  } else {
    reply = String(pair.source.askAll([['SELECT', database], pair.migrateWords(key, database)])[1]);
  }
  client ??= pair.send(commands);
  client.close();
  const data = [pair.source, pair.target].map(contentsOf);
  return { reply, data, replies: client.replies.map(answerOf) };
}

function assertSerial(pair: Pair, race: Race, what: string): void {
  const during = play(pair, race, 'during');
  const after = play(pair, race, 'after');
  if (isDeepStrictEqual(during, after)) return;
  if (!isDeepStrictEqual(during, play(pair, race, 'before'))) assert.deepEqual(during, after, what);
}

/** Prefers a key that the request creates without naming it, such as a rule's destination. */
function keyOf({ source }: Pair, { words }: Request, random: Prng): string | undefined {
  const keys = [...contentsOf(source).keys()].filter((key) => !key.includes(' ')).sort();
  const unnamed = keys.filter((key) => !words.includes(key));
  if (keys.length === 0) return undefined;
  return random.pick(unnamed.length > 0 && random.chance(0.7) ? unnamed : keys);
}

test('MIGRATE and any write behave as if they ran one after the other', () => {
  const random = new Prng(Number(process.env.STARLING_PROPERTY_SEED ?? 1));
  const pair = new Pair();
  // SPOP is random, and the matrix sends no valid MIGRATE.
  const writes = table.filter(
    ({ flags, name, reach }) =>
      /keys|sweep/.test(reach) && flags.includes('write') && !/^(spop|migrate)$/.test(name),
  );
  const names = Object.keys(forms);
  let played = 0;
  for (const entry of writes) {
    for (let round = 0; round < extent(2, 6); round++) {
      const request = drawRequest(entry, { size: 'compact', life: 'lasting' }, random);
      const form = round === 0 ? 'plain' : random.pick(names.slice(1));
      pair.reset(request.setup);
      const key = keyOf(pair, request, random);
      if (key === undefined) continue;
      const commands = forms[form](request.words);
      const race = { setup: request.setup, commands, key, database: '0' };
      assertSerial(pair, race, `${describe(request)} as ${form}, while ${key} moves`);
      played++;
    }
  }
  assert.ok(played > writes.length);
});

test('COPY into another database waits for the transfer of its destination', () => {
  const setup = commandsOf('SET a new; SELECT 1; SET b old');
  const commands = commandsOf('COPY a b DB 1 REPLACE');
  assertSerial(new Pair(), { setup, commands, key: 'b', database: '1' }, 'COPY');
});

test('reads, read-only scripts and writes to other keys do not wait', () => {
  const pair = new Pair();
  pair.reset(commandsOf('SET k v'));
  const migration = pair.hold('k');
  const read = 'return redis.call("GET", "k")';
  const { replies } = pair.send([
    ...commandsOf('GET k; SET other 1'),
    ['EVAL_RO', read, '0'],
    ['EVAL', `#!lua flags=no-writes\n${read}`, '0'],
  ]);
  assert.deepEqual(replies.map(answerOf), ['v', 'OK', 'v', 'v']);
  assert.equal(pair.release(migration), 'OK');
});

test('a key stays on the source if a write reaches it despite the gate', () => {
  const pair = new Pair();
  const { source } = pair;
  pair.reset(commandsOf('SET k 1'));
  const migration = pair.hold('k');
  source.server.engine.gates.set('moving', false);
  assert.equal(source.ask('INCR k'), '2');
  assert.match(pair.release(migration), /^-ERR A key was modified during the transfer/);
  assert.equal(source.ask('GET k'), '2');
  assert.deepEqual(source.askAll([pair.migrateWords('k')]), ['OK']);
  assert.equal(pair.target.ask('GET k'), '2');
});

test('a field that expires during the transfer does not keep its key on the source', () => {
  const pair = new Pair();
  pair.reset(commandsOf('HSET k a 1 b 2; HPEXPIRE k 100 FIELDS 1 a'));
  const migration = pair.hold('k');
  pair.stage.wallMs += 200;
  assert.equal(pair.source.ask('HGETALL k'), 'b,2');
  assert.equal(pair.release(migration), 'OK');
  assert.equal(pair.source.ask('EXISTS k'), '0');
});

test('transfers that keep overlapping do not delay a script forever', () => {
  const pair = new Pair();
  const { source, stage } = pair;
  const keys = Array.from({ length: 200 }, (_, i) => `k${i}`);
  pair.reset(keys.map((key) => ['SET', key, 'v']));
  for (const lane of [0, 1, 2]) {
    // Each timeout has its own connection to the target, so the transfers end at different times.
    const own = keys.filter((_, i) => i % 3 === lane);
    source.send(own.map((key) => pair.migrateWords(key).with(5, `${9000 + lane}`)));
  }
  stage.until('keys move', () => source.server.engine.keyspace.databases[0].size < 190, 1);
  const [left] = source.askAll([['EVAL', 'return redis.call("DBSIZE")', '0']]);
  assert.ok(Number(left) > 100, `the script ran with ${left} keys left`);
});

test('a pipeline of scripts that runs in slices waits for only one of many transfers', () => {
  const pair = new Pair('--scheduler-slice-elements', '1');
  const { source, stage } = pair;
  const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
  pair.reset(keys.map((key) => ['SET', key, 'v']));
  const migration = pair.hold('k0');
  const count = ['EVAL', 'return redis.call("DBSIZE")', '0'];
  const scripts = pair.send(Array.from({ length: 50 }, () => count));
  source.send(keys.map((key) => pair.migrateWords(key)));
  stage.world.advance(100);
  pair.release(migration);
  stage.until('the scripts have run', () => scripts.isDone, 1);
  assert.deepEqual(new Set(scripts.replies.map(answerOf)), new Set([99]));
});

/** The source owns all slots, and is migrating the slot of `{b}`. */
function resharding(): Pair {
  const pair = new Pair('--cluster-enabled', 'yes');
  const { source, target } = pair;
  const slot = keySlot(Buffer.from('b'), 0, 1);
  source.order('CLUSTER ADDSLOTSRANGE 0 16383');
  source.order(`CLUSTER MEET ${target.machine.address} 6379`);
  for (const node of [source, target]) node.await('CLUSTER INFO', /state:ok.*known_nodes:2/s);
  source.await('CLUSTER NODES', RegExp(target.ask('CLUSTER MYID')));
  source.askAll(commandsOf('SET {b}1 0; SET {b}2 0; SET a 0'));
  target.order(`CLUSTER SETSLOT ${slot} IMPORTING ${source.ask('CLUSTER MYID')}`);
  source.order(`CLUSTER SETSLOT ${slot} MIGRATING ${target.ask('CLUSTER MYID')}`);
  return pair;
}

test('in a cluster, only the scripts of the migrating slot wait', () => {
  const pair = resharding();
  const migration = pair.hold('{b}2');
  const [same, other, crossing] = [
    ['{b}1', '{b}2'],
    ['a', 'a'],
    ['a', '{b}2'],
  ].map(([declared, key]) => pair.send([['EVAL', relayScript, '1', declared, 'INCR', key]]));
  assert.equal(same.isDone, false);
  assert.equal(answerOf(other.replies[0]), 1);
  assert.match(String(answerOf(crossing.replies[0])), /non local key/);
  assert.equal(pair.release(migration), 'OK');
  pair.stage.until('the script runs', () => same.isDone);
  assert.match(String(answerOf(same.replies[0])), /non local key/);
});

test('a key that expires during its transfer is not written on the target before it arrives', () => {
  const pair = resharding();
  pair.source.order('PEXPIRE {b}2 100');
  const migration = pair.hold('{b}2', 'request');
  pair.stage.wallMs += 200;
  const writer = pair.send(commandsOf('SET {b}2 new'));
  assert.equal(writer.isDone, false);
  assert.equal(pair.release(migration), 'OK');
  pair.stage.until('the write is redirected', () => writer.isDone);
  assert.match(String(answerOf(writer.replies[0])), /^-ASK/);
});
