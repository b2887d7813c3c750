/** Several data sets that back up under one name, and the routines that must not look like that. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { secondText } from '../../../server/services/backup/source.ts';
import { putFile } from '../testing.ts';
import { backingUp, listedIds, recipe, Site, type SiteServer } from './testing.ts';

const durable = `${recipe} --appendonly yes`;
const keepingLittle = ['keep-hourly', 'keep-daily', 'keep-monthly', 'changes-keep-days']
  .map((name) => `--backup-${name} 0`)
  .join(' ');

function write(site: Site, server: SiteServer, text: string): SiteServer {
  server.ask('APPEND', 'log', text);
  site.live(5);
  return server;
}

/** Starts a server, and waits for its first snapshot. */
function running(site: Site, args: string): SiteServer {
  const server = site.start(args);
  site.live(5);
  return server;
}

function restored(site: Site, suffix = ''): string {
  return String(site.restored(`shop${suffix}`, 'GET', 'log'));
}

/** Returns the data of each history that a restore offers. */
function choices(site: Site): string[] {
  return listedIds(restored(site)).map((id) => restored(site, `@${id}`));
}

const takingOver = `${durable} --backup-take-over yes`;

/** Two servers that both write, because the first could not reach the bucket. */
function forked(site: Site, args = durable): [SiteServer, SiteServer] {
  const first = write(site, site.start(args), 'a');
  first.isPartitioned = true;
  const second = write(site, site.start(args), 'P');
  write(site, first, 'b').isPartitioned = false;
  return [first, second];
}

for (const every of [0, 1, 5]) {
  const interval = `--backup-changes-every ${every}`;
  test(`a preview does not start beside production, at interval ${every}`, () => {
    const site = new Site();
    const production = write(site, site.start(`${durable} ${interval}`), 'a');
    const { refusal } = site.start(`${durable} ${interval}`);
    assert.match(
      refusal,
      /on host1 still writes to shop. Stop that.*backup-take-over.*backup-name/,
    );
    write(site, production, 'b');
    assert.equal(production.info('backup_health'), 'ok');
    production.shutDown();
    assert.equal(restored(site), 'ab');
  });

  test(`a server that takes over has every acknowledged write, at interval ${every}`, () => {
    const site = new Site();
    site.bucket.refusesOverwrites = true;
    site.bucket.refusesDeletes = true;
    const old = write(site, site.start(`${takingOver} ${interval} --backup-schedule 20s`), 'a');
    const next = site.add(`${takingOver} ${interval}`).launch();
    let length = 1;
    let reply = old.ask('APPEND', 'log', 'b');
    for (; typeof reply === 'number'; reply = old.ask('APPEND', 'log', 'b')) {
      length = reply;
      site.live(0.1);
    }
    assert.match(JSON.stringify(reply), /READONLY Another server has taken over/);
    site.live(5);
    assert.equal(next.ask('STRLEN', 'log'), length);
    assert.match(String(old.info('backup_error')), /on host2 has taken over/);
    assert.equal(next.info('backup_health'), 'ok');
    site.live(30);
    old.shutDown();
    assert.equal(restored(site).length, length);
  });
}

for (const persistence of ['', '--appendonly no --save 1 1']) {
  test(`a replaced server refuses writes after a restart, even without the bucket ${persistence}`, () => {
    const site = new Site();
    const args = `${takingOver} ${persistence}`.trim();
    const old = write(site, site.start(args), 'a');
    const next = write(site, site.start(args), 'b');
    for (const isPartitioned of [false, true]) {
      old.machine.crash();
      old.isPartitioned = isPartitioned;
      assert.match(JSON.stringify(old.start().ask('APPEND', 'log', 'x')), /READONLY/);
      site.live(30);
      assert.match(JSON.stringify(old.ask('APPEND', 'log', 'x')), /READONLY/);
    }
    assert.equal(write(site, next, 'c').info('backup_health'), 'ok');
    assert.equal(restored(site), 'abc');
    old.shutDown();
    old.args = `${args} --backup-name copy`;
    assert.equal(old.start().ask('APPEND', 'log', 'x'), 2);
  });
}

for (const survives of [true, false]) {
  test(`a restart during a takeover delays writes until the successor ${survives ? 'serves' : 'is dead'}`, () => {
    const site = new Site();
    const old = write(site, site.start(takingOver), 'a');
    const next = site.add(takingOver).launch();
    const isReleased = (): boolean =>
      [...site.bucket.files.keys()].some((key) => /_stopped_/.test(key));
    site.world.runUntil(isReleased, 60_000_000);
    old.machine.crash();
    if (!survives) next.machine.crash();
    assert.match(
      JSON.stringify(old.start().ask('APPEND', 'log', 'b')),
      survives ? /READONLY/ : /^2$/,
    );
    site.live(20);
    assert.equal((survives ? next : old).info('backup_health'), 'ok');
    assert.equal(restored(site), survives ? 'a' : 'ab');
  });
}

for (const end of ['kill', 'shutdown']) {
  test(`a server that was replaced after its ${end} does not fork the backup by restarting`, () => {
    const site = new Site();
    const old = write(site, site.start(takingOver), 'a');
    if (end === 'kill') old.machine.crash();
    else old.shutDown();
    const next = write(site, site.start(takingOver), 'b');
    assert.match(JSON.stringify(old.start().ask('APPEND', 'log', 'x')), /READONLY/);
    site.live(20);
    assert.match(JSON.stringify(old.ask('APPEND', 'log', 'x')), /READONLY/);
    assert.equal(next.info('backup_health'), 'ok');
    assert.equal(restored(site), 'ab');
  });
}

test('a restart with backup-take-over delays writes only briefly, even without the bucket', () => {
  const site = new Site();
  const only = write(site, site.start(takingOver), 'a');
  for (const isPartitioned of [false, true]) {
    only.machine.crash();
    only.isPartitioned = isPartitioned;
    only.start();
    const startUs = site.world.nowUs;
    assert.equal(only.ask('APPEND', 'log', 'x'), isPartitioned ? 3 : 2);
    assert.ok(site.world.nowUs - startUs < (isPartitioned ? 5_500_000 : 1_000_000));
    site.live(30);
  }
});

test('a takeover looks up no credentials while writes are paused', () => {
  const site = new Site();
  const old = write(site, site.start(takingOver), 'a');
  const next = site.add(takingOver).launch();
  site.world.runUntil(() => old.machine.lines.join().includes('Pausing writes'), 60_000_000);
  const { lookups } = site.bucket;
  site.world.runUntil(() => next.isUp, 60_000_000);
  assert.equal(site.bucket.lookups, lookups);
});

test('a copy without the destination, or with another name, leaves no trace', () => {
  const site = new Site();
  write(site, site.start(takingOver), 'a').shutDown();
  const names = (): string[] => [...site.bucket.files.keys()].filter((key) => /^shop/.test(key));
  const before = names();
  for (const more of ['', ` ${backingUp} --backup-name preview --backup-take-over yes`]) {
    const copy = write(site, site.start(`--restore-from s3://bucket/shop${more}`), 'P');
    assert.equal(copy.ask('GET', 'log'), 'aP');
    copy.shutDown();
  }
  assert.deepEqual(names(), before);
});

test('a successor starts at once after a shutdown, and after the stated wait after a kill', () => {
  const site = new Site();
  const startMs = (end: (server: SiteServer) => void): number => {
    end(write(site, site.start(durable), 'a'));
    const fromMs = site.world.wallMs;
    site.start(durable).shutDown();
    return site.world.wallMs - fromMs;
  };
  assert(startMs((server) => server.machine.crash()) > 13_000);
  assert(startMs((server) => server.shutDown()) < 10_000);
});

for (const failure of ['is killed', 'lacks a file']) {
  test(`the old server accepts writes again if its successor ${failure}`, () => {
    const site = new Site();
    const old = write(site, site.start(takingOver), 'a');
    const more = failure === 'is killed' ? '' : ' --restore-identity missing';
    const next = site.add(takingOver + more).launch();
    const isReleased = (): boolean => [...site.bucket.files.keys()].join().includes('_stopped_');
    site.world.runUntil(isReleased, 60_000_000);
    if (failure === 'is killed') next.machine.crash();
    site.live(0.5);
    write(site, old, 'b');
    assert(!next.machine.isRunning);
    assert.equal(old.info('backup_health'), 'ok');
    assert.equal(restored(site), 'ab');
  });
}

test('of two servers that take over at once, at most one serves', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const site = new Site(seed);
    const servers = [write(site, site.start(takingOver), 'a')];
    servers.push(site.add(takingOver).launch(), site.add(takingOver).launch());
    site.live(30);
    const writers = servers.filter((one) => one.isUp && one.ask('APPEND', 'log', 'b') === 2);
    assert.equal(writers.length, 1);
    site.live(5);
    assert.equal(restored(site), 'ab');
  }
});

test('a server that was taken over during a partition refuses writes when it learns of it', () => {
  const site = new Site();
  const [old] = forked(site, takingOver);
  site.live(20);
  assert.match(JSON.stringify(old.ask('APPEND', 'log', 'c')), /READONLY/);
  assert.deepEqual(choices(site), ['ab', 'aP']);
});

test('after a partition both histories are kept, health fails, and one command chooses', () => {
  const site = new Site();
  const servers = forked(site);
  site.live(20);
  for (const server of servers) assert.match(String(server.info('backup_error')), /backup choose/);
  const refusal = restored(site);
  assert.match(refusal, /Z to 20\S+Z, [\d.]+ k?B, .* on host1\n.*restored from \w{8}, on host2\n/);
  assert.match(refusal, /run starling-backup choose s3:\/\/bucket\/shop@ID/);
  assert.deepEqual(choices(site), ['ab', 'aP']);
  for (const [i, expected] of ['abc', 'aPc'].entries()) {
    site.choose(listedIds(refusal)[i]);
    site.live(30);
    write(site, servers[i], 'c');
    assert.equal(restored(site), expected);
    assert.equal(servers[i].info('backup_health'), 'ok');
    assert.match(String(servers[1 - i].info('backup_error')), /has chosen another history/);
  }
  assert.equal(site.start(takingOver).ask('GET', 'log'), 'aPc');
});

test('the ID of a history can stay in the configuration', () => {
  const site = new Site();
  const servers = forked(site);
  site.live(20);
  for (const server of servers) server.shutDown();
  const chosen = `${durable} --restore-from s3://bucket@${listedIds(restored(site))[0]}`;
  for (const text of ['c', 'd']) write(site, site.start(chosen), text).machine.crash();
  assert.equal(restored(site), 'abcd');
});

test('a server with its own data starts and serves while the destination is unreachable', () => {
  const site = new Site();
  const server = write(site, site.start(takingOver), 'a');
  server.machine.stop();
  site.bucket.isUnreachable = true;
  write(site, server.start(), 'b');
  site.live(60);
  assert.equal(server.info('backup_health'), 'err');
  site.bucket.isUnreachable = false;
  server.shutDown();
  assert.equal(restored(site), 'ab');
});

for (const replicaArgs of [takingOver, '--hz 10']) {
  test(`a primary does not hand over if it has a replica (${replicaArgs.slice(0, 11)})`, () => {
    const site = new Site();
    const primary = site.start(takingOver);
    site.start(`${replicaArgs} --replicaof ${primary.machine.address} 6379`);
    write(site, primary, 'a');
    assert.match(site.start(takingOver).refusal, /because it has replicas.*Stop it first/);
    assert.equal(primary.ask('APPEND', 'log', 'b'), 2);
  });
}

test('a cluster node refuses to take a backup over', () => {
  const site = new Site();
  write(site, site.start(takingOver), 'a');
  const { refusal } = site.start(`${takingOver} --cluster-enabled yes`);
  assert.match(refusal, /backup-take-over does not work in a cluster/);
});

test('a writer that stores no signals, as in 0.9.0, is recognized even while it is idle', () => {
  const site = new Site();
  // The signals of an earlier history say nothing about this writer.
  site.start(durable).shutDown();
  const primary = site.start('--hz 10');
  const replica = running(site, `${backingUp} --replicaof ${primary.machine.address} 6379`);
  write(site, primary, 'a');
  for (const args of [durable, takingOver])
    assert.match(site.start(args).refusal, /another server still writes to shop.*Stop it first/);
  write(site, primary, 'b');
  replica.shutDown();
  write(site, site.start(takingOver), 'c');
  assert.equal(site.start(takingOver).ask('GET', 'log'), 'abc');
});

test('without a change log, such a writer is provoked to take a snapshot, but only once', () => {
  const site = new Site();
  const primary = site.start('--hz 10');
  write(site, primary, 'a');
  const follows = `--replicaof ${primary.machine.address} 6379`;
  const replica = running(site, `${backingUp} --backup-changes-every 0 ${follows}`);
  const records = (): number => [...site.bucket.files.keys()].join().split('_restored_').length - 1;
  const refused = site.add(takingOver).launch();
  site.live(60);
  assert.equal(records(), 1);
  // This is how release 0.9.0 responds to the record.
  replica.ask('BGBACKUP');
  site.live(5);
  assert.match(refused.refusal, /still writes.*BGBACKUP/);
  replica.shutDown();
  const impatient = site.add(takingOver).launch();
  site.live(50);
  impatient.machine.crash();
  const next = site.add(takingOver).launch();
  site.live(25);
  assert(next.isUp);
  assert.equal(records(), 3);
  assert.equal(write(site, next, 'b').info('backup_health'), 'ok');
  assert.equal(restored(site), 'ab');
});

for (const primaryArgs of [`${backingUp} --backup-changes-every 0`, '--hz 10']) {
  for (const order of ['first', 'last']) {
    const who = `a primary with ${primaryArgs.split(' ')[0]} that stops ${order}`;
    test(`without a change log, ${who} loses nothing`, () => {
      const site = new Site();
      const primary = site.start(primaryArgs);
      const follows = `--replicaof ${primary.machine.address} 6379`;
      const replica = running(site, `${backingUp} --backup-changes-every 0 ${follows}`);
      write(site, primary, 'a');
      primary.ask('APPEND', 'log', 'b');
      for (const server of order === 'first' ? [primary, replica] : [replica, primary])
        server.shutDown();
      assert.equal(restored(site), 'ab');
    });
  }
}

test("the last snapshot of a replica that was cut off does not hide its primary's writes", () => {
  const site = new Site();
  const args = `${backingUp} --backup-changes-every 0`;
  const primary = site.start(args);
  const replica = running(site, `${args} --replicaof ${primary.machine.address} 6379`);
  write(site, primary, 'a');
  replica.ask('CONFIG', 'SET', 'masterauth', 'wrong', 'masteruser', 'nobody');
  primary.ask('CLIENT', 'KILL', 'TYPE', 'replica');
  site.live(1);
  write(site, primary, 'b').shutDown();
  replica.shutDown();
  assert.equal(restored(site), 'ab');
});

for (const removed of [/history_\w{8}_empty/, /\/\./]) {
  test(`a restore survives a lifecycle rule that removes ${removed.source}`, () => {
    const site = new Site();
    for (const text of 'ab') write(site, site.start(durable), text).shutDown();
    const old = [...site.bucket.files.keys()].filter((key) => removed.test(key));
    const server = write(site, site.start(durable), 'c');
    for (const key of old) site.bucket.files.delete(key);
    assert.equal(restored(site), 'abc');
    site.live(70);
    assert.equal(server.info('backup_health'), 'ok');
    assert.match(site.start(durable).refusal, /still writes/);
  });
}

for (const removed of ['rdb', 'aof']) {
  test(`health fails until a snapshot has made up for a deleted ${removed} file`, () => {
    const site = new Site();
    const server = site.start(durable);
    for (const text of 'abc') write(site, server, text);
    const keys = [...site.bucket.files.keys()];
    site.bucket.files.delete(keys.find((key) => key.endsWith(removed)) ?? '');
    site.bucket.isFull = true;
    site.live(70);
    assert.equal(server.info('backup_health'), 'err');
    assert.match(server.machine.lines.join(), /change files has been deleted/);
    site.bucket.isFull = false;
    site.live(70);
    assert.equal(server.info('backup_health'), 'ok');
    assert.equal(restored(site), 'abc');
  });
}

test('a restarted server notices the deletion of a snapshot from its last run', () => {
  const site = new Site();
  const server = write(site, site.start(`${durable} --backup-changes-every 0`), 'a');
  server.shutDown();
  server.start();
  site.live(5);
  assert.equal(server.info('backup_health'), 'ok');
  for (const key of site.bucket.files.keys())
    if (key.endsWith('rdb')) site.bucket.files.delete(key);
  site.bucket.isFull = true;
  site.live(70);
  assert.equal(server.info('backup_health'), 'err');
  site.bucket.isFull = false;
  site.live(70);
  assert.equal(restored(site), 'a');
});

test('a writer that cannot read its files answers a preview', () => {
  const site = new Site();
  site.bucket.isArchive = true;
  const server = write(site, site.start(`${durable} --backup-verify-every 0`), 'a');
  assert.match(site.start(durable).refusal, /still writes/);
  site.live(70);
  assert.equal(server.info('backup_health'), 'ok');
});

test('old signals are removed', () => {
  const site = new Site();
  const server = write(site, site.start(durable), 'a');
  for (let i = 0; i < 30; i++) assert.match(site.start(durable).refusal, /still writes/);
  site.live(10);
  assert([...site.bucket.files.keys()].filter((key) => key.includes('.writers')).length < 36);
  server.shutDown();
  assert.equal(site.start(durable).ask('GET', 'log'), 'a');
});

test('an ID selects its history even if another has replaced it', () => {
  const site = new Site();
  write(site, site.start(durable), 'a').shutDown();
  const [id] = /(?<=history_)\w{8}/.exec([...site.bucket.files.keys()].join()) ?? [];
  write(site, site.start(durable), 'P').shutDown();
  assert.equal(site.start(`${durable} --restore-from s3://bucket@${id}`).ask('GET', 'log'), 'a');
  assert.match(restored(site, '@0123abcd'), /has no history 0123abcd/);
});

for (const outageSeconds of [0, 86_400]) {
  test(`each replacement machine continues the backup at once, after ${outageSeconds} s`, () => {
    const site = new Site();
    const seconds: string[] = [];
    for (const text of 'abcd') {
      const server = write(site, site.start(durable), text);
      assert.equal(server.info('backup_changes_status'), 'ok');
      seconds.push(secondText(Math.floor(site.world.wallMs / 1000) - 2));
      server.ask('SET', 'later', text);
      site.live(3);
      server.machine.crash();
      site.live(outageSeconds);
    }
    assert.equal(restored(site), 'abcd');
    assert.equal(restored(site, ` --restore-to ${seconds[1]}`), 'ab');
  });
}

test('a replaced server that returns with its disk and writes is a rival', () => {
  const site = new Site();
  const old = write(site, site.start(durable), 'a');
  old.shutDown();
  write(site, site.start(durable), 'b').shutDown();
  write(site, old.start(), 'L').shutDown();
  assert.deepEqual(choices(site), ['aL', 'ab']);
});

test('an ID in the configuration does not settle a later fork', () => {
  const site = new Site();
  write(site, site.start(durable), 'a').shutDown();
  const [id] = /(?<=history_)\w{8}/.exec([...site.bucket.files.keys()].join()) ?? [];
  const pinned = `${durable} --restore-from s3://bucket@${id}`;
  const servers = forked(site, pinned);
  for (const server of servers) server.shutDown();
  assert.match(site.start(pinned).refusal, /holds 2 histories/);
  assert.deepEqual(choices(site), ['aab', 'aaP']);
});

test('a server that restarts empty does not hide its former data', () => {
  const site = new Site();
  const server = write(site, site.start(backingUp), 'a');
  server.machine.crash();
  server.start();
  site.live(70);
  assert.equal(restored(site), 'a');
  write(site, server, 'N');
  assert.deepEqual(choices(site), ['a', 'N']);
});

for (const words of [['FLUSHALL'], ['DEL', 'log']]) {
  test(`the data that ${words[0]} has removed stays removed, also after a restart`, () => {
    const site = new Site();
    const server = write(site, site.start(`${backingUp} --appendonly yes`), 'a');
    server.ask(...words);
    server.shutDown();
    server.start();
    site.live(5);
    assert.equal(site.restored('shop', 'DBSIZE'), 0);
    write(site, server, 'b');
    assert.equal(restored(site), 'b');
  });
}

test('a moved directory continues the backup, and a copy of a running one leaves it alone', () => {
  const site = new Site();
  const first = write(site, site.start(durable), 'a');
  first.shutDown();
  const moved = write(site, site.start(durable, first), 'b');
  assert.equal(restored(site), 'ab');
  for (const copy of [site.start(takingOver, moved), first.start(), site.start(backingUp)]) {
    write(site, copy, 'P');
    site.live(15);
    assert.match(String(copy.info('backup_error')), /a server on host2 writes to this backup/);
    copy.shutDown();
  }
  write(site, moved, 'c');
  assert.equal(restored(site), 'abc');
  assert.equal(moved.info('backup_health'), 'ok');
});

test('an outdated copy of the directory does not hide later writes', () => {
  const site = new Site();
  const first = write(site, site.start(durable), 'a');
  const copy = site.add(durable).launch((platform) => first.copyTo(platform));
  copy.machine.stop();
  write(site, first, 'b').shutDown();
  write(site, copy.start(), 'P');
  assert.deepEqual(choices(site), ['ab', 'aP']);
});

test('a history prunes its own files, and none of another', () => {
  const site = new Site();
  write(site, site.start(backingUp), 'a').shutDown();
  const names = [...site.bucket.files.keys()];
  const other = site.start(`${backingUp} ${keepingLittle} --backup-schedule 30m --hz 1`);
  write(site, other, 'N');
  const own = [...site.bucket.files.keys()].find(
    (name) => name.endsWith('.rdb') && !names.includes(name),
  );
  site.live(2 * 3600);
  assert(own !== undefined && !site.bucket.files.has(own));
  assert(names.every((name) => site.bucket.files.has(name)));
  assert.deepEqual(choices(site), ['a', 'N']);
});

test('the files of a replaced history are pruned after a week', () => {
  const site = new Site();
  const args = `${durable} ${keepingLittle}`;
  write(site, site.start(args), 'a').shutDown();
  const names = [...site.bucket.files.keys()].filter((name) => /\.(rdb|aof)$/.test(name));
  const server = write(site, site.start(args), 'b');
  for (const days of [6, 2]) {
    assert(names.every((name) => site.bucket.files.has(name)));
    server.shutDown();
    site.live(days * 86_400);
    server.start();
    site.live(20);
  }
  assert(!names.some((name) => site.bucket.files.has(name)));
  assert.equal(restored(site), 'ab');
});

test('a failover continues the history, even if the old primary returns empty', () => {
  const site = new Site();
  const primary = site.start(backingUp);
  const replica = site.start(`${backingUp} --replicaof ${primary.machine.address} 6379`);
  write(site, primary, 'a');
  primary.machine.crash();
  replica.ask('REPLICAOF', 'NO', 'ONE');
  write(site, replica, 'b');
  write(site, primary.start(), 'LOST');
  primary.ask('REPLICAOF', replica.machine.address, 6379);
  site.live(30);
  write(site, replica, 'c');
  assert.equal(restored(site), 'abc');
});

for (const primaryArgs of [backingUp, '--hz 10']) {
  test(`a replica keeps the backup of a primary that restarts empty, with ${primaryArgs}`, () => {
    const site = new Site();
    const primary = site.start(primaryArgs);
    site.start(
      `${backingUp} --replicaof ${primary.machine.address} 6379 --replica-on-rollback follow`,
    );
    site.live(5);
    write(site, primary, 'a').machine.stop();
    primary.start();
    site.live(90);
    assert.equal(restored(site), 'a');
  });
}

test('data without a record replaces a backup without records only by a choice', () => {
  const site = new Site();
  const server = write(site, site.start(durable), 'a');
  server.shutDown();
  const isRecord = (name: string): boolean => name.includes('.history');
  for (const name of [...site.bucket.files.keys()].filter(isRecord)) site.bucket.files.delete(name);
  assert.equal(restored(site), 'a');
  server.start(({ disk }) => assert.equal(disk.unlinkNow('.dump.rdb.history'), undefined));
  write(site, server, 'b').machine.crash();
  // Nothing shows that this directory is no outdated copy.
  assert.deepEqual(choices(site), ['a', 'ab']);
  site.choose(listedIds(restored(site))[1]);
  write(site, site.start(durable), 'c');
  assert.equal(restored(site), 'abc');
});

test("a server with a default name does not restore another server's backup", () => {
  const site = new Site();
  const args =
    '--backup-to s3://bucket --backup-changes-every 1 --restore-from s3://bucket ' +
    '--restore-if-empty yes';
  const first = write(site, site.start(args), 'a');
  assert.match(site.start(args).refusal, /but has host1-6379\. Set backup-name to one of these/);
  assert.equal(site.start(`${args} --backup-name new`).ask('DBSIZE'), 0);
  const replica = site.start(`${args} --replicaof ${first.machine.address} 6379`);
  assert(replica.machine.isRunning);
  replica.machine.stop();
  first.machine.crash();
  assert.equal(first.start().ask('GET', 'log'), 'a');
  first.shutDown();
  assert.equal(site.start(`${args} --backup-name host1-6379`).ask('GET', 'log'), 'a');
});

test('a server without persistence prefers the backup to its own older RDB file', () => {
  const site = new Site();
  const server = write(site, site.start(recipe), 'a');
  server.ask('SAVE');
  for (const [text, expected] of ['ab', 'abc', 'abcd'].map((all) => [all.slice(-1), all])) {
    write(site, server, text).machine.stop();
    // This run ends before it has done anything.
    server.start().machine.stop();
    assert.equal(server.start().ask('GET', 'log'), expected);
  }
});

test('a server with save points does so after a crash, but not after a shutdown', () => {
  const site = new Site();
  const server = write(site, site.start(`${recipe} --save 3600 1`), 'a');
  server.ask('SAVE');
  write(site, server, 'b').machine.stop();
  write(site, server.start(), 'c').machine.stop();
  write(site, server.start(), 'd').shutDown();
  site.bucket.isUnreachable = true;
  assert.equal(server.start().ask('GET', 'log'), 'abcd');
});

test('after a crash, it does not take an empty destination for the loss of its backup', () => {
  const site = new Site();
  const server = write(site, site.start(`${recipe} --save 3600 1`), 'a');
  server.ask('SAVE');
  write(site, server, 'b').machine.stop();
  const stored = new Map(site.bucket.files);
  site.bucket.files.clear();
  assert.match(server.start().refusal, /lacks this server's backup. The backup may be newer/);
  for (const [name, file] of stored) site.bucket.files.set(name, file);
  assert.equal(server.start().ask('GET', 'log'), 'ab');
});

for (const args of [recipe, durable]) {
  test(`a server that stops at once leaves a complete backup (AOF: ${args === durable})`, () => {
    const site = new Site();
    write(site, site.start(args), 'a').shutDown();
    site.start(args).shutDown();
    const brief = site.start(args);
    brief.ask('APPEND', 'log', 'b');
    brief.shutDown();
    assert.equal(restored(site), 'ab');
  });
}

for (const isSaveNewer of [false, true]) {
  test(`another history does not replace its RDB file (saved last: ${isSaveNewer})`, () => {
    const site = new Site();
    const server = write(site, site.start(`${recipe} --save 3600 1`), 'a');
    site.bucket.isUnreachable = isSaveNewer;
    if (isSaveNewer) write(site, server, 'b');
    server.ask('SAVE');
    write(site, server, isSaveNewer ? '' : 'b').machine.stop();
    site.bucket.isUnreachable = false;
    write(site, site.start(durable), 'P').shutDown();
    assert.equal(server.start().ask('GET', 'log'), 'ab');
  });
}

test('it loads its own RDB file if that is newer, and always one that was copied in', () => {
  const site = new Site();
  const other = site.start('--hz 10');
  other.ask('SET', 'log', 'copied');
  other.ask('SAVE');
  const server = write(site, site.start(recipe), 'a');
  site.bucket.isUnreachable = true;
  write(site, server, 'b').ask('SAVE');
  site.live(5);
  server.machine.stop();
  site.bucket.isUnreachable = false;
  assert.equal(write(site, server.start(), 'c').ask('GET', 'log'), 'abc');
  server.machine.stop();
  server.start((platform) => {
    const path = '/dump.rdb';
    putFile(platform, path, other.machine.disk.contentOf(path) as Uint8Array);
    server.machine.disk.setModified(path, site.world.wallMs - 60_000);
  });
  assert.equal(server.ask('GET', 'log'), 'copied');
});
