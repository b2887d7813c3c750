/** Tests SCRIPT DEBUG as seen by the debugging client and by others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { requestOf, type TestClient, TestServer } from './testing.ts';

const script = `local before = redis.call('GET', KEYS[1])
redis.call('APPEND', KEYS[1], 'new')
return redis.call('GET', KEYS[1])`;

const sliceMs = 5;

/** Statuses as the debugger sends them. */
function debuggerReply(...lines: readonly string[]): string {
  return `*${lines.length}\r\n${lines.map((line) => `+${line}\r\n`).join('')}`;
}

function stopped(line: number, text: string, reason = 'step over'): readonly string[] {
  return [`* Stopped at ${line}, stop reason = ${reason}`, `-> ${line}   ${text}`];
}

class Debugged {
  readonly server: TestServer;
  readonly client: TestClient;

  constructor(mode: string, text: string, ...args: readonly string[]) {
    this.server = new TestServer();
    this.client = this.server.connect();
    assert.equal(this.client.ask('SCRIPT', 'DEBUG', mode), '+OK\r\n');
    this.client.say('EVAL', text, ...(args.length === 0 ? ['0'] : args));
  }

  /** Sends a debugger command and returns the reply. */
  send(...words: string[]): string {
    if (words.length > 0) this.client.say(...words);
    this.server.advance(sliceMs);
    return this.client.heard();
  }
}

test('a script stops at each line, and its client is closed after the reply', () => {
  const debugged = new Debugged('YES', script, '1', 'k');
  assert.equal(debugged.send(), debuggerReply(...stopped(1, script.split('\n')[0])));
  assert.equal(debugged.send('p', 'KEYS'), debuggerReply('<value> {"k"}'));
  const [, second, third] = script.split('\n');
  const missing = ['<redis> GET k', '<reply> NULL'];
  assert.equal(debugged.send('s'), debuggerReply(...missing, ...stopped(2, second)));
  const appended = ['<redis> APPEND k new', '<reply> 3'];
  assert.equal(debugged.send('n'), debuggerReply(...appended, ...stopped(3, third)));
  assert.equal(debugged.send('c'), `${debuggerReply('<endsession>')}$3\r\nnew\r\n`);
  assert.ok(!debugged.client.isOpen);
});

test('changes of a debugged script are invisible to other clients, except in SYNC mode', () => {
  const debugged = new Debugged('YES', script, '1', 'k');
  const other = debugged.server.connect();
  other.say('SET', 'k', 'old', 'EX', '100');
  other.say('WATCH', 'k');
  other.say('MULTI');
  other.heard();
  debugged.send('s');
  debugged.send('s');
  assert.equal(
    debugged.send('e', "redis.call('GET', KEYS[1])"),
    debuggerReply('<retval> "oldnew"'),
  );
  assert.equal(debugged.send('e', "redis.call('TTL', KEYS[1])"), debuggerReply('<retval> 100'));
  other.say('GET', 'k');
  other.say('EXEC');
  assert.equal(other.heard(), '+QUEUED\r\n*1\r\n$3\r\nold\r\n');
  assert.equal(other.ask('SET', 'k', 'newer'), '+OK\r\n');
  assert.match(debugged.send('c'), /oldnew\r\n$/);
  assert.equal(other.ask('GET', 'k'), '$5\r\nnewer\r\n');
});

test('keys that a script creates or deletes are rolled back when it stops', () => {
  const text = "redis.call('DEL', 'a')\nredis.call('COPY', 'b', 'c', 'DB', 1)\nreturn 1";
  const debugged = new Debugged('YES', text);
  const other = debugged.server.connect();
  other.say('MSET', 'a', '1', 'b', '2');
  other.heard();
  debugged.send('s');
  debugged.send('s');
  assert.equal(debugged.send('e', "redis.call('EXISTS', 'a')"), debuggerReply('<retval> 0'));
  assert.equal(other.ask('MGET', 'a', 'b'), '*2\r\n$1\r\n1\r\n$1\r\n2\r\n');
  other.ask('SELECT', '1');
  assert.equal(other.ask('DBSIZE'), ':0\r\n');
  debugged.client.link.hangUp();
  debugged.server.advance(sliceMs);
  assert.equal(other.ask('DBSIZE'), ':0\r\n');
});

test('commands that cannot be rolled back are refused', () => {
  const debugged = new Debugged('YES', "return redis.pcall('FLUSHALL')");
  debugged.send();
  assert.match(debugged.send('c'), /-ERR This command cannot be rolled back after debugging/);
});

slowTest('debug output and changes beyond the limits are dropped, and the script continues', () => {
  const text = `for i = 1, 20 do redis.debug(KEYS[1]) end
    return redis.pcall('SET', KEYS[1], 1)`;
  const debugged = new Debugged('YES', text, '1', 'x'.repeat(2 ** 20 + 1));
  debugged.send();
  const received = debugged.send('c');
  assert.ok(received.length < 18 * 2 ** 20, `${received.length} bytes`);
  const error = '-ERR The script has made too many changes to roll back';
  assert.ok(received.includes(`+<endsession>\r\n${error}`));
});

test('other clients wait during SYNC debugging, and the changes are kept', () => {
  const debugged = new Debugged('SYNC', `${script}, redis.breakpoint(),\n1`, '1', 'k');
  const other = debugged.server.connect();
  debugged.send('s');
  debugged.send('s');
  assert.equal(other.ask('GET', 'k'), '');
  assert.match(debugged.server.connect().ask('SCRIPT', 'KILL'), /^-UNKILLABLE /);
  // The client is gone, so the script runs to its end.
  debugged.client.link.hangUp();
  debugged.server.advance(sliceMs);
  assert.equal(other.heard(), '$3\r\nnew\r\n');
});

test('a script that has changed nothing can be killed', () => {
  const debugged = new Debugged('SYNC', 'return 1');
  debugged.send();
  assert.equal(debugged.server.connect().ask('SCRIPT', 'KILL'), '+OK\r\n');
  assert.match(debugged.send(), /-ERR Script killed by user with SCRIPT KILL\.\.\. script: /);
});

test('pipelined debugger commands run one by one, and a malformed one ends the script', () => {
  const debugged = new Debugged('YES', 'return 1');
  debugged.send();
  debugged.client.send(requestOf('p') + requestOf('m', '0') + requestOf('p').slice(0, 6));
  debugged.server.advance(sliceMs);
  const nothing = debuggerReply('No local variables in the current context.');
  assert.equal(debugged.client.heard(), nothing + debuggerReply('<value> replies are unlimited.'));
  debugged.client.send(requestOf('p').slice(6));
  debugged.server.advance(sliceMs);
  assert.equal(debugged.client.heard(), nothing);
  debugged.client.send('*1\r\n$x\r\n');
  debugged.server.advance(sliceMs);
  assert.match(debugged.client.heard(), /-ERR protocol error script: /);
});

test('a script that cannot be debugged is reported immediately', () => {
  const client = new TestServer().connect();
  client.ask('SCRIPT', 'DEBUG', 'YES');
  const sha = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';
  const error = '-ERR Please use EVAL instead of EVALSHA for debugging\r\n';
  assert.equal(client.ask('EVALSHA', sha, '0'), error);
  client.ask('MULTI');
  client.ask('EVAL', 'return 1', '0');
  assert.match(client.ask('EXEC'), /-ERR Scripts cannot be debugged inside a transaction\r\n$/);
  assert.match(
    client.ask('EVAL', 'return =', '0'),
    /^\*1\r\n\+<endsession>\r\n-ERR Error compiling/,
  );
  assert.ok(!client.isOpen);
});

test("the debugger runs commands under Valkey's names too", () => {
  const debugged = new Debugged('YES', script, '1', 'k');
  debugged.send();
  for (const name of ['redis', 'server', 'valkey'])
    assert.match(debugged.send(name, 'ping'), /PONG/);
});
