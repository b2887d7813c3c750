import assert from 'node:assert/strict';
import { test } from 'node:test';
import { touchCommand } from './shell.ts';

test('the touch command quotes names, but not the wildcard', () => {
  assert.equal(touchCommand('/srv/redis', 'dump.rdb'), 'touch dump.rdb in /srv/redis');
  assert.equal(touchCommand('/srv', 'my aof', '/*'), "touch 'my aof'/* in /srv");
  assert.equal(touchCommand('/srv', '-a.rdb'), 'touch ./-a.rdb in /srv');
});

test('a server on Windows advises PowerShell instead of touch', () => {
  assert.match(
    touchCommand('D:\\data', "Ada's aof", '/*'),
    /command "Get-ChildItem -LiteralPath 'Ada''s aof' \|.*LastWriteTime = Get-Date }" in D:\\data$/,
  );
});
