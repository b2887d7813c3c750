/** Compares the replies to COMMAND INFO and CONFIG GET with those of Redis 8.8, entry by entry. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Reply } from '../../src/common/resp/reply.ts';
import { describedText } from './differential/introspection.ts';
import { RunningServer } from './differential/servers.ts';
import type { Words } from './differential/wire.ts';
import { redisLatest, skipWithoutLatest as skip } from './redis-latest.ts';

type Table = Map<string, string>;
/** Patterns for the names of entries that are allowed to differ, each with the reason. */
type Exceptions = readonly (readonly [names: RegExp, reason: string])[];

const commandExceptions: Exceptions = [
  [/^v[a-z]+ categories$/, 'a module in Redis, whose commands have no categories'],
  [/^vrandmember tips$/, 'its output is not deterministic'],
  [/^v(?!add|rem|setattr)[a-z]+ specs$/, 'Redis requires write access even to read a vector set'],
  [/^[ps]?subscribe flags$/, 'Starling, like Valkey, allows subscribing above maxmemory'],
  [/^cluster\|replicate arity$/, "Starling has Valkey's CLUSTER REPLICATE NO ONE"],
  [/^(cluster\|syncslots|hotkeys\|\S+) (tips|categories)$/, 'hints for proxies'],
  [/^sinterstore specs$/, 'RW as in Redis 7.2; the permissions required are the same'],
];

const directiveExceptions: Exceptions = [
  [/^vset-force-single-threaded-execution$/, 'Starling has no other mode'],
  [/^(dir|unixsocket)$/, 'each server has its own'],
  [/^propagation-error-behavior$/, 'Starling stops rather than lose data'],
];

/**
 * Returns the replies of Redis and of Starling, in that order. `request` receives Redis's reply
 * when it builds the request for Starling.
 */
async function repliesTo(t: TestContext, request: (peer?: Reply) => Words): Promise<Reply[]> {
  const replies: Reply[] = [];
  for (const start of [() => RunningServer.peer(redisLatest), () => RunningServer.own()]) {
    const server = await start();
    t.after(() => server.stop());
    const wire = await server.connect();
    replies.push((await wire.run(...request(replies[0]))).reply);
    wire.close();
  }
  return replies;
}

function itemsOf(reply: Reply): readonly Reply[] {
  return 'items' in reply ? reply.items : [];
}

function commandTable(reply: Reply, table: Table = new Map()): Table {
  const columns = ['arity', 'flags', 'first', 'last', 'step', 'categories', 'tips', 'specs'];
  for (const [name, ...facts] of itemsOf(reply).map(itemsOf)) {
    for (const [i, column] of columns.entries()) {
      const text = describedText(facts[i]).replaceAll('notes,…,', '').replace(',+module', '');
      table.set(`${describedText(name).toLowerCase()} ${column}`, text);
    }
    commandTable(facts[columns.length], table);
  }
  return table;
}

function directiveTable(reply: Reply): Table {
  const texts = itemsOf(reply).map((item) => describedText(item));
  return new Map(texts.flatMap((text, i) => (i % 2 === 0 ? [[text, texts[i + 1]] as const] : [])));
}

/** Starling has more entries than Redis; it must have all of Redis's. */
function assertCovers([peer, own]: readonly Table[], exceptions: Exceptions): void {
  assert(peer.size > 100);
  const differences = [...peer]
    .filter(([name, value]) => own.get(name) !== value)
    .filter(([name]) => !own.has(name) || !exceptions.some(([names]) => names.test(name)))
    .map(([name, value]) => `${name}: Redis ${value}, Starling ${own.get(name)}`);
  assert.deepEqual(differences, []);
}

test('COMMAND describes every command of Redis 8.8 as Redis does', { skip }, async (t) => {
  const replies = await repliesTo(t, () => ['COMMAND']);
  assertCovers(
    replies.map((reply) => commandTable(reply)),
    commandExceptions,
  );
});

test('CONFIG GET has every directive of Redis 8.8, with its default', { skip }, async (t) => {
  // Starling reports some directives only when they are named.
  const replies = await repliesTo(t, (peer) => [
    'CONFIG',
    'GET',
    ...(peer === undefined ? ['*'] : directiveTable(peer).keys()),
  ]);
  assertCovers(replies.map(directiveTable), directiveExceptions);
});
