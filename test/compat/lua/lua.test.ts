/**
 * Runs random programs on PUC Lua 5.1 and on our Lua, and compares the output line by line.
 * `LUA_PROGRAMS` sets the number of programs and `LUA_SEED` the first seed. Each program has many
 * functions, to amortize start-up time.
 *
 * Each program runs as a script and as a function, without pauses and with a pause wherever one is
 * possible, and also as a template. Every second program uses coroutines.
 */
import assert from 'node:assert/strict';
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { repetitions } from '../../../src/common/base/extent.conformance.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import { chunkName, nameLengthMax } from '../../../src/database/lua/chunk-name.ts';
import { plain } from '../../../src/database/lua/library/arguments.ts';
import { newLua, print, runModes } from '../../../src/database/lua/testing.ts';
import type { Frame } from '../../../src/database/lua/trace.ts';
import { ProgramWriter } from './programs.ts';

const functionsPerProgram = 500;
/** Functions per program when line events are compared. */
const linedFunctions = 8;
const programs = Number(process.env.LUA_PROGRAMS ?? repetitions(4));
const firstSeed = Number(process.env.LUA_SEED ?? 1);
/** The CPU time limit for PUC Lua, about 100 times what a program needs. */
const secondsMax = 20;
const bounded = `ulimit -t ${secondsMax}; exec lua5.1 "$@"`;

/**
 * Normalizes expected differences: addresses, the sign of NaN (CPU-dependent, and invisible in
 * JavaScript), and the sign of zero (PUC Lua merges the constants 0 and -0).
 */
function comparable(output: string): string[] {
  return output
    .replace(/0x[\da-f]{12}/g, 'address')
    .replace(/-nan/g, 'nan')
    .replace(/-0(?![.\d])/g, '0')
    .split('\n');
}

const isMissing = spawnSync('lua5.1', ['-v']).error !== undefined;

test('random programs print the same as with PUC Lua 5.1', { skip: isMissing }, () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'starling-lua-'));
  const file = join(directory.path, 'program.lua');
  for (let seed = firstSeed; seed < firstSeed + programs; seed++) {
    const hasCoroutines = seed % 2 === 0;
    const text = new ProgramWriter(new Prng(seed), hasCoroutines).program(functionsPerProgram);
    writeFileSync(file, text, 'latin1');
    const peer = runByPeer(file);
    assert.equal(peer.status, 0, `lua5.1 runs the program of seed ${seed}: ${peer.stderr}`);
    const expected = comparable(peer.stdout);
    for (const mode of runModes) {
      const { output, pauseCount, stopped } = print(text, file, mode);
      assert.equal(pauseCount > functionsPerProgram, mode.pauses);
      const found = comparable(output);
      const at = expected.findIndex((line, i) => line !== found[i]);
      assert.equal(
        found[at],
        expected[at],
        `seed ${seed}, ${JSON.stringify(mode)}, line ${at + 1}`,
      );
      assert.deepEqual([found.length, stopped], [expected.length, undefined], `seed ${seed}`);
    }
  }
});

function runByPeer(...args: readonly string[]): SpawnSyncReturns<string> {
  return spawnSync('sh', ['-c', bounded, 'sh', ...args], {
    encoding: 'latin1',
    maxBuffer: 2 ** 30,
  });
}

/** Prints the lines that a file executes, as reported by PUC Lua's line hook. */
const hooking = `
local file = ...
local lines, run = {}, assert(loadfile(file))
print = function() end
debug.sethook(function(_, line)
  if debug.getinfo(2, 'S').source == '@' .. file then lines[#lines + 1] = line end
end, 'l')
pcall(run)
debug.sethook()
io.stdout:write(table.concat(lines, ' '))`;

test('line events match those of PUC Lua 5.1', { skip: isMissing }, () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'starling-lua-'));
  const [hook, file] = ['hook.lua', 'program.lua'].map((name) => join(directory.path, name));
  writeFileSync(hook, hooking);
  for (let seed = firstSeed; seed < firstSeed + programs; seed++) {
    const text = new ProgramWriter(new Prng(seed), true).program(linedFunctions);
    writeFileSync(file, text, 'latin1');
    const peer = runByPeer(hook, file);
    for (const pauses of [false, true]) {
      assert.equal(linesOf(text, file, pauses), peer.stdout, `seed ${seed}`);
    }
  }
});

function linesOf(text: string, file: string, pauses: boolean): string {
  const lines: number[] = [];
  const listener = {
    lineBegins: ({ line, source }: Frame): boolean => {
      // Lua's hook applies to one thread only.
      const isMain = lua.machine.thread.resumer === undefined;
      if (isMain && source === chunkName(`@${file}`, nameLengthMax.run)) lines.push(line);
      return pauses;
    },
  };
  const lua = newLua({ listener });
  lua.globals.set(
    'print',
    plain(() => undefined),
  );
  lua.machine.begin(lua.compile(text, `@${file}`), []);
  let isDone = false;
  while (!isDone) isDone = lua.machine.run(() => false);
  return lines.join(' ');
}
