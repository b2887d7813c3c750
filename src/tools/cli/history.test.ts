import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { DirectiveRow } from '../../database/engine/config/directive.ts';
import { directives } from '../../database/engine/config/directives/table.ts';
import { History, isSensitive } from './history.ts';

test('lines with a password are not saved in the history', () => {
  for (const line of [
    'AUTH secret',
    'auth user secret',
    'ACL SETUSER u >secret',
    'config set maxmemory 1 requirepass secret',
    'HELLO 3 AUTH u secret',
    'HELLO 3 SETNAME me AUTH u secret',
    'MIGRATE h 1 k 0 5 COPY AUTH secret',
    'MIGRATE h 1 k 0 5 AUTH2 u secret KEYS a',
  ]) {
    assert.ok(isSensitive(line.split(' ')), line);
  }
});

test('CONFIG SET is not saved for any directive that the server treats as sensitive', () => {
  const secrets = Object.entries<DirectiveRow>(directives).filter(([, { flags }]) =>
    flags?.includes('sensitive'),
  );
  assert.ok(secrets.length > 0);
  for (const [name] of secrets) assert.ok(isSensitive(['CONFIG', 'SET', name, 'secret']), name);
});

test('lines that only resemble them are saved', () => {
  for (const line of [
    'GET auth',
    'ACL LIST',
    'CONFIG GET requirepass',
    'CONFIG SET maxmemory-policy requirepass',
    'HELLO 3',
    'MIGRATE h 1 k 0 5 KEYS auth x',
  ]) {
    assert.ok(!isSensitive(line.split(' ')), line);
  }
});

test('the file keeps the last 100 lines, without repeats or secrets, for its owner only', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'starling-history-'));
  const file = join(directory.path, 'history');
  const history = new History(file);
  for (let i = 0; i < 120; i++) history.add(`get ${i}`);
  history.add('get 119');
  history.add('3 auth secret');
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
  assert.equal(lines.length, 100);
  assert.equal(lines[0], 'get 20');
  assert.equal(lines[99], 'get 119');
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.equal(new History(file).newestFirst[0], 'get 119');
});

test('a history without a file, or one that cannot be written, works in memory', () => {
  for (const file of [undefined, '/nonexistent/folder/history']) {
    const history = new History(file);
    history.add('ping');
    assert.deepEqual(history.newestFirst, ['ping']);
  }
});
