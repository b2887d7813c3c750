/** Tests extracting a backup's changes from a part of the AOF. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { type ChangesFile, changesName, parseName } from './names.ts';
import { ChangesScan, changesIn, encodeChanges } from './segment.ts';

function textOf(bytes: Uint8Array): string {
  return latin1(bytes, 0, bytes.length);
}

const set = textOf(encodeRequest(['SET', 'k', '\r\n#REPL:1\r\n']));

test('changes and their times are taken from an AOF, without its offset annotations', () => {
  const id = 'a'.repeat(40);
  const log = `#REPL:1000:0:${id}\r\n#TS:1700000000\r\n${set}#REPL:1040\r\n${set}`;
  const changes = changesIn(latin1Bytes(log));
  assert(changes !== undefined);
  assert.equal(textOf(changes), `#TS:1700000000\r\n${set}${set}`);
});

test('a piece that does not end between two units is invalid', () => {
  for (const rest of ['#TS:17', set.slice(0, -1), 'SET', '*', '\0\0\0']) {
    assert.equal(changesIn(latin1Bytes(set + rest)), undefined, rest);
  }
});

test('a change file is refused under the name of another', () => {
  const [first, second] = [1, 2].map((number) => {
    const name = changesName({ atMs: 10_000, stream: 'aaaa0001', number });
    return parseName(name, 0) as ChangesFile;
  });
  const bytes = encodeChanges([latin1Bytes(set)], first.name);
  assert.equal(new ChangesScan(undefined).addFile(first, bytes), undefined);
  assert.match(new ChangesScan(undefined).addFile(second, bytes)?.message ?? '', /another file/);
});
