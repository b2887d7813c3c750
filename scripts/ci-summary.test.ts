/** The CI summary must never hide a failure or a skipped test. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { countCases, countSuite, countTests, type SuiteFiles } from './ci-summary.ts';

describe('the totals of node --test', () => {
  test('are read in both formats', () => {
    const tap = '# tests 5\n# pass 3\n# fail 1\n# cancelled 1\n# skipped 0\n';
    assert.deepEqual(countTests(tap, 1), { passed: 3, failed: 2, skipped: 0, notes: [] });
    assert.deepEqual(countTests('ℹ pass 4\nℹ fail 0\n', 0), {
      passed: 4,
      failed: 0,
      skipped: 0,
      notes: [],
    });
  });

  test('name what failed, and why', () => {
    const block = "not ok 2 - second\n  ---\n  duration_ms: 7\n  error: 'no answer'\n  ...\n";
    const tap = `ok 1 - first\n  ---\n  ...\n${block}# pass 1\n# fail 1\n`;
    assert.deepEqual(countTests(tap, 1).notes, ["failed: second: 'no answer'"]);
    const spec =
      '✔ first (1ms)\n✖ second (7ms)\nℹ pass 1\nℹ fail 1\n\n✖ failing tests:\n\n✖ second (7ms)\n';
    assert.deepEqual(countTests(spec, 1).notes, ['failed: second (7ms)']);
  });

  test("name the error in a program's output", () => {
    const output = '    starting\n    TypeError [ERR_X]: no pod\n    Error: later\n';
    const tap = `not ok 1 - chart\n  ---\n  error: |-\n${output}  ...\n# fail 1\n`;
    const notes = ['failed: chart: starting: TypeError [ERR_X]: no pod'];
    assert.deepEqual(countTests(tap, 1).notes, notes);
  });

  test('of a run that died are a failure even when no test failed', () => {
    assert.equal(countTests('# pass 3\n# fail 0\n', 124).failed, 1);
    assert.equal(countTests('tsc: error\n', 2).failed, 1);
    assert.equal(countTests('', 0).failed, 1);
  });
});

describe('skipped tests', () => {
  const program = `
    const { test } = require('node:test');
    test('runs', (t) => t.test('nested #1', { skip: true }, () => {}));
    test('needs Wine', { skip: 'no Wine' }, () => {});`;

  for (const reporter of ['tap', 'spec']) {
    test(`fail unless they are expected, in ${reporter} output`, () => {
      const { NODE_TEST_CONTEXT: _, FORCE_COLOR: __, ...env } = process.env;
      const args = [`--test-reporter=${reporter}`, '-e', program];
      const log = spawnSync(process.execPath, args, { env, encoding: 'utf8' }).stdout;
      const notes = ['unexpected skip: needs Wine (no Wine)'];
      assert.deepEqual(countTests(log, 0, ['nested #1']), {
        passed: 1,
        failed: 1,
        skipped: 1,
        notes,
      });
      const expected = countTests(log, 0, ['nested #1', 'needs Wine']);
      assert.deepEqual(expected, { passed: 1, failed: 0, skipped: 2, notes: [] });
    });
  }

  test('fail if the log counts them without naming them', () => {
    assert.equal(countTests('# pass 3\n# fail 0\n# skipped 2\n', 0).failed, 2);
  });
});

describe("the cases of Redis's own suite", () => {
  const head = 'suite\tfile\tresult\tms\tname\n';
  const row = (result: string, name: string): string => `s\tunit/a\t${result}\t1\t${name}\n`;
  const files: SuiteFiles = {
    results: head + row('ok', 'one') + row('ok', 'two'),
    baseline: head + row('ok', 'one') + row('ok', 'two'),
    known: 'file\tresult\tcase\n',
    exceptions: '# a note\nfile\tcase\treason\n',
    asked: '# a note\nunit/a\n',
  };

  test('pass when they pass as on the reference', () => {
    assert.deepEqual(countSuite(files), { passed: 2, failed: 0, skipped: 0, notes: [] });
  });

  test('fail when they fail here, also when they passed before', () => {
    const results = files.results + row('err', 'two');
    const notes = ['failed: unit/a two'];
    assert.deepEqual(countSuite({ ...files, results }), {
      passed: 1,
      failed: 1,
      skipped: 0,
      notes,
    });
  });

  test('fail when they do not appear, and when the reference does not know the file', () => {
    const lost = countSuite({ ...files, results: head + row('ok', 'one') });
    assert.deepEqual(lost, {
      passed: 1,
      failed: 1,
      skipped: 0,
      notes: ['did not run: unit/a two'],
    });
    const unknown = countSuite({ ...files, asked: 'unit/a\nunit/b\n' });
    assert.deepEqual(unknown.notes, ['not in the baseline: unit/b']);
  });

  test('fail without a baseline if one of them fails, or if the run does not finish', () => {
    assert.deepEqual(countCases(files.results + row('skip', 'three'), 0), countSuite(files));
    assert.deepEqual(countCases(head + row('err', 'two'), 1).notes, ['failed: unit/a two']);
    assert.equal(countCases(files.results, 1).failed, 1);
    assert.equal(countCases('', 0).failed, 1);
  });

  test('are no failure when they are excused', () => {
    const results = head + row('ok', 'one') + row('err', 'two');
    const known = `${files.known}unit/a\terr\ttwo\n`;
    assert.deepEqual(countSuite({ ...files, results, known }), {
      passed: 1,
      failed: 0,
      skipped: 0,
      notes: [],
    });
    const exceptions = `${files.exceptions}unit/a\ttwo\tneeds a forked child\n`;
    const excepted = countSuite({ ...files, results, exceptions });
    assert.deepEqual(excepted, { passed: 1, failed: 0, skipped: 0, notes: [] });
    assert.equal(countSuite({ ...files, known }).passed, 2);
  });

  test('match regardless of which replica was promoted', () => {
    const named = (port: number): string =>
      head + row('ok', `New master 127.0.0.1:${port} is there`);
    const count = countSuite({ ...files, results: named(11_118), baseline: named(11_119) });
    assert.deepEqual([count.passed, count.failed], [1, 0]);
  });

  test('may be skipped only if the baseline does not pass them', () => {
    const results = files.results + row('skip', 'three');
    const baseline = files.baseline + row('ignore', 'three');
    const count = countSuite({ ...files, results, baseline });
    assert.deepEqual([count.failed, count.skipped], [0, 1]);
    const passing = files.baseline + row('ok', 'three');
    assert.equal(countSuite({ ...files, results, baseline: passing }).failed, 1);
  });
});
