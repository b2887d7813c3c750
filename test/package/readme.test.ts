/**
 * Runs each command in the README, on a free port. The commands that the README runs in a clone of
 * the repository share one clone. The others share a project beside it.
 * `install.test.ts` covers installation from a git URL.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { freePort } from '../system/ports.ts';

const root = join(import.meta.dirname, '../..');
const port = await freePort(10);
const run = promisify(execFile);

test('each command of the README works', { skip: process.platform === 'win32' }, async (t) => {
  const scratch = mkdtempSync(join(tmpdir(), 'starling-readme-'));
  t.after(() => rmSync(scratch, { recursive: true, force: true }));
  /** `starling-cli` stands in for `redis-cli`, which not every machine has. */
  const tool = join(root, 'dist/package/bin/starling-cli.cjs');
  const text = `#!/bin/sh\nexec "${process.execPath}" "${tool}" "$@"\n`;
  writeFileSync(join(scratch, 'redis-cli'), text, { mode: 0o755 });
  const npmSettings = { npm_config_audit: 'false', npm_config_prefer_offline: 'true' };
  const env = { ...process.env, ...npmSettings, PATH: `${scratch}:${process.env.PATH}` };

  const [clone, project] = [join(scratch, 'starling'), join(scratch, 'project')];
  await run('git', ['clone', '--quiet', root, clone]);
  mkdirSync(project);
  // The project's tests fail unless `starling-lab run` has given them a server.
  const scripts = { test: 'starling-cli -u "$REDIS_URL" PING | grep PONG' };
  writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, scripts }));

  let server: ChildProcess | undefined;
  const stop = async (): Promise<void> => {
    if (server?.pid === undefined || server.exitCode !== null) return;
    process.kill(-server.pid, 'SIGTERM');
    await once(server, 'close');
    server = undefined;
  };
  t.after(stop);

  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const blocks = [...readme.matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm)];
  const commands = blocks.filter(([, language]) => language === '');
  const lines = commands.flatMap(([, , block]) => block.trim().split('\n'));
  for (const line of lines) {
    // The unit tests are a step of their own in CI.
    if (line.includes('&& npm test ')) continue;
    const [written, note = ''] = line.split(/ +# /);
    // A program that the package lacks must not be fetched from the registry.
    const command = written.replaceAll('7001', String(port)).replace('npx ', 'npx --no -- ');
    if (command.startsWith('redis-cli')) {
      assert.equal((await run('sh', ['-c', command], { env })).stdout, 'OK\n', line);
      continue;
    }
    await stop();
    const cwd = note.startsWith('in a clone') ? clone : project;
    const child = spawn('sh', ['-c', command], { cwd, env, detached: true });
    const isServer = command.includes('--port');
    let output = '';
    await new Promise<void>((done) => {
      for (const stream of [child.stdout, child.stderr]) {
        stream.on('data', (bytes) => {
          output += String(bytes);
          if (isServer && output.includes('Ready to accept connections')) done();
        });
      }
      child.once('close', () => done());
    });
    assert.equal(child.exitCode, isServer ? null : 0, `${line}\n${output}`);
    if (isServer) server = child;
  }
  // A server does not exit if its directory has been removed, because its last save fails.
  await stop();
});
