import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteText, isUnicode } from '../../../common/base/byte-text.ts';
import { Info } from '../../../common/replies/info.ts';
import { redirectionOf, replyLines } from '../../../common/replies/reply.ts';
import { shownText } from '../../../common/replies/text.ts';
import { bytes, count, micros, span } from '../../../common/replies/units.ts';
import { readRefusals, readUsers } from '../../../common/replies/users.ts';
import { readClients, sendersOf } from './client-list.ts';
import { commandTimes } from './command-time.ts';
import { containers } from './containers.ts';
import { findingsOf } from './findings.ts';
import { KeyRows } from './groups.ts';
import { History } from './history.ts';
import { filterOf, keyFilter } from './key-filter.ts';
import { isCut, readSlowLog } from './slow-log.ts';
import {
  hexLines,
  indentedJson,
  overhangBytes,
  stringPageBytes,
  textPage,
} from './string-forms.ts';
import { bucketsOf } from './time-line.ts';
import { withEntry } from './transcript.ts';

test('numbers have units and three digits', () => {
  assert.deepEqual([0, 7.126, 99.96, 9999, 12_345, 1e6, 2.5e9].map(count), [
    ...['0', '7.13', '100', '9,999', '12.3 k', '1 M', '2.5 G'],
  ]);
  assert.deepEqual([0, 999, 1023, 1536, 2 ** 40].map(bytes), [
    ...['0 B', '999 B', '1 KB', '1.5 KB', '1 TB'],
  ]);
  assert.deepEqual([0, 12, 1500, 2e6, 3600e6].map(micros), [
    '0 s',
    '12 µs',
    '1.5 ms',
    '2 s',
    '1 h',
  ]);
  assert.deepEqual([0, 59, 61, 90_000].map(span), ['0 s', '59 s', '1 min 1 s', '1 d 1 h']);
});

test('a missing value is never shown as a number', () => {
  for (const format of [bytes, count, micros, span]) assert.equal(format(Number.NaN), '–');
});

test('a rename with an invalid score is refused before the old member is removed', () => {
  const edit = (score: string) =>
    containers.zset.edit?.('k', { id: 'a', parts: ['a', '1'] }, ['b', score]);
  for (const score of ['', 'x', 'nan', '1e999'])
    assert.throws(() => edit(score), /must be a number/);
  assert.deepEqual(edit('-inf')?.commands, [
    ['ZADD', 'k', '-inf', 'b'],
    ['ZREM', 'k', 'a'],
  ]);
});

test('an element that was cut keeps its length, and array indexes keep all 64 bits', () => {
  const { array, list } = containers;
  assert.deepEqual(list.page([{ part: 'a', of: 5e6 }], '10', 1), {
    elements: [{ id: '10', parts: ['10', 'a'], lengths: [2, 5e6] }],
    next: '11',
  });
  const page = [[{ integer: '9007199254740993' }, 'a']];
  assert.equal(array.page(page, '0', 1).next, '9007199254740994');
  assert.equal(array.page([[{ integer: '18446744073709551614' }, 'z']], '0', 1).next, undefined);
});

test('history merges new rows, and finds metrics by name', () => {
  const part = { step: 1000, names: ['requests', 'lag'], rows: [[1000, 5, null]] };
  const history = new History().with(part).with({
    ...part,
    rows: [
      [1000, 5, null],
      [2000, 7, 1],
    ],
  });
  assert.deepEqual(history.values('requests'), [5, 7]);
  assert.deepEqual(history.values('absent'), [null, null]);
  assert.equal(history.recent('lag', 10), 1);
  assert.equal(history.since(1500).times().length, 1);
});

test('keys are grouped at the next colon, and a single key is not grouped', () => {
  const grouped = (keys: readonly { name: string }[], prefix: string): unknown => {
    const rows = new KeyRows(prefix);
    for (const key of keys) rows.add(key);
    return rows.sorted();
  };
  const keys = ['a:1:x', 'a:1:y', 'a:2', 'b', 'a:3:z'].map((name) => ({ name }));
  assert.deepEqual(grouped(keys, ''), [{ prefix: 'a:', count: 4 }, { name: 'b' }]);
  assert.deepEqual(grouped(keys.slice(0, 3), 'a:'), [
    { prefix: 'a:1:', count: 2 },
    { name: 'a:2' },
  ]);
});

test('JSON is pretty-printed, and its numbers keep all digits', () => {
  assert.equal(
    indentedJson('{"a":[1.0,12345678901234567890,{}],"b":"{,:"}'),
    '{\n  "a": [\n    1.0,\n    12345678901234567890,\n    {}\n  ],\n  "b": "{,:"\n}',
  );
  assert.equal(indentedJson('{"a":'), undefined);
  assert.equal(indentedJson('12'), undefined);
  assert.match(hexLines('\0Az', 16)[0], /^00000010 {2}00 41 7a .* ·Az$/);
});

test('pages and excerpts of a text end between characters', () => {
  for (const text of ['日本語', 'aя', 'a😀']) {
    const value = byteText(text.repeat(30_000));
    const pages = Array.from({ length: Math.ceil(value.length / stringPageBytes) }, (_, i) => {
      const start = i * stringPageBytes;
      return textPage(value.slice(start, start + stringPageBytes + overhangBytes), start);
    });
    assert.ok(pages.every(isUnicode) && pages.join('') === value);
  }
  const word = byteText('日本語');
  assert.equal(shownText(word, 7), '日本…');
  const [{ words }] = readSlowLog([[1, 1, 1, [`${word.slice(0, 7)}... (2 more bytes)`]]]);
  assert.equal(shownText(words[0]), '日本... (3 more bytes)');
});

test('a slow command leads to its client, and not to a later one with the same address', () => {
  const lines = ['addr=h:1 name=app age=60', 'addr=h:2 name=app age=60', 'addr=h:3 name= age=5'];
  lines.push('addr=/s:0 name=a age=60', 'addr=/s:0 name=b age=60');
  const rows = readClients(lines.join('\n'));
  const found = (address: string, client: string): number[] =>
    sendersOf(rows, { address, client, atMs: 0 }, 30_000).map((row) => rows.indexOf(row));
  assert.deepEqual(
    [found('h:2', 'app'), found('h:1', 'renamed'), found('h:3', '')],
    [[1], [0], []],
  );
  assert.deepEqual([found('/s:0', 'b'), found('/s:0', 'gone')], [[4], []]);
});

test('a finding says if it covers only one node, or only some slow commands', () => {
  const slow = readSlowLog([[7, 1, 20_000, ['keys']]]);
  const textOf = (fields: string, isSlowCut: boolean): string | undefined =>
    findingsOf({ info: new Info(fields), history: new History(), slow, isSlowCut }).at(-1)?.text;
  assert.match(String(textOf('', false)), /^1 slow command in/);
  assert.match(String(textOf('cluster_enabled:1', true)), /^On this node: At least 1 slow/);
  assert.match(String(textOf('raft_enabled:1', false)), /^On the leader: 1 slow/);
});

test('command time is measured between two samples', () => {
  const at = (calls: number, usec: number): Info =>
    new Info(
      `cmdstat_get:calls=${calls},usec=${usec},failed_calls=0\r\ncmdstat_x:calls=1,usec=9\r\n`,
    );
  const [get, ...others] = commandTimes(at(30, 600), at(10, 400));
  assert.deepEqual([get.name, get.calls, get.meanMicros, get.share], ['get', 20, 10, 1]);
  assert.equal(others.length, 0);
});

test('the worst finding comes first', () => {
  const info = new Info(
    [
      ...['role:slave', 'master_link_status:down', 'master_link_down_since_seconds:70'],
      ...['master_host:db1', 'master_port:6379', 'used_memory:95', 'maxmemory:100'],
      ...['maxmemory_policy:allkeys-lru', 'connected_clients:1', 'maxclients:100'],
    ].join('\r\n'),
  );
  const findings = findingsOf({ info, history: new History(), slow: [] });
  assert.deepEqual(
    findings.map(({ text }) => text),
    [
      'No link to the primary db1:6379 for 1 min 10 s.',
      'Memory usage is 95% of maxmemory (100 B). At the limit, keys are evicted.',
    ],
  );
});

test('only a primary needs replicas, and replicas count toward maxclients', () => {
  const textsOf = (fields: string): string[] => {
    const info = new Info(fields.replaceAll(' ', '\r\n'));
    return findingsOf({ info, history: new History(), slow: [] }).map(({ text }) => text);
  };
  assert.deepEqual(textsOf('role:slave master_link_status:up min_slaves_good_slaves:0'), []);
  assert.match(textsOf('role:master min_slaves_good_slaves:0')[0], /^Writes are refused/);
  assert.deepEqual(textsOf('connected_clients:13 connected_slaves:2 maxclients:15'), [
    'New connections are refused: maxclients is reached.',
  ]);
});

test('a Sentinel says which primary does not answer', () => {
  const rows = ['a,status=ok', 'b,status=odown'].map((row, i) => `master${i}:name=${row}`);
  const info = new Info(`sentinel_masters:2\r\n${rows.join('\r\n')}`);
  const findings = findingsOf({ info, history: new History(), slow: [] });
  assert.deepEqual(
    findings.map(({ text }) => text),
    ['The primary of b is not responding (odown).'],
  );
});

test('a search finds a pattern, a name, and a name as it is displayed', () => {
  const names = ['a[1]', 'a1', 'a[1]x', 'what?', 'whats', '\0\xff', 'c:\\new', 'c:\new', 'b\\\0'];
  const found = (typed: string): string[] => names.filter(keyFilter(filterOf(typed)).has);
  assert.deepEqual(found('a[1]'), ['a[1]', 'a1', 'a[1]x']);
  assert.deepEqual(found('what?'), ['what?', 'whats']);
  assert.deepEqual(found('\\x00\\xff'), ['\0\xff']);
  assert.deepEqual(found('*\\xff'), ['\0\xff']);
  assert.deepEqual(found('c:\\new'), ['c:\\new', 'c:\new']);
  assert.deepEqual(found('b\\\\x00'), ['b\\\0']);
  assert.deepEqual(found('*1'), ['a1']);
});

test('a prompt keeps the latest replies, and the errors before them', () => {
  const entries = Array.from({ length: 300 }, (_, i) => ({
    number: i + 1,
    reply: i === 4 ? { error: 'ERR' } : i,
  }));
  const kept = entries.reduce(withEntry, [] as typeof entries);
  assert.deepEqual(kept, [entries[4], ...entries.slice(200)]);
});

test("a user's name may contain the words of its state", () => {
  const users = readUsers(['user office off ~* +@all', 'user on off', 'user off on nopass']);
  assert.deepEqual(
    users.map(({ login, name }) => `${name} ${login}`),
    ['office disabled', 'on disabled', 'off no password'],
  );
});

test('pages of a value end where its elements do', () => {
  const { hash, stream, zset } = containers;
  assert.equal(hash.page(['0', ['f', 'v']], '0', 10).next, undefined);
  assert.equal(hash.page(['17', []], '0', 10).next, '17');
  const scores = [['a', { double: '1.5' }]];
  assert.deepEqual(zset.page(scores, '20', 1), {
    elements: [{ id: 'a', parts: ['a', '1.5'] }],
    next: '21',
  });
  assert.equal(stream.page([['5-1', ['f', 'v']]], '+', 1).next, '(5-1');
});

test('a command that the slow log has truncated is marked', () => {
  assert.ok(isCut(['SET', 'k', 'aaa... (17 more bytes)']));
  assert.ok(isCut(['MSET', 'a', '... (40 more arguments)']));
  assert.ok(!isCut(['SET', 'k', 'more']));
});

test('users are read without their password hashes', () => {
  const [user] = readUsers(['user app on sanitize-payload #ab12 ~app:* resetchannels -@all +get']);
  assert.deepEqual(
    [user.name, user.login, user.commands, user.keys],
    [...['app', 'password', '-@all +get', '~app:*']],
  );
  assert.doesNotMatch(JSON.stringify(user), /ab12/);
  const entry = {
    map: [
      ['reason', 'key'],
      ['object', 'x'],
      ['client-info', 'id=1 addr=h:1'],
    ],
  } as const;
  assert.deepEqual(
    [readRefusals([entry])[0].what, readRefusals([entry])[0].address],
    ['key: x', 'h:1'],
  );
});

test('events are counted in parts of the range, each with its worst level', () => {
  const events = [
    { at: 0, level: 'info' },
    { at: 1, level: 'error' },
    { at: 60, level: 'info' },
  ];
  const buckets = bucketsOf(events, 0, 60).filter((bucket) => bucket.count > 0);
  assert.deepEqual(
    buckets.map(({ count, level }) => [count, level]),
    [
      [1, 'info'],
      [1, 'error'],
      [1, 'info'],
    ],
  );
});

test('a retry after ASK starts with ASKING, and a retry after MOVED does not', () => {
  const node = '127.0.0.1:7001';
  assert.deepEqual(redirectionOf({ error: `ASK 5 ${node}` }), { node, before: [['ASKING']] });
  assert.deepEqual(redirectionOf({ error: `MOVED 5 ${node}` }), { node, before: [] });
  assert.equal(redirectionOf(`ASK 5 ${node}`), undefined);
});

test('the elements of an array inside a map are shown', () => {
  const lines = replyLines({
    map: [
      ['results', ['a', { map: [['id', 'b']] }]],
      ['warning', []],
    ],
  });
  assert.deepEqual(lines, [
    '"results" ⇒ ',
    '   1) "a"',
    '   2) "id" ⇒ "b"',
    '"warning" ⇒ ',
    '   (empty)',
  ]);
});
