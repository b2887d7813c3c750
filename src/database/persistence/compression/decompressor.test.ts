import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { rdbFile, record, strings } from '../newest-formats.conformance.ts';
import type { RdbReader, RdbReaderOptions } from '../rdb/rdb-reader.ts';
import { digestOf, feedAll, testKeyspace, testReader } from '../rdb/testing.ts';

const large = rdbFile(
  'VALKEY081',
  ...['a', 'b', 'c'].map((key) => record(0, key, strings(`${key}-0123456789`.repeat(4000)))),
);
const small = rdbFile('VALKEY081', record(0, 'k', strings('v')));

/**
 * Frames that the programs lz4 and zstd made from the files above. For `lz4Linked` and
 * `zstdLarge`, the file's CRC64 was overwritten first.
 *
 *   lz4Linked   -B4 -BD --content-size       zstdLarge   --zstd=wlog=16
 *   lz4Blocks   -B4 -BX --no-frame-crc       zstdSmall   --no-check
 *   lz4Stored   --no-frame-crc
 */
const frames = {
  lz4Linked:
    'BCJNGExAtjICAAAAAAD2NwEAAOFWQUxLRVkwODEAAWGBAAEA77uAYS0wMTIzNDU2Nzg5DAD/////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '/////////////////////////////////////////////////////////x01AAFijLsXYoy7DwwA////////////' +
    '//////////////////////////////////////////////////////////////////////////////9/UDAxMjM0' +
    'GAEAAA9YRP//////////////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////hTUAAWOM' +
    'uxdjjLsPDAD/////////////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '/////////////////zhQNDU2NzhAAAAAD8iI////////////////////////////////////////////////////' +
    '///////////////MkP8xMjM0NTY3OAAAAAC+nkUT',
  lz4Blocks:
    'BCJNGHBArTcBAADhVkFMS0VZMDgxAAFhgQABAO+7gGEtMDEyMzQ1Njc4OQwA////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '//////////////////////////////////////////////8dNQABYoy7F2KMuw8MAP//////////////////////' +
    '////////////////////////////////////////////////////////////////////f1AwMTIzNEM/5wkoAQAA' +
    'zzU2Nzg5Yi0wMTIzNAwA////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '//95UQABY4EAAQA3u4BjKHcPDAD/////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '/////////////////////////////////zhQNDU2NzjPf2vATAAAAM85Yy0wMTIzNDU2NzgMAP//////////////' +
    '////////////////////////////////////////////////////wJD/i5eV2wud5xBTJRpuAAAAAA==',
  lz4Stored: 'BCJNGGBAghcAAIBWQUxLRVkwODEAAWsBdv+r7oCT49+Q/wAAAAA=',
  zstdLarge:
    'KLUv/YQwtjICAKQBAAQCVkFMS0VZMDgxAAFhgQC7gGEtMDEyMzQ1Njc4OQABYmIFAFAE2ADifdwNbYjbvWhFAEq0' +
    'DADan4AFENAXxgBsLI4giJaWxsNRIgNXAFEAUQD/////////////////////////////////////////////////' +
    '//////////////////////////////////////////////////////+mkCHCtKaCoRP/////////////////////' +
    '/////////////////////////////////////////////////////////////////////////////////////wH/' +
    '////////////////////////////////////////////////////////////////////////////////////////' +
    '/////////////////wH/////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////P4nxqASgP0UC4y+gHxQgAAHOf////xIAqHGOQkSICBEhIkCMB3Bz' +
    '9//nz//9Oe7+Av4DjQAAUDn/MTIzNDU2NzgBAKmSB0L1FHVv',
  zstdSmall: 'KLUv/SAXuQAAVkFMS0VZMDgxAAFrAXb/q+6Ak+PfkP8=',
};
type Name = keyof typeof frames;
const names = Object.keys(frames) as Name[];

function compressed(name: Name): string {
  const codec = name.startsWith('lz4') ? '\x01' : '\x02';
  return `VCS\x01${codec}\x00\x01${Buffer.from(frames[name], 'base64').toString('latin1')}`;
}

const keyspace = testKeyspace(1);

function read(
  file: string,
  chunkBytes = file.length,
  options: Partial<RdbReaderOptions> = {},
): RdbReader {
  keyspace.emptyAll(false);
  const ends = Array.from({ length: file.length / chunkBytes }, (_, i) => chunkBytes * (i + 1));
  return feedAll(testReader(keyspace, options), latin1Bytes(file), ends, 20_000);
}

function expectedDigest(name: Name): string {
  read(/Stored|Small/.test(name) ? small : large);
  return digestOf(keyspace);
}

slowTest('compressed files load, in chunks of any size', () => {
  for (const name of names) {
    const expected = expectedDigest(name);
    const file = compressed(name);
    for (const chunkBytes of [1, 7, 100, file.length]) {
      const reader = read(file, chunkBytes);
      assert.equal(reader.error, undefined, name);
      assert.equal(digestOf(keyspace), expected);
      assert.equal(reader.position, file.length);
    }
    const { restAt, restBytes, restEnd } = read(`${file}tail`);
    assert.equal(latin1(restBytes, restAt, restEnd), 'tail');
  }
});

slowTest('a truncated frame is refused, and a damaged one never loads other data', () => {
  for (const name of names) {
    const expected = expectedDigest(name);
    const file = compressed(name);
    // The middle of a long frame is a run of equal bytes, of which a sample is enough.
    for (let at = 0; at < file.length; at += at < 80 || at > file.length - 40 ? 1 : 13) {
      assert.equal(read(file.slice(0, at)).error?.kind, 'short', `${name} cut at ${at}`);
      const changed = String.fromCharCode(file.charCodeAt(at) ^ (1 << (at % 8)));
      const { error } = read(file.slice(0, at) + changed + file.slice(at + 1));
      assert(error !== undefined || digestOf(keyspace) === expected, `${name} changed at ${at}`);
    }
  }
});

test('what cannot be decompressed is named', () => {
  const errorOf = (file: string): string => read(file.padEnd(30)).error?.lines.join() ?? '';
  assert.match(errorOf('VCS\x02\x01\x00\x01'), /prefix version 2 is unknown/);
  assert.match(errorOf('VCS\x01\x03\x00\x01'), /codec 3 is unknown/);
  assert.match(errorOf('VCS\x01\x01\x00\x02'), /stream kind 2 is not an RDB file/);
  assert.match(
    errorOf('VCS\x01\x02\x00\x01\x28\xb5\x2f\xfd\x00\xa0'),
    /window of 1073741824 bytes/,
  );
});

test('a Zstandard block that would take too long to decode is refused', () => {
  const blocks = {
    // Huffman weights whose table has one symbol, so that no weight uses up any bits.
    endless: [0x42, 0x00, 0x02, 0x06, 0xf0, 0x03, 0xff, 0xff, 0xff, 0x01, 0x01, 0x00],
    // 60,000 matches of 131,074 bytes each, where all of them together may have 131,072.
    oversize: [0x00, 0xff, 0x60, 0x6b, 0x54, 0, 0, 52, ...new Array(120_000).fill(0xff), 0x01],
  };
  for (const [name, block] of Object.entries(blocks)) {
    const head = (block.length << 3) | 5;
    const frame = [0x28, 0xb5, 0x2f, 0xfd, 0x00, 0x38, head, head >> 8, head >> 16, ...block];
    const { error } = read(`VCS\x01\x02\x00\x01${Buffer.from(frame).toString('latin1')}`);
    assert.match(error?.lines.join() ?? '', /Invalid Zstandard block/, name);
  }
});

test('decompression stops at rdb-expansion-limit', () => {
  const { error } = read(compressed('zstdLarge'), 50, { expansionBytes: 50_000 });
  assert.equal(error?.kind, 'refused');
  assert.match(error.lines[0], /raise 'rdb-expansion-limit'/);
});
