/**
 * Searches for keys with SCAN, never with KEYS. The search runs in short steps of one SCAN call
 * each. It pauses after each batch of matches, and stops when the view is closed.
 *
 * (1) The server's cost for a step does not depend on the pattern.
 * (2) The search reports how many keys it has scanned, because the result may be partial.
 * (3) When the list is full, continuing replaces its rows, so that every key can be reached.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { bytesOf, listOf, numberOf } from '../../../common/replies/reply.ts';
import { type Group, KeyRows } from '../model/groups.ts';
import type { KeyFilter } from '../model/key-filter.ts';
import { SlotsMoving } from '../model/memory/measure.ts';
import type { Missing } from '../model/topology.ts';
import { type CommandTarget, runOne, runPage } from './api.ts';
import { textOf } from './hooks.ts';

export interface FoundKey {
  readonly name: string;
  readonly node: string | undefined;
}

export interface Search {
  readonly filter: KeyFilter;
  /** The rows are the level of the tree below this prefix. */
  readonly prefix: string;
  /** If false, no key appears twice, and the search pauses only when it has a batch of rows. */
  readonly hasTraffic: boolean;
  /** Empty for all types. */
  readonly type: string;
  readonly database: number;
  /** The nodes to scan. Undefined stands for the node that serves the page. */
  readonly nodes: readonly (string | undefined)[];
}

export interface Scan {
  readonly rows: readonly (Group | FoundKey)[];
  /** The number of matching keys in `rows`, and in the earlier rows that they have replaced. */
  readonly found: number;
  readonly earlier: number;
  /** The number of keys scanned so far, out of `total`. */
  readonly looked: number;
  readonly total: number;
  readonly is: 'running' | 'paused' | 'full' | 'done' | 'failed';
  readonly error?: string;
  /** Nodes whose keys are missing from the result. */
  readonly skipped: readonly Missing[];
}

/** The COUNT of each SCAN call. Scanning this many keys takes about 1 ms of server time. */
const stepKeys = 2000;
/** The search pauses after this many matches, until the user continues it. */
const batchFinds = 20_000;
const findsMax = 100_000;
const showEveryMs = 150;

const none: Scan = {
  rows: [],
  found: 0,
  earlier: 0,
  looked: 0,
  total: Number.NaN,
  is: 'running',
  skipped: [],
};

interface Position {
  cursor: string;
  node: number;
  looked: number;
  wanted: number;
  readonly names: Set<string>;
  readonly rows: KeyRows<FoundKey>;
  readonly earlier: number;
  readonly skipped: Missing[];
}

export interface Scanning {
  readonly scan: Scan;
  readonly more: () => void;
  readonly stop: () => void;
  /** Starts again. The rows stay meanwhile, so that the list keeps its position. */
  readonly repeat: () => void;
}

export function useScan(search: Search): Scanning {
  const [scan, setScan] = useState(none);
  const job = useRef<{ isOn: boolean; position: Position }>(undefined);
  const { database, filter, nodes, prefix, type } = search;
  const start = (position: Position, show = setScan as (scan: Scan) => void): void => {
    if (job.current) job.current.isOn = false;
    const mine = { isOn: true, position };
    job.current = mine;
    scanKeys(search, position, () => mine.isOn, show).catch((error: unknown) => {
      if (mine.isOn) setScan((old) => ({ ...old, is: 'failed', error: textOf(error) }));
    });
  };
  useEffect(() => {
    setScan(none);
    start(beginning(prefix));
    return () => {
      if (job.current) job.current.isOn = false;
    };
  }, [filter.id, type, database, nodes.join()]);
  const more = (): void => {
    const position = job.current?.position;
    if (position === undefined) return;
    const { earlier, rows } = position;
    const held = heldBy(position);
    const next = {
      names: new Set<string>(),
      rows: new KeyRows<FoundKey>(prefix),
      wanted: batchFinds,
    };
    if (held < findsMax) start({ ...position, wanted: held + batchFinds });
    else start({ ...position, ...next, earlier: earlier + rows.keys });
  };
  const stop = (): void => {
    if (job.current) job.current.isOn = false;
    setScan((old) => ({ ...old, is: 'paused' }));
  };
  const repeat = (): void => {
    const wanted = job.current?.position.wanted ?? batchFinds;
    start({ ...beginning(prefix), wanted }, (next) =>
      setScan((old) =>
        next.is === 'running' && next.rows.length < old.rows.length
          ? { ...next, rows: old.rows }
          : next,
      ),
    );
  };
  return { scan, more, stop, repeat };
}

function beginning(prefix: string): Position {
  const found = { names: new Set<string>(), rows: new KeyRows<FoundKey>(prefix), skipped: [] };
  return { cursor: '0', node: 0, looked: 0, wanted: batchFinds, earlier: 0, ...found };
}

/** Returns the number of keys that the search keeps in memory. */
function heldBy({ names, rows }: Position): number {
  return Math.max(names.size, rows.size);
}

async function scanKeys(
  search: Search,
  position: Position,
  isOn: () => boolean,
  show: (scan: Scan) => void,
): Promise<void> {
  const { database, nodes } = search;
  const targets = nodes.map((node): CommandTarget => ({ node, database }));
  const total = await totalKeys(targets);
  const { earlier, rows, skipped } = position;
  let shownMs = 0;
  const tell = (is: Scan['is']): void => {
    const looked = is === 'done' ? total : Math.min(position.looked, total);
    const counts = { found: rows.keys, earlier, looked, total };
    if (isOn()) show({ ...counts, rows: rows.sorted(), is, skipped: [...skipped] });
    shownMs = Date.now();
  };
  while (isOn() && position.node < nodes.length) {
    if (heldBy(position) >= findsMax) return tell('full');
    if (heldBy(position) >= position.wanted) return tell('paused');
    const node = nodes[position.node];
    const { count, cursor, names } = await step(
      search,
      position.cursor,
      targets[position.node],
    ).catch((error: unknown) => {
      skipped.push(skippedNode(node, error));
      return { count: 0, cursor: '0', names: [] };
    });
    // Keep these keys even if the search was stopped meanwhile, as the cursor moves past them.
    for (const name of names) {
      if (position.names.has(name)) continue;
      if (search.hasTraffic) position.names.add(name);
      rows.add({ name, node });
    }
    position.looked += count;
    position.cursor = cursor;
    if (cursor === '0') position.node++;
    if (Date.now() - shownMs > showEveryMs) tell('running');
  }
  tell('done');
}

/** Returns the total number of keys on the nodes, or NaN if DBSIZE fails on any of them. */
export async function totalKeys(targets: readonly CommandTarget[]): Promise<number> {
  const sizes = await Promise.all(
    targets.map((target) => runOne(['DBSIZE'], target).catch(() => null)),
  );
  return sizes.reduce<number>((sum, size) => sum + numberOf(size), 0);
}

/** Returns the number and the size of each database that has keys. */
export async function readDatabases(node?: string): Promise<(readonly [number, number])[]> {
  const text = bytesOf(await runOne(['INFO', 'keyspace'], { node }));
  return [...text.matchAll(/^db(\d+):keys=(\d+)/gm)].map(([, id, keys]) => [+id, +keys] as const);
}

/**
 * Returns a description of a cluster node that could not be scanned, so that the search can
 * continue with the other nodes. Outside a cluster, rethrows `error`.
 */
export function skippedNode(node: string | undefined, error: unknown): Missing {
  if (node === undefined) throw error;
  const why = textOf(error).replace(/^ERR /, '');
  return error instanceof SlotsMoving ? { node, why, isUncertain: true } : { node, why };
}

/**
 * Nodes are scanned one after another, so a key that moves meanwhile is missed or found twice. Call
 * this before a scan, and its result after it, to get the nodes whose slots were not at rest.
 */
export async function watchSlots(
  nodes: readonly (string | undefined)[],
): Promise<() => Promise<Missing[]>> {
  const members = nodes.filter((node) => node !== undefined);
  const read = (): Promise<(string | undefined)[]> => Promise.all(members.map(ownSlots));
  const before = await read();
  return async () => {
    const after = await read();
    const hasMoved = (_: string, i: number): boolean =>
      after[i] !== undefined && (after[i] !== (before[i] ?? after[i]) || after[i].includes('['));
    return members.filter(hasMoved).map((node) => skippedNode(node, new SlotsMoving()));
  };
}

/** Returns the slots in the node's own line of CLUSTER NODES. Migrating ones are in brackets. */
async function ownSlots(node: string): Promise<string | undefined> {
  const text = bytesOf(await runOne(['CLUSTER', 'NODES'], { node }).catch(() => null));
  return /^\S+ \S+ myself\S*(?: \S+){5}(.*)$/m.exec(text)?.[1];
}

async function step(
  { filter, type }: Search,
  cursor: string,
  target: CommandTarget,
): Promise<{ count: number; cursor: string; names: string[] }> {
  const match = filter.match === '*' ? [] : ['MATCH', filter.match];
  const only = type === '' ? [] : ['TYPE', type];
  const scan = (most: number) => ['SCAN', cursor, ...match, 'COUNT', most, ...only];
  const { count, reply } = await runPage(scan, stepKeys, target);
  const [next, names] = listOf(reply);
  return { count, cursor: bytesOf(next), names: listOf(names).map(bytesOf).filter(filter.has) };
}

/**
 * With the default of 5 samples, a size can be wrong by any factor. Visiting all elements of a huge
 * key would make its writers wait, merely because it has scrolled into view.
 */
export const sizeSamples = 50_000;
