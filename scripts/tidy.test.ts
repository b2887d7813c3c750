/**
 * Tests of the style checker. Each uses a small in-memory tree with one violation, along with
 * similar code that must be accepted.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { membersOf } from './tidy/shape.ts';
import { readSource } from './tidy/source.ts';
import { tidy } from './tidy.ts';

const note = '/** A note. */\n';
/** Returns the violations in a tree that has the file at `path` and `others`. */
function problemsOf(path: string, code: string, ...others: [string, string][]): string[] {
  const files = new Map<string, string>([[path, note + code], ...others]);
  return tidy(files);
}

function assertOne(problems: string[], expected: RegExp): void {
  assert.equal(problems.length, 1, problems.join('\n'));
  assert.match(problems[0] ?? '', expected);
}

test('a command does not ask whether it runs in Raft mode', () => {
  assertOne(
    problemsOf('src/database/commands/x.ts', 'use(gates.raft, draft);\n'),
    /do not know about Raft/,
  );
});

test('a stored value does not depend on the math library', () => {
  assertOne(
    problemsOf('src/database/types/x.ts', 'use(Math.log1p(Math.sqrt(2)));\n'),
    /log1p differs/,
  );
});

test('a property test awaits its result', () => {
  const code = 'await fc.assert(a);\n  fc.assert(b);\n';
  assertOne(problemsOf('src/common/base/x.test.ts', code), /:3: fc\.assert returns a promise/);
});

describe('imports', () => {
  const low: [string, string] = ['src/common/base/low.ts', note];
  const high: [string, string] = ['src/database/engine/high.ts', note];

  test('an import of a lower layer is fine', () => {
    assert.deepEqual(
      problemsOf('src/database/engine/x.ts', "import '../../common/base/low.ts';\n", low),
      [],
    );
  });

  test('an import of a higher layer is found, with its line', () => {
    const found = problemsOf(
      'src/common/base/x.ts',
      "\nimport { a } from '../../database/engine/high.ts';\n",
      high,
    );
    assertOne(
      found,
      /^src\/common\/base\/x\.ts:3: common\/base\/ \(layer 0\) imports database\/engine\/ \(5\): imports go down/,
    );
  });

  test('a type import and a re-export count as imports', () => {
    const type = "import type { A } from '../../database/engine/high.ts';\n";
    assertOne(problemsOf('src/common/base/x.ts', type, high), /imports go down only/);
    const all = "export * from '../../database/engine/high.ts';\n";
    assertOne(problemsOf('src/common/base/x.ts', all, high), /imports go down only/);
    const inline = "export type B = import('../../database/engine/high.ts').A;\n";
    assertOne(problemsOf('src/common/base/x.ts', inline, high), /imports go down only/);
  });

  test('an import of several lines is seen', () => {
    const code = "import {\n  a,\n  b,\n} from '../../database/engine/high.ts';\n";
    assertOne(problemsOf('src/common/base/x.ts', code, high), /^src\/common\/base\/x\.ts:5: /);
  });

  test('an import in a comment or a string is ignored', () => {
    const code =
      "// import '../../database/engine/high.ts';\nexport const s = `import '../../database/engine/high.ts'`;\n";
    assert.deepEqual(problemsOf('src/common/base/x.ts', code, high), []);
  });

  test('siblings on one layer do not import each other', () => {
    const found = problemsOf('src/common/platform/x.ts', "import '../base/low.ts';\n", low);
    assertOne(found, /must not import each other/);
  });

  test('a test may import the simulator, but not higher layers', () => {
    const sim: [string, string] = ['src/platforms/sim/world.ts', note];
    const bin: [string, string] = ['src/apps/bin/start.ts', note];
    const useSim = "import '../../platforms/sim/world.ts';\n";
    assert.deepEqual(problemsOf('src/database/engine/x.test.ts', useSim, sim), []);
    assertOne(problemsOf('src/database/engine/x.ts', useSim, sim), /imports go down only/);
    const useBin = "import '../../apps/bin/start.ts';\n";
    assertOne(problemsOf('src/database/engine/x.test.ts', useBin, bin), /imports go down only/);
  });

  test('code does not import tests', () => {
    const suite: [string, string] = ['src/common/base/low.conformance.ts', note];
    const found = problemsOf(
      'src/database/engine/x.ts',
      "import '../../common/base/low.conformance.ts';\n",
      suite,
    );
    assertOne(found, /only tests import tests/);
  });

  test('an import names the .ts file', () => {
    assertOne(
      problemsOf('src/database/engine/x.ts', "import '../../common/base/low.js';\n", low),
      /the \.ts file/,
    );
  });

  test('only impure layers may import node:*, and only tests may import packages', () => {
    assertOne(problemsOf('src/server/x.ts', "import 'node:fs';\n"), /node:fs in a pure layer/);
    assert.deepEqual(problemsOf('src/platforms/node/x.ts', "import 'node:fs';\n"), []);
    assertOne(
      problemsOf('src/platforms/node/x.ts', "import fc from 'fast-check';\n"),
      /for tests only/,
    );
    assert.deepEqual(problemsOf('src/common/base/x.test.ts', "import 'ioredis';\n"), []);
    assertOne(problemsOf('src/common/base/x.test.ts', "import 'fast-check';\n"), /without a seed/);
    assertOne(
      problemsOf('src/platforms/node/x.ts', "import 'left-pad';\n"),
      /no run-time dependency/,
    );
  });

  test('a directory without a layer and a file outside any directory are found', () => {
    assertOne(problemsOf('src/misc/x.ts', ''), /no row in scripts\/layers\.ts/);
    assertOne(problemsOf('src/x.ts', ''), /no row in scripts\/layers\.ts/);
  });

  test('a pure directory that tsconfig.pure.json omits is found', () => {
    const found = tidy(new Map([['tsconfig.pure.json', '{ "include": ["src/platforms/node"] }']]));
    assert.ok(found.includes('tsconfig.pure.json: src/server is pure and is not included'));
    assert.ok(
      found.includes('tsconfig.pure.json: src/platforms/node has no pure row in scripts/layers.ts'),
    );
  });
});

describe('bans', () => {
  const banned: [string, RegExp][] = [
    ['const t = Date.now();', /Date in a pure layer: take nowMs/],
    ['const r = Math.random();', /Math\.random in a pure layer/],
    ['let p: Promise<void>;', /Promise in a pure layer/],
    ['async function f() {}', /async in a pure layer/],
    ['const f = async () => 1;', /async in a pure layer/],
    ['await f();', /await in a pure layer/],
    ['new Intl.NumberFormat();', /Intl in a pure layer/],
    ['s.toLocaleUpperCase();', /a locale method in a pure layer/],
    ['a.localeCompare(b);', /a locale method in a pure layer/],
    ['new WeakRef(x);', /WeakRef in a pure layer/],
    ['Atomics.wait(a, 0, 0);', /Atomics\.wait in a pure layer/],
    ['const name = text.toLowerCase();', /a function for Unicode letters in a pure layer/],
    ['const line = text.trim();', /a function for Unicode letters in a pure layer/],
    ['const words = text.split(/\\s+/);', /\\s in a pattern in a pure layer/],
  ];
  for (const [code, expected] of banned) {
    test(`${code} is refused in a pure layer and allowed in others`, () => {
      assertOne(problemsOf('src/database/engine/x.ts', `${code}\n`), expected);
      assert.deepEqual(problemsOf('src/platforms/node/x.ts', `${code}\n`), []);
    });
  }

  test('a word in a string, a comment or a template does not count as a use', () => {
    const code = [
      "const a = 'Date.now()'; // Date.now()",
      '/* process.exit() */ const b = `await ${a} Promise`;',
      'const c = /console.log/.test(a);',
    ];
    assert.deepEqual(problemsOf('src/database/engine/x.ts', `${code.join('\n')}\n`), []);
  });

  test('code within a template is code', () => {
    const code = 'const a = `x ${`y ${Date.now()}`} z`;\n';
    assertOne(problemsOf('src/database/engine/x.ts', code), /Date in a pure layer/);
  });

  test('properties with these names are allowed', () => {
    const code =
      'frame.process(x);\nthis.async = false;\nconst o = { async, await: 1 };\nif (async) f();\n';
    assert.deepEqual(problemsOf('src/database/engine/x.ts', code), []);
  });

  test("the old roles are refused in identifiers, not in Redis's own strings", () => {
    assertOne(
      problemsOf('src/database/engine/x.ts', 'const isMaster = 1;\n'),
      /isMaster: say primary/,
    );
    assertOne(
      problemsOf('src/platforms/node/x.ts', 'let slaveCount = 0;\n'),
      /slaveCount: say primary/,
    );
    const wire = "const a = 'slave-read-only';\nconst b = { masterauth: '' };\n";
    assert.deepEqual(problemsOf('src/database/engine/x.ts', wire), []);
  });

  test('to-do notes are refused', () => {
    assertOne(problemsOf('src/database/engine/x.ts', `// ${'TO'}DO: later\n`), /name it in docs/);
    assert.deepEqual(problemsOf('src/database/engine/x.ts', "const a = 'XXX';\n"), []);
  });
});

describe('shape', () => {
  test('a file starts with its design note, and a program after its shebang', () => {
    const files = new Map([['src/common/base/x.ts', 'let a;\n']]);
    assertOne(tidy(files), /^src\/common\/base\/x\.ts:1: open the file with its design note/);
    assert.deepEqual(tidy(new Map([['src/apps/bin/x.ts', `#!/usr/bin/env node\n${note}`]])), []);
  });

  test('a line of 101 columns is found, unless it is mostly one literal', () => {
    assertOne(
      problemsOf('src/common/base/x.ts', `// ${'a '.repeat(49)}\n`),
      /101 columns, at most 100/,
    );
    assert.deepEqual(problemsOf('src/common/base/x.ts', `const a = '${'a '.repeat(49)}';\n`), []);
  });

  test('a hot function needs a benchmark', () => {
    const code = '/** @hot */\nexport function f(): void {}\n';
    assertOne(problemsOf('src/common/base/x.ts', code), /x\.ts:2: @hot needs bench\/micro\/x\.ts/);
    const bench: [string, string] = ['bench/micro/x.ts', note];
    assert.deepEqual(problemsOf('src/common/base/x.ts', code, bench), []);
    const named = '/**\n * A. @hot 5 ns\n * (bench/y.ts).\n */\n';
    assertOne(problemsOf('src/common/base/x.ts', named, bench), /@hot needs bench\/y\.ts/);
    assert.deepEqual(problemsOf('src/common/base/x.ts', '// About `@hot`.\n'), []);
  });

  test('the context stays within its member limit', () => {
    const fields = Array.from({ length: 25 }, (_, i) => `  readonly f${i}: number;\n`).join('');
    const code = `export interface Context {\n${fields}}\n`;
    assertOne(
      problemsOf('src/database/engine/context.ts', code),
      /Context has 25 members, at most 24/,
    );
    assert.deepEqual(problemsOf('src/database/engine/other.ts', code), []);
  });

  test('members are counted without private ones, bodies and parameters', () => {
    const code = `
      class Context {
        readonly a: { b: number; c: number };
        #d = 1;
        constructor(e: number) { this.f = e; }
        get g(): number { return 1; }
        set g(value: number) {
          h(value);
        }
        i(
          j: number,
          k: number,
        ): void {
          l();
        }
      }
      class Other { m = 1; }`;
    assert.equal(membersOf(code, 'Context'), 3);
  });
});

test('blanking keeps every offset and line', () => {
  const text = "a('x\\'y'); // b\n/* c\n*/ `d ${e('f')} g` / h / 2; i = /[/]'/;\n";
  const source = readSource('x.ts', text);
  assert.equal(source.code.length, text.length);
  assert.equal(source.code.replace(/ +/g, ' '), "a(' '); \n \n ` ${e(' ')} ` / h / 2; i = / /;\n");
  assert.equal(source.comments.replace(/ +/g, ' '), ' // b\n/* c\n*/ \n');
  assert.equal(
    source.strings.replace(/ +/g, ' '),
    "a('x\\'y'); \n \n `d ${e('f')} g` / h / 2; i = /[/]'/;\n",
  );
});

test('a slash after an increment is a division', () => {
  assertOne(problemsOf('src/common/base/x.ts', 'a++ / Date.now();\n'), /Date in a pure layer/);
});

test('a setting listed as ignored is found if it is read', () => {
  const list = "const rows = {\n  'io-threads': ['port'],\n  hz: [],\n};\n";
  const other: [string, string] = ['src/server/x.ts', `${note}const a = 'io-threads' + 'port';\n`];
  const quiet: [string, string] = ['src/database/engine/config/y.ts', `${note}const a = 'hz';\n`];
  const found = problemsOf('src/server/idle-settings.ts', list, other, quiet);
  assertOne(found, /idle-settings\.ts: src\/server\/x\.ts reads 'io-threads' now: remove its row/);
});

test('a setting that is never read is found, unless it is listed as ignored', () => {
  const list = 'const rows = {\n  hz: [],\n};\n';
  const table = `${note}const a = {\n  hz: { b: 1 },\n  'io-threads': count,\n  port: count,\n};\n`;
  const reader: [string, string] = ['src/server/x.ts', `${note}const a = 'port';\n`];
  const path = 'src/database/engine/config/directives/y.ts';
  const found = problemsOf('src/server/idle-settings.ts', list, [path, table], reader);
  assertOne(found, /'io-threads' is never read: list it in src\/server\/idle-settings\.ts/);
});
