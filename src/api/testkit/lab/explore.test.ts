/** Tests the simulation as application code sees it, without a client library. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { RunningServer } from '../index.ts';
import { type ExploreOptions, type Lab, type LabTest, lab } from './index.ts';

const quiet: ExploreOptions = { faults: false, trace: () => {}, log: 'silent' };

const wholeReply = /^(?:[+:].*|\$-1|\$\d+\r\n[\s\S]*)\r\n$/;

async function ask(socket: Socket, request: string): Promise<string> {
  socket.write(encodeRequest(request.split(' ')));
  let reply = '';
  while (!wholeReply.test(reply)) {
    const [piece] = (await once(socket, 'data')) as [Buffer];
    reply += piece.toString();
  }
  return reply;
}

async function connected({ startServer }: Lab): Promise<Socket> {
  return connectedTo(await startServer());
}

async function connectedTo({ host, port }: RunningServer): Promise<Socket> {
  const socket = connect(port, host);
  await once(socket, 'connect');
  return socket;
}

test('code reaches a server over node:net, with seeded clocks and randomness', async () => {
  const runs: unknown[][] = [];
  const look: LabTest = async (world) => {
    const socket = await connected(world);
    const beganMs = Date.now();
    const replies = [await ask(socket, 'PING'), await ask(socket, 'SET key value PX 60000')];
    await sleep(60_002);
    replies.push(await ask(socket, 'GET key'));
    const passedMs = Date.now() - beganMs;
    assert.deepEqual(replies, ['+PONG\r\n', '+OK\r\n', '$-1\r\n']);
    assert.ok(passedMs >= 60_002 && passedMs < 60_100, `${passedMs} ms`);
    runs.push([beganMs, passedMs, performance.now(), new Date().toISOString()]);
    runs.at(-1)?.push(Math.random(), randomUUID(), world.random.below(1000), socket.localPort);
    socket.end();
    await once(socket, 'close');
  };
  const realMs = Date.now();
  for (const seed of [1, 1, 2]) await lab.replay(look, seed, quiet);
  assert.deepEqual(runs[0], runs[1]);
  assert.notDeepEqual(runs[0], runs[2]);
  assert.ok(Date.now() - realMs < 30_000, 'outside of it time goes on as ever');
});

test('a failing seed is found, reported with its event log, and replayed', async () => {
  const fails: LabTest = async (world) => {
    const socket = await connected(world);
    await ask(socket, 'INCR visits');
    assert.notEqual(world.random.below(10), 3, 'bad luck');
  };
  const found = await lab.explore(fails, quiet).then(
    () => assert.fail('there is one'),
    (error: Error) => error,
  );
  assert.match(found.message, /^seed \d+ fails: bad luck\n[\s\S]* test → node-1 +INCR visits\n/);
  const name = /STARLING_SEED=(\S+),/.exec(found.message)?.[1];
  const lines: string[] = [];
  const again = lab.replay(fails, String(name), { ...quiet, trace: (line) => lines.push(line) });
  await assert.rejects(again, { name: 'AssertionError', message: 'bad luck' });
  assert.ok(lines.some((line) => line.endsWith('INCR visits')));
});

test('a nondeterministic test is shown where its runs diverge', async () => {
  let runs = 0;
  const differs: LabTest = async (world) => {
    await ask(await connected(world), `ECHO ${'x'.repeat(++runs)}`);
  };
  await assert.rejects(lab.explore(differs, quiet), (error: Error) => {
    assert.match(
      error.message,
      /^two runs of seed 1 are not the same[\s\S]*\n {2}\d+ test writes \d+\n/,
    );
    return true;
  });
});

test('a test can partition, pause and restart servers itself', async () => {
  const failOver: LabTest = async ({ startSentinel }) => {
    const group = await startSentinel({ replicas: 2 });
    const [old] = group.nodes;
    const socket = await connectedTo(old);
    await group.cut(old);
    const successor = await group.waitForPrimary();
    assert.notEqual(successor, old);
    assert.equal(await ask(socket, 'SET lost write'), '+OK\r\n', 'clients still reach it');
    await group.heal();
    await once(socket, 'close');
    // Give the old primary time to sync from its successor.
    await sleep(1000);
    await successor.pause();
    const third = await group.waitForPrimary();
    assert.ok(third !== successor && third !== undefined);
    await successor.resume();
    await third.kill();
    assert.equal(third.isRunning, false);
    await third.restart();
    assert.equal(await ask(await connectedTo(third), 'GET lost'), '$-1\r\n');
  };
  await lab.replay(failOver, 1, quiet);
});

test('every fault can hit a standalone server, and ends', async () => {
  const reported = new Set<string>();
  const wait: LabTest = async (world) => {
    const server = await world.startServer();
    await sleep(80_000);
    assert.ok(server.isRunning);
    assert.equal(await ask(await connectedTo(server), 'PING'), '+PONG\r\n');
  };
  const trace = (line: string): void => {
    const fault = /⚡ .*?(killed|paused|breaks|partition|clock)/.exec(line);
    if (fault !== null) reported.add(fault[1]);
  };
  for (let seed = 1; seed <= 30; seed++) await lab.replay(wait, `${seed}/0/0/80000`, { trace });
  assert.equal(reported.size, 5, [...reported].join());
});

/** Sends commands without waiting for replies, and ignores errors. */
async function increments(world: Lab, count: number): Promise<RunningServer> {
  const server = await world.startServer();
  for (let i = 0; i < count; i++) {
    const socket = connect(server.port, server.host).on('error', () => {});
    socket.resume().write(encodeRequest(['INCR', 'count']));
    await sleep(10);
  }
  return server;
}

test('a short test gets faults in most seeds, and the summary counts them', async () => {
  const printed: string[] = [];
  const log = (text: string): unknown => printed.push(text);
  const short: LabTest = async (world) => {
    const server = await increments(world, 5);
    world.stopFaults();
    await sleep(100);
    await ask(await connectedTo(server), 'GET count');
  };
  const summary = await lab.explore(short, { seeds: 40, log });
  assert.equal(summary.seeds, 40);
  assert.ok(summary.seedsWithFaults >= 20, printed[0]);
  assert.ok(summary.faults['lost-reply'] > 0, printed[0]);
  assert.deepEqual([summary.faults.lag, summary.failovers, summary.warnings], [0, 0, []]);
  assert.match(printed[0], /^lab.explore: 40 seeds passed, \d+ with faults; .*\n {2}faults: /);
});

test('an exploration that proves little gives a warning', async () => {
  const printed: string[] = [];
  const options = { seeds: 3, log: (text: string): unknown => printed.push(text) };
  await lab.explore((world) => increments(world, 0), options);
  assert.match(printed[0], /Warning: the test sent no commands/);
  await lab.explore((world) => increments(world, 3), { ...options, faults: ['lag'] });
  assert.match(printed[1], /Warning: only 0 of 3 seeds had a fault/);
  const short: LabTest = async ({ startSentinel }) => {
    const { primary } = await startSentinel();
    connect(primary.port, primary.host)
      .on('error', () => {})
      .write('INCR count\r\n');
    await sleep(50);
  };
  await lab.explore(short, options);
  assert.match(printed[2], /Warning: no command ran after a failover/);
  await assert.rejects(lab.explore(short, { seeds: 0 }), /seeds must be an integer from 1/);
  await assert.rejects(lab.explore(short, { faults: ['crash' as 'kill'] }), /faults must be/);
});

test('a failing seed is reduced to the faults that it needs', async () => {
  const fails: LabTest = async (world) => {
    const server = await increments(world, 20);
    const kills = server.journal().match(/killed/g) ?? [];
    assert.equal(kills.length, 0, 'it was killed');
  };
  let wasReduced = false;
  for (let firstSeed = 1; firstSeed < 100 && !wasReduced; firstSeed += 10) {
    const { message } = await lab.explore(fails, { firstSeed }).then(
      () => assert.fail('no seed fails'),
      (error: Error) => error,
    );
    assert.equal(message.match(/⚡/g)?.length, 1, message);
    wasReduced ||= /needs 1 of this seed's [2-4] faults/.test(message);
    const name = String(/STARLING_SEED=(\S+),/.exec(message)?.[1]);
    for (const each of [name, name.split('/')[0]]) {
      await assert.rejects(lab.replay(fails, each, { trace: () => {} }), /it was killed/);
    }
  }
  assert.ok(wasReduced);
});

test('no fault is in effect after stopFaults', async () => {
  const check: LabTest = async (world) => {
    const server = await increments(world, 5);
    world.stopFaults();
    await sleep(200);
    const startMs = Date.now();
    const socket = await connectedTo(server);
    for (let i = 0; i < 30; i++) assert.equal(await ask(socket, 'SET key value'), '+OK\r\n');
    assert.ok(Date.now() - startMs < 500);
  };
  await lab.explore(check, { seeds: 30, log: 'silent' });
});

test('a cluster has all its slots when it has started, and a password if it is given one', async () => {
  const look: LabTest = async ({ startCluster }) => {
    const { ioredis, nodes } = await startCluster({ directives: { requirepass: 'secret' } });
    assert.deepEqual([nodes.length, ioredis[0].password], [6, 'secret']);
    const socket = await connectedTo(nodes[5]);
    assert.equal(await ask(socket, 'AUTH secret'), '+OK\r\n');
    assert.match(await ask(socket, 'CLUSTER INFO'), /cluster_state:ok/);
  };
  await lab.explore(look, { ...quiet, seeds: 1 });
});

test('resources outside the simulation are refused, with advice', async () => {
  const cases: readonly (readonly [LabTest, RegExp])[] = [
    [async () => once(connect(80, '127.0.0.1'), 'connect'), /connects to 127\.0\.0\.1:80, which/],
    [async () => readFile('/dev/null'), /used a file/],
    [async () => new Promise(() => {}), /waiting for something that will never happen/],
    [async () => forever(), /did not finish within 5 seconds of simulated time/],
    [
      waitsForNobody,
      /did not finish within 5 seconds[\s\S]*\nno primary is available:\n.* killed\n/,
    ],
    [async () => Promise.reject(new Error('as thrown')), /as thrown/],
    [async () => sleep(1).then(() => new Promise(() => fail())), /nobody catches it/],
  ];
  for (const [outside, message] of cases) {
    await assert.rejects(lab.explore(outside, { ...quiet, limitMs: 5000 }), message);
  }
});

async function waitsForNobody({ startReplicas }: Lab): Promise<void> {
  const set = await startReplicas();
  await set.primary.kill();
  await set.waitForPrimary();
}

async function forever(): Promise<void> {
  for (;;) await sleep(1000);
}

function fail(): void {
  setTimeout(() => {
    throw new Error('nobody catches it');
  }, 1);
}

test('a server that cannot start says why', async () => {
  const misspelt = { directives: { maxmemroy: '1gb' } };
  const starts: readonly (readonly [LabTest, RegExp])[] = [
    [(world) => world.startServer(misspelt), /could not start: .*maxmemroy/s],
    [(world) => world.startCluster(misspelt), /could not start: .*maxmemroy/s],
    [(world) => world.startSentinel(misspelt), /could not start: .*maxmemroy/s],
    [(world) => world.startRaft(misspelt), /could not start: .*maxmemroy/s],
    [(world) => world.startServer({ directives: { include: '/no.conf' } }), /no\.conf/],
    [(world) => world.startServer({ directives: { aclfile: '/no.acl' } }), /no\.acl/],
  ];
  for (const [start, error] of starts) {
    await assert.rejects(lab.explore(start, { ...quiet, seeds: 1 }), error);
  }
});
