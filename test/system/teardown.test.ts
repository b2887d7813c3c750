import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url));
const skip = process.platform === 'win32' && 'Peer needs Unix sockets';

test('an unexpected crash fails its test, and later hooks still run', { skip }, () => {
  const script = `
    import { test } from 'node:test';
    import { Client, scratchDirectory, startServer } from ${urlOf('program.ts')};
    import { Peer, starling } from ${urlOf('../compat/peer.ts')};
    import { until } from ${urlOf('../until.ts')};
    const gone = (pid) => until(() => { try { process.kill(pid, 0); } catch { return true; } });
    async function crash(t) {
      const { port, program } = await startServer(t, ['--enable-debug-command', 'yes']);
      (await Client.connect(t, port)).send('DEBUG', 'ASSERT');
      await gone(program.pid);
      return program;
    }
    test('awaited', async (t) => void (await (await crash(t)).end()));
    test('killed too late', async (t) => {
      const program = await crash(t);
      t.after(() => console.error('last hook'));
      program.signal('SIGKILL');
      await program.end();
    });
    test('peer', async (t) => {
      const peer = await Peer.start(t, starling, scratchDirectory(t));
      const [, pid] = /process_id:(\\d+)/.exec(await peer.text('INFO'));
      await peer.run(['DEBUG', 'ASSERT']).catch(() => {});
      await gone(Number(pid));
    });`;
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const args = ['--test-reporter=tap', '--input-type=module', '-e', script];
  const options = { env, encoding: 'utf8', timeout: 300_000 } as const;
  const { stderr, stdout } = spawnSync(process.execPath, args, options);
  const verdicts = ['ok 1 - awaited', 'not ok 2 - killed too late', 'not ok 3 - peer'];
  assert.deepEqual(stdout.match(/^(?:not )?ok .*/gm), verdicts, stdout + stderr);
  assert.equal(stdout.match(/^ {4}\S.* exited with \w+:$/gm)?.length, 2, stdout);
  assert.match(stderr, /last hook/);
});
