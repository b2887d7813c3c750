/** Runs test scenarios that are written as text files. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

/** Executes one input line and returns its output lines. */
type Play = (words: readonly string[]) => readonly string[];

/**
 * Runs each `.txt` file in `directory`, which is a path relative to the project root. In such a
 * file, each line of the form `> input` is followed by its expected output. UPDATE=1 rewrites the
 * expected output; review the diff.
 */
export function testScenarios(directory: string, begin: () => Play): void {
  const path = join(join(import.meta.dirname, '../../..'), directory);
  for (const file of readdirSync(path).filter((name) => name.endsWith('.txt'))) {
    const text = readFileSync(join(path, file), 'utf8');
    test(text.split('\n')[0].replace(/^# /, ''), () => {
      const played = playText(text, begin());
      if (process.env.UPDATE === '1') writeFileSync(join(path, file), played);
      assert.equal(played, process.env.UPDATE === '1' ? played : text, file);
    });
  }
}

function playText(text: string, play: Play): string {
  const played: string[] = [];
  for (const line of text.split('\n')) {
    if (line.startsWith('#') || line === '') played.push(line);
    if (line.startsWith('> ')) played.push(line, ...play(line.slice(2).split(' ')));
  }
  return played.join('\n');
}
