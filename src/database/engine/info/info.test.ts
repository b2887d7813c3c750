import assert from 'node:assert/strict';
import { test } from 'node:test';
import { humanBytes, type InfoField, type InfoSection, infoText } from './info.ts';

const section = (name: string, shown: InfoSection['shown']): InfoSection => ({
  names: [name],
  title: name.toUpperCase(),
  shown,
  fields: () => [[`${name}_field`, 1]],
});

const sections = [
  section('server', 'default'),
  section('cpu', 'default'),
  section('commandstats', 'all'),
  section('debug', 'named'),
];

const shown = (...words: string[]): string[] =>
  [...infoText(sections, words).matchAll(/# (\w+)\r\n/g)].map(([, title]) => title);

test('sections are lines of name and value with a blank line between them', () => {
  assert.equal(
    infoText(sections, []),
    '# SERVER\r\nserver_field:1\r\n\r\n# CPU\r\ncpu_field:1\r\n',
  );
});

test('sections are selected by name in any case, and appear once, in their own order', () => {
  assert.deepEqual(shown(), ['SERVER', 'CPU']);
  assert.deepEqual(shown('CPU', 'Server', 'cpu'), ['SERVER', 'CPU']);
  assert.deepEqual(shown('default', 'commandstats'), ['SERVER', 'CPU', 'COMMANDSTATS']);
  assert.deepEqual(shown('all'), ['SERVER', 'CPU', 'COMMANDSTATS']);
  assert.deepEqual(shown('everything'), ['SERVER', 'CPU', 'COMMANDSTATS']);
  assert.deepEqual(shown('all', 'debug'), ['SERVER', 'CPU', 'COMMANDSTATS', 'DEBUG']);
  assert.equal(infoText(sections, ['nothing']), '');
});

test('a section shows its current fields, whatever it showed before', () => {
  const fields: InfoField[] = [];
  const changing = { ...section('x', 'default'), fields: () => fields };
  for (const lines of [
    '',
    'a:1 b:2',
    'a:1 b:2',
    'a:1 b:3',
    'a:1',
    'a:1 b:3',
    'c:1 b:3',
    'b:3',
    '',
  ]) {
    const words = lines.match(/\S+/g) ?? [];
    fields.splice(0, 2, ...words.map((word): InfoField => [word[0], word[2]]));
    assert.equal(infoText([changing], []), ['# X', ...words, ''].join('\r\n'));
  }
});

test('byte counts are shown with a suitable unit', () => {
  assert.equal(humanBytes(0), '0B');
  assert.equal(humanBytes(1023), '1023B');
  assert.equal(humanBytes(1024), '1.00K');
  assert.equal(humanBytes(1024 ** 2 * 1.5), '1.50M');
  assert.equal(humanBytes(1024 ** 4), '1.00T');
});
