/** A primary restarts with less data, and nothing can promote its replica. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Machine } from '../machine.ts';
import { asked, type Settings, Shard } from '../shard/testing.ts';
import { serverPort } from '../simulation.ts';

const semiSync = ['repl-sync-replicas', '1'] as const;
const refuse = ['replica-on-rollback', 'refuse'] as const;

/** The primary has two keys. With `older`, its RDB file has one. */
function pairOf(from: 'empty' | 'older', ...settings: Settings) {
  const shard = new Shard(1, ['primary', 'replica'], settings);
  const [primary, replica] = shard.machines;
  const ask = (to: Machine, ...words: string[]) => asked(shard, shard.connect(to), ...words);
  ask(primary, 'SET', 'saved', '1');
  if (from === 'older') ask(primary, 'SAVE');
  ask(primary, 'SET', 'later', '1');
  shard.advance(100);
  const restart = (...more: Settings): void => {
    primary.stop();
    shard.boot(primary, ...more);
    shard.advance(3000);
  };
  const state = () => {
    const { engine, replication } = shard.server(replica);
    const keys = engine.keyspace.databases[0].size;
    return { keys, isLinked: shard.isLinked(replica), rollbacks: replication.primaryRollbacks };
  };
  return { ask, primary, replica, restart, shard, state };
}

/** Returns the contents of the first copy or ledger that the server has kept. */
function copyOn(shard: Shard, machine: Machine): string {
  const [{ path }] = shard.server(machine).directory.kept();
  const bytes = machine.disk.contentOf(path);
  return String.fromCharCode(...(bytes ?? []));
}

const kept = { keys: 2, isLinked: false, rollbacks: 1 };
const untroubled = { keys: 2, isLinked: true, rollbacks: 0 };

for (const from of ['empty', 'older'] as const) {
  const followed = { keys: from === 'empty' ? 0 : 1, isLinked: true, rollbacks: 1 };

  for (const load of ['disabled', 'flushdb', 'swapdb']) {
    test(`a replica follows an ${from} primary, warns and keeps a copy (${load})`, () => {
      const { ask, replica, restart, shard, state } = pairOf(from, ['repl-diskless-load', load]);
      ask(replica, 'CONFIG', 'SET', 'save', '3600 1');
      restart();
      assert.deepEqual(state(), followed);
      assert.equal(replica.lines.filter((line) => line.includes('Primary rolled back')).length, 1);
      assert.match(copyOn(shard, replica), /later/);
      assert.equal(shard.server(replica).directory.kept().length, 1);
    });
  }

  for (const load of ['flushdb', 'swapdb']) {
    test(`a replica whose fsync hangs follows an ${from} primary (${load})`, () => {
      const { ask, replica, restart, shard, state } = pairOf(from, ['repl-diskless-load', load]);
      ask(replica, 'CONFIG', 'SET', 'save', '3600 1');
      replica.disk.stalledUntilUs = shard.world.nowUs + 30_000_000;
      restart();
      shard.advance(12_000);
      assert.deepEqual(state(), followed);
      assert.equal(ask(replica, 'DBSIZE'), followed.keys);
      assert.ok(shard.world.nowUs < replica.disk.stalledUntilUs);
      assert.match(
        replica.lines.join(),
        from === 'empty' ? /No copy can be kept/ : /in memory bec/,
      );
      shard.advance(20_000);
      if (from === 'older') assert.match(copyOn(shard, replica), /later/);
      assert.doesNotMatch(String(replica.disk.readDirectory('/')), /temp/);
    });
  }

  for (const setting of [semiSync, refuse]) {
    test(`with ${setting.join(' ')}, only REPLICAOF makes it follow an ${from} primary`, () => {
      const { ask, primary, replica, restart, shard, state } = pairOf(from, setting);
      restart();
      shard.advance(70_000);
      restart();
      assert.deepEqual(state(), kept);
      assert.equal(shard.server(primary).engine.stats.fullSyncs, 0);
      ask(replica, 'REPLICAOF', primary.address, String(serverPort));
      shard.advance(2000);
      assert.deepEqual(state(), followed);
    });
  }

  test(`a replica that may not run INFO recognizes an ${from} primary`, () => {
    const { ask, replica, restart, shard, state } = pairOf(from, refuse);
    restart(['user default on nopass ~* +@all', '-info']);
    assert.deepEqual(state(), kept);
    ask(replica, 'CONFIG', 'SET', 'replica-on-rollback', 'follow');
    shard.advance(15_000);
    assert.deepEqual(state(), followed);
  });
}

for (const [flush, source] of [
  [['FLUSHALL'], 'rdb'],
  [['EVAL', "return redis.call('FLUSHALL')", '0'], undefined],
  [['EVAL', "redis.call('SET', 'k', 1) return redis.call('FLUSHALL')", '0'], undefined],
] as const) {
  test(`a restart from the file that ${flush.join(' ')} saves is no rollback`, () => {
    const { ask, primary, restart, shard, state } = pairOf('empty', semiSync);
    // After this restart, the two servers also share a former replication ID.
    ask(primary, 'SAVE');
    restart(['save 3600', '1']);
    assert.equal(ask(primary, ...flush), 'OK');
    restart();
    assert.deepEqual(state(), { ...untroubled, keys: 0 });
    assert.equal(shard.server(primary).replication.savedPosition.source, source);
  });
}

for (const lines of [['FLUSHALL'], ['MULTI', 'INCR n', 'FLUSHALL', 'SELECT 1', 'INCR n', 'EXEC']]) {
  test(`a replica that crashes after ${lines.join(', ')} resyncs partially`, () => {
    const { ask, primary, replica, shard } = pairOf('empty', ['save', '3600 1']);
    const fullSyncs = () => /sync_full:\d+/.exec(String(ask(primary, 'INFO', 'stats')))?.[0];
    const before = fullSyncs();
    const client = shard.connect(primary);
    for (const line of lines) asked(shard, client, ...line.split(' '));
    shard.advance(100);
    replica.stop();
    asked(shard, client, 'INCR', 'n');
    shard.boot(replica, [`replicaof ${primary.address}`, String(serverPort)]);
    shard.until('the replica is linked', () => shard.isLinked(replica));
    shard.advance(100);
    assert.ok(before !== undefined && fullSyncs() === before, fullSyncs());
    const [theirs, ours] = [primary, replica].map((to) => ask(to, 'INFO', 'keyspace'));
    assert.equal(ours, theirs);
    const reader = shard.connect(replica);
    asked(shard, reader, 'SELECT', lines.length > 1 ? '1' : '0');
    assert.equal(asked(shard, reader, 'GET', 'n'), asked(shard, client, 'GET', 'n'));
  });
}

test('a promoted replica that restarts from its FLUSHALL file was not rolled back', () => {
  const { ask, primary, replica, shard } = pairOf('empty', refuse, ['save', '3600 1']);
  ask(primary, 'FLUSHALL');
  shard.advance(100);
  shard.promote(replica);
  shard.replicateFrom(primary, replica);
  shard.advance(3000);
  replica.stop();
  shard.boot(replica);
  shard.advance(3000);
  assert.ok(shard.isLinked(primary));
  assert.equal(shard.server(primary).replication.primaryRollbacks, 0);
});

for (const restarted of ['first', 'second', 'both']) {
  test(`the third server of a chain refuses to lose data (restarted: ${restarted})`, () => {
    const { ask, primary, replica, restart, shard } = pairOf('empty');
    const third = shard.world.addMachine('third');
    shard.boot(third, [`replicaof ${replica.address}`, String(serverPort)], refuse);
    shard.advance(3000);
    if (restarted !== 'first') replica.stop();
    if (restarted !== 'second') restart();
    if (restarted !== 'first') {
      const upstream = [`replicaof ${primary.address}`, String(serverPort)] as const;
      shard.boot(replica, upstream, ['dbfilename', 'new.rdb']);
    }
    shard.advance(5000);
    assert.equal(ask(third, 'DBSIZE'), 2);
    assert.equal(shard.isLinked(third), restarted === 'second');
    assert.equal(shard.server(third).replication.primaryRollbacks, Number(restarted !== 'second'));
  });
}

for (const isTooLarge of [false, true]) {
  test(`an empty primary's ledger has its first writes (too large: ${isTooLarge})`, () => {
    const { ask, primary, replica, restart, shard } = pairOf('empty', refuse);
    replica.pause();
    restart();
    const client = shard.connect(primary);
    for (const line of ['MULTI', 'INCR later', 'DEL saved', 'HDEL later wrongtype', 'EXEC']) {
      asked(shard, client, ...line.split(' '));
    }
    if (isTooLarge) ask(primary, 'EVAL', "redis.call('SET', 'k', string.rep('x', 2^24))", '0');
    replica.resume();
    shard.advance(2000);
    ask(primary, 'INCR', 'later');
    shard.promote(replica);
    shard.replicateFrom(primary, replica);
    shard.until('the former primary syncs', () => shard.isLinked(primary));
    const ledger = copyOn(shard, primary);
    const commands = ledger.match(/MULTI|INCR|H?DEL|EXEC/g)?.join(' ');
    assert.equal(commands, isTooLarge ? 'INCR' : 'MULTI INCR DEL EXEC INCR');
    assert.equal(primary.lines.join().includes('too large'), isTooLarge);
    const replay = () => ask(replica, 'REPLICATION', 'REPLAY', 'ALL', ledger);
    assert.deepEqual([replay(), replay()], [isTooLarge ? 1 : 3, 0]);
  });
}

test('a FLUSHALL that saves a file still waits for its confirmation', () => {
  const { ask, primary, replica } = pairOf('empty', semiSync);
  ask(primary, 'CONFIG', 'SET', 'save', '3600 1', 'repl-sync-timeout-ms', '100');
  replica.stop();
  assert.match(JSON.stringify(ask(primary, 'FLUSHALL')), /UNCONFIRMED/);
});

test('a replica that has restarted too keeps its confirmed writes', () => {
  const { ask, primary, replica, restart, shard, state } = pairOf('empty', semiSync);
  ask(replica, 'SAVE');
  replica.stop();
  restart();
  shard.boot(replica, [`replicaof ${primary.address}`, String(serverPort)]);
  shard.advance(3000);
  assert.deepEqual(state(), kept);
});

for (const last of ['1', '0']) {
  test(`a replica remembers that only its primary had repl-sync-replicas ${last}`, () => {
    const { ask, primary, restart, shard, state } = pairOf('empty');
    ask(primary, 'CONFIG', 'SET', ...semiSync);
    assert.equal(ask(primary, 'SET', 'later', '2'), 'OK');
    ask(primary, 'CONFIG', 'SET', 'repl-sync-replicas', last);
    shard.advance(100);
    restart();
    assert.deepEqual(state(), last === '1' ? kept : { keys: 0, isLinked: true, rollbacks: 1 });
  });
}

test('an empty replica confirms no write while another keeps its data', () => {
  const { ask, primary, replica, restart, shard } = pairOf('empty', semiSync);
  restart(['repl-sync-timeout-ms', '500']);
  const empty = shard.world.addMachine('empty');
  shard.boot(empty, [`replicaof ${primary.address}`, String(serverPort)]);
  shard.advance(70_000);
  assert.ok(shard.isLinked(empty));
  assert.match(String(ask(primary, 'SET', 'new', '1')), /UNCONFIRMED/);
  ask(replica, 'REPLICAOF', primary.address, String(serverPort));
  shard.advance(3000);
  assert.equal(ask(primary, 'SET', 'new', '2'), 'OK');
});

test('a confirmed FLUSHDB is replicated, and an older file does not undo it', () => {
  const { ask, primary, restart, state } = pairOf('older', semiSync);
  ask(primary, 'FLUSHDB');
  assert.deepEqual(state(), { ...untroubled, keys: 0 });
  restart();
  assert.deepEqual(state(), { ...kept, keys: 0 });
});

test('a primary that has lost only PINGs was not rolled back', () => {
  const { ask, primary, restart, shard, state } = pairOf('empty', semiSync);
  ask(primary, 'SAVE');
  shard.advance(25_000);
  restart();
  assert.deepEqual(state(), untroubled);
});

for (const isBlackout of [false, true]) {
  const who = isBlackout ? 'both servers' : 'the primary';
  test(`a crash of ${who} with a complete AOF is no rollback`, () => {
    const pair = pairOf('empty', semiSync, ['appendonly', 'yes'], ['appendfsync', 'always']);
    const { ask, primary, replica, restart, shard, state } = pair;
    shard.advance(2000);
    ask(primary, 'SET', 'later', '2');
    shard.advance(12_000);
    if (isBlackout) replica.crash();
    restart();
    if (isBlackout) shard.boot(replica, [`replicaof ${primary.address}`, String(serverPort)]);
    shard.advance(3000);
    assert.deepEqual(state(), untroubled);
  });
}

for (const diskless of ['yes', 'no']) {
  test(`crashes with a complete AOF and no new write are no rollback (diskless ${diskless})`, () => {
    const pair = pairOf('empty', semiSync, ['appendonly', 'yes'], ['repl-diskless-sync', diskless]);
    const { ask, primary, restart, shard, state } = pair;
    for (const before of [[], [], ['BGREWRITEAOF'], ['BGREWRITEAOF', 'INCR later'], []]) {
      for (const line of before) ask(primary, ...line.split(' '));
      shard.advance(2000);
      restart();
      assert.deepEqual(state(), untroubled, before.join());
    }
  });
}

test('REPLICAOF on the wrong server keeps a copy of its data', () => {
  const { ask, primary, shard } = pairOf('empty', ['save', '3600 1'], refuse);
  const other = shard.world.addMachine('other');
  shard.boot(other);
  ask(primary, 'REPLICAOF', other.address, String(serverPort));
  shard.advance(4000);
  for (const machine of shard.machines) {
    assert.ok(shard.isLinked(machine));
    assert.match(copyOn(shard, machine), /later/);
  }
});

test('a full sync that loses nothing keeps no copy', () => {
  const pair = pairOf(
    'empty',
    ['save', '3600 1'],
    ['repl-backlog-ttl', '1'],
    ['repl-timeout', '12'],
    refuse,
  );
  const { primary, replica, shard, state } = pair;
  shard.cut(replica, primary);
  shard.until('the backlog is freed', () => !shard.server(primary).replication.history.backlog);
  shard.heal(replica, primary);
  shard.advance(30_000);
  assert.equal(shard.server(primary).engine.stats.fullSyncs, 2);
  assert.deepEqual(state(), untroubled);
  assert.equal(shard.server(replica).previousData.latest, undefined);
});

test('messages that overflow the backlog are no lost writes', () => {
  const durable = [
    ['appendonly', 'yes'],
    ['appendfsync', 'always'],
  ] as const;
  const pair = pairOf('empty', semiSync, ['repl-backlog-size', '16kb'], ...durable);
  const { ask, primary, restart, state } = pair;
  for (let i = 0; i < 30; i++) ask(primary, 'PUBLISH', 'news', 'x'.repeat(10_000));
  restart();
  assert.deepEqual(state(), untroubled);
  assert.equal(ask(primary, 'SET', 'new', '1'), 'OK');
});

const deletions = {
  key: [['SET k 1 EX TTL'], ['DEL k']],
  field: [['HSET k a 1 b 2', 'HEXPIRE k TTL FIELDS 1 a'], ['HDEL k a']],
  member: [['SADD k a b', 'SEXPIRE k TTL MEMBERS 1 a'], ['SREM k a']],
  transaction: [
    ['DEBUG SET-ACTIVE-EXPIRE 0', 'SET k 1 EX TTL', 'SELECT 2', 'SET k 1 EX 1'],
    ['MULTI', 'GET k', 'SELECT 1', 'DEL k', 'EXEC'],
  ],
};

for (const [kind, [before, after]] of Object.entries(deletions)) {
  for (const ttl of ['1', '1000']) {
    test(`a deletion is a lost write only if the data had not expired (${kind}, TTL ${ttl})`, () => {
      const pair = pairOf('empty', semiSync, ['enable-debug-command', 'yes']);
      const { primary, replica, restart, shard, state } = pair;
      const client = shard.connect(primary);
      for (const lines of [['SELECT 1', ...before, 'SAVE'], after]) {
        for (const line of lines) {
          const reply = asked(shard, client, ...line.replace('TTL', ttl).split(' '));
          assert.doesNotMatch(String(reply), /^-/);
        }
        shard.advance(1500);
      }
      restart();
      assert.deepEqual(state(), ttl === '1' ? untroubled : kept);
      assert.equal(shard.server(replica).replication.ledger.lostCommands, 0);
    });
  }
}

test('a demoted primary reports no loss if the new primary has its unsaved writes', () => {
  const { ask, primary, replica, restart, shard } = pairOf('older', refuse);
  restart();
  shard.promote(replica);
  shard.replicateFrom(primary, replica);
  shard.until('the former primary syncs', () => shard.isLinked(primary));
  assert.equal(ask(primary, 'GET', 'later'), '1');
  assert.match(primary.lines.join(), /the new primary has the later writes/);
  assert.doesNotMatch(primary.lines.join(), /Lost writes/);
});

test('confirmed writes are kept although the empty primary saves and restarts again', () => {
  const { ask, primary, restart, state } = pairOf('empty', semiSync);
  restart();
  ask(primary, 'SAVE');
  restart();
  assert.deepEqual(state(), kept);
});

for (const preamble of ['yes', 'no']) {
  test(`an AOF that lacks its last write is a rollback (preamble ${preamble})`, () => {
    const pair = pairOf(
      'empty',
      semiSync,
      ['appendonly', 'yes'],
      ['aof-use-rdb-preamble', preamble],
    );
    const { ask, primary, replica, restart, shard, state } = pair;
    ask(primary, 'BGREWRITEAOF');
    shard.advance(2000);
    ask(primary, 'CONFIG', 'SET', 'appendonly', 'no');
    ask(primary, 'SET', 'later', '2');
    replica.stop();
    restart();
    restart();
    shard.boot(replica, [`replicaof ${primary.address}`, String(serverPort)]);
    shard.advance(3000);
    assert.deepEqual(state(), kept);
  });
}

test('a replica with only the permissions that Redis requires keeps confirmed writes', () => {
  const user = ['user replica on >secret +psync +replconf', '+ping'] as const;
  const login = [
    ['masteruser', 'replica'],
    ['masterauth', 'secret'],
  ] as const;
  const { restart, state } = pairOf('older', semiSync, user, ...login);
  restart();
  assert.deepEqual(state(), kept);
});

test('a crashed primary that follows its successor does not advise bringing its data back', () => {
  const aof = ['appendonly', 'yes'] as const;
  const { ask, primary, replica, shard } = pairOf('empty', aof);
  shard.advance(2000);
  primary.stop();
  ask(replica, 'REPLICAOF', 'NO', 'ONE');
  ask(replica, 'SET', 'newest', '1');
  shard.boot(primary, aof);
  shard.advance(1000);
  ask(primary, 'REPLICAOF', replica.address, `${serverPort}`);
  shard.advance(8000);
  assert.equal(ask(primary, 'DBSIZE'), 3);
  assert.match(copyOn(shard, primary), /later/);
  const log = primary.lines.join('\n');
  assert.doesNotMatch(log, /unrelated|bring it back/);
  assert.match(log, /lost its replication position in a crash.*new primary normally/);
});
