/** Slot migration, Pub/Sub and failover on shutdown between Starling, Redis 8.8 and Valkey 9. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import { Peer, starling } from './peer.ts';

const cliPath = await shippedProgram('starling-cli');
const redis = process.env.STARLING_REDIS_LATEST ?? '';
const valkey = process.env.STARLING_VALKEY ?? '';
const released = process.env.STARLING_RELEASED ?? '';
const password = 'secret';
/** A key in slot 0. */
const key = '{06S}key';

interface Node {
  readonly peer: Peer;
  readonly id: string;
  readonly port: number;
  readonly busPort: number;
}

async function nodeOf(t: TestContext, program: string, more: readonly string[]): Promise<Node> {
  const [port, busPort] = [await freePort(), await freePort()];
  const peer = await Peer.start(t, program, scratchDirectory(t), [
    ...['--port', `${port}`, '--bind', '127.0.0.1', '--cluster-port', `${busPort}`],
    ...['--cluster-enabled', 'yes', '--repl-diskless-sync-delay', '0'],
    ...['--requirepass', password, ...more],
  ]);
  await peer.text('AUTH', password);
  return { peer, port, busPort, id: await peer.text('CLUSTER', 'MYID') };
}

/** Starts a cluster in which the first node owns all slots and holds `key`. */
async function clusterOf(t: TestContext, programs: readonly string[], ...more: readonly string[]) {
  const nodes: Node[] = [];
  for (const program of programs) nodes.push(await nodeOf(t, program, more));
  const [first] = nodes;
  for (const [i, { peer }] of nodes.entries())
    await peer.text('CLUSTER', 'SET-CONFIG-EPOCH', `${i + 1}`);
  await first.peer.text('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  const own = nodes[programs.indexOf(starling)];
  for (const { busPort, port } of nodes.filter((node) => node !== own)) {
    await own.peer.text('CLUSTER', 'MEET', '127.0.0.1', `${port}`, `${busPort}`);
  }
  for (const { peer } of nodes) {
    await until('the cluster is up', async () => {
      const isOk = (await peer.text('CLUSTER', 'INFO')).includes('cluster_state:ok');
      return isOk && !(await peer.text('CLUSTER', 'NODES')).includes('handshake');
    });
  }
  await first.peer.text('SET', key, 'value');
  return nodes;
}

/** Moves the source's first slot, and waits until the target serves the key. */
async function reshard(from: Node, to: Node): Promise<void> {
  const words = ['--cluster-from', from.id, '--cluster-to', to.id, '--cluster-slots', '1'];
  await promisify(execFile)(
    process.execPath,
    [cliPath, '--cluster', 'reshard', `127.0.0.1:${from.port}`, ...words, '--cluster-yes'],
    { env: { ...process.env, VALKEYCLI_AUTH: password } },
  );
  await serves(to);
}

function serves({ peer }: Node): Promise<unknown> {
  return until('the node serves the key', async () => {
    return (await peer.run(['GET', key]))[0] === '$5\r\nvalue\r\n';
  });
}

async function manage(cli: readonly string[], ...words: readonly string[]): Promise<void> {
  const args = [...cli.slice(1), '-a', password, '--cluster', ...words, '--cluster-yes'];
  await promisify(execFile)(cli[0], args, { timeout: 60_000 });
}

const addressOf = ({ port }: Node): string => `127.0.0.1:${port}`;

function knows({ peer }: Node, { id }: Node): Promise<unknown> {
  return until('the node is known', async () => (await peer.text('CLUSTER', 'NODES')).includes(id));
}

test('redis-cli creates and extends a cluster that has a password', { skip: !redis }, async (t) => {
  const nodes = await Promise.all([0, 1, 2, 3].map(() => nodeOf(t, starling, [])));
  const cli = [redis.replace(/server$/, 'cli')];
  await manage(cli, 'create', ...nodes.slice(0, 3).map(addressOf));
  await manage(cli, 'add-node', addressOf(nodes[3]), addressOf(nodes[1]));
  await knows(nodes[0], nodes[3]);
});

test('other servers join a cluster that has a password only when a member names them', {
  skip: [valkey, redis, released].includes('') && 'a peer or the previous release is not set',
}, async (t) => {
  const [own] = await clusterOf(t, [starling]);
  for (const program of [redis, valkey, released]) {
    const node = await nodeOf(t, program, []);
    const meets = async () => /meet_sent:[1-9]/.test(await node.peer.text('CLUSTER', 'INFO'));
    await node.peer.text('CLUSTER', 'MEET', '127.0.0.1', `${own.port}`, `${own.busPort}`);
    await until('the node has sent MEET', meets);
    assert.doesNotMatch(await own.peer.text('CLUSTER', 'NODES'), new RegExp(`:${node.port}@`));
    await own.peer.text('CLUSTER', 'MEET', '127.0.0.1', `${node.port}`, `${node.busPort}`);
    await Promise.all([knows(own, node), knows(node, own)]);
  }
});

test('redis-cli adds other servers as replicas to a cluster that has a password', {
  skip: [valkey, redis, released].includes('') && 'a peer or the previous release is not set',
}, async (t) => {
  const [primary, other] = await clusterOf(t, [starling, starling]);
  const role = ['--cluster-slave', '--cluster-master-id', primary.id];
  const login = ['--masterauth', password];
  const [stranger, ...nodes] = await Promise.all([
    nodeOf(t, redis, []),
    ...[redis, valkey, released].map((program) => nodeOf(t, program, login)),
  ]);
  const add = (node: Node): Promise<void> =>
    manage(
      [redis.replace(/server$/, 'cli')],
      'add-node',
      addressOf(node),
      addressOf(other),
      ...role,
    );
  await Promise.all([stranger, ...nodes].map(add));
  for (const node of nodes) await Promise.all([knows(primary, node), knows(other, node)]);
  assert.ok(!(await primary.peer.text('CLUSTER', 'NODES')).includes(stranger.id));
});

for (const [name, program] of Object.entries({ Redis: redis, 'the previous release': released })) {
  test(`the tool adds a node of ${name} to a cluster that has a password`, {
    skip: !program,
  }, async (t) => {
    const [[own], other] = await Promise.all([clusterOf(t, [starling]), nodeOf(t, program, [])]);
    await manage([process.execPath, cliPath], 'add-node', addressOf(other), addressOf(own));
    await knows(own, other);
  });
}

test('slots migrate atomically with requirepass and no masterauth', async (t) => {
  const [a, b] = await clusterOf(t, [starling, starling]);
  await reshard(a, b);
  assert.match((await b.peer.run(['CLUSTER', 'GETSLOTMIGRATIONS']))[0], /success/);
  await until('the source has deleted its copy', async () => {
    return (await a.peer.run(['CLUSTER', 'COUNTKEYSINSLOT', '0']))[0] === ':0\r\n';
  });
  await a.peer.text('CLUSTER', 'MIGRATION', 'IMPORT', '0', '0');
  await serves(a);
});

test('a Redis node is refused at once, and the tool uses MIGRATE', { skip: !redis }, async (t) => {
  const [own, real] = await clusterOf(
    t,
    [starling, redis],
    '--cluster-allow-replica-migration',
    'no',
  );
  const refusal = /Atomic slot migration is not supported with Redis node/;
  const migrate = ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '0', '0', 'NODE', real.id];
  await assert.rejects(own.peer.text(...migrate), refusal);
  await reshard(own, real);
  await assert.rejects(own.peer.text('CLUSTER', 'MIGRATION', 'IMPORT', '0', '0'), refusal);
  await reshard(real, own);
});

test('the tool uses MIGRATE if a Valkey source has no masterauth', { skip: !valkey }, async (t) => {
  const [real, own] = await clusterOf(t, [valkey, starling]);
  await reshard(real, own);
  await own.peer.text('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '0', '0', 'NODE', real.id);
  await serves(real);
});

test('Starling and Valkey hand over to each other on SIGTERM', { skip: !valkey }, async (t) => {
  const more = ['--masterauth', password, '--shutdown-on-sigterm', 'failover'];
  // The node timeout is too long for an automatic failover to occur during the test. A Valkey
  // primary exits without voting for its replica, so two other primaries supply the votes.
  const timeout = ['--cluster-node-timeout', '600000', '--cluster-ping-interval', '200'];
  const programs = [starling, valkey, starling, valkey, valkey];
  const [own, real, last, ...voters] = await clusterOf(t, programs, ...more, ...timeout);
  for (const [i, { id, peer }] of voters.entries()) {
    const slot = `${i + 1}`;
    await own.peer.text('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', id);
    await until('the voter has its slot', async () => {
      return new RegExp(`myself.* ${slot}\\n`).test(await peer.text('CLUSTER', 'NODES'));
    });
  }
  for (const [primary, replica] of [
    [own, real],
    [real, last],
  ]) {
    await until('the replica knows the primary', async () => {
      return (await replica.peer.run(['CLUSTER', 'REPLICATE', primary.id]))[0] === '+OK\r\n';
    });
    for (const { peer } of [primary, ...voters]) {
      await until('the replica is known', async () => {
        return (await peer.run(['CLUSTER', 'REPLICAS', primary.id]))[0].includes(replica.id);
      });
    }
    await until('the replica is in sync', async () => {
      return /state=online,offset=(\d+),.*master_repl_offset:\1\r/s.test(
        await primary.peer.text('INFO', 'replication'),
      );
    });
    await primary.peer.end();
    await serves(replica);
    assert.match(await replica.peer.text('INFO', 'replication'), /role:master/);
  }
});

test('every node gets every Pub/Sub message, and Valkey gets the light header', {
  skip: [valkey, redis, released].includes('') && 'a peer or the previous release is not set',
}, async (t) => {
  const programs = [starling, valkey, starling, redis, released];
  const nodes = await clusterOf(t, programs, '--masterauth', password);
  for (const { peer } of nodes.slice(1)) await peer.text('CLUSTER', 'REPLICATE', nodes[0].id);
  const heard: string[][] = [];
  for (const { peer, port } of nodes) {
    await until('the shard is connected', async () => {
      const table = await peer.text('CLUSTER', 'NODES');
      return table.match(/ slave .* connected|,slave /g)?.length === 4 && !/disconn/.test(table);
    });
    const subscriber = new Redis({ port, host: '127.0.0.1', password });
    subscriber.on('error', () => {});
    t.after(() => subscriber.disconnect());
    const messages = heard[heard.push([]) - 1];
    for (const event of ['message', 'smessage']) {
      subscriber.on(event, (_channel: string, message: string) => messages.push(message));
    }
    await subscriber.subscribe('all');
    await subscriber.ssubscribe('shard');
  }
  const sent: string[] = [];
  const publish = async ({ peer }: Node): Promise<void> => {
    await peer.text('PUBLISH', 'all', `${sent.push(`${sent.length}`) - 1}`);
    await peer.text('SPUBLISH', 'shard', `${sent.push(`${sent.length}`) - 1}`);
    await until('the messages arrive', () => heard.every(({ length }) => length >= sent.length));
  };
  const bytesAtValkey = async (): Promise<number> =>
    Number(/pubsub_bytes_received:(\d+)/.exec(await nodes[1].peer.text('CLUSTER', 'INFO'))?.[1]);
  await until('Valkey gets the light header', async () => {
    for (const node of nodes) await publish(node);
    const before = await bytesAtValkey();
    await publish(nodes[0]);
    return (await bytesAtValkey()) - before < 100;
  });
  for (const node of nodes) await publish(node);
  for (const messages of heard) assert.deepEqual(messages, sent);
  for (const { peer } of nodes)
    assert.doesNotMatch(peer.log, /lightweight|Bad message|invalid packet/);
});
