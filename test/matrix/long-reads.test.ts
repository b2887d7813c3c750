/** Every long read, interleaved with every command on its key, with syncs and with role changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { Digester } from '../../src/database/engine/digest.ts';
import { answerOf } from '../../src/platforms/sim/answer.ts';
import { impatient, numbers, slicedReads, Twins } from '../../src/server/scheduling/testing.ts';
import type { TestServer } from '../../src/server/testing.ts';
import { raftGroup } from './cluster-states.ts';
import { limits } from './data.ts';
import { describe, drawRequest, type Request } from './requests.ts';
import { type Node, Stage } from './stage.ts';
import { table } from './table.ts';

const directives = Object.fromEntries(
  limits.flatMap((word, i) => (i % 2 === 0 ? [[word.slice(2), limits[i + 1]]] : [])),
);

function interleave(twins: Twins, request: Request, random: Prng): void {
  const { isTransaction, prefix, setup, words } = request;
  const reset = [['FLUSHALL'], ['MSET', 'a', '1', 'b', '2'], ...setup];
  const keys = words.filter((word) => word.startsWith(prefix));
  twins.run(reset);
  const reads = keys.flatMap((key) => {
    const type = twins.run([['TYPE', key]])[0].slice(1, -2);
    return (slicedReads[type] ?? []).map((read) => read.replaceAll('@', key));
  });
  for (const read of [...reads, ...slicedReads.any]) {
    for (const mayWait of request.entry.flags.includes('readonly') ? [true] : [true, false]) {
      const event = (server: TestServer) => {
        const client = mayWait ? server.connect() : impatient(server);
        for (const line of isTransaction ? [['MULTI'], words, ['EXEC']] : [words])
          client.say(...line);
        return [client];
      };
      const what = `${read} and ${describe(request)}`;
      twins.run(reset);
      assert.deepEqual(...twins.play({ read, iterations: random.below(2), event }), what);
      const [sliced, serial] = [twins.sliced, twins.serial].map(({ server }) =>
        new Digester(server.engine.keyspace).dataSet(),
      );
      assert.deepEqual(sliced, serial, what);
    }
  }
}

test('a long read and any command on its key behave as if they ran one after the other', () => {
  const random = new Prng(Number(process.env.STARLING_PROPERTY_SEED ?? 1));
  const twins = new Twins(directives);
  // MIGRATE needs a network.
  const entries = table.filter(({ name, reach }) => /keys|sweep/.test(reach) && name !== 'migrate');
  for (const entry of entries) {
    for (const life of (['lasting', 'expiring fields', 'expiring'] as const).slice(
      0,
      extent(2, 3),
    )) {
      interleave(twins, drawRequest(entry, { size: 'large', life }, random), random);
    }
  }
  const names = Object.values(slicedReads).flatMap((reads) => reads.map((it) => it.split(' ')[0]));
  assert.deepEqual(twins.interrupted, new Set(names));
});

const size = 1000;
const fill = [
  `HSET hash ${numbers(size, (i) => `m${i} ${i}`)}`,
  `SADD set ${numbers(size)}`,
  `ZADD zset ${numbers(size, (i) => `0 m${i}`)}`,
  `RPUSH list ${numbers(size)}`,
  ...Array.from({ length: size }, (_, i) => `XADD stream 1-${i + 1} f ${i}`),
  `MSET ${numbers(size, (i) => `m${i} ${i}`)}`,
].map((line) => line.split(' '));
const follow = (replica: Node, primary: Node): void => {
  replica.order(`REPLICAOF ${primary.machine.address} 6379`);
  replica.await('INFO replication', /master_link_status:up/);
};

interface Change {
  readonly writable: Node;
  readonly read: Node;
  happen(): void;
}

function pair(stage: Stage): Node[] {
  const nodes = ['primary', 'replica'].map((name) => stage.add(name).boot());
  follow(nodes[1], nodes[0]);
  return nodes;
}

const fullSync =
  (load: string) =>
  (stage: Stage): Change => {
    const [read, other] = ['a', 'b'].map((name) =>
      stage.add(name, '--repl-diskless-load', load).boot(),
    );
    other.order('SET other 1');
    return { writable: read, read, happen: () => follow(read, other) };
  };
const transfer =
  (at: number) =>
  (stage: Stage): Change => {
    const members = raftGroup(stage, ['m1', 'm2']);
    return {
      writable: members[0],
      read: members[at],
      happen: () => members[0].order('RAFT TRANSFER'),
    };
  };

const changes: Record<string, (stage: Stage) => Change> = {
  'a full sync from disk': fullSync('disabled'),
  'a full sync that swaps the databases': fullSync('swapdb'),
  'writes from the primary'(stage) {
    const [writable, read] = pair(stage);
    const lines = [
      'LPOP list 900',
      'ZPOPMIN zset 900',
      'SPOP set 900',
      'DEL hash m1 m2',
      'XTRIM stream MAXLEN 1',
    ];
    return { writable, read, happen: () => writable.askAll(lines.map((line) => line.split(' '))) };
  },
  'a promotion'(stage) {
    const [writable, read] = pair(stage);
    return { writable, read, happen: () => read.order('REPLICAOF NO ONE') };
  },
  'a failover'(stage) {
    const [read] = pair(stage);
    return { writable: read, read, happen: () => read.order('FAILOVER') };
  },
  'a reload'(stage) {
    const read = stage.add('alone').boot();
    return { writable: read, read, happen: () => read.order('DEBUG RELOAD') };
  },
  'a change of the Raft leader, on the leader': transfer(0),
  'a change of the Raft leader, on a follower': transfer(1),
};

for (const [name, form] of Object.entries(changes)) {
  test(`long reads return their whole data across ${name}`, () => {
    const stage = new Stage(1);
    const { happen, read, writable } = form(stage);
    writable.askAll(fill);
    read.await('EXISTS m0', /1/);
    const reads = Object.entries(slicedReads).map(([type, lines]) =>
      lines[type === 'any' ? 1 : 0].replace('@', type).split(' '),
    );
    const sorted = (answer: unknown): string => String(answer).split(',').sort().join();
    const expected = read.askAll(reads).map(sorted);
    for (const node of stage.nodes) node.order('CONFIG SET scheduler-slice-elements 1');
    stage.world.turnUs = 1000;
    const clients = reads.map((words) => read.send([words]));
    const isReading = ({ server }: Node): boolean => server.engine.reads.count === reads.length;
    stage.until('all reads run', () => stage.nodes.some(isReading), 1);
    happen();
    stage.until('all reads end', () => clients.every(({ isDone }) => isDone));
    assert.deepEqual(
      clients.map(({ replies }) => sorted(answerOf(replies[0]))),
      expected,
    );
  });
}
