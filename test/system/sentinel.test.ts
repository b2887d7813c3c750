/**
 * Runs three Sentinel processes that monitor a primary with one replica. Node.js client libraries
 * must discover the primary through them and follow a failover, and the operator's scripts must
 * run.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { untilDespiteErrors } from '../until.ts';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory } from './program.ts';

const name = 'mymaster';

interface Group {
  readonly ports: readonly [number, number];
  readonly primary: Program;
  readonly replica: Program;
  readonly sentinels: readonly { readonly host: string; readonly port: number }[];
  /** The directory of the first Sentinel. */
  readonly directory: string;
}

/** Creates a script that appends its arguments to a file in the same directory. */
function script(directory: string): string {
  const path = join(directory, 'tell.sh');
  writeFileSync(path, `#!/bin/sh\necho "$@" >> ${directory}/told\n`);
  chmodSync(path, 0o755);
  return path;
}

async function groupOf(t: TestContext): Promise<Group> {
  const ports = [await freePort(), await freePort()] as const;
  const common = ['--bind', '127.0.0.1', '--save', '', '--repl-diskless-sync-delay', '0'];
  const primary = new Program(t, ['--port', `${ports[0]}`, ...common]);
  await primary.line('Ready to accept connections');
  const follows = ['--replicaof', `127.0.0.1 ${ports[0]}`];
  const replica = new Program(t, ['--port', `${ports[1]}`, ...follows, ...common]);
  await replica.line('Finished with success');
  const directories = [scratchDirectory(t), scratchDirectory(t), scratchDirectory(t)];
  const programs: Program[] = [];
  const sentinels: { host: string; port: number }[] = [];
  for (const directory of directories) {
    const port = await freePort();
    const lines = [
      `port ${port}`,
      'bind 127.0.0.1',
      `sentinel monitor ${name} 127.0.0.1 ${ports[0]} 2`,
      `sentinel down-after-milliseconds ${name} 1000`,
      `sentinel failover-timeout ${name} 5000`,
      `sentinel client-reconfig-script ${name} ${script(directory)}`,
    ];
    writeFileSync(join(directory, 'sentinel.conf'), lines.join('\n'));
    programs.push(new Program(t, ['sentinel.conf', '--sentinel'], { directory }));
    sentinels.push({ host: '127.0.0.1', port });
  }
  for (const program of programs) {
    await program.line('+slave slave');
    await program.line('+sentinel sentinel', 2);
  }
  return { ports, primary, replica, sentinels, directory: directories[0] };
}

test('ioredis and node-redis follow a failover, and the script is notified', async (t) => {
  const { directory, ports, primary, sentinels } = await groupOf(t);
  const io = new Redis({ sentinels: [...sentinels], name, retryStrategy: () => 50 });
  const node = createSentinel({ name, sentinelRootNodes: [...sentinels] });
  t.after(() => {
    io.disconnect();
    node.destroy();
  });
  io.on('error', () => {});
  node.on('error', () => {});
  await node.connect();
  assert.equal(await io.set('one', '1'), 'OK');
  assert.equal(await node.set('two', '2'), 'OK');
  primary.signal('SIGKILL');
  assert.equal(await untilDespiteErrors('ioredis writes', () => io.set('one', '3')), 'OK');
  assert.equal(await untilDespiteErrors('node-redis writes', () => node.set('two', '4')), 'OK');
  const client = await Client.connect(t, ports[1]);
  assert.equal(await client.run('GET', 'one'), '3');
  assert.equal(await client.run('GET', 'two'), '4');
  const reported = await untilDespiteErrors('the script has run', () =>
    readFileSync(join(directory, 'told'), 'latin1'),
  );
  const words = reported.trim().split(' ');
  assert.ok(['leader', 'observer'].includes(words[1]));
  const places = ['start', '127.0.0.1', `${ports[0]}`, '127.0.0.1', `${ports[1]}`];
  assert.deepEqual([words[0], ...words.slice(2)], [name, ...places]);
  const timeline = await journalOf(sentinels[2].port);
  assert.match(timeline, / IS MARKED AS FAILED \(\d agree, the quorum is 2\)\n/);
  assert.ok(timeline.includes(`${name} MOVES 127.0.0.1:${ports[0]} -> 127.0.0.1:${ports[1]}`));
});

test('a manual failover succeeds while the primary hangs, which later becomes a replica', {
  skip: process.platform === 'win32',
}, async (t) => {
  const { ports, primary, replica, sentinels } = await groupOf(t);
  const operator = await Client.connect(t, sentinels[1].port);
  primary.signal('SIGSTOP');
  assert.equal(await operator.run('SENTINEL', 'FAILOVER', name), 'OK');
  await replica.line('MASTER MODE enabled');
  primary.signal('SIGCONT');
  await primary.line(`REPLICAOF 127.0.0.1:${ports[1]} enabled`);
  const timeline = await journalOf(sentinels[0].port);
  assert.match(timeline, / asks .* for a failover of mymaster /);
  // Once the primary is marked as down, another Sentinel may be the first to act.
  assert.match(timeline, / DID NOT HAND OVER: it is marked as down; | IS MARKED AS FAILED /);
});

/** Returns the merged journals (event logs) of the nodes, as the CLI prints them. */
async function journalOf(port: number): Promise<string> {
  const args = [await shippedProgram('starling-cli'), '--cluster', 'journal', `127.0.0.1:${port}`];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return stdout;
}

test('signals neither end a Sentinel nor open a debugger', {
  skip: process.platform === 'win32',
}, async (t) => {
  const [directory, port] = [scratchDirectory(t), await freePort()];
  writeFileSync(join(directory, 'sentinel.conf'), `port ${port}\nbind 127.0.0.1\n`);
  const program = await shippedProgram('starling-sentinel');
  const child = spawn(process.execPath, [program, 'sentinel.conf'], { cwd: directory });
  t.after(() => child.kill('SIGKILL'));
  let complaints = '';
  child.stderr.on('data', (text) => (complaints += text));
  for await (const text of child.stdout) if (String(text).includes('Sentinel ID is')) break;
  const client = await Client.connect(t, port);
  for (const name of ['SIGUSR1', 'SIGHUP', 'SIGALRM'] as const) {
    child.kill(name);
    assert.equal(await client.run('PING'), 'PONG', name);
  }
  child.kill('SIGTERM');
  await once(child, 'close');
  assert.equal(complaints, '');
});
