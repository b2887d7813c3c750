/** Where `--before` stops in the backup of a cluster in which a slot moves from `a` to `b`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { encodeRequest } from '../../common/resp/request-writer.ts';
import { backupFiles } from '../../server/services/backup/catalog.ts';
import { changesName, slotsName, snapshotName } from '../../server/services/backup/names.ts';
import { encodeChanges } from '../../server/services/backup/segment.ts';
import type { BackupSource } from '../../server/services/backup/source.ts';
import type { Context } from './context.ts';
import { parseOptions } from './options.ts';
import { searchAll } from './recovery.ts';

/** Commands or slot ranges, by second. The key `bar` is in slot 5061, and `b` in slot 3300. */
type Timeline = Readonly<Record<number, string>>;

function shard(directory: string, claims: Timeline, commands: Timeline): BackupSource {
  const stream = directory.repeat(8);
  const atMs = 1000 * Number(Object.keys(claims)[0]);
  const contents = new Map([[snapshotName({ atMs, stream, number: 1, keys: 1 }), latin1Bytes('')]]);
  for (const [number, [second, slots]] of Object.entries(claims).entries())
    contents.set(
      slotsName({ atMs: 1000 * Number(second), stream, number }),
      latin1Bytes(`${slots}\n`),
    );
  for (const [i, [second, command]] of Object.entries(commands).entries()) {
    const name = changesName({ atMs: 1000 * Number(second) + 999, stream, number: i + 1 });
    const pieces = [latin1Bytes(`#TS:${second}\r\n`), encodeRequest(command.split(' '))];
    contents.set(name, encodeChanges(pieces, name));
  }
  return {
    directory,
    files: backupFiles([...contents].map(([name, { length }]) => ({ name, sizeBytes: length }))),
    store: {
      readAt: (_directory, name, { at, bytesMax }, done) =>
        queueMicrotask(() => done((contents.get(name) as Uint8Array).slice(at, at + bytesMax))),
    },
  };
}

const source = (commands: Timeline) => shard('a', { 100: '0-5061', 200: '0-5060' }, commands);
const target = (commands: Timeline) =>
  shard('b', { 100: '5062-16383', 200: '5061-16383' }, commands);

/** Returns each shard's match, and then the warnings. */
async function search(
  sources: BackupSource[],
  sinceSecond?: number,
  before = 'DEL',
): Promise<string> {
  const warnings: string[] = [];
  const report = { warn: (text: string) => warnings.push(text), searching: (one: unknown) => one };
  const options = parseOptions(['restore', 'backups', 'out', '--before', before]);
  const found = await searchAll(
    { options, report, sinceSecond } as unknown as Context,
    sources,
    undefined,
  );
  return `${[...found].map(([{ directory }, { second }]) => `${directory} ${second}`)};${warnings}`;
}

test('the deletions after an atomic migration are skipped, with a warning', async () => {
  const shards = [source({ 199: 'UNLINK bar', 300: 'DEL b' }), target({ 301: 'DEL bar' })];
  assert.match(await search(shards, 100), /^a 300,b 301;a: ignoring deletions in migrating slots/);
  assert.equal(await search(shards, 280), 'a 300,b 301;');
  assert.match(await search([source({ 150: 'DEL b', 230: 'DEL bar' })]), /^a 150;/);
});

test('those of MIGRATE are skipped long before the slot changes its owner', async () => {
  const from = source({ 150: 'DEL bar', 300: 'DEL b' });
  const to = target({ 151: 'RESTORE-ASKING bar 0 payload' });
  assert.match(await search([from, to], 100), /^a 300;/);
  assert.match(await search([from, to], 100, 'MIGRATE'), /^a 150;/);
  const added = shard('b', { 151: '', 200: '5061-5061' }, {});
  assert.match(await search([from, added], 100), /^a 300;/);
});

test("a client's deletion counts although its slot moves later", async () => {
  const shards = [source({ 120: 'DEL bar' }), target({ 151: 'RESTORE {bar}2 0 payload' })];
  assert.equal(await search(shards, 100), 'a 120;');
});

test('a shard is not restored past a migration that followed the first deletion', async () => {
  const shards = [source({ 200: 'DEL bar', 300: 'DEL b' }), target({ 120: 'DEL foo' })];
  assert.match(await search(shards, 100), /^b 120;/);
});
