/** The long-running work behind the Memory tab: the scan, the breakdown and the export. */
import { useEffect, useState } from 'preact/hooks';
import { type Breakdown, breakdownOf, type Filter } from '../../model/memory/breakdown.ts';
import { Inventory, type Source } from '../../model/memory/inventory.ts';
import { measureKeys } from '../../model/memory/measure.ts';
import type { Missing } from '../../model/topology.ts';
import { run } from '../api.ts';
import { textOf } from '../hooks.ts';
import type { KeyChanges } from '../key-details.ts';
import { readDatabases, skippedNode, totalKeys, watchSlots } from '../scan.ts';

/** The page draws and handles input after this much work. */
const sliceMs = 15;
const showEveryMs = 150;

export interface Analysis {
  readonly inventory: Inventory;
  /** The number of keys when the scan began, or NaN. */
  readonly expected: number;
  readonly is: 'running' | 'done' | 'stopped';
  readonly error?: string;
  readonly skipped: readonly Missing[];
}

export interface AnalysisState {
  /** Undefined until `start` is called. */
  readonly analysis: Analysis | undefined;
  readonly start: () => void;
  readonly stop: () => void;
  readonly update: (changes: KeyChanges) => void;
}

interface Scope {
  readonly nodes: readonly (string | undefined)[];
  readonly hasTraffic: boolean;
  readonly mayScript: boolean;
}

/** Scans all databases. The result outlives the tab, but not the component that calls this. */
export function useAnalysis(scope: Scope): AnalysisState {
  const [analysis, setAnalysis] = useState<Analysis>();
  const [job, setJob] = useState<{ isStopped: boolean }>();
  useEffect(() => {
    if (job === undefined) return undefined;
    let isCurrent = true;
    void analyze(scope, job, (next) => isCurrent && setAnalysis(next));
    return () => {
      isCurrent = false;
      job.isStopped = true;
    };
  }, [job]);
  const stop = (): void => {
    if (job !== undefined) job.isStopped = true;
  };
  const start = (): void => setJob({ isStopped: false });
  const update = ({ database, keys }: KeyChanges): void => {
    if (analysis?.is === 'running') start();
    else if (analysis)
      setAnalysis({ ...analysis, inventory: analysis.inventory.with(keys, database) });
  };
  return { analysis, start, stop, update };
}

async function analyze(
  { nodes, ...pace }: Scope,
  job: { readonly isStopped: boolean },
  show: (analysis: Analysis) => void,
): Promise<void> {
  const inventory = new Inventory();
  const state = { inventory, expected: Number.NaN, skipped: [] as Missing[] };
  let shownMs = 0;
  const scan = async (source: Source): Promise<void> => {
    const steps = measureKeys({ run: (commands) => run(commands, source), ...pace });
    for await (const { keys } of steps) {
      inventory.add(keys, source);
      if (job.isStopped || inventory.isFull) return;
      if (performance.now() - shownMs < showEveryMs) continue;
      shownMs = performance.now();
      show({ ...state, is: 'running' });
    }
  };
  show({ ...state, is: 'running' });
  try {
    const movedSlots = await watchSlots(nodes);
    const sources = await sourcesOn(nodes);
    state.expected = await totalKeys(sources);
    for (const source of sources) {
      if (job.isStopped || inventory.isFull) break;
      await scan(source).catch((error) => state.skipped.push(skippedNode(source.node, error)));
    }
    state.skipped.push(...(await movedSlots()));
    show({ ...state, is: job.isStopped || inventory.isFull ? 'stopped' : 'done' });
  } catch (error) {
    show({ ...state, is: 'stopped', error: textOf(error) });
  }
  inventory.finish();
}

/** Returns the databases that have keys, in order. Without INFO, only database 0 is known. */
async function sourcesOn(nodes: Scope['nodes']): Promise<Source[]> {
  const sourcesOf = async (node: string | undefined): Promise<Source[]> => {
    const databases = await readDatabases(node).catch(() => [[0]]);
    return databases.map(([database]) => ({ database, node }));
  };
  const sources = await Promise.all(nodes.map(sourcesOf));
  return sources.flat().sort((a, b) => a.database - b.database);
}

export interface Analyzed {
  readonly inventory: Inventory;
  readonly breakdown: Breakdown;
}

/** Returns the previous inventory and its breakdown until the new breakdown is ready. */
export function useBreakdown(inventory: Inventory, filter: Filter): Analyzed | undefined {
  const [analyzed, setAnalyzed] = useState<Analyzed>();
  useEffect(() => {
    let isCurrent = true;
    void inSlices(breakdownOf(inventory, filter), () => isCurrent).then(
      (breakdown) => isCurrent && breakdown && setAnalyzed({ inventory, breakdown }),
    );
    return () => {
      isCurrent = false;
    };
  }, [inventory, filter]);
  return analyzed;
}

export async function download(name: string, pieces: Generator<string, void>): Promise<void> {
  // Converting all pieces at the end would block the page.
  const blobs: Blob[] = [];
  await inSlices(pieces, (piece) => blobs.push(new Blob([piece])) > 0);
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(blobs, { type: 'text/csv' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/** Runs a generator to its end, unless `take` returns false for one of its values. */
async function inSlices<Value, Result>(
  steps: Generator<Value, Result>,
  take: (value: Value) => boolean,
): Promise<Result | undefined> {
  for (let startMs = performance.now(); ;) {
    const step = steps.next();
    if (step.done) return step.value;
    if (!take(step.value)) return undefined;
    if (performance.now() - startMs < sliceMs) continue;
    await new Promise((resolve) => setTimeout(resolve));
    startMs = performance.now();
  }
}
