/**
 * The Search view: the search indexes of a database, and the definition and indexing failures of
 * the selected index.
 */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { byteText } from '../../../common/base/byte-text.ts';
import { bytesOf, listOf } from '../../../common/replies/reply.ts';
import { bytes, count, grouped } from '../../../common/replies/units.ts';
import { failuresOf, type IndexInfo, indexInfo } from '../model/search.ts';
import { run, runOne } from './api.ts';
import type { ViewProps } from './app.tsx';
import { noteInLink, useLoaded } from './hooks.ts';
import { Databases } from './keys.tsx';
import { useMay } from './may.ts';
import { Pager } from './pager.tsx';
import { Bytes, Empty, Fact, Failure, KeyLink, Loading, Tabs } from './parts.tsx';
import { type IndexProps, QueryPanel } from './search-query.tsx';
import { type Column, Table } from './table.tsx';

const rowsPerPage = 50;
const buildingEveryMs = 2000;
/**
 * In its list of failures, the server shortens key names that are longer than this. A shortened
 * name cannot be used as a link to the key.
 */
const failedKeyBytesMax = 512;

export function Search({ query, session }: ViewProps): VNode {
  const [database, setDatabase] = useState(Number(query.get('db') ?? 0));
  const [open, setOpen] = useState(query.get('index') ?? undefined);
  const isCluster = session.kind === 'cluster';
  const may = useMay();
  const show = (index: string | undefined, db = database): void => {
    setOpen(index);
    setDatabase(db);
    noteInLink('search', { db: db || '', index: index ?? '' });
  };
  return (
    <div class={open === undefined ? 'split' : 'split has-open'}>
      <section class="side" aria-label="Indexes">
        <div class="bar">
          <h2>Indexes</h2>
          {!isCluster && <Databases chosen={database} choose={(db) => show(undefined, db)} />}
        </div>
        {may('ft._list') ? (
          <IndexList key={database} database={database} open={open} show={show} />
        ) : (
          <label class="field">
            Listing indexes requires permission to run FT._LIST. Enter the name of an index:
            <input onChange={(event) => show(byteText(event.currentTarget.value) || undefined)} />
          </label>
        )}
      </section>
      <section class="detail" aria-label="Index">
        {open === undefined ? (
          <Empty>Select an index to query it and to see its indexing failures.</Empty>
        ) : (
          <IndexPanel
            key={`${database} ${open}`}
            name={open}
            database={database}
            close={() => show(undefined)}
          />
        )}
      </section>
    </div>
  );
}

const indexColumns: readonly Column<IndexInfo>[] = [
  { title: 'Index', cell: ({ name }) => <Bytes of={name} /> },
  {
    title: 'State',
    width: '7.4rem',
    cell: ({ error, state }) => (
      <span class={state === 'ready' ? undefined : 'warn'} title={error}>
        {state}
      </span>
    ),
  },
  { title: 'Keys', width: '4.6rem', isNumber: true, cell: ({ documents }) => count(documents) },
  {
    title: 'Failures',
    width: '5.4rem',
    isNumber: true,
    cell: ({ failures }) => <span class={failures > 0 ? 'bad' : undefined}>{count(failures)}</span>,
  },
];

interface ListProps {
  readonly database: number;
  readonly open: string | undefined;
  readonly show: (index: string) => void;
}

function IndexList({ database, open, show }: ListProps): VNode {
  const [page, setPage] = useState(0);
  const { again, error, value } = useLoaded(async () => {
    const all = listOf(await runOne(['FT._LIST'], { database })).map(bytesOf);
    const names = all.sort().slice(page * rowsPerPage, (page + 1) * rowsPerPage);
    const commands = names.map((name) => ['FT.INFO', name]);
    const replies = await run(commands, { database });
    return { total: all.length, rows: names.map((name, i) => indexInfo(name, replies[i])) };
  }, [page]);
  if (error) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="indexes" />;
  return (
    <>
      {value.total === 0 ? (
        <Empty>This database has no indexes. Create one with FT.CREATE.</Empty>
      ) : (
        <Table
          label="Indexes"
          rows={value.rows}
          idOf={({ name }) => name}
          open={({ name }) => show(name)}
          openId={open}
          columns={indexColumns}
        />
      )}
      <div class="bar">
        <Pager
          label="Pages of indexes"
          page={page}
          pages={Math.ceil(value.total / rowsPerPage)}
          choose={setPage}
        />
        <button type="button" class="plain" onClick={again}>
          Refresh list
        </button>
      </div>
    </>
  );
}

interface PanelProps {
  readonly name: string;
  readonly database: number;
  readonly close: () => void;
}

function IndexPanel({ close, database, name }: PanelProps): VNode {
  const [tab, setTab] = useState('query');
  const [isBuilding, setBuilding] = useState(false);
  const { again, error, value } = useLoaded(
    async () => {
      const index = indexInfo(name, (await run([['FT.INFO', name]], { database }))[0]);
      if (index.error !== undefined) throw new Error(index.error);
      setBuilding(index.isBuilding);
      return index;
    },
    [],
    isBuilding ? buildingEveryMs : 0,
  );
  const link = (key: string): VNode => <KeyLink name={key} database={database} />;
  const index = error ? undefined : value;
  return (
    <>
      <header class="bar">
        <button type="button" class="plain back" onClick={close} aria-label="Close index">
          ✕
        </button>
        <h2>
          <Bytes of={name} />
        </h2>
        <button type="button" class="plain" onClick={again}>
          Refresh
        </button>
      </header>
      {error && <Failure text={error} again={again} />}
      {!error && index === undefined && <Loading what="the index" />}
      {index && (
        <>
          <Definition index={index} />
          <Tabs
            label="Index details"
            tabs={{ query: 'Query', failures: `Failures (${count(index.failures)})` }}
            chosen={tab}
            choose={setTab}
          />
          {tab === 'query' && <QueryPanel index={index} database={database} link={link} />}
          {tab === 'failures' && <Failures index={index} database={database} link={link} />}
        </>
      )}
    </>
  );
}

function Definition({ index }: { index: IndexInfo }): VNode {
  return (
    <>
      <dl class="facts">
        <Fact name="State">{index.state}</Fact>
        <Fact name="Indexed keys">{grouped(index.documents)}</Fact>
        <Fact name="Memory">{bytes(index.bytes)}</Fact>
        <Fact name="Key type">{index.keyType}</Fact>
        <Fact name="Prefixes">
          {index.prefixes.map((prefix) => (
            <p key={prefix}>{prefix === '' ? 'all keys' : <Bytes of={prefix} />}</p>
          ))}
        </Fact>
        {index.filter !== '' && (
          <Fact name="Filter">
            <Bytes of={index.filter} />
          </Fact>
        )}
      </dl>
      <ul class="rules" aria-label="Fields">
        {index.fields.map(({ name, type }) => (
          <li key={name}>
            <Bytes of={name} max={60} /> <span class="quiet">{type}</span>
          </li>
        ))}
      </ul>
    </>
  );
}

function Failures({ database, index, link }: IndexProps): VNode {
  const [page, setPage] = useState(0);
  const { again, error, value } = useLoaded(
    async () => failuresOf(await runOne(['FT.INFO', index.name, 'FAILURES'], { database })),
    [index],
  );
  if (error) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="failures" />;
  const pages = Math.ceil(value.length / rowsPerPage);
  return (
    <>
      <p class="quiet">
        {index.failures === 0 && value.length === 0
          ? 'No key has failed to be indexed.'
          : 'Queries do not find keys that failed. The list has the latest keys that still fail and that you may read. The count also includes earlier failures.'}
      </p>
      <Pager label="Pages of failures" page={page} pages={pages} choose={setPage} />
      <ul class="hits" aria-label="Indexing failures">
        {value.slice(page * rowsPerPage, (page + 1) * rowsPerPage).map(({ field, key, reason }) => (
          <li key={key}>
            {key.length < failedKeyBytesMax ? link(key) : <Bytes of={key} />}
            <dl>
              <Fact name="Field">
                <Bytes of={field} />
              </Fact>
              <Fact name="Reason">
                <span class="bad words">
                  <Bytes of={reason} max={600} />
                </span>
              </Fact>
            </dl>
          </li>
        ))}
      </ul>
    </>
  );
}
