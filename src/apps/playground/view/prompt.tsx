/** The first view: a prompt on the server in this page, with commands to try. */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { byteText } from '../../../common/base/byte-text.ts';
import { splitWords } from '../../../common/base/words.ts';
import { counted } from '../../../common/replies/units.ts';
import { withEntry } from '../../console/model/transcript.ts';
import { linkTo, textOf } from '../../console/view/hooks.ts';
import { Failure } from '../../console/view/parts.tsx';
import { CommandLine } from '../../console/view/prompt.tsx';
import { helpFor } from '../model/help.ts';
import type { Exchange } from '../model/messages.ts';
import { examples } from '../model/samples.ts';
import type { DatabaseState, OpenDatabase } from './database.ts';
import { Transcript } from './transcript.tsx';

export interface Prompt {
  readonly exchanges: readonly Exchange[];
  /** Resolves when the command is sent. Its reply appears in `exchanges`. */
  readonly send: (line: string) => Promise<void>;
}

/** The frame holds this state, so that the replies stay while another view is open. */
export function usePrompt(database: OpenDatabase | undefined): Prompt {
  const [exchanges, setExchanges] = useState<readonly Exchange[]>([]);
  const sentTo = useRef({ database, count: 0 });
  // The server's queue is shorter than a paste may be, so each command waits for the one before.
  const latest = useRef<Promise<unknown>>(Promise.resolve());
  useEffect(() => () => database && setExchanges([]), [database]);
  const send = async (line: string): Promise<void> => {
    const words = splitWords(byteText(line));
    if (words === undefined) throw new Error('Unbalanced quotes.');
    if (database === undefined) throw new Error('The server has not started yet.');
    if (words.length === 0) return;
    if (sentTo.current.database !== database) sentTo.current = { database, count: 0 };
    const sent = { number: ++sentTo.current.count, prompt: '', line, reply: undefined };
    setExchanges((old) => withEntry<Exchange>(old, sent));
    const help = helpFor(words);
    const replies = help
      ? Promise.resolve([help])
      : latest.current.then(() =>
          database.link.ask({ is: 'run', caller: 'prompt', commands: [words] }),
        );
    const shown = replies
      .catch((error: unknown) => [{ error: byteText(textOf(error)) }])
      .then(([reply]) => {
        if (sentTo.current.database !== database) return;
        setExchanges((old) => withEntry(old, { ...sent, reply }));
      });
    if (!help) latest.current = shown;
  };
  return { exchanges, send };
}

function greetingOf({ file, firstDatabase, keys, version }: OpenDatabase): string {
  const data = `${counted(keys, 'key')} ${file ? `from ${file.name}` : 'of sample data'}`;
  const advice =
    firstDatabase === 0
      ? 'Type a command.'
      : `Database 0 is empty, so begin with SELECT ${firstDatabase}.`;
  return `Starling ${version} is ready, with ${data}. ${advice}`;
}

export function PromptView({
  database,
  prompt,
}: {
  database: DatabaseState;
  prompt: Prompt;
}): VNode {
  const { current, docs, open, problem } = database;
  const isSample = current?.file === undefined;
  return (
    <>
      <header class="intro">
        <h1>A Redis-compatible server, in this tab</h1>
        <p>
          It is the same server that runs on Node.js, and nothing that you type leaves your machine.
          You can also <a href={linkTo('failover')}>watch a failover</a> or{' '}
          <a href={linkTo('keys')}>look inside a dump.rdb</a>.
        </p>
      </header>
      {problem !== '' && <Failure text={problem} />}
      <div class="workbench">
        <section class="card terminal" aria-label="Prompt">
          <Transcript exchanges={prompt.exchanges}>
            {current === undefined ? 'Starting the server…' : greetingOf(current)}
          </Transcript>
          <CommandLine docs={docs} database={0} send={prompt.send} />
        </section>
        <aside class="examples" aria-label="Examples">
          {isSample && <h2>Try a command</h2>}
          {(isSample ? examples : []).map(([title, line]) => (
            <button type="button" key={line} disabled={!current} onClick={() => prompt.send(line)}>
              {title} <code>{line}</code>
            </button>
          ))}
          <button type="button" class="plain" onClick={() => open()}>
            Restart with the sample data
          </button>
        </aside>
      </div>
    </>
  );
}
