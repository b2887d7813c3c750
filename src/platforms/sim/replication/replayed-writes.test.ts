/**
 * Tests replaying lost writes from ledgers, the files in which a former primary saves the writes
 * that the new primary never received. Each write must be applied once, whichever ledgers contain
 * it and wherever or whenever they are replayed. Newer data is overwritten only on request.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Answer } from '../answer.ts';
import type { Machine } from '../machine.ts';
import { asked, Shard } from '../shard/testing.ts';

const seeds = Number(process.env.SEEDS ?? repetitions(8));
const firstSeed = Number(process.env.SEED ?? 1);
const logged = [
  ['appendonly', 'yes'],
  ['appendfsync', 'always'],
] as const;

function run(shard: Shard, machine: Machine, ...requests: readonly string[]): Answer[] {
  const client = shard.connect(machine);
  const answers = requests.map((request) => asked(shard, client, ...request.split(' ')));
  client.close();
  return answers;
}

/** Returns the contents of a machine's ledger files. */
function filesOf(shard: Shard, machine: Machine): Uint8Array[] {
  return shard
    .server(machine)
    .replication.ledger.files()
    .flatMap(({ name }) => machine.disk.contentOf(`/${name}`) ?? []);
}

function replay(shard: Shard, machine: Machine, file: Uint8Array, isAll = false): Answer {
  const client = shard.connect(machine);
  const all = isAll ? ['ALL'] : [];
  const answer = asked(shard, client, 'REPLICATION', 'REPLAY', ...all, file);
  client.close();
  return answer;
}

function join(shard: Shard, primary: Machine, ...replicas: readonly Machine[]): void {
  for (const replica of replicas) shard.replicateFrom(replica, primary);
  shard.until('they follow', () => replicas.every((replica) => shard.isLinked(replica)));
}

/**
 * Promotes the third server while the first still accepts writes and replicates them to the second.
 * Then makes the first two servers replicas of the third.
 */
function part(shard: Shard, write: (primary: Machine) => void, meanwhile: () => void): void {
  const [former, sibling, promoted] = shard.machines;
  shard.promote(promoted);
  write(former);
  shard.advance(2000);
  meanwhile();
  join(shard, promoted, former, sibling);
}

test('a write that is in two ledgers is replayed once, across restarts and failovers', () => {
  for (const settings of [logged, [...logged, ['aof-use-rdb-preamble', 'no'] as const], []]) {
    const shard = new Shard(1, ['one', 'two', 'three'], settings);
    const [former, sibling, promoted] = shard.machines;
    part(
      shard,
      (primary) => run(shard, primary, 'INCR n', 'INCR n', 'INCR n'),
      () => {},
    );
    const [first, second] = [former, sibling].map((machine) => filesOf(shard, machine)[0]);
    assert.equal(replay(shard, promoted, first), 3);
    assert.match(String(run(shard, promoted, 'JOURNAL 1')), /writes.*\binfo\b.*were replayed/);
    assert.equal(replay(shard, promoted, second), 0);
    assert.equal(replay(shard, promoted, second, true), 0);
    assert.deepEqual(run(shard, promoted, 'GET n'), ['3']);
    if (settings.length > 0) {
      run(shard, promoted, 'BGREWRITEAOF');
      shard.advance(3000);
      for (let life = 0; life < 2; life++) {
        promoted.stop();
        shard.boot(promoted);
        assert.equal(replay(shard, promoted, second, true), 0);
      }
      join(shard, promoted, former, sibling);
    }
    // Give `sibling` time to complete either a partial resync or a full sync.
    shard.advance(2000);
    shard.promote(sibling);
    assert.equal(replay(shard, sibling, first, true), 0);
    assert.deepEqual(run(shard, sibling, 'GET n'), ['3']);
  }
});

test('the rest of a stream is replayed after its beginning', () => {
  const shard = new Shard(2, ['one', 'two', 'three'], []);
  const [former, sibling, promoted] = shard.machines;
  part(
    shard,
    (primary) => {
      run(shard, primary, 'INCR n', 'INCR n');
      shard.advance(1000);
      shard.cut(former, sibling);
      run(shard, primary, 'INCR n');
    },
    () => {},
  );
  assert.equal(replay(shard, promoted, filesOf(shard, sibling)[0]), 2);
  assert.equal(replay(shard, promoted, filesOf(shard, former)[0]), 1);
  assert.deepEqual(run(shard, promoted, 'GET n'), ['3']);
});

test('a key changed since is not overwritten, nor are the keys written together with it', () => {
  const shard = new Shard(3, ['one', 'two', 'three'], []);
  const [former, , promoted] = shard.machines;
  run(shard, former, 'MSET balance 40 gone 1 other 1');
  shard.advance(1000);
  part(
    shard,
    (primary) =>
      run(shard, primary, 'SET balance 90', 'SET gone 2', 'MSET balance 95 x 1', 'SET y 1'),
    () => run(shard, promoted, 'SET balance 50', 'DEL gone'),
  );
  const [file] = filesOf(shard, former);
  const client = shard.connect(promoted);
  const [sums, ...keys] = asked(shard, client, 'REPLICATION', 'PREVIEW', file) as Answer[][];
  assert.deepEqual(sums.slice(0, 6), ['safe', 1, 'unknown', 0, 'changed', 3]);
  assert.deepEqual(
    keys.map((fields) => fields.filter((_, i) => i % 2 === 1).join(' ')),
    [
      'balance 0 changed 50 95',
      'gone 0 changed (no such key) 2',
      'x 0 changed (a key written with it) (no such key) 1',
      'y 0 safe (no such key) 1',
    ],
  );
  assert.deepEqual(run(shard, promoted, 'MGET balance gone x y'), [['50', null, null, null]]);
  assert.equal(replay(shard, promoted, file), 1);
  assert.deepEqual(run(shard, promoted, 'MGET balance gone x y'), [['50', null, null, '1']]);
  assert.equal(replay(shard, promoted, file, true), 3);
  assert.deepEqual(run(shard, promoted, 'MGET balance gone x y'), [['95', '2', '1', '1']]);
});

test('a server without history since the divergence replays only keys that it lacks', () => {
  const shard = new Shard(4, ['one'], []);
  const [machine] = shard.machines;
  // A ledger file from an older version, whose writes have no IDs.
  const name = 'lost-writes-1797488750292-700-700-800-3.aof';
  const words = ['SELECT 1', 'SET a 90', 'MULTI', 'INCR b', 'INCR b', 'EXEC'];
  const text = words.map((line) => {
    const parts = line.split(' ');
    return `*${parts.length}\r\n${parts.map((part) => `$${part.length}\r\n${part}\r\n`).join('')}`;
  });
  shard.server(machine).platform.disk.replaceTextNow(`/${name}`, text.join(''));
  run(shard, machine, 'SELECT 1', 'SET a 50');
  const [listed] = run(shard, machine, `REPLICATION LEDGER ${name}`);
  assert.deepEqual(
    listed,
    words.map((line) => line.split(' ')),
  );
  const client = shard.connect(machine);
  asked(shard, client, 'SELECT', '1');
  asked(shard, client, 'SET', 'a', '50');
  assert.equal(asked(shard, client, 'REPLICATION', 'REPLAY', name), 2);
  assert.deepEqual(asked(shard, client, 'MGET', 'a', 'b'), ['50', '2']);
  assert.equal(asked(shard, client, 'REPLICATION', 'REPLAY', 'ALL', name), 3);
  assert.deepEqual(asked(shard, client, 'MGET', 'a', 'b'), ['90', '4']);
});

/**
 * Repeatedly promotes a second primary, increments counters on both primaries, and discards one
 * side's writes. Meanwhile, ledgers are replayed a few at a time, sometimes on the side whose
 * writes will be discarded.
 *
 * If the servers have an AOF, they are also killed and restarted. If they have none, their disks
 * fill up instead, leaving no room for the full sync, the ledger, or both.
 */
function runScenario(seed: number): { readonly lost: number; readonly findings: string[] } {
  const random = new Prng(seed);
  const isLogged = random.chance(0.6);
  const shard = new Shard(seed, ['one', 'two', 'three', 'four'], isLogged ? logged : []);
  const expected = new Map<string, number>();
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)];
  const count = (machine: Machine): void => {
    const client = shard.connect(machine);
    for (let i = random.below(20); i > 0; i--) {
      const key = `n${random.below(5)}`;
      expected.set(key, (expected.get(key) ?? 0) + 1);
      assert.equal(typeof asked(shard, client, 'INCR', key), 'number');
    }
    client.close();
  };
  const replaySome = (machine: Machine): void => {
    const files = shard.machines.flatMap((each) => filesOf(shard, each));
    for (let i = random.below(4); i > 0 && files.length > 0; i--) {
      replay(shard, machine, pick(files), random.chance(0.5));
    }
  };
  let [leader] = shard.machines;
  let lost = 0;
  for (let round = 2 + random.below(4); round > 0; round--) {
    count(leader);
    if (random.chance(0.5)) shard.advance(random.below(1500));
    const next = pick(shard.machines.filter((machine) => machine !== leader));
    shard.promote(next);
    // Some replicas stay with the old primary, whose writes will be discarded.
    const movers = shard.machines.filter((each) => each !== leader && each !== next);
    join(shard, next, ...movers.filter(() => random.chance(0.5)));
    for (let i = random.below(4); i > 0; i--) {
      count(pick([leader, next]));
      replaySome(pick([leader, next]));
      if (random.chance(0.5)) shard.advance(random.below(1500));
    }
    if (isLogged && random.chance(0.4)) {
      const killed = pick([leader, next]);
      killed.stop();
      shard.boot(killed);
    }
    const others = shard.machines.filter((each) => each !== next);
    if (!isLogged) {
      for (const { disk } of others) disk.quotaBytes = disk.usedBytes + random.below(2000);
      for (const each of others) shard.replicateFrom(each, next);
      shard.advance(random.below(3000));
      for (const { disk } of others) disk.quotaBytes = Number.POSITIVE_INFINITY;
    }
    join(shard, next, ...others);
    leader = next;
  }
  for (let times = 0; times < 2; times++) {
    const files = shard.machines.flatMap((machine) => filesOf(shard, machine));
    lost = files.length;
    for (const file of files.toSorted(() => random.below(3) - 1)) replay(shard, leader, file, true);
  }
  const keys = [...expected.keys()].sort();
  const counters = keys.map((key) => {
    const [found] = run(shard, leader, `GET ${key}`);
    return `${key} ${found} of ${expected.get(key)}`;
  });
  const wrong = counters.filter((text) => !/ (\d+) of \1$/.test(text));
  return { lost, findings: wrong.map((text) => `seed ${seed}: ${text}`) };
}

test(`every write is eventually applied exactly once, in ${seeds} random scenarios`, () => {
  let lost = 0;
  const findings: string[] = [];
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const end = runScenario(seed);
    lost += end.lost;
    findings.push(...end.findings);
  }
  assert.deepEqual(findings, []);
  assert.ok(lost > seeds, `${lost} ledgers`);
});

test('an invalid ledger changes nothing, and a replay runs only permitted commands', () => {
  const shard = new Shard(5, ['one'], []);
  const client = shard.connect(shard.machines[0]);
  const say = (...words: readonly string[]): Answer => asked(shard, client, ...words);
  const request = (...words: readonly string[]): string =>
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
  for (const [content, count] of [
    ['*', 0],
    [request('SET', 'a'), 0],
    [request('SELECT'), 0],
    [request('PING', 'starling:lost x y:z'), 0],
    [request('PING', `starling:replayed ${'a'.repeat(40)} 1+1`), 0],
    [request('CONFIG', 'SET', 'maxmemory', '1'), 0],
    [request('REPLICATION', 'REPLAY', request('SET', 'a', '1')), 0],
    [request('MULTI') + request('MULTI') + request('SET', 'b', '1'), 0],
  ] as const) {
    assert.equal(say('REPLICATION', 'REPLAY', 'ALL', content), count, content);
    assert.ok(Array.isArray(say('REPLICATION', 'PREVIEW', content)), content);
  }
  assert.equal(
    say('REPLICATION', 'REPLAY', request('SELECT', '99') + request('SET', 'a', '1')),
    '-ERR DB index is out of range',
  );
  assert.equal(
    say('REPLICATION', 'REPLAY', 'lost-writes-1-1-1-1-1.aof'),
    '-ERR No such lost-writes file',
  );
  assert.equal(say('DBSIZE'), 0);
  say('ACL', 'SETUSER', 'default', 'resetkeys', '~mine:*');
  assert.match(`${say('REPLICATION', 'REPLAY', request('SET', 'yours', '1'))}`, /^-NOPERM/);
  assert.equal(say('REPLICATION', 'REPLAY', request('SET', 'mine:a', '1')), 1);
});

test('a transaction that spans databases is replayed in each of them', () => {
  const shard = new Shard(1, ['one', 'two', 'three'], []);
  const [former, , promoted] = shard.machines;
  part(
    shard,
    (primary) => run(shard, primary, 'MULTI', 'SET k 0', 'SELECT 1', 'SET k 1', 'EXEC'),
    () => {},
  );
  assert.equal(replay(shard, promoted, filesOf(shard, former)[0]), 2);
  assert.deepEqual(run(shard, promoted, 'GET k', 'SELECT 1', 'GET k'), ['0', 'OK', '1']);
});

test('COPY and MOVE conflict with a change in the database that they write', () => {
  const shard = new Shard(1, ['one', 'two', 'three'], []);
  const [former, , promoted] = shard.machines;
  run(shard, former, 'MSET a old moved old');
  shard.advance(1000);
  part(
    shard,
    (primary) => run(shard, primary, 'COPY a b DB 1 REPLACE', 'MOVE moved 1'),
    () => run(shard, promoted, 'SELECT 1', 'SET b new', 'SET moved new', 'DEL moved'),
  );
  assert.equal(replay(shard, promoted, filesOf(shard, former)[0]), 0);
  assert.deepEqual(run(shard, promoted, 'SELECT 1', 'MGET b moved'), ['OK', ['new', null]]);
});
