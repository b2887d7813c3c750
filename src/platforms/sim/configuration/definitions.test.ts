/** The share of the heap for users, scripts, functions, indexes, dictionaries and settings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { putFile } from '../testing.ts';
import { ConfiguredNode, mainFile } from './testing.ts';

const aclFile = '/etc/users.acl';
const refusal = /^-ERR .*no room for more definitions/;
const long = 'x'.repeat(4000);
const longer = long.repeat(10);

/** Returns a node whose heap has `heapMb` and looks empty, so that only the estimates count. */
function withHeap(heapMb: number, config = '', args: readonly string[] = []) {
  const files = { [mainFile]: `protected-mode no\nport 6379\n${config}`, [aclFile]: '' };
  const node = new ConfiguredNode(files, args);
  const memory = { rssBytes: 0, heapUsedBytes: 0, heapLimitBytes: heapMb * 2 ** 20 };
  let current: Platform;
  const start = (): boolean =>
    node.start((platform) => {
      current = platform;
      Object.assign(platform.host, { memory: () => memory });
      return platform;
    });
  assert.ok(start(), node.output);
  const ask = (line: string): string =>
    String(node.ask(...line.split(' ').map((word) => word.replaceAll('_', ' '))));
  const writeUsers = (text: string): void => putFile(current, aclFile, latin1Bytes(text));
  return { ask, memory, node, start, writeUsers };
}

/** Returns the number of the first request that is refused. */
function fill(ask: (line: string) => string, request: (n: number) => string): number {
  for (let n = 0; n < 400; n++) {
    const reply = ask(request(n));
    if (!reply.startsWith('-')) continue;
    assert.match(reply, refusal);
    assert.ok(n > 0);
    return n;
  }
  return assert.fail('nothing was refused');
}

const library = (n: number): string =>
  `FUNCTION LOAD #!lua_name=l${n}\n` +
  `server['register\\95function']('f${n}',function()end)--${longer}`;

const kinds: Record<string, [add: (n: number) => string, free: string]> = {
  users: [(n) => `ACL SETUSER u${n} ~${longer}`, 'ACL DELUSER u0'],
  roles: [(n) => `ACL SETROLE r${n} ~${longer}`, 'ACL DELROLE r0'],
  scripts: [(n) => `SCRIPT LOAD return_${n}--${longer}`, 'SCRIPT FLUSH'],
  functions: [library, 'FUNCTION DELETE l0'],
  indexes: [(n) => `FT.CREATE i${n} SCHEMA ${longer} TAG`, 'FT.DROPINDEX i0'],
  fields: [(n) => `FT.ALTER i SCHEMA ADD ${n}${longer} TAG`, 'FLUSHALL'],
  aliases: [(n) => `FT.ALIASADD ${n}${longer} i`, `FT.ALIASDEL 0${longer}`],
  synonyms: [(n) => `FT.SYNUPDATE i g ${n}${longer}`, 'FT.DROPINDEX i'],
  dictionaries: [(n) => `FT.DICTADD d ${n}a${long} ${n}b${long} ${n}c${long}`, 'FLUSHALL'],
};

for (const [kind, [add, free]] of Object.entries(kinds)) {
  test(`${kind} take room from all definitions, and return it`, () => {
    const { ask } = withHeap(8);
    const other = `CONFIG SET masterauth ${long}${long}`;
    ask('FT.CREATE i SCHEMA t TEXT');
    fill(ask, add);
    fill(ask, (n) => (n === 0 ? 'PING' : `ACL SETUSER filler${n}`));
    assert.match(ask(other), refusal);
    assert.doesNotMatch(ask(free), /^-/);
    assert.equal(ask('ACL SETUSER last'), 'OK');
  });
}

test('at the limit, definitions can be replaced and reduced, and scripts run', () => {
  const { ask } = withHeap(8);
  ask('ACL SETUSER u on >old ~a ~b');
  ask('ACL SETROLE r ~a');
  ask(library(0));
  ask(`CONFIG SET masterauth ${long}`);
  const sha = ask('SCRIPT LOAD return_1');
  fill(ask, kinds.users[0]);
  fill(ask, (n) => (n === 0 ? 'PING' : `ACL SETUSER filler${n}`));
  fill(ask, (n) => (n === 0 ? 'PING' : `ACL SETUSER u ~${n}`));
  assert.equal(ask('ACL SETUSER u off resetpass >new'), 'OK');
  assert.equal(ask('ACL SETROLE r resetkeys ~b'), 'OK');
  assert.equal(ask(library(0).replace('LOAD', 'LOAD REPLACE')), 'l0');
  assert.equal(ask(`CONFIG SET masterauth ${long.toUpperCase()} maxmemory 1gb`), 'OK');
  assert.equal(ask('SCRIPT LOAD return_1'), sha);
  assert.equal(ask('EVAL return_2 0'), '2');
});

test('stored definitions load beyond the limit, and count', () => {
  const { ask, memory, start } = withHeap(16);
  const count = fill(ask, library);
  assert.equal(ask('SAVE'), 'OK');
  memory.heapLimitBytes /= 2;
  assert.ok(start());
  assert.equal(ask(`FCALL f${count - 1} 0`), 'null');
  assert.match(ask(`ACL SETUSER u ~${longer}`), refusal);
  assert.equal(ask('ACL SETUSER default >secret'), 'OK');
  assert.doesNotMatch(ask('SCRIPT LOAD return_1'), /^-/);
});

test('an ACL file that is too large changes nothing, and stops a start with a message', () => {
  const { ask, node, start, writeUsers } = withHeap(8, `aclfile ${aclFile}\n`);
  const patterns = (count: number): string =>
    `user u ${Array.from({ length: count }, (_, i) => `~k${i}`).join(' ')}\n`;
  writeUsers(patterns(5000));
  assert.deepEqual([ask('ACL LOAD'), ask('ACL LOAD')], ['OK', 'OK']);
  writeUsers(`user v\n${patterns(6000)}`);
  assert.match(ask('ACL LOAD'), refusal);
  assert.equal(ask('ACL USERS'), 'default,u');
  assert.ok(start());
  node.edit(aclFile, patterns(25_000));
  assert.ok(!start());
  assert.match(node.output, /the ACL file does not fit in the JavaScript heap/);
});

test('a full Sentinel refuses more primaries, but can be tuned', () => {
  const { ask } = withHeap(4, '', ['--sentinel']);
  fill(ask, (n) => `SENTINEL MONITOR ${n === 0 ? 'g' : n + long} 127.0.0.1 7000 1`);
  fill(ask, (n) => (n === 0 ? 'PING' : `SENTINEL SET g rename-command ${n} ${long}`));
  assert.equal(ask('SENTINEL SET g quorum 2'), 'OK');
});

test('large scripts of EVAL evict each other, but no loaded script', () => {
  const { ask } = withHeap(8);
  const loaded = ask(`SCRIPT LOAD return_0--${longer}`);
  for (let n = 1; n <= 30; n++) assert.equal(ask(`EVAL return_${n}--${longer} 0`), `${n}`);
  assert.match(ask('INFO memory'), /number_of_cached_scripts:13\r/);
  assert.equal(ask(`EVALSHA ${loaded} 0`), '0');
});

test('the terms of a document are limited by the size of the heap', () => {
  const { ask } = withHeap(4);
  const words = (count: number): string => Array.from({ length: count }, (_, i) => i).join();
  ask('FT.CREATE i SCHEMA t TEXT g TAG');
  ask(`HSET fits t ${words(2900)} g ${words(2900)}`);
  ask(`HSET both t ${words(3100)} g ${words(3100)}`);
  ask(`HSET terms t ${words(6100)}`);
  ask(`HSET tags g ${words(6100)}`);
  assert.equal(ask('FT.SEARCH i * NOCONTENT'), '1,fits');
});

test('the fields of a document share one limit on their size and one on their tags', () => {
  const { ask } = withHeap(4);
  const tags = Array.from({ length: 3100 }, (_, i) => i).join();
  const word = 'x'.repeat(8.5 * 2 ** 20);
  ask('FT.CREATE i SCHEMA a TAG b TAG c TAG NOINDEX');
  for (const value of [tags, word]) {
    ask(`HSET fits a ${value} c ${value}`);
    ask(`HSET exceeds a ${value} b ${value}`);
    assert.equal(ask('FT.SEARCH i * NOCONTENT'), '1,fits');
  }
});

test('the elements of a JSON field are limited by the size of the heap', () => {
  const { ask } = withHeap(4);
  const document = (count: number): string => JSON.stringify({ a: Array(count).fill(1.5) });
  ask(`JSON.SET fits $ ${document(8000)}`);
  ask(`JSON.SET exceeds $ ${document(8500)}`);
  for (const [index, path] of ['$.a', '$.a[*]'].entries()) {
    ask(`FT.CREATE ${index} ON JSON SCHEMA ${path} AS a NUMERIC`);
    assert.equal(ask(`FT.SEARCH ${index} * NOCONTENT`), '1,fits');
  }
});
