/** The Memory tab: what uses the memory, by prefix, type, TTL and database, and key by key. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { bytes, counted, grouped, micros } from '../../../../common/replies/units.ts';
import { typeLabel } from '../../model/key-types.ts';
import type { Breakdown, Filter } from '../../model/memory/breakdown.ts';
import { keysCsv, totalsCsv } from '../../model/memory/csv.ts';
import type { Inventory, InventoryKey } from '../../model/memory/inventory.ts';
import { Pager } from '../pager.tsx';
import { Action, Bytes, Failure, Incomplete, Loading } from '../parts.tsx';
import { Table } from '../table.tsx';
import { FilterBar, Totals } from './totals.tsx';
import { type Analysis, type AnalysisState, download, useBreakdown } from './work.ts';

const pageKeys = 100;

export interface MemoryProps {
  readonly state: AnalysisState;
  /** Says whose memory is measured. */
  readonly note: string;
  readonly openId: string | undefined;
  readonly show: (key: InventoryKey) => void;
}

export function Memory({ note, state: { analysis, start, stop }, ...list }: MemoryProps): VNode {
  useEffect(() => {
    if (analysis === undefined) start();
  }, []);
  if (analysis === undefined) return <Loading what="keys" />;
  const { error, expected, inventory, is, skipped } = analysis;
  const share = expected > 0 ? { value: inventory.size / expected } : {};
  return (
    <div class="memory">
      {error && <Failure text={error} />}
      <Incomplete skipped={skipped} />
      <div class="bar">
        {is === 'running' && <progress aria-label="Keys measured" {...share} />}
        <span role="status" class={is === 'stopped' ? 'warn' : undefined}>
          {statusOf(analysis)}
        </span>
        <button type="button" class="plain" onClick={is === 'running' ? stop : start}>
          {is === 'running' ? 'Stop' : 'Measure again'}
        </button>
      </div>
      <p class="quiet">{note}</p>
      {is !== 'running' && inventory.size > 0 && <Results inventory={inventory} {...list} />}
    </div>
  );
}

function statusOf({ expected, inventory, is, skipped }: Analysis): string {
  const { isFull, size, totalBytes } = inventory;
  if (is === 'done' && size === 0) return 'No keys were found.';
  const keys = `${grouped(size)} ${size === 1 ? 'key' : 'keys'}`;
  if (is === 'done') {
    return `Measured ${skipped.length === 0 ? 'all ' : ''}${keys}: ${bytes(totalBytes)}.`;
  }
  const part = expected >= size ? `${grouped(size)} of ${grouped(expected)} keys` : keys;
  if (is === 'running') return `Measuring: ${part}`;
  const why = isFull ? 'The page cannot hold more keys' : 'The scan was stopped';
  return `${why}, so the totals cover only ${part}.`;
}

type ResultsProps = Pick<MemoryProps, 'openId' | 'show'> & { readonly inventory: Inventory };

function Results({ inventory: latest, ...list }: ResultsProps): VNode {
  const [filter, setFilter] = useState<Filter>({ separator: ':' });
  const analyzed = useBreakdown(latest, filter);
  if (analyzed === undefined) return <Loading what="the totals" />;
  const { breakdown, inventory } = analyzed;
  const isBusy = breakdown.filter !== filter || inventory !== latest;
  const hasDatabases = inventory.sources[0].database !== inventory.sources.at(-1)?.database;
  const shared = { breakdown, filter: setFilter };
  // Each new breakdown starts on the first page of its lists.
  const id = JSON.stringify(breakdown.filter);
  return (
    <>
      <div class="bar">
        <FilterBar filter={filter} change={setFilter} />
        <Action label="Export totals" run={() => download('totals.csv', totalsCsv(breakdown))} />
        <Action
          label="Export keys"
          run={() => download('keys.csv', keysCsv(inventory, breakdown))}
        />
      </div>
      <div class={isBusy ? 'facets stale' : 'facets'} aria-busy={isBusy}>
        <Totals key={id} facet="prefix" {...shared} />
        <Totals facet="type" {...shared} />
        <Totals facet="ttl" {...shared} />
        {hasDatabases && <Totals facet="database" {...shared} />}
        <KeysBySize key={`keys ${id}`} {...{ breakdown, hasDatabases, inventory }} {...list} />
      </div>
    </>
  );
}

type ListProps = ResultsProps & { readonly breakdown: Breakdown; readonly hasDatabases: boolean };

function KeysBySize({ breakdown, hasDatabases, inventory, openId, show }: ListProps): VNode {
  const [page, setPage] = useState(0);
  const { keys } = breakdown;
  const rows = keys.slice(page * pageKeys, (page + 1) * pageKeys).map((i) => inventory.keyAt(i));
  const ttlOf = ({ ttlMs }: InventoryKey): string => (ttlMs < 0 ? 'none' : micros(ttlMs * 1000));
  const databaseOf = ({ database }: InventoryKey): number => database;
  const database = { title: 'DB', width: '3.4rem', isNumber: true, cell: databaseOf };
  return (
    <section class="stack by-size">
      <h2>
        Largest first{' '}
        <span class="quiet">
          {counted(keys.length, 'key')}, {bytes(breakdown.bytes)}
        </span>
      </h2>
      <Table
        key={page}
        label="Keys by size"
        rows={rows}
        idOf={(key) => `${key.database} ${key.name}`}
        open={show}
        openId={openId}
        columns={[
          { title: 'Key', cell: (key) => <Bytes of={key.name} max={160} /> },
          ...(hasDatabases ? [database] : []),
          { title: 'Type', width: '7.4rem', isExtra: true, cell: (key) => typeLabel(key.type) },
          { title: 'Memory', width: '5.8rem', isNumber: true, cell: (key) => bytes(key.bytes) },
          { title: 'TTL', width: '7.4rem', isNumber: true, cell: ttlOf },
        ]}
      />
      <Pager
        label="Pages of keys"
        page={page}
        pages={Math.ceil(keys.length / pageKeys)}
        choose={setPage}
      />
    </section>
  );
}
