/**
 * Tests how clients interact with replication: writes on a replica, pauses, FAILOVER, WAIT and
 * redirects.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Server } from '../../../server/server.ts';
import { BlockingClient } from '../blocking-client.ts';
import type { Machine } from '../machine.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import { World } from '../world.ts';

const timeoutUs = 300_000_000;

interface Node {
  readonly server: Server;
  readonly client: BlockingClient;
  readonly machine: Machine;
}

class Pair {
  readonly world = new World(5);
  readonly primary = this.#start('primary');
  readonly replica = this.#start('replica');

  constructor() {
    const { client, server } = this.replica;
    this.primary.client.ask('CONFIG', 'SET', 'repl-diskless-sync-delay', '0');
    client.ask('REPLICAOF', this.primary.machine.address, serverPort);
    this.until(() => server.replication.link?.state === 'connected');
  }

  #start(name: string): Node {
    const machine = this.world.addMachine(name);
    const { address } = machine;
    const servers: Server[] = [];
    startServer(machine.boot(), (server) => servers.push(server));
    this.until(() => servers.length > 0);
    const platform = this.world.addMachine(`${name}'s client`).boot();
    const client = BlockingClient.connect(this.world, platform, {
      host: address,
      port: serverPort,
    });
    return { server: servers[0], client, machine };
  }

  /** Connects another client. */
  connect({ machine }: Node): BlockingClient {
    const platform = this.world.addMachine('another client').boot();
    return BlockingClient.connect(this.world, platform, {
      host: machine.address,
      port: serverPort,
    });
  }

  until(isTrue: () => boolean): void {
    assert.ok(this.world.runUntil(isTrue, timeoutUs));
  }

  advance(seconds: number): void {
    const endUs = this.world.nowUs + seconds * 1_000_000;
    this.until(() => this.world.nowUs >= endUs);
  }

  get offsets(): number[] {
    return [this.primary, this.replica].map(({ server }) => server.replication.history.offset);
  }
}

test('keys created by clients of a writable replica expire', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  const { keyspace } = replica.server.engine;
  const [db] = keyspace.databases;
  replica.client.ask('CONFIG', 'SET', 'replica-read-only', 'no');
  primary.client.ask('SET', 'theirs', 'x', 'PX', 200);
  replica.client.ask('SET', 'own', 'x', 'PX', 100);
  replica.client.ask('SET', 'other', 'x', 'EX', 100);
  replica.client.ask('RENAME', 'other', 'renamed');
  assert.equal(keyspace.ownKeys?.count, 3);
  pair.until(() => keyspace.expiredKeys === 1);
  assert.equal(replica.client.ask('EXISTS', 'own'), '0');
  pair.until(() => db.size === 1);
  assert.equal(keyspace.expiredKeys, 1, 'the other one was deleted by the primary');
  replica.client.ask('PERSIST', 'renamed');
  pair.advance(1);
  assert.equal(keyspace.ownKeys?.count, 0);
  assert.equal(replica.client.ask('GET', 'renamed'), 'x');
});

test('a paused replica buffers the stream, and applies it when the pause ends', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  primary.client.ask('SET', 'k', 'before');
  pair.until(() => pair.offsets[0] === pair.offsets[1]);
  const [, offset] = pair.offsets;
  replica.client.ask('CLIENT', 'PAUSE', 1_000_000, 'WRITE');
  primary.client.ask('SET', 'k', 'after');
  primary.client.ask('SET', 'big', 'x'.repeat(20_000_000));
  pair.advance(100);
  assert.equal(pair.offsets[1], offset);
  assert.equal(replica.client.ask('GET', 'k'), 'before');
  replica.client.ask('CLIENT', 'UNPAUSE');
  pair.until(() => pair.offsets[0] === pair.offsets[1]);
  assert.equal(replica.client.ask('GET', 'k'), 'after');
  assert.equal(replica.client.ask('STRLEN', 'big'), '20000000');
  const { fullSyncs, replicationBytesOut } = primary.server.engine.stats;
  assert.equal(fullSyncs, 1);
  assert.ok(replicationBytesOut > 20_000_000, 'what replicas are sent is counted');
});

/** Starts a script that reads the key `k` after about five seconds. */
function startSlowRead(pair: Pair): void {
  const { client, server } = pair.replica;
  const { engine, platform, scripting } = server;
  client.ask('CONFIG', 'SET', 'busy-reply-threshold', 1);
  // Computing takes no time in the simulator, so each reading of the script's clock does.
  let spentUs = 0;
  const monotonicUs = (): number => {
    spentUs += 5000;
    return engine.monotonicUs() + spentUs;
  };
  const { machine } = scripting.runner;
  const schedule = machine.scheduleSlice;
  const scheduleSlice = (slice: () => void) => platform.clock.after(100, () => schedule(slice));
  Object.assign(machine, { monotonicUs, scheduleSlice });
  client.send(['EVAL_RO', "for i = 1, 5e5 do end return redis.call('GET', 'k')", 0]);
  pair.until(() => engine.gates.busy !== undefined);
}

test('a slow script on a replica sees no write of the primary', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  primary.client.ask('SET', 'k', 'before');
  pair.until(() => pair.offsets[0] === pair.offsets[1]);
  startSlowRead(pair);
  primary.client.ask('SET', 'k', 'after');
  assert.equal(replica.client.next(), 'before');
  assert.equal(replica.client.ask('GET', 'k'), 'after');
});

for (const load of ['disabled', 'flushdb', 'swapdb']) {
  test(`a full sync waits for a slow script, with repl-diskless-load ${load}`, () => {
    const pair = new Pair();
    const { primary, replica } = pair;
    replica.client.ask('CONFIG', 'SET', 'repl-diskless-load', load);
    replica.client.ask('REPLICAOF', 'NO', 'ONE');
    replica.client.ask('SET', 'k', 'before');
    primary.client.ask('SET', 'k', 'after');
    primary.client.ask('CONFIG', 'SET', 'repl-diskless-sync-delay', 2);
    replica.client.ask('REPLICAOF', primary.machine.address, serverPort);
    pair.until(() => primary.server.engine.stats.fullSyncs === 2);
    startSlowRead(pair);
    assert.equal(replica.client.next(), 'before');
    pair.until(() => replica.server.replication.link?.state === 'connected');
    assert.equal(replica.client.ask('GET', 'k'), 'after');
    assert.equal(primary.server.engine.stats.fullSyncs, 2);
  });
}

test('a link that is closed repeatedly reconnects immediately', () => {
  const pair = new Pair();
  const { stats } = pair.primary.server.engine;
  const { world } = pair;
  for (let cut = 1; cut <= 10; cut++) {
    const startUs = world.nowUs;
    pair.primary.client.ask('CLIENT', 'KILL', 'TYPE', 'replica');
    pair.until(() => stats.partialSyncs === cut);
    pair.until(() => pair.replica.server.replication.link?.state === 'connected');
    assert.ok(world.nowUs - startUs < 100_000, `${world.nowUs - startUs} us after cut ${cut}`);
  }
});

test('a primary that returns is reconnected within two ticks', () => {
  const pair = new Pair();
  const { machine } = pair.primary;
  const { link } = pair.replica.server.replication;
  for (const seconds of [1, 2.35, 3.9]) {
    machine.stop();
    pair.advance(seconds);
    assert.ok(link?.state === 'connect' || link?.state === 'connecting');
    let backUs = 0;
    startServer(machine.boot(), () => {
      backUs = pair.world.nowUs;
    });
    pair.until(() => backUs > 0);
    pair.until(() => link.state === 'handshake' || link.state === 'transfer');
    assert.ok(pair.world.nowUs - backUs < 250_000, `${pair.world.nowUs - backUs} us`);
  }
});

test('only a client of a writable replica can overwrite a hidden key', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  const [db] = replica.server.engine.keyspace.databases;
  primary.client.ask('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
  for (const key of ['a', 'b', 'c']) primary.client.ask('SET', key, 5, 'PX', 10);
  pair.until(() => db.size === 3);
  pair.advance(1);
  replica.client.ask('CONFIG', 'SET', 'replica-read-only', 'no');
  assert.equal(replica.client.ask('INCR', 'a'), '1');
  assert.equal(replica.client.ask('TTL', 'a'), '-1');
  assert.equal(replica.client.ask('RPUSH', 'b', 'x'), '1');
  assert.equal(replica.client.ask('GET', 'c'), 'null');
  assert.equal(db.size, 3);
});

function stateOf({ client }: Node): string {
  return /master_failover_state:(\S+)/.exec(client.ask('INFO', 'replication'))?.[1] ?? '';
}

test('a forced failover to a dead replica waits until it is aborted', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  const { address } = replica.machine;
  pair.world.wire.cut(primary.machine, replica.machine);
  primary.client.ask('SET', 'k', 'v');
  const to = ['TO', address, serverPort, 'TIMEOUT', 1000, 'FORCE'];
  assert.equal(primary.client.ask('FAILOVER', ...to), 'OK');
  assert.equal(stateOf(primary), 'waiting-for-sync');
  assert.match(primary.client.ask('FAILOVER'), /already in progress/);
  assert.match(primary.client.ask('REPLICAOF', 'NO', 'ONE'), /not allowed while failing over/);
  replica.machine.stop();
  pair.advance(5);
  assert.equal(stateOf(primary), 'failover-in-progress');
  assert.match(primary.client.ask('SET', 'k', 'w'), /^-READONLY/);
  assert.equal(primary.client.ask('FAILOVER', 'ABORT'), 'OK');
  assert.equal(stateOf(primary), 'no-failover');
  assert.equal(primary.client.ask('SET', 'k', 'w'), 'OK');
  assert.equal(primary.client.ask('FAILOVER', 'ABORT'), '-ERR No failover in progress.');
});

function failoverErrorOf({ client }: Node): string {
  return /master_failover_error:(.*)/.exec(client.ask('INFO', 'replication'))?.[1] ?? '';
}

for (const [mistake, masterauth, port, cause] of [
  ['no masterauth', '', serverPort, /masterauth is not set/],
  ['a wrong masterauth', 'wrong', serverPort, /WRONGPASS/],
  ['a wrong announced port', 'secret', 7, /unreachable/],
] as const) {
  test(`with ${mistake}, FAILOVER names the cause and pauses no write`, () => {
    const pair = new Pair();
    const { primary, replica } = pair;
    const { engine, replication } = primary.server;
    replica.client.ask('CONFIG', 'SET', 'requirepass', 'secret', 'replica-announce-port', port);
    primary.client.ask('CONFIG', 'SET', 'masterauth', masterauth);
    primary.client.ask('CLIENT', 'KILL', 'TYPE', 'replica');
    pair.advance(2);
    const to = ['TO', replica.machine.address, port, 'TIMEOUT', 2000];
    for (const words of [[], to]) {
      assert.equal(primary.client.ask('FAILOVER', ...words), 'OK');
      pair.until(() => {
        assert.ok(!engine.pause.isActive(engine.keyspace.nowMs) && !replication.isReplica);
        return replication.handover.failover.isIdle;
      });
      assert.match(failoverErrorOf(primary), cause);
    }
    if (port !== serverPort) return;
    assert.equal(primary.client.ask('FAILOVER', ...to, 'FORCE'), 'OK');
    pair.advance(0.5);
    assert.match(failoverErrorOf(primary), cause);
    assert.equal(primary.client.ask('SET', 'k', 'v'), 'OK');
  });
}

for (const fault of ['stop', 'pause'] as const) {
  test(`the primary resumes its role if the target ${fault}s before it is asked`, () => {
    const pair = new Pair();
    const { primary, replica } = pair;
    primary.client.ask('FAILOVER', 'TIMEOUT', 1000);
    pair.until(() => primary.server.replication.isReplica);
    replica.machine[fault]();
    pair.advance(1.2);
    assert.equal(primary.client.ask('SET', 'k', 'v'), 'OK');
  });
}

test('the primary stays a replica if the target may have taken over', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  primary.client.ask('FAILOVER', 'TIMEOUT', 1000);
  pair.until(() => primary.server.replication.link?.hasSentPsync === true);
  replica.machine.pause();
  pair.advance(5);
  assert.equal(stateOf(primary), 'failover-in-progress');
});

/** Runs a failover until the primary has sent PSYNC FAILOVER. */
function askedToTakeOver(): Pair {
  const pair = new Pair();
  const { client, server } = pair.primary;
  client.ask('SET', 'k', 'old');
  client.ask('FAILOVER');
  pair.until(() => server.replication.link?.hasSentPsync === true);
  return pair;
}

/** Runs on until the primary has accepted the target's reply, and loses its confirmation. */
function unconfirmed(): Pair {
  const pair = askedToTakeOver();
  const { primary, replica } = pair;
  pair.until(() => replica.machine.lines.some((line) => line.includes('Failover request')));
  pair.world.wire.cut(primary.machine, replica.machine);
  pair.until(() => stateOf(primary) === 'no-failover');
  return pair;
}

function assertSwapped(pair: Pair): void {
  const { primary, replica } = pair;
  pair.until(() => !replica.server.replication.isReplica);
  assert.equal(replica.client.ask('SET', 'k', 'new'), 'OK');
  pair.until(() => primary.client.ask('GET', 'k') === 'new');
  assert.equal(replica.server.engine.stats.fullSyncs, 0);
}

test('a failover takes one partial resync, and the target leads when it has ended', () => {
  const pair = askedToTakeOver();
  pair.until(() => stateOf(pair.primary) === 'no-failover');
  pair.advance(0.01);
  assert.equal(pair.replica.server.replication.isReplica, false);
  assertSwapped(pair);
  assert.equal(pair.replica.server.engine.stats.partialSyncs, 1);
});

for (const [how, words] of [
  ['the old primary reconnects', ['CLIENT', 'KILL', 'TYPE', 'normal']],
  ['it is promoted', ['REPLICAOF', 'NO', 'ONE']],
] as const) {
  test(`a target whose confirmation is lost takes over when ${how}`, () => {
    const pair = unconfirmed();
    assert.equal(pair.replica.server.replication.isReplica, true);
    pair.replica.client.ask(...words);
    pair.world.wire.healAll();
    assertSwapped(pair);
  });
}

test('a target that gets no confirmation takes over when it learns its new ID again', (t) => {
  const pair = askedToTakeOver();
  t.mock.method(pair.primary.server.replication.link ?? assert.fail(), 'acknowledge', () => {});
  assertSwapped(pair);
});

for (const isCloseLate of [false, true]) {
  const when = isCloseLate ? 'long before' : 'together with';
  test(`a target that reads an aborted request ${when} the close does not take over`, () => {
    const pair = askedToTakeOver();
    const { primary, replica } = pair;
    replica.machine.pause();
    pair.advance(1);
    if (isCloseLate) pair.world.wire.cut(primary.machine, replica.machine);
    assert.equal(primary.client.ask('FAILOVER', 'ABORT'), 'OK');
    assert.equal(primary.client.ask('SET', 'k', 'v'), 'OK');
    pair.advance(1);
    replica.machine.resume();
    pair.advance(3);
    pair.world.wire.healAll();
    pair.advance(3);
    assert.equal(replica.server.replication.isReplica, true);
    assert.equal(replica.client.ask('GET', 'k'), 'v');
  });
}

test('a write blocked by a failover is refused if it succeeds, and runs if it is aborted', () => {
  for (const isAborted of [true, false]) {
    const pair = new Pair();
    const { primary, replica } = pair;
    const writer = pair.connect(primary);
    replica.client.ask('CLIENT', 'PAUSE', 60_000, 'WRITE');
    primary.client.ask('SET', 'k', 'v');
    assert.equal(primary.client.ask('FAILOVER'), 'OK');
    pair.advance(1);
    writer.send(['SET', 'k', 'w']);
    pair.advance(3);
    assert.ok(!writer.hasReply);
    if (isAborted) primary.client.ask('FAILOVER', 'ABORT');
    else replica.client.ask('CLIENT', 'UNPAUSE');
    assert.match(writer.next(), isAborted ? /^OK$/ : /^-READONLY/);
    if (isAborted) continue;
    pair.until(() => primary.server.replication.link?.state === 'connected');
    assert.equal(replica.client.ask('SET', 'k', 'x'), 'OK');
    pair.until(() => pair.offsets[0] === pair.offsets[1]);
    assert.equal(primary.client.ask('GET', 'k'), 'x');
    assert.equal(replica.server.engine.stats.fullSyncs, 0);
  }
});

test('WAIT in a script counts only replicas that have the writes of its caller', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  const script = ['EVAL', "return redis.call('WAIT', 1, 0)", 0] as const;
  primary.client.ask('SET', 'k', 'v');
  pair.advance(3);
  assert.equal(primary.client.ask(...script), '1');
  pair.world.wire.cut(primary.machine, replica.machine);
  primary.client.ask('SET', 'k', 'w');
  assert.equal(primary.client.ask(...script), '0');
});

test("a WAIT ended by another client does not end the client's next blocking command", () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  const writer = pair.connect(primary);
  const clientId = writer.ask('CLIENT', 'ID');
  pair.world.wire.cut(primary.machine, replica.machine);
  writer.ask('SET', 'k', 'v');
  writer.send(['WAIT', 1, 0]);
  pair.advance(1);
  assert.equal(primary.client.ask('CLIENT', 'UNBLOCK', clientId, 'ERROR'), '1');
  assert.match(writer.next(), /^-UNBLOCKED/);
  writer.send(['BLPOP', 'queue', 0]);
  pair.world.wire.heal(primary.machine, replica.machine);
  pair.until(() => pair.offsets[0] === pair.offsets[1]);
  pair.advance(5);
  assert.ok(!writer.hasReply);
  primary.client.ask('RPUSH', 'queue', 'x');
  assert.equal(writer.next(), 'array');
});

test('a client whose SHUTDOWN waits for replicas is blocked, and cannot be unblocked', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  const operator = pair.connect(primary);
  const clientId = operator.ask('CLIENT', 'ID');
  pair.world.wire.cut(primary.machine, replica.machine);
  primary.client.ask('SET', 'k', 'v');
  operator.send(['SHUTDOWN'], ['PING']);
  pair.advance(1);
  assert.match(primary.client.ask('INFO', 'clients'), /\r\nblocked_clients:1\r\n/);
  assert.equal(primary.client.ask('CLIENT', 'UNBLOCK', clientId), '0');
  assert.ok(!operator.hasReply);
  assert.equal(primary.client.ask('SHUTDOWN', 'ABORT'), 'OK');
  assert.equal(operator.next(), '-ERR Errors trying to SHUTDOWN. Check logs.');
  assert.equal(operator.next(), 'PONG');
});

test('a write that SHUTDOWN has paused does not run after the replicas have caught up', () => {
  const pair = new Pair();
  const { primary, replica } = pair;
  const writer = pair.connect(primary);
  // With a delay, the final save runs in the background and the server keeps handling events.
  primary.client.ask('CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000);
  pair.world.wire.cut(primary.machine, replica.machine);
  primary.client.ask('SET', 'k', 'before');
  primary.client.send(['SHUTDOWN', 'SAVE']);
  pair.advance(1);
  writer.send(['SET', 'k', 'paused']);
  pair.advance(1);
  pair.world.wire.heal(primary.machine, replica.machine);
  pair.until(() => writer.isLost);
  assert.ok(!writer.hasReply);
  assert.equal(replica.client.ask('GET', 'k'), 'before');
  assert.equal(pair.offsets[0], pair.offsets[1]);
});

test('a client with the redirect capability is sent to the primary, until READONLY', () => {
  const pair = new Pair();
  const { client, server } = pair.replica;
  const other = pair.connect(pair.replica);
  assert.match(String(client.ask('READONLY')), /cluster support disabled/);
  assert.equal(client.ask('CLIENT', 'CAPA', 'later', 'Redirect'), 'OK');
  const sent = `-REDIRECT ${pair.primary.machine.address}:${serverPort}`;
  assert.deepEqual([client.ask('GET', 'k'), client.ask('SET', 'k', 'v')], [sent, sent]);
  assert.equal(client.ask('READONLY'), 'OK');
  assert.deepEqual([client.ask('GET', 'k'), client.ask('SET', 'k', 'v')], ['null', sent]);
  assert.equal(client.ask('READWRITE'), 'OK');
  assert.equal(client.ask('GET', 'k'), sent);
  assert.equal(client.ask('PING'), 'PONG');
  assert.equal(other.ask('GET', 'k'), 'null');
  assert.match(String(other.ask('SET', 'k', 'v')), /^-READONLY/);
  assert.equal(client.ask('REPLICAOF', 'NO', 'ONE'), 'OK');
  pair.until(() => server.replication.link === undefined);
  assert.equal(client.ask('SET', 'k', 'v'), 'OK');
});

test('a replica does not join a disk-based sync whose later stream has left the backlog', () => {
  const pair = new Pair();
  const { client, server } = pair.primary;
  const settings = ['repl-diskless-sync', 'no', 'repl-backlog-size', '16384', 'save', '3600 1'];
  client.ask('CONFIG', 'SET', ...settings, 'rdb-key-save-delay', '1000000');
  client.ask('MSET', 'a', '1', 'b', '2', 'c', '3', 'd', '4');
  pair.replica.client.ask('REPLICAOF', 'NO', 'ONE');
  pair.replica.client.ask('REPLICAOF', pair.primary.machine.address, serverPort);
  pair.until(() => server.saving.isRunning);
  pair.replica.client.ask('REPLICAOF', 'NO', 'ONE');
  pair.until(() => server.replication.replicas.count === 0);
  for (let i = 0; i < 10; i++) client.ask('SET', 'a', String(i).repeat(16_384));
  pair.replica.client.ask('REPLICAOF', pair.primary.machine.address, serverPort);
  pair.until(() => server.replication.replicas.count === 1);
  assert.ok(server.saving.isRunning);
  pair.until(() => pair.replica.server.replication.link?.state === 'connected');
  assert.equal(pair.replica.client.ask('GETRANGE', 'a', '0', '0'), '9');
  assert.equal(server.saving.saves, 2);
});
