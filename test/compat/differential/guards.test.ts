import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import { Generator } from './generator.ts';
import { isHarmless } from './guards.ts';

test('no request makes a server connect to another host', () => {
  assert.equal(isHarmless(['MIGRATE', '127.0.0.1', 'x', 'k', '0', '10']), false);
  assert.equal(isHarmless(['migrate', '127.0.0.1', 'x', 'k', '0', 'soon', 'COPY']), true);
  const generator = new Generator(new Prng(5), 'both', () => true);
  let migrations = 0;
  for (let i = 0; i < 60_000; i++) {
    for (const { words } of generator.drawn()) {
      if (!/^migrate$/i.test(words[0])) continue;
      migrations++;
      assert.ok(words.length < 6 || words[5] === 'soon', words.join(' '));
    }
  }
  assert.ok(migrations > 0);
});
