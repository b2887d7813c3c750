/**
 * Every key that a handler touches must have been declared to ACL checks and cluster routing. The
 * requests are the templates of the differential test, with repeated and reordered options.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../src/common/base/bytes.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import type { Command } from '../../../src/database/engine/command.ts';
import {
  findKeys,
  findRoutedKeys,
  KeyPositions,
  keyFlags,
} from '../../../src/database/engine/registry/key-specs.ts';
import { testEngine } from '../../../src/database/engine/testing.ts';
import { dumpFamily } from '../../../src/database/persistence/dump-commands.ts';
import { families } from '../../../src/server/families.ts';
import { ownCommandTable } from './commands.ts';
import { isHarmless } from './guards.ts';
import { moduleDraws } from './module-requests.ts';
import { pick } from './sources/draws.ts';
import { anyKey } from './sources/keys.ts';
import { sources } from './sources.ts';
import { compileTemplate } from './template.ts';
import type { Words } from './wire.ts';

const rounds = 12;
const modifying = keyFlags.readWrite | keyFlags.overwrite | keyFlags.remove;
/** Commands that walk a whole database. ACL rules restrict them by name or category. */
const keyless = /^(keys|scan|randomkey|flushdb|flushall|swapdb)$/;

/** Runs requests and records the keys that their handlers look up or modify. */
class Observer {
  readonly touched = new Set<string>();
  readonly #test = testEngine([...families, dumpFamily()]);
  readonly #client = this.#test.session();

  constructor() {
    this.#client.session.deniesBlocking = true;
    this.#test.engine.seesNewKeys = true;
    for (const db of this.#test.keyspace.databases) {
      const find = db.findHashed.bind(db);
      db.findHashed = (hash, key, start, end) => {
        this.touched.add(latin1(key, start, end));
        return find(hash, key, start, end);
      };
    }
  }

  commandOf([name, subcommand = '']: Words): Command | undefined {
    const { registry } = this.#test.engine;
    const command = registry.find(latin1Bytes(name), 0, name.length);
    if (command?.subcommandNames === undefined) return command;
    return registry.findSubcommand(command, latin1Bytes(subcommand), 0, subcommand.length);
  }

  /** Returns the keys that were modified. */
  run(words: Words): string[] {
    this.touched.clear();
    this.#client.wire(...words);
    this.#test.feed();
    const events = this.#test.events().filter((event) => !/^(keymiss|expired) /.test(event));
    return events.map((event) => event.slice(event.indexOf(' ') + 1));
  }
}

function declared(find: typeof findKeys, command: Command, words: Words, flags = -1): string[] {
  const bounds = new Int32Array(2 * words.length);
  let end = 0;
  for (const [i, word] of words.entries()) {
    bounds.set([end, end + word.length], 2 * i);
    end += word.length;
  }
  const found = new KeyPositions();
  find(command, { bytes: latin1Bytes(words.join('')), bounds, count: words.length }, found);
  return [...found.indexes.subarray(0, found.count)]
    .filter((_, i) => (found.flags[i] & flags) !== 0)
    .map((index) => words[index]);
}

/** The request, and variants in which options are repeated, moved, or used as values. */
function variants(prng: Prng, words: Words, another: Words): Words[] {
  const at = (): number => 1 + prng.below(words.length);
  const [from, to] = [at(), at()];
  const length = 1 + prng.below(3);
  const moved = [...words];
  moved.splice(to, 0, ...moved.splice(from, length));
  const keyword = pick(prng, [words[0], ...words.filter((word) => /^[A-Z]{2,}$/.test(word))]);
  const keywordAsValue = (request: Words): Words =>
    request.map((word, i) => (i > 0 && prng.chance(0.2) ? keyword : word));
  return [
    words,
    moved,
    keywordAsValue(words),
    keywordAsValue(moved),
    [...words, ...another.slice(-length)],
    [...words, keyword, ...anyKey(prng)],
    [...words.slice(0, to), ...another.slice(from, from + length), ...words.slice(to)],
  ];
}

/**
 * Returns true if the request builds key names from a pattern. Those keys depend on the data and
 * cannot be declared, so SORT itself requires access to all keys.
 */
function hasKeyPattern(words: Words): boolean {
  return /^sort/i.test(words[0]) && words.some((word) => word.includes('*'));
}

function check(observer: Observer, words: Words): void {
  const command = observer.commandOf(words);
  if (command === undefined || !isHarmless(words) || keyless.test(command.name)) return;
  const modified = observer.run(words);
  const missing = (keys: Iterable<string>, known: string[]): string[] =>
    [...keys].filter((key) => !known.includes(key));
  const touched = hasKeyPattern(words) ? modified : observer.touched;
  const request = JSON.stringify(words);
  for (const find of [findKeys, findRoutedKeys]) {
    assert.deepEqual(missing(touched, declared(find, command, words)), [], request);
  }
  // As in Redis, a consumer may read through a group with read permission alone.
  if (command.name === 'xreadgroup') return;
  assert.deepEqual(missing(modified, declared(findKeys, command, words, modifying)), [], request);
}

test('every key that a handler touches was declared, and as written if it was modified', () => {
  const observer = new Observer();
  const prng = new Prng(1);
  const draws = ownCommandTable
    .filter(({ family }) => !/^(transaction|connection|client|pubsub|mistake)/.test(family))
    .flatMap(({ commands }) => commands)
    .map((row) => (typeof row === 'string' ? row : 'template' in row ? row.template : row[0]))
    .map((template) => compileTemplate(template, sources))
    .concat(moduleDraws);
  let touches = 0;
  for (let round = 0; round < rounds; round++) {
    for (const draw of draws) {
      for (const words of variants(prng, draw(prng), draw(prng))) {
        check(observer, words);
        touches += observer.touched.size;
      }
    }
  }
  assert(touches > rounds * draws.length, 'the observer sees lookups');
});

test('options and names that look like keywords do not hide a key', () => {
  const observer = new Observer();
  for (const request of [
    'MSETEX 2 a 1 secret 2',
    'PFMERGE secret',
    'GEOADD g 0 0 m',
    'GEORADIUS g 0 0 1 km STORE a STORE secret',
    'GEORADIUSBYMEMBER g m 1 km STOREDIST a STOREDIST secret',
    'XREADGROUP COUNT 1 GROUP STREAMS a STREAMS secret >',
    'XREADGROUP GROUP a a GROUP STREAMS a STREAMS secret >',
  ]) {
    check(observer, request.split(' '));
    assert(observer.touched.size > 0, request);
  }
});
