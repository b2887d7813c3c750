import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkLinks } from './tidy/links.ts';

test('missing link targets, sections and paths are found', () => {
  const documents = new Map([
    ['docs/a.md', '# One (1)\n[b](b.md#two) [b](b.md#three) [c](c.md) [](#one-1) `src/x/`'],
    ['docs/b.md', '## Two\n`src/x/y.ts` `src/z.ts` [](https://example.org/z)'],
  ]);
  assert.deepEqual(checkLinks(documents, [...documents.keys(), 'src/x/y.ts']), [
    'docs/a.md: links to b.md#three, and there is no such section',
    'docs/a.md: links to c.md, which does not exist',
    'docs/b.md: names src/z.ts, which does not exist',
  ]);
});

test('a page of the package may link only to files of the package', () => {
  const documents = new Map([
    ['docs/a.md', '[readme](../README.md) [license](../LICENSE) [source](../src/x.ts)'],
    ['README.md', '[manual](docs/)'],
    ['bench/README.md', '[source](../src/x.ts)'],
  ]);
  assert.deepEqual(checkLinks(documents, [...documents.keys(), 'LICENSE', 'src/x.ts']), [
    'docs/a.md: links to ../src/x.ts, which the package lacks; give its path instead',
  ]);
});

test('only the home pages of the package may link to the pages for contributors', () => {
  const documents = new Map([
    ['docs/a.md', '[format](formats/b.md)'],
    ['docs/index.md', '[format](formats/b.md)'],
    ['docs/formats/b.md', '[guide](../a.md)'],
  ]);
  assert.deepEqual(checkLinks(documents, [...documents.keys()]), [
    'docs/a.md: links to formats/b.md, which the package lacks; give its path instead',
  ]);
});
