/** The Commands view: the prompt, slow log, latency report and client list. */
import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { bytesOf, fieldsOf, numberOf } from '../../../common/replies/reply.ts';
import { promptCommand, shellCommand, shownText } from '../../../common/replies/text.ts';
import { micros, moment, momentWidth } from '../../../common/replies/units.ts';
import type { Sender } from '../model/client-list.ts';
import { isCut, readSlowLog, type SlowCommand } from '../model/slow-log.ts';
import { runOne, type Session } from './api.ts';
import type { FramedProps } from './app.tsx';
import { Clients } from './clients.tsx';
import { linkTo, noteInLink, useLoaded } from './hooks.ts';
import { useMay } from './may.ts';
import {
  Action,
  Bytes,
  CopyButton,
  Dialog,
  Empty,
  Fact,
  Failure,
  Loading,
  Tabs,
  ThisNode,
  Words,
} from './parts.tsx';
import { Table } from './table.tsx';

export function Commands({ query, session, showPrompt }: FramedProps): VNode {
  const may = useMay();
  const [tab, setTab] = useState(query.get('tab') ?? 'prompt');
  const [sender, setSender] = useState(() => senderIn(query));
  useLayoutEffect(() => {
    showPrompt(tab === 'prompt');
    return () => showPrompt(false);
  }, [tab]);
  const tabs = {
    prompt: 'CLI',
    ...(may('slowlog|get') ? { slow: 'Slow log' } : {}),
    ...(may('latency|doctor') ? { latency: 'Latency' } : {}),
    ...(may('client|list') ? { clients: 'Clients' } : {}),
  };
  const choose = (next: string): void => {
    setTab(next);
    setSender(undefined);
    noteInLink('commands', { tab: next });
  };
  return (
    <>
      <div class="bar">
        <Tabs label="Commands" tabs={tabs} chosen={tab} choose={choose} />
        {tab !== 'prompt' && <ThisNode session={session} />}
      </div>
      {tab === 'slow' && <SlowLog session={session} />}
      {tab === 'latency' && <Latency />}
      {tab === 'clients' && (
        <Clients key={sender?.address} sender={sender} showAll={() => choose(tab)} />
      )}
    </>
  );
}

function senderIn(query: URLSearchParams): Sender | undefined {
  const address = query.get('address');
  if (address === null) return undefined;
  return { address, client: query.get('client') ?? '', atMs: Number(query.get('atMs')) };
}

const slowMax = 1000;
const shownMax = 10_000;

function SlowLog({ session }: { session: Session }): VNode {
  const [isByTime, setByTime] = useState(false);
  const [open, setOpen] = useState<SlowCommand>();
  const { again, error, value } = useLoaded(
    async () => readSlowLog(await runOne(['SLOWLOG', 'GET', slowMax])),
    [],
    5000,
  );
  if (value === undefined) {
    return error ? <Failure text={error} again={again} /> : <Loading what="the slow log" />;
  }
  const rows = isByTime ? [...value].sort((a, b) => b.micros - a.micros) : value;
  return (
    <>
      {error && <Failure text={error} again={again} />}
      <div class="bar">
        <Tabs
          label="Sort order"
          tabs={{ latest: 'Newest first', slowest: 'Slowest first' }}
          chosen={isByTime ? 'slowest' : 'latest'}
          choose={(order) => setByTime(order === 'slowest')}
        />
        <Threshold />
      </div>
      {rows.length === 0 ? (
        <Empty>The slow log is empty.</Empty>
      ) : (
        <Table
          label="Slow log"
          rows={rows}
          idOf={(row) => String(row.id)}
          open={setOpen}
          columns={[
            {
              title: 'Time',
              width: momentWidth(value.at(-1)?.atMs),
              cell: (row) => moment(row.atMs),
            },
            { title: 'Duration', width: '6rem', isNumber: true, cell: (row) => micros(row.micros) },
            { title: 'Command', cell: (row) => <Words of={row.words} /> },
            {
              title: 'Client',
              width: '13rem',
              isExtra: true,
              cell: (row) => <Bytes of={row.client || row.address} max={60} />,
            },
          ]}
        />
      )}
      {open && <SlowDialog command={open} session={session} close={() => setOpen(undefined)} />}
    </>
  );
}

interface SlowProps {
  readonly command: SlowCommand;
  readonly session: Session;
  readonly close: () => void;
}

function SlowDialog({ close, command, session }: SlowProps): VNode {
  const { address, atMs, client, words } = command;
  const may = useMay();
  return (
    <Dialog title="Slow command" close={close}>
      <dl>
        <Fact name="Time">{moment(atMs)}</Fact>
        <Fact name="Duration">{micros(command.micros)}</Fact>
        <Fact name="Client">
          <Bytes of={client || address} /> {client && address}
        </Fact>
      </dl>
      <pre class="value">{shownText(promptCommand(words), shownMax)}</pre>
      <footer>
        {isCut(words) ? (
          <span class="quiet">The slow log truncated this command.</span>
        ) : (
          <CopyButton
            text={shellCommand(words, session.address, { isCluster: session.kind === 'cluster' })}
            label="Copy as command"
          />
        )}
        {may('client|list') && address !== '' && (
          <a href={linkTo('commands', { tab: 'clients', address, client, atMs })}>Show client</a>
        )}
      </footer>
    </Dialog>
  );
}

/** Shows the slow log's threshold. */
function Threshold(): VNode | null {
  const { value } = useLoaded(async () => {
    const reply = await runOne(['CONFIG', 'GET', 'slowlog-log-slower-than']);
    return numberOf(fieldsOf(reply).get('slowlog-log-slower-than'));
  }, []);
  if (value === undefined) return null;
  return (
    <span class="quiet">
      {value < 0 ? 'The slow log is disabled.' : `Threshold: ${micros(value)}`}
    </span>
  );
}

function Latency(): VNode {
  const { again, error, value } = useLoaded(
    async () => unicodeText(bytesOf(await runOne(['LATENCY', 'DOCTOR']))),
    [],
  );
  if (value === undefined) {
    return error ? <Failure text={error} again={again} /> : <Loading what="the report" />;
  }
  return (
    <>
      {error && <Failure text={error} again={again} />}
      <pre class="value words">{value}</pre>
      <div class="bar">
        <button type="button" onClick={again}>
          Refresh
        </button>
        <Action label="Reset latency data" run={() => runOne(['LATENCY', 'RESET']).then(again)} />
      </div>
    </>
  );
}
