/** Loading every version of the encoding, from intact and from damaged payloads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import type { ModuleItem } from '../../../../storage/keyspace/auxiliary.ts';
import { ModuleOutput } from '../../../persistence/rdb/module-codec.ts';
import { PayloadReader, PayloadWriter } from '../../../persistence/rdb/payload.ts';
import { RdbOutput } from '../../../persistence/rdb/rdb-output.ts';
import { testKeyspace } from '../../../persistence/rdb/testing.ts';
import { valueTypes } from '../../../persistence/rdb/types.ts';
import { textOf } from '../editor.ts';
import { floatFormats, withFloatArrays } from '../floats.ts';
import { compileJsonPath, jsonTextOf, selectJson } from '../reading.ts';
import { modelText, randomModel } from '../testing.ts';
import { encodeCbor } from './cbor-writer.ts';

const keyspace = testKeyspace(1);
const reader = new PayloadReader(keyspace);
const hex = (digits: string) => Buffer.from(digits.replaceAll(' ', ''), 'hex');
/** The position of the low byte of the module ID, which holds the version. */
const versionAt = 9;

/** A DUMP payload. The reader does not check its trailer. */
function payloadOf(version: number, ...items: (ModuleItem | string)[]): Uint8Array {
  const pieces: Uint8Array[] = [];
  const write = (bytes: Uint8Array, start: number, end: number) =>
    void pieces.push(bytes.slice(start, end));
  const output = new RdbOutput({ write }, { compresses: false, sums: false });
  const module = new ModuleOutput(output);
  output.byte(valueTypes.module);
  module.id({ name: 'ReJSON-RL', version });
  for (const item of items) module.item(typeof item === 'string' ? latin1Bytes(item) : item);
  module.end();
  output.byte(11);
  output.byte(0);
  output.checksum();
  return Buffer.concat(pieces);
}

/** Returns the text of the path's matches and the payload that is written back, if it loads. */
function load(payload: Uint8Array, path = '$'): { text: string; dump: Uint8Array } | undefined {
  const before = keyspace.arena.usedBytes;
  const ref = reader.read(Buffer.concat([hex('6b'), payload]), 0, 1, 1, 1 + payload.length);
  let loaded: ReturnType<typeof load>;
  if (ref !== 0) {
    const texts = selectJson(keyspace.values, ref, compileJsonPath(path)).map(jsonTextOf);
    const writer = new PayloadWriter(keyspace);
    writer.write(ref);
    const text = texts.map((bytes) => latin1(bytes, 0, bytes.length)).join();
    loaded = { text, dump: writer.bytes.slice(0, writer.length) };
    keyspace.values.free(ref);
  }
  assert.equal(keyspace.arena.usedBytes, before);
  return loaded;
}

const document = '{"a":[-2,1.5,"\\n"],"b":true,"c":null,"d":{}}';
const samples = [
  payloadOf(
    0,
    32n,
    4n,
    128n,
    'a',
    64n,
    3n,
    8n,
    2n ** 64n - 2n,
    4n,
    1.5,
    2n,
    '\n',
    128n,
    'b',
    16n,
    '1',
    128n,
    'c',
    1n,
    128n,
    'd',
    32n,
    0n,
  ),
  payloadOf(2, document, 0n),
  payloadOf(2, document, 1n, 'index', '$.a'),
  payloadOf(3, ` ${document}`),
  payloadOf(4, hex('a4 6161 83 21 f93e00 610a 6162 f5 6163 f6 6164 a0')),
];
const typedArrays = payloadOf(4, hex('83 d84d 44 d4fe2c01 d854 44 662e003c da00010000 42 0048'));

test('all versions load, and are written back as text', () => {
  for (const payload of samples) {
    assert.deepEqual([load(payload)?.text, load(payload)?.dump[versionAt]], [document, 3]);
  }
  assert.equal(load(payloadOf(1, document)), undefined);
  assert.equal(load(payloadOf(5, document)), undefined);
});

test('float arrays keep their exact values and their short text, in version 4', () => {
  for (const payload of [typedArrays, load(typedArrays)!.dump]) {
    assert.equal(payload[versionAt], 4);
    assert.equal(load(payload)?.text, '[[-300,300],[0.1,1.0],[131072.0]]');
    assert.equal(load(payload, '$[1][*]')?.text, '0.0999755859375,1.0');
  }
});

slowTest('random documents survive the conversion to CBOR and back', () => {
  const prng = new Prng(1);
  for (let round = 0; round < 100; round++) {
    const source = `[[0.1,-2.7],${modelText(randomModel(prng, 1 + prng.below(500)))}]`;
    const marked = withFloatArrays(
      textOf(source),
      round % 2 ? floatFormats.fp32 : floatFormats.bf16,
    );
    const { bytes, end } = encodeCbor(marked);
    const expected = marked.bytes.subarray(0, marked.end).filter((byte) => byte >= 0x20);
    const loaded = load(payloadOf(4, bytes.subarray(0, end)));
    assert.equal(load(loaded!.dump)?.text, latin1(expected, 0, expected.length));
  }
});

slowTest('a damaged payload is refused, or gives a document that can be saved and loaded', () => {
  const prng = new Prng(2);
  let refused = 0;
  for (const sample of [...samples, typedArrays]) {
    for (let round = 0; round < 1000; round++) {
      const payload = Uint8Array.from(sample);
      for (let left = 1 + prng.below(2); left > 0; left--) {
        payload[versionAt + prng.below(payload.length - versionAt - 10)] = prng.below(256);
      }
      const loaded = load(payload);
      if (loaded === undefined) refused++;
      else assert.equal(load(loaded.dump)?.text, loaded.text);
    }
  }
  assert.ok(refused > 2000);
});

test('deep nesting loads up to the limit for files, and is refused beyond it', () => {
  for (const [depth, loads] of [
    [500, true],
    [501, false],
    [20_000, false],
  ] as const) {
    const payloads = [
      payloadOf(0, ...Array.from({ length: depth }, () => [64n, 1n]).flat(), 1n),
      payloadOf(3, `${'['.repeat(depth)}"${'x'.repeat(3000)}"${']'.repeat(depth)}`),
      payloadOf(4, hex(`${'81'.repeat(depth)}f6`)),
    ];
    for (const payload of payloads) assert.equal(load(payload, '$..[?@==0]') !== undefined, loads);
  }
});
