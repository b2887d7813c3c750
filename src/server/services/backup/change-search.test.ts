import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { backupFiles } from './catalog.ts';
import { changeAt, findChanges, type Matcher } from './change-search.ts';
import { changesName, snapshotName } from './names.ts';
import { encodeChanges } from './segment.ts';
import type { BackupStore } from './store.ts';

test('a command is found after a snapshot whose own change log ended before it', () => {
  const [first, second] = ['aaaa0001', 'bbbb0001'];
  const contents = new Map<string, Uint8Array>();
  const add = (name: string, word: string): void => {
    contents.set(name, encodeChanges([encodeRequest([word])], name));
  };
  add(snapshotName({ atMs: 10_000, stream: first, number: 1, keys: 1 }), 'PING');
  add(changesName({ atMs: 12_000, stream: first, number: 1 }), 'PING');
  // Another server started its own sequence of backup files, and then died.
  add(snapshotName({ atMs: 13_000, stream: second, number: 1, keys: 1 }), 'PING');
  add(changesName({ atMs: 15_000, stream: second, number: 1 }), 'PING');
  add(changesName({ atMs: 20_000, stream: first, number: 2 }), 'PING');
  add(changesName({ atMs: 22_000, stream: first, number: 3 }), 'FLUSHALL');
  const stored = [...contents].map(([name, { length: sizeBytes }]) => ({ name, sizeBytes }));
  const store = {
    readAt: (_directory, name, { at, bytesMax }, done) =>
      done((contents.get(name) ?? new Uint8Array(0)).slice(at, at + bytesMax)),
  } as Pick<BackupStore, 'readAt'>;
  const matcher: Matcher = (file, command) =>
    command.name === 'flushall' ? changeAt(file, command) : undefined;
  const source = { store, directory: 'one', files: backupFiles(stored) };
  const times: unknown[] = [];
  findChanges(source, { newMatcher: () => matcher, count: 5 }, (found) => {
    assert(!(found instanceof Failure), String(found));
    for (const { plan } of found) times.push(plan.snapshot.atMs, plan.changes.at(-1)?.atMs);
  });
  assert.deepEqual(times, [10_000, 22_000]);
});

test('a change that three servers have uploaded is found once', () => {
  const contents = new Map<string, Uint8Array>();
  const streams = [
    ['a', 0, 5],
    ['b', 3, 6],
    ['c', 3, 9],
  ] as const;
  for (const [i, [digit, from, to]] of streams.entries()) {
    const stream = digit.repeat(8);
    contents.set(
      snapshotName({ atMs: from * 1000 + i + 1, stream, number: 1, keys: 1 }),
      new Uint8Array(0),
    );
    for (let second = from; second < to; second++) {
      const mark = String(second).repeat(12);
      const name = changesName({
        atMs: (second + 1) * 1000,
        stream,
        number: second - from + 1,
        mark,
      });
      contents.set(
        name,
        encodeChanges([latin1Bytes(`#TS:${second}\r\n`), encodeRequest(['DEL', second])], name),
      );
    }
  }
  const files = backupFiles(
    [...contents].map(([name, { length }]) => ({ name, sizeBytes: length })),
  );
  const readAt: BackupStore['readAt'] = (_directory, name, _range, done) =>
    done(contents.get(name) as Uint8Array);
  const keysFound = (count: number, sinceSecond?: number): string => {
    let keys = '';
    const search = { newMatcher: () => changeAt, count, sinceSecond };
    findChanges({ store: { readAt }, directory: 'one', files }, search, (found) => {
      assert(!(found instanceof Failure));
      keys = found.map(({ words }) => words[1]).join('');
    });
    return keys;
  };
  assert.deepEqual([keysFound(20), keysFound(2), keysFound(3, 2)], ['012345678', '78', '234']);
});
