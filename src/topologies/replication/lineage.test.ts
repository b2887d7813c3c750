/**
 * Tests finding the offset at which two replication histories diverged, and parsing a primary's
 * lineage (its current and previous replication IDs and offsets) from INFO.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noId } from './history.ts';
import { type Lineage, LineageReader, sharedOffset } from './lineage.ts';

const [a, b, c] = ['a', 'b', 'c'].map((letter) => letter.repeat(40));

function lineage(id: string, offset: number, secondId = noId, secondOffset = -1): Lineage {
  return { id, offset, secondId, secondOffset };
}

test('histories with a common replication ID share data up to the lower offset', () => {
  const promoted = lineage(b, 900, a, 701);
  assert.equal(sharedOffset(lineage(a, 800), promoted), 700);
  assert.equal(sharedOffset(lineage(a, 600), promoted), 600);
  assert.equal(sharedOffset(promoted, lineage(a, 800)), 700);
  assert.equal(sharedOffset(lineage(c, 800, a, 651), promoted), 650);
  assert.equal(sharedOffset(lineage(b.toUpperCase(), 950), promoted), 900);
  assert.equal(sharedOffset(lineage(c, 800), promoted), undefined);
  assert.equal(sharedOffset(lineage(c, 800), lineage(b, 5)), undefined);
});

function read(text: string): { readonly lines: number; readonly lineage: Lineage | undefined } {
  const reader = new LineageReader();
  const lines = text.split('\r\n');
  const last = lines.findIndex((line) => reader.take(line));
  return { lines: last + 1, lineage: reader.lineage };
}

test('the reply to INFO is read to its end, and no further', () => {
  const body =
    `# Replication\r\nrole:master\r\nmaster_replid:${b}\r\nmaster_replid2:${a}\r\n` +
    'master_repl_offset:900\r\nsecond_repl_offset:701\r\n';
  const reported = read(`$${body.length}\r\n${body}\r\n+CONTINUE\r\n`);
  assert.deepEqual(reported, { lines: 8, lineage: lineage(b, 900, a, 701) });
});

test('a primary that does not report its lineage is not waited for', () => {
  for (const text of ['-NOPERM no', '$-1', '$99999999999', '+OK', 'garbage']) {
    assert.deepEqual(read(`${text}\r\nmore`), { lines: 1, lineage: undefined });
  }
  assert.deepEqual(read('$0\r\n\r\nmore'), { lines: 2, lineage: undefined });
});

test('an empty start is inferred for a primary, but not for a Raft member', () => {
  const sourceOf = (raftEnabled: number): string | undefined => {
    const body =
      'uptime_in_seconds:1\r\naof_enabled:0\r\nrdb_last_load_keys_loaded:0\r\nrole:master\r\n' +
      `master_replid:${a}\r\nmaster_replid2:${noId}\r\nmaster_repl_offset:0\r\n` +
      `second_repl_offset:-1\r\nraft_enabled:${raftEnabled}\r\n`;
    const reader = new LineageReader();
    for (const line of `$${body.length}\r\n${body}`.split('\r\n')) reader.take(line);
    return reader.report?.startup?.source;
  };
  assert.equal(sourceOf(0), 'none');
  assert.equal(sourceOf(1), undefined);
});
