import assert from 'node:assert/strict';
import { test } from 'node:test';
import { choose, programNames, usage } from './joint-program.ts';

test('the first argument selects the program', () => {
  assert.deepEqual(choose(['/bin/starling', 'server', '--port', '1']), {
    name: 'server',
    args: ['--port', '1'],
  });
  assert.deepEqual(choose(['starling.exe', 'redis-cli', 'ping']), { name: 'cli', args: ['ping'] });
  assert.equal(choose(['starling']), undefined);
  assert.equal(choose(['starling', '--port', '1']), undefined);
});

test("the executable's name selects the program, which then gets all arguments", () => {
  const own = 'C:\\Program Files\\redis-server.EXE';
  assert.deepEqual(choose([own, 'server']), { name: 'server', args: ['server'], calledAs: own });
  assert.deepEqual(choose(['valkey-check-rdb']), {
    name: 'check-rdb',
    args: [],
    calledAs: 'valkey-check-rdb',
  });
  assert.equal(choose(['/srv/server', '--port', '1']), undefined);
});

test('the usage names every program', () => {
  for (const name of programNames) assert.match(usage, new RegExp(`^  ${name} `, 'm'));
});
