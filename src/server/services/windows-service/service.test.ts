import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownCommand } from './service.ts';
import { parseServiceCommand } from './service-command.ts';
import { taskText, utf16File } from './task.ts';

test('service options are separated from the arguments of the server', () => {
  assert.deepEqual(
    parseServiceCommand(['--service-install', 'redis.windows.conf', '--port', '1']),
    {
      action: 'install',
      name: 'Redis',
      args: ['redis.windows.conf', '--port', '1'],
    },
  );
  assert.deepEqual(
    parseServiceCommand(['--service-run', '--service-name', 'cache', '--port', '1']),
    {
      action: 'run',
      name: 'cache',
      args: ['--port', '1'],
    },
  );
  assert.equal(parseServiceCommand(['redis.conf', '--port', '1']), undefined);
  assert.equal(parseServiceCommand([]), undefined);
});

test('a service name must be valid in file and pipe names', () => {
  for (const name of ['', 'a\\b', 'a/b', 'x'.repeat(81)]) {
    assert.match(
      String(parseServiceCommand(['--service-stop', '--service-name', name])),
      /at most 80/,
    );
  }
  assert.match(String(parseServiceCommand(['--service-stop', '--service-name'])), /at most 80/);
});

test('the arguments of a task are quoted and escaped', () => {
  const words = ['C:\\node.exe', 'C:\\Program Files\\s.js', '--requirepass', 'a"b & c\\', ''];
  const text = taskText({ description: 'd', words, directory: 'D:\\data' });
  const [, args] = /<Arguments>(.*)<\/Arguments>/.exec(text) ?? [];
  assert.equal(args, '"C:\\Program Files\\s.js" --requirepass "a\\"b &amp; c\\\\" ""');
  assert.match(text, /<Command>C:\\node.exe<\/Command>/);
});

test('a task file is UTF-16 with a byte order mark', () => {
  const bytes = Buffer.from(utf16File('<\xc3\xbc>'), 'latin1');
  assert.deepEqual([...bytes.subarray(0, 2)], [0xff, 0xfe]);
  assert.equal(bytes.subarray(2).toString('utf16le'), '<ü>');
});

test('the service starts the same script or executable that installed it', () => {
  const words = (execPath: string, scriptPath: string): string =>
    ownCommand({ execPath, scriptPath }).join(' ');
  assert.equal(words('C:\\node.exe', 'C:\\s\\server.js'), 'C:\\node.exe C:\\s\\server.js');
  assert.equal(words('C:\\starling.exe', 'starling-server'), 'C:\\starling.exe starling-server');
  assert.equal(words('C:\\redis-server.exe', 'redis-server'), 'C:\\redis-server.exe');
});
