import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { compareRuns } from './agreement.ts';
import { callTitle } from './call-titles.ts';
import { type Measurement, pooled } from './measurement.ts';
import { performancePage, resultsPage, withFigures, withReadmeFigures } from './pages.ts';
import { type Run, readRun } from './results.ts';
import { sections } from './sections.ts';
import { publishedRows } from './slowest.ts';
import { ratiosOf, summaryOf } from './summary.ts';

const setting = { commit: 'abc', date: 'day', machine: 'box', software: 'Node', isTiny: false };

function timed(own: number[], redis?: number[]): Measurement {
  return { name: 'GET', unit: 'µs', better: 'lower', own, peers: redis && { Redis: redis } };
}

function runOf(...measurements: Measurement[]): Run {
  return new Map([['traffic', { setting, measurements }]]);
}

test('a ratio is above 1 if Starling is better, for times and for rates', () => {
  const time = timed([1, 2, 4], [2, 6, 16]);
  assert.deepEqual(ratiosOf(time).get('Redis'), { median: 3, low: 2, high: 4 });
  const rate: Measurement = { ...timed([2, 6, 16], [1, 2, 4]), better: 'higher' };
  assert.deepEqual(ratiosOf(rate), ratiosOf(time));
});

test('the spread of 21 rounds leaves out two at each end', () => {
  const rounds = Array.from({ length: 21 }, (_, i) => 21 - i);
  assert.deepEqual(summaryOf(rounds), { median: 11, low: 3, high: 19 });
});

test('pooling keeps each round beside that of its peer', () => {
  const alone = (...own: number[]): Measurement => ({ ...timed(own), name: 'start' });
  const passes = [timed([1, 2], [10, 20]), alone(7), timed([3], [30]), alone(8)];
  assert.deepEqual(pooled(passes), [timed([1, 2, 3], [10, 20, 30]), alone(7, 8)]);
});

test('a second run is checked against the spread of the first', () => {
  const first = runOf(timed([10, 10, 10], [9, 10, 11]));
  const verdict = (second: Run, stated = first) => compareRuns(stated, second)[0].verdict;
  assert.equal(verdict(runOf(timed([20, 20, 20], [21, 22, 30]))), 'within');
  assert.equal(verdict(runOf(timed([10, 10, 10], [11, 12, 13]))), 'overlapping');
  assert.equal(verdict(runOf(timed([10, 10, 10], [12, 13, 14]))), 'apart');
  assert.equal(verdict(runOf()), 'missing');
  assert.equal(verdict(runOf(timed([2])), runOf(timed([1]))), 'unchecked');
});

test('the page has the measured sections, and says if one was measured at another commit', () => {
  const measurements = [timed([1, 2, 4], [2, 6, 16])];
  assert.deepEqual(resultsPage(runOf(...measurements)).match(/^## .*/gm), ['## Traffic']);
  const run = new Map(sections.map(({ id }) => [id, { setting, measurements }]));
  run.set('raft', { setting: { ...setting, commit: 'def' }, measurements });
  const page = resultsPage(run);
  assert.ok(page.includes('| GET | 2 µs (1–4) | 3.00× (2.00–4.00) |'));
  assert.deepEqual(page.match(/(?<=commit `)\w+/g), ['abc', 'def']);
});

test('the README has the stored figures, and each of them is on the performance page', () => {
  const root = new URL('../../', import.meta.url);
  const run = readRun(fileURLToPath(new URL('bench/results', root)));
  const readme = readFileSync(new URL('README.md', root), 'utf8');
  assert.equal(withReadmeFigures(readme, run), readme, 'run `npm run figures -- --render`');
  const figure = /\d[\d.,]*(?:×|%| (?:[mµ]?s|[MG]B|bytes|times)\b)(?! of JSON)/g;
  const onPage = new Set<string>(performancePage(run).match(figure));
  const figures = readme.match(figure) ?? [];
  assert.notEqual(figures.length, 0);
  assert.deepEqual(
    figures.filter((one) => !onPage.has(one)),
    [],
  );
});

test('the README leads with the embedded applications, whose figures are on the page', () => {
  const run = new Map(readRun(join(import.meta.dirname, '../results')));
  const ratios = { 'Geometric mean': 4, A: 2, B: 8 };
  const measurements = ['one core', 'two cores', 'one core, floor'].flatMap((kind, i) =>
    Object.entries(ratios).map(([title, ratio]) => ({
      ...timed([1], [ratio * (i + 1)]),
      name: `${title}, ${kind}`,
    })),
  );
  run.set('inline', { setting, measurements });
  const markers =
    '<!-- speed:begin --><!-- speed:end --><!-- figures:begin --><!-- figures:end -->';
  const [, lead] = withReadmeFigures(markers, run).split('\n\n');
  const figures = lead.match(/[\d.]+×/g)?.slice(0, 4) ?? [];
  assert.deepEqual(figures, ['8.00×', '4.00×', '16.00×', '4.00×']);
  const [, section] = performancePage(run).split('\n## ');
  assert.match(section, /^Embedded applications/);
  for (const figure of figures) assert.ok(section.includes(` ${figure} `), figure);
  assert.doesNotMatch(section, /floor/);
});

test('the commands are reduced to their medians, the worst, and the ten slowest over 50 µs', () => {
  const slow = Array.from({ length: 11 }, (_, i) => ({
    ...timed([100], [1100 - 100 * i]),
    name: `${i}`,
  }));
  const all = [...slow, timed([10], [1]), { ...timed([10], [5]), name: 'GET, small' }];
  const ratios = publishedRows('commands', all).map((row) => ratiosOf(row).get('Redis')?.median);
  assert.deepEqual(ratios, [0.5, 5.5, 6, 0.1, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
});

test('a call is described in words', () => {
  const titles = {
    'keyspace: `CONFIG GET ( k# )`': '`CONFIG GET` with many arguments',
    'array: `RESTORE out 0 $R`': '`RESTORE` on a large array',
    'scripting: `SCRIPT LOAD return~{<1,>}`': '`SCRIPT LOAD` with a long argument',
    'connection: `each PING & EXEC`': 'Many calls of `PING`, then `EXEC`',
    'Idle: one server': 'Idle: one server',
  };
  assert.deepEqual(Object.keys(titles).map(callTitle), Object.values(titles));
});

test('only the text between the markers is replaced', () => {
  const text = 'above\n\n<!-- figures:begin -->\n\nold\n\n<!-- figures:end -->\n\nbelow\n';
  assert.equal(withFigures(text, 'figures', '\n\nnew $&\n\n'), text.replace('old', 'new $$&'));
  assert.throws(() => withFigures('no markers', 'figures', 'new'), /are missing/);
});
