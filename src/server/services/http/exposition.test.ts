import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { Exposition } from './exposition.ts';
import { helpOf } from './metric-help.ts';
import { metricNames } from './metric-names.ts';

test('any bytes in a label give valid UTF-8, one line per series and no duplicates', () => {
  const random = new Prng(1);
  const bytes = '\0\n\r"\\a\x80\xa0\xbf\xc0\xc3\xe0\xed\xf0\xf4\x90\xfc';
  const out = new Exposition(false);
  for (let i = 0; i < 5000; i++) {
    const letters = Array.from(
      { length: random.below(5) },
      () => bytes[random.below(bytes.length)],
    );
    out.add('redis_errors_total', 'counter', 1, { err: letters.join('') });
  }
  const text = new TextDecoder('utf-8', { fatal: true }).decode(Buffer.from(out.text, 'latin1'));
  const samples = text.split('\n').slice(2, -1);
  const parts = samples.map((line) =>
    /^redis_errors_total\{err="((?:[^"\\]|\\[\\"n])*)"\} (\d+)$/.exec(line),
  );
  assert.equal(new Set(parts.map((found) => found?.[1])).size, samples.length);
  assert.equal(
    parts.reduce((sum, found) => sum + Number(found?.[2]), 0),
    5000,
  );
});

test('valid UTF-8 in a label is kept, and other bytes are escaped', () => {
  const out = new Exposition(false);
  for (const err of ['\xc3\xbcber', '\xfcber'])
    out.add('redis_errors_total', 'counter', 1, { err });
  assert.deepEqual(out.text.split('\n'), [
    '# HELP redis_errors_total Error replies, by error code',
    '# TYPE redis_errors_total counter',
    'redis_errors_total{err="\xc3\xbcber"} 1',
    'redis_errors_total{err="\\\\xfcber"} 1',
    '',
  ]);
});

test('every metric that is named after redis_exporter has a HELP text of its own', () => {
  const names = [...metricNames.values()].map(({ name }) => name);
  assert.deepEqual(
    names.filter((name) => helpOf(name).startsWith('The INFO field')),
    [],
  );
});
