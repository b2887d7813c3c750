/** Backups to a FUSE mount whose daemon is suspended. It hangs as NFS does without its server. */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { Client, Program, scratchDirectory, startServer } from '../system/program.ts';
import { until } from '../until.ts';

const tool = await shippedProgram('starling-backup');

async function mount(t: TestContext) {
  const [files, path] = [0, 1].map(() => mkdtempSync(join(tmpdir(), 'starling-mount-')));
  const daemon = spawn('bindfs', ['-f', '--no-allow-other', files, path], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  t.after(() => {
    daemon.kill('SIGKILL');
    spawnSync('umount', ['-l', path]);
    for (const one of [files, path]) rmSync(one, { recursive: true, force: true });
  });
  await until('bindfs has mounted', () => readFileSync('/proc/mounts', 'utf8').includes(path));
  return { daemon, path };
}

describe('a hung backup mount', { concurrency: 4 }, () => {
  test('delays neither fsyncs, saves, a shutdown nor a start', async (t) => {
    const { daemon, path } = await mount(t);
    const args = [
      ...['--backup-to', path, '--backup-name', 'one', '--backup-changes-every', '1'],
      ...['--appendonly', 'yes', '--appendfsync', 'always', '--dir', scratchDirectory(t)],
    ];
    const first = await startServer(t, args);
    await first.program.line('Backup done');
    daemon.kill('SIGSTOP');
    const client = await Client.connect(t, first.port);
    await client.run('BGBACKUP');
    let count = '';
    await until('the uploads are stuck', async () => {
      count = await client.run('INCR', 'count');
      return Number(/changes_unsent_ms:(\d+)/.exec(await client.run('INFO'))?.[1]) > 3000;
    });
    await client.run('BGSAVE');
    await first.program.line('Background saving terminated with success');
    first.program.signal('SIGTERM');
    assert.equal((await first.program.end()).code, 0);

    const second = await startServer(t, args);
    const writer = await Client.connect(t, second.port);
    assert.equal(await writer.run('GET', 'count'), count);
    daemon.kill('SIGCONT');
    // The first server could not say that it had stopped, so the second waits for its answer.
    await until('the server takes over the backups', async () => {
      await writer.run('INCR', 'count');
      return second.program.output.includes('Backup started');
    });
    await second.program.line('Backup done');
    second.program.signal('SIGTERM');
    await second.program.end();
    execFileSync(process.execPath, [tool, 'check', path]);
  });

  test('makes close() reject', async (t) => {
    const { daemon, path } = await mount(t);
    daemon.kill('SIGSTOP');
    const script = `require(${JSON.stringify(join(tool, '../../embedded.cjs'))})
      .open(${JSON.stringify(scratchDirectory(t))}, { backupTo: ${JSON.stringify(path)} })
      .then((db) => db.close())
      .catch((error) => console.log(error.message))`;
    const application = new Program(t, ['-e', script], { peer: process.execPath });
    assert.match(await until(() => application.output), /the destination is not responding/);
    assert.equal((await application.end()).code, 0);
  });

  for (const inline of [false, true]) {
    test(`lets an application open, write and exit, with inline: ${inline}`, async (t) => {
      const { daemon, path } = await mount(t);
      daemon.kill('SIGSTOP');
      const api = join(tool, '../../embedded.cjs');
      const options = { backupTo: path, appendfsync: 'always', inline };
      const script = `require(${JSON.stringify(api)})
        .open(${JSON.stringify(scratchDirectory(t))}, ${JSON.stringify(options)})
        .then(async (db) => {
          while (!/backup_safe_age_seconds:[1-9]/.test(await db.call('INFO'))) {
            await db.call('INCR', 'count');
            await db.call('BLPOP', 'none', '0.1');
          }
          console.log('written');
          process.exit(0);
        })`;
      const application = new Program(t, ['-e', script], { peer: process.execPath });
      await application.line('written');
      assert.equal((await application.end()).code, 0);
    });
  }
});
