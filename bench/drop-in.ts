/**
 * Measures `starling/ioredis` beside ioredis-mock, ioredis with Redis over loopback, ioredis with
 * `startServer()`, and ioredis alone on canned replies. Each round starts new processes. All use
 * ioredis 5. It takes about 90 s.
 *
 *   node bench/drop-in.ts [--cpu] [WORD]    --cpu: the client's CPU time; WORD: commands, jest
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundleIfOld } from '../scripts/bundle.ts';
import { installLibraries } from '../scripts/libraries.ts';
import { install, libraries, run, workspace } from '../test/drop-in/projects.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { usualPeers } from './harness/peers.ts';
import { Server } from './harness/server.ts';

const rounds = sized(5, 1);
const jestFiles = sized(12, 2);
const words = process.argv.slice(2).filter((word) => word !== '--cpu');
const nowMs = process.argv.includes('--cpu')
  ? '() => { const { user, system } = process.cpuUsage(); return (user + system) / 1000; }'
  : '() => performance.now()';

const cannedClient = `
  const Redis = require('ioredis');
  const stream = Object.assign(new (require('node:events'))(), {
    writable: true, setNoDelay() {}, setKeepAlive() {}, resume() {},
    write: (text) => void Promise
      .resolve(text.includes('get') ? '$5\\r\\nvalue\\r\\n' : '+OK\\r\\n')
      .then((reply) => stream.emit('data', Buffer.from(reply))),
  });
  class Connector { async connect() { return stream; } }
  return new Redis({ Connector, enableReadyCheck: false, disableClientInfo: true });`;

/** Returns a program that prints the three results of the client that `connect` returns. */
function programOf(connect: string): string {
  return `const now = ${nowMs};
    async function time(redis, count) {
      const startMs = now();
      for (let i = 0; i < count; i += 2) {
        await redis.set('key:' + (i % 1000), 'value');
        if ((await redis.get('key:' + (i % 1000))) !== 'value') throw new Error('wrong reply');
      }
      return now() - startMs;
    }
    (async () => {
      const startMs = now();
      const redis = await (async () => { ${connect} })();
      await redis.set('first', 'value');
      const results = [now() - startMs, await time(redis, 2000)];
      const count = ${sized(40_000, 100)};
      await time(redis, count);
      console.log(JSON.stringify([...results, (1000 * (await time(redis, count))) / count]));
      process.exit(0);
    })();`;
}

function reportAll(name: string, unit: string, all: Readonly<Record<string, number[]>>): void {
  const { Starling: own, ...peers } = all;
  report({ name, unit, better: 'lower', own, peers });
}

async function measureCommands(directory: string): Promise<void> {
  const redis = await Server.start('redis', { program: usualPeers.get('Redis') ?? [] });
  const clients = {
    Starling: "return new (require('starling/ioredis'))();",
    'ioredis-mock': "return new (require('ioredis-mock'))();",
    Redis: `return new (require('ioredis'))(${redis.port});`,
    'ioredis alone': cannedClient,
    '`startServer()`': `const server = await require('starling').startServer();
      return new (require('ioredis'))(server.ioredis);`,
  };
  const results: Record<string, number[]>[] = [{}, {}, {}];
  for (let round = 0; round < rounds; round++) {
    for (const [name, connect] of Object.entries(clients)) {
      writeFileSync(join(directory, 'client.cjs'), programOf(connect));
      const found: number[] = JSON.parse(run(directory, process.execPath, 'client.cjs'));
      for (const [i, row] of results.entries()) row[name] = [...(row[name] ?? []), found[i]];
    }
  }
  await redis.stop();
  reportAll('Import to first reply', 'ms', results[0]);
  reportAll('First 2,000 commands', 'ms', results[1]);
  reportAll('One command at a time, warm', 'µs', results[2]);
}

/** Each test file prints the time from its import to its first reply. */
function measureJest(directory: string): void {
  const modules = { Starling: 'starling/ioredis', 'ioredis-mock': 'ioredis-mock' };
  const results: Record<string, number[]> = {};
  for (const [name, module] of Object.entries(modules)) {
    mkdirSync(join(directory, name));
    const text = `const now = ${nowMs};
      test('first reply', async () => {
        const startMs = now();
        await new (require('${module}'))().set('first', 'value');
        process.stdout.write('took ' + (now() - startMs) + '\\n');
      }, 60_000);`;
    for (let i = 0; i <= jestFiles; i++) writeFileSync(join(directory, name, `${i}.test.js`), text);
    const config = { rootDir: name, transform: {}, cacheDirectory: join(directory, 'cache') };
    const jest = [join(libraries, 'jest', 'bin', 'jest.js'), '--runInBand'];
    const output = run(directory, process.execPath, ...jest, `--config=${JSON.stringify(config)}`);
    results[name] = [...output.matchAll(/took ([\d.]+)/g)].slice(1).map(([, ms]) => Number(ms));
  }
  reportAll('Each further Jest file in a worker', 'ms', results);
}

await bundleIfOld();
installLibraries('test/drop-in');
const directory = workspace();
install(directory, { ioredis: 'ioredis', 'ioredis-mock': 'ioredis-mock' });
if (!words.includes('jest')) await measureCommands(directory);
if (!words.includes('commands')) measureJest(directory);
