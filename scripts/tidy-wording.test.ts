import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSource } from './tidy/source.ts';
import { checkSourceWording, checkWording } from './tidy/wording.ts';

test('a phrase is found in any case and across the lines of a comment', () => {
  assert.deepEqual(checkWording('a.ts', 'first\n * It uses less Processor\n * time.'), [
    'a.ts:2: "Processor time": write "CPU time"',
  ]);
});

test('words that only contain a phrase are accepted', () => {
  assert.deepEqual(checkWording('a.md', 'We recommend their amendment.'), []);
});

const problemsIn = (code: string): string[] => checkSourceWording(readSource('a.ts', code));

test('a word is found anywhere in a name, but not inside another word or in a string', () => {
  assert.deepEqual(problemsIn('let folders;\nlet isHeir;'), [
    'a.ts:1: "folder" in a name: write "directory"',
    'a.ts:2: "Heir" in a name: write "successor"',
  ]);
  assert.deepEqual(problemsIn("let theirs, recommend, aNew = 'folder';"), []);
});

test('a phrase is found in a test title, but not in other strings', () => {
  const call = (name: string): string => `let a;\n${name}(\n  'it begins anew', () => {});`;
  assert.deepEqual(problemsIn(call('test')), ['a.ts:3: "anew": write "again"']);
  assert.deepEqual(problemsIn(call('log')), []);
});
