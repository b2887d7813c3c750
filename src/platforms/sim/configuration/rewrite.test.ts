/** CONFIG REWRITE beside included files and a command line: what it saves, and what it refuses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { ConfiguredNode, mainFile } from './testing.ts';

const included = '/etc/other.conf';

function started(main: string, other: string, args: readonly string[] = []): ConfiguredNode {
  const files = { [mainFile]: `protected-mode no\nport 6379\n${main}`, [included]: other };
  const node = new ConfiguredNode({ ...files, '/etc/data/file': '' }, args);
  assert.ok(node.start(), node.output);
  return node;
}

function rewriteAndRestart(node: ConfiguredNode): void {
  assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
  assert.ok(node.start(), node.output);
}

function setting(node: ConfiguredNode, name: string): unknown {
  return (node.ask('CONFIG', 'GET', name) as string[])[1];
}

test('a promoted server stays a primary, although an included file has replicaof', () => {
  const node = started(`include ${included}\n`, 'replicaof 10.9.9.9 6379');
  assert.equal(node.ask('REPLICAOF', 'NO', 'ONE'), 'OK');
  rewriteAndRestart(node);
  rewriteAndRestart(node);
  assert.match(String(node.ask('ROLE')), /^master/);
  assert.equal(node.file().match(/replicaof/g)?.length, 1);
});

test('users of included files and of the command line are not declared a second time', () => {
  const node = started(`include ${included}\n`, 'user a on', ['--user', 'b', 'on']);
  rewriteAndRestart(node);
  assert.deepEqual(node.ask('ACL', 'USERS'), ['a', 'b', 'default']);
  assert.equal(node.ask('ACL', 'DELUSER', 'a'), 1);
  assert.match(String(node.ask('CONFIG', 'REWRITE')), /^-ERR .* overrides user a\./);
});

test('a rewrite names what the command line overrides, and saves the rest', () => {
  const node = started('', '', ['--hz', '20']);
  rewriteAndRestart(node);
  assert.equal(node.ask('CONFIG', 'SET', 'hz', '30', 'timeout', '99'), 'OK');
  assert.match(String(node.ask('CONFIG', 'REWRITE')), /^-ERR .* overrides hz\./);
  node.args = [mainFile];
  assert.ok(node.start());
  assert.deepEqual([setting(node, 'hz'), setting(node, 'timeout')], ['30', '99']);
});

test('a rewrite saves what commands have changed, and keeps the other edits of the file', () => {
  const node = started('hz 20\ntimeout 50\nuser a on\nuser b on\nuser c on\n', '');
  const edited = 'hz 30\ntimeout 60\nreplicaof 10.9.9.9 1\nuser a on\nuser b on\nuser d on\n';
  node.deploy(mainFile, `protected-mode no\nport 6379\n${edited}`);
  node.ask('CONFIG', 'SET', 'timeout', '50');
  node.ask('ACL', 'DELUSER', 'a');
  node.ask('ACL', 'SETUSER', 'e');
  assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
  rewriteAndRestart(node);
  const settings = ['hz', 'timeout', 'replicaof'].map((name) => setting(node, name));
  assert.deepEqual(settings, ['30', '50', '']);
  assert.deepEqual(node.ask('ACL', 'USERS'), ['b', 'd', 'default', 'e']);
});

test('a rewrite does not undo a move of the users to an ACL file, or back', () => {
  const [inline, apart] = ['user a on\n', `aclfile ${included}\n`];
  for (const [before, after] of [
    [inline, apart],
    [apart, inline],
  ]) {
    const node = started(before, 'user b on\n');
    node.deploy(mainFile, `protected-mode no\nport 6379\n${after}`);
    rewriteAndRestart(node);
    assert.deepEqual(node.ask('ACL', 'USERS'), [after === inline ? 'a' : 'b', 'default']);
  }
});

test('a rewrite restores a file that has been emptied', () => {
  const node = started('hz 20\nuser a on\n', '');
  node.deploy(mainFile, '');
  rewriteAndRestart(node);
  assert.deepEqual([setting(node, 'hz'), node.ask('ACL', 'USERS')], ['20', ['a', 'default']]);
});

test('relative paths lead to the same places after a rewrite', () => {
  for (const node of [
    started('dir /etc\ninclude other.conf\ndir data\n', 'hz 20'),
    started('dir /etc\nhz 20\n', '', ['--dir', 'data']),
  ]) {
    rewriteAndRestart(node);
    assert.deepEqual([setting(node, 'dir'), setting(node, 'hz')], ['/etc/data', '20']);
  }
});

test('settings with which the server would not start are not saved', () => {
  const node = started('', '');
  const before = node.file();
  assert.equal(node.ask('CONFIG', 'SET', 'port', '0'), 'OK');
  assert.match(String(node.ask('CONFIG', 'REWRITE')), /^-ERR .* would not start .* not listen/);
  assert.equal(node.file(), before);
});

test('a wildcard does not hide a missing file or an unreadable directory', () => {
  const node = new ConfiguredNode({ [mainFile]: 'include /etc/d/*.conf' });
  const readDirectoryNow = () => new Failure('EACCES', 'Permission denied');
  const denying = (disk: Disk): Disk =>
    new Proxy(disk, {
      get: (_, name) =>
        name === 'readDirectoryNow' ? readDirectoryNow : Reflect.get(disk, name).bind(disk),
    });
  const isUp = node.start((platform) => ({ ...platform, disk: denying(platform.disk) }));
  assert.equal(isUp, false);
  assert.match(node.output, /can't open config file '\/etc\/d\/\*.conf': Permission denied/);
  node.args = ['/etc/*.cfg'];
  assert.equal(node.start(), false);
});

test('a Sentinel restarts with the primaries of an included file, and with their changes', () => {
  const lines = 'sentinel monitor m 10.9.9.9 6379 2\nsentinel parallel-syncs m 5\n';
  const node = started(`include ${included}\n`, lines, ['--sentinel']);
  assert.ok(node.start(), node.output);
  assert.equal(node.ask('SENTINEL', 'SET', 'm', 'quorum', '3', 'parallel-syncs', '7'), 'OK');
  assert.ok(node.start(), node.output);
  assert.match(String(node.ask('SENTINEL', 'MASTER', 'm')), /quorum,3,.*parallel-syncs,7/);
  assert.equal(node.ask('SENTINEL', 'REMOVE', 'm'), 'OK');
  assert.match(String(node.ask('SENTINEL', 'FLUSHCONFIG')), /overrides sentinel monitor/);
});

test('an announced address that would break nodes.conf or INFO is refused', () => {
  const node = started('cluster-enabled yes\n', '');
  for (const name of ['cluster-announce-ip', 'replica-announce-ip']) {
    for (const host of ['10.0.0.1 ', 'a,b', 'a\nb', 'a'.repeat(256)]) {
      assert.match(String(node.ask('CONFIG', 'SET', name, host)), /^-ERR CONFIG SET failed/);
    }
    for (const host of ['10.0.0.1', 'fd00::1', '::ffff:10.0.0.1', 'redis_1.example', '']) {
      assert.equal(node.ask('CONFIG', 'SET', name, host), 'OK');
    }
  }
  const long = node.ask('CONFIG', 'SET', 'cluster-announce-ip', 'a'.repeat(46));
  assert.match(String(long), /less than 46 characters/);
});

test('after CONFIG SET port, a node announces the port on which its bus listens', () => {
  const node = started('cluster-enabled yes\n', '');
  assert.equal(node.ask('CONFIG', 'SET', 'port', '7000'), 'OK');
  node.world.advance(500);
  assert.match(String(node.ask('CLUSTER', 'NODES')), /:7000@16379/);
});
