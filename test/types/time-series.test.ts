/** Time series on whole servers: replicas, the AOF, the test kit, ACL and clusters. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { StartServerOptions } from '../../src/api/testkit/index.ts';
import type { Reply } from '../../src/common/resp/reply.ts';
import { textOf } from '../../src/platforms/sim/answer.ts';
import type { ClusterMember } from '../../src/platforms/sim/cluster/member.ts';
import { TestCluster } from '../../src/platforms/sim/cluster/testing.ts';
import { RequestClient } from '../../src/platforms/sim/request-client.ts';
import { TestServer } from '../../src/server/testing.ts';
import { api } from './build.ts';
import { Client, debugging, type Started } from './fixture.ts';

async function start(
  t: TestContext,
  directives: StartServerOptions['directives'] = {},
): Promise<Started> {
  const server = await api.startServer({ directives: { ...debugging, ...directives } });
  t.after(() => server.close());
  return { server, client: new Client(t, server) };
}

function ask(client: Client, line: string): Promise<unknown> {
  const [name, ...words] = line.split(' ');
  return client.run(name, ...words);
}

async function askAll(client: Client, ...lines: string[]): Promise<void> {
  await Promise.all(lines.map((line) => ask(client, line)));
}

function wordsOf(reply: Reply | undefined): string[] {
  if (reply?.is === 'array') return reply.items.flatMap(wordsOf);
  return [reply?.is === 'integer' ? String(reply.value) : textOf(reply)];
}

const configured = {
  'ts-compaction-policy': 'avg:10m:1d;twa:1s:0m',
  'ts-duplicate-policy': 'sum',
  'ts-chunk-size-bytes': '64',
} as const;

test('a replica has the same series as a primary with other defaults', async (t) => {
  const primary = await start(t, { ...configured, 'repl-diskless-sync-delay': '0' });
  const { client: replica } = await start(t);
  await askAll(replica, 'TS.CREATE stale LABELS g 1', 'TS.QUERYINDEX g=1');
  await askAll(primary.client, 'TS.ADD early 1 1 LABELS g 1');
  await replica.run('REPLICAOF', '127.0.0.1', primary.server.port);
  await replica.waitFor('master_link_status', 'up');
  await askAll(
    primary.client,
    ...['TS.ADD k 1 1 LABELS g 1', 'TS.MADD k 1 2 k * 3 early 20 1', 'TS.INCRBY c 1'],
    ...['TS.CREATE made', 'RENAME k renamed', 'TS.DEL early 0 5', 'TS.ADD renamed 5 1', 'WAIT 1 0'],
  );
  assert.equal(await replica.digest(), await primary.client.digest());
  assert.deepEqual(await ask(replica, 'TS.QUERYINDEX g=1 aggregation='), ['early', 'renamed']);
});

test('rules and labels survive an AOF without preamble', async (t) => {
  const { client } = await start(t, { ...configured, 'aof-use-rdb-preamble': 'no' });
  await askAll(client, 'TS.ADD k 1 1 LABELS g 1', 'TS.ADD k 2 3', 'CONFIG SET appendonly yes');
  await client.waitFor('aof_rewrite_in_progress', '0');
  await askAll(client, 'TS.QUERYINDEX g=1', 'DEBUG LOADAOF', 'TS.ADD k 10 1');
  assert.deepEqual(await ask(client, 'TS.MGET FILTER aggregation=AVG'), [
    ['k_AVG_10', [], [0, '2']],
  ]);
});

test('label queries are correct after fork, restore and reset', async (t) => {
  const { client, server } = await start(t);
  const listed = (on: Client) => ask(on, 'TS.QUERYINDEX g=1');
  await askAll(client, 'TS.CREATE a LABELS g 1', 'TS.QUERYINDEX g=1');
  const snapshot = await server.snapshot();
  const fork = await server.fork();
  t.after(() => fork.close());
  await askAll(client, 'RENAME a b');
  assert.deepEqual(await listed(new Client(t, fork)), ['a']);
  assert.deepEqual(await listed(client), ['b']);
  await server.restore(snapshot);
  assert.deepEqual(await listed(client), ['a']);
  await server.reset();
  await askAll(client, 'TS.CREATE c LABELS g 1');
  assert.deepEqual(await listed(client), ['c']);
});

test('key patterns apply to label queries, and read access does not allow writes', async (t) => {
  const { client } = await start(t);
  await askAll(client, 'TS.ADD r:1 1 1 LABELS g 1 h 1', 'TS.ADD w:1 1 1 LABELS g 1');
  await askAll(client, 'ACL SETUSER ada on nopass +@all %R~r:* %W~w:*', 'AUTH ada x');
  assert.deepEqual(await ask(client, 'TS.QUERYINDEX g=1'), ['r:1']);
  assert.deepEqual(await ask(client, 'TS.MGET FILTER h=1'), [['r:1', [], [1, '1']]]);
  const refused = [
    ...['TS.MGET FILTER g=1', 'TS.MRANGE - + FILTER g=1', 'TS.RANGE w:1 - +', 'TS.DEL r:1 - +'],
    ...['TS.INCRBY r:1 1', 'TS.ALTER r:1 RETENTION 1', 'TS.CREATERULE w:1 r:1 AGGREGATION sum 1'],
  ];
  for (const line of refused) await assert.rejects(ask(client, line), /NOPERM/, line);
});

test('label queries in a cluster cover all shards, or fail', () => {
  const cluster = new TestCluster(0);
  const [first, second, third] = cluster.members;
  const requestClient = new RequestClient(cluster.world.addMachine('reader').boot());
  const on = ({ machine }: ClusterMember, line: string): string => {
    const replies: string[] = [];
    requestClient.ask(machine.address, line.split(' '), (reply) =>
      replies.push(wordsOf(reply).join(' ')),
    );
    cluster.until(() => replies.length > 0);
    return replies[0];
  };
  // The keys are in slots 3300, 7365 and 15495: one for each shard.
  for (const [i, key] of ['b', 'c', 'a'].entries()) {
    on(cluster.members[i], `TS.ADD ${key} 9007199254740993 ${10 ** i} LABELS g 1`);
  }
  on(third, 'TS.CREATE {a}sum LABELS rollup 1');
  on(third, 'TS.CREATERULE a {a}sum AGGREGATION sum 10');
  assert.equal(on(second, 'TS.QUERYINDEX g=1'), 'a b c');
  assert.match(on(first, 'TS.MGET WITHLABELS FILTER g=1'), /^a g 1 \d+ 100 b .* c .* 10$/);
  const grouped = 'TS.MREVRANGE - + FILTER g=1 GROUPBY g REDUCE sum';
  assert.equal(on(first, grouped), 'g=1 9007199254740993 111');

  const id = on(first, 'CLUSTER MYID');
  assert.equal(on(third, `CLUSTER MIGRATESLOTS SLOTSRANGE 15495 15495 NODE ${id}`), 'OK');
  cluster.until(() => third.cluster?.myself.slots.has(15495) === false);
  cluster.settle();
  on(first, 'TS.ADD a 9007199254740994 5');
  assert.equal(on(second, 'TS.QUERYINDEX g=1'), 'a b c');
  assert.equal(on(second, 'TS.MGET LATEST FILTER rollup=1'), '{a}sum 9007199254740990 5');

  third.machine.stop();
  for (const line of ['TS.QUERYINDEX g=1', 'TS.MGET FILTER g=1', grouped]) {
    assert.match(on(first, line), /^CLUSTERDOWN/);
  }
});

test('other clients are served while the first label query waits for the index', () => {
  const server = new TestServer();
  const [reader, writer, other] = [server.connect(), server.connect(), server.connect()];
  for (let i = 0; i < 3000; i++) writer.ask('TS.CREATE', `s${i}`, 'LABELS', 'n', `${i % 1000}`);
  const query = ['TS.QUERYINDEX', 'n=7'];
  server.inOneTurn(() => {
    reader.say(...query);
    other.say(...query);
    writer.say('DEL', 's7');
    writer.say('TS.ALTER', 's1007', 'LABELS', 'n', '8');
    writer.say('RENAME', 's2007', 'renamed');
    writer.say('TS.CREATE', 'new', 'LABELS', 'n', '7');
  });
  server.advance(1000);
  const found = '*2\r\n$3\r\nnew\r\n$7\r\nrenamed\r\n';
  assert.deepEqual([reader.heard(), other.heard()], [found, found]);

  // A script cannot wait, and a flush ends the wait.
  for (let i = 0; i < 3000; i++) writer.ask('MOVE', `s${i}`, '1');
  for (const client of [reader, writer]) client.ask('SELECT', '1');
  server.inOneTurn(() => {
    reader.say(...query);
    writer.say('SWAPDB', '1', '2');
    writer.say('SELECT', '2');
    writer.say('EVAL', "return #redis.call('TS.QUERYINDEX', 'n=9')", '0');
    writer.say('FLUSHALL');
  });
  server.advance(1000);
  assert.deepEqual([reader.heard(), writer.heard()], ['*0\r\n', '+OK\r\n+OK\r\n:3\r\n+OK\r\n']);
});

for (const [early, late] of [
  ['{a}raw', '{a}sum'],
  ['{a}sum', '{a}raw'],
]) {
  test(`resharding loses no compaction bucket if ${early} moves first`, () => {
    const cluster = new TestCluster(0);
    const [target, , source] = cluster.members;
    const requests = new RequestClient(cluster.world.addMachine('writer').boot());
    const on = ({ machine }: ClusterMember, line: string): string => {
      const replies: string[] = [];
      requests.ask(machine.address, line.split(' '), (each) =>
        replies.push(wordsOf(each).join(' ')),
      );
      cluster.until(() => replies.length > 0);
      return replies[0];
    };
    const [targetId, sourceId] = [target, source].map((member) => on(member, 'CLUSTER MYID'));
    const migrate = (key: string) => `MIGRATE ${target.machine.address} 6379 ${key} 0 5000`;
    for (const line of ['TS.CREATE {a}raw', 'TS.CREATE {a}sum', 'TS.CREATE {a}plain'])
      on(source, line);
    on(source, 'TS.CREATERULE {a}raw {a}sum AGGREGATION sum 10');
    on(source, 'TS.ADD {a}raw 1 1');
    on(target, `CLUSTER SETSLOT 15495 IMPORTING ${sourceId}`);
    on(source, `CLUSTER SETSLOT 15495 MIGRATING ${targetId}`);
    assert.equal(on(source, 'TS.ADD {a}raw 11 2'), '11');
    assert.equal(on(source, migrate(early)), 'OK');
    const follow = (line: string): string => {
      const reply = on(source, line);
      if (!reply.includes('ASK ')) return reply;
      on(target, 'ASKING');
      return on(target, line);
    };
    const writes = ['ADD {a}raw 21 4', 'MADD {a}raw 2 4', 'INCRBY {a}raw 1', 'DEL {a}raw 0 5'];
    for (const write of writes) assert.match(follow(`TS.${write}`), /TRYAGAIN/, write);
    assert.equal(follow('TS.ADD {a}plain 1 1'), '1');
    assert.equal(on(source, migrate(late)), 'OK');
    assert.equal(follow('TS.ADD {a}raw 21 4'), '21');
    assert.equal(follow('TS.RANGE {a}sum - +'), '0 1 10 2');
  });
}

test('neither kind of slot migration separates the keys of a compaction rule', async (t) => {
  const { client: plain } = await start(t);
  const cluster = new TestCluster(0);
  const [target, , source] = cluster.members;
  const requests = new RequestClient(cluster.world.addMachine('writer').boot());
  const on = ({ machine }: ClusterMember, line: string, ...more: string[]): string => {
    const replies: Reply[] = [];
    requests.ask(machine.address, [...line.split(' '), ...more], (each) => replies.push(each!));
    cluster.until(() => replies.length > 0);
    return wordsOf(replies[0]).join(' ');
  };
  const moveSlot = (slot: number): string => {
    on(source, `CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE`, on(target, 'CLUSTER MYID'));
    cluster.world.advance(1000);
    return on(source, 'CLUSTER GETSLOTMIGRATIONS');
  };
  const slots = { a: 15_495, d: 11_298 };
  for (const key in slots) await plain.run('TS.CREATE', key);
  await plain.run('TS.CREATERULE', 'a', 'd', 'AGGREGATION', 'sum', '10');
  for (const key in slots) {
    assert.equal(
      on(source, `RESTORE-ASKING ${key} 0`, (await plain.dump(key)).toString('latin1')),
      'OK',
    );
  }
  for (const [key, slot] of Object.entries(slots)) {
    assert.match(on(source, `MIGRATE ${target.machine.address} 6379 ${key} 0 5000`), /hash tag/);
    assert.match(moveSlot(slot), RegExp(`slot ${slot}: .* hash tag: a and d`));
  }
  for (const time of [1, 11]) on(source, `TS.ADD a ${time} 5`);
  assert.equal(on(source, 'TS.GET d'), '0 5');
  on(source, 'DEL d');
  assert.match(moveSlot(slots.a), /state success/);
  assert.equal(on(target, 'TS.GET a'), '11 5');
});
