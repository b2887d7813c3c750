/** The type, TTL and memory usage of single keys: those in sight, and those that were edited. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { detailCommands, detailsOf, type MeasuredKey } from '../model/memory/measure.ts';
import { run } from './api.ts';
import { useUpdate } from './hooks.ts';
import { type FoundKey, sizeSamples } from './scan.ts';

const scrollingMs = 80;

/** The present state of keys that the user has changed. A key that is gone has the type `none`. */
export interface KeyChanges {
  readonly database: number;
  readonly keys: readonly MeasuredKey[];
}

/** With `isExact`, the sizes count all elements, as those of the memory analysis do. */
export function useChanges(
  database: number,
  isExact: boolean,
): { changes: KeyChanges | undefined; reread: (...names: string[]) => void } {
  const [changes, setChanges] = useState<KeyChanges>();
  const reread = (...names: string[]): void => {
    const keys = names.map((name) => ({ name, node: undefined }));
    readDetails(keys, database, isExact ? 0 : sizeSamples).then(
      (read) => setChanges({ database, keys: read }),
      // The key's panel reads it too, and shows the error.
      () => {},
    );
  };
  return { changes, reread };
}

/** Loads the details of keys shortly after they scroll into view, and again after a refresh. */
export function useDetails(
  database: number,
  changes: KeyChanges | undefined,
  refreshes: number,
): { details: ReadonlyMap<string, MeasuredKey>; seen: (keys: readonly FoundKey[]) => void } {
  const [details, setDetails] = useState<ReadonlyMap<string, MeasuredKey>>(new Map());
  const timer = useRef(0);
  const known = useRef(new Map<string, MeasuredKey>());
  const add = (keys: readonly MeasuredKey[]): void => {
    for (const key of keys) known.current.set(key.name, key);
    setDetails(new Map(known.current));
  };
  useEffect(() => {
    known.current = new Map();
    add([]);
  }, [database, refreshes]);
  useUpdate(() => changes?.database === database && add(changes.keys), changes);
  const seen = (keys: readonly FoundKey[]): void => {
    clearTimeout(timer.current);
    const asked = known.current;
    const missing = keys.filter(({ name }) => !asked.has(name));
    if (missing.length === 0) return;
    timer.current = window.setTimeout(() => {
      readDetails(missing, database, sizeSamples).then(
        (more) => asked === known.current && add(more),
        () => {},
      );
    }, scrollingMs);
  };
  return { details, seen };
}

/** Leaves out the keys that the user may not read. */
async function readDetails(
  keys: readonly FoundKey[],
  database: number,
  samples: number,
): Promise<MeasuredKey[]> {
  const details: MeasuredKey[] = [];
  for (const node of new Set(keys.map((key) => key.node))) {
    const names = keys.filter((key) => key.node === node).map(({ name }) => name);
    const target = { node, database, isRedirected: true };
    const replies = await run(
      names.flatMap((name) => detailCommands(name, samples)),
      target,
    );
    details.push(...names.map((name, i) => detailsOf(name, replies.slice(3 * i))));
  }
  return details.filter(({ type }) => type !== '');
}
