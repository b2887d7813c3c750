/**
 * Migrates a cluster to another kind of server, node by node, while clients write. Follows the
 * procedure in `docs/operations/migrating.md`.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster } from 'ioredis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { freePort } from '../system/ports.ts';
import { until } from '../until.ts';
import { linked, type Node, nodeOf } from './nodes.ts';
import { starling } from './peer.ts';
import { skipWithoutValkey as skip, valkey } from './valkey.ts';

const run = promisify(execFile);
const tool = await shippedProgram('starling-cli');

interface Member extends Node {
  readonly id: string;
}

async function memberOf(t: TestContext, kind: string): Promise<Member> {
  const node = await nodeOf(t, kind, [
    ...['--cluster-enabled', 'yes', '--cluster-port', `${await freePort()}`],
    ...['--cluster-node-timeout', '5000', '--save', ''],
  ]);
  return { ...node, id: await node.peer.text('CLUSTER', 'MYID') };
}

function cli(...words: readonly (string | number)[]): Promise<{ readonly stdout: string }> {
  return run(process.execPath, [tool, ...words.map(String)]);
}

function placeOf({ port }: Node): string {
  return `127.0.0.1:${port}`;
}

/** Replaces a primary with a server of another kind. */
async function replace(
  t: TestContext,
  old: Member,
  { all, kind }: { readonly all: readonly Member[]; readonly kind: string },
): Promise<Member> {
  const successor = await memberOf(t, kind);
  await cli(
    ...['--cluster', 'add-node', placeOf(successor), placeOf(old)],
    ...['--cluster-slave', '--cluster-master-id', old.id],
  );
  await linked(successor);
  // In a failover, nodes vote only for a candidate that they already know.
  await until('all know the new node', async () => {
    const known = await Promise.all(all.map(({ peer }) => peer.text('CLUSTER', 'NODES')));
    return known.every((text) => text.includes(`slave ${old.id}`));
  });
  assert.equal(await successor.peer.text('CLUSTER', 'FAILOVER'), 'OK');
  await until('the new node leads', async () => {
    return /myself,master .* \d+-\d+/.test(await successor.peer.text('CLUSTER', 'NODES'));
  });
  await until('the old one follows', async () => {
    return (await old.peer.text('CLUSTER', 'NODES')).includes('myself,slave');
  });
  await linked(old);
  await cli('--cluster', 'del-node', placeOf(successor), old.id);
  return successor;
}

test('a live Valkey cluster migrates to Starling, and back', { skip }, async (t) => {
  let nodes = [await memberOf(t, valkey), await memberOf(t, valkey), await memberOf(t, valkey)];
  await cli('--cluster', 'create', ...nodes.map(placeOf), '--cluster-yes');
  // ioredis falls back to these seed nodes when a departing node reports that no slots are served.
  // The list must include live nodes, as a DNS name for the cluster would.
  const addresses = nodes.map(({ port }) => ({ host: '127.0.0.1', port }));
  const client = new Cluster(addresses);
  t.after(() => client.disconnect());
  await client.hset('hash', 'field', 'value', 'timed', 'value');
  await client.call('HPEXPIREAT', 'hash', '4000000000000', 'FIELDS', '1', 'timed');
  await client.xadd('stream', '1-1', 'a', 'b');
  await client.set('ttl', 'x', 'PXAT', 4_000_000_000_000);

  const counted = new Map<string, number>();
  let isOver = false;
  const write = async (name: string): Promise<void> => {
    for (let i = 0; !isOver;) {
      const key = `${name}:${i % 200}`;
      try {
        await client.set(key, i);
        counted.set(key, i++);
      } catch {
        // ioredis rejects commands that were sent to a departing node, so retry the write.
        await new Promise(setImmediate);
      }
    }
  };
  const writers = ['a', 'b', 'c'].map(write);
  for (const kind of [starling, valkey]) {
    const former = nodes;
    for (const old of former) {
      const successor = await replace(t, old, { all: nodes, kind });
      nodes = nodes.map((node) => (node === old ? successor : node));
      addresses.push({ host: '127.0.0.1', port: successor.port });
    }
    for (const { peer } of former) peer.kill();
    const { stdout } = await cli('--cluster', 'check', placeOf(nodes[0]));
    assert.match(stdout, /All 16384 slots covered/);
    const before = counted.get('a:0');
    await until('clients go on', async () => counted.get('a:0') !== before);
  }
  isOver = true;
  await Promise.all(writers);
  for (const [key, value] of counted) assert.equal(await client.get(key), String(value), key);
  assert.ok(counted.size === 600);
  const times = await client.call('HPEXPIRETIME', 'hash', 'FIELDS', '2', 'field', 'timed');
  assert.deepEqual(times, [-1, 4_000_000_000_000]);
  assert.equal(await client.xlen('stream'), 1);
  assert.equal(await client.pexpiretime('ttl'), 4_000_000_000_000);
});
