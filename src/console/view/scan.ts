/**
 * Searches for keys with SCAN, never with KEYS. The search runs in short steps of one SCAN call
 * each. It pauses after each batch of matches, and stops when the view is closed.
 *
 * (1) The server's cost for a step does not depend on the pattern.
 * (2) The search reports how many keys it has scanned, because the result may be partial.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { bytesOf, listOf, numberOf } from '../../replies/reply.ts';
import type { Missing } from '../model/topology.ts';
import { type CommandTarget, run, runOne } from './api.ts';
import { textOf } from './hooks.ts';

export interface FoundKey {
  readonly name: string;
  readonly node: string | undefined;
}

export interface Search {
  /** A glob pattern, as a byte string. */
  readonly pattern: string;
  /** Empty for all types. */
  readonly type: string;
  readonly database: number;
  /** The nodes to scan. Undefined stands for the node that serves the page. */
  readonly nodes: readonly (string | undefined)[];
}

export interface Scan {
  readonly found: readonly FoundKey[];
  /** The number of keys scanned so far, out of `total`. */
  readonly looked: number;
  readonly total: number;
  readonly is: 'running' | 'paused' | 'done' | 'failed';
  readonly error?: string;
  /** Nodes whose keys are missing from the result. */
  readonly skipped: readonly Missing[];
}

/** The COUNT of each SCAN call. Scanning this many keys takes about 1 ms of server time. */
const stepKeys = 2000;
/** The search pauses after this many matches, until the user continues it. */
const batchFinds = 20_000;
const findsMax = 200_000;
const showEveryMs = 150;

const none: Scan = { found: [], looked: 0, total: Number.NaN, is: 'running', skipped: [] };

interface Position {
  cursor: string;
  node: number;
  looked: number;
  wanted: number;
  readonly names: Set<string>;
  readonly found: FoundKey[];
  readonly skipped: Missing[];
}

export function useScan(search: Search): { scan: Scan; more: () => void; stop: () => void } {
  const [scan, setScan] = useState(none);
  const job = useRef<{ isOn: boolean; position: Position }>(undefined);
  const { database, nodes, pattern, type } = search;
  const start = (position: Position): void => {
    if (job.current) job.current.isOn = false;
    const mine = { isOn: true, position };
    job.current = mine;
    scanKeys(search, position, () => mine.isOn, setScan).catch((error: unknown) => {
      if (mine.isOn) setScan((old) => ({ ...old, is: 'failed', error: textOf(error) }));
    });
  };
  useEffect(() => {
    setScan(none);
    start({
      cursor: '0',
      node: 0,
      looked: 0,
      wanted: batchFinds,
      names: new Set(),
      found: [],
      skipped: [],
    });
    return () => {
      if (job.current) job.current.isOn = false;
    };
  }, [pattern, type, database, nodes.join()]);
  const more = (): void => {
    const position = job.current?.position;
    if (position === undefined) return;
    start({ ...position, wanted: position.found.length + batchFinds });
  };
  const stop = (): void => {
    if (job.current) job.current.isOn = false;
    setScan((old) => ({ ...old, is: 'paused' }));
  };
  return { scan, more, stop };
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
  const { found, skipped } = position;
  let shownMs = 0;
  const tell = (is: Scan['is']): void => {
    shownMs = Date.now();
    const looked = is === 'done' ? total : Math.min(position.looked, total);
    if (isOn()) show({ found: [...found], looked, total, is, skipped: [...skipped] });
  };
  while (isOn() && position.node < nodes.length) {
    if (found.length >= Math.min(position.wanted, findsMax)) return tell('paused');
    const node = nodes[position.node];
    const { cursor, names } = await step(search, position.cursor, targets[position.node]).catch(
      (error: unknown) => {
        skipped.push(skippedNode(node, error));
        return { cursor: '0', names: [] };
      },
    );
    // Keep these keys even if the search was stopped meanwhile, as the cursor moves past them.
    for (const name of names) {
      if (position.names.has(name)) continue;
      position.names.add(name);
      found.push({ name, node });
    }
    position.looked += stepKeys;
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

/**
 * Returns a description of a cluster node that could not be scanned, so that the search can
 * continue with the other nodes. Outside a cluster, rethrows `error`.
 */
export function skippedNode(node: string | undefined, error: unknown): Missing {
  if (node === undefined) throw error;
  return { node, why: textOf(error).replace(/^ERR /, '') };
}

async function step(
  { pattern, type }: Search,
  cursor: string,
  target: CommandTarget,
): Promise<{ cursor: string; names: string[] }> {
  const match = pattern === '*' ? [] : ['MATCH', pattern];
  const only = type === '' ? [] : ['TYPE', type];
  const reply = await runOne(['SCAN', cursor, ...match, 'COUNT', stepKeys, ...only], target);
  const [next, names] = listOf(reply);
  return { cursor: bytesOf(next), names: listOf(names).map(bytesOf) };
}

export interface KeyDetails {
  readonly type: string;
  /** -1 if the key has no TTL. */
  readonly expiresMs: number;
  readonly bytes: number;
}

/** Reads the type, TTL and memory usage of keys. Called only for visible rows. */
export async function readDetails(
  keys: readonly FoundKey[],
  database: number,
): Promise<Map<string, KeyDetails>> {
  const details = new Map<string, KeyDetails>();
  const byNode = new Map<string | undefined, string[]>();
  for (const { name, node } of keys) byNode.set(node, [...(byNode.get(node) ?? []), name]);
  for (const [node, names] of byNode) {
    const commands = names.flatMap((name) => [
      ['TYPE', name],
      ['PTTL', name],
      ['MEMORY', 'USAGE', name],
    ]);
    const replies = await run(commands, { node, database });
    names.forEach((name, i) => {
      const [type, expires, size] = replies.slice(3 * i);
      details.set(name, {
        type: bytesOf(type),
        expiresMs: numberOf(expires),
        bytes: numberOf(size),
      });
    });
  }
  return details;
}
