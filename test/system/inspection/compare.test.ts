/** `starling compare` on servers of the test kit. `test/compat` runs it on Redis and Valkey. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startCluster, startRaft, startReplicas, startSentinel, startServer } from 'starling';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { errorOf, type Reply } from '../../../src/common/replies/reply.ts';
import { registeredTypes } from '../../../src/database/types/registry.ts';
import { Comparison } from '../../../src/tools/compare/comparison.ts';
import { readKey } from '../../../src/tools/compare/reading.ts';
import { Side } from '../../../src/tools/compare/side.ts';
import { pieceBytes, sizeOf } from '../../../src/tools/compare/steps.ts';
import { Client } from '../../../src/tools/inspection/client.ts';
import { freePort } from '../ports.ts';
import { compare, equal, runStarling, urlOf } from './program.ts';

const login = { user: undefined, password: undefined };
const far = 4_000_000_000_000;

async function send({ port }: { port: number }, ...lines: string[]): Promise<Reply[]> {
  const client = await Client.open(`127.0.0.1:${port}`, login, 180_000);
  const replies = await client.ask(lines.map((line) => line.split(' ')));
  client.connection.close();
  assert.deepEqual(replies.filter(errorOf), []);
  return replies;
}

async function closing<T extends { close(): unknown }>(
  t: TestContext,
  starting: Promise<T>,
): Promise<T> {
  const started = await starting;
  t.after(() => started.close());
  return started;
}

const server = (t: TestContext) =>
  closing(t, startServer({ directives: { 'enable-debug-command': 'yes' } }));
const many = (line: string): string[] =>
  Array.from({ length: 700 }, (_, i) => line.replaceAll('#', String(i + 1)));
const group = [
  ...many('XADD @ #-1 f v'),
  'XGROUP CREATE @ g 0',
  'XREADGROUP GROUP g ann STREAMS @ >',
];

/** For each key `@`: the commands for both sides, the one for the second, and the reason. */
const planted: Record<string, [both: string[], second: string, reason?: string]> = {
  string: [['SETRANGE @ 300000 a'], 'SETRANGE @ 200000 b'],
  hyperloglog: [['PFADD @ a'], 'PFADD @ b'],
  list: [many('RPUSH @ #'), 'LSET @ -1 x'],
  set: [many('SADD @ m#'), 'SREM @ m650'],
  zset: [many('ZADD @ # m#'), 'ZADD @ 700.0000000001 m700'],
  hash: [many('HSET @ f# v'), 'HSET @ f650 w'],
  stream: [many('XADD @ #-1 f v'), 'XDEL @ 699-1'],
  pending: [group, 'XCLAIM @ g bob 0 700-1'],
  group: [group, 'XGROUP SETID @ g 5'],
  consumer: [group, 'XGROUP CREATECONSUMER @ g bob'],
  'entries-read': [group, 'XGROUP SETID @ g 700-1 ENTRIESREAD 5'],
  'entries-added': [['XADD @ 5 f v'], 'XSETID @ 5 ENTRIESADDED 9'],
  'max-deleted': [['XADD @ 5 f v'], 'XSETID @ 5 MAXDELETEDID 3'],
  policy: [['TS.CREATE @'], 'TS.ALTER @ DUPLICATE_POLICY SUM'],
  chunk: [['TS.CREATE @'], 'TS.ALTER @ CHUNK_SIZE 128'],
  ignore: [['TS.CREATE @'], 'TS.ALTER @ IGNORE 0 0.5'],
  array: [many('ARSET @ #000 v'), 'ARSET @ 700000 w'],
  vectorset: [many('VADD @ VALUES 2 # 1 e#').slice(0, 50), 'VSETATTR @ e9 {"a":1}'],
  'ReJSON-RL': [['JSON.SET @ $ {"a":[1]}'], 'JSON.SET @ $.a[0] 2'],
  'TSDB-TYPE': [many('TS.ADD @ # 1'), 'TS.ADD @ 700 2 ON_DUPLICATE LAST'],
  'MBbloom--': [['BF.ADD @ a'], 'BF.ADD @ b'],
  MBbloomCF: [['CF.ADD @ a'], 'CF.ADD @ b'],
  'CMSk-TYPE': [['CMS.INITBYDIM @ 9 2'], 'CMS.INCRBY @ a 1'],
  'TopK-TYPE': [['TOPK.RESERVE @ 3', 'TOPK.ADD @ a'], 'TOPK.ADD @ a'],
  'TDIS-TYPE': [['TDIGEST.CREATE @', 'TDIGEST.ADD @ 1 3'], 'TDIGEST.ADD @ 2'],
  trietype0: [['FT.SUGADD @ a 1'], 'FT.SUGADD @ b 1'],
  'field-ttl': [['HSET @ f v'], `HPEXPIREAT @ ${far} FIELDS 1 f`],
  'member-ttl': [['SADD @ m'], `SPEXPIREAT @ ${far} MEMBERS 1 m`],
  later: [[`SET @ v PXAT ${far}`], `PEXPIREAT @ ${far + 1001}`, 'ttl'],
  persistent: [[`SET @ v PXAT ${far}`], 'PERSIST @', 'ttl'],
  retyped: [['SADD @ v'], 'SET @ v', 'type'],
  missing: [['SET @ v'], 'DEL @', 'only-first'],
  extra: [[], 'SET @ v', 'only-second'],
};

const building = (key: string, name = key): string[] =>
  planted[name][0].map((line) => line.replace('@', key));

test('one planted difference of each type is found among many keys', async (t) => {
  for (const { name } of registeredTypes) assert.ok(name in planted, name);
  const sides = [await server(t), await server(t)];
  const lines = Object.keys(planted).flatMap((key) => [
    ...building(key),
    ...building(`same:${key}`, key),
  ]);
  for (const side of sides)
    await send(side, `DEBUG POPULATE ${extent(10_000, 1_000_000)}`, ...lines);
  const rows = Object.entries(planted);
  await send(sides[1], ...rows.map(([key, [, change]]) => change.replace('@', key)));
  await send(sides[1], 'PFDEBUG TODENSE same:hyperloglog', `PEXPIREAT same:later ${far + 1000}`);
  const different = rows.map(([key, [, , reason = 'value']]) => `${key} ${reason}`).sort();
  assert.deepEqual(await compare(...sides.map((side) => urlOf(side))), {
    code: 1,
    different,
    undecided: [],
  });
});

test('a large JSON document is read in pieces, and has the digest of its whole text', async (t) => {
  const node = await server(t);
  const rows = many('#').map((id) => ({ id, text: 'x'.repeat(300) }));
  const byName = Object.fromEntries(rows.map((row) => [`\xc3\xa9.'*]${row.id}`, row]));
  const long = 'y'.repeat(pieceBytes + 1);
  const value = { a: [1.5, rows, [], null, long], byName, escaped: { '"': long, '': {} } };
  await send(node, `JSON.SET doc $ ${JSON.stringify(value)}`);
  const read = async (reportsSizes: boolean) => {
    const steps = readKey('doc');
    let largest = 0;
    let state = steps.next();
    while (!state.done) {
      const lines = state.value.map((words) => words.join(' '));
      const isRefused = !reportsSizes && lines[0].startsWith('JSON.DEBUG');
      const replies: Reply[] = isRefused ? [{ error: 'NOPERM' }] : await send(node, ...lines);
      largest = Math.max(largest, sizeOf(replies));
      state = steps.next(replies);
    }
    return { largest, reading: state.value };
  };
  const [divided, whole] = [await read(true), await read(false)];
  assert.deepEqual(divided.reading, whole.reading);
  assert.ok(divided.largest < 2 * pieceBytes && whole.largest > 8 * pieceBytes);
});

test('a healthy replica has no differences under writes', async (t) => {
  const deployment = await closing(t, startReplicas({ replicas: 1 }));
  const { primary, replicas } = deployment;
  await send(primary, ...Object.keys(planted).flatMap((key) => building(key)), ...many('SET k# 0'));
  await deployment.waitForReplicas();
  const urls = [urlOf(primary), urlOf(replicas[0])];
  let isDone = false;
  const comparing = compare(...urls, '--settle', '400').finally(() => (isDone = true));
  for (let i = 0; !isDone && i < 5000; i++) {
    await send(
      primary,
      `INCR k${i % 700}`,
      `SET short${i} v PX 50`,
      `HSET hash n${i % 50} ${i}`,
      `LPUSH list ${i}`,
      'RPOP list',
      'XADD stream MAXLEN 700 * f v',
      'WAIT 1 0',
    );
  }
  assert.deepEqual((await comparing).different, []);
  assert.deepEqual(await compare(...urls, '--settle', '400'), equal);
});

async function sidesOf(t: TestContext, nodes: { port: number }[]): Promise<Side[]> {
  const options = {
    commandsPerSecond: 1e6,
    bytesPerSecond: 1e9,
    isSingleNode: false,
    sentinelName: undefined,
  };
  const sides = nodes.map(({ port }) => new Side({ address: `127.0.0.1:${port}`, login }, options));
  for (const side of sides)
    await closing(
      t,
      side.open().then(() => side),
    );
  return sides;
}

/** Runs `between` instead of each pause between the reads of the suspects. */
async function reasonsOf(
  t: TestContext,
  nodes: { port: number }[],
  between: () => Promise<unknown>,
) {
  const sides = await sidesOf(t, nodes);
  const pause = async (): Promise<void> => void (await between());
  const comparison = new Comparison(sides, {
    ttlToleranceMs: 0,
    settleMs: 0,
    limit: 9,
    pause,
  });
  await comparison.run();
  const { differences, hasMoved, undecided } = comparison;
  return [
    ...[differences, undecided].map((list) => list.map(({ key, reason }) => `${key} ${reason}`)),
    hasMoved,
  ];
}

test('a key that keeps changing is undecided, and one that arrives late is equal', async (t) => {
  const [first, second] = [await server(t), await server(t)];
  await send(first, 'MSET hot 0 late 1 lost 1');
  const reasons = await reasonsOf(t, [first, second], async () => {
    await send(first, 'INCR hot', 'SET lost 2');
    await send(second, 'SETNX late 1');
  });
  assert.deepEqual(reasons, [['lost only-first'], ['hot changing'], false]);
});

test('a key that always agrees is undecided while a write may be on its way', async (t) => {
  const nodes = [await server(t), await server(t)];
  const comparison = new Comparison(await sidesOf(t, nodes), {
    ttlToleranceMs: 0,
    settleMs: 600_000,
    limit: 9,
    pause: async () => void (await Promise.all(nodes.map((node) => send(node, 'INCR hot')))),
  });
  await comparison.run();
  assert.deepEqual(
    comparison.undecided.map(({ reason }) => reason),
    ['changing'],
  );
});

test('what a connected replica has not received yet is undecided', async (t) => {
  const deployment = await closing(t, startReplicas({ replicas: 1 }));
  const { primary, replicas } = deployment;
  await send(replicas[0], 'CLIENT PAUSE 600000 WRITE');
  await send(primary, 'SET k v');
  assert.deepEqual(await reasonsOf(t, [primary, replicas[0]], async () => {}), [
    [],
    ['k lagging'],
    false,
  ]);
  await send(replicas[0], 'CLIENT UNPAUSE');
});

test('a replica without a link is compared with a warning', async (t) => {
  const [first, second] = [await server(t), await server(t)];
  await send(first, `REPLICAOF 127.0.0.1 ${await freePort()}`);
  const { code, errors } = await runStarling('compare', urlOf(first), urlOf(second), '--settle=0');
  assert.equal(code, 0);
  assert.match(errors, new RegExp(`:${first.port} is a replica whose link is down`));
});

test('a cluster, a Raft group and a Sentinel deployment are compared as a whole', async (t) => {
  const cluster = await closing(t, startCluster({ primaries: 3, replicas: 1 }));
  const raft = await closing(t, startRaft());
  const watched = await closing(t, startSentinel());
  for (const key of ['a', 'b', 'c']) {
    for (const node of [cluster.primaryOf(key), raft.nodes[0], watched.primary])
      await send(node, `SET ${key} 1`);
  }
  const [node, member, sentinel] = [cluster.nodes[4], raft.nodes[1], watched.sentinels[0]].map(
    (one) => urlOf(one),
  );
  assert.deepEqual(await compare(node, member), equal);
  await send(watched.primary, 'MOVE a 3');
  assert.deepEqual((await compare(sentinel, node)).different, ['a only-first', 'a only-second']);
  assert.deepEqual(await compare(`${sentinel}/3`, node, '--match', 'a'), equal);
  await assert.rejects(compare(member, urlOf(raft.nodes[2])), /same data/);
  assert.deepEqual(await compare(member, urlOf(raft.nodes[2]), '--node'), equal);
  for (const one of raft.nodes.slice(1)) {
    const [own] = await send(one, 'INFO ALL');
    assert.match(String(own), /cmdstat_scan:/, 'each member has read its own data');
  }
  const [[, , [[, port]]]] = (await send(cluster.primaryOf('a'), 'ROLE')) as string[][][][];
  const shard = [urlOf(cluster.primaryOf('a')), urlOf({ port: Number(port) })];
  await assert.rejects(compare(...shard), /same data/);
  assert.deepEqual(await compare(...shard, '--node'), equal);
});

test('a key is followed to another shard, and the result says that slots moved', async (t) => {
  const cluster = await closing(t, startCluster({ primaries: 3, replicas: 0 }));
  const first = await server(t);
  await send(first, 'SET a 1');
  const [from, to] = [cluster.primaryOf('a'), cluster.primaryOf('b')];
  const [slot, id] = await send(to, 'CLUSTER KEYSLOT a', 'CLUSTER MYID');
  const [fromId] = await send(from, 'CLUSTER MYID');
  await send(to, `CLUSTER SETSLOT ${slot} IMPORTING ${fromId}`, 'ASKING', 'SET a 1');
  await send(from, `CLUSTER SETSLOT ${slot} MIGRATING ${id}`);
  assert.deepEqual(await reasonsOf(t, [first, from], async () => {}), [[], [], true]);
});

test('what cannot be read is never reported as equal, and no password is printed', async (t) => {
  const [first, second] = [await server(t), await server(t)];
  for (const [i, side] of [first, second].entries()) {
    await send(side, 'SET hidden v', 'CMS.INITBYDIM sketch 99 2', `CMS.INCRBY sketch item${i} 1`);
  }
  await send(
    first,
    'ACL SETUSER reader on >secret +@read +info ~s*',
    'CONFIG SET requirepass secret',
  );
  const undecided = ['hidden unreadable', 'sketch opaque'];
  assert.deepEqual(await compare(urlOf(first, 'reader:secret@'), urlOf(second)), {
    code: 3,
    different: [],
    undecided,
  });
  await send(second, ...many('SET \n# v'));
  const limited = await runStarling(
    'compare',
    urlOf(first, ':secret@'),
    urlOf(second),
    '--limit',
    '1',
    '--settle',
    '0',
  );
  assert.match(
    limited.out,
    /^DIFFERENT db0 "\\n\d+": only in the second \(string\)\nUNDECIDED .*\n.* stopped at --limit/,
  );
  for (const wrong of [urlOf(first, ':old-secret@'), urlOf(first, ':a@secret@'), '--pass=secret']) {
    const { code, errors, out } = await runStarling('compare', wrong, urlOf(second));
    assert.deepEqual([code, out], [2, '']);
    assert.match(errors, /WRONGPASS|Invalid URL|Unknown option/);
    assert.doesNotMatch(errors, /secret/);
  }
});

test('the result covers every pattern, and says what was read', async (t) => {
  const [first, second] = [await server(t), await server(t)];
  const urls = [urlOf(first), urlOf(second)];
  assert.deepEqual(await compare(...urls), equal);
  await send(first, 'MSET a 1 b 1', 'SELECT 2', 'SET b 1');
  await send(second, 'MSET a 2 b 1', 'SELECT 2', 'SET b 1');
  assert.deepEqual((await compare(...urls, '--match=a*', '--match=b')).different, ['a value']);
  const { code, out } = await runStarling(
    'compare',
    ...urls,
    '--settle=0',
    '--match=b',
    '--match=c',
  );
  assert.equal(code, 3);
  assert.match(
    out,
    new RegExp(`matches "c".\nFirst: 127.0.0.1:${first.port}; 1 key in db0, 1 key in db2;`),
  );
  await assert.rejects(compare(`${urls[0]}/db1`, urls[1]), /Invalid database/);
  await assert.rejects(compare(...urls.map((url) => `${url}/99`)), /Neither side has database 99/);
});

test('function libraries and index definitions are compared', async (t) => {
  const sides = [await server(t), await server(t)];
  for (const side of sides)
    await send(side, 'ACL SETUSER reader on nopass ~* +@read +@connection +info');
  const asReader = sides.map((side) => urlOf(side, 'reader:@'));
  assert.deepEqual(await compare(...asReader), equal);
  const library = (name: string, result: number) =>
    `FUNCTION LOAD #!lua\tname=${name}\n` +
    `redis.register_function('${name}',function()return(${result})end)`;
  for (const [i, side] of sides.entries()) {
    await send(
      side,
      library('same', 1),
      library('code', i),
      'FT.CREATE same SCHEMA t TEXT',
      `FT.CREATE prefix PREFIX 1 p${i} SCHEMA t TEXT`,
      `FT.CREATE schema SCHEMA t TEXT WEIGHT ${i + 1}`,
      `FT.CREATE only${i} SCHEMA t TAG`,
    );
  }
  assert.deepEqual((await compare(...sides.map((side) => urlOf(side)))).different, [
    'code value',
    'only0 only-first',
    'only1 only-second',
    'prefix value',
    'schema value',
  ]);
  assert.deepEqual((await compare(...asReader)).undecided, ['* unreadable']);
});
