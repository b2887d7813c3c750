/** Each kind of snapshot and of writer, in the simulator, with too little memory for the copies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../src/base/prng.ts';
import { digestOfRdb } from '../../src/sim/snapshots/testing.ts';
import type { Client } from './client.ts';
import { raftGroup } from './cluster-states.ts';
import { type Node, Stage } from './stage.ts';

const MB = 2 ** 20;
const keys = 1000;
const valueBytes = 8000;
/** This is within the reserve, so a snapshot gets only the minimum of 2 MB. */
const freeBytes = 9 * MB;

function overwriteAll(node: Node, letter: string): Client {
  const value = letter.repeat(valueBytes);
  const random = new Prng(letter.charCodeAt(0));
  const order = Array.from({ length: keys }, (_, key) => [random.next32(), key]);
  order.sort(([a], [b]) => a - b);
  return node.send(order.map(([, key]) => ['SET', `key:${key}`, value]));
}

function finish(stage: Stage, client: Client, watch = () => {}): void {
  stage.until('the writes are done', () => watch() ?? client.isDone, 100);
  assert.equal(client.replies.filter(({ is }) => is !== 'error').length, keys);
}

function limitMemory(node: Node, keyDelayUs: number): void {
  const { platform, snapshots } = node.server;
  platform.host.memoryLimitBytes = () => 100 * MB;
  platform.host.memoryChargedBytes = () =>
    100 * MB - freeBytes + snapshots.copiedBytes + snapshots.reusableBytes;
  node.order(`CONFIG SET rdb-key-save-delay ${keyDelayUs}`);
}

function follow(replica: Node, primary: Node): void {
  replica.order(`REPLICAOF ${primary.machine.address} 6379`);
}

/** Each returns the server that saves, and the one that gets the writes. */
const roles: Record<string, (stage: Stage) => Node[]> = {
  'a primary': (stage) => Array(2).fill(stage.add('primary').boot()),
  'a replica': (stage) => {
    const nodes = ['replica', 'primary'].map((name) => stage.add(name).boot());
    follow(nodes[0], nodes[1]);
    nodes[0].await('INFO replication', /master_link_status:up/);
    return nodes;
  },
  'a Raft leader': (stage) => raftGroup(stage, ['m1', 'm2']),
  'a Raft follower': (stage) => raftGroup(stage, ['m1', 'm2']).reverse(),
};

for (const [role, form] of Object.entries(roles)) {
  test(`${role} slows a flood of writes, answers PING, and saves an exact file`, () => {
    const stage = new Stage(1);
    const [saver, entry] = form(stage);
    finish(stage, overwriteAll(entry, 'a'));
    stage.world.advance(1500);
    limitMemory(saver, 6000);
    const { engine, snapshots, writePace } = saver.server;
    const digest = saver.ask('DEBUG DIGEST');
    saver.order('BGSAVE');
    finish(stage, overwriteAll(entry, 'b'), () => {
      for (const { carrier } of engine.sessions.values()) assert.ok(carrier.queryBytes < 5 * MB);
      const startUs = stage.world.nowUs;
      assert.equal(saver.ask('PING'), 'PONG');
      assert.ok(stage.world.nowUs - startUs < 200_000);
    });
    saver.await('INFO persistence', /rdb_bgsave_in_progress:0/);
    assert.ok(writePace.waitedUs > 1e6, `waited ${writePace.waitedUs} µs`);
    assert.ok(snapshots.copiedBytes < 3 * MB, `copied ${snapshots.copiedBytes}`);
    assert.equal(digestOfRdb(saver.machine.disk.contentOf('/dump.rdb')!), digest);
    stage.world.advance(1500);
    assert.equal(saver.ask('DEBUG DIGEST'), entry.ask('DEBUG DIGEST'));
  });
}

const jobs: Record<string, [start: (node: Node, stage: Stage) => void, success: string]> = {
  save: [(node) => node.order('BGSAVE'), 'Background saving terminated with success'],
  rewrite: [(node) => node.order('BGREWRITEAOF'), 'Background AOF rewrite finished successfully'],
  'full sync': [
    (node, stage) => follow(stage.add('replica').boot(), node),
    'Background RDB transfer terminated with success',
  ],
};

for (const [job, [start, success]] of Object.entries(jobs)) {
  test(`a ${job} that cannot advance is cancelled and repeated, and no write fails`, () => {
    const stage = new Stage(1);
    const node = stage.add('primary', '--save', '3600', '1').boot();
    finish(stage, overwriteAll(node, 'a'));
    limitMemory(node, 100_000_000);
    start(node, stage);
    stage.until('the job runs', () => node.server.snapshots.keysSeen > 0);
    finish(stage, overwriteAll(node, 'b'));
    assert.match(node.ask('INFO persistence'), /snapshot_memory_cancellations:1\s/);
    node.order('CONFIG SET rdb-key-save-delay 0');
    stage.until('it succeeds', () => node.machine.lines.some((line) => line.includes(success)));
    stage.world.advance(2000);
    assert.equal(new Set(stage.nodes.map((one) => one.ask('DEBUG DIGEST'))).size, 1);
  });
}
