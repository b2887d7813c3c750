/** Tests transactions, private connections, and `copy`, which uses one. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { scratchDirectory } from '../program.ts';
import { Application, open, runOnce, testModes } from './application.ts';

const commands = (...lines: string[]): string[][] => lines.map((line) => line.split(' '));

testModes('a transaction keeps its place among the calls, and none joins it', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  const replies = await Promise.all([
    db.call('SET', 'lock', 'mine'),
    db.transaction(commands('INCR n', 'GET lock')),
    db.call('SET', 'lock', 'x', 'NX'),
    db.transactionBuffer([['GET', Buffer.from('n')]]),
    db.transaction([]),
  ]);
  assert.deepEqual(replies, ['OK', [1, 'mine'], null, [Buffer.from('1')], []]);
});

testModes(
  'an invalid transaction runs nothing, and a failed command rejects',
  async (_, inline) => {
    await using db = await open(':memory:', { inline });
    await assert.rejects(db.transaction(commands('INCR n', 'GET')), /wrong number of arguments/);
    await assert.rejects(db.transaction(commands('INCR n', 'exec')), /does not support EXEC/);
    await assert.rejects(
      db.transaction([...commands('INCR n'), ['GET', null as never]]),
      /got null/,
    );
    await assert.rejects(db.transaction(['INCR', 'n'] as never), /an array of commands/);
    await assert.rejects(
      db.transaction(commands('INCR n', 'LPOP n')),
      (error: Error & { replies: unknown[] }) =>
        /^WRONGTYPE/.test(error.message) && error.replies[0] === 1,
    );
    assert.equal(await db.call('GET', 'n'), '1');
  },
);

testModes(
  'a private connection watches and blocks alone, and ends with the database',
  async (_, inline) => {
    await using db = await open(':memory:', { inline, directives: { requirepass: 'secret' } });
    await db.call('SELECT', 3);
    const [own, other] = [db.connection(), db.connection()];
    await own.call('WATCH', 'n');
    await db.transaction(commands('INCR n'));
    assert.equal(await own.transaction(commands('INCR n')), null);
    await own.call('WATCH', 'n');
    assert.deepEqual(await own.transaction(commands('INCR n')), [2]);
    const popped = own.call('BLPOP', 'list', 0);
    await db.call('RPUSH', 'list', 'job');
    await own.close();
    assert.deepEqual(await popped, ['list', 'job']);
    await assert.rejects(own.call('PING'), /connection is closed/);
    await Promise.all([
      assert.rejects(other.call('BLPOP', 'list', 0), /database is closed/),
      db.close(),
    ]);
    await assert.rejects(db.connection().call('PING'), /database is closed/);
  },
);

testModes(
  'close waits for a write that the server has postponed for more than a second',
  async (_, inline) => {
    const db = await open(':memory:', { inline });
    await db.call('CLIENT', 'PAUSE', 1300, 'WRITE');
    const [count] = await Promise.all([db.call('INCR', 'n'), db.close()]);
    assert.equal(count, 1);
  },
);

testModes(
  'a takeover runs a waiting transaction once, unless it depends on WATCH',
  async (t, inline) => {
    const directory = scratchDirectory(t);
    const code = `const db = await open(directory, { inline: ${inline} });
    console.log('open');
    while (!/blocked_clients:2/.test(await db.call('INFO', 'clients')));`;
    await new Application(t, directory, code).line();
    await using db = await open(directory, { inline });
    const own = db.connection();
    await own.call('WATCH', 'n');
    await db.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
    const watched = own.transaction(commands('INCR n'));
    assert.deepEqual(await db.transaction(commands('GET n', 'INCR n')), [null, 1]);
    assert.equal(await watched, null);
    assert.deepEqual(await own.transaction(commands('INCR n')), [2]);
  },
);

testModes(
  "the shared connection refuses what would affect another caller's commands",
  async (_, inline) => {
    await using db = await open(':memory:', { inline });
    await assert.rejects(db.call('SELECT', 99), /out of range/);
    await Promise.all([
      db.call('SELECT', 1),
      assert.rejects(db.call('SELECT', 2), /other callers/),
    ]);
    for (const name of ['MULTI', 'watch']) await assert.rejects(db.call(name), /db\.transaction/);
    assert.equal(await db.call('INCR', 'n'), 1);
    assert.equal(await db.call('select', '1'), 'OK');
    await assert.rejects(db.call('SELECT', 0), /db\.connection/);
    await assert.rejects(db.call('AUTH', 'user', 'password'), /db\.connection/);
    const own = db.connection();
    for (const database of [2, 0]) await own.call('SELECT', database);
    assert.deepEqual([await own.call('GET', 'n'), await db.call('GET', 'n')], [null, '1']);
  },
);

testModes(
  'copy does not wait behind BLPOP, and fills a directory without replacing it',
  async (t, inline) => {
    await using db = await open(scratchDirectory(t), { inline });
    await db.call('SET', 'a', 1);
    const popped = db.call('BLPOP', 'list', 0);
    const [volume, links] = [scratchDirectory(t), scratchDirectory(t)];
    fs.mkdirSync(join(volume, 'lost+found'));
    for (const [name, target] of Object.entries({ link: volume, dangling: join(links, 'new') })) {
      fs.symlinkSync(target, join(links, name), 'junction');
      await db.copy(join(links, name));
    }
    assert.deepEqual(fs.readdirSync(volume).sort(), ['appendonlydir', 'lost+found']);
    for (const copy of [volume, join(links, 'new')])
      assert.equal(await runOnce(copy, ['GET', 'a']), '1');
    await db.connection().call('RPUSH', 'list', 'job');
    await popped;
  },
);

testModes('copy has the earlier writes that were not awaited', async (t, inline) => {
  await using db = await open(scratchDirectory(t), { inline });
  const copy = scratchDirectory(t);
  // The pause delays the write as a long pipeline would.
  await db.call('CLIENT', 'PAUSE', 300, 'WRITE');
  const calls = Promise.all([db.call('SET', 'a', 1), db.call('BLPOP', Buffer.from('list'), 0)]);
  await db.copy(copy);
  assert.equal(await runOnce(copy, ['GET', 'a']), '1');
  await db.connection().call('RPUSH', 'list', 'job');
  assert.deepEqual(await calls, ['OK', ['list', 'job']]);
});

testModes(
  'the AOF cannot be turned off, and copy has every write during a rewrite',
  async (t, inline) => {
    const directives = { appenddirname: 'log', requirepass: 'secret' };
    await using db = await open(scratchDirectory(t), { inline, directives });
    await assert.rejects(db.call('CONFIG', 'SET', 'appendonly', 'no'), /would lose all later/);
    assert.equal(await db.call('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
    await db.transaction(commands('BGREWRITEAOF', 'SET key value'));
    const copy = scratchDirectory(t);
    await db.copy(copy);
    assert.equal(await runOnce(copy, ['GET', 'key'], { directives }), 'value');
  },
);

testModes("a copy of ':memory:' is exact, and is the only data on disk", async (t, inline) => {
  await using db = await open(':memory:', { inline });
  const stream = ['XADD s 1 f v', 'XGROUP CREATE s g 0', 'XGROUP CREATECONSUMER s g c'];
  const state = commands(
    'XINFO STREAM s FULL',
    'JSON.GET j',
    'HPEXPIRETIME h FIELDS 1 f',
    'ARGET r 5',
  );
  const names = fs.readdirSync(db.directory);
  for (const lines of [
    stream,
    ['JSON.SET j $ [1]', 'HSETEX h EX 9999 FIELDS 1 f v', 'ARSET r 5 v'],
  ]) {
    await db.transaction(commands(...lines));
    const directory = scratchDirectory(t);
    await db.copy(directory);
    await using copy = await open(directory, { inline });
    assert.deepEqual(await copy.transaction(state), await db.transaction(state));
  }
  assert.deepEqual(fs.readdirSync(db.directory), names);
});
