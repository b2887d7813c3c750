/** Helpers to start, query and compare replicating Starling and Redis servers on loopback. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { Prng } from '../../src/common/base/prng.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import type { Words } from './differential/wire.ts';
import { Peer } from './peer.ts';

const farAheadMs = 4_000_000_000_000;

export interface Node {
  readonly kind: string;
  readonly port: number;
  readonly peer: Peer;
}

export async function nodeOf(
  t: TestContext,
  kind: string,
  args: readonly string[] = [],
): Promise<Node> {
  const port = await freePort();
  const all = [
    '--port',
    `${port}`,
    '--bind',
    '127.0.0.1',
    '--repl-diskless-sync-delay',
    '0',
    ...args,
  ];
  return { kind, port, peer: await Peer.start(t, kind, scratchDirectory(t), all) };
}

export async function info({ peer }: Node, field: string): Promise<string> {
  const text = await peer.text('INFO', 'everything');
  return new RegExp(`^${field}:(.*?)\r?$`, 'm').exec(text)?.[1] ?? '';
}

export async function replicateFrom(replica: Node, primary: Node): Promise<void> {
  await replica.peer.text('REPLICAOF', '127.0.0.1', `${primary.port}`);
  await linked(replica);
}

export async function linked(replica: Node): Promise<void> {
  await until('the link is up', async () => (await info(replica, 'master_link_status')) === 'up');
}

/**
 * Waits until all nodes have the same replication offset and data digest as the first node. That
 * includes waiting for the first node to delete its expired keys.
 */
export async function settled(nodes: readonly Node[]): Promise<void> {
  const state = async (node: Node): Promise<string> =>
    `${await info(node, 'master_repl_offset')} ${await node.peer.text('DEBUG', 'DIGEST')}`;
  let states: string[] = [];
  await until('all have the same data at the same offset', async () => {
    states = await Promise.all(nodes.map(state));
    return new Set(states).size === 1;
  });
  assert.doesNotMatch(states[0], / 0{40}$/);
}

/**
 * Returns commands that cover every kind of propagation: verbatim, rewritten, with a random effect,
 * and as several commands.
 */
export function load(random: Prng, count: number): Words[] {
  const commands: Words[] = [];
  const name = (kind: string): string => `${kind}:${random.below(20)}`;
  const word = (): string => `w${random.below(1000)}`;
  const kinds: (() => Words)[] = [
    () => ['SELECT', `${random.below(4)}`],
    () => ['SET', name('s'), word()],
    () => ['SET', name('s'), word(), 'EX', '100000'],
    () => ['GETEX', name('s'), 'PERSIST'],
    () => ['APPEND', name('s'), word()],
    () => ['INCRBYFLOAT', name('f'), '0.25'],
    () => ['RPUSH', name('l'), word(), word()],
    () => ['LPOP', name('l')],
    () => ['LMOVE', name('l'), name('l'), 'LEFT', 'RIGHT'],
    () => ['SADD', name('t'), word(), word(), word()],
    () => ['SPOP', name('t')],
    () => ['SPOP', name('t'), '2'],
    () => ['HSET', name('h'), word(), word()],
    () => ['HINCRBYFLOAT', name('h'), 'n', '1.5'],
    () => ['ZADD', name('z'), `${random.below(100)}`, word()],
    () => ['ZPOPMIN', name('z')],
    () => ['EXPIRE', name('s'), '100000'],
    () => ['PEXPIREAT', name('h'), `${farAheadMs + random.below(1000)}`],
    () => ['DEL', name('s'), name('l')],
    () => ['PEXPIRE', name('l'), '1'],
    () => ['COPY', name('s'), name('c'), 'REPLACE'],
    () => ['SWAPDB', '1', '2'],
    () => ['WRONG'],
  ];
  while (commands.length < count) {
    const make = kinds[random.below(kinds.length)];
    if (random.chance(0.1)) commands.push(['MULTI'], make(), make(), make(), ['EXEC']);
    else commands.push(make());
  }
  return commands;
}
