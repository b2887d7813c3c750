/** Runs the type conformance test for every registered type. A new type adds its samples here. */
import assert from 'node:assert/strict';
import { registeredTypes } from '../../src/database/types/registry.ts';
import { typeConformance } from './conformance.ts';
import { Fixture, type Samples, type Words } from './fixture.ts';

function times(count: number, command: (i: number) => Words): Words[] {
  return Array.from({ length: count }, (_, i) => command(i));
}

const samples: Readonly<Record<string, Samples>> = {
  array: {
    small: (key) => [
      ['ARSET', key, 5, 'text', 12, 1.5],
      ['ARINSERT', key, 'inserted'],
    ],
    large: (key) => times(300, (i) => ['ARSET', key, i * 101, `element number ${i}`]),
    change: (key, step) => ['ARSET', key, 2 * step, `change ${step}`],
  },
  'ReJSON-RL': {
    small: (key) => [['JSON.SET', key, '$', '{"list":[1,2.5,"text"],"id":18446744073709551615}']],
    large: (key) => [
      ['JSON.SET', key, '$', '{"list":[],"members":{}}'],
      ['JSON.SET', key, '$.vector', '[0.1,0.2,3]', 'FPHA', 'FP16'],
      ...times(300, (i) => ['JSON.ARRAPPEND', key, '$.list', `"element number ${i}"`]),
      ...times(300, (i) => ['JSON.SET', key, `$.members.m${i}`, `{"number":${i}}`]),
    ],
    change: (key, step) => ['JSON.ARRAPPEND', key, '$.list', `"change ${step}"`],
  },
  'MBbloom--': {
    small: (key) => [['BF.INSERT', key, 'CAPACITY', 2, 'ITEMS', 'a', 'b', 'c']],
    large: (key) => [
      ['BF.RESERVE', key, 0.001, 100, 'EXPANSION', 500],
      ...times(300, (i) => ['BF.ADD', key, `item ${i}`]),
    ],
    change: (key, step) => ['BF.ADD', key, `change ${step}`],
  },
  MBbloomCF: {
    small: (key) => [['CF.INSERT', key, 'CAPACITY', 4, 'ITEMS', 'a', 'b', 'c', 'd', 'e']],
    large: (key) => [
      ['CF.RESERVE', key, 96, 'BUCKETSIZE', 3, 'EXPANSION', 1024],
      ...times(300, (i) => ['CF.ADD', key, `item ${i}`]),
    ],
    change: (key, step) => ['CF.ADD', key, `change ${step}`],
  },
  'CMSk-TYPE': {
    small: (key) => [
      ['CMS.INITBYDIM', key, 5, 2],
      ['CMS.INCRBY', key, 'a', 1, 'b', '9007199254740993'],
    ],
    large: (key) => [
      ['CMS.INITBYDIM', key, 5000, 5],
      ...times(300, (i) => ['CMS.INCRBY', key, `item ${i}`, i]),
    ],
    change: (key, step) => ['CMS.INCRBY', key, `change ${step}`, 1],
  },
  'TopK-TYPE': {
    small: (key) => [
      ['TOPK.RESERVE', key, 4, 2, 2, 0.9],
      ['TOPK.ADD', key, 'a', '', 'b\0c', 'a'],
    ],
    large: (key) => [
      ['TOPK.RESERVE', key, 300, 3000, 3, 0.9],
      ...times(400, (i) => ['TOPK.INCRBY', key, `item ${i}`, 1 + (i % 9)]),
    ],
    change: (key, step) => ['TOPK.INCRBY', key, `change ${step}`, 20],
  },
  'TDIS-TYPE': {
    small: (key) => [
      ['TDIGEST.CREATE', key],
      ['TDIGEST.ADD', key, 1.5],
    ],
    large: (key) => [
      ['TDIGEST.CREATE', key, 'COMPRESSION', 50],
      ...times(300, (i) => ['TDIGEST.ADD', key, (i * 37) % 101, i / 7]),
    ],
    change: (key, step) => ['TDIGEST.ADD', key, step],
  },
  'TSDB-TYPE': {
    small: (key) => [
      ['TS.CREATE', key, 'ENCODING', 'UNCOMPRESSED', 'RETENTION', 900_000, 'LABELS', 'a', 'b'],
      ['TS.MADD', key, 10, 1.5, key, 5, 'nan'],
    ],
    large: (key) => times(300, (i) => ['TS.ADD', key, (i * 37) % 301, i / 7, 'CHUNK_SIZE', 128]),
    change: (key, step) => ['TS.ADD', key, 1000 + step, step, 'ON_DUPLICATE', 'SUM'],
  },
  trietype0: {
    small: (key) => [
      ['FT.SUGADD', key, 'harbor', 2, 'PAYLOAD', 'port'],
      ['FT.SUGADD', key, 'harp', 0.5],
    ],
    large: (key) => times(300, (i) => ['FT.SUGADD', key, `suggestion number ${i}`, i + 1]),
    change: (key, step) => ['FT.SUGADD', key, `change ${step}`, 1],
  },
  vectorset: {
    small: (key) => [
      ['VADD', key, 'VALUES', 3, 1, 0, 0.5, 'one', 'SETATTR', '{"n":1}'],
      ['VADD', key, 'VALUES', 3, 0, 1, 0.5, 'two'],
    ],
    large: (key) => times(200, (i) => ['VADD', key, 'VALUES', 3, i % 7, i % 11, i + 1, `e${i}`]),
    change: (key, step) => ['VADD', key, 'VALUES', 3, step, 1, 2, `change ${step}`],
  },
};

for (const type of registeredTypes) {
  assert(Object.hasOwn(samples, type.name), `type ${type.name} has no samples`);
}
typeConformance(registeredTypes.map((type) => new Fixture(type, samples[type.name])));
