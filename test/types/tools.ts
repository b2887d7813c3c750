/** Type conformance: backups, the command-line tools and the console. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { containers } from '../../src/apps/console/model/containers.ts';
import { scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import { programArgs } from './build.ts';
import { type DataSet, type Fixture, keys } from './fixture.ts';

async function run(name: string, ...args: readonly string[]): Promise<string> {
  const program = await programArgs(name);
  return (await promisify(execFile)(process.execPath, [...program, ...args])).stdout;
}

export function toolTests(data: DataSet): void {
  test('backup and restore, from a snapshot and the change log', async (t) => {
    const backups = scratchDirectory(t);
    const { client } = await data.filled(t, { 'enable-protected-configs': 'yes' });
    const settings = ['backup-to', backups, 'backup-name', 'test', 'backup-changes-every', 1];
    await client.run('CONFIG', 'SET', ...settings);
    await client.waitFor('backup_changes_status', 'ok');
    await until(async () => (await client.info('backup_last_time')) !== '0');
    const digest = await data.change(client, 1);
    await client.waitFor('backup_changes_unsent_bytes', '0');
    const dir = join(scratchDirectory(t), 'restored');
    await run('backup', 'restore', backups, dir);
    const restored = await data.empty(t, { dir, appendonly: 'yes' });
    assert.equal(await restored.client.digest(), digest);
  });

  test('starling-check-rdb and starling-cli --bigkeys', async (t) => {
    const dir = scratchDirectory(t);
    const { client, server } = await data.filled(t, { dir });
    await client.run('SAVE');
    const checked = await run('check-rdb', join(dir, 'dump.rdb'));
    const report = await run('cli', '-p', String(server.port), '--bigkeys');
    for (const part of data.parts) {
      const { name, size } = part.type;
      assert(checked.includes(`[summary] ${name}: keys=3,`), checked);
      assert(report.includes(`3 ${name}s`), report);
      if (size === undefined) continue;
      const elements = await client.run(size.command, part.keys[1]);
      assert(report.includes(`has ${elements} ${size.unit}`), report);
    }
  });
}

export function consoleTest(fixture: Fixture): void {
  // For a type that is not in `containers`, the console shows only the name, TTL and memory usage.
  const container = containers[fixture.type.name];
  if (container === undefined) return;
  test("the console's commands read the value", async (t) => {
    const { client } = await fixture.filled(t);
    assert(Number(await client.run(container.sizeCommand, keys[1])) > 0);
    const [command, ...words] = container.readPage(keys[1], container.start, 10);
    assert.notDeepEqual(await client.run(command, ...words), []);
  });
}
