import assert from 'node:assert/strict';
import { SourceMap } from 'node:module';
import { test } from 'node:test';
import { build } from 'esbuild';
import { mapOfLines } from './source-map.ts';

test('a line-level map resolves each position to the same source and line', async () => {
  const contents =
    'const one = 1,\n  two = [one, -one];\n\nexport function f() {\n  return two;\n}\n';
  const { outputFiles } = await build({
    stdin: { contents, sourcefile: 'source.ts' },
    outfile: 'out.js',
    write: false,
    minifyWhitespace: true,
    lineLimit: 30,
    sourcemap: 'external',
  });
  const [whole] = outputFiles.filter(({ path }) => path.endsWith('.map'));
  const short = mapOfLines(whole.text);
  assert.ok(short.length < whole.text.length);
  const [before, after] = [whole.text, short].map((text) => new SourceMap(JSON.parse(text)));
  const [script] = outputFiles.filter(({ path }) => path.endsWith('.js'));
  for (const [line, text] of script.text.split('\n').entries()) {
    for (let column = 0; column < text.length; column++) {
      const places = [before, after].map((map) => {
        const entry = map.findEntry(line, column);
        return 'originalLine' in entry ? [entry.originalSource, entry.originalLine] : [];
      });
      assert.deepEqual(places[0], places[1]);
    }
  }
});
