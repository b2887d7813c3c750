import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { type FrameKind, FrameReader, frameHeader, frameKinds } from './sync-frames.ts';

function frame(kind: FrameKind, text: string): string {
  return String.fromCharCode(...frameHeader(kind, text.length)) + text;
}

function read(text: string, readBytes: number) {
  const result = { payload: '', stream: '', isBroken: false };
  const reader = new FrameReader({
    payload(bytes, start, end) {
      result.payload += latin1(bytes, start, end);
      return end;
    },
    stream(bytes, start, end) {
      result.stream += latin1(bytes, start, end);
    },
    broken() {
      result.isBroken = true;
    },
  });
  const bytes = latin1Bytes(text);
  for (let at = 0; at < bytes.length;)
    at = reader.take(bytes, at, Math.min(bytes.length, at + readBytes));
  return result;
}

test('frames are separated however they are split, and other payloads pass unchanged', () => {
  const stream = '\n\x01'.repeat(133);
  const framed = [
    '',
    frame(frameKinds.payload, '$'),
    frame(frameKinds.stream, stream) + frame(frameKinds.payload, ''),
    frame(frameKinds.payload, '\n\x02'),
  ].join('\n');
  const payload = '$\n\x02';
  for (const size of [1, 3, 1000]) {
    assert.deepEqual(read(framed, size), { payload, stream, isBroken: false });
    assert.deepEqual(read(`${framed}$`, size), { payload, stream, isBroken: true });
    assert.deepEqual(read(`\n${payload}`, size), { payload, stream: '', isBroken: false });
  }
});
