import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transformSync } from 'esbuild';
import { withPlainNames } from './private-names.ts';

/** Compiles the source, checks that renaming does not change its `result`, and returns the code. */
function renamed(source: string, expected: unknown): string {
  const { code } = transformSync(source, { loader: 'ts', target: 'es2023' });
  const changed = withPlainNames(code);
  for (const text of [code, changed]) {
    assert.deepEqual(new Function(`${text}; return result;`)(), expected);
  }
  assert.equal(changed.split('\n').length, code.split('\n').length);
  return changed;
}

test('every kind of private member is renamed, and strings are left alone', () => {
  const source = `
    class Counter {
      static #made = 0;
      #count = 1;
      count = 10;
      constructor() { Counter.#made++; }
      get #twice() { return 2 * this.#count; }
      set #twice(value) { this.#count = value / 2; }
      *#steps() { yield this.#twice; }
      async #later() {}
      report(other) {
        this.#twice = 6;
        this.#later();
        return [...this.#steps(), other?.#count, this.count, Counter.#made, '#count'];
      }
    }
    const result = new Counter().report(new Counter());`;
  assert.deepEqual(renamed(source, [6, 1, 10, 2, '#count']).match(/#\w+/g), ['#count']);
});

test('classes of one hierarchy keep separate members of the same name', () => {
  const level = (name: string, parent: string): string => `
    class ${name} ${parent && `extends ${parent}`} {
      #value = '${name}';
      #read() { return this.#value; }
      of${name}() { return this.#read(); }
    }`;
  const classes = level('A', '') + level('B', 'A') + level('C', 'B');
  const source = `${classes} const c = new C(), result = [c.ofA(), c.ofB(), c.ofC()];`;
  assert.doesNotMatch(renamed(source, ['A', 'B', 'C']), /#/);
});

test('a class with a brand check or a nested class keeps its private names', () => {
  const source = `
    class Branded {
      #mark = 1;
      static is(value) { return #mark in value; }
    }
    class Outer {
      #mark = 2;
      make() { return new (class extends Outer { #mark = 3; })().#mark; }
    }
    const result = [Branded.is({ $mark: 1 }), new Outer().make()];`;
  assert.doesNotMatch(renamed(source, [false, 2]), /\.\$/);
});

test('a field loses its declaration only if the constructor alone assigns it, and always', () => {
  const source = `
    class Fields {
      #constant; #sometimes; #assigned; #counted; #added; #swapped; #late;
      constructor(flag) {
        this.#constant = 1;
        if (flag) { this.#sometimes = 1; }
        this.#assigned = 1;
        this.#counted = 1;
        this.#added = 1;
        this.#swapped = 1;
      }
      change() {
        this.#assigned = 2;
        ++this.#counted;
        this.#added += 1;
        [this.#swapped, this.#late] = [2, 2];
        return [this.#constant === 1, this.#sometimes];
      }
    }
    const result = new Fields(false).change();`;
  const declared = renamed(source, [true, undefined]).match(/(?<=^ {2}\$)\w+(?=;)/gm);
  assert.deepEqual(declared, ['sometimes', 'assigned', 'counted', 'added', 'swapped', 'late']);
});
