/** Tests script tracing. `npm run compat -- lua` compares the line events with PUC Lua's. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newLua } from './testing.ts';
import type { Frame } from './trace.ts';

/** Runs a program and collects the result of `look` at each line event. */
function traced<T>(text: string, look: (frame: Frame) => T): T[] {
  const seen: T[] = [];
  const listener = {
    lineBegins: (frame: Frame): boolean => {
      seen.push(look(frame));
      return false;
    },
  };
  const lua = newLua({ listener });
  lua.call(lua.compile(text, '@test'), []);
  return seen;
}

test('a line event fires at the first instruction of a line and after each backward jump', () => {
  const text = `local function add(a, b)
  return a + b
end
local sum = 0
for i = 1, 2 do
  sum = add(
    sum,
    i)
end
local unset
while sum > 2 do sum = sum - 1 end
if sum == 3 then
  sum = 0
elseif unset then
  sum = 1
end
return sum`;
  const lines = traced(text, ({ line }) => line);
  const round = [5, 6, 7, 8, 6, 2, 8];
  assert.deepEqual(lines, [3, 4, ...round, ...round, 5, 10, 11, 11, 12, 14, 17]);
});

test('a frame lists the variables in scope', () => {
  const text = `local a, b = 1, 2
do
  local a = 3
  b = a
end
for i = 5, 5 do
  b = i
end
return a`;
  const shown = traced(text, ({ line, names, values }) => {
    const held = values();
    return `${line}: ${names.map((name, i) => `${name}=${String(held[i])}`).join(' ')}`;
  });
  assert.deepEqual(shown, [
    '1: ',
    '3: a=1 b=2',
    '4: a=1 b=2 a=3',
    '6: a=1 b=3',
    '7: a=1 b=3 (for index)=5 (for limit)=5 (for step)=1 i=5',
    '6: a=1 b=5 (for index)=6 (for limit)=5 (for step)=1',
    '9: a=1 b=5',
  ]);
});

test('a pause between the arguments and the call loses no argument', () => {
  const lua = newLua({ listener: { lineBegins: () => true } });
  lua.machine.begin(lua.compile('return math.max(\n1,\nunpack({2, 3})\n)', '@test'), []);
  let pauses = 0;
  while (!lua.machine.run(() => false)) pauses++;
  assert.ok(pauses > 3);
  assert.equal(lua.machine.results, 3);
});
