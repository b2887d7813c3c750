/**
 * Removes, truncates and swaps each file of a backup in turn. `check` and `restore` must then fail,
 * or give the data of the recovery point that they report. The tool runs in this process, because
 * there are hundreds of cases.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { startServer } from 'starling';
import { startLocalServer } from '../../src/apps/programs/backup-servers.ts';
import { Failure } from '../../src/common/platform/failure.ts';
import { nodePlatform } from '../../src/platforms/node/platform.ts';
import { encodeSettings, settingsName } from '../../src/server/services/backup/group-files.ts';
import { check } from '../../src/tools/backup/check.ts';
import { parseOptions } from '../../src/tools/backup/options.ts';
import { Report } from '../../src/tools/backup/report.ts';
import { restore } from '../../src/tools/backup/restore.ts';
import { NodeClient, textsOf } from '../../src/tools/client/node-client.ts';
import { Client, scratchDirectory } from './program.ts';

const platform = nodePlatform();

interface Result {
  readonly error?: string | undefined;
  readonly warnings?: readonly string[];
  readonly restored?: readonly { readonly recoveryPoint: string }[];
}

class KeptReport extends Report {
  result: Result = {};
  readonly warnings: string[] = [];

  override warn(text: string): void {
    this.warnings.push(text);
  }

  override finish(fields: object, error?: string): number {
    this.result = { ...fields, error, warnings: this.warnings };
    return error === undefined ? 0 : 1;
  }
}

async function tool(...args: string[]): Promise<Result> {
  const report = new KeptReport(true);
  const options = parseOptions(args);
  const command = options.command === 'check' ? check : restore;
  try {
    await command({ platform, options, report, startServer: startLocalServer });
    return report.result;
  } catch (error) {
    if (error instanceof Failure) return { error: error.message };
    throw error;
  }
}

/**
 * Creates a backup that contains two snapshots. While it is made, the current time in seconds is
 * appended to a list every two seconds. Returns those times.
 */
async function makeBackup(t: TestContext, destination: string): Promise<readonly number[]> {
  mkdirSync(destination);
  const directives = { 'backup-name': 'one', 'backup-changes-every': 2, 'backup-schedule': '1h' };
  const server = await startServer({
    directives: { ...directives, 'enable-protected-configs': 'yes', dir: scratchDirectory(t) },
  });
  t.after(() => server.close());
  const client = await Client.connect(t, server.port);
  server.clock.freeze();
  server.clock.set('2026-01-01T00:00:00.200Z');
  await client.run('CONFIG', 'SET', 'backup-to', destination);
  const isSettled = async (): Promise<boolean> => {
    const info = await client.run('INFO', 'persistence');
    return /changes_status:ok\r/.test(info) && /changes_unsent_bytes:0\r/.test(info);
  };
  const snapshots = (): number =>
    readdirSync(join(destination, 'one')).filter((name) => name.endsWith('.rdb')).length;
  const seconds: number[] = [];
  while (seconds.length < 7) {
    while (!(await isSettled())) await server.clock.advance(100);
    // The clock runs ahead of a slow disk, so a fixed schedule could put a snapshot anywhere.
    if (seconds.length === 5) {
      await client.run('CONFIG', 'SET', 'backup-schedule', '10s');
      const isRunning = async (): Promise<boolean> =>
        (await client.run('INFO', 'persistence')).includes('backup_in_progress:1');
      while (snapshots() < 2 && !(await isRunning())) await server.clock.advance(100);
      await client.run('CONFIG', 'SET', 'backup-schedule', '1h');
      while (snapshots() < 2) await server.clock.advance(100);
    }
    seconds.push(Math.floor(server.clock.now().getTime() / 1000));
    await client.run('RPUSH', 'seconds', String(seconds.at(-1)));
    await server.clock.advance(1000);
  }
  await server.clock.advance(1000);
  await server.close();
  return seconds;
}

/** Most cases restore identical files, which need to be loaded only once. */
const loaded = new Map<string, number[]>();

async function secondsIn(directory: string): Promise<number[]> {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  const files = paths.filter((path) => path !== 'appendonlydir' && !path.endsWith('.state'));
  const contents = files.map((path) => readFileSync(join(directory, path), 'latin1')).join();
  const seconds = loaded.get(contents) ?? (await load(directory));
  loaded.set(contents, seconds);
  return seconds;
}

async function load(directory: string): Promise<number[]> {
  const appendonly = readdirSync(directory).includes('appendonlydir');
  const server = await startServer({ directives: { dir: directory, appendonly } });
  const link = await NodeClient.open(server, { user: undefined, password: undefined });
  assert(typeof link !== 'string');
  const values = textsOf(await link.ask('LRANGE', 'seconds', 0, -1));
  link.close();
  await server.close();
  return values.map(Number);
}

interface Damage {
  readonly name: string;
  readonly apply: (directory: string) => void;
  /** True if `check` must detect this damage. */
  readonly isEvident: boolean;
}

function damagesOf(original: string): Damage[] {
  const names = readdirSync(original)
    .filter((name) => name !== '.writers')
    .sort();
  const read = (name: string): Buffer => readFileSync(join(original, name));
  return names.flatMap((name, i): Damage[] => {
    const bytes = read(name);
    const isData = /\.(?:rdb|aof)$/.test(name);
    const truncations = [...new Set([0, bytes.length - 1])].map((length) => ({
      name: `${name} truncated to ${length} bytes`,
      apply: (directory: string) => writeFileSync(join(directory, name), bytes.subarray(0, length)),
    }));
    const next = names.slice(i + 1).find((other) => other.slice(-4) === name.slice(-4));
    const swaps = [...new Set([names[i + 1], next])].flatMap((other) => {
      if (other === undefined) return [];
      const apply = (directory: string): void => {
        writeFileSync(join(directory, name), read(other));
        writeFileSync(join(directory, other), bytes);
      };
      return [{ name: `${name} swapped with ${other}`, apply }];
    });
    const removal = {
      name: `${name} removed`,
      apply: (directory: string) => rmSync(join(directory, name)),
    };
    // Damage to a data file before the second snapshot must be detected, because each such file is
    // needed and later files follow it.
    const isEvident = isData && i < names.findLastIndex((one) => one.endsWith('.rdb'));
    return [removal, ...truncations, ...swaps].map((damage) => ({ ...damage, isEvident }));
  });
}

test('with any file removed, truncated or swapped, a restore fails or gives the right data', async (t) => {
  const scratch = scratchDirectory(t);
  const original = join(scratch, 'original');
  const seconds = await makeBackup(t, original);
  const copy = join(scratch, 'copy');
  const output = join(scratch, 'output');
  /**
   * Restores the backup, checks the data against the reported recovery point, and returns that
   * point. Returns undefined if the restore fails.
   */
  const restored = async (what: string, ...args: string[]): Promise<number | undefined> => {
    rmSync(output, { recursive: true, force: true });
    mkdirSync(output);
    const result = await tool('restore', copy, output, ...args);
    if (result.error !== undefined) {
      assert.deepEqual(readdirSync(output), [], what);
      return undefined;
    }
    const point = Date.parse(result.restored?.[0].recoveryPoint ?? '') / 1000;
    const found = await secondsIn(output);
    // The recovery point is reported in whole seconds, so the write made in that second can be
    // present or absent.
    const expected = seconds.filter((one) => one < point || (one === point && found.includes(one)));
    assert.deepEqual(found, expected, `${what} ${args.join(' ')}`);
    return point;
  };
  const intact = { name: 'no damage', apply: () => {}, isEvident: false };
  const damages = damagesOf(join(original, 'one'));
  assert(damages.length > 30);
  const early = seconds[2];
  for (const { apply, isEvident, name } of [intact, ...damages]) {
    rmSync(copy, { recursive: true, force: true });
    cpSync(original, copy, { recursive: true });
    apply(join(copy, 'one'));
    const isGood = (await tool('check', copy)).error === undefined;
    assert(!(isGood && isEvident), `check accepts ${name}`);
    const latest = await restored(name);
    const point = await restored(name, '--to', String(early));
    assert(point === undefined || point === early, name);
    // Only the loss of the very last file goes undetected, so at most the last write is missing.
    assert(latest === undefined || latest >= seconds[seconds.length - 2], name);
    if (isGood) assert(latest !== undefined && point === early, `check accepts ${name}`);
    if (name === intact.name)
      assert(isGood && latest !== undefined && latest >= (seconds.at(-1) ?? 0));
  }
});

test('a gap is an error that names the missing file, unless it is accepted', async (t) => {
  const scratch = scratchDirectory(t);
  const destination = join(scratch, 'backups');
  const seconds = await makeBackup(t, destination);
  const directory = join(destination, 'one');
  const names = readdirSync(directory).sort();
  const later = names.filter((name) => name.endsWith('.rdb')).slice(1);
  const missing = names.find((name) => /-3-\w+\.aof$/.test(name)) ?? '';
  for (const name of [missing, ...later]) rmSync(join(directory, name));
  const output = join(scratch, 'output');
  assert.match((await tool('check', destination)).error ?? '', /^The check found \d problem/);
  assert.equal((await tool('check', destination, '--allow-gaps')).error, undefined);
  for (const args of [[], ['--before', 'RPUSH']]) {
    const { error = '' } = await tool('restore', destination, output, ...args);
    assert.match(error, /has a gap after .*change file 3 of .*--allow-gaps/);
  }
  await assert.rejects(startServer({ directives: { 'restore-from': destination } }), /has a gap/);
  const { restored = [] } = await tool('restore', destination, output, '--allow-gaps');
  const point = Date.parse(restored[0].recoveryPoint) / 1000;
  const found = await secondsIn(output);
  assert(found.length > 0 && found.length < 4 && found.every((second) => second <= point));
  assert.deepEqual(found, seconds.slice(0, found.length));
});

test("check reads a Raft group's settings, and restore says that it leaves them out", async (t) => {
  const scratch = scratchDirectory(t);
  const backup = join(scratch, 'backup');
  await makeBackup(t, backup);
  // Without records of its histories, all files of a directory belong together.
  for (const record of readdirSync(join(backup, 'one'))) {
    if (record.startsWith('.history_')) rmSync(join(backup, 'one', record));
  }
  const name = settingsName({ atMs: Date.parse('2026-01-01'), group: '9d41c07e', term: 1 });
  const bytes = encodeSettings(name, '{}');
  writeFileSync(join(backup, 'one', name), bytes);
  assert.equal((await tool('check', backup)).error, undefined);
  const { warnings } = await tool('restore', backup, join(scratch, 'output'));
  assert.match(String(warnings), /users and shared directives are not restored/);
  writeFileSync(join(backup, 'one', name), bytes.subarray(0, -5));
  assert.equal((await tool('check', backup)).error, 'The check found 1 problem');
});
