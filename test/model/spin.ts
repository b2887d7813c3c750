/** Compiles a Spin model, and runs searches with it. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { scratchDirectory } from '../system/program.ts';

export const skip = spawnSync('spin', ['-V']).status !== 0 && 'without spin';

export class Verifier {
  /** The numbers of the safety rules. The bound `without` leaves one out. */
  readonly rules: ReadonlyMap<string, number>;
  readonly #directory: string;

  constructor(t: TestContext, name: string) {
    const model = join(import.meta.dirname, `./${name}`);
    const section = /The safety rules.*?RULE\(/s.exec(readFileSync(model, 'utf8'))?.[0] ?? '';
    const rules = [...section.matchAll(/#define (\w+) (\d+)/g)];
    const flags = ['-O1', '-w', '-DSAFETY', '-DNOREDUCE', '-DNOBOUNDCHECK', '-DMEMLIM=1024'];
    const cwd = scratchDirectory(t);
    this.rules = new Map(rules.map(([, rule, number]) => [rule, Number(number)]));
    this.#directory = cwd;
    execFileSync('spin', ['-a', model], { cwd });
    execFileSync('gcc', [...flags, '-o', 'pan', 'pan.c'], { cwd });
  }

  /** Returns the name of the assertion that fails, if one does. */
  search(bounds: Readonly<Record<string, number>>): string | undefined {
    const cwd = this.#directory;
    const env = Object.fromEntries(Object.entries(bounds).map(([name, n]) => [name, String(n)]));
    // -E: a state in which nothing can happen is no error, because every bound is used up at last.
    const options = { cwd, env, encoding: 'utf8' } as const;
    const output = execFileSync(join(cwd, 'pan'), ['-E', '-n', '-m2000', '-w21'], options);
    const violated = /assertion violated (\w+)/.exec(output)?.[1];
    if (violated !== undefined) return violated;
    assert.match(output, /errors: 0\n/);
    assert.doesNotMatch(output, /too small|not completed/);
    return undefined;
  }
}
