/** Which nodes can join a cluster that has a password. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { ServerMember } from '../harness/member.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { World } from '../world.ts';

const timeoutMs = 1000;
const secret = ['--requirepass', 'secret'];

class Node {
  readonly member: ServerMember;
  readonly #world: World;
  readonly #login: string;
  readonly #clientPlatform: Platform;

  constructor(world: World, name: string, args: readonly string[], login = args[1] ?? '') {
    const common = ['--cluster-enabled', 'yes', '--cluster-node-timeout', `${timeoutMs}`];
    this.#world = world;
    this.#login = login;
    this.#clientPlatform = world.addMachine(`${name}-client`).boot();
    this.member = new ServerMember(world.addMachine(name), [...common, ...args]);
    this.member.boot();
    world.advance(200);
  }

  ask(line: string): string {
    return this.connect()(line);
  }

  /** Returns a function that runs commands on one new connection. */
  connect(): (line: string) => string {
    const client = PipelinedClient.open(this.#clientPlatform, this.member.machine.address);
    this.#world.runUntil(() => client.connection !== undefined, 1_000_000);
    const ask = (line: string): string => {
      client.send(line.split(' ').map(latin1Bytes));
      this.#world.runUntil(() => client.replies.length > 0, 1_000_000);
      return String(client.replies.shift());
    };
    ask(`AUTH ${this.#login}`);
    return ask;
  }

  /** Makes the node send no proof. */
  actLikeRedis(t: TestContext): this {
    const { cluster } = this.member.server?.cluster ?? assert.fail();
    const send = cluster.send.bind(cluster);
    t.mock.method(cluster, 'send', (...[link, body]: Parameters<typeof send>) =>
      send(link, 'proof' in body ? { ...body, proof: '' } : body),
    );
    return this;
  }

  meet({ member }: Node): void {
    assert.equal(this.ask(`CLUSTER MEET ${member.machine.address} 6379`), 'OK');
  }
}

/** Returns how many nodes each one knows after all handshakes have ended. */
function sizes(world: World, ...nodes: readonly Node[]): string {
  world.advance(3 * timeoutMs);
  return nodes.map((node) => /known_nodes:(\d+)/.exec(node.ask('CLUSTER INFO'))?.[1]).join();
}

test('a node with the password joins, and stays a member when the password changes', () => {
  const world = new World(1);
  const [a, b, c] = ['a', 'b', 'c'].map((name) => new Node(world, name, secret));
  b.meet(a);
  b.meet(c);
  assert.equal(sizes(world, a, b, c), '3,3,3');
  assert.equal(b.ask('CONFIG SET requirepass other'), 'OK');
  c.member.machine.stop();
  c.member.boot();
  assert.equal(sizes(world, a, c), '3,3');
  assert.doesNotMatch(c.ask('CLUSTER NODES'), /fail|disconnected/);
});

test("an administrator's password is a proof, and an application's is not", () => {
  const world = new World(2);
  const users = '--user default off --user admin on >a +@all --user app on >b +get'.split(' ');
  const member = new Node(world, 'member', users, 'admin a');
  const stranger = new Node(world, 'stranger', ['--requirepass', 'b']);
  const added = new Node(world, 'added', users, 'admin a');
  stranger.meet(member);
  added.meet(member);
  assert.equal(sizes(world, member, added, stranger), '2,2,1');
});

test('a bus that is stated to be open admits any node', () => {
  const world = new World(3);
  const member = new Node(world, 'member', [...secret, '--cluster-bus-port-protected-mode', 'no']);
  const added = new Node(world, 'added', []);
  added.meet(member);
  assert.equal(sizes(world, member, added), '2,2');
});

for (const [what, args] of Object.entries({ no: [], another: ['--requirepass', 'other'] })) {
  test(`a node with ${what} password joins only after a member has named it`, () => {
    const world = new World(4);
    const member = new Node(world, 'member', secret);
    const stranger = new Node(world, 'stranger', args);
    stranger.meet(member);
    assert.equal(sizes(world, member, stranger), '1,1');
    assert.match(member.member.machine.lines.join('\n'), /Ignoring MEET .* CLUSTER MEET \S+ 6379/);
    stranger.meet(member);
    member.meet(stranger);
    assert.equal(sizes(world, member, stranger), '2,2');
  });
}

const replicating = [...secret, '--masterauth', 'secret'];

test('a Redis node joins when it logs in as a replica, and stays out once forgotten', (t) => {
  const world = new World(5);
  const primary = new Node(world, 'primary', secret);
  const added = new Node(world, 'added', replicating).actLikeRedis(t);
  const stranger = new Node(world, 'stranger', []).actLikeRedis(t);
  primary.ask('CLUSTER ADDSLOTSRANGE 0 16383');
  const other = new Node(world, 'other', secret);
  other.meet(primary);
  world.advance(timeoutMs);
  for (const node of [added, stranger]) node.meet(other);
  assert.equal(sizes(world, primary, other), '2,2');
  const replicate = `CLUSTER REPLICATE ${primary.ask('CLUSTER MYID')}`;
  for (const node of [added, stranger]) assert.equal(node.ask(replicate), 'OK');
  assert.equal(sizes(world, primary, other), '3,3');
  assert.equal(primary.ask(`CLUSTER FORGET ${added.ask('CLUSTER MYID')}`), 'OK');
  assert.equal(sizes(world, primary, other), '2,2');
});

test('a forgotten Starling replica stays out when it reconnects', () => {
  const world = new World(6);
  const [primary, replica] = ['a', 'b'].map((name) => new Node(world, name, replicating));
  replica.meet(primary);
  assert.equal(sizes(world, primary), '2');
  assert.equal(replica.ask(`CLUSTER REPLICATE ${primary.ask('CLUSTER MYID')}`), 'OK');
  world.advance(timeoutMs);
  assert.equal(primary.ask(`CLUSTER FORGET ${replica.ask('CLUSTER MYID')}`), 'OK');
  assert.equal(primary.ask('CLIENT KILL TYPE replica'), '1');
  assert.equal(sizes(world, primary), '1');
});

test('only the client that creates a cluster is told which command admits a Redis primary', (t) => {
  const world = new World(7);
  const first = new Node(world, 'first', secret);
  const redis = new Node(world, 'redis', secret).actLikeRedis(t);
  const creator = first.connect();
  creator('CLUSTER ADDSLOTSRANGE 0 99');
  redis.ask('CLUSTER ADDSLOTSRANGE 100 16383');
  assert.equal(creator('CLUSTER SET-CONFIG-EPOCH 1'), 'OK');
  redis.meet(first);
  assert.equal(sizes(world, first, redis), '1,1');
  assert.match(first.ask('CLUSTER NODES'), /myself/);
  const [command] = /CLUSTER MEET .*/.exec(creator('CLUSTER NODES')) ?? assert.fail();
  assert.equal(first.ask(command), 'OK');
  assert.equal(sizes(world, first, redis), '2,2');
  assert.match(creator('CLUSTER NODES'), /100-16383/);
});
