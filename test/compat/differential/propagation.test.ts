/**
 * Sends the commands of the differential test to a primary, and checks that their effects reach
 * every copy of its data. The copies are a replica, that replica's AOF, sub-replica and backup, and
 * a server that loads the primary's own files; or the members of a Raft group. Replies are not
 * compared here, so commands whose replies are known to differ are sent too.
 *
 * Set `COMPAT_COMMANDS` and `COMPAT_SEED` to change the number of commands and the seed.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import { freePort } from '../../system/ports.ts';
import { scratchDirectory } from '../../system/program.ts';
import { until } from '../../until.ts';
import { fromLog, fromSnapshot, rewritten, withLog } from '../copies.ts';
import { info, linked, type Node, nodeOf, replicateFrom } from '../nodes.ts';
import { Peer, starling } from '../peer.ts';
import { redisLatest, skipWithoutLatest } from '../redis-latest.ts';
import { skipWithoutValkey, valkey } from '../valkey.ts';
import { commandTable, ownCommandTable } from './commands.ts';
import { Generator } from './generator.ts';
import { readOptions } from './options.ts';
import type { Words } from './wire.ts';

const { commands, seed } = readOptions([], process.env, extent(3000, 10_000));
const databases = 16;
/**
 * Commands that are not sent. They change the connection or the server rather than the data, or
 * they delete the data that is compared.
 */
const unwanted =
  /^(acl|auth|client|config|debug|flush.*|function|hello|save|script|shutdown|wait.*)$/i;

async function load({ kind, peer }: Node, table = commandTable, leftOut = /^$/): Promise<void> {
  const mayBeSent = (words: Words): boolean =>
    // Starling, like Redis 8.8, limits ENTRIESREAD to the entries ever added; Valkey does not.
    !unwanted.test(words[0]) &&
    !leftOut.test(words[0]) &&
    !(kind === valkey && words.includes('ENTRIESREAD'));
  const generator = new Generator(new Prng(seed), '2', mayBeSent, table);
  for (let sent = 0, round = 0; sent < commands; round++) {
    const batch = generator.batch().commands.map(({ words }) => words);
    // The generator never lets the clock choose an entry ID, so add such entries here. Each message
    // is sent in two rounds, so every second XADD is a duplicate.
    const message = `m${round >> 1}`;
    await peer.run(
      ...batch,
      ['XADD', 'produced', 'IDMP', 'p', message, '*', 'f', 'v'],
      ['XADD', 'produced', 'IDMPAUTO', 'q', 'MAXLEN', '~', '20', '*', 'f', message],
    );
    sent += batch.length;
  }
}

async function caughtUp(primary: Node, replica: Node): Promise<void> {
  await until('the replica has everything', async () => {
    assert.equal(await info(replica, 'master_link_status'), 'up', 'the replica has stopped');
    const offset = await info(primary, 'master_repl_offset');
    return (await info(replica, 'master_repl_offset')) === offset;
  });
}

/**
 * Returns the digest of each key. For a stream it adds the consumer groups, which the digest does
 * not cover.
 */
async function contentOf(peer: Peer): Promise<Record<string, string>> {
  const content: Record<string, string> = {};
  for (let db = 0; db < databases; db++) {
    const [, listed] = await peer.run(['SELECT', `${db}`], ['KEYS', '*']);
    const keys = bulksIn(listed);
    const questions = keys.flatMap((key) => [
      ['DEBUG', 'DIGEST-VALUE', key],
      ['XINFO', 'GROUPS', key],
    ]);
    const replies = await peer.run(...questions);
    const marks = await peer.run(...keys.map((key) => ['BLESS', 'GET', key]));
    for (const [i, key] of keys.entries()) {
      // Redis and Valkey do not propagate every consumer that has no entries.
      const groups = replies[2 * i + 1].replace(/consumers\r\n:\d+/g, '');
      const value = (await hashContent(peer, key)) ?? replies[2 * i];
      const mark = marks[i].startsWith('*1') ? ' NO-EVICT' : '';
      content[`${db} ${key}`] = `${value}${groups}${mark}`.replaceAll('\r\n', ' ');
    }
  }
  return content;
}

/** Valkey's digest ignores field TTLs and ours does not, so hashes are compared by content. */
async function hashContent(peer: Peer, key: string): Promise<string | undefined> {
  const [all, ttl] = await peer.run(['HGETALL', key], ['TTL', key]);
  if (all.startsWith('-')) return undefined;
  const pairs = bulksIn(all);
  const fields = pairs.filter((_, i) => i % 2 === 0);
  const ttls = await peer.run(...fields.map((field) => ['HTTL', key, 'FIELDS', '1', field]));
  const rows = fields.map((field, i) => [field, pairs[2 * i + 1], ttls[i].includes(':-1')]);
  return JSON.stringify([ttl.startsWith(':-1'), rows.map((row) => JSON.stringify(row)).sort()]);
}

function bulksIn(array: string): string[] {
  const bulks: string[] = [];
  for (let at = array.indexOf('\n') + 1; at < array.length;) {
    const start = array.indexOf('\n', at) + 1;
    const end = start + Number(array.slice(at + 1, start));
    bulks.push(array.slice(start, end));
    at = end + 2;
  }
  return bulks;
}

async function assertSame(expected: Record<string, string>, peer: Peer, what: string) {
  const actual = await contentOf(peer);
  const differences = Object.keys({ ...expected, ...actual })
    .filter((key) => expected[key] !== actual[key])
    .map((key) => `${JSON.stringify(key)}\n  expected ${expected[key]}\n  found    ${actual[key]}`);
  assert.equal(differences.length, 0, `${what} differs:\n${differences.slice(0, 5).join('\n')}`);
}

async function checkPropagation(t: TestContext, kind: string): Promise<void> {
  const backups = scratchDirectory(t);
  const backup = ['--backup-to', backups, '--backup-name', 'one', '--backup-changes-every', '1'];
  const primary = await nodeOf(t, kind, withLog);
  const source = ['--replicaof', '127.0.0.1', `${primary.port}`];
  const replica = await nodeOf(t, starling, [...withLog, ...backup, ...source]);
  const subReplica = await nodeOf(t, starling);
  await primary.peer.text('SET', 'first', '1');
  await linked(replica);
  await replicateFrom(subReplica, replica);
  // From here on commands reach the files as commands, not as part of a snapshot.
  await rewritten(replica);
  await until('a backup exists', async () => Number(await info(replica, 'backup_last_size')) > 0);
  await load(primary, kind === starling ? ownCommandTable : commandTable);
  await caughtUp(primary, replica);
  await caughtUp(primary, subReplica);
  const expected = await contentOf(primary.peer);
  assert(Object.keys(expected).length > 30, 'the load leaves data');
  await assertSame(expected, replica.peer, 'the replica');
  await assertSame(expected, subReplica.peer, 'the sub-replica');
  await assertSame(expected, await fromLog(t, starling, replica), "the replica's log");
  await assertSame(expected, await fromLog(t, starling, primary), "the primary's log");
  await assertSame(expected, await fromSnapshot(t, starling, primary), "the primary's snapshot");
  await replica.peer.end();
  const restore = ['--restore-from', join(backups, 'one')];
  const restored = await Peer.start(t, starling, scratchDirectory(t), restore);
  await assertSame(expected, restored, "the replica's backup");
  await primary.peer.text('CONFIG', 'SET', 'aof-use-rdb-preamble', 'no');
  await primary.peer.text('BGREWRITEAOF');
  await assertSame(expected, await fromLog(t, starling, primary), "the primary's rewritten log");
}

test('all writes of Redis 8.8 reach replicas, AOFs and backups', { skip: skipWithoutLatest }, (t) =>
  checkPropagation(t, redisLatest),
);

test('all writes of Valkey 9 reach replicas, AOFs and backups', { skip: skipWithoutValkey }, (t) =>
  checkPropagation(t, valkey),
);

test('the commands of newer servers reach replicas, AOFs and backups', (t) =>
  checkPropagation(t, starling));

test('all writes through a Raft member reach every member, while the leader changes', async (t) => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const raft = ['--raft-election-timeout', '5000', '--raft-members'];
  raft.push(...ports.map((port) => `127.0.0.1:${port}`));
  const members = await Promise.all(
    ports.map(async (port): Promise<Node> => {
      const args = ['--port', `${port}`, '--bind', '127.0.0.1', ...raft];
      return {
        kind: starling,
        port,
        peer: await Peer.start(t, starling, scratchDirectory(t), args),
      };
    }),
  );
  const [entrance, operator] = members;
  const transfer = (port: number): Promise<unknown> =>
    until('a handover', async () => {
      return (await operator.peer.run(['RAFT', 'TRANSFER', `127.0.0.1:${port}`]))[0] === '+OK\r\n';
    });
  await until('the group serves', async () => (await info(entrance, 'raft_state')) === 'ok');
  let isLoading = true;
  // A change of leader closes a connection that has field sets.
  const loaded = load(entrance, ownCommandTable, /^himport$/i).finally(() => {
    isLoading = false;
  });
  for (let i = 0; isLoading; i++) {
    const offset = Number(await info(operator, 'master_repl_offset'));
    await transfer(ports[i % 3]);
    await until('more writes', async () => {
      return !isLoading || Number(await info(operator, 'master_repl_offset')) > offset + 10_000;
    });
  }
  await loaded;
  assert(Number(await info(entrance, 'raft_term')) > 3, 'the leader has changed');
  const expected = await contentOf(entrance.peer);
  assert(Object.keys(expected).length > 30, 'the load leaves data');
  for (const { peer, port } of members) {
    await transfer(port);
    await assertSame(expected, peer, 'a member');
    // A member that cannot apply an entry would repair itself with a snapshot.
    assert.match(await peer.text('INFO', 'raft'), /raft_snapshots_received:[01]\r/);
  }
});

test('everything that Starling writes reaches Starling and Redis 8.8', {
  skip: skipWithoutLatest,
}, async (t) => {
  const primary = await nodeOf(t, starling, withLog);
  const replicas = [await nodeOf(t, redisLatest), await nodeOf(t, starling)];
  for (const replica of replicas) await replicateFrom(replica, primary);
  await load(primary);
  const expected = await contentOf(primary.peer);
  for (const replica of replicas) {
    await caughtUp(primary, replica);
    assert.equal(await info(replica, 'unexpected_error_replies'), '0');
    await assertSame(expected, replica.peer, `the replica ${replica.kind}`);
  }
  await assertSame(expected, await fromLog(t, starling, primary), 'the log in Starling');
  await assertSame(expected, await fromLog(t, redisLatest, primary), 'the log in Redis');
  await assertSame(expected, await fromSnapshot(t, redisLatest, primary), 'the snapshot in Redis');
});
