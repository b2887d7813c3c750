import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reply } from '../../common/replies/reply.ts';
import { checkMigration } from './migration.ts';
import { readNode, type Transport } from './rules/node.ts';

/** A Redis server with a module that Starling lacks. No such module is available to the tests. */
const replies: Readonly<Record<string, Reply>> = {
  INFO: 'role:master\nprocess_supervised:systemd\ndb0:keys=2',
  'INFO commandstats': 'cmdstat_graph.QUERY:calls=1\ncmdstat_JSON.SET:calls=1',
  'INFO modules': 'module:name=graph,ver=1\nmodule:name=ReJSON,ver=1',
  'CONFIG GET *': ['maxmemory-policy', 'newest', 'hz', '10', 'graph-token', 'secret'],
  'SCAN 0 COUNT 1000': ['0', ['a', 'b']],
  'TYPE a': 'graphdata',
  'TYPE b': 'ReJSON-RL',
};

async function check(refused = '') {
  const transport: Transport = {
    ask: async (_, commands) =>
      commands.map((words) =>
        words[0] === refused ? { error: 'NOPERM' } : (replies[words.join(' ')] ?? ''),
      ),
    async pause() {},
  };
  return checkMigration(transport, [await readNode(transport, 'old:6379')]);
}

test('settings, commands, modules and types that Starling lacks are named', async () => {
  const { findings, notes } = await check();
  assert.deepEqual(
    [...findings.map(({ text }) => text), ...notes].map((text) => text.split(': ')[1]),
    [
      'maxmemory-policy.',
      'GRAPH.QUERY.',
      'graph.',
      'graphdata.',
      'docs/operations/debian.md.',
      'graph-token.',
    ],
  );
});

test('a refused command is reported as not checked', async () => {
  for (const command of ['SCAN', 'TYPE', 'CONFIG']) {
    assert.match((await check(command)).notChecked[0].reason, new RegExp(command));
  }
});

test('no migration is promised if a node was not read', async () => {
  const transport: Transport = {
    ask: async (address, commands) =>
      commands.map(() => (address === 'locked:6379' ? { error: 'NOAUTH' } : [])),
    async pause() {},
  };
  const nodes = [await readNode(transport, 'open:6379'), await readNode(transport, 'locked:6379')];
  assert.match((await checkMigration(transport, [nodes[0]])).notes[0], /would work/);
  assert.deepEqual((await checkMigration(transport, nodes)).notes, []);
});
