/** Compares the parser with the runtime's, on valid and on damaged text. */
import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { Hasher } from '../../../storage/structures/hasher.ts';
import { ReplyError } from '../../engine/reply-error.ts';
import { floatFormats, floatText, narrowText, roundFloat } from './floats.ts';
import { JsonParser } from './parser.ts';
import { fromShortBits, toShortBits } from './rdb/cbor.ts';
import { modelText, mutated, pick, randomModel } from './testing.ts';

const parser = new JsonParser(new Hasher(1, 2));

function canonical(text: string): string | ReplyError {
  try {
    const bytes = latin1Bytes(`"${text}"]}`);
    const parsed = parser.parse({ bytes, start: 1, end: 1 + text.length });
    return latin1(parsed.bytes, parsed.start, parsed.end);
  } catch (error) {
    if (error instanceof ReplyError) return error;
    throw error;
  }
}

/** Unlike `JSON.parse`, Redis refuses invalid UTF-8, lone surrogates and infinite numbers. */
function reference(text: string): { value: unknown } | undefined {
  const bytes = Buffer.from(text, 'latin1');
  try {
    const value: unknown = JSON.parse(bytes.toString());
    for (const [token] of bytes.toString().matchAll(/"(?:[^"\\]|\\.)*"|-?\d[-+.\de]*/gi)) {
      const scalar: unknown = JSON.parse(token);
      if (typeof scalar === 'string') encodeURI(scalar);
      else if (!Number.isFinite(scalar)) return undefined;
    }
    return isUtf8(bytes) ? { value } : undefined;
  } catch {
    return undefined;
  }
}

slowTest('damaged text is accepted exactly if it is still JSON, and keeps its value', () => {
  const prng = new Prng(1);
  const alphabet = '{}[]",:\\/u0123456789abcdefE+-. \n\t\0\x01\x02\x80\xc3\xed\xf0';
  const escapes = '["\\ud83d\\ude00\\u00e9\\u0022\\/","\xf0\x9f\x98\x80\xe2\x82\xac",1.50e+2,-0]';
  let accepted = 0;
  for (let round = 0; round < 10_000; round++) {
    const source = prng.chance(0.3) ? escapes : modelText(randomModel(prng, 1 + prng.below(8)));
    const text = mutated(prng, source, alphabet);
    const [result, expected] = [canonical(text), reference(text)];
    assert.equal(typeof result === 'string', expected !== undefined, text);
    if (typeof result !== 'string') continue;
    accepted++;
    assert.deepEqual(reference(result), expected, text);
    assert.equal(canonical(result), result);
  }
  assert.ok(accepted > 1000);
});

test('a repeated name keeps its first position and gets its last value', () => {
  const prng = new Prng(2);
  for (let round = 0; round < 200; round++) {
    const model = new Map<string, string>();
    const members = Array.from({ length: 1 + prng.below(pick(prng, [8, 700])) }, (_, i) => {
      const number = prng.below(pick(prng, [5, 5000]));
      model.set(`"n${number}"`, `{"a":${i},"b":0}`);
      const name = `"${pick(prng, ['n', '\\u006e'])}${number}"`;
      return `${name}${pick(prng, [':', ' : '])}{"a":0,"b":0,"a":${i}}`;
    });
    assert.equal(canonical(`[{${members.join()}},1]`), `[${modelText(model)},1]`);
  }
});

test('every spelling of a float becomes the shortest text of its value', () => {
  const prng = new Prng(3);
  const digits = (count: number) =>
    Array.from({ length: count }, () => (prng.chance(0.4) ? 0 : prng.below(10))).join('');
  for (let round = 0; round < 10_000; round++) {
    const whole = BigInt(digits(1 + prng.below(pick(prng, [1, 18]))));
    const text = `${pick(prng, ['', '-'])}${whole}.${digits(1 + prng.below(16))}`;
    assert.equal(canonical(text), floatText(Number(text)), text);
  }
  assert.equal(
    canonical('[1e16,1E15,0.000001,1e308,-0]'),
    '[1e16,1000000000000000.0,1e-6,1e308,-0.0]',
  );
});

test('16-bit floats survive their short text and their bits', () => {
  for (const format of [floatFormats.fp16, floatFormats.bf16]) {
    for (let bits = 0; bits < 0x10000; bits += 7) {
      const value = fromShortBits(bits, format);
      if (!Number.isFinite(value)) continue;
      assert.equal(roundFloat(Number(narrowText(value, format)), format), value);
      assert.equal(toShortBits(value, format), bits);
    }
  }
});
