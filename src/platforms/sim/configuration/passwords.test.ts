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

test('ACL SAVE alone makes a password of CONFIG SET last, as in Redis', () => {
  const node = started(`aclfile ${aclFile}\nrequirepass old-secret\n`, { [aclFile]: written() });
  node.ask('AUTH', 'old-secret');
  assert.equal(node.ask('CONFIG', 'SET', 'requirepass', 'new-secret'), 'OK');
  assert.equal(node.ask('ACL', 'SAVE'), 'OK');
  assert.equal(node.ask('ACL', 'LOAD'), 'OK');
  assert.equal(accepted(node), 'new-secret');
  assert.equal(accepted(restarted(node)), 'new-secret');
});

/** A server with `--requirepass old-secret` that has run these commands and then ACL SAVE. */
function afterAclSave(...commands: readonly string[]): ConfiguredNode {
  const node = started(`aclfile ${aclFile}\n`, { [aclFile]: '' }, ['--requirepass', 'old-secret']);
  for (const command of ['AUTH old-secret', ...commands, 'ACL SAVE']) {
    assert.equal(node.ask(...command.split(' ')), 'OK');
  }
  return node;
}

test('both passwords of a rotation survive ACL SAVE, with either one as --requirepass', () => {
  const node = afterAclSave('ACL SETUSER default >new-secret');
  assert.equal(accepted(restarted(node)), 'old-secret,new-secret');
  node.args = [mainFile, '--requirepass', 'new-secret'];
  assert.equal(accepted(restarted(node)), 'old-secret,new-secret');
});

test('after ACL SAVE, the ACL file has the password without requirepass', () => {
  const node = afterAclSave();
  node.args = [mainFile];
  assert.equal(accepted(restarted(node)), 'old-secret');
});

test('after ACL SAVE, a new value of --requirepass applies', () => {
  const node = afterAclSave('ACL SETUSER default -flushall');
  node.args = [mainFile, '--requirepass', 'new-secret'];
  assert.equal(accepted(restarted(node)), 'new-secret');
  node.ask('AUTH', 'new-secret');
  assert.equal(node.ask('ACL', 'LOAD'), 'OK');
  assert.equal(accepted(node), 'new-secret');
  assert.match(String(node.ask('FLUSHALL')), /^-NOPERM/);
});

test('a rotation that ACL SAVE has stored can be rolled back with --requirepass', () => {
  const node = afterAclSave('CONFIG SET requirepass new-secret');
  for (const password of ['new-secret', 'old-secret', 'old-secret', 'new-secret']) {
    node.args = [mainFile, '--requirepass', password];
    assert.equal(accepted(restarted(node)), password);
  }
});

test('a start does not replace a symbolic link to the ACL file', () => {
  const node = afterAclSave('CONFIG SET requirepass new-secret');
  const [target, saved] = ['/etc/target.acl', node.file(aclFile)];
  node.edit(target, saved);
  node.args = [mainFile, '--requirepass', 'new-secret'];
  node.start((platform) => {
    platform.disk.realPathNow = (path) => (path === aclFile ? target : path);
    return platform;
  });
  assert.equal(node.file(aclFile), saved);
  assert.notEqual(node.file(target), saved);
});

test('a rotation that ACL SAVE and then a rewrite have stored can be rolled back', () => {
  const node = started(`aclfile ${aclFile}\nrequirepass old-secret\n`, { [aclFile]: '' });
  node.ask('AUTH', 'old-secret');
  for (const command of ['CONFIG SET requirepass new-secret', 'ACL SAVE', 'CONFIG REWRITE']) {
    assert.equal(node.ask(...command.split(' ')), 'OK');
  }
  node.edit(mainFile, node.file().replace('new-secret', 'old-secret'));
  assert.equal(accepted(restarted(node)), 'old-secret');
});

test('a password of CONFIG SET is saved over an earlier edit', () => {
  const node = started('requirepass old-secret\n');
  node.deploy(mainFile, `${base}requirepass other\n`);
  for (const command of [
    'AUTH old-secret',
    'CONFIG SET requirepass new-secret',
    'CONFIG REWRITE',
  ]) {
    assert.equal(node.ask(...command.split(' ')), 'OK');
  }
  assert.equal(accepted(restarted(node)), 'new-secret');
});

test('a password that ACL rules have removed stays removed after ACL SAVE and a rewrite', () => {
  const node = started(`aclfile ${aclFile}\nrequirepass old-secret\n`, { [aclFile]: '' });
  for (const command of ['AUTH old-secret', 'ACL SETUSER default nopass', 'ACL SAVE']) {
    node.ask(...command.split(' '));
  }
  assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
  assert.deepEqual(restarted(node).accepted(''), ['']);
});

for (const [place, filesOf] of Object.entries(places)) {
  const filesWith = (password: string) =>
    filesOf(
      `${written(password)}user app on >${password} +ping\n`,
      `requirepass ${password}\nmasterauth ${password}\n`,
    );

  for (const [before, commands] of Object.entries({
    'no other command': [],
    'the first step of a rotation': ['ACL SETUSER default >new-secret'],
    'an earlier rotation': ['CONFIG SET requirepass other masterauth other', 'CONFIG REWRITE'],
    'a CONFIG SET that was never saved': ['CONFIG SET requirepass other masterauth other'],
    'a CONFIG SET that changed nothing': ['CONFIG SET requirepass old-secret'],
    "a change of the user's rights": ['ACL SETUSER default -flushall'],
  })) {
    test(`a failover keeps a password that was deployed with ${place} after ${before}`, () => {
      const node = restarted(new ConfiguredNode(filesWith('old-secret')));
      for (const command of ['AUTH old-secret', ...commands]) node.ask(...command.split(' '));
      for (const [path, text] of Object.entries(filesWith('new-secret'))) node.deploy(path, text);
      for (const port of ['7000', '7001']) {
        assert.equal(node.ask('REPLICAOF', '10.9.9.9', port), 'OK');
        assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
      }
      assert.equal(accepted(restarted(node)), 'new-secret');
      node.ask('AUTH', 'new-secret');
      assert.deepEqual(node.ask('CONFIG', 'GET', 'masterauth'), ['masterauth', 'new-secret']);
      assert.match(String(node.ask('ROLE')), /^slave,10.9.9.9,7001/);
      assert.match(String(node.ask('AUTH', 'app', 'old-secret')), /^-WRONGPASS/);
      assert.equal(node.ask('AUTH', 'app', 'new-secret'), 'OK');
    });
  }
}

test('a rewrite in the middle of a deployment undoes neither half of it', () => {
  const main = (password: string): string => `aclfile ${aclFile}\nrequirepass ${password}\n`;
  for (const isMainFirst of [true, false]) {
    const node = started(main('old-secret'), { [aclFile]: written('old-secret') });
    const halves = [
      [mainFile, base + main('new-secret')],
      [aclFile, written('new-secret')],
    ];
    node.ask('AUTH', 'old-secret');
    for (const [path, text] of isMainFirst ? halves : halves.toReversed()) {
      node.deploy(path, text);
      node.ask('CONFIG', 'REWRITE');
    }
    assert.equal(accepted(restarted(node)), 'new-secret');
  }
});

test('a rewrite keeps the edit of an included password, also in a Sentinel or a Raft group', () => {
  for (const mode of ['single', 'sentinel', 'raft']) {
    const node = new ConfiguredNode({
      [mainFile]: `${base}include /etc/secret.conf\n`,
      '/etc/secret.conf': 'requirepass old-secret',
    });
    if (mode === 'sentinel') node.args = [mainFile, '--sentinel'];
    if (mode === 'raft') node.args = [mainFile, '--raft-members', `${node.machine.address}:6379`];
    restarted(node).world.advance(3000);
    node.ask('AUTH', 'old-secret');
    node.deploy('/etc/secret.conf', 'requirepass new-secret');
    const rewrite = mode === 'sentinel' ? ['SENTINEL', 'FLUSHCONFIG'] : ['CONFIG', 'REWRITE'];
    assert.equal(node.ask(...rewrite), 'OK');
    restarted(node).world.advance(3000);
    assert.equal(accepted(node), 'new-secret', mode);
  }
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
