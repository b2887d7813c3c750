/**
 * Each test makes a mistake, sees the doctor's finding, and causes the failure that it predicts.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import type { Reply } from '../../../src/common/replies/reply.ts';
import { linesOf } from '../../../src/tools/doctor/report-text.ts';
import { diagnose } from '../../../src/tools/doctor/rules/diagnosis.ts';
import type { Report, Rule } from '../../../src/tools/doctor/rules/report.ts';
import { survey } from '../../../src/tools/doctor/rules/survey.ts';
import { addressAt, password, Site } from './site.ts';

const replica = 'replicaof 10.0.0.1 6379;';
const noPersistence = 'appendonly no; save "";';

const sentinel = (quorum = 2): string =>
  `sentinel monitor orders 10.0.0.1 6379 ${quorum}; sentinel auth-pass orders ${password};
   sentinel down-after-milliseconds orders 2000; sentinel failover-timeout orders 5000;`;

/** A primary, a replica and three Sentinels on three machines. */
function watched(primaryLines = '', replicaLines = '', watch = sentinel()): Site {
  return new Site([primaryLines, watch], [replica + replicaLines, watch], watch);
}

/** Machines 1 to `shards` are the primaries, and the next ones are their replicas. */
function cluster(shards: number, lines = (_machine: number): string => ''): Site {
  const numbers = Array.from({ length: 2 * shards }, (_, i) => i + 1);
  const site = new Site(
    ...numbers.map((n) => `cluster-enabled yes; cluster-node-timeout 2000; ${lines(n)}`),
  );
  const edge = (n: number): number => Math.floor((16_384 * n) / shards);
  for (const n of numbers) {
    if (n <= shards) site.ask(n, `CLUSTER ADDSLOTSRANGE ${edge(n - 1)} ${edge(n) - 1}`);
    if (n > 1) site.ask(n, 'CLUSTER MEET 10.0.0.1 6379');
  }
  site.world.advance(10_000);
  for (const n of numbers.slice(shards)) {
    assert.equal(site.ask(n, `CLUSTER REPLICATE ${site.ask(n - shards, 'CLUSTER MYID')}`), 'OK');
  }
  site.world.advance(15_000);
  return site;
}

function raft(zones: string): Site {
  const members = [...zones].map((_, i) => addressAt(i + 1)).join(' ');
  return new Site(
    ...[...zones].map(
      (zone) => `raft-members ${members}; raft-sentinel-port 26379; availability-zone ${zone}`,
    ),
  );
}

/** Asserts that exactly these rules have findings, each with matching nodes and text. */
function assertFinds(
  { findings, notChecked }: Report,
  expected: Partial<Record<Rule, RegExp>>,
): void {
  const found = new Set(findings.map(({ rule }) => rule));
  assert.deepEqual(found, new Set(Object.keys(expected)), JSON.stringify(findings));
  assert.deepEqual(notChecked, []);
  for (const [name, pattern] of Object.entries(expected)) {
    const own = findings.filter(({ rule }) => rule === name);
    assert.match(own.map(({ fix, nodes, text }) => `${nodes} ${text} ${fix}`).join('\n'), pattern);
  }
}

function predicted({ predictions }: Report, subject: number | string, event = 'failure'): string {
  return String(
    predictions.find((one) => one.event === event && one.subjects.includes(addressAt(subject)))
      ?.text,
  );
}

function fill(site: Site, keys: number): void {
  site.send(
    1,
    Array.from({ length: keys }, (_, i) => ['SETRANGE', `k${i}`, '100000', 'x']),
  );
  site.world.advance(1000);
}

test('a sound Sentinel deployment has no findings from any address, and fails over', async () => {
  const site = watched();
  const report = await site.doctor(1);
  assertFinds(report, {});
  assert.equal(report.summary, 'Found 2 servers and 3 Sentinels on 3 machines.');
  for (const at of [2, 'm2:6379', '10.0.0.3:26379'])
    assert.deepEqual(await site.doctor(at), report);
  assert.equal(predicted(report, 'machine 10.0.0.1'), 'A replica takes over automatically.');
  assert.equal(predicted(report, 2), 'Service continues.');
  site.fail(1);
  assert.equal(site.ask(2, 'SET k v'), 'OK');
  assertFinds(await site.doctor(2), {
    health: /10.0.0.1:6379 is not responding/,
    'no-replica': /^10.0.0.2:6379 /,
    quorum: /Start the missing Sentinels/,
  });
  site.restart(1);
  site.world.advance(40_000);
  assertFinds(await site.doctor(1), {});
});

for (const [value, cause] of [
  ['""', 'has no masterauth'],
  ['old-secret', 'would refuse its masterauth'],
]) {
  test(`a primary with masterauth ${value} cannot rejoin`, async () => {
    const site = watched(`masterauth ${value}`);
    assertFinds(await site.doctor(1), {
      'replication-login': new RegExp(`^10.0.0.1:6379 .*${cause}`),
    });
    site.fail(1);
    site.restart(1);
    site.world.advance(40_000);
    assert.equal(site.info(1, 'master_link_status'), 'down');
  });
}

test('users that differ on the replica are locked out by a failover', async () => {
  const site = watched(
    'user app on >secret +get ~*; user job on >secret +get ~*; user web on >secret +get ~*; user ok on >secret +get ~a',
    'user job on >other-secret +get ~*; user web on >secret +get ~web:*; user ok on >secret +@all ~*',
  );
  const report = await site.doctor(1);
  assertFinds(report, { users: /not log in: app, job\..*\n.*permissions: web\./ });
  assert.match(predicted(report, 1), /see the findings: users/);
  site.fail(1);
  for (const name of ['app', 'job']) assert.match(site.ask(2, `AUTH ${name} secret`), /WRONGPASS/);
  site.login = ['web', 'secret'];
  assert.match(site.ask(2, 'GET k'), /NOPERM/);
});

test('a replica with a smaller maxmemory evicts keys after a failover', async () => {
  const policy = 'maxmemory-policy allkeys-lru;';
  const site = watched(policy, `${policy} maxmemory 8mb`);
  assertFinds(await site.doctor(1), { maxmemory: /evict keys sooner/ });
  fill(site, 120);
  assertFinds(await site.doctor(1), { maxmemory: /evict keys at once/ });
  assert.equal(site.ask(2, 'DBSIZE'), '120');
  site.fail(1);
  assert.ok(Number(site.ask(2, 'DBSIZE')) < 90);
});

test('a failover changes the settings that differ', async () => {
  const site = watched('', 'databases 2');
  assertFinds(await site.doctor(1), { settings: /databases from "16" to "2"/ });
  site.fail(1);
  assert.match(site.ask(2, 'SELECT 5'), /out of range/);
});

const restricted = (rule: string): string => `user default on >${password} ~* &* +@all ${rule};`;

function after(site: Site, at: number | string, ...commands: readonly string[]): Site {
  for (const command of commands) assert.doesNotMatch(site.ask(at, command), /^-/);
  site.world.advance(3000);
  return site;
}

const obstacles: Record<string, [() => Site, Partial<Record<Rule, RegExp>>]> = {
  'an unreachable announced port': [
    () => watched('', 'replica-announce-port 7000'),
    { address: /^10.0.0.2:7000 .*does not respond/, 'no-replica': /has no replica/ },
  ],
  'a priority of 0': [
    () => watched('', 'replica-priority 0'),
    { 'no-replica': /replica-priority/ },
  ],
  'a quorum of 3 of 3': [
    () => watched('', '', sentinel(3)),
    { quorum: /needs 3 of 3 .*SENTINEL SET orders quorum 2/ },
  ],
  'a Sentinel that no longer monitors the primary': [
    () => after(watched(), '10.0.0.3:26379', 'SENTINEL REMOVE orders'),
    { sentinel: /^10.0.0.3:26379 It does not monitor/, quorum: /needs 2 of 3/ },
  ],
  'an ACL that forbids votes': [
    () => watched('', '', sentinel() + restricted('-sentinel|is-master-down-by-addr')),
    { sentinel: /may not run SENTINEL IS-MASTER-DOWN-BY-ADDR/, quorum: /needs 2 of 3/ },
  ],
  'an ACL that forbids SLAVEOF': [
    () => watched(restricted('-slaveof'), restricted('-slaveof')),
    { sentinel: /may not run SLAVEOF/, 'no-replica': /has no replica/ },
  ],
  'two Sentinels': [
    () => new Site(['', sentinel(1)], [replica, sentinel(1)]),
    { quorum: /needs 2 of 2 / },
  ],
};

for (const [name, [make, findings]] of Object.entries(obstacles)) {
  test(`with ${name}, Sentinel does not fail over`, async () => {
    const site = make();
    const report = await site.doctor(1);
    assertFinds(report, findings);
    assert.match(predicted(report, 'machine 10.0.0.1'), /^Outage/);
    site.fail(1);
    assert.match(site.ask(2, 'SET k v'), /READONLY/);
  });
}

test('Sentinels that cannot reach the replica do not fail over', async () => {
  const site = new Site('', replica, sentinel(), sentinel(), sentinel());
  for (const n of [3, 4, 5]) site.world.wire.cut(site.machine(n), site.machine(2));
  site.world.advance(5000);
  assertFinds(await site.doctor(1), {
    address: /^10.0.0.2:6379 It is running/,
    'no-replica': /reachable/,
  });
  site.fail(1);
  assert.match(site.ask(2, 'SET k v'), /READONLY/);
});

test('no failover is promised if CONFIG was renamed', async () => {
  const site = watched('', 'rename-command CONFIG HIDDEN');
  assert.match(predicted(await site.doctor(1), 1), /may take over. That was not checked/);
  site.fail(1);
  assert.match(site.ask(2, 'SET k v'), /READONLY/);
});

test('a second primary is reported, and its writes are lost', async () => {
  const site = watched();
  site.ask(2, 'REPLICAOF NO ONE');
  assert.equal(site.ask(2, 'SET k v'), 'OK');
  const { findings } = await site.doctor('10.0.0.3:26379');
  assert.match(findings[0].text, /a Sentinel lists it as a replica/);
  site.world.advance(40_000);
  assert.equal(site.ask(2, 'EXISTS k'), '0');
});

test("a replica on its primary's machine fails with it", async () => {
  const second = `${replica} port 6380; appenddirname second; dbfilename second.rdb`;
  const site = new Site(['', second], sentinel(), sentinel(), sentinel());
  const report = await site.doctor(1);
  assertFinds(report, { placement: /^10.0.0.1:6380 It shares machine 10.0.0.1/ });
  assert.match(predicted(report, 'machine 10.0.0.1'), /^Outage/);
  site.fail(1);
  assert.match(site.info('10.0.0.2:26379', 'master0'), /status=odown/);
});

for (const [name, error] of [
  ['min-replicas-to-write', /NOREPLICAS/],
  ['repl-sync-replicas', /UNCONFIRMED|NOREPLICAS/],
] as const) {
  test(`with ${name} 1 and one replica, either failure stops writes`, async () => {
    for (const lost of [1, 2]) {
      const site = watched(`${name} 1`, `${name} 1`);
      const report = await site.doctor(1);
      assertFinds(report, { 'min-replicas': new RegExp(name) });
      assert.match(predicted(report, lost), /too few replicas remain/);
      site.fail(lost);
      assert.match(site.ask(3 - lost, 'SET k v'), error);
    }
  });
}

test('a backlog that is too small needs a full sync, and the suggested one does not', async () => {
  const site = new Site('repl-backlog-size 16kb', replica);
  const write = (): void => void site.ask(1, `SET k ${'x'.repeat(20_000)}`);
  const interrupt = (): string => {
    site.ask(2, 'CONFIG SET masterauth wrong');
    site.ask(2, 'CLIENT KILL TYPE master');
    for (let second = 0; second < 30; second++) write();
    site.ask(2, `CONFIG SET masterauth ${password}`);
    site.world.advance(30_000);
    assert.equal(site.info(2, 'master_link_status'), 'up');
    return site.info(1, 'sync_full');
  };
  assertFinds(await site.doctor(1, write), { backlog: /^10.0.0.1:6379 .*to 4mb/ });
  assert.equal(interrupt(), '2');
  site.ask(1, 'CONFIG SET repl-backlog-size 4mb');
  assert.equal(interrupt(), '2');
});

test('a primary without persistence restarts empty, and empties its replica', async () => {
  const site = new Site(noPersistence, replica + noPersistence);
  fill(site, 1);
  assertFinds(await site.doctor(2), { persistence: /^10.0.0.1:6379 .*lose their data too/ });
  site.restart(1);
  site.world.advance(90_000);
  assert.deepEqual([site.ask(1, 'DBSIZE'), site.ask(2, 'DBSIZE')], ['0', '0']);
});

test('a promoted replica without persistence loses its writes in a restart', async () => {
  const site = watched('', noPersistence);
  assertFinds(await site.doctor(1), { persistence: /^10.0.0.2:6379 /, settings: /appendonly/ });
  site.fail(1);
  assert.equal(site.ask(2, 'SET k v'), 'OK');
  site.restart(2);
  assert.equal(site.ask(2, 'EXISTS k'), '0');
});

test('a crash loses the writes since an old save', async () => {
  const site = new Site('appendonly no; save 60 1000');
  site.ask(1, 'SET k v');
  site.machine(1).clockSkewMs = 2 * 86_400_000;
  const report = await site.doctor(1);
  assertFinds(report, { persistence: /2 d ago/ });
  assert.match(predicted(report, 1, 'restart'), /lacks 1 change /);
  site.restart(1);
  assert.equal(site.ask(1, 'DBSIZE'), '0');
});

test('a restart undoes directives, users and roles that were not saved', async () => {
  const site = new Site('', '');
  const change = (): void => {
    site.ask(2, 'CONFIG SET timeout 300');
    site.ask(2, 'ACL SETUSER app on >secret +@read -get ~a:* (+set ~b)');
    site.ask(2, 'REPLICAOF 10.0.0.1 6379');
    site.world.advance(3000);
  };
  const restarted = (): string[] => {
    site.restart(2);
    return [site.ask(2, 'CONFIG GET timeout'), site.ask(2, 'ACL USERS'), site.info(2, 'role')];
  };
  change();
  assertFinds(await site.doctor(1), { 'unsaved-config': /the ACL users, timeout, replicaof\./ });
  assert.deepEqual(restarted(), ['timeout,0', 'default', 'master']);
  change();
  site.ask(2, 'CONFIG REWRITE');
  assertFinds(await site.doctor(1), {});
  assert.deepEqual(restarted(), ['timeout,300', 'app,default', 'slave']);
});

test('edits of the files count too, and an invalid one prevents the restart', async () => {
  const site = new Site('');
  site.write(1, '/etc/users.acl', `user default on >${password} ~* &* +@all\n`);
  site.write(1, '/etc/more.conf', '');
  site.configure(1, 'dir /etc; aclfile users.acl; include more.conf');
  site.restart(1);
  site.write(1, '/etc/more.conf', 'timeout 300\n');
  site.ask(1, 'ACL SETUSER app on');
  assertFinds(await site.doctor(1), { 'unsaved-config': /the ACL users, timeout\..*ACL SAVE/ });
  site.ask(1, 'CONFIG SET timeout 300');
  site.ask(1, 'ACL SAVE');
  assertFinds(await site.doctor(1), {});
  site.write(1, '/etc/more.conf', 'requirepas secret\n');
  assertFinds(await site.doctor(1), { 'unsaved-config': /would not start/ });
  site.restart(1);
  assert.equal(site.machine(1).isRunning, false);
});

test('a sound cluster has no findings, and fails over', async () => {
  const site = cluster(3);
  const report = await site.doctor(5);
  assertFinds(report, {});
  assert.equal(predicted(report, 1), 'A replica takes over automatically.');
  site.fail(1);
  assert.equal(site.ask(4, 'SET b v'), 'OK');
});

test('a zone with most primaries of a cluster is to be relieved with the cluster tool', async () => {
  const site = cluster(3, (n) => `availability-zone ${'aacbbb'[n - 1]}`);
  assertFinds(await site.doctor(1), { quorum: /2 of 3 primaries.*starling-cli --cluster spread/ });
});

test('a cluster does not fail over with two primaries, or with an excluded replica', async () => {
  const small = cluster(2);
  assertFinds(await small.doctor(1), { quorum: /2 of 2 primaries/ });
  small.fail(1);
  assert.equal(small.info(3, 'role'), 'slave');
  const site = cluster(3, (n) => (n === 4 ? 'cluster-replica-no-failover yes' : ''));
  assertFinds(await site.doctor(1), { 'no-replica': /^10.0.0.1:6379 / });
  site.fail(1);
  assert.match(site.ask(4, 'SET b v'), /CLUSTERDOWN/);
});

test('a wrong announced bus port is reported, although Starling still fails over', async () => {
  const site = cluster(3);
  site.ask(4, 'CONFIG SET cluster-announce-bus-port 7000');
  site.ask(4, 'CONFIG REWRITE');
  site.world.advance(15_000);
  const report = await site.doctor(1);
  assertFinds(report, { address: /^10.0.0.4:6379 .*cluster bus/ });
  site.fail(1);
  assert.equal(site.ask(4, 'SET b v'), 'OK');
});

for (const [role, machine] of [
  ['primary', 1],
  ['replica', 2],
] as const) {
  test(`the check does not pass if the ${role} exits meanwhile`, async () => {
    const site = new Site('', replica);
    const { notChecked, now } = await site.doctor(1, () => site.machine(machine).stop());
    assert.match(JSON.stringify(notChecked), /10.0.0.1:6379.*during the check/);
    assert.equal(now.status === 'unknown', role === 'primary');
  });
}

test('a Raft group that is about to elect a leader is not reported as failing', async () => {
  const site = raft('abc');
  const leader = [1, 2, 3].find((n) => site.info(n, 'raft_role') === 'leader')!;
  const follower = (leader % 3) + 1;
  site.machine(leader).stop();
  let tries = 0;
  while (site.info(follower, 'raft_state') !== 'unavailable') assert.ok(tries++ < 5000);
  assert.notEqual((await site.doctor(follower)).now.status, 'failing');
});

test('a sound Raft group has no findings, and survives one failure but not two', async () => {
  const site = raft('abc');
  site.ask(1, 'CONFIG SET maxmemory 1gb');
  const report = await site.doctor(2);
  assertFinds(report, {});
  assert.deepEqual(await site.doctor('10.0.0.3:26379'), report);
  site.fail(1);
  assert.equal(site.ask(2, 'SET k v'), 'OK');
  assertFinds(await site.doctor(2), { health: /^10.0.0.1:6379 /, quorum: /2 of 3 voters/ });
  site.fail(2);
  assert.match(site.ask(3, 'SET k v'), /^-/);
  assertFinds(await site.doctor(3), {
    writes: /no leader/,
    health: /^10.0.0.2:6379 /m,
    quorum: /2 of 3 voters/,
  });
});

test('min-replicas-to-write on a Raft member counts only its own ordinary replicas', async () => {
  const member = `raft-members ${[1, 2, 3].map(addressAt).join(' ')}; min-replicas-to-write 1`;
  const site = new Site(
    member,
    member,
    member,
    ...[1, 2, 3].map((n) => `replicaof 10.0.0.${n} 6379`),
  );
  const leader = [1, 2, 3].find((n) => site.info(n, 'raft_role') === 'leader')!;
  const report = await site.doctor(leader);
  assert.match(predicted(report, leader), /^Another member becomes the leader/);
  assert.match(predicted(report, leader + 3), /too few replicas remain/);
  site.fail(4, 5, 6);
  site.world.advance(70_000);
  assert.match(site.ask(leader, 'SET k v'), /NOREPLICAS/);
  const later = await site.doctor(leader);
  assert.match(predicted(later, leader), /^Writes may fail/);
  assert.match(later.findings[0].fix, /does not count members/);
});

test('a Raft group stops with the zone that has its majority', async () => {
  const site = raft('aab');
  assert.match(predicted(await site.doctor(3), 'zone a'), /^Outage/);
  site.fail(1, 2);
  assert.match(site.ask(3, 'SET k v'), /^-/);
});

test('a dead Raft shard is a problem', async () => {
  const shard = (n: number): string => `cluster-enabled yes; raft-members ${addressAt(n)};`;
  const site = new Site(shard(1), `${shard(2)} cluster-join ${addressAt(1)}`);
  const problems = async (): Promise<string[]> =>
    (await site.doctor(1)).findings
      .filter(({ level, rule }) => level === 'bad' && rule === 'health')
      .flatMap(({ nodes }) => nodes);
  assert.deepEqual(await problems(), []);
  assert.equal((await site.doctor(1)).now.status, 'working');
  site.fail(2);
  assert.equal((await site.doctor(1)).now.status, 'failing');
  assert.deepEqual(await problems(), [addressAt(2)]);
});

test('a Raft group that imports from a server has no findings', async () => {
  const member = `raft-members ${[2, 3, 4].map(addressAt).join(' ')}`;
  const site = new Site('', member, member, member);
  assert.equal(site.ask(2, 'REPLICAOF 10.0.0.1 6379'), 'OK');
  site.world.advance(5000);
  for (const at of [1, 3]) assertFinds(await site.doctor(at), {});
});

test('a Sentinel that is left over from a migration to Raft mode is reported', async () => {
  const site = new Site('', `raft-members ${addressAt(2)}`, sentinel(1));
  const leftovers = async (at: number): Promise<string[]> =>
    (await site.doctor(at)).findings
      .filter(({ fix }) => fix.includes('SENTINEL REMOVE orders'))
      .flatMap(({ nodes }) => nodes);
  site.ask(2, 'REPLICAOF 10.0.0.1 6379');
  site.world.advance(15_000);
  assert.deepEqual(await leftovers(1), []);
  site.ask(2, 'REPLICAOF NO ONE');
  site.ask(1, 'REPLICAOF 10.0.0.2 6379');
  site.world.advance(3000);
  for (const at of [1, 2]) assert.deepEqual(await leftovers(at), ['10.0.0.3:26379']);
  site.ask('10.0.0.3:26379', 'SENTINEL REMOVE orders');
  assert.deepEqual(await leftovers(2), []);
});

test('backups that fail are reported', async () => {
  const site = new Site('backup-to /etc/0.conf/backups');
  assertFinds(await site.doctor(1), { backups: /Backups are not working/ });
});

test('a maxmemory beyond the sizing rule is reported', async () => {
  const site = new Site('maxmemory 80%');
  assertFinds(await site.doctor(1), {});
  site.ask(1, 'CONFIG SET maxmemory 81%');
  site.ask(1, 'CONFIG REWRITE');
  assertFinds(await site.doctor(1), { sizing: /can need/ });
});

test('the sizing rule asks for more memory with a search index', async () => {
  const site = new Site('maxmemory 300mb');
  const transport = site.transport();
  const limit = `memory_limit_bytes:${806 * 2 ** 20}`;
  const ask: typeof transport.ask = async (...args) =>
    (await transport.ask(...args)).map((reply) =>
      typeof reply === 'string' ? reply.replace(/memory_limit_bytes:\d+/, limit) : reply,
    );
  const doctor = async () => diagnose(await survey({ ...transport, ask }, addressAt(1)));
  assertFinds(await doctor(), {});
  site.ask(1, 'FT.CREATE i SCHEMA t TEXT');
  assertFinds(await doctor(), { sizing: /can need/ });
});

test('a small server fits a small container, unless its buffers have been large', async () => {
  const site = new Site('maxmemory 20mb\nappendonly yes');
  const transport = site.transport();
  const doctor = async (peakBytes: number) => {
    const fields = `memory_limit_bytes:${2 ** 28}\r\nmem_not_counted_for_evict_peak:${peakBytes}`;
    const ask: typeof transport.ask = async (...args) =>
      (await transport.ask(...args)).map((reply) =>
        typeof reply === 'string' ? reply.replace(/memory_limit_bytes:\d+/, fields) : reply,
      );
    return diagnose(await survey({ ...transport, ask }, addressAt(1)));
  };
  assertFinds(await doctor(0), {});
  assertFinds(await doctor(150e6), { sizing: /can need/ });
});

test('a machine or container without room for a save is reported', async () => {
  const site = new Site('');
  const transport = site.transport();
  for (const field of ['total_system_memory', 'config_memory_limit']) {
    const limit =
      Number(site.info(1, 'used_memory_rss')) + Number(site.info(1, 'used_memory')) / 64;
    // All simulated machines have 4 GB.
    const ask: typeof transport.ask = async (...args) =>
      (await transport.ask(...args)).map((reply) =>
        typeof reply === 'string'
          ? reply.replace(new RegExp(`${field}:\\d+`), `${field}:${limit}`)
          : reply,
      );
    assertFinds(diagnose(await survey({ ...transport, ask }, addressAt(1))), {
      'save-memory': /can copy up to/,
    });
  }
});

test('what the user may not read is reported as not checked', async () => {
  const user = 'user viewer on >secret +info;';
  const site = watched(`${user} masterauth ""`, user);
  site.login = ['viewer', 'secret'];
  const report = await site.doctor(1);
  assert.deepEqual(report.findings, []);
  assert.match(
    report.notChecked.map(({ reason }) => reason).join(),
    /CONFIG GET.*ACL LIST.*SETRANGE.*No Sentinel/,
  );
  assert.match(predicted(report, 1), /not checked/);
});

test('a user who may not try a write or run ACL DRYRUN gets no pass', async () => {
  const user = 'user doctor on >secret ~* &* +@all -acl|dryrun';
  const site = watched(`${user} -setrange;`, `${user} -setrange;`, `${sentinel()} ${user};`);
  site.login = ['doctor', 'secret'];
  const { notChecked } = await site.doctor(1);
  const required = notChecked.filter(({ isOptional }) => !isOptional);
  assert.deepEqual(
    new Set(required.flatMap(({ rules }) => rules)),
    new Set(['writes', 'sentinel']),
  );
});

for (const [make, reason] of [
  [() => new Site('maxmemory 1'), /OOM/],
  [() => new Site('min-replicas-to-write 1'), /NOREPLICAS/],
  [() => new Site('repl-sync-replicas 1'), /replicas/],
  [() => new Site('cluster-enabled yes'), /no node serves/],
  [() => after(new Site('cluster-enabled yes'), 1, 'CLUSTER ADDSLOTS 7'), /CLUSTERDOWN/],
  [() => after(new Site(''), 1, 'CLIENT PAUSE 100000 WRITE'), /paused/],
] as const) {
  test(`the report begins with writes that fail: ${reason.source}`, async () => {
    const report = await make().doctor(1);
    assert.equal(report.findings[0].rule, 'writes');
    assert.match(report.findings[0].text, reason);
    assert.match(linesOf(report, [])[0], /does not work now: writes fail on 10.0.0.1:6379/);
  });
}

test('the trial write changes nothing, even if its key exists', async () => {
  const site = new Site('');
  const state = () =>
    ['rdb_changes_since_last_save', 'aof_current_size'].map((name) => site.info(1, name));
  for (const command of ['PING', 'SET starling-doctor:0 v']) {
    after(site, 1, command);
    const before = state();
    assert.equal((await site.doctor(1)).now.status, 'working');
    assert.deepEqual(state(), before);
  }
});

test('a replica that is behind is reported', async () => {
  const site = new Site('', replica);
  site.world.wire.cut(site.machine(1), site.machine(2));
  site.ask(1, 'SET k v');
  const report = await site.doctor(1);
  assertFinds(report, { health: /^10.0.0.2:6379 .*seconds behind/ });
  assert.equal(report.now.status, 'degraded');
});

test('Sentinels are in the zone of their machine', async () => {
  const [a, b] = ['availability-zone a;', 'availability-zone b;'];
  const site = new Site(...[a, a + replica, b + replica].map((lines) => [lines, sentinel()]));
  assert.match(predicted(await site.doctor(1), 'zone a'), /too few Sentinels/);
  site.fail(1, 2);
  assert.match(site.ask(3, 'SET k v'), /READONLY/);
  assert.equal(predicted(await watched(a, b).doctor(1), 'zone a'), 'Not checked.');
});

test('behind a port forward, the other nodes are not checked', async () => {
  for (const site of [new Site('', replica), watched(), cluster(3), raft('abc')]) {
    const direct = site.transport();
    const forwarded = (address: string): string =>
      address === 'localhost:1' ? addressAt(1) : '10.0.0.1:7000';
    const ask: typeof direct.ask = (address, commands) => direct.ask(forwarded(address), commands);
    const report = diagnose(await survey({ ask, pause: direct.pause }, 'localhost:1'));
    assert.deepEqual(report.findings, []);
    assert.match(report.notChecked.map(({ reason }) => reason).join(), /no node reports it down/);
    assert.doesNotMatch(JSON.stringify(report.predictions), /takes over|becomes|continues/);
  }
});

test("a replica's full disk is the first finding, and the network is not blamed", async () => {
  const site = watched();
  site.machine(2).disk.quotaBytes = 0;
  const report = await after(site, 2, 'BGSAVE').doctor(1);
  assert.match(report.findings[0].text, /RDB save failed/);
  assert.doesNotMatch(JSON.stringify(report), /firewall|takes over/);
});

test('a disk without room for the next save is reported, whatever its data takes in memory', async () => {
  for (const lines of ['appendonly no', '', `raft-members ${addressAt(1)}; raft-log-size 1mb`]) {
    const site = new Site(lines);
    const { disk } = site.machine(1);
    const found = async (): Promise<string> =>
      (await site.doctor(1)).findings.find(({ rule }) => rule === 'disk-space')?.text ?? '';
    const save = (): string => after(site, 1, 'BGSAVE').info(1, 'rdb_last_bgsave_status');
    fill(site, 100);
    assert.equal(save(), 'ok');
    // These 10 MB compress well.
    disk.quotaBytes = disk.usedBytes + 5_000_000;
    assert.equal(await found(), '');
    assert.equal(save(), 'ok');
    disk.quotaBytes = Number.POSITIVE_INFINITY;
    const random = new Prng(1);
    const noise = () =>
      Array.from({ length: 100_000 }, () => random.below(36).toString(36)).join('');
    for (let i = 0; i < 60; i++) site.ask(1, `SET noise${i} ${noise()}`);
    site.world.advance(5000);
    disk.quotaBytes = disk.usedBytes + 3_000_000;
    assert.match(await found(), /next save can need/);
    assert.equal(save(), 'err');
  }
});

/** Stores 1 MB that does not compress. */
function addNoise(site: Site, seed: number): void {
  const random = new Prng(seed);
  for (let i = 0; i < 20; i++) {
    const noise = Array.from({ length: 50_000 }, () => random.below(36).toString(36));
    site.ask(1, `SET noise${i} ${noise.join('')}`);
  }
}

const misleadingFiles: Readonly<Record<string, (site: Site) => void>> = {
  'a file from a server that needed more memory, as Redis does': (site) => {
    addNoise(site, 1);
    site.ask(1, 'SAVE');
    const { disk } = site.machine(1);
    const path = posix.join(site.ask(1, 'CONFIG GET dir').split(',')[1], 'dump.rdb');
    const file = Buffer.from(disk.contentOf(path) ?? []);
    file.writeInt32LE(50_000_000, file.indexOf('used-mem') + 'used-mem'.length + 1);
    site.write(1, path, file.fill(0, file.length - 8).toString('latin1'));
    site.restart(1);
  },
  'the deletion of the data that compressed best': (site) => {
    fill(site, 50);
    addNoise(site, 1);
    site.ask(1, 'SAVE');
    for (const key of site.ask(1, 'KEYS [^n]*').split(',')) site.ask(1, `DEL ${key}`);
  },
  'the empty file that FLUSHALL ASYNC saves': (site) => {
    for (let i = 0; i < 100; i++) site.ask(1, `SETRANGE zeros${i} 20000 x`);
    site.ask(1, 'FLUSHALL ASYNC');
    addNoise(site, 1);
  },
  'a file from before rdbcompression was turned off': (site) => {
    fill(site, 10);
    site.ask(1, 'SAVE');
    site.ask(1, 'CONFIG SET rdbcompression no');
  },
};

for (const [situation, prepare] of Object.entries(misleadingFiles)) {
  test(`a lack of disk space is reported after ${situation}`, async () => {
    const site = new Site('appendonly no');
    prepare(site);
    const { disk } = site.machine(1);
    const isFound = async (freeBytes: number): Promise<boolean> => {
      disk.quotaBytes = disk.usedBytes + freeBytes;
      return (await site.doctor(1)).findings.some(({ rule }) => rule === 'disk-space');
    };
    assert.equal(await isFound(2_000_000), false);
    assert.equal(await isFound(800_000), true);
    assert.match(site.ask(1, 'SAVE'), /ERR/);
  });
}

for (const mode of ['swapdb', 'flushdb']) {
  test(`an uncompressed sync with ${mode} gives the size of a compressed file`, async () => {
    const site = new Site('appendonly no', `appendonly no; repl-diskless-load ${mode}`);
    fill(site, 50);
    addNoise(site, 1);
    site.ask(2, 'REPLICAOF 10.0.0.1 6379');
    site.world.advance(10_000);
    assert.equal(site.ask(2, 'DBSIZE'), '70');
    const { disk } = site.machine(2);
    const isFound = async (freeBytes: number): Promise<boolean> => {
      disk.quotaBytes = disk.usedBytes + freeBytes;
      return (await site.doctor(2)).findings.some(({ rule }) => rule === 'disk-space');
    };
    assert.equal(await isFound(2_000_000), false);
    assert.equal(await isFound(800_000), true);
  });
}

test('a disk that does not answer is reported as not checked', async () => {
  const site = new Site('');
  site.machine(1).disk.quotaBytes = 1e9;
  assert.match(site.ask(1, 'INFO config'), /config_save_measuring:1/);
  const { notChecked } = await doctorThrough(site, addressAt(1), {
    edit: (text) => text.replace('config_save_needed_bytes:', 'config_save_measuring:1\r\nrest:'),
    real: (address) => address,
  });
  assert.match(JSON.stringify(notChecked), /disk did not answer/);
});

test('a server that writes no files needs no disk space', async () => {
  const site = new Site(noPersistence);
  site.machine(1).disk.quotaBytes = 0;
  fill(site, 10);
  assertFinds(await site.doctor(1), { persistence: /no persistence/ });
});

test('a failover that could not be saved is reported until it is saved', async () => {
  const site = new Site('', `${replica} appendonly no`, sentinel(), sentinel(), sentinel());
  const unsaved = async (): Promise<string[]> =>
    (await site.doctor(2)).findings
      .filter(({ rule }) => rule === 'unsaved-config')
      .flatMap(({ nodes }) => nodes);
  site.machine(2).disk.quotaBytes = 0;
  site.fail(1);
  site.machine(2).disk.quotaBytes = Number.POSITIVE_INFINITY;
  site.world.advance(5000);
  assert.equal(site.info(2, 'role'), 'master');
  assert.deepEqual(await unsaved(), [addressAt(2)]);
  site.ask(2, 'CONFIG RESETSTAT');
  assert.deepEqual(await unsaved(), [addressAt(2)]);
  site.ask(2, 'CONFIG REWRITE');
  assert.deepEqual(await unsaved(), []);
});

test('disconnections for the output buffer limit count for an hour', async () => {
  const site = new Site('client-output-buffer-limit normal 50kb 0 0');
  site.ask(1, 'SETRANGE large 5000000 x');
  for (let i = 0; i < 3; i++) assert.throws(() => site.send(1, [['GET', 'large']]));
  assertFinds(await site.doctor(1), { 'output-buffer': /at least 3 connections/ });
  site.world.advance(3_600_000);
  assertFinds(await site.doctor(1), {});
});

test('a queue is reported if its keys can be evicted', async () => {
  const site = new Site('maxmemory-policy allkeys-lru');
  assertFinds(await site.doctor(1), {});
  site.ask(1, 'ZADD bull:mail:marker 0 0');
  site.ask(1, 'BZPOPMIN bull:mail:marker 1');
  assertFinds(await site.doctor(1), { queue: /BZPOPMIN.*allkeys-lru can evict jobs/ });
  site.ask(1, 'CONFIG SET maxmemory-policy noeviction cache-prefixes b');
  site.ask(1, 'CONFIG REWRITE');
  assertFinds(await site.doctor(1), { queue: /covers BullMQ's keys/ });
  site.ask(1, 'CONFIG SET cache-prefixes page:');
  site.ask(1, 'CONFIG REWRITE');
  assertFinds(await site.doctor(1), {});
});

/** Runs the doctor with edited replies. `real` returns the simulated address for an edited one. */
async function doctorThrough(
  site: Site,
  first: string,
  {
    edit,
    real = (address) => address,
  }: { edit(text: string): string; real?(address: string): string },
): Promise<Report> {
  const direct = site.transport();
  const edited = (reply: Reply): Reply =>
    typeof reply === 'string' ? edit(reply) : Array.isArray(reply) ? reply.map(edited) : reply;
  const ask: typeof direct.ask = async (address, commands) =>
    (await direct.ask(real(address), commands)).map(edited);
  return diagnose(await survey({ ask, pause: direct.pause }, first));
}

test('a total of disconnections without their times counts by its average', async () => {
  const site = new Site('');
  const afterTenDays = (total: number) =>
    doctorThrough(site, addressAt(1), {
      edit: (text) =>
        text
          .replace(/config_recent_output_disconnections:\d+/, '')
          .replace(/(?<=output_buffer_limit_disconnections:)\d+/, `${total}`)
          .replace(/(?<=uptime_in_seconds:)\d+/, '864000'),
    });
  const { findings, notChecked } = await afterTenDays(20);
  assert.deepEqual([findings, notChecked.map(({ isOptional }) => isOptional)], [[], [true]]);
  assertFinds(await afterTenDays(2000), { 'output-buffer': /2000 connections in the past 10 d/ });
});

test('the host name is judged if a cluster gives that to clients', async () => {
  const site = cluster(3);
  site.ask(1, 'CONFIG SET cluster-announce-hostname localhost');
  assert.doesNotMatch(JSON.stringify((await site.doctor(1)).findings), /It gives clients/);
  site.ask(1, 'CONFIG SET cluster-preferred-endpoint-type hostname');
  assert.match(JSON.stringify((await site.doctor(1)).findings), /It gives clients localhost:6379/);
});

test('a loopback address for clients is reported, unless everything is on loopback', async () => {
  for (const [site, port] of [
    [watched(), 26_379],
    [cluster(3), 6379],
  ] as const) {
    for (const host of [
      '127.0.1.1',
      '127.0.0.1',
      'localhost',
      '::1',
      '::ffff:127.0.0.1',
      '0.0.0.0',
    ]) {
      const report = await doctorThrough(site, `10.0.0.2:${port}`, {
        edit: (text) => text.replaceAll('10.0.0.1', host),
        real: (address) => (address.startsWith(host) ? address.replace(host, '10.0.0.1') : address),
      });
      assertFinds(report, { address: new RegExp(`It gives clients ${host}:`) });
    }
    const local = {
      edit: (text: string) => text.replaceAll('10.0.0.', '127.0.1.'),
      real: (address: string) => address.replace('127.0.1.', '10.0.0.'),
    };
    const isReported = async (first: string): Promise<boolean> =>
      (await doctorThrough(site, `${first}:${port}`, local)).findings.some(
        ({ rule }) => rule === 'address',
      );
    assert.deepEqual([await isReported('127.0.1.2'), await isReported('10.0.0.2')], [false, true]);
  }
});

test("a password that Sentinel's open connections no longer have is reported", async () => {
  const site = watched();
  const change = 'CONFIG SET requirepass new-secret masterauth new-secret';
  for (const n of [1, 2]) site.send(n, [change.split(' '), ['CONFIG', 'REWRITE']]);
  for (const n of [1, 2, 3]) site.ask(`10.0.0.${n}:26379`, 'ACL SETUSER default >new-secret');
  site.login = ['new-secret'];
  assertFinds(await site.doctor(1), { sentinel: /password/ });
  for (const n of [1, 2, 3])
    after(site, `10.0.0.${n}:26379`, 'SENTINEL SET orders auth-pass new-secret');
  assertFinds(await site.doctor(1), {});
});

test("the manual's users may check everything", async () => {
  const manual = readFileSync(
    new URL('../../../docs/operations/doctor.md', import.meta.url),
    'utf8',
  );
  const [onServers, onSentinels] = manual.match(/^user doctor .*/gm) ?? assert.fail();
  for (const site of [
    watched(onServers, onServers, sentinel() + onSentinels),
    cluster(3, () => onServers),
  ]) {
    site.login = ['doctor', 'PASSWORD'];
    assertFinds(await site.doctor(1), {});
  }
});
