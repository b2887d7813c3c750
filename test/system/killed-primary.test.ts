/**
 * Kills primaries under load, promotes the most up-to-date replica, and restarts the old primary as
 * its replica. Replication data in flight is lost, as in a machine failure.
 *
 * With semi-synchronous writes, every acknowledged write must survive. Without them, every lost
 * write must be in the old primary's ledger, the file in which it saves the writes that the new
 * primary never received.
 */
import assert from 'node:assert/strict';
import { createServer, connect as openSocket, type Server, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import type { Reply } from '../../src/common/resp/reply.ts';
import { until } from '../until.ts';
import { freePort } from './ports.ts';
import { Client, type Program, scratchDirectory, startServer } from './program.ts';

/** STARLING_KILLS sets the number of kills and STARLING_SEED the seed. The default run is short. */
const kills = Number(process.env.STARLING_KILLS ?? 2);
const seed = Number(process.env.STARLING_SEED ?? 1);
const writers = 8;
const writesMin = 200;

/** A proxy between a primary and its replicas that can drop the data in flight. */
class Cable {
  readonly port: number;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #isDead = false;

  private constructor(server: Server, port: number) {
    this.#server = server;
    this.port = port;
  }

  static async lay(t: TestContext, primaryPort: number): Promise<Cable> {
    const port = await freePort();
    const server = createServer();
    const cable = new Cable(server, port);
    server.on('connection', (replica) => cable.#join(replica, primaryPort));
    await new Promise<void>((done) => server.listen(port, '127.0.0.1', done));
    t.after(() => cable.cut());
    return cable;
  }

  #join(replica: Socket, primaryPort: number): void {
    const primary = openSocket(primaryPort, '127.0.0.1');
    for (const [from, to] of [
      [replica, primary],
      [primary, replica],
    ]) {
      this.#sockets.add(from);
      from.on('data', (bytes) => {
        if (!this.#isDead) to.write(bytes);
      });
      from.on('error', () => {});
      from.on('close', () => to.destroy());
    }
  }

  /** Stops forwarding data. */
  die(): void {
    this.#isDead = true;
  }

  cut(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

interface Node {
  readonly directory: string;
  port: number;
  program: Program;
  client: Client;
}

async function start(t: TestContext, directory: string, args: readonly string[]): Promise<Node> {
  // With `everysec`, an acknowledged write may not be in the file yet while an fsync is running.
  const log = ['--appendonly', 'yes', '--appendfsync', 'always', '--save', ''];
  const all = [...log, '--repl-diskless-sync-delay', '0', ...args];
  const { port, program } = await startServer(t, all, { directory });
  return { directory, port, program, client: await Client.connect(t, port) };
}

async function info({ client }: Node, field: string): Promise<string> {
  const text = await client.run('INFO', 'replication');
  return new RegExp(`^${field}:(.*?)\r$`, 'm').exec(text)?.[1] ?? '';
}

async function follow(replica: Node, port: number): Promise<void> {
  assert.equal(await replica.client.run('REPLICAOF', '127.0.0.1', `${port}`), 'OK');
  await until('the link is up', async () => (await info(replica, 'master_link_status')) === 'up');
}

/**
 * Adds unique members to a set until the server dies. `reported` collects the acknowledged ones.
 */
async function write(t: TestContext, to: Node, key: string, reported: string[]): Promise<void> {
  const name = reported.push('') - 1;
  try {
    const client = await Client.connect(t, to.port);
    for (let next = 0; ; next++) {
      const member = `${name}:${next}`;
      if ((await client.run('SADD', key, member)) === '1') reported.push(member);
    }
  } catch {
    // The server was killed.
  }
}

function textsOf(reply: Reply): string[] {
  if (reply.is === 'bulk') return [Buffer.from(reply.bytes).toString('latin1')];
  return reply.is === 'array' || reply.is === 'set' ? reply.items.flatMap(textsOf) : [];
}

async function ask({ client }: Node, ...words: readonly string[]): Promise<string[]> {
  client.send(...words);
  return textsOf(await client.next());
}

/** Returns the members that a server's ledger lists as lost. */
async function ledgerOf(node: Node, key: string): Promise<Set<string>> {
  const names = (await ask(node, 'REPLICATION', 'LEDGER')).filter((text) => text.endsWith('.aof'));
  const lost = new Set<string>();
  for (const name of names) {
    const words = await ask(node, 'REPLICATION', 'LEDGER', name);
    for (const [i, word] of words.entries()) if (word === key) lost.add(words[i + 1]);
  }
  return lost;
}

interface Outcome {
  told: number;
  lost: number;
  given: number;
}

/** Kills the first node, promotes the most up-to-date replica and reorders `nodes` to match. */
async function kill(t: TestContext, nodes: Node[], random: Prng, key: string): Promise<Outcome> {
  const [primary, ...replicas] = nodes;
  const cable = await Cable.lay(t, primary.port);
  for (const replica of replicas) await follow(replica, cable.port);
  const reported: string[] = [];
  const writing = Array.from({ length: writers }, () => write(t, primary, key, reported));
  const enough = writesMin + random.below(writesMin);
  await until('enough is written', async () => reported.length > enough);
  cable.die();
  // Each writer may still get one reply to a write that was replicated. Any further write is lost.
  const replicatedMax = reported.length + writers;
  if ((await info(primary, 'sync_writes_replicas')) === '') {
    await until('a write is lost', () => reported.length > replicatedMax);
  }
  await new Promise((done) => setTimeout(done, random.below(30)));
  primary.program.signal('SIGKILL');
  await primary.program.end();
  cable.cut();
  await Promise.all(writing);
  const offsets = await Promise.all(replicas.map((node) => info(node, 'slave_repl_offset')));
  if (Number(offsets[1]) > Number(offsets[0])) replicas.reverse();
  const [promoted] = replicas;
  assert.equal(await promoted.client.run('REPLICAOF', 'NO', 'ONE'), 'OK');
  const kept = new Set(await ask(promoted, 'SMEMBERS', key));
  const lost = reported.filter((member) => member !== '' && !kept.has(member));

  const former = await start(t, primary.directory, await settings(promoted));
  const had = await ask(former, 'SMEMBERS', key);
  await follow(former, promoted.port);
  const given = await ledgerOf(former, key);
  assert.deepEqual(
    given,
    new Set(had.filter((member) => !kept.has(member))),
    'the ledger is exact',
  );
  for (const member of lost) assert.ok(given.has(member), `${member} is in the ledger`);
  nodes.splice(0, nodes.length, ...replicas, former);
  return { told: reported.length, lost: lost.length, given: given.size };
}

async function settings({ client }: Node): Promise<string[]> {
  client.send('CONFIG', 'GET', 'repl-sync-replicas');
  const [name, value] = textsOf(await client.next());
  return [`--${name}`, value];
}

async function struggle(t: TestContext, replicas: number): Promise<Outcome> {
  const random = new Prng(seed);
  const args = ['--repl-sync-replicas', `${replicas}`];
  const nodes: Node[] = [];
  for (let i = 0; i < 3; i++) nodes.push(await start(t, scratchDirectory(t), args));
  const sum: Outcome = { told: 0, lost: 0, given: 0 };
  for (let i = 0; i < kills; i++) {
    const { given, lost, told: reported } = await kill(t, nodes, random, `log:${i}`);
    sum.told += reported;
    sum.lost += lost;
    sum.given += given;
  }
  const { given, lost, told: reported } = sum;
  t.diagnostic(`${kills} kills: ${reported} writes confirmed, ${lost} lost, ${given} in ledgers`);
  return sum;
}

test('no acknowledged write is lost with repl-sync-replicas', async (t) => {
  const { lost, told: reported } = await struggle(t, 1);
  assert.ok(reported > writesMin * kills, `${reported} writes`);
  assert.equal(lost, 0);
});

test('without it writes are lost, and all of them are in the ledger', async (t) => {
  const { lost } = await struggle(t, 0);
  assert.ok(lost > 0);
});
