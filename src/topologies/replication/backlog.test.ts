import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backlog, bytesFrom } from './backlog.ts';

const mebibyte = 1024 * 1024;

test('data retained for a slow replica is intact, and is freed once it has been read', () => {
  const backlog = new Backlog(0, mebibyte);
  const stream = new Uint8Array(48 * mebibyte);
  for (let at = 0; at < stream.length; at += 1000) stream[at] = at % 251;
  backlog.append(stream, 0, stream.length);
  assert.equal(backlog.trim(0), 0);
  assert.equal(Buffer.compare(bytesFrom(backlog, 0), stream), 0);
  assert.ok(backlog.trim(backlog.end) >= 38 * mebibyte);

  backlog.append(stream, 0, 2 * mebibyte);
  backlog.trim(backlog.end);
  const { bytes } = backlog.blockAt(backlog.start);
  assert.equal(bytes.buffer.byteLength, bytes.length, 'no block keeps a region alive');
});
