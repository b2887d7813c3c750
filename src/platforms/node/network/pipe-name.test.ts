import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pipeName } from './pipe-name.ts';

const directory = 'C:\\data';

test('a socket path maps to the same pipe name however it is written', () => {
  const name = '\\\\.\\pipe\\C:/data/redis.sock';
  for (const path of ['redis.sock', '.\\redis.sock', 'c:/data/redis.sock', '/data/redis.sock']) {
    assert.equal(pipeName(directory, path).toLowerCase(), name.toLowerCase());
  }
  assert.equal(pipeName(directory, '\\\\files\\share\\a b'), '\\\\.\\pipe\\//files/share/a b');
});

test('a pipe name is unchanged', () => {
  assert.equal(pipeName(directory, '\\\\.\\pipe\\redis'), '\\\\.\\pipe\\redis');
  assert.equal(pipeName(directory, '//./pipe/redis'), '\\\\.\\pipe\\redis');
});

test('long paths map to distinct names that Windows accepts', () => {
  const name = pipeName(directory, `${'x'.repeat(250)}a`);
  assert.ok(name.startsWith('\\\\.\\pipe\\') && name.length <= 256);
  assert.equal(name, pipeName(directory, `${'X'.repeat(250)}a`));
  assert.notEqual(name, pipeName(directory, `${'x'.repeat(250)}b`));
});
