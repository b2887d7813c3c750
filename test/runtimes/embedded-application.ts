/**
 * An application that uses `open()` from two processes, and exits with 0 if all went well. It runs
 * on the runtime under test, so it uses neither `node:test` nor pipes.
 *
 *   embedded-application.ts DIRECTORY
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createClient } from 'redis';

const entry: string = 'starling/embedded';
const { open } = (await import(entry)) as typeof import('../../src/api/embedded/index.ts');
const [root, role] = process.argv.slice(2);
const directory = join(root, 'größe'.repeat(20), 'data');
const marker = join(root, 'owned');
const options = { appendfsync: 'always', keepsProcess: true } as const;

async function own(): Promise<void> {
  await open(directory, options);
  writeFileSync(marker, '');
}

async function takeOver(): Promise<void> {
  const args = [import.meta.filename, root, 'owner'];
  const owner = spawn(process.execPath, args, { stdio: 'ignore' });
  process.once('exit', () => owner.kill('SIGKILL'));
  while (!existsSync(marker)) {
    assert.equal(owner.exitCode, null);
    await sleep(20);
  }
  const db = await open(directory, options);
  assert.equal(db.isOwner, false);
  const ignore = (): void => {};
  const patient = { maxRetriesPerRequest: null };
  const clients = [
    new Redis({ ...db.ioredis, ...patient }).on('error', ignore),
    new Redis(db.url, patient).on('error', ignore),
    await createClient(db.nodeRedis).on('error', ignore).connect(),
    await createClient({ url: db.url }).on('error', ignore).connect(),
  ];
  for (const [i, client] of clients.entries()) assert.equal(await client.incr('n'), i + 1);

  const tookOver = new Promise<void>((done) => db.once('owner', done));
  owner.kill('SIGKILL');
  await tookOver;
  for (const [i, client] of clients.entries()) assert.equal(await client.incr('n'), i + 5);
  await db.close();
  process.exit(0);
}

await (role === 'owner' ? own() : takeOver());
