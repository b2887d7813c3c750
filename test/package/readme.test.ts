/**
 * Runs each command in the README, on a free port. The commands that the README runs in a clone of
 * the repository share one clone. Each of the other commands gets an empty project.
 * `install.test.ts` covers installation from a git URL.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePort } from '../system/ports.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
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

  const clone = join(scratch, 'clone');
  await run('git', ['clone', '--quiet', root, clone]);
  /** The path of the tarball that `npm pack` creates. */
  let packed = '';
  const placeFor = async (note: string, name: string): Promise<string> => {
    if (note.startsWith('in a clone')) return clone;
    const project = join(scratch, name, 'project');
    const packedIn = join(scratch, name, 'starling');
    for (const directory of [packedIn, project]) mkdirSync(directory, { recursive: true });
    copyFileSync(packed, join(packedIn, basename(packed)));
    writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
    return project;
  };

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
  for (const [i, line] of lines.entries()) {
    // The unit tests are a step of their own in CI.
    if (line.includes('git+ssh:') || line.startsWith('npm test ')) continue;
    const [written, note = ''] = line.split(/ +# /);
    // The first command has installed the clone's dependencies.
    const needed = i === 0 ? written : written.replace(/^npm ci && /, '');
    const command = needed.replaceAll('7001', String(port)).replace('npx ', 'npx --yes ');
    if (command.startsWith('redis-cli')) {
      assert.equal((await run('sh', ['-c', command], { env })).stdout, 'OK\n', line);
      continue;
    }
    await stop();
    const cwd = await placeFor(note, `line-${i}`);
    const child = spawn('sh', ['-c', command], { cwd, env, detached: true });
    const isServer = command.includes('--port');
    let output = '';
    await new Promise<void>((done) => {
      for (const stream of [child.stdout, child.stderr]) {
        stream.on('data', (bytes) => {
          output += String(bytes);
          if (isServer && /Ready to accept connections|cluster is ready/.test(output)) done();
        });
      }
      child.once('close', () => done());
    });
    assert.equal(child.exitCode, isServer ? null : 0, `${line}\n${output}`);
    if (isServer) server = child;
    const made = readdirSync(cwd).find((name) => name.endsWith('.tgz'));
    if (packed === '' && made !== undefined) packed = join(cwd, made);
  }
});
