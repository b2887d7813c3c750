/**
 * Tests search in a simulated cluster. Queries must cover all shards, and every shard must have the
 * index definitions.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import { catalogOf } from '../../../database/types/search/catalog/catalog.ts';
import { schemaDump } from '../../../database/types/search/storage/testing.ts';
import { type Answer, answerOf } from '../answer.ts';
import { ClusterMember } from '../cluster/member.ts';
import { isPrimary, TestCluster } from '../cluster/testing.ts';
import { RequestClient } from '../request-client.ts';
import { serverPort } from '../simulation.ts';
import { type Ask, createIndex, createReader, isForReader, SearchModel } from './testing.ts';

const seeds = Number(process.env.STARLING_SEARCH_SEEDS ?? 1);

class SearchCluster extends TestCluster {
  readonly #platform = this.world.addMachine('client').boot();
  #requestClient = new RequestClient(this.#platform);

  /**
   * Returns a function that sends commands to one node. To use a separate connection, pass a new
   * `requestClient`.
   */
  on({ machine }: ClusterMember, requestClient = this.#requestClient): Ask {
    return (...words) => {
      let response: Answer | undefined;
      requestClient.ask(machine.address, words, (reply) => {
        response = reply === undefined ? '-lost' : answerOf(reply);
      });
      this.until(() => response !== undefined);
      return response as Answer;
    };
  }

  run(member: ClusterMember, line: string, ...more: RequestWord[]): Answer {
    return this.on(member)(...line.split(' '), ...more);
  }

  ok(member: ClusterMember, line: string, ...more: RequestWord[]): void {
    assert.equal(this.run(member, line, ...more), 'OK', line);
  }

  /** Sends a command without waiting. The reply is added to the returned array when it arrives. */
  start({ machine }: ClusterMember, line: string): Answer[] {
    const responses: Answer[] = [];
    new RequestClient(this.#platform).ask(machine.address, line.split(' '), (reply) => {
      responses.push(reply === undefined ? '-lost' : answerOf(reply));
    });
    return responses;
  }

  boot(member: ClusterMember): void {
    member.boot();
    this.#requestClient = new RequestClient(this.#platform);
  }

  login(member: ClusterMember, user: string): Ask {
    const ask = this.on(member, new RequestClient(this.#platform));
    assert.equal(ask('AUTH', user, 'any'), 'OK');
    return ask;
  }

  /** Follows redirections. */
  readonly routed: Ask = (...words) => {
    let response = this.on(this.members.find(({ server }) => server)!)(...words);
    for (;;) {
      const [, kind, host] = /^-(MOVED|ASK) \d+ (\S+):/.exec(String(response)) ?? [];
      if (kind === undefined) return response;
      const ask = this.on(this.members.find(({ machine }) => machine.address === host)!);
      if (kind === 'ASK') ask('ASKING');
      response = ask(...words);
    }
  };

  /**
   * Migrates a slot. If `between` is given, the keys are moved one at a time and `between` is
   * called after each. Otherwise the slot is migrated atomically.
   */
  move(slot: number, [from, to]: ClusterMember[], between?: () => void): void {
    const [source, target] = [from, to].map(({ cluster }) => cluster!.myself.id);
    if (between === undefined) {
      this.ok(from, `CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${target}`);
      return;
    }
    this.ok(to, `CLUSTER SETSLOT ${slot} IMPORTING ${source}`);
    this.ok(from, `CLUSTER SETSLOT ${slot} MIGRATING ${target}`);
    for (const key of this.run(from, `CLUSTER GETKEYSINSLOT ${slot} 100`) as string[]) {
      this.run(from, `MIGRATE ${to.machine.address} ${serverPort} ${key} 0 5000`);
      between();
    }
    for (const member of [to, from]) this.ok(member, `CLUSTER SETSLOT ${slot} NODE ${target}`);
  }

  untilOwner(slot: number, { cluster }: ClusterMember): void {
    const knows = (one: ClusterMember) =>
      one.cluster === undefined || one.cluster.slots.owners[slot]?.id === cluster!.myself.id;
    this.until(() => this.members.every(knows));
  }
}

const schema = 't TEXT c TAG n NUMERIC v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2';
const create = `FT.CREATE idx SCHEMA ${schema}`;
const countAll = 'FT.SEARCH idx * LIMIT 0 0';
const origin = ['PARAMS', 2, 'v', Uint8Array.of(0, 0)];
/** The hash tags map to slots 3300, 7365 and 15495, one in each shard. */
const keyOf = (n: number): string => `{${'bca'[n % 3]}}${n}`;

/** Creates a cluster with twelve documents, distributed round-robin over the shards. */
function filled(replicasEach = 0): SearchCluster {
  const cluster = new SearchCluster(replicasEach);
  cluster.ok(cluster.members[1], create);
  for (let n = 0; n < 12; n++) {
    const fields = ['t', n === 5 ? 'walnut' : 'almond', 'c', `c${n % 4}`, 'n', n];
    assert.equal(cluster.routed('HSET', keyOf(n), ...fields, 'v', Uint8Array.of(n, 0)), 4);
  }
  return cluster;
}

function field(pairs: Answer, name: string): Answer {
  const list = pairs as Answer[];
  return list[list.indexOf(name) + 1];
}

test('searches and aggregations merge the matches of all shards', () => {
  const cluster = filled();
  const run = (line: string, ...more: RequestWord[]) =>
    cluster.run(cluster.members[2], line, ...more);
  const rows = (...numbers: number[]) => numbers.map((n) => ['n', String(n)]);
  const page = run('FT.SEARCH idx * NOCONTENT SORTBY n DESC LIMIT 1 3');
  assert.deepEqual(page, [12, ...[10, 9, 8].map(keyOf)]);
  const knn = ['*=>[KNN 4 @v $v]', 'DIALECT', 2, ...origin];
  const nearest = run('FT.SEARCH idx', ...knn, 'NOCONTENT', 'SORTBY', 'n', 'DESC', 'LIMIT', 0, 2);
  assert.deepEqual(nearest, [4, keyOf(3), keyOf(2)]);
  const sum = ['GROUPBY', 0, 'REDUCE', 'SUM', 1, '@n', 'AS', 'n'];
  assert.deepEqual(run('FT.AGGREGATE idx', ...knn, ...sum), [1, ...rows(6)]);
  const sorted = run('FT.AGGREGATE idx * LOAD 1 @n FILTER @n>2 SORTBY 2 @n ASC LIMIT 1 3');
  assert.deepEqual(sorted, [9, ...rows(4, 5, 6)]);
  assert.deepEqual(run('FT.AGGREGATE idx * LIMIT 0 0'), [12]);
  const groups = run('FT.AGGREGATE idx * GROUPBY 1 @c REDUCE AVG 1 @n AS n SORTBY 2 @n DESC MAX 1');
  assert.deepEqual(groups, [4, ['c', 'c3', 'n', '7']]);
  const paged = run('FT.AGGREGATE idx * LOAD 1 @n SORTBY 2 @n ASC MAX 7 WITHCURSOR COUNT 4');
  const [first, id] = paged as Answer[];
  assert.deepEqual(first, [12, ...rows(0, 1, 2, 3)]);
  assert.deepEqual(run(`FT.CURSOR READ idx ${id}`), [[12, ...rows(4, 5, 6)], 0]);
  const hybrid = run('FT.HYBRID idx SEARCH walnut VSIM @v $v KNN 2 K 2', ...origin);
  const keys = (field(hybrid, 'results') as Answer[]).map((row) => field(row, '__key'));
  assert.deepEqual(keys.toSorted(), [0, 1, 5].map(keyOf).sort());
  assert.equal(keys[2], keyOf(1));
  assert.equal(
    run('FT.SEARCH nothing *'),
    '-SEARCH_INDEX_NOT_FOUND Index not found: nothing: no such index',
  );
  assert.match(
    String(run('FT.SEARCH idx * SORTBY x')),
    /^-SEARCH_PROP_NOT_FOUND Property `x` not loaded/,
  );
});

test('a profile has the merged result and the counters of each shard', () => {
  const cluster = filled();
  const run = (line: string, ...more: RequestWord[]) =>
    cluster.run(cluster.members[2], line, ...more) as Answer[];
  const shards = (profile: Answer) => field(profile, 'Shards') as Answer[];
  const counter = (shard: Answer) => field(field(shard, 'Iterators profile'), 'Counter');
  const deep = `${'(almond|(almond '.repeat(40)}walnut${'))'.repeat(40)}`;
  for (const [kind, ...words] of [
    ['SEARCH', deep, 'SORTBY', 'n', 'DIALECT', 2],
    ['AGGREGATE', 'almond', 'GROUPBY', 0, 'REDUCE', 'COUNT', 0],
  ]) {
    const [result, profile] = run(`FT.PROFILE idx ${kind} QUERY`, ...words);
    assert.deepEqual(result, run(`FT.${kind} idx`, ...words));
    assert.deepEqual(shards(profile).map(counter).sort(), [3, 4, 4]);
    const stages = field(shards(profile)[0], 'Result processors profile') as Answer[];
    assert.equal(field(stages[0], 'Type'), 'Index');
    assert.ok(Number(field(field(profile, 'Coordinator'), 'Total coordinator time')) > 0);
  }
  const hybrid = run('FT.PROFILE idx HYBRID QUERY SEARCH walnut VSIM @v $v KNN 2 K 2', ...origin);
  assert.equal(field(hybrid, 'total_results'), 3);
  const counters = shards(hybrid[8]).map((shard) =>
    ['SEARCH', 'VSIM'].map((name) => counter(field(shard, name))).join(),
  );
  assert.deepEqual(counters.sort(), ['0,2', '0,2', '1,2']);
});

test('FT.MGET finds documents on all shards, also while they move', () => {
  const cluster = filled();
  const [first, second] = cluster.members;
  const check = (): void => {
    const found = cluster.run(second, 'FT.MGET idx', ...[5, 0, 99, 1, 9, 0].map(keyOf));
    const numbers = (found as Answer[]).map((fields) => fields && field(fields, 'n'));
    assert.deepEqual(numbers, ['5', '0', null, '1', '9', '0']);
    assert.equal(field(cluster.routed('FT.GET', 'idx', keyOf(9)), 'n'), '9');
  };
  check();
  cluster.move(3300, [first, second], check);
});

test('tags, spelling and statistics cover all shards', () => {
  const cluster = filled();
  const run = (line: string, ...more: RequestWord[]) =>
    cluster.run(cluster.members[0], line, ...more);
  cluster.routed('HSET', '{a}rare', 'c', 'rare');
  assert.deepEqual(run('FT.TAGVALS idx c'), ['c0', 'c1', 'c2', 'c3', 'rare']);
  assert.equal(run('FT.DICTADD nuts almonk'), 1);
  const terms = ['TERMS', 'INCLUDE', 'nuts', 'FULLSCOREINFO'];
  const [total, ...words] = run('FT.SPELLCHECK idx', 'walnut almont', ...terms) as Answer[];
  assert.deepEqual([total, words.length], [13, 1]);
  assert.equal(String(words[0]), 'TERM,almont,11,almond,0,almonk');
  for (const key of ['{c}bad', '{a}bad']) cluster.routed('HSET', key, 'n', 'text');
  const info = run('FT.INFO idx');
  assert.deepEqual([field(info, 'num_docs'), field(info, 'hash_indexing_failures')], [13, 2]);
  assert.equal(field(field(info, 'Index Errors'), 'last indexing error key'), '{c}bad');
  assert.deepEqual([field(info, 'percent_indexed'), field(info, 'indexing')], ['1', 0]);
  const failures = (run('FT.INFO idx FAILURES') as Answer[]).map((one) => field(one, 'key'));
  assert.deepEqual(failures, ['{c}bad', '{a}bad']);
});

test('a query waits for a shard that is building the index', () => {
  const cluster = new SearchCluster(0);
  const [first, , third] = cluster.members;
  cluster.run(third, 'EVAL', "for i=1,7000 do redis.call('HSET','{a}'..i,'n',i) end", 1, '{a}');
  // With background work paused, the index build advances by only one short step per query.
  third.server!.engine.switches.pausesCron = true;
  cluster.ok(first, create);
  assert.equal(field(cluster.run(first, 'FT.INFO idx'), 'indexing'), 1);
  assert.deepEqual(cluster.run(first, countAll), [7000]);
});

test('changes reach all primaries and replicas, and survive a restart and a failover', () => {
  const cluster = filled(1);
  const { members } = cluster;
  cluster.ok(members[2], 'FT.ALTER idx SCHEMA ADD t AS again TAG');
  cluster.ok(members[0], 'FT.ALIASADD current idx');
  cluster.ok(members[1], 'FT.SYNUPDATE idx nuts walnut pecan');
  assert.equal(cluster.run(members[2], 'FT.DICTADD words one two'), 2);
  assert.equal(cluster.run(members[1], 'FT.DICTDEL words one'), 1);
  cluster.ok(members[1], 'FT._RESTOREIFNX SCHEMA 24', schemaDump('other SCHEMA t TEXT'));
  assert.deepEqual(cluster.run(members[2], 'FT.SEARCH other almond LIMIT 0 0'), [11]);
  cluster.ok(members[2], 'FT.DROPINDEX other');
  const check = (): void => {
    for (const member of members.filter(({ server }) => server)) {
      assert.deepEqual(cluster.run(member, 'FT._LIST'), ['idx']);
      assert.deepEqual(cluster.run(member, 'FT.DICTDUMP words'), ['two']);
      assert.deepEqual(cluster.run(member, 'FT.ALIASLIST idx'), ['current']);
      const found = cluster.run(member, 'FT.SEARCH current', 'pecan @again:{walnut}', 'NOCONTENT');
      assert.deepEqual(found, [1, keyOf(5)]);
    }
  };
  cluster.advance(50);
  check();
  cluster.run(members[1], 'BGREWRITEAOF');
  cluster.advance(500);
  for (const member of [members[1], members[2]]) {
    member.machine.crash();
    cluster.boot(member);
  }
  cluster.until(() => members.every(({ server }) => server?.engine.isLoading === false));
  const versions = members.map(({ server }) => catalogOf(server!.engine.keyspace).version);
  assert.deepEqual([new Set(versions).size, versions[0] > 0], [1, true]);
  cluster.advance(3000);
  cluster.settle();
  check();
  members[0].machine.stop();
  assert.match(String(cluster.run(members[1], countAll)), /^-CLUSTERDOWN Shard \S+ is unreach/);
  cluster.until(() => isPrimary(members[3]));
  cluster.settle();
  check();
  cluster.ok(members[1], 'FT.DROPINDEX current DD');
  cluster.boot(members[0]);
  cluster.advance(3000);
  cluster.settle();
  for (const member of members) {
    assert.deepEqual([cluster.run(member, 'FT._LIST'), cluster.run(member, 'DBSIZE')], [[], 0]);
  }
});

test('a change leaves the content of other indexes alone, also after they were loaded', () => {
  const cluster = filled();
  const { members } = cluster;
  const options = 'PREFIX 2 a b LANGUAGE german SCORE 0.3 STOPWORDS 2 Zu ab NOHL FILTER @n>1';
  const graph = 'VECTOR HNSW 10 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE M 8 EPSILON 0.1';
  const fields = `t TEXT WEIGHT 0.1 PHONETIC dm:en SORTABLE n NUMERIC SORTABLE v ${graph}`;
  cluster.ok(members[1], `FT.CREATE rich ${options} SCHEMA ${fields} g GEO s GEOSHAPE FLAT`);
  cluster.ok(members[1], 'FT.CREATE json ON JSON NOOFFSETS SCHEMA $.a AS a TAG SORTABLE $.b TEXT');
  cluster.ok(members[1], 'FT.SYNUPDATE rich g Nuss Walnuss');
  cluster.run(members[0], 'BGREWRITEAOF');
  cluster.advance(500);
  members[0].machine.crash();
  cluster.boot(members[0]);
  cluster.advance(3000);
  const contents = () =>
    members.flatMap(({ server }) =>
      [...catalogOf(server!.engine.keyspace).entries].map((e) => e.content),
    );
  const before = contents();
  cluster.ok(members[2], 'FT.ALIASADD current idx');
  const kept = contents().filter((content) => content !== undefined && before.includes(content));
  assert.equal(kept.length, 9);
});

test('SKIPINITIALSCAN applies to all shards, and a permitted user can delete documents', () => {
  const cluster = filled();
  const [first, second] = cluster.members;
  cluster.ok(second, 'FT.CREATE late SKIPINITIALSCAN SCHEMA n NUMERIC');
  for (const tag of 'abc') cluster.routed('HSET', `{${tag}}new`, 'n', 1);
  assert.deepEqual(cluster.run(first, 'FT.SEARCH late * LIMIT 0 0'), [3]);
  for (const member of cluster.members) cluster.ok(member, 'ACL SETUSER app on nopass +@all ~*new');
  assert.equal(cluster.login(second, 'app')('FT.DROPINDEX', 'late', 'DD'), 'OK');
  assert.deepEqual(cluster.run(first, countAll), [12]);
});

test('a shard deletes the documents of a large index in the background', () => {
  const cluster = filled(1);
  const [first, , third] = cluster.members;
  cluster.ok(first, 'FT.CREATE late SKIPINITIALSCAN SCHEMA n NUMERIC');
  cluster.run(third, 'EVAL', "for i=1,2500 do redis.call('HSET','{a}x'..i,'n',i) end", 1, '{a}');
  const { switches } = third.server!.engine;
  switches.pausesCron = true;
  const responses = cluster.start(first, 'FT.DROPINDEX late DD');
  cluster.advance(300);
  assert.deepEqual([responses, cluster.run(third, 'DBSIZE')], [[], 2504]);
  switches.pausesCron = false;
  cluster.until(() => responses.length > 0);
  assert.deepEqual([responses, cluster.run(first, countAll)], [['OK'], [12]]);
  cluster.advance(50);
  for (const member of cluster.members) {
    assert.deepEqual(
      [cluster.run(member, 'FT._LIST'), cluster.run(member, 'DBSIZE')],
      [['idx'], 4],
    );
  }
});

test('concurrent changes through different nodes are all applied, each once', () => {
  const cluster = new SearchCluster(0);
  const same = cluster.members.map((member) => cluster.start(member, create));
  const own = cluster.members.map((one, i) => cluster.start(one, `FT.CREATE i${i} SCHEMA a TAG`));
  cluster.until(() => [...same, ...own].flat().length === 6);
  assert.deepEqual(same.flat().sort(), [
    '-SEARCH_INDEX_EXISTS Index already exists',
    '-SEARCH_INDEX_EXISTS Index already exists',
    'OK',
  ]);
  assert.deepEqual(own.flat(), ['OK', 'OK', 'OK']);
  for (const member of cluster.members) {
    assert.deepEqual((cluster.run(member, 'FT._LIST') as string[]).sort(), [
      'i0',
      'i1',
      'i2',
      'idx',
    ]);
  }
});

test('a change fails while a shard is unreachable, and a missed drop is not undone', () => {
  const cluster = filled();
  const [first, second, third] = cluster.members;
  const drop = cluster.start(second, 'FT.DROPINDEX idx');
  cluster.until(() => first.server!.engine.stats.commands.calls[dropId(first)] > 0);
  third.machine.crash();
  cluster.until(() => drop.length > 0);
  const unreachable = `-CLUSTERDOWN Shard ${third.machine.address}:${serverPort} is unreachable`;
  assert.deepEqual(drop, [unreachable]);
  assert.equal(cluster.run(first, 'FT.CREATE other SCHEMA a TAG'), unreachable);
  cluster.boot(third);
  cluster.advance(4000);
  cluster.settle();
  for (const member of cluster.members) assert.deepEqual(cluster.run(member, 'FT._LIST'), []);
});

function dropId({ server }: ClusterMember): number {
  const name = latin1Bytes('ft.dropindex');
  return server!.engine.registry.find(name, 0, name.length)!.id;
}

test('a shard that lost an index gets it back, unless all shards were flushed', () => {
  const cluster = filled();
  const [first, second] = cluster.members;
  for (const flush of ['FLUSHDB', 'FLUSHALL']) {
    cluster.ok(first, flush);
    cluster.routed('HSET', keyOf(0), 'n', 0);
    assert.deepEqual(cluster.run(second, countAll), [9]);
  }
  for (const member of cluster.members) cluster.ok(member, 'FLUSHALL');
  cluster.advance(1500);
  assert.equal(
    cluster.run(second, countAll),
    '-SEARCH_INDEX_NOT_FOUND Index not found: idx: no such index',
  );
});

for (const how of ['atomically', 'key by key']) {
  test(`a new shard has the definitions before slots move to it ${how}`, () => {
    const cluster = filled();
    const [first] = cluster.members;
    const settings = { appendsAlways: false, nodeTimeoutMs: 2000, syncReplicas: 0 };
    const added = new ClusterMember(cluster.world.addMachine('added'), settings);
    added.boot();
    cluster.until(() => added.server !== undefined);
    cluster.ok(first, `CLUSTER MEET ${added.machine.address} ${serverPort}`);
    cluster.advance(4000);
    assert.deepEqual(cluster.run(added, 'FT._LIST'), ['idx']);
    const check = () => assert.deepEqual(cluster.run(added, countAll), [12]);
    cluster.move(3300, [first, added], how === 'atomically' ? undefined : check);
    cluster.untilOwner(3300, added);
    check();
    assert.equal(field(cluster.run(first, 'FT.INFO idx'), 'num_docs'), 12);
  });
}

test("a user's key patterns limit results and deletions on all shards", () => {
  const cluster = filled();
  for (const member of cluster.members) cluster.ok(member, 'ACL SETUSER app on nopass +@all ~*1');
  const ask = cluster.login(cluster.members[0], 'app');
  assert.deepEqual(ask('FT.TAGVALS', 'idx', 'c'), ['c1', 'c3']);
  assert.deepEqual(ask('FT.AGGREGATE', 'idx', '*', 'LIMIT', 0, 0), [2]);
  assert.match(String(ask('FT.PROFILE', 'idx', 'SEARCH', 'QUERY', '*')), /^-NOPERM/);
  assert.match(String(ask('FT.MGET', 'idx', keyOf(1), keyOf(2))), /^-NOPERM/);
  assert.match(String(ask('FT.DROPINDEX', 'idx', 'DD')), /^-NOPERM/);
  assert.match(String(ask(...'FT.CREATE t TEMPORARY 1 SCHEMA a TAG'.split(' '))), /^-NOPERM/);
  assert.match(String(ask('FT._SYNC', 'PURGE', 'idx')), /^-ERR FT._SYNC is only for/);
  assert.deepEqual(cluster.run(cluster.members[1], countAll), [12]);
});

test('invalid definitions from another node are refused', () => {
  const cluster = filled();
  const [first, second] = cluster.members;
  cluster.ok(first, 'SHARDSCOPE 1');
  const newer = '"stamp":[9007199254740991,0,0],"dictionaries":[]';
  for (const text of ['', 'null', '{}', `{${newer},"indexes":[null]}`, `{${newer},"indexes":1}`]) {
    assert.equal(cluster.run(first, 'FT._SYNC ADOPT', text), '-ERR invalid search definitions');
  }
  assert.deepEqual(cluster.run(second, countAll), [12]);
});

function compareWithScan(seed: number): void {
  const cluster = new SearchCluster(0);
  const { members, routed } = cluster;
  const random = new Prng(seed);
  const model = new SearchModel(new Prng(seed));
  const timeMs = (): number => members[0].server!.platform.clock.nowMs();
  /** Keys expire at whole seconds. */
  const nowMs = (): number => {
    const fraction = timeMs() % 1000;
    if (fraction < 100 || fraction > 500) cluster.advance((1150 - fraction) % 1000);
    return timeMs();
  };
  let matches = 0;
  const step = (): void => {
    for (let i = 0; i < 2; i++) model.change(routed, nowMs());
    const member = members[random.below(3)];
    matches += random.chance(0.25)
      ? model.check(cluster.login(member, 'reader'), nowMs(), isForReader)
      : model.check(cluster.on(member), nowMs());
  };
  for (const member of members) assert.equal(cluster.on(member)(...createReader), 'OK');
  for (let i = 0; i < 150; i++) model.change(routed, nowMs());
  assert.equal(routed(...createIndex), 'OK');
  for (let round = 0; round < 12; round++) {
    const tag = latin1Bytes(String(random.below(60)));
    const slot = keySlot(tag, 0, tag.length);
    const at = members.findIndex(({ cluster: own }) => own!.myself.slots.has(slot));
    const target = members[(at + 1 + random.below(2)) % 3];
    // Send no writes during the migration, because a half-moved slot can refuse them and the model
    // cannot retry them.
    const query = () => void model.check(cluster.on(members[round % 3]), nowMs());
    cluster.move(slot, [members[at], target], round % 2 === 0 ? query : undefined);
    for (let i = 0; i < 3; i++) step();
    cluster.untilOwner(slot, target);
  }
  assert.ok(matches > 150, `the queries matched only ${matches} documents`);
}

test('random queries agree with a scan while slots move', () => {
  for (let seed = 1; seed <= seeds; seed++) compareWithScan(seed);
});

test('a selector for another database does not permit deleting documents', () => {
  const cluster = filled();
  const [first] = cluster.members;
  cluster.ok(first, 'ACL SETUSER app on nopass +@all %R~* (~* resetdbs)');
  const ask = cluster.login(first, 'app');
  assert.match(String(ask(...'FT.CREATE t TEMPORARY 1 SCHEMA a TAG'.split(' '))), /^-NOPERM/);
  assert.equal(ask('SHARDSCOPE', '1'), 'OK');
  assert.match(String(ask('FT._SYNC', 'PURGE', 'idx')), /^-NOPERM/);
  assert.deepEqual(cluster.run(first, countAll), [12]);
});
