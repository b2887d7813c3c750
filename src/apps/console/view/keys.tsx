/** The Keys view: keys grouped by prefix, and the value of the selected key. */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { shownText } from '../../../common/replies/text.ts';
import { bytes, count, counted, micros } from '../../../common/replies/units.ts';
import { containers } from '../model/containers.ts';
import type { Group } from '../model/groups.ts';
import { type Filter, filterOf, keyFilter } from '../model/key-filter.ts';
import { moduleTypes, typeLabel } from '../model/key-types.ts';
import type { MeasuredKey } from '../model/memory/measure.ts';
import { readTopology, type Session } from './api.ts';
import type { ViewProps } from './app.tsx';
import { noteInLink, readRoute, useLoaded, useUpdate } from './hooks.ts';
import { KeyPanel } from './key.tsx';
import { type KeyChanges, useChanges, useDetails } from './key-details.ts';
import { BusyKeys, LargeKeys } from './large-keys.tsx';
import { useMay } from './may.ts';
import { Memory } from './memory/memory.tsx';
import { useAnalysis } from './memory/work.ts';
import {
  Bytes,
  Empty,
  Failure,
  Incomplete,
  Loading,
  Prefixes,
  RefreshButton,
  Tabs,
} from './parts.tsx';
import { type FoundKey, readDatabases, type Scan, useScan } from './scan.ts';
import { type Column, Table } from './table.tsx';

const types = ['string', ...Object.keys(containers), ...moduleTypes.keys()];
const nodesEveryMs = 5000;
const typingMs = 250;
const liveNote =
  'Sizes are those of MEMORY USAGE with all elements counted. They leave out the overhead of the ' +
  'server, such as client buffers and search indexes.';

export interface KeyScope {
  readonly database: number;
  readonly nodes: readonly (string | undefined)[];
  readonly hasTraffic: boolean;
}

export interface KeysProps extends ViewProps {
  /** False if no application uses the server, which then has no hot keys. */
  readonly hasTraffic?: boolean;
  /** Says whose memory the Memory tab measures. */
  readonly memoryNote?: string;
}

export function Keys({
  hasTraffic = true,
  memoryNote = liveNote,
  query,
  session,
}: KeysProps): VNode {
  const [tab, setTab] = useState(query.get('tab') ?? 'all');
  const [database, setDatabase] = useState(Number(query.get('db') ?? 0));
  const [open, setOpen] = useState(query.get('key') ?? undefined);
  const [refreshes, setRefreshes] = useState(0);
  const isCluster = session.kind === 'cluster';
  const may = useMay();
  const nodes = useNodes(isCluster);
  const analysis = useAnalysis({ nodes: nodes.value ?? [], hasTraffic, mayScript: may('eval_ro') });
  const { changes, reread } = useChanges(database, tab !== 'all' || !!analysis.analysis);
  useEffect(() => changes && analysis.update(changes), [changes]);
  if (nodes.value === undefined) {
    return nodes.error ? (
      <Failure text={nodes.error} again={nodes.again} />
    ) : (
      <Loading what="keys" />
    );
  }
  const list = { target: { database, nodes: nodes.value, hasTraffic }, changes, open };
  const show = (name: string | undefined, db = database): void => {
    setOpen(name);
    setDatabase(db);
    changeLink({ db: db || '', key: name ?? '' });
  };
  const choose = (next: string): void => {
    setTab(next);
    changeLink({ tab: next });
  };
  const refresh = (): void => setRefreshes(refreshes + 1);
  const tabs = { all: 'All', memory: 'Memory', large: 'Largest' };
  return (
    <div class={`split tab-${tab}${open === undefined ? '' : ' has-open'}`}>
      <section class="side" aria-label="Keys">
        <div class="bar">
          <Tabs
            label="Key list"
            tabs={hasTraffic && may('hotkeys|start') ? { ...tabs, busy: 'Hot keys' } : tabs}
            {...{ choose, chosen: tab }}
          />
          {!isCluster && tab !== 'memory' && (
            <Databases
              chosen={database}
              choose={(db) => show(undefined, db)}
              inputs={[changes, refreshes]}
            />
          )}
        </div>
        {tab === 'all' && <KeyList {...list} {...{ refresh, refreshes, show }} />}
        {tab === 'memory' && (
          <Memory
            state={analysis}
            note={memoryNote}
            openId={open === undefined ? undefined : `${database} ${open}`}
            show={(key) => show(key.name, key.database)}
          />
        )}
        {tab === 'large' && <LargeKeys key={refreshes} {...list} {...{ refresh, show }} />}
        {tab === 'busy' && <BusyKeys {...list} show={show} />}
      </section>
      <Detail {...{ database, open, reread, session, show }} />
    </div>
  );
}

type DetailProps = Pick<ListProps, 'open' | 'show'> & {
  readonly database: number;
  readonly session: Session;
  readonly reread: (...names: string[]) => void;
};

function Detail({ database, open, reread, session, show }: DetailProps): VNode {
  return (
    <section class="detail" aria-label="Key">
      {open !== undefined ? (
        <KeyPanel
          key={`${database} ${open}`}
          name={open}
          database={database}
          session={session}
          changed={() => reread(open)}
          close={() => show(undefined)}
          renamed={(name) => {
            reread(open, name);
            show(name);
          }}
        />
      ) : (
        <Empty>Select a key to see its value.</Empty>
      )}
    </section>
  );
}

function changeLink(changes: Readonly<Record<string, string | number>>): void {
  noteInLink('keys', { ...Object.fromEntries(readRoute().query), ...changes });
}

/** Returns the nodes to scan. In a cluster, these are the primaries. */
function useNodes(isCluster: boolean): ReturnType<typeof useLoaded<(string | undefined)[]>> {
  return useLoaded(
    async () => {
      if (!isCluster) return [undefined];
      const { nodes } = await readTopology();
      // A failed primary that was replaced is still listed as a primary, but has no slots or keys.
      // A new one has keys as soon as it imports its first slot.
      return nodes
        .filter(
          ({ role, slots, state }) =>
            role === 'primary' && (slots.length > 0 || state === 'online'),
        )
        .map((node) => node.address)
        .sort();
    },
    [isCluster],
    isCluster ? nodesEveryMs : 0,
  );
}

interface DatabasesProps {
  readonly chosen: number;
  readonly choose: (database: number) => void;
  /** The numbers of keys are read again when these change. */
  readonly inputs?: readonly unknown[];
}

export function Databases({ choose, chosen, inputs = [] }: DatabasesProps): VNode {
  const loaded = useLoaded(() => readDatabases(), inputs);
  const value = loaded.error === undefined ? loaded.value : undefined;
  const empty = value === undefined ? Number.NaN : 0;
  const known = new Map([[0, empty], [chosen, empty], ...(value ?? [])]);
  return (
    <label class="extra">
      <span class="hidden">Database</span>
      <select value={chosen} onChange={(event) => choose(Number(event.currentTarget.value))}>
        {[...known].map(([id, keys]) => (
          <option key={id} value={id}>
            db {id} · {counted(keys, 'key')}
          </option>
        ))}
      </select>
    </label>
  );
}

interface ListProps {
  readonly target: KeyScope;
  readonly changes: KeyChanges | undefined;
  readonly open: string | undefined;
  readonly show: (name: string | undefined) => void;
  readonly refreshes: number;
  readonly refresh: () => void;
}

function KeyList({ changes, open, refresh, refreshes, show, target }: ListProps): VNode {
  // The URL has the latest filter, also after a visit to another tab.
  const [{ query }] = useState(readRoute);
  const { choose, filter, text, typed } = useFilter(query);
  const [type, setType] = useState(query.get('type') ?? '');
  useEffect(() => {
    changeLink({ db: target.database || '', prefix: '', pattern: '', ...filter, type });
  }, [filter, type, target.database]);
  const { prefix = '' } = filter;
  const { more, repeat, scan, stop } = useScan({
    filter: keyFilter(filter),
    prefix,
    type,
    ...target,
  });
  const { rows } = scan;
  const { details, seen } = useDetails(target.database, changes, refreshes);
  useUpdate(repeat, refreshes);
  useUpdate(() => {
    if (changes?.keys.some(({ type }) => type === 'none')) repeat();
  }, changes);
  const isComplete = scan.is === 'done' && scan.skipped.length === 0 && scan.earlier === 0;
  return (
    <>
      <div class="bar">
        <input
          type="search"
          class="wide"
          placeholder="Prefix or pattern (*)"
          aria-label="Key prefix or pattern"
          spellcheck={false}
          autocapitalize="none"
          value={text}
          onInput={(event) => typed(event.currentTarget.value)}
        />
        <TypeFilter type={type} setType={setType} />
        <RefreshButton refresh={refresh} />
      </div>
      <Prefixes prefix={prefix} choose={choose} />
      {scan.error && <Failure text={scan.error} again={more} />}
      <Incomplete skipped={scan.skipped} />
      {rows.length === 0 && isComplete ? (
        <Empty>{scan.total === 0 ? 'This database is empty.' : 'No keys match.'}</Empty>
      ) : (
        <Table
          label="Keys"
          rows={rows}
          idOf={(row) => ('prefix' in row ? `group ${row.prefix}` : `key ${row.name}`)}
          open={(row) => ('prefix' in row ? choose(row.prefix) : show(row.name))}
          openId={open === undefined ? undefined : `key ${open}`}
          seen={(shown) => seen(shown.filter((row): row is FoundKey => !('prefix' in row)))}
          columns={keyColumns(prefix, details, isComplete)}
        />
      )}
      <ScanStatus scan={scan} more={more} stop={stop} />
    </>
  );
}

function ScanStatus({
  more,
  scan,
  stop,
}: {
  scan: Scan;
  more: () => void;
  stop: () => void;
}): VNode {
  const { earlier, found, is, looked, total } = scan;
  const label = { running: 'Stop', paused: 'Continue', full: 'Next keys', done: '', failed: '' }[
    is
  ];
  return (
    <p class="status" role="status">
      {count(found)} found{earlier > 0 && ` after the first ${count(earlier)}`}
      {total >= 0 && `; scanned ${count(looked)} of ${counted(total, 'key')}`}{' '}
      {label !== '' && (
        <button type="button" onClick={is === 'running' ? stop : more}>
          {label}
        </button>
      )}
    </p>
  );
}

function TypeFilter({ setType, type }: { type: string; setType: (type: string) => void }): VNode {
  return (
    <select aria-label="Type" value={type} onChange={(event) => setType(event.currentTarget.value)}>
      <option value="">All types</option>
      {types.map((name) => (
        <option key={name} value={name}>
          {typeLabel(name)}
        </option>
      ))}
    </select>
  );
}

/**
 * Holds the state of the key filter. Typed input is debounced. The filter is stored separately from
 * the text of the input field, because a prefix chosen from the list may contain bytes that cannot
 * be typed.
 */
function useFilter(query: URLSearchParams): {
  text: string;
  filter: Filter;
  typed: (text: string) => void;
  choose: (prefix: string) => void;
} {
  const [filter, setFilter] = useState<Filter>(() => {
    const pattern = query.get('pattern');
    return pattern ? { pattern } : { prefix: query.get('prefix') ?? '' };
  });
  const [text, setText] = useState(() =>
    shownText(filter.pattern ?? filter.prefix ?? '', Infinity),
  );
  const timer = useRef(0);
  const typed = (now: string): void => {
    setText(now);
    clearTimeout(timer.current);
    timer.current = window.setTimeout(() => setFilter(filterOf(now)), typingMs);
  };
  const choose = (prefix: string): void => {
    clearTimeout(timer.current);
    setText(shownText(prefix, Infinity));
    setFilter({ prefix });
  };
  return { text, filter, typed, choose };
}

type KeyRow = Group | FoundKey;

function keyColumns(
  prefix: string,
  details: ReadonlyMap<string, MeasuredKey>,
  isAll: boolean,
): Column<KeyRow>[] {
  const detail = (row: KeyRow): MeasuredKey | undefined =>
    'prefix' in row ? undefined : details.get(row.name);
  const start = prefix.slice(0, prefix.lastIndexOf(':') + 1);
  return [
    {
      title: 'Key',
      cell: (row) =>
        'prefix' in row ? (
          <>
            <span class="quiet">▸ {start === '' ? '' : '…'}</span>
            <Bytes of={row.prefix.slice(start.length)} max={160} />
            <span class="quiet">
              {' '}
              {count(row.count)}
              {isAll ? '' : ' or more'}
            </span>
          </>
        ) : (
          <Bytes of={row.name} max={160} />
        ),
    },
    {
      title: 'Type',
      width: '7.4rem',
      isExtra: true,
      cell: (row) => typeLabel(detail(row)?.type ?? ''),
    },
    { title: 'Memory', width: '5.6rem', isNumber: true, cell: (row) => sizeOf(detail(row)) },
    { title: 'TTL', width: '7.4rem', isNumber: true, cell: (row) => expiryOf(detail(row)) },
  ];
}

function sizeOf(details: MeasuredKey | undefined): string {
  return details === undefined ? '' : bytes(details.bytes);
}

function expiryOf(details: MeasuredKey | undefined): string {
  if (details === undefined || details.ttlMs === -1) return '';
  return details.ttlMs < 0 ? 'deleted' : micros(details.ttlMs * 1000);
}
