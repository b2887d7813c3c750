/** Opens an RDB file or an AOF, and shows the database in the console's key browser. */
import type { VNode } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { bytes } from '../../../common/replies/units.ts';
import type { Session } from '../../console/view/api.ts';
import { Keys } from '../../console/view/keys.tsx';
import { MayContext } from '../../console/view/may.ts';
import { Failure, Loading } from '../../console/view/parts.tsx';
import { loadedText, memoryNote, originText } from '../model/file-texts.ts';
import type { LoadedFile } from '../model/messages.ts';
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
  const take = (files: FileList | null | undefined): void => {
    if (files?.length) open([...files]);
  };
  const dropped = (event: DragEvent): void => {
    event.preventDefault();
    take(event.dataTransfer?.files);
  };
  const chosen = ({ currentTarget }: { currentTarget: HTMLInputElement }): void => {
    take(currentTarget.files);
    currentTarget.value = '';
  };
  // A new database starts at the top of its keys, not at the selection in the previous one.
  const first = useRef(current?.number ?? 1).current;
  const selection = useMemo(() => {
    const shown = new URLSearchParams(current?.number === first ? query : undefined);
    if (!shown.has('db')) shown.set('db', String(current?.firstDatabase ?? 0));
    if (!shown.has('tab') && !shown.has('key') && current?.file) shown.set('tab', 'memory');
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
        {!current?.file && <Intro />}
        <div class="bar">
          <input type="file" hidden multiple ref={input} onChange={chosen} />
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
        {current?.loaded && !loading && <Origin file={current.loaded} warning={current.warning} />}
        {problem !== '' && <Failure text={problem} />}
      </header>
      <MayContext.Provider value={mayAll}>
        {current ? (
          <Keys
            key={current.number}
            session={session}
            query={selection}
            hasTraffic={false}
            memoryNote={memoryNote(current.loaded)}
          />
        ) : (
          <Loading what="the server" />
        )}
      </MayContext.Provider>
    </section>
  );
}

function Intro(): VNode {
  return (
    <div class="intro">
      <h1>What uses my memory?</h1>
      <p>
        Choose or drop a dump.rdb or an AOF from Redis, Valkey or Starling, of up to{' '}
        {bytes(fileBytesMax)}. It is read in this tab, and never leaves your machine.
      </p>
    </div>
  );
}

function Origin({ file, warning }: { file: LoadedFile; warning: string }): VNode {
  return (
    <p class="quiet origin">
      {originText(file)} <span class="warn">{warning}</span>
    </p>
  );
}

function summaryOf(database: OpenDatabase): string {
  const { file } = database;
  return file ? loadedText(database, file) : 'Until then, this is the sample data of the prompt.';
}
