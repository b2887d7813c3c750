import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { testEngine } from '../../engine/testing.ts';
import { jsonCommands } from './commands.ts';
import { compileJsonPath, jsonTextOf, selectJson } from './reading.ts';

const textOf = (bytes: Uint8Array) => Buffer.from(bytes).toString();

test('other types read the kind and value of each match', () => {
  const { engine, run } = testEngine([jsonCommands]);
  run('JSON.SET', 'k', '$', '{"a": ["x\\n\\u00e9", 7, 2.50, true, null, {"b": []}]}');
  const { keyspace } = engine;
  const ref = keyspace.databases[0].find(latin1Bytes('k'), 0, 1);
  const select = (path: string) => selectJson(keyspace.values, ref, compileJsonPath(path));
  const values = select('$.a[*]');
  assert.deepEqual(
    values.map(({ kind }) => kind),
    ['string', 'integer', 'number', 'boolean', 'null', 'object'],
  );
  assert.equal(textOf(values[0].string()), 'x\né');
  assert.deepEqual([values[1].number(), values[2].number(), values[3].boolean()], [7, 2.5, true]);
  assert.equal(textOf(values[5].children()[0].name()), 'b');
  assert.equal(select('a')[0].count(), 6);
  assert.equal(textOf(jsonTextOf(select('.a')[0])), '["x\\né",7,2.5,true,null,{"b":[]}]');
  assert.deepEqual(select('$.none'), []);
});
