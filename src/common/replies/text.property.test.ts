import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { byteText } from '../base/byte-text.ts';
import { fc } from '../base/fast-check.conformance.ts';
import { splitWords } from '../base/words.ts';
import { bytesOfDraft, draftOf, piecesOf, promptCommand, shellCommand, shownText } from './text.ts';

const bytes = fc.uint8Array({ maxLength: 30 }).map((part) => Buffer.from(part).toString('latin1'));
const text = fc.string({ unit: 'binary', maxLength: 20 }).map(byteText);
const anything = fc.oneof(bytes, text);

test('an unchanged value round-trips through the editor byte for byte', async () => {
  await fc.assert(
    fc.property(anything, (value) => assert.equal(bytesOfDraft(draftOf(value)), value)),
  );
});

test('a field may contain escaped quotes, and an incomplete escape is invalid', () => {
  assert.equal(bytesOfDraft({ isEscaped: true, text: 'a"\\x00é' }), byteText('a"\0é'));
  assert.equal(bytesOfDraft({ isEscaped: true, text: 'a\\' }), undefined);
});

test('displayed text has no control or bidirectional override characters', async () => {
  await fc.assert(
    fc.property(anything, (value) => {
      for (const piece of piecesOf(value)) {
        assert.doesNotMatch(piece.text, /\p{Cc}|[\u200e\u200f\u202a-\u202e\u2066-\u2069]/u);
      }
    }),
  );
  assert.equal(shownText(byteText('a\u202eb\n')), 'a\\xe2\\x80\\xaeb\\n');
  assert.equal(shownText('\xffé'), '\\xff\\xe9');
});

test('a string truncated within a character is still text', () => {
  assert.deepEqual(piecesOf(byteText('zéé').slice(0, -1)), [
    { text: 'zé', isEscape: false },
    { text: '\\xc3', isEscape: true },
  ]);
});

test('a copied command is the same command at the prompt', async () => {
  const words = fc.array(anything, { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(words, (args) => assert.deepEqual(splitWords(promptCommand(args)), args)),
  );
});

const withShell = { skip: process.platform === 'win32' && 'needs a POSIX shell' };

test('a shell splits a copied command into the same words, and expands nothing', withShell, () => {
  const hostile = ["$(touch x)'; `id` \\", '!!', '-n', '*', '~', 'a b', '#', '|'];
  const line = shellCommand(['SET', ...hostile], '::1:6379');
  const show = `show() { for word in "$@"; do printf '%s\\n' "$word"; done; }`;
  const shown = `${show}\n${line.replace('redis-cli', 'show')}`;
  const { stdout } = spawnSync('sh', ['-c', shown], { encoding: 'utf8' });
  assert.deepEqual(stdout.split('\n').slice(0, -1), ['-h', '::1', '-p', '6379', 'SET', ...hostile]);
});

test('bytes that a shell would lose reach the prompt of redis-cli', withShell, () => {
  const args = ['SET', '\0\n\'"', byteText('é\u202e'), ''];
  const line = shellCommand(args, 'host:1');
  assert.match(line, /^[\x20-\x7e]+$/);
  const shown = `show() { cat; }\n${line.replace('redis-cli', 'show')}`;
  const { stdout } = spawnSync('sh', ['-c', shown], { encoding: 'latin1' });
  assert.deepEqual(splitWords(stdout), args);
});
