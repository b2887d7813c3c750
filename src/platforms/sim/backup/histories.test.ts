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

test('a preview neither stops the backup of production nor is restored instead of it', () => {
  const site = new Site();
  const production = write(site, site.start(durable), 'a');
  const preview = write(site, site.start(durable), 'P');
  write(site, production, 'b');
  write(site, preview, 'Q');
  site.live(70);
  assert.equal(production.info('backup_role'), 'active');
  assert.match(production.machine.lines.join(), /A server on host2 has begun history/);
  production.machine.crash();
  const { refusal } = site.start(durable);
  assert.match(refusal, /shop holds 2 histories/);
  assert.match(refusal, /Z to 20\S+Z, [\d.]+ k?B, .* on host1\n.*restored from \w{8}, on host2\n/);
  assert.match(refusal, /append its ID to the location, as in s3:\/\/bucket\/shop@\w{8}/);
  assert.deepEqual(choices(site), ['ab', 'aPQ']);

  // The choice settles the matter, and can stay in the configuration.
  preview.shutDown();
  const chosen = `${durable} --restore-from s3://bucket@${listedIds(refusal)[0]}`;
  for (const text of ['c', 'd']) write(site, site.start(chosen), text).machine.crash();
  assert.equal(restored(site), 'abcd');
});

for (const every of [0, 1]) {
  test(`a preview does not replace a server that stores no write, at interval ${every}`, () => {
    const site = new Site();
    const args = `${durable} --backup-changes-every ${every}`;
    const production = write(site, site.start(args), 'a');
    production.ask('BGBACKUP');
    site.live(5);
    const preview = write(site, site.start(args), 'P');
    preview.ask('BGBACKUP');
    site.live(400);
    assert.deepEqual(choices(site), ['a', 'aP']);
  });
}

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

test('an idle server may still run while its replacement starts', () => {
  const site = new Site();
  const old = write(site, site.start(durable), 'a');
  const next = site.start(durable);
  site.live(70);
  old.shutDown();
  site.live(2);
  write(site, next, 'b');
  assert.equal(restored(site), 'ab');
});

test('a preview does not replace an idle server that stops after the preview has written', () => {
  const site = new Site();
  const production = write(site, site.start(durable), 'a');
  write(site, site.start(durable), 'P');
  production.shutDown();
  site.live(70);
  assert.deepEqual(choices(site), ['a', 'aP']);
});

test('a copy that is only read is no rival', () => {
  const site = new Site();
  const production = write(site, site.start(durable), 'a');
  running(site, durable).shutDown();
  write(site, production, 'b').shutDown();
  write(site, site.start(durable), 'c');
  assert.equal(restored(site), 'abc');
});

test('a copy that is written before its first snapshot is a rival', () => {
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
  const old = write(site, site.start(pinned), 'b');
  const next = running(site, pinned);
  write(site, old, 'L').shutDown();
  write(site, next, 'c').shutDown();
  assert.match(site.start(pinned).refusal, /holds 2 histories.*as in \S+shop@\w{8}\./s);
  assert.deepEqual(choices(site), ['abL', 'abc']);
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

test('a copy of the directory is a second history, unless the original has stopped', () => {
  const site = new Site();
  const first = write(site, site.start(durable), 'a');
  first.shutDown();
  const moved = write(site, site.start(durable, first), 'b');
  assert.equal(restored(site), 'ab');
  write(site, site.start(durable, moved), 'P');
  write(site, moved, 'c');
  assert.deepEqual(choices(site), ['abc', 'abP']);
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

test('a server continues a backup that has no records', () => {
  const site = new Site();
  const server = write(site, site.start(durable), 'a');
  server.shutDown();
  const isRecord = (name: string): boolean => name.includes('.history');
  for (const name of [...site.bucket.files.keys()].filter(isRecord)) site.bucket.files.delete(name);
  assert.equal(restored(site), 'a');
  server.start(({ disk }) => assert.equal(disk.unlinkNow('.dump.rdb.history'), undefined));
  write(site, server, 'b').machine.crash();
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
  assert.match(server.start().refusal, /lacks this server's backup, which may be newer/);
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
