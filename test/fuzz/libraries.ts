/**
 * Fuzzes FUNCTION RESTORE payloads. The command must load all libraries or none, and FUNCTION DUMP
 * must return the libraries that were loaded.
 */
import assert from 'node:assert/strict';
import { joinBytes, latin1, latin1Bytes } from '../../src/common/base/bytes.ts';
import { Crc64 } from '../../src/common/base/crc64.ts';
import type { Prng } from '../../src/common/base/prng.ts';
import { RdbOutput } from '../../src/database/persistence/rdb/rdb-output.ts';
import { opcodes, rdbVersions } from '../../src/database/persistence/rdb/types.ts';
import { type TestClient, TestServer } from '../../src/server/testing.ts';
import type { Target } from './target.ts';

const checksumBytes = 8;
/** The number of payloads after which the server is replaced. */
const payloadsEach = 1000;

const bodies = [
  'return #keys + #args',
  'return redis.call("SET", keys[1], args[1])',
  'local t = {x = 1, [2] = "b"} return {t.x, t[2], #t}',
  'return {err = "MINE " .. tostring(args[1])}',
  'if keys[1] then return 1.5 else return false end',
  'return redis.setresp(3), cjson.encode({1, "a"}), string.format("%5d|%q", 7, "\\n")',
] as const;
const flags = ['no-writes', 'allow-oom', 'allow-stale', 'no-cluster'] as const;

/** A server without any library, and one of its clients. */
class Library {
  readonly #client: TestClient = new TestServer().connect();

  ask(...words: string[]): string {
    return this.#client.ask(...words);
  }

  /** Returns the FUNCTION DUMP payload. */
  dump(): string {
    const reply = this.ask('FUNCTION', 'DUMP');
    return reply.slice(reply.indexOf('\r\n') + 2, -2);
  }
}

let used = new Library();
let uses = 0;

/** Inputs have no checksum; `read` appends one after the mutation. */
export const libraries: Target = {
  name: 'library',
  make(random) {
    const pieces: Uint8Array[] = [];
    const sink = {
      write: (bytes: Uint8Array, start: number, end: number): void => {
        pieces.push(bytes.slice(start, end));
      },
    };
    // Compress rarely: corrupt compressed data is usually rejected before it reaches Lua.
    const output = new RdbOutput(sink, { compresses: random.chance(0.2), sums: false });
    for (let i = 1 + random.below(3); i > 0; i--) {
      const text = latin1Bytes(someLibrary(`lib${i}`, random));
      output.byte(opcodes.function);
      output.string(text, 0, text.length);
    }
    output.byte(rdbVersions.redis72);
    output.byte(0);
    output.flush();
    return joinBytes(pieces);
  },
  read(bytes, random) {
    if (++uses % payloadsEach === 0) used = new Library();
    const whole = new Uint8Array(bytes.length + checksumBytes);
    whole.set(bytes);
    const crc = new Crc64();
    crc.update(bytes, 0, bytes.length);
    crc.write(whole, bytes.length);
    const before = used.dump();
    const policy = random.chance(0.7) ? 'FLUSH' : random.chance(0.5) ? 'REPLACE' : 'APPEND';
    const reply = used.ask('FUNCTION', 'RESTORE', latin1(whole, 0, whole.length), policy);
    const after = used.dump();
    if (reply !== '+OK\r\n') {
      assert.match(reply, /^-ERR [^\r\n]+\r\n$/);
      assert.equal(after, before);
      return false;
    }
    assert.equal(used.ask('FUNCTION', 'RESTORE', after, 'FLUSH'), '+OK\r\n');
    assert.equal(used.dump(), after);
    return true;
  },
};

function someLibrary(name: string, random: Prng): string {
  const lines = [`#!lua name=${name}`, 'local shared = 0'];
  for (let i = random.below(3); i >= 0; i--) {
    const callback = `function(keys, args) ${bodies[random.below(bodies.length)]} end`;
    const words = flags.filter(() => random.chance(0.3)).map((flag) => `"${flag}"`);
    const own = `${name}_${i}`;
    lines.push(
      random.chance(0.5)
        ? `redis.register_function("${own}", ${callback})`
        : `redis.register_function{function_name="${own}", callback=${callback}, ` +
            `description="d${i}", flags={${words.join()}}}`,
    );
  }
  return lines.join('\n');
}
