/** The members of a Raft group compare their data, and repair a member that differs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { encodeRequests } from '../../../common/resp/request-writer.ts';
import { catalogOf } from '../../../database/types/search/catalog/catalog.ts';
import { searchSettings } from '../../../database/types/search/settings.ts';
import { producedTexts } from '../../../storage/values/stream/produced-text.ts';
import { PrimaryStream } from '../../../topologies/replication/replica/stream.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

/** Runs commands on one member without logging them, as a bug would. */
function plant({ raft }: RaftMember, ...commands: readonly string[]): void {
  const { applier, host } = raft!;
  const { batch, engine, replication } = host;
  const { feed } = engine;
  const stream = new PrimaryStream(engine, applier.session, batch, {
    applied() {},
    reportError() {},
  });
  const bytes = encodeRequests(commands.map((command) => command.split(' ')));
  host.event(() => {
    engine.feed = undefined;
    assert(replication.applyStream(stream, bytes, 0, bytes.length), stream.refusal?.text);
    engine.feed = feed;
  });
}

function run(group: Group, ...commands: readonly string[]): void {
  const client = group.connect(group.leader);
  client.send(...commands.map((command) => command.split(' ')));
  for (const reply of group.replies(client, commands.length))
    assert.doesNotMatch(String(reply), /^-[A-Z]/);
  client.close();
  group.settle();
}

function repaired(group: Group, member: RaftMember, times = 1): void {
  group.until('the member is repaired', () => group.info(member).raft_repairs === String(times));
  group.settle();
}

function fileOf(member: RaftMember, name: string): string {
  const bytes = member.files().get(name);
  return bytes === undefined ? '' : latin1(bytes, 0, bytes.length);
}

const many = (make: (i: number) => string): string =>
  Array.from({ length: 700 }, (_, i) => make(i)).join(' ');

test('a follower that differs keeps the evidence, raises an alert and repairs itself', () => {
  const group = new Group(1);
  const { leader } = group;
  const [odd, other] = group.followers;
  run(group, 'SET key right', `MSET ${many((i) => `k${i} v`)}`);
  plant(odd, 'SET key planted');
  group.until('it is found', () => group.info(odd).raft_data_differs === '1');
  assert.equal(group.info(leader).raft_data_differs, '1');
  repaired(group, odd);
  assert.match(fileOf(odd, 'divergence.txt'), /key "key" in database 0 at entry \d+/);
  assert.match(fileOf(odd, 'divergence.rdb'), /^REDIS[\s\S]*planted/);
  assert.equal(group.ask(other, 'RAFT', 'COMPARE'), 701);
  assert.deepEqual(
    group.members.map((member) => group.info(member).raft_data_differs),
    ['0', '0', '0'],
  );
  assert.deepEqual(
    [leader, odd, other].map((member) => group.info(member).raft_differences),
    ['1', '1', '0'],
  );
  assert.match(
    String(group.ask(leader, 'JOURNAL', -1)),
    /members differ at entry \d+ in key "key"/,
  );
  assert.match(
    String(group.ask(odd, 'JOURNAL', -1)),
    /has replaced its data.*DIFFERS FROM THE GROUP/,
  );
});

test('a leader that differs hands over and takes the data of the majority', () => {
  for (const size of [3, 5]) {
    const group = new Group(size, { size });
    const odd = group.leader;
    const others = group.followers;
    const received = others.map((member) => group.info(member).raft_snapshots_received);
    run(group, 'SET key right');
    const client = group.connect(odd);
    plant(odd, 'SET key planted');
    repaired(group, odd);
    assert.notEqual(group.leader, odd);
    assert.equal(group.ask(client, 'GET', 'key'), 'right');
    assert.equal(group.ask(odd, 'RAFT', 'COMPARE'), 1);
    assert.match(fileOf(odd, 'divergence.rdb'), /planted/);
    assert.deepEqual(
      others.map((member) => group.info(member).raft_snapshots_received),
      received,
    );
  }
});

test('a member that differs does not lead, even after a restart', () => {
  const group = new Group(2);
  const { leader } = group;
  const [odd, other] = group.followers;
  run(group, 'SET key right');
  plant(odd, 'SET key planted');
  odd.raft!.snapshots.want(odd.raft!.applier.appliedIndex);
  group.until('it has a snapshot', () => !odd.raft!.snapshots.isWanted);
  group.until('it is found', () => group.info(odd).raft_data_differs === '1');
  for (const { machine } of group.members) machine.stop();
  odd.boot();
  other.boot();
  assert.equal(group.leader, other);
  repaired(group, odd);
  leader.boot();
  group.settle();
  assert.equal(group.ask(odd, 'RAFT', 'COMPARE'), 1);
  assert(!odd.files().has('diverged'));
});

test('without a majority for either side, the difference is reported and no data is replaced', () => {
  const group = new Group(3);
  const { leader } = group;
  const [witness, other] = group.followers;
  run(group, 'SET key right');
  witness.machine.stop();
  plant(leader, 'SET key planted');
  assert.match(String(group.ask(other, 'RAFT', 'COMPARE')), /key "key" .*no majority decides/);
  group.advance(5000);
  assert.equal(group.info(leader).raft_data_differs, '1');
  assert.equal(group.info(leader).raft_differences, '1');
  assert.deepEqual(
    [leader, other].map((one) => group.info(one).raft_repairs),
    ['0', '0'],
  );
  witness.boot();
  repaired(group, leader);
  assert.equal(group.ask(leader, 'GET', 'key'), 'right');
});

/** Replaces a follower's data with the leader's, after the leader has come to differ. */
function copyOddLeader(group: Group, copy: RaftMember): void {
  const { leader } = group;
  plant(leader, 'SET key planted');
  copy.raft!.event(() => copy.raft!.applier.giveUp(leader.raft!.log.lastIndex));
  group.until('it has the snapshot', () => group.info(copy).raft_snapshots_received === '2');
  group.settle();
}

test("a member with an odd leader's snapshot does not help to outvote the others", () => {
  const group = new Group(13);
  const { leader } = group;
  const [witness, copy] = group.followers;
  run(group, 'SET key right');
  witness.machine.stop();
  copyOddLeader(group, copy);
  // Neither passes without the witness, nor restarts, make the copy independent.
  group.advance(3000);
  for (const { machine } of [leader, copy]) machine.stop();
  for (const member of [leader, copy]) member.boot();
  group.settle();
  witness.boot();
  group.advance(5000);
  assert.match(String(group.ask(copy, 'RAFT', 'COMPARE')), /key "key" .*no majority decides/);
  assert.equal(group.info(group.leader).raft_data_differs, '1');
  const client = group.connect(witness);
  group.ask(client, 'RAFT', 'STALEREADS');
  assert.equal(group.ask(client, 'GET', 'key'), 'right');
});

test('stream commands that change nothing raise no alarm, and IDMP survives a failover', () => {
  const group = new Group(14);
  const last = '18446744073709551615';
  run(group, 'XADD same 1 f v', 'XCFGSET same IDMP-MAXSIZE 100', `XADD full ${last}-${last} f v`);
  assert.match(
    String(group.ask(group.leader, 'XADD', 'full', 'IDMP', 'p', 1, '*', 'f', 'v')),
    /^-/,
  );
  run(group, 'XADD back 1 f v', 'XCFGSET back IDMP-MAXSIZE 5', 'XCFGSET back IDMP-MAXSIZE 100');
  const add = (): unknown => group.ask(group.leader, 'XADD', 'sent', 'IDMP', 'p', 1, '*', 'f', 'v');
  const id = add();
  group.settle();
  const [loaded] = group.followers;
  loaded.raft!.snapshots.want(loaded.raft!.applier.appliedIndex);
  group.until('it has a snapshot', () => !loaded.raft!.snapshots.isWanted);
  loaded.machine.stop();
  loaded.boot();
  group.settle();
  assert.equal(group.ask(loaded, 'RAFT', 'COMPARE'), 4);
  run(group, 'CONFIG SET stream-idmp-maxsize 7');
  assert.equal(group.ask(loaded, 'RAFT', 'COMPARE'), 4);
  for (const member of group.followers) {
    assert.equal(group.ask(member, 'RAFT', 'TRANSFER', member.address), 'OK');
    assert.equal(add(), id);
  }
  assert.deepEqual(group.alarms, []);
});

test('a stream with released entries follows the IDMP directives after a snapshot', () => {
  const group = new Group(15);
  const [loaded] = group.followers;
  run(group, 'CONFIG SET stream-idmp-maxsize 7', 'XADD s 1 f v', 'XGROUP CREATE s g 0');
  run(group, 'XNACK s g FAIL IDS 1 1-0 FORCE');
  loaded.raft!.event(() => loaded.raft!.applier.giveUp(loaded.raft!.log.lastIndex));
  group.settle();
  assert.equal(group.ask(loaded, 'RAFT', 'COMPARE'), 1);
});

test('followers forget the IDMP messages that have expired', () => {
  const group = new Group(17);
  run(group, 'CONFIG SET stream-idmp-duration 1', 'XADD s IDMP gone 1 * f v');
  group.advance(1500);
  run(group, 'XADD s IDMP kept 1 * f v');
  for (const { server } of group.members) {
    const { arena, databases } = server!.engine.keyspace;
    const texts = [...producedTexts(arena, databases[0].find(latin1Bytes('s'), 0, 1))];
    assert.deepEqual(texts.join().match(/gone|kept/g), ['kept']);
  }
});

test('a leader does not overwrite a majority that cannot run its command', () => {
  const group = new Group(16);
  const { followers, leader } = group;
  run(group, 'SET key right');
  const { comparison } = leader.raft!;
  const { passes } = comparison;
  group.until('the comparison rests', () => comparison.passes > passes);
  plant(leader, 'DEL key');
  assert.equal(group.ask(leader, 'RPUSH', 'key', 'a'), 1);
  group.advance(5000);
  for (const member of followers) {
    assert.equal(group.info(member).raft_repairs, '0');
    assert.match(fileOf(member, 'divergence.rdb'), /right/);
  }
  for (const member of group.members) assert.equal(group.info(member).raft_data_differs, '1');
  assert.match(String(group.ask(leader, 'RAFT', 'COMPARE')), /fails on .*no data is replaced/);
  // Both sides outlast a restart.
  for (const { machine } of group.members) machine.stop();
  for (const member of group.members) member.boot();
  assert.equal(group.leader, leader);
  assert.equal(group.ask(leader, 'RPUSH', 'key', 'b'), 2);
  group.advance(3000);
  for (const member of followers) {
    assert.equal(group.info(member).raft_repairs, '0');
    assert.match(fileOf(member, 'divergence.rdb'), /right/);
    member.machine.stop();
    member.restore(new Map());
    member.boot();
    group.until('it is ready', () => member.raft !== undefined && !member.raft.whyUnready);
    group.advance(2000);
  }
  group.settle();
  assert.equal(group.ask(leader, 'RAFT', 'COMPARE'), 1);
  assert.equal(group.info(leader).raft_data_differs, '0');
});

test('members that differ in different keys do not all give up their data', () => {
  const group = new Group(4);
  run(group, 'MSET m1 right m2 right m3 right');
  for (const member of group.members) plant(member, `SET ${member.name} planted`);
  group.advance(5000);
  assert.equal(group.info(group.leader).raft_data_differs, '1');
  for (const { raft } of group.members) assert.equal(raft?.applier.state, 'ready');
});

test('a member that cannot run a committed command keeps its data as evidence', () => {
  const group = new Group(5);
  const [odd] = group.followers;
  const { comparison } = group.leader.raft!;
  const { passes } = comparison;
  group.until('the comparison rests', () => comparison.passes > passes);
  plant(odd, 'SET list planted');
  group.ask(group.leader, 'RPUSH', 'list', 'a');
  repaired(group, odd);
  assert.match(fileOf(odd, 'divergence.txt'), /rpush at entry \d+ fails with WRONGTYPE/);
  assert.match(fileOf(odd, 'divergence.rdb'), /planted/);
});

const far = 4_102_444_800_000;
const data = [
  `SET string v PXAT ${far}`,
  'SETRANGE long 300000 end',
  `RPUSH list ${many(String)} ${'x'.repeat(20_000)}`,
  `HSET hash ${many((i) => `f${i} v`)}`,
  `HSETEX small PXAT ${far} FIELDS 1 f v`,
  `SADD set ${many((i) => `m${i}`)}`,
  `ZADD zset ${many((i) => `${i} m${i}`)}`,
  ...Array.from({ length: 300 }, (_, i) => `XADD stream ${i + 1} f v`),
  'XGROUP CREATE stream g 0',
  'XREADGROUP GROUP g c STREAMS stream >',
  'JSON.SET json $ {"a":1}',
  'FT.CREATE idx PREFIX 1 doc SCHEMA t TEXT',
  'HSET doc t running',
];
const differences: readonly (readonly [subject: string, ...commands: string[]])[] = [
  ['the number of keys', 'SET extra v'],
  ['key "string"', `PEXPIREAT string ${far + 1}`],
  ['key "long"', 'SETRANGE long 200000 x'],
  ['key "list"', 'LSET list 650 x'],
  ['key "list"', `LSET list -1 ${'x'.repeat(19_999)}y`],
  ['key "hash"', 'HSET hash f650 x'],
  ['key "small"', `HPEXPIREAT small ${far + 1} FIELDS 1 f`],
  ['key "set"', 'SREM set m650', 'SADD set other'],
  ['key "zset"', 'ZADD zset 650.5 m650'],
  ['key "stream"', 'XCLAIM stream g c 0 290 RETRYCOUNT 7'],
  ['key "json"', 'JSON.SET json $.a 2'],
  ['the search definitions', 'FT.ALIASADD alias idx'],
  ['the search definitions', 'FT.DICTADD words word'],
  [
    'the setting "functions"',
    "FUNCTION LOAD #!lua\tname=a\nredis.register_function('f',function()end)",
  ],
];

test('the continuous comparison finds a difference in any part of the state', () => {
  const group = new Group(6);
  const [odd] = group.followers;
  run(group, ...data);
  for (const [subject, ...commands] of differences) {
    plant(odd, ...commands);
    repaired(group, odd);
    assert(fileOf(odd, 'divergence.txt').includes(subject), `${subject}: ${group.alarms}`);
    // A restart resets the count of repairs, and the delay between them.
    odd.machine.stop();
    odd.boot();
    group.settle();
    group.advance(200);
    assert.equal(group.ask(odd, 'RAFT', 'COMPARE'), 10, subject);
  }
});

test('the comparison sees the users and directives that are in effect', () => {
  const group = new Group(7);
  const [first, second] = group.followers;
  first.server!.config.decide('maxmemory-samples', '9');
  repaired(group, first);
  assert.match(fileOf(first, 'divergence.txt'), /the setting "config maxmemory-samples"/);
  group.until('its new data is confirmed', () => first.raft!.state.copy === undefined);
  const { acl } = second.server!.engine;
  const { changed } = acl;
  acl.changed = () => {};
  plant(second, 'ACL SETUSER intruder on');
  acl.changed = changed;
  repaired(group, second);
  assert.match(fileOf(second, 'divergence.txt'), /the setting "users"/);
  assert.equal(group.ask(first, 'RAFT', 'COMPARE'), 0);
});

test('the comparison sees what a search index contains', () => {
  const group = new Group(7);
  const [odd] = group.followers;
  run(group, 'FT.CREATE idx SCHEMA t TEXT', 'HSET doc t running');
  const { engine } = odd.server!;
  const [{ content }] = catalogOf(engine.keyspace).entries;
  content!.update('doc', { ...searchSettings({ engine }), stemLengthMin: 20 });
  assert.match(String(group.ask(odd, 'RAFT', 'COMPARE')), /what index "idx" has for key "doc"/);
  repaired(group, odd);
});

test('expiry, eviction, encodings, clock skew and restarts raise no alarm', () => {
  const args = ['--maxmemory-policy', 'allkeys-lfu', '--raft-log-size', '50000'];
  const group = new Group(8, { args });
  const [early, restarted] = group.followers;
  early.machine.clockSkewMs = 1900;
  run(group, ...data, `SREM set ${many((i) => `m${i + 3}`)}`, 'SORT_RO zset ALPHA');
  run(group, `CONFIG SET maxmemory ${group.countedBytes(group.leader) + 900_000}`);
  for (let round = 0; round < 12; round++) {
    const writes = Array.from({ length: 40 }, (_, i) => [
      `HSET doc${round}:${i} t word u ${'x'.repeat(4000)}`,
      i % 2 === 0
        ? `PEXPIRE doc${round}:${i} ${200 * i}`
        : `HPEXPIRE doc${round}:${i} ${70 * i} FIELDS 1 t`,
    ]);
    run(group, ...writes.flat());
    if (round % 4 === 1) {
      restarted.machine.stop();
      restarted.boot();
    }
    group.advance(700);
  }
  assert.match(String(group.ask(group.leader, 'INFO', 'stats')), /evicted_keys:[1-9]/);
  assert(Number(group.info(group.leader).raft_comparisons) >= 3);
  assert.equal(typeof group.ask(early, 'RAFT', 'COMPARE'), 'number');
  assert.deepEqual(group.alarms, []);
});

test('an index with SKIPINITIALSCAN raises no alarm when documents or fields expire', () => {
  const group = new Group(12);
  const [early] = group.followers;
  const { applier, snapshots } = early.raft!;
  run(group, 'HSET old t word', 'FT.CREATE idx SKIPINITIALSCAN SCHEMA t TEXT');
  run(group, 'HSETEX old PXAT 1 FIELDS 1 new v');
  assert.equal(group.ask(early, 'RAFT', 'COMPARE'), 1);
  run(group, 'HSET doc t word', 'PEXPIRE doc 1800');
  early.machine.clockSkewMs = 1900;
  group.advance(150);
  snapshots.want(applier.appliedIndex);
  group.until('it has a snapshot', () => !snapshots.isWanted);
  early.machine.stop();
  early.boot();
  group.settle();
  group.advance(150);
  assert.equal(group.ask(early, 'RAFT', 'COMPARE'), 2);
  assert.deepEqual(group.alarms, []);
});

test('users that change while a follower applies earlier entries raise no alarm', () => {
  const group = new Group(11);
  const [slow] = group.followers;
  const client = group.connect(group.leader);
  for (let i = 0; i < 30; i++) {
    slow.machine.pause();
    for (let n = 0; n < 4; n++) {
      group.ask(client, 'ACL', 'SETUSER', 'app', 'resetpass', `>p${i}-${n}`);
      group.ask(client, 'SCRIPT', 'LOAD', `return ${i}.${n}`);
      group.advance(50);
    }
    slow.machine.resume();
    group.advance(10);
  }
  assert(Number(group.info(group.leader).raft_comparisons) >= 3);
  assert.deepEqual(group.alarms, []);
});

test('a round is small whatever the size of the data, and adds nothing to the log', () => {
  const group = new Group(9);
  const { leader } = group;
  run(group, ...Array.from({ length: 20 }, (_, n) => `MSET ${many((i) => `k${n}:${i} v`)}`));
  const passes = (): number => Number(group.info(leader).raft_comparisons);
  const before = passes();
  group.until('a pass ends', () => passes() > before);
  const { nowUs } = group.world;
  const { lastIndex } = leader.raft!.log;
  group.until('another pass ends', () => passes() > before + 1);
  assert(group.world.nowUs - nowUs > 3_000_000, '14,000 keys take at least 30 rounds');
  assert(leader.raft!.log.lastIndex - lastIndex <= 1, 'the log has only the periodic PING');
});

test('RAFT COMPARE fails if a member is down', () => {
  const group = new Group(10);
  const [down, other] = group.followers;
  down.machine.stop();
  assert.match(String(group.ask(other, 'RAFT', 'COMPARE')), new RegExp(`Can't .* ${down.address}`));
  group.leader.machine.stop();
  assert.match(String(group.ask(other, 'RAFT', 'COMPARE')), /there is no leader/);
});
