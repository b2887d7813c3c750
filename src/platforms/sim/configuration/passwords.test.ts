/** `requirepass` beside a `user default` line, an ACL file and CONFIG REWRITE. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { ConfiguredNode, mainFile } from './testing.ts';

const base = 'protected-mode no\nport 6379\n';
const aclFile = '/etc/users.acl';
const everything = '~* &* +@all';

/** The line that Redis and release 0.8.0 write. */
function written(...passwords: readonly string[]): string {
  const hashes = passwords.map((one) => `#${createHash('sha256').update(one).digest('hex')}`);
  return `user default on ${hashes.join(' ') || 'nopass'} sanitize-payload ${everything}\n`;
}

function started(text: string, files = {}, args: readonly string[] = []): ConfiguredNode {
  const node = new ConfiguredNode({ [mainFile]: base + text, ...files }, args);
  assert.ok(node.start(), node.output);
  return node;
}

function restarted(node: ConfiguredNode): ConfiguredNode {
  assert.ok(node.start(), node.output);
  return node;
}

function accepted(node: ConfiguredNode): string {
  return node.accepted('', 'old-secret', 'new-secret').join();
}

const places = {
  'a user line': (user: string, more: string) => ({ [mainFile]: base + user + more }),
  'an ACL file': (user: string, more: string) => ({
    [mainFile]: `${base}aclfile ${aclFile}\n${more}`,
    [aclFile]: user,
  }),
};

for (const [place, filesOf] of Object.entries(places)) {
  for (const args of [[], ['--sentinel']]) {
    const where = `beside ${place}${args.length > 0 ? ' of a Sentinel' : ''}`;
    const nodeOf = (user: string) =>
      new ConfiguredNode(filesOf(user, 'requirepass new-secret\n'), args);

    test(`requirepass applies ${where} that has no password`, () => {
      for (const user of [written(), `user default on ${everything}\n`, 'user other on\n']) {
        const node = nodeOf(user);
        assert.equal(accepted(restarted(node)), 'new-secret');
        assert.equal(accepted(restarted(node)), 'new-secret');
      }
    });

    test(`a different password ${where} stops the start, which names both lines`, () => {
      const node = nodeOf(written('old-secret'));
      assert.equal(node.start(), false);
      assert.match(node.output, /requirepass \(.*main.conf:4\) and 'user default' \(.*:[13]\)/);
      assert.doesNotMatch(node.output, /secret/);
    });

    test(`a rotation and a disabled default user stay as they are ${where}`, () => {
      const rotating = nodeOf(written('old-secret', 'new-secret'));
      assert.equal(accepted(restarted(restarted(rotating))), 'old-secret,new-secret');
      assert.equal(accepted(restarted(restarted(nodeOf('user default off\n')))), '');
    });
  }

  test(`each step of a rotation survives a rewrite with ${place}`, () => {
    const node = restarted(new ConfiguredNode(filesOf('', 'requirepass old-secret\n')));
    const step = (...words: string[]): string => {
      node.ask('AUTH', node.accepted('old-secret', 'new-secret')[0]);
      assert.equal(node.ask(...words), 'OK');
      assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
      return accepted(restarted(node));
    };
    assert.equal(step('ACL', 'SETUSER', 'default', '>new-secret'), 'old-secret,new-secret');
    assert.equal(step('CONFIG', 'SET', 'requirepass', 'new-secret'), 'new-secret');
    assert.equal(step('ACL', 'SETUSER', 'default', 'resetpass', '>old-secret'), 'old-secret');
  });
}

test('after a rewrite, an edit of requirepass changes the password', () => {
  for (const args of [[], ['--sentinel']]) {
    const node = started(`requirepass "old-secret"\n${written('old-secret')}`, {}, args);
    node.ask('AUTH', 'old-secret');
    if (args.length === 0) assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
    node.edit(mainFile, node.file().replace('old-secret', 'new-secret'));
    assert.equal(accepted(restarted(node)), 'new-secret');
  }
});

test('a rewrite does not copy the password of an included file', () => {
  const node = started('include /etc/secret.conf\n', {
    '/etc/secret.conf': 'requirepass old-secret',
  });
  node.ask('AUTH', 'old-secret');
  assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
  node.edit('/etc/secret.conf', 'requirepass new-secret');
  assert.equal(accepted(restarted(node)), 'new-secret');
});

test('ACL LOAD keeps the password of requirepass', () => {
  for (const user of ['user other on\n', written()]) {
    const node = started(`aclfile ${aclFile}\n`, { [aclFile]: user });
    assert.equal(node.ask('CONFIG', 'SET', 'requirepass', 'new-secret'), 'OK');
    assert.equal(node.ask('ACL', 'LOAD'), 'OK');
    assert.equal(accepted(node), 'new-secret');
  }
  const node = started(`aclfile ${aclFile}\n`, { [aclFile]: written('old-secret') });
  node.ask('AUTH', 'old-secret');
  assert.equal(node.ask('CONFIG', 'SET', 'requirepass', 'new-secret'), 'OK');
  assert.match(String(node.ask('ACL', 'LOAD')), /^-ERR requirepass and 'user default'/);
  assert.equal(accepted(node), 'new-secret');
});

test('ACL LOAD does not remove the password after a rotation', () => {
  const node = started(`aclfile ${aclFile}\nrequirepass old-secret\n`, { [aclFile]: written() });
  node.ask('AUTH', 'old-secret');
  assert.equal(node.ask('ACL', 'SETUSER', 'default', '>new-secret', '<old-secret'), 'OK');
  assert.equal(node.ask('ACL', 'LOAD'), 'OK');
  assert.equal(accepted(node), 'old-secret');
});

test('ACL SAVE refuses to write a file that would stop the next start', () => {
  const node = started(`aclfile ${aclFile}\nrequirepass old-secret\n`, { [aclFile]: written() });
  node.ask('AUTH', 'old-secret');
  assert.equal(node.ask('ACL', 'SAVE'), 'OK');
  assert.equal(node.ask('CONFIG', 'SET', 'requirepass', 'new-secret'), 'OK');
  assert.match(String(node.ask('ACL', 'SAVE')), /^-ERR .* Run CONFIG REWRITE/);
  assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
  assert.equal(node.ask('ACL', 'SAVE'), 'OK');
  assert.equal(accepted(restarted(node)), 'new-secret');
});

test('ACL SAVE can end the rotation of a password that is on the command line', () => {
  const args = ['--requirepass', 'old-secret'];
  const node = started(`aclfile ${aclFile}\n`, { [aclFile]: written() }, args);
  node.ask('AUTH', 'old-secret');
  assert.equal(node.ask('CONFIG', 'SET', 'requirepass', 'new-secret'), 'OK');
  assert.equal(node.ask('ACL', 'SAVE'), 'OK');
});

test('CONFIG REWRITE is refused if the heap has no room for a second copy of the users', () => {
  const node = started('');
  const memory = { rssBytes: 0, heapUsedBytes: 0, heapLimitBytes: 2 ** 28 };
  node.start((platform) => {
    Object.assign(platform.host, { memory: () => memory });
    return platform;
  });
  node.ask('ACL', 'SETUSER', 'many', ...Array.from({ length: 3000 }, (_, i) => `~k${i}`));
  assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
  memory.heapUsedBytes = 0.8 * memory.heapLimitBytes;
  assert.match(String(node.ask('CONFIG', 'REWRITE')), /^-ERR .* no room for the users/);
});

test('a Sentinel keeps its login to its peers when ACL rules replace its own password', () => {
  const node = started('requirepass old-secret\n', {}, ['--sentinel']);
  node.ask('AUTH', 'old-secret');
  assert.equal(node.ask('ACL', 'SETUSER', 'default', 'resetpass', '>new-secret'), 'OK');
  assert.equal(node.ask('SENTINEL', 'FLUSHCONFIG'), 'OK');
  assert.equal(accepted(restarted(node)), 'new-secret');
  node.ask('AUTH', 'new-secret');
  const login = node.ask('SENTINEL', 'CONFIG', 'GET', 'sentinel-pass');
  assert.deepEqual(login, ['sentinel-pass', 'old-secret']);
});
