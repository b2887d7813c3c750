/** Loading and round-tripping vector sets written by Redis 8.0.6. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Digester } from '../../engine/digest.ts';
import { PayloadReader, PayloadWriter } from '../../persistence/rdb/payload.ts';
import { testKeyspace } from '../../persistence/rdb/testing.ts';
import { vectorWords } from './layout.ts';
import { vectorSetsOf } from './tag.ts';

/** Output of DUMP and DEBUG DIGEST-VALUE. The first set has a projection and an attribute. */
const written = [
  [
    '0781bde72da2bb1eb400020202020250000203020305c30f18043acd133f3ae0050300bf200f003f05016205077b22' +
      '78223a317d05089be8a13ee8dc72bf0207020202800100000002010220020102813f8000000000000002813f8000' +
      '003fe9b1e905016105000508e8dc723f9be8a13e0207020102800100000002010220020202813f80000000000000' +
      '02804069b1e9000c00410154aed8802936',
    '75e951402b2243528a3b1750c7504f1ef57b7066',
    2,
  ],
  [
    '0781bde72da2bb1eb4000203020502500102000502653405037f203f021102050280010000020204022002040203' +
      '0202020102813f03df8b0000000302010210020402813c1b25000000000002000210020002813f5f74824092a476' +
      '0502653305037f2a55020f020402800100000102040220020302020201020502813ece048a000000020202021002' +
      '02020502813dfb93580000000002813f4d41b2406f77510502653205037f407f020a020302800100000002040220' +
      '020202010204020502813e8261ea0000000102813f2aaaab4040000005026531050340407f020e02020280010000' +
      '0102040220020102030204020502813e4987fc0000000302010210020402813dfb93580000000002813f5105eb40' +
      '1cc471050265300503003f7f020a020102800100000002040220020202030204020502813f03df8b000000030281' +
      '3f64f92e400f1bbd000c00de1ab780f650798e',
    'e24662c9b4992afdb24ddfb026cd417974a44d60',
    5,
  ],
] as const;

const key = Buffer.from('key');

function read(payload: Uint8Array, keyspace = testKeyspace(1)) {
  const bytes = Buffer.concat([key, payload]);
  const reader = new PayloadReader(keyspace);
  return { keyspace, ref: reader.read(bytes, 0, key.length, key.length, bytes.length) };
}

test('a payload from Redis is read, and round-trips', () => {
  for (const [hex, digest, count] of written) {
    let payload: Uint8Array = Buffer.from(hex, 'hex');
    for (let round = 0; round < 3; round++) {
      const { keyspace, ref } = read(payload);
      assert.notEqual(ref, 0);
      assert.equal(new Digester(keyspace).value(ref), digest);
      const vectorSets = vectorSetsOf(keyspace.values);
      assert.equal(vectorSets.fact(ref, vectorWords.count), count);
      const writer = new PayloadWriter(keyspace);
      writer.write(ref);
      payload = writer.bytes.slice(0, writer.length);
    }
  }
});

test('a payload with a corrupt byte leaks nothing, or gives a working set', () => {
  const keyspace = testKeyspace(1);
  const { arena, values } = keyspace;
  const emptyBytes = arena.usedBytes;
  for (const [hex] of written) {
    for (let at = 0; at < hex.length / 2 - 10; at++) {
      for (const change of [1, 0x80, 0xff]) {
        const payload = Buffer.from(hex, 'hex');
        payload[at] ^= change;
        const { ref } = read(payload, keyspace);
        if (ref !== 0) {
          values.free(values.copy(ref, key, 0, key.length));
          values.free(ref);
        }
        assert.equal(arena.usedBytes, emptyBytes, `byte ${at}`);
      }
    }
  }
});
