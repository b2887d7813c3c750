/**
 * Measures the CPU time of the manual's token bucket as a module, beside the same one in Lua on
 * Starling and on Redis, with a pipeline of 16.
 *
 *   node bench/modules.ts
 */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeSample } from '../test/system/module-samples.ts';
import { LoopClients } from './harness/closed-loop.ts';
import { type Command, encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { type Clients, inRounds, startAll, stopAll } from './harness/cpu-time.ts';
import { usualPeers } from './harness/peers.ts';
import { ownShapes, type ScriptShape } from './harness/script-shapes.ts';
import { moveToClientCore, type Server } from './harness/server.ts';
import { median } from './harness/statistics.ts';

const pipeline = 16;
const warmUpOperations = 160_000;
const { args, keys, text } = ownShapes.find(({ name }) => name === 'Token bucket') as ScriptShape;

async function open({ port }: Server, request: Command): Promise<Clients> {
  const connection = await Connection.open(port);
  // The second command checks that the request gets no error.
  for (const command of [['SCRIPT', 'LOAD', text], request]) await connection.run(command);
  connection.close();
  const batch = Buffer.from(encode(request).repeat(pipeline), 'latin1');
  const reply = { replies: pipeline };
  const batches = () => () => batch;
  const clients = await LoopClients.open({ port, pipeline, connections: 4, batches, reply });
  await clients.run(warmUpOperations);
  return clients;
}

moveToClientCore();
const directory = mkdtempSync(join(tmpdir(), 'starling-bench-'));
const ownArgs = ['--loadmodule', writeSample(directory, 'bucket')];
const peers = new Map([['Redis', usualPeers.get('Redis') ?? []]]);
const [own, redis] = await startAll(peers, { ownArgs });
// A process of its own, so that neither row changes how V8 compiles the other.
const [plain] = await startAll(new Map());
const script = ['EVALSHA', createHash('sha1').update(text).digest('hex'), '1', ...keys, ...args];
const rows = [
  ['Starling, TypeScript', own, ['BUCKET.TAKE', ...keys, ...args]],
  ['Starling, Lua', plain, script],
  ['Redis, Lua', redis, script],
] as const;
const clients: Clients[] = [];
for (const [, server, request] of rows) clients.push(await open(server, request));
const servers = rows.map(([, server]) => server);
// V8 compiles in the background, which continues after the first warm-up.
for (const opened of clients) await opened.run(warmUpOperations);
const times = await inRounds(servers, clients, { operations: 16_000, rounds: 15 });
console.log('| Token bucket | CPU time per call, µs |\n| --- | --- |');
for (const [i, [name]] of rows.entries()) {
  console.log(`| ${name} | ${median([...times[i]]).toFixed(1)} |`);
}
for (const opened of clients) await opened.close();
await stopAll(servers);
rmSync(directory, { recursive: true });
