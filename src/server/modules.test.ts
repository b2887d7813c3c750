/** Clients detect the built-in modules, and `loadmodule` lines for them are accepted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Config } from '../database/engine/config/config.ts';
import { loadModule, type ModuleDescriptor } from '../database/types/module.ts';
import { registeredTypes } from '../database/types/registry.ts';
import { TestServer } from './testing.ts';

test('MODULE LIST, HELLO and INFO name each module once', () => {
  const client = new TestServer().connect();
  const modules = new Set(registeredTypes.flatMap(({ module }) => module ?? []));
  const names = [...modules].map(({ name }) => name);
  const found = (reply: string, pattern: RegExp) => [...reply.matchAll(pattern)].map((m) => m[1]);
  const listed = /\nname\r\n\$\d+\r\n(\w+)/g;
  assert.ok(names.includes('vectorset'));
  assert.deepEqual(names, [...new Set(names)]);
  assert.deepEqual(found(client.ask('MODULE', 'LIST'), listed), names);
  assert.deepEqual(found(client.ask('HELLO'), listed), names);
  assert.deepEqual(found(client.ask('INFO', 'modules'), /^module:name=(\w+),ver=/gm), names);
  const commands = client.ask('COMMAND', 'LIST', 'FILTERBY', 'MODULE', 'vectorset');
  assert.match(commands, /\nvadd\r/i);
  assert.doesNotMatch(commands, /\nget\r/);
});

test('loadmodule applies the arguments of a built-in module, and refuses other modules', () => {
  const module: ModuleDescriptor = {
    name: 'sample',
    version: 1,
    file: /sample/,
    arguments: { limit: 'maxclients', durable: 'appendonly' },
  };
  const log: string[] = [];
  const config = new Config({
    directory: '/',
    changeDirectory: (path) => ({ path }),
    log: (level, text) => log.push(`${level}: ${text}`),
  });
  const load = (line: string) => loadModule(line.split(' '), [module], config);
  assert.equal(load('C:\\lib\\Sample.dll DURABLE LIMIT 7 PASSWORD secret'), undefined);
  assert.deepEqual([config.bool('appendonly'), config.integer('maxclients')], [true, 7]);
  assert.equal(log[1], "warning: 2 argument(s) of module 'sample' have no effect.");
  assert.equal(load('sample.so DURABLE false'), undefined);
  assert.equal(config.bool('appendonly'), false);
  assert.equal(load('sample.so LIMIT'), "Module 'sample': LIMIT needs a value");
  assert.match(load('sample.so LIMIT x')!, /^Module 'sample': LIMIT: argument couldn't be parsed/);
  assert.equal(load('/sample/m.so'), "Can't load module from /sample/m.so: server aborting");
});

test('read and write permissions on keys are enforced for module commands', () => {
  const client = new TestServer().connect();
  const ask = (line: string): string => client.ask(...line.split(' '));
  for (const key of ['in', 'out']) ask(`CMS.INITBYDIM ${key} 10 2`);
  ask('ACL SETUSER app on nopass +@all %R~in %W~out');
  ask('AUTH app any');
  assert.equal(ask('CMS.MERGE out 1 in'), '+OK\r\n');
  for (const line of [
    'CMS.MERGE in 1 in',
    'CMS.MERGE out 1 out',
    'CMS.QUERY out a',
    'BF.ADD in a',
  ]) {
    assert.match(ask(line), /^-NOPERM/, line);
  }
});
