import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reply } from '../../common/resp/reply.ts';
import { replacedIn } from './members.ts';

type Words = string | number | readonly Words[];

function replyOf(words: Words): Reply {
  if (typeof words === 'number') return { is: 'integer', value: words };
  if (typeof words === 'string') return { is: 'bulk', bytes: new TextEncoder().encode(words) };
  return { is: 'array', items: words.map(replyOf) };
}

const nodeOf = (id: string, role: string, health: string): Words => [
  ...['id', id, 'port', 7000, 'ip', '127.0.0.1', 'endpoint', '127.0.0.1'],
  ...['role', role, 'replication-offset', 1, 'health', health],
];

test('a dead primary is replaced if another node of its shard serves the slots', () => {
  const shard = (slots: number[], ...nodes: Words[]): Words => ['slots', slots, 'nodes', nodes];
  const shards = [
    shard([0, 9], nodeOf('a', 'master', 'fail'), nodeOf('b', 'master', 'online')),
    shard([10, 19], nodeOf('c', 'master', 'fail'), nodeOf('d', 'replica', 'online')),
    shard([], nodeOf('e', 'master', 'fail')),
  ];
  assert.deepEqual(replacedIn(replyOf(shards)), ['a']);
  // Redis 6 has no CLUSTER SHARDS.
  assert.deepEqual(replacedIn({ is: 'error', text: 'ERR Unknown subcommand' }), []);
});
