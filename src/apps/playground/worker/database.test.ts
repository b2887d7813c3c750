/** Opens files as the page does, and analyzes them with the console's model. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { LocalServer } from '../../../api/browser/local-server.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { bytesOf, listOf } from '../../../common/replies/reply.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import { Inventory } from '../../console/model/memory/inventory.ts';
import { type MeasureOptions, measureKeys } from '../../console/model/memory/measure.ts';
import { failureText, originText, warningText } from '../model/file-texts.ts';
import { selectionOf } from './aof-parts.ts';
import { Database } from './database.ts';

const savedMs = Date.UTC(2021, 2, 4, 12);

/** Returns the RDB file of a server that ran these commands at `savedMs`. */
async function dumpOf(...lines: string[]): Promise<Uint8Array> {
  const local = await LocalServer.start({ clockMs: savedMs });
  const { server } = local;
  for (const line of lines) server.event(() => new OwnRequests(server).run(...line.split(' ')));
  const bytes = await local.dump();
  local.end(new Error('done'));
  return bytes;
}

function open(t: TestContext, ...parts: (Uint8Array | string)[]) {
  return openFiles(t, fileOf('f', parts));
}

function fileOf(name: string, parts: (Uint8Array | string)[] = [], lastModified = 5): File {
  return new File(parts as string[], name, { lastModified });
}

async function openFiles(t: TestContext, ...files: File[]) {
  const selection = await selectionOf(files);
  if (typeof selection === 'string') throw new Error(selection);
  const database = new Database(() => {});
  t.after(() => database.close());
  const { keys, loaded } = await database.open(selection).catch((error: Error) => {
    throw new Error(failureText(selection, error.message));
  });
  assert.ok(loaded !== undefined);
  const run: MeasureOptions['run'] = (commands) =>
    database.run(
      'browser',
      commands.map((words) => words.map(String)),
    );
  return { keys, loaded, run, warning: warningText(loaded, selection) };
}

const sets = Array.from({ length: 500 }, (_, i) => encodeRequest(['SET', `k${i}`, 'v']));

test('the clock stands at the date of the file, so an old cache keeps its keys', async (t) => {
  const { keys, loaded, run, warning } = await open(t, await dumpOf('SET page html PX 1500'));
  assert.deepEqual([keys, loaded.clockMs, warning], [1, savedMs, '']);
  assert.match(originText(loaded), /^RDB version \d+ \(Redis [\d.]+\), saved 2021-03-0/);
  assert.deepEqual(await run([['PTTL', 'page']]), [1500]);
});

test("a file of Redis shows that server's version and memory", async (t) => {
  const url = new URL('../../../../test/golden/rdb/redis-7.2.rdb', import.meta.url);
  const { head, unreadBytes } = (await open(t, readFileSync(url))).loaded;
  assert.match(`${head.writer} ${head.rdbVersion} ${unreadBytes}`, /^Redis 7\.2\.\d+ 11 0$/);
  assert.ok(head.usedBytes > 500_000 && head.savedMs > savedMs);
});

slowTest('an AOF is loaded whole, and whatever is left out is reported', async (t) => {
  const preamble = await dumpOf('SET first 1 EX 60');
  const cases = [
    [[preamble, ...sets], 501, /^$/],
    [sets, 500, /^$/],
    [[preamble, '#TS:1614859200\r\n', ...sets, '*3\r\n$3\r\nSE'], 501, /last 10 B .* incomplete/],
    [[preamble, 'junk'], 1, /last 4 B .* follow the end/],
  ] as const;
  for (const [parts, expected, omission] of cases) {
    const { keys, run, warning } = await open(t, ...parts);
    assert.equal(keys, expected);
    assert.match(warning, omission);
    assert.match(bytesOf((await run([['INFO', 'persistence']]))[0]), /aof_enabled:0/);
  }
});

const command = (line: string) => encodeRequest(line.split(' '));

slowTest("an AOF's TTLs count from its last write, and a copy loses nothing", async (t) => {
  const dayMs = 86_400_000;
  const endMs = savedMs + dayMs;
  const key = command(`SET key v PXAT ${endMs + 60_000}`);
  const field = command(`HSETEX hash PXAT ${endMs + 9000} FIELDS 1 f v`);
  for (const base of [await dumpOf('SET first 1'), command('SET first 1')]) {
    const cases = [
      [[key], endMs, 60_000, /^$/],
      [[key], endMs + dayMs, 1, /TTLs are approximate/],
      [[key, field], endMs + dayMs, 51_001, /TTLs are approximate/],
    ] as const;
    for (const [commands, modifiedMs, ttlMs, expected] of cases) {
      const { run, warning } = await openFiles(t, fileOf('f', [base, ...commands], modifiedMs));
      const replies = await run([
        ['PTTL', 'key'],
        ['KEYS', '*'],
      ]);
      assert.deepEqual([replies[0], listOf(replies[1]).length], [ttlMs, 1 + commands.length]);
      assert.match(warning, expected);
    }
  }
});

test('the files of an AOF are put in order, and other selections are refused', async () => {
  const order = async (names: string): Promise<string> => {
    const files = names.split(' ').map((name) => fileOf(name, [`${name}\r\n`]));
    const selection = await selectionOf(files);
    if (typeof selection === 'string') return 'refused';
    return (await selection.file.text()).replaceAll('\r\n', ';');
  };
  assert.equal(
    await order('a.10.incr.aof notes a.9.incr.aof a.4.base.rdb'),
    'a.4.base.rdb;a.9.incr.aof;a.10.incr.aof;',
  );
  for (const name of ['dump.rdb', 'a.2027.incr.rdb']) assert.equal(await order(name), `${name};`);
  const renamed = await selectionOf([fileOf('a.2.base (1).aof')]);
  assert.equal(typeof renamed === 'object' && renamed.is, 'only a base');
  const wrong = ['a.1.incr.aof', 'a.rdb b.rdb', 'a.1.base.rdb a.2.base.rdb', 'a.1.base.rdb b.rdb'];
  wrong.push('a.1.base.rdb b.1.incr.aof', 'a.1.base.rdb a.1.incr.aof a.3.incr.aof');
  wrong.push('a.1.base.rdb a.manifest', 'a.manifest b.manifest', 'a.2.incr(1).aof');
  wrong.push('a.2.incr_1.aof', 'a.2.incr.aof.1', 'a.2.incr.aof.txt');
  wrong.push('a.1.base.rdb a.1.incr.aof a.2.incr.aof.txt', 'A.1.INCR.AOF', 'a.1.incr');
  assert.deepEqual(new Set(await Promise.all(wrong.map(order))), new Set(['refused']));
  const base = fileOf('a.1.base.rdb', ['REDIS']);
  const manifest = fileOf('a.manifest', ['file a.1.base.rdb seq 1 type b\n']);
  assert.equal(typeof (await selectionOf([manifest, base])), 'object');
  assert.match(String(await selectionOf([manifest, base, fileOf(base.name)])), /^Choose one/);
});

slowTest('a part of an AOF that is missing, or may be, is reported', async (t) => {
  const names = ['a.2.base.aof', 'a.2.incr.aof', 'a.3.incr.aof', 'a.1.incr.aof', 'é'];
  const files = names.map((name, i) => fileOf(name, [command(`SET k${i} v`)]));
  const [base, second, third, history, upgraded] = files;
  const manifestOf = (baseName: string): File =>
    fileOf('a.manifest', [
      `file ${baseName} seq 2 type b\nfile a.1.incr.aof seq 1 type h\n`,
      'file a.2.incr.aof seq 2 type i\nfile a.3.incr.aof seq 3 type i\n',
    ]);
  const manifest = manifestOf(base.name);
  const cases = [
    [[third, manifest, second, base, fileOf('temp-a.manifest')], /^3 $/],
    [[manifestOf('"\\xc3\\xa9"'), upgraded, second, third], /^3 $/],
    [[manifest, base, second, third, history], /^3 Left out a.1.incr.aof,/],
    [[manifest, base, third], /incomplete.* lists a.2.incr.aof\.$/],
    [[manifest, base, second], /incomplete.* lists a.3.incr.aof\.$/],
    [[manifest], /lists a.2.base.aof, a.2.incr.aof, a.3.incr.aof\.$/],
    [[base, third], /^2 A part may be missing/],
    [[base], /^1 This is only the base/],
  ] as const;
  for (const [chosen, expected] of cases) {
    const opened = openFiles(t, ...chosen);
    assert.match(await opened.then(({ keys, warning }) => `${keys} ${warning}`, String), expected);
  }
});

slowTest('each file of an AOF is checked by the loader, and a damaged one is named', async (t) => {
  const rdb = await dumpOf('SET first 1', 'SET second 2');
  const [set, multi] = [command('SET k v'), command('MULTI')];
  const cases = [
    ['rdb', [rdb], [set], [set], /^3 $/],
    ['rdb', [rdb], [], [], /^2 $/],
    ['rdb', [], [set], [set], /a.1.base.rdb is damaged.* is empty/],
    ['aof', [], [set], [set], /^1 a.1.base.aof is empty/],
    ['rdb', [rdb.subarray(0, -15)], [set], [set], /a.1.base.rdb is damaged.*Unexpected EOF/],
    ['aof', [set, '*1\r\n'], [set], [], /a.1.base.aof is damaged.*incomplete command/],
    ['rdb', [rdb], [set, '*3\r\n$3\r\nSET\r\n'], [set], /a.1.incr.aof is damaged/],
    ['rdb', [rdb], [multi, set], [set], /a.1.incr.aof is damaged/],
    ['rdb', [rdb], [set], ['junk\r\n', set], /a.2.incr.aof is damaged/],
    ['rdb', [rdb], [set, '*3\r\n'], [], /^3 Left out the last 4 B of a.1.incr.aof: an incomplete/],
  ] as const;
  for (const [format, base, first, second, expected] of cases) {
    const names = [`a.1.base.${format}`, 'a.1.incr.aof', 'a.2.incr.aof'];
    const files = [base, first, second].map((parts, i) => fileOf(names[i], [...parts]));
    const lines = names.map((name, i) => `file ${name} seq ${i || 1} type ${i ? 'i' : 'b'}\n`);
    const opened = openFiles(t, fileOf('a.manifest', lines), ...files);
    assert.match(await opened.then(({ keys, warning }) => `${keys} ${warning}`, String), expected);
  }
});

test('an unknown module is named, and its file is not called damaged', async (t) => {
  const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
  const id = [...'graphdata'].reduce((sum, it) => 64n * sum + BigInt(alphabet.indexOf(it)), 0n);
  const idBytes = Buffer.alloc(8);
  idBytes.writeBigUInt64BE(id << 10n);
  const start = Buffer.from('REDIS0011\xfe\x00\x07\x01g\x81', 'latin1');
  const end = Buffer.from(`\x00\xff${'\x00'.repeat(8)}`, 'latin1');
  const message = await open(t, start, idBytes, end).then(String, (error) => error.message);
  assert.match(message, /^f has a key of the module type "graphdata" \(RedisG/);
  const inAof = await open(t, encodeRequest(['GRAPH.QUERY', 'g'])).then(String, (it) => it.message);
  assert.match(inAof, /^f has the command GRAPH.QUERY/);
});

test('a user who may not read all keys learns what the analysis needs', async (t) => {
  const { run } = await open(t, await dumpOf('SET app:1 a', 'SET other b'));
  const measured = async (...rules: string[]) => {
    await run([['ACL', 'SETUSER', 'default', 'resetkeys', ...rules]]);
    return (await measureKeys({ run, hasTraffic: true }).next()).value?.keys.length;
  };
  assert.equal(await measured('%R~*'), 2);
  await assert.rejects(measured('~app:*'), /needs read access to all keys/);
  await assert.rejects(measured('~*', '-type'), /permission for .*TYPE/);
});

slowTest('every key is measured exactly, and no script visits a large key', async (t) => {
  const { run } = await open(t, await dumpOf());
  const fill = `
    for i = 1, 15000 do redis.call('HSET', 'wide', i, i) end
    for i = 1, 15000 do redis.call('RPUSH', 'skewed', i) end
    for i = 1, 10 do redis.call('RPUSH', 'skewed', string.rep('x', 1000000)) end
    for i = 1, 550 do redis.call('SET', string.rep('long', 1000) .. i, i, 'PX', i) end
    for i = 1, 2 do redis.call('SET', string.rep('n', 3000000) .. i, i) end
    redis.call('JSON.SET', 'a b\\0\\255', '$', '[1]')
    redis.call('SET', '', '')`;
  await run([['EVAL', fill, 0]]);
  for (const hasTraffic of [false, true]) {
    const inventory = new Inventory();
    const alone: unknown[] = [];
    const noting: MeasureOptions['run'] = (commands) => {
      alone.push(...commands.filter(([name]) => name === 'MEMORY').map((words) => words[2]));
      return run(commands);
    };
    for await (const { keys } of measureKeys({ run: noting, hasTraffic })) {
      inventory.add(keys, { database: 0, node: undefined });
    }
    assert.equal(inventory.size, 556);
    assert.equal(alone.includes('wide'), hasTraffic);
    assert.ok(inventory.bytes[inventory.names.indexOf('skewed')] > 10_000_000);
    const sums = `local bytes, ttls = 0, 0
      for _, name in ipairs(redis.call('KEYS', '*')) do
        bytes = bytes + redis.call('MEMORY', 'USAGE', name, 'SAMPLES', 0)
        ttls = ttls + redis.call('PTTL', name)
      end
      return { bytes, ttls }`;
    assert.deepEqual(
      [inventory.totalBytes, inventory.ttlsMs.reduce((sum, ms) => sum + ms)],
      listOf((await run([['EVAL', sums, 0]]))[0]),
    );
    assert.equal(inventory.types[inventory.names.indexOf('a b\0\xff')], 'ReJSON-RL');
  }
});
