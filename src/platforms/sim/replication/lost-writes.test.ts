/**
 * Tests the ledger, the files in which a former primary saves the writes that the new primary never
 * received. The ledger must hold exactly the writes that the server discards when it becomes a
 * replica. Otherwise the server must report how much is missing from the ledger.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Answer } from '../answer.ts';
import { SimClient } from '../clients.ts';
import type { Machine } from '../machine.ts';
import { asked, Shard } from '../shard/testing.ts';
import { serverPort } from '../simulation.ts';

function texts(answer: Answer): string[] {
  return Array.isArray(answer) ? answer.map(String) : [];
}

/** Returns the commands in all ledger files. */
function ledgerOf(shard: Shard, machine: Machine): string[][] {
  const client = shard.connect(machine);
  const files = asked(shard, client, 'REPLICATION', 'LEDGER');
  const names = Array.isArray(files) ? files.map((file) => texts(file)[1]) : [];
  return names.flatMap((name) => {
    const commands = asked(shard, client, 'REPLICATION', 'LEDGER', name);
    return Array.isArray(commands) ? commands.map(texts) : [];
  });
}

function write(shard: Shard, primary: Machine): SimClient {
  const { world } = shard;
  let next = 0;
  const client = new SimClient(world.addMachine('writer').boot(), world.forkRandom(), {
    server: { host: primary.address, port: serverPort },
    requests: 100_000,
    pipelineMax: 8,
    nextRequest: (random) => {
      if (random.chance(0.2)) return ['PUBLISH', 'channel', 'RPUSH'];
      return random.chance(0.1) ? ['SELECT', random.below(3)] : ['SADD', 'log', next++];
    },
  });
  client.start();
  return client;
}

/** The members of the set in each database. */
function members(shard: Shard, machine: Machine): Set<string> {
  const client = shard.connect(machine);
  const found = new Set<string>();
  for (const database of ['0', '1', '2']) {
    asked(shard, client, 'SELECT', database);
    for (const member of texts(asked(shard, client, 'SMEMBERS', 'log'))) {
      found.add(`${database} ${member}`);
    }
  }
  return found;
}

function membersOf(commands: readonly (readonly string[])[]): Set<string> {
  const found = new Set<string>();
  let database = '';
  for (const [name, first, second] of commands) {
    if (name === 'SELECT') database = first;
    if (name === 'SADD') found.add(`${database} ${second}`);
  }
  return found;
}

/**
 * Checks that the ledger reports every `missing` member and none that the new primary has (`kept`).
 * The ledger can have additional members, because the client kept writing after `missing` was read.
 */
function compare(
  missing: readonly string[],
  kept: ReadonlySet<string>,
  reported: ReadonlySet<string>,
  seed: number,
): void {
  const untold = missing.filter((member) => !reported.has(member));
  assert.deepEqual(untold, [], `seed ${seed}`);
  for (const member of reported)
    assert.ok(!kept.has(member), `seed ${seed}: ${member} is not lost`);
}

const seeds = Number(process.env.SEEDS ?? repetitions(10));

/** Makes the first machine a replica of the second, checks its ledger, and counts the losses. */
function lostOnReturn(shard: Shard, seed: number): number {
  const [former, promoted] = shard.machines;
  const before = members(shard, former);
  const kept = members(shard, promoted);
  shard.heal(former, promoted);
  shard.replicateFrom(former, promoted);
  shard.until('the former primary follows', () => shard.isLinked(former));
  const missing = [...before].filter((member) => !kept.has(member));
  compare(missing, kept, membersOf(ledgerOf(shard, former)), seed);
  return missing.length;
}

test('the ledger of a former primary has the writes that the new one lacks, and no others', () => {
  let lost = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const shard = new Shard(seed, ['one', 'two'], []);
    const [former, promoted] = shard.machines;
    const random = shard.world.forkRandom();
    write(shard, former);
    shard.advance(100 + random.below(2000));
    shard.cut(former, promoted);
    shard.advance(random.below(500));
    shard.promote(promoted);
    shard.advance(random.below(500));
    lost += lostOnReturn(shard, seed);
  }
  assert.ok(lost > 10 * seeds, `${lost} writes were lost`);
});

test('a restarted former primary finds its lost writes in its AOF', () => {
  let lost = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const shard = new Shard(seed, ['one', 'two'], [['appendonly', 'yes']]);
    const [former, promoted] = shard.machines;
    const random = shard.world.forkRandom();
    write(shard, former);
    shard.advance(100 + random.below(2000));
    shard.cut(former, promoted);
    shard.advance(random.below(500));
    former.stop();
    shard.advance(1000);
    shard.promote(promoted);
    shard.boot(former);
    lost += lostOnReturn(shard, seed);
  }
  assert.ok(lost > 10 * seeds, `${lost} writes were lost`);
});

test('a former primary that was shut down knows its lost writes without an AOF', () => {
  let lost = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const shard = new Shard(seed, ['one', 'two'], [['save', '3600 1000000']]);
    const [former, promoted] = shard.machines;
    const random = shard.world.forkRandom();
    write(shard, former);
    shard.advance(100 + random.below(2000));
    shard.cut(former, promoted);
    shard.advance(random.below(500));
    shard.promote(promoted);
    const times = 1 + random.below(2);
    for (let i = 0; i < times; i++) {
      // A restarted server may write more and exit again before it learns of the new primary.
      shard.connect(former).send(['SHUTDOWN', random.chance(0.5) ? 'NOW' : 'SAVE']);
      shard.until('it has ended', () => !former.isRunning);
      const isReplica = i === times - 1 && random.chance(0.5);
      const primary = `${promoted.address} ${serverPort}`;
      shard.boot(former, ...(isReplica ? [['replicaof', primary] as const] : []));
      if (!isReplica && random.chance(0.5))
        asked(shard, shard.connect(former), 'SADD', 'log', `later ${i}`);
    }
    lost += lostOnReturn(shard, seed);
    assert.equal(shard.server(former).replication.ledger.missingBytes, 0, `seed ${seed}`);
  }
  assert.ok(lost > 10 * seeds, `${lost} writes were lost`);
});

test('a killed former primary reports that its RDB file cannot show all lost writes', () => {
  const shard = new Shard(8, ['one', 'two'], [['save', '3600 1000000']]);
  const [former, promoted] = shard.machines;
  const client = shard.connect(former);
  asked(shard, client, 'SET', 'a', '1');
  shard.advance(1000);
  shard.promote(promoted);
  asked(shard, client, 'SET', 'b', '1');
  asked(shard, client, 'SAVE');
  asked(shard, client, 'SET', 'c', '1');
  former.stop();
  shard.boot(former);
  shard.replicateFrom(former, promoted);
  shard.until('the former primary follows', () => shard.isLinked(former));
  const reported = former.lines.filter((line) => line.includes('Lost writes: '));
  assert.equal(reported.length, 2, reported.join('\n'));
  assert.match(reported[0], /unclean shutdown.* at replication offset \d+, cannot be recovered/);
  assert.match(
    reported[1],
    /\d+ bytes of .*, starting at offset \d+, are no longer in the backlog/,
  );
});

test('a replica that restarts from its AOF has lost nothing', () => {
  for (let seed = 1; seed <= seeds; seed++) {
    const shard = new Shard(seed, ['one', 'two', 'three'], [['appendonly', 'yes']]);
    const [former, promoted, sibling] = shard.machines;
    const operator = shard.connect(former);
    const writer = write(shard, former);
    shard.advance(1000);
    operator.send(['FAILOVER', 'TO', promoted.address, String(serverPort)]);
    shard.until('the replica leads', () => !shard.server(promoted).replication.isReplica);
    const client = shard.connect(promoted);
    for (let i = 0; i < 20; i++) asked(shard, client, 'SADD', 'log', `later ${i}`);
    shard.advance(2000);
    for (const machine of [former, sibling]) {
      machine.stop();
      shard.boot(machine);
      shard.replicateFrom(machine, promoted);
      shard.until('it follows', () => shard.isLinked(machine));
      assert.deepEqual(ledgerOf(shard, machine), [], `seed ${seed}`);
    }
    assert.equal(writer.violation, undefined);
  }
});

test('the number of lost bytes beyond the backlog is reported', () => {
  const shard = new Shard(5, ['one', 'two'], [['repl-backlog-size', '16384']]);
  const [former, promoted] = shard.machines;
  const client = shard.connect(former);
  asked(shard, client, 'SET', 'before', '1');
  shard.advance(1000);
  shard.promote(promoted);
  for (let i = 0; i < 100; i++) asked(shard, client, 'SET', `key:${i}`, 'v'.repeat(1000));
  shard.replicateFrom(former, promoted);
  shard.until('the former primary follows', () => shard.isLinked(former));
  const sets = ledgerOf(shard, former).filter(([name]) => name === 'SET');
  const { ledger } = shard.server(former).replication;
  assert.ok(ledger.missingBytes > 50_000, `${ledger.missingBytes} bytes`);
  assert.ok(sets.length >= 16 && sets.length < 50, `${sets.length} commands`);
  assert.equal(sets.at(-1)?.[1], 'key:99');
  const [file] = ledger.files();
  assert.equal(file.firstOffset - file.divergedAt, ledger.missingBytes);
});

test('a primary that lost nothing, and a replica that changes its primary, leave no file', () => {
  const shard = new Shard(6, ['one', 'two', 'three'], []);
  const [former, promoted, sibling] = shard.machines;
  asked(shard, shard.connect(former), 'SET', 'k', '1');
  shard.advance(1000);
  shard.promote(promoted);
  // The former primary sends a PING meanwhile, which the promoted server never receives.
  shard.advance(15_000);
  for (const machine of [former, sibling]) {
    shard.replicateFrom(machine, promoted);
    shard.until('it follows', () => shard.isLinked(machine));
    assert.deepEqual(ledgerOf(shard, machine), []);
  }
});

test('with replica-on-rollback refuse, data is kept until its lost writes are on disk', () => {
  for (const load of ['disabled', 'on-empty-db', 'swapdb', 'flushdb']) {
    for (const restarts of [false, true]) {
      const settings = [
        ['repl-diskless-load', load],
        ['appendonly', restarts ? 'yes' : 'no'],
        ['replica-on-rollback', 'refuse'],
      ] as const;
      const shard = new Shard(7, ['one', 'two'], settings);
      const [former, promoted] = shard.machines;
      shard.promote(promoted);
      const client = shard.connect(former);
      for (let i = 0; i < 50; i++) asked(shard, client, 'SET', `key:${i}`, 'v'.repeat(1000));
      if (restarts) {
        former.stop();
        shard.boot(former);
      }
      former.disk.quotaBytes = former.disk.usedBytes + 20_000;
      shard.replicateFrom(former, promoted);
      shard.advance(10_000);
      const what = `${load}, ${restarts ? 'started again' : 'alive'}`;
      const reader = shard.connect(former);
      assert.equal(asked(shard, reader, 'DBSIZE'), 50, what);
      assert.deepEqual(ledgerOf(shard, former), [], what);
      const reported = former.lines.filter((line) => line.includes('Free some disk space'));
      assert.ok(reported.length > 1 && reported.length < 6, `${what}: ${reported.length} lines`);

      former.disk.quotaBytes = Number.POSITIVE_INFINITY;
      shard.until('the former primary follows', () => shard.isLinked(former));
      const sets = ledgerOf(shard, former).filter(([name]) => name === 'SET');
      assert.equal(sets.length, 50, what);
      assert.equal(asked(shard, reader, 'DBSIZE'), 0, what);
    }
  }
});

function withLedgerInMemory() {
  const shard = new Shard(7, ['one', 'two'], []);
  const [former, promoted] = shard.machines;
  shard.promote(promoted);
  asked(shard, shard.connect(former), 'SET', 'key', 'v'.repeat(50_000));
  former.disk.quotaBytes = former.disk.usedBytes + 20_000;
  shard.replicateFrom(former, promoted);
  shard.until('the former primary follows', () => shard.isLinked(former));
  const { directory } = shard.server(former);
  assert.equal(directory.kept().length, 0);
  return { directory, former, shard };
}

test('a shutdown saves a ledger that is in memory, or reports its loss', () => {
  for (const [moreBytes, outcome] of [
    [32_000, /has been saved/],
    [0, /is discarded/],
  ] as const) {
    const { former, shard } = withLedgerInMemory();
    former.disk.quotaBytes += moreBytes;
    shard.advance(2000);
    assert.doesNotMatch(former.lines.join(), outcome);
    former.signal('SIGTERM');
    shard.advance(2000);
    assert.match(former.lines.join(), outcome);
  }
});

test('by default, a ledger that does not fit waits in memory while the server follows', () => {
  const { directory, former, shard } = withLedgerInMemory();
  former.disk.quotaBytes = Number.POSITIVE_INFINITY;
  shard.advance(2000);
  assert.equal(directory.kept()[0].cause, 'lost-writes');
});

test('with any free disk space, each write is in the data set or in the ledger', () => {
  let refusals = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const random = new Prng(seed);
    const load = ['disabled', 'on-empty-db', 'swapdb'][random.below(3)];
    const shard = new Shard(
      seed,
      ['one', 'two'],
      [
        ['repl-diskless-load', load],
        ['replica-on-rollback', 'refuse'],
      ],
    );
    const [former, promoted] = shard.machines;
    write(shard, former);
    shard.advance(100 + random.below(2000));
    shard.cut(former, promoted);
    shard.advance(random.below(2000));
    shard.promote(promoted);
    const before = members(shard, former);
    const kept = members(shard, promoted);
    shard.heal(former, promoted);
    former.disk.quotaBytes = former.disk.usedBytes + random.below(20_000);
    shard.replicateFrom(former, promoted);
    for (let i = 0; i < 10; i++) {
      shard.advance(random.below(1000));
      const there = members(shard, former);
      const reported = membersOf(ledgerOf(shard, former));
      const gone = [...before].filter((each) => !there.has(each) && !reported.has(each));
      assert.deepEqual(gone, [], `seed ${seed}`);
      if (there.size > 0 && [...there].some((each) => !kept.has(each))) refusals++;
      former.disk.quotaBytes += random.below(5000);
    }
    former.disk.quotaBytes = Number.POSITIVE_INFINITY;
    shard.until('the former primary follows', () => shard.isLinked(former));
    const missing = [...before].filter((member) => !kept.has(member));
    compare(missing, kept, membersOf(ledgerOf(shard, former)), seed);
  }
  assert.ok(refusals > seeds / 4, `${refusals} times the data had to stay`);
});

test('servers with a read-only directory follow a new primary, and keep lost writes', () => {
  const shard = new Shard(9, ['one', 'two', 'three'], []);
  const [former, promoted, sibling] = shard.machines;
  for (const machine of [former, sibling]) {
    shard.sealed.add(machine);
    if (machine !== sibling) continue;
    machine.stop();
    shard.boot(machine);
    shard.replicateFrom(machine, former);
    shard.until('it has its first copy', () => shard.isLinked(machine));
  }
  const client = shard.connect(former);
  asked(shard, client, 'SET', 'kept', '1');
  shard.advance(1000);
  shard.promote(promoted);
  asked(shard, client, 'SET', 'lost', '1');
  shard.advance(1000);
  for (const machine of [sibling, former]) {
    shard.replicateFrom(machine, promoted);
    shard.until('it follows', () => shard.isLinked(machine));
    assert.deepEqual(ledgerOf(shard, machine).at(-1), ['SET', 'lost', '1']);
    assert.equal(asked(shard, shard.connect(machine), 'DBSIZE'), 1);
  }
  shard.sealed.clear();
  assert.deepEqual(ledgerOf(shard, former).at(-1), ['SET', 'lost', '1']);
  const files = former.lines.filter((line) => line.includes('has been saved'));
  assert.equal(files.length, 1);
});
