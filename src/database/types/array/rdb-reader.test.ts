/** Reading array encodings that only Redis writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { Element } from '../../../storage/structures/element.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { PayloadReader } from '../../persistence/rdb/payload.ts';
import { testKeyspace } from '../../persistence/rdb/testing.ts';
import { rdbVersions, valueTypes } from '../../persistence/rdb/types.ts';
import { arrayTags } from './rdb-reader.ts';
import { arraysOf } from './tag.ts';

const key = Buffer.from('key');

test('doubles keep their original text, whatever their neighbours are', () => {
  const doubles = [1e-30, 5, 0.5, 1e30, -2];
  const elements = doubles.flatMap((value, index) => {
    const bytes = Buffer.alloc(8);
    bytes.writeDoubleLE(value);
    return [index, arrayTags.double, ...bytes];
  });
  const foot = [rdbVersions.redis88, 0, ...new Array(8).fill(0)];
  const payload = [valueTypes.array, doubles.length, 0, ...elements, ...foot];
  const keyspace = testKeyspace(1);
  const bytes = Buffer.from([...key, ...payload]);
  const ref = new PayloadReader(keyspace).read(bytes, 0, key.length, key.length, bytes.length);
  const { arena, values } = keyspace;
  const element = new Element();
  const texts = doubles.map((_, index) => {
    assert(arraysOf(values).read(rootOf(arena, ref), index, element));
    return latin1(element.bytes, element.start, element.end);
  });
  assert.deepEqual(texts, ['1e-30', '5.0', '0.5', '1e+30', '-2.0']);
});
