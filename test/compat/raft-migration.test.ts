/** Moves data into and out of a Raft group of real processes, with real Redis and Valkey. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { longTest } from '../../src/common/base/slow-test.conformance.ts';
import { freePort } from '../system/ports.ts';
import { Program, scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import type { Words } from './differential/wire.ts';
import { changes, everyType } from './every-type.ts';
import { info, linked, load, type Node, nodeOf, replicateFrom } from './nodes.ts';
import { Peer, starling } from './peer.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const backupProgram = await shippedProgram('starling-backup');

/** The running members of a group. */
class Group {
  members: Node[] = [];
  readonly #t: TestContext;
  readonly #args: readonly string[];

  private constructor(t: TestContext, args: readonly string[]) {
    this.#t = t;
    this.#args = args;
  }

  /** The first member starts in `directory`. */
  static async start(
    t: TestContext,
    args: readonly string[] = [],
    directory = scratchDirectory(t),
  ): Promise<Group> {
    const ports = new Set<number>();
    while (ports.size < 3) ports.add(await freePort());
    const members = ['--raft-members', ...[...ports].map((port) => `127.0.0.1:${port}`)];
    // A long timeout keeps a busy machine from causing elections. A kill is noticed at once.
    const group = new Group(t, [...members, '--raft-election-timeout', '2000', ...args]);
    group.members = await Promise.all(
      [...ports].map((port, i) => group.#start(port, i === 0 ? directory : scratchDirectory(t))),
    );
    await group.leader();
    return group;
  }

  async #start(port: number, directory: string): Promise<Node> {
    const args = ['--port', `${port}`, '--bind', '127.0.0.1', ...this.#args];
    args.push('--repl-diskless-sync-delay', '0');
    return { kind: starling, port, peer: await Peer.start(this.#t, starling, directory, args) };
  }

  /** Waits until all running members are voters that serve clients. */
  async leader(): Promise<Node> {
    let infos: string[] = [];
    await until('the group serves', async () => {
      infos = await Promise.all(this.members.map(({ peer }) => peer.text('INFO', 'raft')));
      const isServing = (text: string): boolean =>
        /raft_role:(leader|follower)\s+raft_state:ok.*raft_standing:sound.*raft_voters:3/s.test(
          text,
        );
      return infos.every(isServing) && infos.some((text) => text.includes('raft_role:leader'));
    });
    return this.members[infos.findIndex((text) => text.includes('raft_role:leader'))];
  }

  /** Kills the leader, and returns a function that starts it again. */
  async killLeader(): Promise<() => Promise<void>> {
    const old = await this.leader();
    old.peer.kill();
    this.members = this.members.filter((member) => member !== old);
    await this.leader();
    return async () => {
      this.members.push(await this.#start(old.port, old.peer.directory));
      await this.leader();
    };
  }

  async hasDataOf(digest: string): Promise<void> {
    assert.doesNotMatch(digest, /^0+$/);
    for (const member of this.members) {
      await until(`${member.port} has the data`, async () => (await digestOf(member)) === digest);
    }
  }
}

function digestOf({ peer }: Node): Promise<string> {
  return peer.text('DEBUG', 'DIGEST');
}

async function succeed({ peer }: Node, commands: readonly Words[]): Promise<void> {
  for (const [i, reply] of (await peer.run(...commands)).entries()) {
    assert.doesNotMatch(reply, /^-/, commands[i].slice(0, 4).join(' '));
  }
}

/** Writes in a closed loop until the returned function is called, which gives the last count. */
function keepWriting({ peer }: Node): () => Promise<number> {
  const random = new Prng(1);
  let isStopped = false;
  const writing = (async () => {
    let count = 0;
    for (; !isStopped; count++) {
      await peer.run(...load(random, 20), ['SELECT', '0'], ['INCR', 'count']);
      await new Promise((done) => setTimeout(done, 40));
    }
    return count;
  })();
  // If the test fails first, its servers are killed under the writer.
  writing.catch(() => {});
  return () => {
    isStopped = true;
    return writing;
  };
}

/** Valkey's digest of a hash with field TTLs is not the same as Redis's and Starling's. */
const persistFields = `for _, key in ipairs(redis.call('KEYS', '*:hash:*')) do
  local fields = redis.call('HKEYS', key)
  redis.call('HPERSIST', key, 'FIELDS', #fields, unpack(fields))
end`;

/** Follows the steps of the manual, and kills the leader in the middle. */
async function takeOver(t: TestContext, kind: string): Promise<void> {
  const [source, group] = await Promise.all([
    nodeOf(t, kind, ['--repl-backlog-size', '64mb']),
    Group.start(t),
  ]);
  const knows = (command: string): boolean => kind === redisLatest && command === 'arset';
  await succeed(source, [...everyType('copied', knows), ...everyType('changed', knows)]);
  await source.peer.text('CONFIG', 'SET', 'requirepass', 'secret');
  await succeed(source, [['AUTH', 'secret']]);
  await succeed(group.members[0], [['SET', 'replaced', '1']]);
  await group.members[1].peer.text('CONFIG', 'SET', 'masterauth', 'secret');
  const stop = keepWriting(source);
  await replicateFrom(group.members[2], source);
  assert.match((await group.members[0].peer.run(['SET', 'a', '1']))[0], /^-READONLY/);
  const restart = await group.killLeader();
  await linked(group.members[0]);
  await restart();
  const count = await stop();
  await succeed(source, [...everyType('streamed', knows), ...changes('changed', knows)]);
  await source.peer.text('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
  const [member] = group.members;
  const caughtUp = (): Promise<unknown> =>
    until('the offsets are equal', async () => {
      const offset = await info(member, 'slave_repl_offset');
      return offset === (await info(source, 'master_repl_offset'));
    });
  await caughtUp();
  const prefixes = ['copied', 'changed', 'streamed'];
  const ttls = prefixes.map((prefix) => {
    return ['HPEXPIRETIME', `${prefix}:hash:large:expires`, 'FIELDS', '2', 'f1', 'f7'];
  });
  assert.deepEqual(await member.peer.run(...ttls), await source.peer.run(...ttls));
  // Redis would visit every index of a sparse array for its digest.
  const sparse = prefixes.map((prefix) => `${prefix}:array:sparse`);
  await succeed(source, [
    ['EVAL', persistFields, '0'],
    ['DEL', ...sparse],
  ]);
  await caughtUp();
  await group.hasDataOf(await digestOf(source));
  assert.equal(await info(source, 'sync_full'), '1', 'the new leader continued');

  await member.peer.text('REPLICAOF', 'NO', 'ONE');
  source.peer.kill();
  await group.killLeader();
  assert.equal(await group.members[0].peer.text('INCR', 'count'), `${count + 1}`);
  assert.match((await group.members[0].peer.run(['FUNCTION', 'LIST']))[0], /copied/);
}

test('a group takes over from a live Redis 8.8', { skip: skipWithoutLatest }, (t) =>
  takeOver(t, redisLatest),
);

longTest('a group takes over from a live Valkey', { skip: skipWithoutValkey }, (t) =>
  takeOver(t, valkey),
);

test('a slow script in the stream runs once and in order', {
  skip: skipWithoutLatest,
}, async (t) => {
  const args = ['--busy-reply-threshold', '1'];
  const [source, replica, group] = await Promise.all([
    nodeOf(t, redisLatest),
    nodeOf(t, starling, args),
    Group.start(t, args),
  ]);
  for (const node of [replica, group.members[0]]) await replicateFrom(node, source);
  // Redis 6 sends scripts like this if `lua-replicate-commands` is off.
  const script = `redis.call('RPUSH', 'order', 'first')
    for i = 1, 5e6 do end
    redis.call('RPUSH', 'order', 'second')`;
  await succeed(source, [
    ['DEBUG', 'REPLICATE', 'EVAL', script, '0'],
    ['DEBUG', 'REPLICATE', 'RPUSH', 'order', 'third'],
    ['SET', 'last', '1'],
  ]);
  await until(
    'both have the writes',
    async () => (await source.peer.text('WAIT', '2', '100')) === '2',
  );
  await group.killLeader();
  await linked(group.members[0]);
  for (const { peer } of [replica, group.members[0]]) {
    const [order] = await peer.run(['LRANGE', 'order', '0', '-1']);
    assert.deepEqual(order.match(/[a-z]+/g), ['first', 'second', 'third']);
  }
});

for (const args of [
  ['--save', '3600 1'],
  ['--appendonly', 'yes'],
]) {
  test(`a standalone server with ${args[0]} becomes the first member`, async (t) => {
    const alone = await nodeOf(t, starling, args);
    await succeed(
      alone,
      everyType('kept', () => true),
    );
    const digest = await digestOf(alone);
    await alone.peer.end();
    const group = await Group.start(t, [], alone.peer.directory);
    await group.killLeader();
    await group.hasDataOf(digest);
  });
}

/** Waits until a change file or a snapshot has the word. A snapshot begins with REDIS00. */
function uploaded(destination: string, word: string): Promise<unknown> {
  return until(`${word} is uploaded`, async () =>
    readdirSync(destination, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.(aof|rdb)$/.test(path))
      .some((path) => readFileSync(join(destination, path), 'latin1').includes(word)),
  );
}

async function write(group: Group, word: string): Promise<void> {
  await succeed(group.members[0], [
    ...everyType(`${word}_data`, () => false),
    ['SET', word, word + word],
  ]);
}

test('a Redis replica continues across failovers', { skip: skipWithoutLatest }, async (t) => {
  const [replica, group] = await Promise.all([nodeOf(t, redisLatest), Group.start(t)]);
  const leader = await group.leader();
  const follower = group.members.find((member) => member !== leader) as Node;
  const isCopied = async (word: string): Promise<void> => {
    await write(group, word);
    await until(
      `the replica has ${word}`,
      async () => (await replica.peer.text('EXISTS', word)) === '1',
    );
    await group.hasDataOf(await digestOf(replica));
  };
  await replicateFrom(replica, follower);
  await isCopied('before');
  await group.killLeader();
  await isCopied('after');
  assert.equal(await info(follower, 'sync_full'), '1');

  const other = group.members.find((member) => member !== follower) as Node;
  await replicateFrom(replica, other);
  await isCopied('moved');
  assert.equal(await info(other, 'sync_full'), '0', 'a partial resync from another member');
  await replica.peer.text('REPLICAOF', 'NO', 'ONE');
  assert.equal(await replica.peer.text('APPEND', 'moved', '!'), '11');
});

/** Fails over during a backup, and then restores a new group from that backup. */
async function restoreAfterFailover(t: TestContext, group: Group, destination: string) {
  await uploaded(destination, 'REDIS00');
  await write(group, 'before');
  await uploaded(destination, 'beforebefore');
  await group.killLeader();
  await write(group, 'after');
  await uploaded(destination, 'afterafter');
  const digest = await digestOf(await group.leader());
  // The change files that follow a failover can be uploaded before their snapshot.
  const check = () => promisify(execFile)(process.execPath, [backupProgram, 'check', destination]);
  await until('the backup has no gap', () => check().then(Boolean, () => false));
  for (const { peer } of group.members) peer.kill();
  const restored = await Group.start(t, ['--restore-from', destination]);
  await restored.hasDataOf(digest);
  await write(restored, 'later');
  await (await restored.killLeader())();
  assert.equal(await restored.members[2].peer.text('GET', 'later'), 'laterlater');
}

test('starling-backup continues across a failover, and its backup restores a group', async (t) => {
  const destination = scratchDirectory(t);
  const group = await Group.start(t);
  const leader = await group.leader();
  const members = [leader, ...group.members.filter((member) => member !== leader)];
  const from = members.flatMap(({ port }) => ['--from', `redis://127.0.0.1:${port}`]);
  const args = [backupProgram, 'run', ...from, '--to', destination, '--backup-changes-every', '1'];
  await new Program(t, args, { peer: process.execPath }).line('Backing up');
  await restoreAfterFailover(t, group, destination);
});

longTest('backup-to continues across a failover, and its backup restores a group', async (t) => {
  const destination = scratchDirectory(t);
  const group = await Group.start(t, ['--backup-to', destination, '--backup-changes-every', '1']);
  await restoreAfterFailover(t, group, destination);
});
