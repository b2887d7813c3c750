/** Runs a query on a search index and shows one page of its results. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { shownText } from '../../../common/replies/text.ts';
import { grouped, unknown } from '../../../common/replies/units.ts';
import { type IndexInfo, type Query, readResults, resultsPerPage } from '../model/search.ts';
import { runOne } from './api.ts';
import { noteInLink, readRoute, useLoaded } from './hooks.ts';
import { Pager } from './pager.tsx';
import { Bytes, Empty, Fact, Failure, Loading } from './parts.tsx';

export interface IndexProps {
  readonly index: IndexInfo;
  readonly database: number;
  /** Renders a link to a key. */
  readonly link: (key: string) => VNode;
}

/**
 * The query is kept in the URL, so that the browser's Back button returns to the results after the
 * user has opened a key.
 */
function queryInLink(): Query | undefined {
  const { query } = readRoute();
  const text = query.get('q');
  if (text === null) return undefined;
  return { text, dialect: query.get('dialect') ?? '', page: Number(query.get('page')) || 0 };
}

export function QueryPanel(props: IndexProps): VNode {
  const { database, index } = props;
  const [query, setQuery] = useState(queryInLink);
  const [text, setText] = useState(unicodeText(query?.text ?? ''));
  const [dialect, setDialect] = useState(query?.dialect ?? '');
  const ask = (next: Query): void => {
    setQuery(next);
    const own = { q: next.text, dialect: next.dialect, page: next.page || '' };
    noteInLink('search', { db: database || '', index: index.name, ...own });
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    ask({ text: byteText(text.trim()) || '*', dialect, page: 0 });
  };
  return (
    <>
      <form class="bar" onSubmit={submit}>
        <input
          type="search"
          class="wide"
          aria-label="Query"
          placeholder="Query, such as * or @price:[10 50]"
          spellcheck={false}
          autocapitalize="none"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <select
          aria-label="Dialect"
          value={dialect}
          onChange={(event) => setDialect(event.currentTarget.value)}
        >
          <option value="">Default dialect</option>
          {['1', '2', '3', '4'].map((number) => (
            <option key={number} value={number}>
              Dialect {number}
            </option>
          ))}
        </select>
        <button type="submit" class="main">
          Search
        </button>
      </form>
      {/* A query sent during indexing would block, delaying this session's other requests. */}
      {index.isBuilding && <Empty>Queries run once the index has been built.</Empty>}
      {!index.isBuilding && query && <ResultPage {...props} query={query} ask={ask} />}
    </>
  );
}

interface ResultProps extends IndexProps {
  readonly query: Query;
  readonly ask: (query: Query) => void;
}

function ResultPage({ ask, database, index, link, query }: ResultProps): VNode {
  const { again, error, isLoading, value } = useLoaded(
    () => readResults((command) => runOne(command, { database }), index, query),
    [index, query],
  );
  if (error) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="results" />;
  const { hits, total, warnings } = value;
  return (
    <>
      {warnings.map((warning) => (
        <p key={warning} class="warn" role="alert">
          {shownText(warning)}
        </p>
      ))}
      <div class="bar">
        <p class="status" role="status">
          {grouped(total)} {total === 1 ? 'match' : 'matches'}
        </p>
        <Pager
          label="Pages of results"
          page={query.page}
          pages={Math.ceil(total / resultsPerPage)}
          choose={(page) => ask({ ...query, page })}
        />
      </div>
      <ul class={isLoading ? 'hits stale' : 'hits'} aria-label="Results">
        {hits.map(({ fields, key, score }) => (
          <li key={key}>
            {link(key)}{' '}
            <span class="quiet">
              score {Number.isNaN(score) ? unknown : Number(score.toPrecision(4))}
            </span>
            <dl>
              {fields.map(([name, content]) => (
                <Fact key={name} name={shownText(name, 60)}>
                  <Bytes of={content} max={300} />
                </Fact>
              ))}
            </dl>
          </li>
        ))}
      </ul>
    </>
  );
}
