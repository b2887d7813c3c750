/** The container image changes the default of `protected-mode` through the environment. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory } from './program.ts';

async function start(t: TestContext, directory: string, value: string): Promise<Client> {
  const port = await freePort();
  const args = ['redis.conf', '--port', String(port), '--bind', '127.0.0.1', '--save', ''];
  const environment = { STARLING_PROTECTED_MODE_DEFAULT: value };
  await new Program(t, args, { directory, environment }).line('Ready to accept connections');
  return Client.connect(t, port);
}

async function protectedMode(client: Client): Promise<string> {
  client.send('CONFIG', 'GET', 'protected-mode');
  const reply = await client.next();
  assert(reply.is === 'array' && reply.items[1].is === 'bulk');
  return Buffer.from(reply.items[1].bytes).toString();
}

test('CONFIG REWRITE persists protected mode when it is off by default', async (t) => {
  const directory = scratchDirectory(t);
  writeFileSync(join(directory, 'redis.conf'), '');
  const client = await start(t, directory, 'no');
  assert.equal(await protectedMode(client), 'no');
  assert.equal(await client.run('CONFIG', 'SET', 'protected-mode', 'yes'), 'OK');
  assert.equal(await client.run('CONFIG', 'REWRITE'), 'OK');
  assert.equal(await protectedMode(await start(t, directory, 'no')), 'yes');
});

test('any value other than "no" leaves protected mode on', async (t) => {
  const directory = scratchDirectory(t);
  writeFileSync(join(directory, 'redis.conf'), '');
  assert.equal(await protectedMode(await start(t, directory, '')), 'yes');
});
