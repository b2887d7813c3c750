import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Completion } from './completion.ts';

test('TAB cycles through the candidates and the typed line', () => {
  const completion = new Completion('ge', ['GET', 'GETBIT']);
  const shown = Array.from({ length: 5 }, () => completion.next());
  assert.deepEqual(
    shown.map(({ line }) => line),
    ['GET', 'GETBIT', 'ge', 'GET', 'GETBIT'],
  );
  assert.deepEqual(
    shown.map(({ rings }) => rings),
    [false, false, true, false, false],
  );
});

test('without candidates TAB rings the bell and leaves the line', () => {
  const completion = new Completion('nope', []);
  for (let i = 0; i < 3; i++) assert.deepEqual(completion.next(), { line: 'nope', rings: true });
});
