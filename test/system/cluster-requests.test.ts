/** Tests a cluster node's exact error replies, and requests for slots that are being migrated. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startCluster } from 'starling';
import { Client } from './program.ts';

/** The slot of `b`, owned by the first of three primaries. */
const slot = '3300';

interface Member {
  readonly client: Client;
  readonly id: string;
}

async function primaries(t: TestContext): Promise<Member[]> {
  const cluster = await startCluster({ primaries: 3, replicas: 0 });
  t.after(() => cluster.close());
  return Promise.all(
    cluster.nodes.map(async ({ port }) => {
      const client = await Client.connect(t, port);
      return { client, id: await client.run('CLUSTER', 'MYID') };
    }),
  );
}

test('a node has one database, and its error names cluster mode as the reason', async (t) => {
  const [{ client }] = await primaries(t);
  assert.equal(await client.run('SELECT', '0'), 'OK');
  for (const words of [
    ['SELECT', '1'],
    ['SWAPDB', '0', '0'],
    ['MOVE', 'b', '1'],
  ]) {
    const expected = `-ERR ${words[0]} is not allowed in cluster mode`;
    assert.equal(await client.run(...words), expected);
  }
});

test('a script redirected with ASK runs on the importing node', async (t) => {
  const [from, to] = await primaries(t);
  await to.client.run('CLUSTER', 'SETSLOT', slot, 'IMPORTING', from.id);
  await from.client.run('CLUSTER', 'SETSLOT', slot, 'MIGRATING', to.id);
  const script = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[1])";
  const words = ['EVAL', script, '1', 'b'];
  assert.match(await from.client.run(...words), /^-ASK 3300 /);
  const { client } = to;
  assert.equal(await client.run('ASKING'), 'OK');
  assert.equal(await client.run(...words), '2');
  assert.match(await client.run(...words), /^-MOVED 3300 /);
  await client.run('ASKING');
  await client.run('MULTI');
  await client.run(...words);
  client.send('EXEC');
  assert.deepEqual(await client.next(), { is: 'array', items: [{ is: 'integer', value: 4 }] });
  assert.match(await client.run(...words), /^-MOVED 3300 /);
});

test('a script gets a non-local key error for an unassigned slot, not CLUSTERDOWN', async (t) => {
  const [{ client }] = await primaries(t);
  await client.run('CONFIG', 'SET', 'cluster-require-full-coverage', 'no');
  await client.run('CLUSTER', 'DELSLOTS', slot);
  const refusal = await client.run('EVAL', "return redis.call('GET', 'b')", '0');
  assert.match(refusal, /^-ERR Script attempted to access a non local key in a cluster node /);
});

test('a slot that an operator assigns to its current owner stays served', async (t) => {
  const [{ client, id }] = await primaries(t);
  assert.equal(await client.run('CLUSTER', 'SETSLOT', slot, 'MIGRATING', id), 'OK');
  assert.equal(await client.run('SET', 'b', '1'), 'OK');
});

test('the scripts of a transaction are limited to its slot', async (t) => {
  const [{ client }] = await primaries(t);
  const crossed = 'ERR Script attempted to access keys that do not hash to the same slot script: ';
  const get = (key: string): string[] => ['EVAL', `#!lua\nreturn redis.call('GET', '${key}')`, '0'];
  // This node owns both slots, 3300 and 1827.
  for (const [first, ...others] of [
    [['SET', 'b', '1'], get('{b}2'), get('ab3')],
    [get('b'), get('{b}2'), get('ab3')],
  ]) {
    await client.run('MULTI');
    for (const words of [first, ...others]) assert.equal(await client.run(...words), 'QUEUED');
    client.send('EXEC');
    const reply = await client.next();
    assert(reply.is === 'array');
    const { items } = reply;
    assert.equal(items[1].is, 'null');
    assert(items[2].is === 'error' && items[2].text.startsWith(crossed));
  }
  assert.equal(await client.run(...get('ab3')), 'null');
});

test('a script command with keys in two slots gets a non-local key error', async (t) => {
  const [{ client }] = await primaries(t);
  const refusal = await client.run('EVAL', "return redis.call('MGET', 'b', 'ab3')", '0');
  assert.match(refusal, /^-ERR Script attempted to access a non local key in a cluster node /);
});

test('CLIENT INFO shows who reads from replicas', async (t) => {
  const [{ client }] = await primaries(t);
  const flags = async (): Promise<string | undefined> => {
    return /flags=(\w+)/.exec(await client.run('CLIENT', 'INFO'))?.[1];
  };
  await client.run('READONLY');
  assert.equal(await flags(), 'r');
  await client.run('READWRITE');
  assert.equal(await flags(), 'N');
});

test('the journal counts lost slots, however the node learned of the change', async (t) => {
  const [from, to] = await primaries(t);
  for (const each of ['1', '2', '3']) {
    await to.client.run('CLUSTER', 'SETSLOT', each, 'IMPORTING', from.id);
    await from.client.run('CLUSTER', 'SETSLOT', each, 'MIGRATING', to.id);
    await to.client.run('CLUSTER', 'SETSLOT', each, 'NODE', to.id);
    await from.client.run('CLUSTER', 'SETSLOT', each, 'NODE', to.id);
  }
  from.client.send('CLUSTER', 'JOURNAL', '1');
  const text = JSON.stringify(await from.client.next(), (_, value: unknown) => {
    return value instanceof Uint8Array ? Buffer.from(value).toString('latin1') : value;
  });
  assert.match(text, new RegExp(`"slots-lost".*"to=${to.id} count=3 epoch=`));
});
