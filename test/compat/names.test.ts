/**
 * Checks that Starling has every command, argument token and setting that Valkey 9 and Redis 8
 * report. Deliberate omissions must be listed in `docs/reference/compatibility.md`, in the form
 * `SHUTDOWN FAILOVER` or `a-setting`.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Reply } from '../../src/common/resp/reply.ts';
import { RunningServer } from './differential/servers.ts';
import type { Wire } from './differential/wire.ts';

const peers = { 'Valkey 9': process.env.STARLING_VALKEY, 'Redis 8': process.env.STARLING_REDIS };
const page = readFileSync(
  new URL('../../docs/reference/compatibility.md', import.meta.url),
  'utf8',
);

type Plain = string | readonly Plain[] | ReadonlyMap<string, Plain>;

function plain(reply: Reply): Plain {
  if (reply.is === 'map') {
    return new Map(reply.entries.map(([name, value]) => [String(plain(name)), plain(value)]));
  }
  if ('items' in reply) return reply.items.map(plain);
  if ('bytes' in reply) return Buffer.from(reply.bytes).toString('latin1');
  return 'text' in reply ? reply.text : '';
}

/** Returns the literal tokens in a command's arguments. */
function tokensIn(reported: Plain | undefined): string[] {
  if (!Array.isArray(reported)) return [];
  return (reported as readonly ReadonlyMap<string, Plain>[]).flatMap((argument) => {
    const token = String(argument.get('token') ?? '').toUpperCase();
    return [...(token === '' ? [] : [token]), ...tokensIn(argument.get('arguments'))];
  });
}

/** `GET`, `SET NX`, `CLIENT LIST`, `CLIENT LIST TYPE` and so on. */
function wordsOf(docs: Plain): string[] {
  return [...(docs as ReadonlyMap<string, ReadonlyMap<string, Plain>>)].flatMap(([name, about]) => {
    const command = name.toUpperCase().replace('|', ' ');
    const subcommands = about.get('subcommands');
    return [
      command,
      ...tokensIn(about.get('arguments')).map((token) => `${command} ${token}`),
      ...(subcommands === undefined ? [] : wordsOf(subcommands)),
    ];
  });
}

async function asked(wire: Wire, ...words: string[]): Promise<Plain> {
  return plain((await wire.run(...words)).reply);
}

/** Returns true if the page mentions this name, such as `SHUTDOWN SAFE` or `a-setting`. */
function isExplained(name: string): boolean {
  return new RegExp(`\`${name.split(' ').join('\\b[^`]*\\b')}\\b`).test(page);
}

/** Runs `compare` with RESP3 connections to a peer and to Starling. */
async function withBoth(
  program: string,
  compare: (peer: Wire, own: Wire) => Promise<void>,
): Promise<void> {
  const servers = [await RunningServer.peer(program), await RunningServer.own()];
  try {
    const wires = await Promise.all(servers.map((server) => server.connect()));
    for (const wire of wires) await wire.run('HELLO', '3');
    await compare(wires[0], wires[1]);
  } finally {
    for (const server of servers) await server.stop();
  }
}

for (const [name, program = ''] of Object.entries(peers)) {
  const skip = program === '' ? `no ${name} is named` : false;

  test(`the commands of ${name} and their options exist`, { skip }, async () => {
    await withBoth(program, async (peer, own) => {
      const theirs = wordsOf(await asked(peer, 'COMMAND', 'DOCS'));
      const ours = new Set(wordsOf(await asked(own, 'COMMAND', 'DOCS')));
      assert.ok(theirs.length > 500);
      const missing = theirs.filter((words) => !ours.has(words) && !isExplained(words));
      assert.deepEqual(missing, []);
    });
  });

  test(`the directives of ${name} exist`, { skip }, async () => {
    await withBoth(program, async (peer, own) => {
      const theirs = (await asked(peer, 'CONFIG', 'GET', '*')) as ReadonlyMap<string, Plain>;
      assert.ok(theirs.size > 200);
      // Hidden settings are returned only for their exact names.
      const reported = await asked(own, 'CONFIG', 'GET', ...theirs.keys());
      const ours = reported as ReadonlyMap<string, Plain>;
      const missing = [...theirs.keys()].filter((each) => !ours.has(each) && !isExplained(each));
      assert.deepEqual(missing, []);
    });
  });
}
