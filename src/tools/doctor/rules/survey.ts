/**
 * Finds a whole deployment from one address, by reading every address that a node reports.
 *
 * (1) A node that has several addresses appears once, under one that another node has reported.
 * (2) Sentinels may also monitor primaries of other owners, which must not get our passwords. Only
 *     those of the first address are followed.
 */
import {
  addressOf,
  helloChannel,
  isRaftMember,
  isSentinel,
  type Node,
  readNode,
  replicaRows,
  type Transport,
  upstreamOf,
  type Watch,
} from './node.ts';
import { observe } from './observation.ts';

export interface Survey {
  readonly nodes: readonly Node[];
  /** The nodes that are Sentinels, including those that could not be read. */
  readonly sentinels: readonly Node[];
  /** Every address that was read. */
  readonly at: ReadonlyMap<string, Node>;
  /** The IP address to which an address has led, if the transport knows it. */
  readonly ips: ReadonlyMap<string, string | undefined>;
  /** False if there are more than `addressesMax` addresses. */
  readonly isComplete: boolean;
}

export const addressesMax = 2000;
const readsAtOnce = 16;
/** A Sentinel announces itself to each server every 2 seconds. */
const helloMs = 3000;

/** Throws if the first address cannot be read. `name` selects one primary of the Sentinels. */
export async function survey(transport: Transport, first: string, name?: string): Promise<Survey> {
  const seed = await readSeed(transport, first, name);
  const at = new Map([[first, seed]]);
  const byRun = new Map([[runOf(seed), seed]]);
  const reported = new Set(neighborsOf(seed));
  const named = new Set(sentinelsOf(seed));
  const names = new Set(seed.watches?.map(nameOf));
  const isOurs = (watch: Watch): boolean =>
    names.has(nameOf(watch)) || at.has(addressOf(watch.primary));
  const read = async (address: string): Promise<void> => {
    if (named.has(address)) transport.expect?.(address, 'sentinel');
    const whole = await readNode(transport, address);
    const node = { ...whole, watches: whole.watches?.filter(isOurs) };
    for (const sentinel of sentinelsOf(node)) named.add(sentinel);
    const same = byRun.get(runOf(node)) ?? node;
    byRun.set(runOf(node), same);
    at.set(address, same);
    if (!reported.has(same.address)) Object.assign(same, { address, peer: node.peer });
    for (const neighbor of neighborsOf(node)) reported.add(neighbor);
  };
  const unread = (): string[] => [...reported].filter((address) => !at.has(address));
  const readAll = async (): Promise<void> => {
    while (unread().length > 0 && at.size < addressesMax) {
      await Promise.all(unread().slice(0, readsAtOnce).map(read));
    }
  };
  await readAll();
  const announced = isSentinel(seed) ? [] : await announcedSentinels(transport, [...at.values()]);
  const isUnmonitored = [...at.values()].every(({ sentinelCount }) => sentinelCount === 0);
  if (name !== undefined && isUnmonitored) throw new Error(`No Sentinel monitors ${first}.`);
  if (name !== undefined && announced.length > 0)
    requireName(
      name,
      announced.map((one) => one.name),
    );
  for (const hello of announced) {
    reported.add(hello.address);
    named.add(hello.address);
    names.add(name ?? hello.name);
  }
  await readAll();
  // The Sentinel port of a Raft member is not a node of its own.
  const members = new Set(
    [...at.values()].filter(isRaftMember).map(({ info }) => info.text('run_id')),
  );
  const nodes = [...byRun.values()]
    .filter((node) => !(isSentinel(node) && members.has(node.info.text('run_id'))))
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.address < b.address ? -1 : 1));
  await observe(transport, { at, nodes });
  const sentinels = nodes.filter((node) => isSentinel(node) || named.has(node.address));
  const ips = new Map([...at.keys()].map((address) => [address, transport.peer?.(address)?.ip]));
  return { nodes, sentinels, at, ips, isComplete: unread().length === 0 };
}

async function readSeed(transport: Transport, address: string, name?: string): Promise<Node> {
  transport.expect?.(address, 'unknown');
  const seed = await readNode(transport, address);
  if (seed.state !== 'read') throw new Error(`Cannot read ${address}: ${seed.error}`);
  transport.expect?.(address, isSentinel(seed) ? 'sentinel' : 'server');
  if (name === undefined || seed.watches === undefined) return seed;
  requireName(name, seed.watches.map(nameOf));
  return { ...seed, watches: seed.watches.filter((watch) => nameOf(watch) === name) };
}

function requireName(name: string, known: readonly string[]): void {
  if (known.includes(name)) return;
  throw new Error(
    `No primary is named ${name}. Found: ${[...new Set(known)].join(', ') || 'none'}`,
  );
}

function nameOf({ primary }: Watch): string {
  return primary.get('name') ?? '';
}

function sentinelsOf({ watches = [] }: Node): string[] {
  return watches.flatMap(({ sentinels }) => sentinels.map(addressOf));
}

/** Servers do not know the addresses of their Sentinels, but relay their announcements. */
async function announcedSentinels(
  transport: Transport,
  nodes: readonly Node[],
): Promise<{ address: string; name: string }[]> {
  const watched = nodes.find(({ sentinelCount = 0 }) => sentinelCount > 0);
  const hellos = watched && (await transport.listen?.(watched.address, helloChannel, helloMs));
  return (hellos ?? []).flatMap((hello) => {
    const found = /^([\w.:-]+),(\d+),[0-9a-f]{40},\d+,([^,]*),/.exec(hello);
    return found === null ? [] : { address: `${found[1]}:${found[2]}`, name: found[3] };
  });
}

/** Primaries come first, then replicas, then Sentinels. */
function rankOf(node: Node): number {
  return isSentinel(node) ? 2 : Number(upstreamOf(node) !== undefined);
}

function runOf(node: Node): string {
  return `${node.info.text('run_id') || node.address} ${isSentinel(node)}`;
}

function neighborsOf(node: Node): string[] {
  const { cluster, info, watches = [] } = node;
  const members = [...info.rows('raft_member').values()].map((row) => row.get('address') ?? '');
  if (cluster !== undefined) return [...members, ...cluster.map(({ address }) => address)];
  if (isRaftMember(node)) return [...members, ...replicaRows(node).map(addressOf)];
  const watched = watches.flatMap((one) => [one.primary, ...one.replicas, ...one.sentinels]);
  return [[...watched, ...replicaRows(node)].map(addressOf), upstreamOf(node) ?? []].flat();
}
