/** The list of connected clients, and a short MONITOR session for one of them. */
import type { VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { bytesOf, errorOf, listOf, numberOf } from '../../../common/replies/reply.ts';
import { bytes, counted, span, timeOfDay } from '../../../common/replies/units.ts';
import { type ClientRow, readClients, type Sender, sendersOf } from '../model/client-list.ts';
import { readWatched, run, runOne, type WatchedCommand, watch } from './api.ts';
import { textOf, useLoaded } from './hooks.ts';
import { useMay } from './may.ts';
import { Action, Bytes, Dialog, Fact, Failure, Loading, Words } from './parts.tsx';
import { type Column, Table } from './table.tsx';

const watchSeconds = 10;
const rowsMax = 5000;

const orders: Readonly<Record<string, readonly [string, string]>> = {
  memory: ['Most memory', 'tot-mem'],
  age: ['Longest connected', 'age'],
  idle: ['Longest idle', 'idle'],
};

const columns: readonly Column<ClientRow>[] = [
  { title: 'Client', cell: (row) => <Bytes of={row.get('name') || (row.get('addr') ?? '')} /> },
  { title: 'ID', width: '5rem', isNumber: true, cell: (row) => row.get('id') },
  {
    title: 'User',
    width: '7rem',
    isExtra: true,
    cell: (row) => <Bytes of={row.get('user') ?? ''} />,
  },
  { title: 'Last command', width: '9rem', cell: (row) => row.get('cmd')?.replace('|', ' ') },
  { title: 'Idle', width: '6rem', isNumber: true, cell: (row) => span(Number(row.get('idle'))) },
  {
    title: 'Age',
    width: '7.5rem',
    isNumber: true,
    isExtra: true,
    cell: (row) => span(Number(row.get('age'))),
  },
  {
    title: 'Memory',
    width: '5.5rem',
    isNumber: true,
    cell: (row) => bytes(Number(row.get('tot-mem'))),
  },
];

interface ClientsProps {
  /** If set, only the client of this slow command is listed. */
  readonly sender: Sender | undefined;
  readonly showAll: () => void;
}

async function readRows(sender: Sender | undefined): Promise<ClientRow[]> {
  const [list, time] = await run([['CLIENT', 'LIST'], ...(sender ? [['TIME']] : [])]);
  const error = errorOf(list);
  if (error !== undefined) throw new Error(error);
  const rows = readClients(bytesOf(list));
  return sender ? sendersOf(rows, sender, 1000 * numberOf(listOf(time)[0])) : rows;
}

function senderText({ address }: Sender, count: number): string {
  if (count === 0) return `The client at ${address} is no longer connected.`;
  if (count === 1) return `This client, at ${address}, sent the slow command.`;
  return `The slow log has only an address and a name, and these ${count} clients share them.`;
}

export function Clients({ sender, showAll }: ClientsProps): VNode {
  const [order, setOrder] = useState('memory');
  const [open, setOpen] = useState<ClientRow>();
  const { again, error, value } = useLoaded(() => readRows(sender), [], 5000);
  const rows = useMemo(() => {
    const field = orders[order][1];
    return [...(value ?? [])].sort((a, b) => Number(b.get(field)) - Number(a.get(field)));
  }, [value, order]);
  if (value === undefined) {
    return error ? <Failure text={error} again={again} /> : <Loading what="clients" />;
  }
  return (
    <>
      {error && <Failure text={error} again={again} />}
      <div class="bar">
        <label>
          <span class="hidden">Sort by</span>
          <select value={order} onChange={(event) => setOrder(event.currentTarget.value)}>
            {Object.entries(orders).map(([id, [name]]) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </select>
        </label>
        <span class="quiet">
          {sender ? senderText(sender, value.length) : counted(value.length, 'client')}
        </span>
        {sender && (
          <button type="button" onClick={showAll}>
            Show all clients
          </button>
        )}
      </div>
      <Table
        label="Clients"
        rows={rows}
        idOf={(row) => row.get('id') ?? ''}
        open={setOpen}
        openId={open?.get('id')}
        columns={columns}
      />
      {open && <ClientDialog row={open} close={() => setOpen(undefined)} ended={again} />}
    </>
  );
}

interface ClientProps {
  readonly row: ClientRow;
  readonly close: () => void;
  readonly ended: () => void;
}

function ClientDialog({ close, ended, row }: ClientProps): VNode {
  const may = useMay();
  const id = Number(row.get('id'));
  const [watches, setWatches] = useState(0);
  const start = async (): Promise<void> => {
    await watch(id, watchSeconds);
    setWatches((old) => old + 1);
  };
  const end = async (): Promise<void> => {
    await runOne(['CLIENT', 'KILL', 'ID', id]);
    ended();
    close();
  };
  return (
    <Dialog title={`Client ${id}`} close={close}>
      <dl>
        <Fact name="Address">{row.get('addr')}</Fact>
        <Fact name="Name">
          <Bytes of={row.get('name') ?? ''} />
        </Fact>
        <Fact name="Library">
          <Bytes of={row.get('lib-name') ?? ''} /> {row.get('lib-ver')}
        </Fact>
        <Fact name="Output buffer">{bytes(Number(row.get('omem')))}</Fact>
      </dl>
      {watches > 0 && <Watching key={watches} />}
      <footer>
        {may('client|kill') && <Action kind="danger" label="Disconnect" run={end} />}
        {may('monitor') && (
          <Action kind="main" label={`Monitor for ${watchSeconds} s`} run={start} />
        )}
      </footer>
    </Dialog>
  );
}

/** Shows the commands of the monitored client, oldest first. */
function Watching(): VNode {
  const [commands, setCommands] = useState<readonly WatchedCommand[]>([]);
  const [error, setError] = useState('');
  const [isOn, setOn] = useState(true);
  useEffect(() => {
    let last = 0;
    let timer = 0;
    let isOver = false;
    // The browser's clock may differ from the server's.
    const endMs = performance.now() + 1000 * watchSeconds;
    const next = async (): Promise<void> => {
      const isLast = performance.now() >= endMs;
      const watched = await readWatched(last);
      last = watched.commands.at(-1)?.number ?? last;
      setCommands((old) => [...old, ...watched.commands].slice(-rowsMax));
      const goesOn = !isLast || watched.commands.length > 0;
      setOn(goesOn);
      if (goesOn && !isOver) timer = window.setTimeout(poll, 500);
    };
    const poll = (): void => {
      next().catch((reason: unknown) => setError(textOf(reason)));
    };
    poll();
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, []);
  return (
    <>
      {error !== '' && <Failure text={error} />}
      <Table
        label="Client commands"
        rows={commands}
        idOf={(command) => String(command.number)}
        columns={[
          { title: 'Time', width: '6.3rem', cell: (command) => timeOfDay(command.at) },
          { title: 'Command', cell: (command) => <Words of={command.words} /> },
        ]}
      />
      <p class="status" role="status">
        {counted(commands.length, 'command')}
        {isOn ? ' so far' : ''}
      </p>
    </>
  );
}
