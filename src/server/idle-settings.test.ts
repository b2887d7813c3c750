import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { latin1Bytes } from '../common/base/bytes.ts';
import { putFile, SimServer } from '../platforms/sim/testing.ts';
import { start } from './startup.ts';

function reported(server: SimServer): string[] {
  const lines = server.machine.lines.filter((line) => line.includes('have no effect'));
  return lines.map((line) => line.slice(line.indexOf(': ') + 2));
}

test('settings without effect are logged once, and only if they are set', () => {
  const server = new SimServer(1);
  server.start([
    '--ignore-warnings',
    'ARM64-COW-BUG',
    '--io-threads',
    '1',
    '--watchdog-period',
    '5',
  ]);
  assert(server.isReady());
  assert.deepEqual(reported(server), ['ignore-warnings, watchdog-period']);
  assert.deepEqual(server.ask('CONFIG', 'GET', 'ignore-warnings'), [
    'ignore-warnings',
    'ARM64-COW-BUG',
  ]);
  assert.equal(server.ask('CONFIG', 'SET', 'watchdog-period', '6'), 'OK');
  assert.equal(server.ask('CONFIG', 'SET', 'activerehashing', 'no'), 'OK');
  assert.deepEqual(reported(server), ['ignore-warnings, watchdog-period', 'activerehashing']);
});

test('a Valkey 8 file starts a server, which logs the settings without effect', () => {
  const server = new SimServer(1);
  server.start([
    ...['--primaryauth', 'x', '--hotkeys-window-seconds', '5', '--availability-zone', 'one'],
    ...['--dual-channel-replication-enabled', 'no', '--prefetch-batch-max-size', '16'],
  ]);
  assert(server.isReady());
  assert.deepEqual(reported(server), [
    'dual-channel-replication-enabled, prefetch-batch-max-size',
    'hotkeys-window-seconds',
  ]);
  assert.deepEqual(server.ask('CONFIG', 'GET', 'masterauth'), ['masterauth', 'x']);
  assert.match(String(server.ask('INFO', 'server')), /^availability_zone:one\r$/m);
  assert.equal(server.ask('CONFIG', 'SET', 'availability-zone', ''), 'OK');
  assert.doesNotMatch(String(server.ask('INFO', 'server')), /availability_zone/);
});

test('obsolete directives are logged too, and cannot be set at run time', () => {
  const server = new SimServer(1);
  server.start(['--warm-up-ms', '5', '--lua-replicate-commands', 'yes']);
  assert(server.isReady());
  for (const name of ['warm-up-ms', 'lua-replicate-commands']) {
    assert(server.machine.lines.some((line) => line.includes(`'${name}' is obsolete`)));
    assert.match(String(server.ask('CONFIG', 'SET', name, '1')), /^-ERR Unknown option/);
  }
});

test('every command of Redis 7.2 can be disabled', () => {
  const golden = new URL('../../test/golden/command-info-7.2.json', import.meta.url);
  const commands = Object.keys(JSON.parse(readFileSync(golden, 'utf8')));
  const names = commands.filter((name) => !name.includes('|') && name !== 'ping');
  assert(names.length > 200);
  const server = new SimServer(1);
  server.start(names.flatMap((name) => ['--rename-command', name, '']));
  assert(server.isReady());
  assert.equal(server.ask('PING'), 'PONG');
  assert.match(String(server.ask('GET', 'a')), /^-ERR unknown command 'GET'/);
});

test('a Sentinel ignores the renaming of the commands of data servers, but not of others', () => {
  const sentinelWith = (...lines: string[]): SimServer => {
    const server = new SimServer(1);
    const text = lines.map((line) => `rename-command ${line}\n`).join('');
    const platform = server.machine.boot();
    putFile(platform, '/sentinel.conf', latin1Bytes(`port 6379\nbind 0.0.0.0\n${text}`));
    const reportError = (line: string): void => platform.log.write(line);
    start({ platform, args: ['/sentinel.conf', '--sentinel'], reportError });
    server.advance(1000);
    return server;
  };
  const sentinel = sentinelWith('EVAL ""', 'MODULE ""', 'migrate other', 'PING get');
  assert.equal(sentinel.ask('GET'), 'PONG');
  assert.match(String(sentinel.ask('other')), /^-ERR unknown command/);
  assert.match(sentinelWith('EVIL ""').machine.lines.join(), /No such command in rename-command/);
});
