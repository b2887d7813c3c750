/** Opens an RDB file, and shows the database in the console's key browser. */
import type { VNode } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import type { Session } from '../../console/view/api.ts';
import { Keys } from '../../console/view/keys.tsx';
import { MayContext } from '../../console/view/may.ts';
import { Failure, Loading } from '../../console/view/parts.tsx';
import { bytes, counted } from '../../replies/units.ts';
import { type DatabaseState, fileBytesMax, type OpenDatabase } from './database.ts';

const session: Session = {
  user: 'default',
  kind: 'server',
  version: '',
  address: '127.0.0.1:6379',
  name: '',
  commands: [],
};

const mayAll = (): boolean => true;

export function FileView({
  database,
  query,
}: {
  database: DatabaseState;
  query: URLSearchParams;
}): VNode {
  const { cancel, current, loading, open, problem } = database;
  const input = useRef<HTMLInputElement>(null);
  const take = (file: File | undefined): void => file && open(file);
  const dropped = (event: DragEvent): void => {
    event.preventDefault();
    take(event.dataTransfer?.files[0]);
  };
  const chosen = ({ currentTarget }: { currentTarget: HTMLInputElement }): void => {
    take(currentTarget.files?.[0]);
    currentTarget.value = '';
  };
  // A new database starts at the top of its keys, not at the selection in the previous one.
  const first = useRef(current?.number ?? 1).current;
  const selection = useMemo(() => {
    const shown = new URLSearchParams(current?.number === first ? query : undefined);
    if (!shown.has('db')) shown.set('db', String(current?.firstDatabase ?? 0));
    return shown;
  }, [current, query]);
  return (
    <section
      class="file"
      aria-label="RDB file"
      onDragOver={(event) => event.preventDefault()}
      onDrop={dropped}
    >
      <header>
        <div class="intro">
          <h1>Look inside a dump.rdb</h1>
          <p>
            Choose or drop a file from Redis, Valkey or Starling, of up to {bytes(fileBytesMax)}. It
            is read in this tab, and never leaves your machine.
          </p>
        </div>
        <div class="bar">
          <input type="file" hidden ref={input} onChange={chosen} />
          <button type="button" class="main" onClick={() => input.current?.click()}>
            Choose a file
          </button>
          {loading ? (
            <>
              <label for="progress">Loading {loading.file.name}</label>
              <progress id="progress" value={loading.share} />
              <button type="button" onClick={cancel}>
                Cancel
              </button>
            </>
          ) : (
            <span role="status">{current && summaryOf(current)}</span>
          )}
        </div>
        {problem !== '' && <Failure text={problem} />}
      </header>
      <MayContext.Provider value={mayAll}>
        {current ? (
          <Keys key={current.number} session={session} query={selection} hasTraffic={false} />
        ) : (
          <Loading what="the server" />
        )}
      </MayContext.Provider>
    </section>
  );
}

function summaryOf({ expiredKeys, file, keys }: OpenDatabase): string {
  if (file === undefined) return 'Until then, this is the sample data of the prompt.';
  const expired = expiredKeys === 0 ? '' : ` Skipped ${counted(expiredKeys, 'expired key')}.`;
  return `Loaded ${counted(keys, 'key')} from ${file.name} (${bytes(file.size)}).${expired}`;
}
