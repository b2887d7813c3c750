/**
 * A rolling upgrade of a cluster from the previous release, as docs/operations/upgrading.md
 * describes it. Halfway through, a whole zone fails and later returns.
 *
 * (1) Each zone has two of the six primaries, both at the start and when the first three shards
 *     are upgraded. The lost zone then has a primary and a replica of each release. A replica of
 *     each release must win an election, and needs all four votes, two from each release.
 * (2) A write is _confirmed_ if WAIT has counted the shard's replica. While a shard has no replica,
 *     its writes are only acknowledged.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { keySlot, slotCount } from '../../src/common/base/crc16.ts';
import { type Answer, answerOf } from '../../src/platforms/sim/answer.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { connectTo } from '../system/raft/group.ts';
import { loopback } from '../system/raft/network.ts';
import { until, untilDespiteErrors } from '../until.ts';
import { Peer, starling } from './peer.ts';

const cliPath = await shippedProgram('starling-cli');
const released = process.env.STARLING_RELEASED ?? '';
/** The zones of each shard's first primary and of its replica; see (1). */
const placement = ['ab', 'bc', 'ca', 'ac', 'ba', 'cb'];
const lostZone = 'a';
const writePauseMs = 50;
const confirmationMsMax = 500;
/** A new request would cancel a running failover, which times out after 5 seconds. */
const failoverRetryMs = 7000;

class Node {
  readonly host = loopback;
  readonly port: number;
  readonly zone: string;
  program = released;
  peer!: Peer;
  readonly #t: TestContext;
  readonly #directory: string;

  constructor(t: TestContext, port: number, zone: string) {
    this.#t = t;
    this.port = port;
    this.zone = zone;
    this.#directory = scratchDirectory(t);
  }

  async start(): Promise<void> {
    this.peer = await Peer.start(this.#t, this.program, this.#directory, [
      ...['--port', `${this.port}`, '--bind', '127.0.0.1', '--availability-zone', this.zone],
      ...['--cluster-enabled', 'yes', '--cluster-node-timeout', '5000', '--appendonly', 'yes'],
      ...['--repl-diskless-sync-delay', '0', '--warm-up', 'no'],
    ]);
  }

  async reports(text: string): Promise<boolean> {
    return (await this.peer.text('INFO', 'replication')).includes(text);
  }

  /** Sends the commands on one new connection. Returns no replies if the connection fails. */
  async pipeline(...lines: readonly string[]): Promise<Answer[]> {
    const connection = await connectTo(this).catch(() => undefined);
    if (connection === undefined) return [];
    try {
      const answers: Answer[] = [];
      for (const line of lines) connection.send(line.split(' '));
      while (answers.length < lines.length) answers.push(answerOf(await connection.next()));
      return answers;
    } catch {
      return [];
    } finally {
      connection.close();
    }
  }
}

interface Shard {
  /** The first primary and its replica. */
  readonly nodes: readonly [Node, Node];
  readonly key: string;
  /** The numbers of the confirmed writes, in order; see (2). */
  readonly confirmed: string[];
  acknowledged: number;
}

test('a cluster is upgraded from the previous release although a zone fails halfway', {
  skip: released === '' && 'STARLING_RELEASED is not set',
}, async (t) => {
  const shards = await createCluster(t);
  const nodes = shards.flatMap((shard) => shard.nodes);
  const stopWriting = keepWriting(t, shards);
  await writesAreConfirmed(shards);

  const [early, late] = [shards.slice(0, 3), shards.slice(3)];
  for (const shard of early) await upgradeShard(shard);
  // On an overloaded machine, an automatic failover may have changed the placement of (1).
  for (const { nodes } of early) await promote(nodes[1]);
  for (const { nodes } of late) await promote(nodes[0]);
  await settled(shards);
  await writesAreConfirmed(shards);
  const versions = await versionsOf(nodes);
  assert.equal(versions.length, 2, 'two different builds are running');

  const lost = nodes.filter(({ zone }) => zone === lostZone);
  const survivors = nodes.filter(({ zone }) => zone !== lostZone);
  const lostMs = performance.now();
  for (const { peer } of lost) peer.kill();
  for (const node of [early[2].nodes[0], late[0].nodes[1]]) {
    await until(`port ${node.port} has taken over`, () => node.reports('role:master'));
  }
  await allSlotsAreServed(survivors);
  const before = shards.map(({ acknowledged }) => acknowledged);
  await until('every shard accepts writes', () =>
    shards.every(({ acknowledged }, i) => acknowledged > before[i] + 1),
  );
  t.diagnostic(`all slots were served after ${Math.round(performance.now() - lostMs)} ms`);

  await Promise.all(lost.map((node) => node.start()));
  await settled(shards);
  await writesAreConfirmed(shards);
  for (const shard of late) await upgradeShard(shard);
  await settled(shards);
  assert.deepEqual(await versionsOf(nodes), versions.slice(0, 1));
  await spread(nodes);
  await settled(shards);
  await writesAreConfirmed(shards);

  await stopWriting();
  for (const shard of shards) await verify(shard);
  t.diagnostic(`confirmed writes: ${shards.map(({ confirmed }) => confirmed.length).join(', ')}`);
});

async function createCluster(t: TestContext): Promise<Shard[]> {
  const shards: Shard[] = [];
  for (const [i, zones] of placement.entries()) {
    const primary = new Node(t, await freePort(), zones[0]);
    const replica = new Node(t, await freePort(), zones[1]);
    await Promise.all([primary.start(), replica.start()]);
    const [first, end] = [i, i + 1].map((n) => Math.floor((slotCount * n) / placement.length));
    await primary.peer.text('CLUSTER', 'SET-CONFIG-EPOCH', `${i + 1}`);
    await primary.peer.text('CLUSTER', 'ADDSLOTSRANGE', `${first}`, `${end - 1}`);
    const key = keyInSlots(first, end);
    shards.push({ nodes: [primary, replica], key, confirmed: [], acknowledged: 0 });
  }
  const [first, ...others] = shards.flatMap(({ nodes }) => nodes);
  for (const { port } of others) await first.peer.text('CLUSTER', 'MEET', '127.0.0.1', `${port}`);
  for (const { nodes } of shards) {
    const id = await nodes[0].peer.text('CLUSTER', 'MYID');
    await untilDespiteErrors('the replica knows its primary', () =>
      nodes[1].peer.text('CLUSTER', 'REPLICATE', id),
    );
  }
  await settled(shards);
  return shards;
}

function keyInSlots(first: number, end: number): string {
  for (let n = 0; ; n++) {
    const key = Buffer.from(`list:${n}`);
    const slot = keySlot(key, 0, key.length);
    if (first <= slot && slot < end) return key.toString();
  }
}

/** Appends unique numbers to each shard's list. Returns a function that stops the writes. */
function keepWriting(t: TestContext, shards: readonly Shard[]): () => Promise<void> {
  let isStopped = false;
  const loops = shards.map(async (shard) => {
    for (let n = 0, target = 0; !isStopped; n++) {
      const lines = [`RPUSH ${shard.key} ${n}`, `WAIT 1 ${confirmationMsMax}`];
      const [length, replicas] = await shard.nodes[target].pipeline(...lines);
      if (typeof length === 'number') {
        shard.acknowledged++;
        if (replicas === 1) shard.confirmed.push(`${n}`);
      } else target = 1 - target;
      await setTimeout(writePauseMs);
    }
  });
  const stop = async (): Promise<void> => {
    isStopped = true;
    await Promise.all(loops);
  };
  t.after(stop);
  return stop;
}

async function writesAreConfirmed(shards: readonly Shard[]): Promise<void> {
  const before = shards.map(({ confirmed }) => confirmed.length);
  await until('every shard confirms writes', () =>
    shards.every(({ confirmed }, i) => confirmed.length > before[i] + 1),
  );
}

async function upgradeShard(shard: Shard): Promise<void> {
  const [a, b] = shard.nodes;
  const [primary, replica] = (await a.reports('role:master')) ? [a, b] : [b, a];
  await upgrade(replica, shard);
  await promote(replica);
  await until('the former primary is in sync', () => primary.reports('master_link_status:up'));
  await upgrade(primary, shard);
}

async function upgrade(replica: Node, shard: Shard): Promise<void> {
  await replica.peer.end();
  replica.program = starling;
  await replica.start();
  await linked(shard);
  await writesAreConfirmed([shard]);
}

async function promote(node: Node): Promise<void> {
  let retryAtMs = 0;
  await untilDespiteErrors(`port ${node.port} is a primary`, async () => {
    if (await node.reports('role:master')) return true;
    if (performance.now() < retryAtMs) return false;
    await node.peer.text('CLUSTER', 'FAILOVER');
    retryAtMs = performance.now() + failoverRetryMs;
    return false;
  });
}

async function linked({ nodes: [a, b] }: Shard): Promise<void> {
  const isUp = (node: Node) => node.reports('master_link_status:up');
  await until(`${a.port} and ${b.port} are in sync`, async () => (await isUp(a)) || isUp(b));
}

async function allSlotsAreServed(nodes: readonly Node[]): Promise<void> {
  for (const { peer, port } of nodes) {
    await until(`port ${port} has a working primary for every slot`, async () => {
      const text = await peer.text('CLUSTER', 'INFO');
      return text.includes('cluster_state:ok') && text.includes(`cluster_slots_ok:${slotCount}`);
    });
  }
}

/**
 * Waits until the replicas are in sync, and every node reaches all others and knows their roles.
 */
async function settled(shards: readonly Shard[]): Promise<void> {
  const nodes = shards.flatMap((shard) => shard.nodes);
  for (const shard of shards) await linked(shard);
  await until('all nodes agree', async () => {
    const tables = await Promise.all(nodes.map(({ peer }) => peer.text('CLUSTER', 'NODES')));
    if (tables.some((table) => /fail|disconnected|handshake/.test(table))) return false;
    const views = tables.map((table) => table.match(/^\w+(?= \S+ \S*slave )/gm)?.sort() ?? []);
    return views.every((view) => view.length === shards.length && `${view}` === `${views[0]}`);
  });
  await allSlotsAreServed(nodes);
}

/** Returns the different builds that the nodes run, beginning with that of the first node. */
async function versionsOf(nodes: readonly Node[]): Promise<string[]> {
  const infos = await Promise.all(nodes.map(({ peer }) => peer.text('INFO', 'server')));
  return [...new Set(infos.map((info) => `${info.match(/(starling_version|git_sha1):\S+/g)}`))];
}

/** Runs the tool, again if it has skipped a slow replica, and checks the result. */
async function spread(nodes: readonly Node[]): Promise<void> {
  const words = [cliPath, '--cluster', 'spread', `127.0.0.1:${nodes[0].port}`, '--cluster-yes'];
  await untilDespiteErrors('the tool succeeds', () => promisify(execFile)(process.execPath, words));
  await until('each zone has two primaries', async () => {
    const isPrimary = await Promise.all(nodes.map((node) => node.reports('role:master')));
    const zones = nodes.filter((_, i) => isPrimary[i]).map(({ zone }) => zone);
    return zones.sort().join('') === 'aabbcc';
  });
}

/** Checks that both nodes have every confirmed write, once and in order. */
async function verify({ confirmed, key, nodes }: Shard): Promise<void> {
  const wanted = new Set<Answer>(confirmed);
  for (const node of nodes) {
    const stored = await until(`port ${node.port} serves reads`, async () => {
      const [, list] = await node.pipeline('READONLY', `LRANGE ${key} 0 -1`);
      return Array.isArray(list) && (list as Answer[]);
    });
    assert.deepEqual(
      stored.filter((number) => wanted.has(number)),
      confirmed,
    );
  }
}
