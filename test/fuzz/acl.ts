/**
 * Fuzzes ACL files. A file is loaded completely or not at all, saving and reloading gives the same
 * users, and each line has the same effect through ACL SETUSER as in the file.
 */
import assert from 'node:assert/strict';
import { latin1, latin1Bytes } from '../../src/common/base/bytes.ts';
import type { Prng } from '../../src/common/base/prng.ts';
import { Users } from '../../src/database/engine/acl/users.ts';
import { userLines } from '../../src/database/engine/config/rewrite.ts';
import { splitArgs } from '../../src/database/engine/config/split-args.ts';
import { TestServer } from '../../src/server/testing.ts';
import type { Target } from './target.ts';

const defaults = { hasAllChannels: false };
const path = 'users.acl';
const digest = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855';

const words = [
  ...['on', 'off', 'nopass', 'resetpass', 'reset', 'clearselectors', 'sanitize-payload'],
  ...['>secret', `#${digest}`, '<secret', `!${digest}`, 'skip-sanitize-payload'],
  ...['~*', '~a*', '~b?[c-d]', '%R~read:*', '%W~write:*', '%RW~both', 'allkeys', 'resetkeys'],
  ...['&*', '&news.*', 'allchannels', 'resetchannels'],
  ...['+@all', '-@all', '+@read', '-@dangerous', '+@string', '-@write', 'allcommands'],
  ...['+get', '-get', '+config|get', '-config|set', '+client', '-client|kill', '+select|0'],
  ...[
    '(+@read ~r*)',
    '(~w* %R~x -@all +set)',
    "~it's",
    '~"',
    '&\\x41',
    '(~b) +get)',
    '(+get',
    '~k)',
    '+select|0\t1',
    'nocommands',
  ],
] as const;

const server = new TestServer();
const client = server.connect();
const { registry } = server.server.engine;

export const aclFiles: Target = {
  name: 'acl',
  make(random) {
    const lines = Array.from({ length: 1 + random.below(4) }, (_, i) => someLine(i, random));
    return latin1Bytes(lines.join('\n'));
  },
  read(bytes, random) {
    const text = latin1(bytes, 0, bytes.length);
    const users = new Users(registry, defaults);
    const read = users.read(text, path);
    if (typeof read === 'string') {
      assert.match(read, /no change to the previously active ACL rules was performed$/);
    } else {
      users.replaceAll(read);
      assertSameAgain(users);
    }
    const lines = text.split('\n');
    setUser(lines[random.below(lines.length)]);
    return typeof read !== 'string';
  },
};

function someLine(number: number, random: Prng): string {
  const name = random.chance(0.2) ? 'default' : `user${number}`;
  const rules = Array.from({ length: random.below(9) }, () => words[random.below(words.length)]);
  return `user ${name} ${rules.join(' ')}`;
}

function assertSameAgain(users: Users): void {
  const again = new Users(registry, defaults);
  const read = again.read(users.text, path);
  assert.ok(typeof read !== 'string', `${read}\n${users.text}`);
  again.replaceAll(read);
  assert.equal(again.text, users.text);
  // Also reload the users from configuration file lines, whose arguments are split by different
  // rules than those of an ACL file.
  const loaded = new Users(registry, defaults);
  const lines: string[] = [];
  userLines(users.lines)({
    put: (_directive, line) => lines.push(line),
    drop() {},
  });
  for (const line of lines) {
    const [keyword, ...words] = splitArgs(line) ?? [];
    assert.equal(keyword === 'role' ? loaded.roles.declare(words) : loaded.load(words), undefined);
  }
  assert.equal(loaded.text, users.text);
}

/** Applies a line's rules with ACL SETUSER, which must apply all of them or none. */
function setUser(line: string): void {
  const [, , ...rules] = line.trim().split(' ');
  const before = client.ask('ACL', 'LIST');
  const reply = client.ask('ACL', 'SETUSER', 'tester', 'reset', ...rules);
  if (reply !== '+OK\r\n') {
    assert.match(reply, /^-ERR [^\r\n]+\r\n$/);
    assert.equal(client.ask('ACL', 'LIST'), before);
    return;
  }
  assertSameAgain(server.server.engine.acl.users);
  for (const words of [
    ['GET', 'a'],
    ['SET', 'w1', 'x'],
    ['CONFIG', 'GET', 'port'],
    ['PUBLISH', 'news.x', ''],
  ]) {
    assert.match(client.ask('ACL', 'DRYRUN', 'tester', ...words), /^(\+OK|\$\d+\r\n.*)\r\n$/s);
  }
  assert.match(client.ask('ACL', 'GETUSER', 'tester'), /^\*12\r\n/);
  assert.equal(client.ask('ACL', 'DELUSER', 'tester'), ':1\r\n');
}
