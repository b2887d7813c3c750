/** A server whose address space is limited, as by `ulimit -v`, must survive running out of it. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { Redis } from 'ioredis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { until } from '../until.ts';
import { freePort } from './ports.ts';
import { scratchDirectory } from './program.ts';

const skip = process.platform !== 'linux' && 'only Linux reports the limit';
/** The address space that the server gets in addition to what Node.js itself takes. */
const usualSpareKiB = 640 * 1024;
// Each further malloc arena would take 64 MiB of address space at an unpredictable time.
const env = { ...process.env, MALLOC_ARENA_MAX: '1' };
const outOfMemory = /^ReplyError: OOM /;

async function startLimited(t: TestContext, spareKiB = usualSpareKiB): Promise<Redis> {
  const script = "fs.readFileSync('/proc/self/status', 'utf8')";
  const status = spawnSync(process.execPath, ['-p', script], { env, encoding: 'utf8' }).stdout;
  const limitKiB = Number(/VmSize:\s+(\d+)/.exec(status)?.[1]) + spareKiB;
  const port = await freePort();
  const server = [process.execPath, await shippedProgram('starling-server')];
  const args = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', ''];
  const child = spawn(
    'sh',
    ['-c', `ulimit -v ${limitKiB} && exec "$@"`, 'sh', ...server, ...args],
    {
      cwd: scratchDirectory(t),
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  t.after(() => child.kill('SIGKILL'));
  let log = '';
  child.stdout.on('data', (text) => {
    log += text;
  });
  while (!log.includes('Ready to accept')) await once(child.stdout, 'data');
  const redis = new Redis({ host: '127.0.0.1', port, retryStrategy: () => null });
  t.after(() => redis.disconnect());
  return redis;
}

test('commands that need more memory than the process can get fail', { skip }, async (t) => {
  const redis = await startLimited(t);
  const call = (line: string) => redis.call(...(line.split(' ') as [string, ...string[]]));
  const refused = (line: string) => assert.rejects(call(line), outOfMemory, line);
  await refused('BF.RESERVE a 0.001 1000000000');
  await refused('CF.RESERVE a 1000000000');
  await refused('CMS.INITBYDIM a 25000000 5');
  await refused('TOPK.RESERVE a 10 12500000 5 0.9');
  await redis.call('JSON.SET', 'json', '$', JSON.stringify(new Array(1000).fill(0)));
  await call('SETRANGE source 60000000 x');

  let count = 0;
  const fill = (bytes: number) => call(`SETRANGE fill${count++} ${bytes} x`);
  await assert.rejects(async () => {
    for (;;) await fill(50_000_000);
  }, outOfMemory);
  for (const line of ['SETBIT a 4000000000 1', 'BITFIELD a SET u8 4000000000 1'])
    await refused(line);
  for (const line of ['COPY source a', 'BITOP NOT a source', 'APPEND source x'])
    await refused(line);
  await refused(`JSON.SET json $[*] "${'x'.repeat(400_000)}"`);
  await refused(`MGET ${'source '.repeat(50)}a`);
  await assert.rejects(redis.bgsave());

  const value = 'x'.repeat(100_000);
  let pushed = 0;
  await assert.rejects(async () => {
    for (;;) pushed = await redis.rpush('list', value);
  }, outOfMemory);
  await assert.rejects(redis.eval("return redis.call('SET', 'a', 1)", 0), /OOM/);
  assert.ok(pushed > 0);
  assert.equal(await redis.llen('list'), pushed);
  assert.equal(await redis.exists('a'), 0);
  assert.equal(await redis.strlen('source'), 60_000_001);
  assert.equal(await call('JSON.GET json [999]'), '0');

  await redis.flushall();
  assert.equal(await redis.set('a', 1), 'OK');
});

test('output, scripts and transactions that do not fit affect only their clients', {
  skip,
}, async (t) => {
  const admin = await startLimited(t);
  const connect = (): Redis => {
    const redis = admin.duplicate().on('error', () => {});
    t.after(() => redis.disconnect());
    return redis;
  };
  const closed = /Connection is closed/;
  const long = Buffer.alloc(20_000_000);
  await admin.hset('hash', 'field', long);
  await admin.set('long', long);
  await admin.rpush('list', ...Array(50).fill('long'));
  await assert.rejects(
    connect().call('HGETEX', 'hash', 'FIELDS', 50, ...Array(50).fill('field')),
    closed,
  );
  await assert.rejects(connect().sort('list', 'BY', 'nosort', 'GET', '*'), closed);
  await assert.rejects(admin.sort('list', 'BY', 'nosort', 'GET', '*', 'STORE', 'a'), outOfMemory);
  await assert.rejects(admin.sort('list', 'BY', '*', 'ALPHA'), outOfMemory);

  const repeated = "local s, t = string.rep('x', 1e6), {} for i = 1, 1000 do t[i] = s end return t";
  await assert.rejects(connect().eval(repeated, 0), closed);
  await assert.rejects(admin.eval("return string.rep('x', 5e8)", 0), /memory/);

  const queuing = connect();
  await queuing.multi({ pipeline: false });
  await assert.rejects(async () => {
    for (;;) await queuing.set('a', long);
  }, outOfMemory);
  await assert.rejects(admin.eval('local t = {} for i = 1, 1e9 do t[i] = { i } end', 0), /memory/);
  assert.equal(await admin.dbsize(), 3);
});

test('checksums and long replies leave the address space to the data', { skip }, async (t) => {
  const wasmMemoryKiB = 8 * 1024 * 1024;
  const redis = await startLimited(t, 2 * wasmMemoryKiB);
  await redis.config('SET', 'rdbcompression', 'no');
  await redis.set('long', Buffer.alloc(10_000_000));
  await redis.rpush('list', ...Array(500).fill('element'));
  await redis.lrange('list', 0, -1);
  await redis.dumpBuffer('long');
  await redis.bgsave();
  await until(async () => (await redis.info()).includes('rdb_changes_since_last_save:0'));
  const pid = /process_id:(\d+)/.exec(await redis.info('server'))?.[1];
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  assert.ok(Number(/VmPeak:\s+(\d+)/.exec(status)?.[1]) < wasmMemoryKiB, status);
});
