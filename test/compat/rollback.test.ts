/** A primary is killed and restarted with less data, in deployments that include Redis. */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { freePort } from '../system/ports.ts';
import { Client } from '../system/program.ts';
import { until } from '../until.ts';
import { info, linked, type Node, nodeOf, replicateFrom } from './nodes.ts';
import { Peer, starling } from './peer.ts';

const redis = 'redis-server';
const ownSentinel = [process.execPath, await shippedProgram('starling-sentinel')];

/** Leaves two keys on both servers. With `older`, the primary's RDB file has one. */
async function fill({ peer }: Node, replica: Node, from: 'empty' | 'older'): Promise<void> {
  await peer.text('SET', 'saved', '1');
  if (from === 'older') await peer.text('SAVE');
  await peer.text('SET', 'later', '1');
  await hasKeys(replica, 2);
}

function hasKeys(node: Node, count: number): Promise<unknown> {
  return until(`${node.kind} has ${count} keys`, async () =>
    (await info(node, 'db0')).startsWith(`keys=${count},`),
  );
}

async function restarted(t: TestContext, node: Node, args: readonly string[] = []): Promise<Node> {
  await kill(node);
  return started(t, node, args);
}

async function kill({ peer }: Node): Promise<void> {
  peer.kill();
  await peer.end();
}

async function started(t: TestContext, node: Node, args: readonly string[] = []): Promise<Node> {
  const { kind, peer, port } = node;
  rmSync(join(peer.directory, 'socket'), { force: true });
  const all = [
    '--port',
    `${port}`,
    '--bind',
    '127.0.0.1',
    '--repl-diskless-sync-delay',
    '0',
    ...args,
  ];
  return { kind, port, peer: await Peer.start(t, kind, peer.directory, all) };
}

async function watch(
  t: TestContext,
  command: readonly string[],
  lines: readonly string[],
): Promise<Peer> {
  const { peer: sentinel } = await Peer.startSentinel(t, [...command, 'sentinel.conf'], lines);
  // A loaded host could keep the Sentinel in TILT mode.
  await sentinel.text('SENTINEL', 'DEBUG', 'tilt-trigger', '600000');
  if (command !== ownSentinel) {
    // Redis would repeat an aborted attempt only after the replica's wait has ended.
    await sentinel.text('SENTINEL', 'SET', 'ours', 'failover-timeout', '10000');
  }
  await until('the Sentinel has reached the replica', async () => {
    const [raw] = await sentinel.run(['SENTINEL', 'REPLICAS', 'ours']);
    return raw.includes('master-link-status\r\n$2\r\nok');
  });
  return sentinel;
}

async function isReplaced(old: Node, by: Node): Promise<void> {
  await until('the replica is promoted', async () => (await info(by, 'role')) === 'master');
  assert.match(await info(by, 'db0'), /^keys=2,/);
  await hasKeys(old, 2);
}

describe('a primary that restarts with less data', { concurrency: 2 }, () => {
  test('is replaced by a Redis Sentinel, although it is reachable', async (t) => {
    const [primary, replica] = await Promise.all([nodeOf(t, starling), nodeOf(t, starling)]);
    await replicateFrom(replica, primary);
    await fill(primary, replica, 'empty');
    await watch(
      t,
      ['redis-sentinel'],
      [
        `sentinel monitor ours 127.0.0.1 ${primary.port} 1`,
        'sentinel down-after-milliseconds ours 5000',
      ],
    );
    await restarted(t, primary);
    await until('the replica is promoted', async () => (await info(replica, 'role')) === 'master');
    assert.match(await info(replica, 'db0'), /^keys=2,/);
  });

  for (const from of ['empty', 'older'] as const) {
    // Redis does not report whether an operator has put its file there.
    const outcome = from === 'empty' ? 'replaced' : 'followed';
    const check =
      from === 'empty' ? isReplaced : (_old: Node, replica: Node) => hasKeys(replica, 1);

    test(`is ${outcome} under Sentinel if it is an ${from} Redis`, async (t) => {
      const [primary, replica] = await Promise.all([nodeOf(t, redis), nodeOf(t, starling)]);
      await replicateFrom(replica, primary);
      await fill(primary, replica, from);
      await watch(t, ownSentinel, [`sentinel monitor ours 127.0.0.1 ${primary.port} 1`]);
      await check(await restarted(t, primary), replica);
    });

    test(`is ${outcome} in a cluster if it is an ${from} Redis`, async (t) => {
      const busPorts = [`${await freePort()}`, `${await freePort()}`];
      const args = busPorts.map((port) => ['--cluster-enabled', 'yes', '--cluster-port', port]);
      const primary = await nodeOf(t, redis, args[0]);
      const replica = await nodeOf(t, starling, args[1]);
      await primary.peer.text('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
      await replica.peer.text('CLUSTER', 'MEET', '127.0.0.1', `${primary.port}`, busPorts[0]);
      for (const { peer } of [primary, replica]) {
        await until(async () => (await peer.text('CLUSTER', 'INFO')).includes('cluster_state:ok'));
      }
      await replica.peer.text('CLUSTER', 'REPLICATE', await primary.peer.text('CLUSTER', 'MYID'));
      await linked(replica);
      await until(async () => (await primary.peer.text('CLUSTER', 'NODES')).includes(' slave '));
      await fill(primary, replica, from);
      await check(await restarted(t, primary, args[0]), replica);
    });
  }

  test('is followed in plain replication, unless the replica refuses', async (t) => {
    const primary = await nodeOf(t, redis);
    const replica = await nodeOf(t, starling, ['--replica-on-rollback', 'refuse']);
    await replicateFrom(replica, primary);
    await fill(primary, replica, 'older');
    await restarted(t, primary);
    await until(async () => (await info(replica, 'master_rollback')) === 'refused');
    assert.match(await info(replica, 'db0'), /^keys=2,/);
    await replica.peer.text('CONFIG', 'SET', 'replica-on-rollback', 'auto');
    await hasKeys(replica, 1);
    assert.equal(await info(replica, 'primary_rollbacks'), '1');
  });
});

describe('the evidence of a restart', { concurrency: 2 }, () => {
  const shell = ({ peer }: Node, line: string) =>
    execSync(line, { cwd: peer.directory, encoding: 'latin1' });

  async function watchedPair(t: TestContext, quorum = 1): Promise<[Node, Node, Peer]> {
    const [primary, replica] = await Promise.all([nodeOf(t, starling), nodeOf(t, starling)]);
    await replicateFrom(replica, primary);
    await fill(primary, replica, 'older');
    const monitor = `sentinel monitor ours 127.0.0.1 ${primary.port} ${quorum}`;
    const sentinel = await watch(t, ownSentinel, [monitor]);
    await until('the primary knows of its Sentinel', () =>
      shell(primary, 'cat .dump.rdb.state').includes('"sentinels":1'),
    );
    return [primary, replica, sentinel];
  }

  /** Starts the primary, and waits until the replica has its older data and its log says why. */
  async function isRestored(t: TestContext, [primary, replica]: Node[], reason: string) {
    const { peer } = await started(t, primary);
    await hasKeys(replica, 1);
    const line = `The data files count as restored: ${reason}`;
    await until(`the primary logs "${line}"`, () => peer.log.includes(line));
  }

  test('chown, chmod and a hard link are no restore, and the loaded file is kept', async (t) => {
    const [primary, replica] = await watchedPair(t);
    await kill(primary);
    shell(primary, 'chown -R $(id -u) . && chmod -R g+w . && ln dump.rdb link');
    const old = await started(t, primary);
    await isReplaced(old, replica);
    await linked(old);
    assert.equal(shell(old, 'cat dump.rdb.previous-*'), shell(old, 'cat link'));
  });

  test('SHUTDOWN NOSAVE restores a file that nothing has touched', async (t) => {
    const [primary, replica] = await watchedPair(t);
    const client = await Client.connect(t, primary.port);
    await assert.rejects(client.run('SHUTDOWN', 'NOSAVE'));
    await isRestored(t, [primary, replica], 'this server was stopped with SHUTDOWN NOSAVE');
  });

  const replaceAll = 'for f in dump.rdb .dump.rdb.state; do cp -p $f new && mv new $f; done';
  const archive = 'tar -cf all dump.rdb .dump.rdb.state && rm dump.rdb .*.state && tar -xf all';
  for (const line of [replaceAll, archive]) {
    test(`a directory that is moved after a crash costs no write (${line})`, async (t) => {
      const [primary, replica] = await watchedPair(t);
      await kill(primary);
      shell(primary, line);
      await isReplaced(await started(t, primary), replica);
    });
  }

  test('an older directory that is put back and touched is a restore', async (t) => {
    const [primary, replica] = await watchedPair(t);
    shell(primary, 'mkdir backup && cp -p dump.rdb .dump.rdb.state backup');
    await primary.peer.text('SAVE');
    await kill(primary);
    shell(primary, 'cp -pR backup/. . && touch -c appendonlydir/* dump.rdb');
    await isRestored(t, [primary, replica], 'the RDB file is not the one that this server left');
  });

  test('with replica-on-rollback refuse, a copy without times costs no write', async (t) => {
    const [primary, replica, sentinel] = await watchedPair(t);
    await sentinel.text('SENTINEL', 'DEBUG', 'info-period', '500');
    await kill(primary);
    shell(primary, replaceAll.replace('cp -p', 'cp'));
    await replica.peer.text('CONFIG', 'SET', 'replica-on-rollback', 'refuse');
    const old = await started(t, primary);
    await until('the Sentinel knows', () => sentinel.log.includes('+master-rollback'));
    await assert.rejects(old.peer.text('SET', 'saved', 'too-early'), /MASTERDOWN .* copied/);
    await replica.peer.text('REPLICAOF', 'NO', 'ONE');
    await isReplaced(old, replica);
  });

  test('with semi-synchronous writes, a failover follows SHUTDOWN NOSAVE', async (t) => {
    const [primary, replica] = await watchedPair(t);
    await primary.peer.run(['CONFIG', 'SET', 'repl-sync-replicas', '1'], ['SET', 'later', '2']);
    const client = await Client.connect(t, primary.port);
    await assert.rejects(client.run('SHUTDOWN', 'NOSAVE'));
    await isReplaced(await started(t, primary, ['--repl-sync-replicas', '1']), replica);
  });

  test('without a quorum, the primary takes writes while the replica still waits', async (t) => {
    const [primary, replica] = await watchedPair(t, 2);
    const { peer } = await restarted(t, primary);
    await until(async () => (await replica.peer.text('CLIENT', 'LIST')).includes('-noquorum'));
    await until(async () => (await peer.run(['MSET', 'a', '1', 'b', '1']))[0].startsWith('+OK'));
    assert.match(await info(replica, 'db0'), /^keys=2,/);
    await hasKeys(replica, 3);
  });

  test('a DEL that reaches an empty primary before its replica is in the ledger', async (t) => {
    const primary = await nodeOf(t, starling);
    const replica = await nodeOf(t, starling, ['--replica-on-rollback', 'refuse']);
    await replicateFrom(replica, primary);
    await fill(primary, replica, 'empty');
    await replica.peer.text('CONFIG', 'SET', 'masterauth', 'wrong');
    const empty = await restarted(t, primary);
    assert.equal(await empty.peer.text('DEL', 'saved'), '0');
    await replica.peer.text('CONFIG', 'SET', 'masterauth', '');
    await until(async () => (await info(empty, 'repl_backlog_active')) === '1');
    await replica.peer.text('REPLICAOF', 'NO', 'ONE');
    await replicateFrom(empty, replica);
    await replica.peer.text('REPLICATION', 'REPLAY', 'ALL', shell(empty, 'cat lost-writes-*'));
    assert.equal(await replica.peer.text('EXISTS', 'saved'), '0');
  });

  test('the end of a chain keeps its data if the servers above restart empty', async (t) => {
    const args = ['--replica-on-rollback', 'refuse', '--repl-diskless-load', 'swapdb'];
    const [first, second, third] = await Promise.all(
      [1, 2, 3].map(() => nodeOf(t, starling, args)),
    );
    await replicateFrom(second, first);
    await replicateFrom(third, second);
    await fill(first, third, 'empty');
    await kill(second);
    await restarted(t, first, args);
    await started(t, second, [...args, '--replicaof', '127.0.0.1', `${first.port}`]);
    await until(async () => (await info(third, 'master_rollback')) === 'refused');
    assert.match(await info(third, 'db0'), /^keys=2,/);
  });

  const released = process.env.STARLING_RELEASED;
  test('an AOF that CONFIG SET enabled in the last release is loaded', {
    skip: !released,
  }, async (t) => {
    for (const command of ['PING', 'SAVE']) {
      const node = await nodeOf(t, released ?? '');
      await node.peer.run([command], ['CONFIG', 'SET', 'appendonly', 'yes'], ['SET', 'k', '1']);
      await node.peer.end();
      shell(node, 'chown -R $(id -u) .');
      const { peer } = await started(t, { ...node, kind: starling });
      assert.equal(await peer.text('DBSIZE'), '1');
    }
  });

  test('an AOF that CONFIG SET enables after each restart is loaded each time', async (t) => {
    let node = await nodeOf(t, starling);
    await node.peer.run(['INCR', 'runs'], ['SAVE']);
    for (const runs of ['2', '3']) {
      await node.peer.text('CONFIG', 'SET', 'appendonly', 'yes');
      await until(async () => (await info(node, 'aof_rewrite_in_progress')) === '0');
      await node.peer.text('INCR', 'runs');
      node = await restarted(t, node);
      assert.equal(await node.peer.text('GET', 'runs'), runs);
    }
  });

  for (const [line, keys] of [
    ['cp -p backup dump.rdb && touch dump.rdb', '1'],
    ['chown -R $(id -u) .', '2'],
  ]) {
    test(`${line} leaves ${keys} of 2 keys if CONFIG SET enabled the AOF`, async (t) => {
      const node = await nodeOf(t, starling);
      await node.peer.run(['SET', 'a', '1'], ['SAVE'], ['CONFIG', 'SET', 'appendonly', 'yes']);
      await until(async () => (await info(node, 'aof_rewrite_in_progress')) === '0');
      await node.peer.text('SET', 'b', '1');
      shell(node, 'cp -p dump.rdb backup');
      await node.peer.end();
      shell(node, line);
      const { peer } = await started(t, node);
      assert.equal(await peer.text('DBSIZE'), keys);
    });
  }

  for (const [line, keys] of [
    ['rm -r appendonlydir && cp -R backup appendonlydir', '1'],
    ['cp -p backup/* appendonlydir && touch appendonlydir/*', '1'],
    ['chown -R $(id -u) .', '0'],
  ]) {
    test(`${line} leaves ${keys} of the AOF's keys after a run without the AOF`, async (t) => {
      const node = await nodeOf(t, starling, ['--appendonly', 'yes']);
      await node.peer.text('SET', 'k', '1');
      await node.peer.run(['CONFIG', 'SET', 'appendonly', 'no'], ['FLUSHDB'], ['SAVE']);
      shell(node, 'cp -pR appendonlydir backup');
      await node.peer.end();
      shell(node, line);
      const { peer } = await started(t, node, ['--appendonly', 'yes']);
      assert.equal(await peer.text('DBSIZE'), keys);
    });
  }
});

describe("the README's table of failures", { concurrency: 2 }, () => {
  for (const kind of [process.env.STARLING_REDIS_LATEST ?? redis, starling]) {
    const keeps = kind === starling;
    const outcome = keeps ? 'Starling keeps its data' : 'Redis loses its data';

    test(`${outcome} if a primary restarts empty under Sentinel`, async (t) => {
      const [primary, replica] = await Promise.all([nodeOf(t, kind), nodeOf(t, kind)]);
      await replicateFrom(replica, primary);
      await fill(primary, replica, 'empty');
      const sentinel = keeps ? ownSentinel : ['redis-sentinel'];
      await watch(t, sentinel, [`sentinel monitor ours 127.0.0.1 ${primary.port} 1`]);
      const empty = await restarted(t, primary);
      if (keeps) await isReplaced(empty, replica);
      else await until('the replica is empty', async () => (await info(replica, 'db0')) === '');
    });

    test(`${outcome} if it restarts with the AOF newly enabled`, async (t) => {
      const node = await nodeOf(t, kind);
      await node.peer.text('SET', 'saved', '1');
      await node.peer.text('SAVE');
      const { peer } = await restarted(t, node, ['--appendonly', 'yes']);
      assert.equal(await peer.text('DBSIZE'), keeps ? '1' : '0');
    });

    test(`${outcome} if REPLICAOF names the wrong server`, async (t) => {
      const [node, wrong] = await Promise.all([
        nodeOf(t, kind, ['--save', '3600 1']),
        nodeOf(t, redis),
      ]);
      const { peer } = node;
      await peer.text('SET', 'precious', '1');
      await peer.text('SAVE');
      await replicateFrom(node, wrong);
      await peer.end();
      const isKept = readdirSync(peer.directory)
        .filter((name) => name.startsWith('dump.rdb'))
        .some((name) => readFileSync(join(peer.directory, name)).includes('precious'));
      assert.equal(isKept, keeps);
    });
  }
});
