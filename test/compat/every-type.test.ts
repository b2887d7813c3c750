/**
 * Replicates every data type that both sides support to and from Valkey 9 and Redis 8, first by
 * full sync and then through the replication stream. Both servers must end up with the same data.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { freePort } from '../system/ports.ts';
import { firstOfData } from './differential/data.ts';
import { caughtUp } from './differential/replica.ts';
import { type Kind, RunningServer } from './differential/servers.ts';
import type { Words } from './differential/wire.ts';
import { changes, everyType, newer } from './every-type.ts';

type Start = (more: readonly string[]) => Promise<RunningServer>;

const own: Start = (more) => RunningServer.own(more);
const peers = { 'Valkey 9': process.env.STARLING_VALKEY, 'Redis 8': process.env.STARLING_REDIS };

async function started(t: TestContext, start: Start, more: readonly string[]) {
  const server = await start(more);
  t.after(() => server.stop());
  return server;
}

/** Runs commands and asserts that none fails. */
async function run(server: RunningServer, commands: readonly Words[]): Promise<void> {
  const wire = await server.connect();
  wire.send(commands);
  const replies = await wire.take(commands.length);
  wire.close();
  for (const [i, { raw }] of replies.entries()) {
    assert.doesNotMatch(raw, /^-/, `${server.name}: ${commands[i].slice(0, 5).join(' ')}`);
  }
}

async function functionsOf(server: RunningServer): Promise<string> {
  const wire = await server.connect();
  const { raw } = await wire.run('FUNCTION', 'LIST', 'WITHCODE');
  wire.close();
  return raw;
}

/** `kind` describes the server that is not Starling. */
async function replicated(
  t: TestContext,
  [primaryStart, replicaStart]: readonly [Start, Start],
  kindOf: (primary: RunningServer, replica: RunningServer) => Promise<Kind>,
): Promise<void> {
  const port = `${await freePort()}`;
  const more = ['--port', port, '--bind', '127.0.0.1', '--repl-diskless-sync-delay', '0'];
  const primary = await started(t, primaryStart, more);
  const replica = await started(t, replicaStart, []);
  const kind = await kindOf(primary, replica);
  const knows = (command: string): boolean => kind.commands.has(command);
  await run(primary, [...everyType('copied', knows), ...everyType('changed', knows)]);
  await run(replica, [['REPLICAOF', '127.0.0.1', port]]);
  await caughtUp(primary);
  const isOwn = primary.name === 'starling';
  await run(primary, [
    ...everyType('streamed', knows),
    ...changes('changed', knows),
    ...changes('streamed', knows),
    ...(isOwn ? newer('changed') : []),
  ]);
  await caughtUp(primary);
  const [other, starling] = isOwn ? [replica, primary] : [primary, replica];
  assert.equal(await firstOfData(other, starling, kind), undefined);
  assert.equal(await functionsOf(replica), await functionsOf(primary));
  assert.match(await functionsOf(replica), /name=copied/);
}

// A value may have a different encoding on the replica, as between two Redis 8 servers.
test('a replica of this build gets every type of value', (t) =>
  replicated(t, [own, own], async (primary) => ({ ...(await primary.kind()), version: 80_000 })));

for (const [name, program = ''] of Object.entries(peers)) {
  const skip = program === '' && 'the environment names none';
  const peer: Start = (more) => RunningServer.peer(program, more);
  test(`${name} as a replica gets every type of value`, { skip }, (t) =>
    replicated(t, [own, peer], (_, replica) => replica.kind()),
  );
  test(`a replica of ${name} gets every type of value`, { skip }, (t) =>
    replicated(t, [peer, own], (primary) => primary.kind()),
  );
}
