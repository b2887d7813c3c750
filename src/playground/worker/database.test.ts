/** Opens files as the page does, and analyzes them with the console's model. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { slowTest } from '../../base/slow-test.conformance.ts';
import { LocalServer } from '../../browser/local-server.ts';
import { Inventory } from '../../console/model/memory/inventory.ts';
import { type MeasureOptions, measureKeys } from '../../console/model/memory/measure.ts';
import { bytesOf, listOf } from '../../replies/reply.ts';
import { encodeRequest } from '../../resp/request-writer.ts';
import { OwnRequests } from '../../server/own-requests.ts';
import { orderedParts } from '../model/aof-parts.ts';
import { failureText, omissionText, originText } from '../model/file-texts.ts';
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

async function open(t: TestContext, ...parts: (Uint8Array | string)[]) {
  const database = new Database(() => {});
  t.after(() => database.close());
  const { keys, loaded } = await database.open(
    new File(parts as string[], 'f', { lastModified: 5 }),
  );
  assert.ok(loaded !== undefined);
  const run: MeasureOptions['run'] = (commands) =>
    database.run(
      'browser',
      commands.map((words) => words.map(String)),
    );
  return { keys, loaded, run };
}

const sets = Array.from({ length: 500 }, (_, i) => encodeRequest(['SET', `k${i}`, 'v']));

test('the clock stands at the date of the file, so an old cache keeps its keys', async (t) => {
  const { keys, loaded, run } = await open(t, await dumpOf('SET page html PX 1500'));
  assert.deepEqual([keys, loaded.clockMs, omissionText(loaded)], [1, savedMs, '']);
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
    const { keys, loaded, run } = await open(t, ...parts);
    assert.equal(keys, expected);
    assert.match(omissionText(loaded), omission);
    assert.match(bytesOf((await run([['INFO', 'persistence']]))[0]), /aof_enabled:0/);
  }
});

test('the files of an AOF are put in order, and other selections are refused', () => {
  const order = (names: string): unknown => {
    const parts = orderedParts(names.split(' ').map((name) => ({ name })));
    return typeof parts === 'string' ? 'refused' : parts.map(({ name }) => name).join(' ');
  };
  assert.equal(
    order('a.10.incr.aof a.manifest a.9.incr.aof a.4.base.rdb'),
    'a.4.base.rdb a.9.incr.aof a.10.incr.aof',
  );
  assert.equal(order('dump.rdb'), 'dump.rdb');
  const wrong = ['a.1.incr.aof', 'a.rdb b.rdb', 'a.1.base.rdb a.2.base.rdb', 'a.1.base.rdb b.rdb'];
  wrong.push('a.1.base.rdb b.1.incr.aof', 'a.1.base.rdb a.1.incr.aof a.3.incr.aof');
  assert.deepEqual(new Set(wrong.map(order)), new Set(['refused']));
});

test('an unknown module is named, and its file is not called damaged', async (t) => {
  const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
  const id = [...'graphdata'].reduce((sum, it) => 64n * sum + BigInt(alphabet.indexOf(it)), 0n);
  const idBytes = Buffer.alloc(8);
  idBytes.writeBigUInt64BE(id << 10n);
  const start = Buffer.from('REDIS0011\xfe\x00\x07\x01g\x81', 'latin1');
  const end = Buffer.from(`\x00\xff${'\x00'.repeat(8)}`, 'latin1');
  const message = await open(t, start, idBytes, end).then(String, (error) => error.message);
  assert.match(failureText('f', message), /^f has a key of the module type "graphdata" \(RedisG/);
  const inAof = await open(t, encodeRequest(['GRAPH.QUERY', 'g'])).then(String, (it) => it.message);
  assert.match(failureText('f', inAof), /^f has the command GRAPH.QUERY/);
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
