/**
 * Deploys a BullMQ web process and worker under `starling/register`, each beside its predecessor.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import { scratchDirectory } from '../program.ts';
import { root, runOnce } from './application.ts';

const deployments = extent(1, 20);

/** A lookup would mean that the flag has missed a name. It must not leave the machine. */
const noLookups = `data:text/javascript,import dns from 'node:dns';
  for (const module of [dns, dns.promises]) {
    const { lookup } = module;
    module.lookup = (name, ...others) => {
      if (!name.startsWith('127.')) throw new Error('lookup of ' + name);
      return lookup(name, ...others);
    };
  }`;

/** No client has a listener for errors. Each program prints a line once it does its work. */
const common = `
  import assert from 'node:assert/strict';
  import { once } from 'node:events';
  import { Queue, Worker } from 'bullmq';
  import { createClient } from 'redis';
  const { REDIS_HOST: host, REDIS_PORT: port, REDIS_URL: url } = process.env;
  const connection = { host, port: Number(port) };
  const client = await createClient({ url }).connect();
  let isOver = false;
  const stopped = once(process, 'SIGTERM').then(() => { isOver = true; });`;

const web = `${common}
  const queue = new Queue('jobs', { connection });
  for (let n = 1; !isOver; n++) {
    await queue.add('job', process.pid + ':' + n, { removeOnComplete: true });
    await client.publish('news', process.pid + ':' + n);
    assert.equal(await client.hIncrBy('added', String(process.pid), 1), n);
    if (n === 1) console.log('ready');
    while (!isOver && (await queue.getWaitingCount()) > 20) await client.blPop('none', 0.02);
  }
  await Promise.all([queue.close(), client.close()]);`;

const worker = `${common}
  const subscriber = await client.duplicate().connect();
  const heard = new Map();
  await subscriber.subscribe('news', (text) => {
    const [pid, n] = text.split(':');
    assert.equal(Number(n), (heard.get(pid) ?? n - 1) + 1);
    heard.set(pid, Number(n));
  });
  const worker = new Worker('jobs', ({ data }) => client.rPush('done', data), { connection });
  worker.once('completed', () => console.log('ready'));
  await stopped;
  await worker.close();
  process.exit();`;

/** Resolves, once the process works, to the function that stops it. */
async function start(t: TestContext, code: string, variables: object) {
  const env = { ...process.env, REDIS_URL: '', REDIS_HOST: '', ...variables };
  const preloads = ['--import', noLookups, '--import', 'starling/register'];
  const args = [...preloads, '--input-type=module', '-e', code];
  const child = spawn(process.execPath, args, { cwd: root, env });
  t.after(() => child.kill('SIGKILL'));
  const errors = child.stderr.toArray().then((parts) => parts.join(''));
  const end = Promise.all([once(child, 'close'), errors]);
  await Promise.race([once(createInterface(child.stdout), 'line'), end]);
  return async (): Promise<void> => {
    child.kill('SIGTERM');
    assert.deepEqual(await end, [[0, null], '']);
  };
}

const onUnix = { skip: process.platform === 'win32' && 'needs signals' };

test('overlapping deployments cause no error, lost message or repeated job', onUnix, async (t) => {
  const random = new Prng(Number(process.env.STARLING_PROPERTY_SEED ?? 1));
  const directory = scratchDirectory(t);
  const deploy = (code: string) =>
    start(t, code, {
      STARLING_DIR: directory,
      STARLING_OPTIONS: `{"inline":${random.chance(0.5)}}`,
    });
  let old = await Promise.all([web, worker].map(deploy));
  for (let i = 0; i < deployments; i++) {
    const next = await Promise.all([web, worker].map(deploy));
    if (random.chance(0.5)) await Promise.all(old.map((stop) => stop()));
    else for (const stop of random.chance(0.5) ? old : old.toReversed()) await stop();
    old = next;
  }
  for (const stop of old) await stop();
  const added = ((await runOnce(directory, ['HVALS', 'added'])) as string[]).map(Number);
  const done = (await runOnce(directory, ['LRANGE', 'done', '0', '-1'])) as string[];
  const waiting = (await runOnce(directory, ['LLEN', 'bull:jobs:wait'])) as number;
  assert.equal(new Set(done).size, done.length);
  assert.deepEqual(
    [added.length, done.length + waiting],
    [deployments + 1, added.reduce((sum, count) => sum + count)],
  );
  t.diagnostic(`${done.length} jobs`);
});
