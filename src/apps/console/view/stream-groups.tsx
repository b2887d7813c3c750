/** The consumer groups of a stream, and the consumers of one group. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { bytesOf, fieldsOf, listOf, numberOf, type Reply } from '../../../common/replies/reply.ts';
import { count, span } from '../../../common/replies/units.ts';
import { type Command, runOne } from './api.ts';
import { type Loaded, useLoaded } from './hooks.ts';
import type { OpenKey } from './key.tsx';
import { Bytes, Dialog, Empty, Failure } from './parts.tsx';
import { type Column, Table } from './table.tsx';

type Row = ReadonlyMap<string, Reply>;

const nameOf = (row: Row): string => bytesOf(row.get('name'));

function countColumn(title: string, field: string): Column<Row> {
  return { title, isNumber: true, width: '6rem', cell: (row) => count(numberOf(row.get(field))) };
}

const groupColumns: readonly Column<Row>[] = [
  { title: 'Group', cell: (row) => <Bytes of={nameOf(row)} /> },
  { ...countColumn('Consumers', 'consumers'), width: '7rem', isExtra: true },
  countColumn('Pending', 'pending'),
  countColumn('Lag', 'lag'),
  {
    title: 'Last delivered ID',
    width: '11rem',
    isExtra: true,
    cell: (row) => bytesOf(row.get('last-delivered-id')),
  },
];

const consumerColumns: readonly Column<Row>[] = [
  { title: 'Consumer', cell: (row) => <Bytes of={nameOf(row)} /> },
  countColumn('Pending', 'pending'),
  {
    title: 'Idle',
    isNumber: true,
    width: '7rem',
    cell: (row) => span(numberOf(row.get('idle')) / 1000),
  },
];

function useRows(command: Command, { target, revision }: OpenKey): Loaded<Row[]> {
  return useLoaded(async () => listOf(await runOne(command, target)).map(fieldsOf), [revision]);
}

export function StreamGroups({ keyed }: { keyed: OpenKey }): VNode {
  const [open, setOpen] = useState<string>();
  const { again, error, value } = useRows(['XINFO', 'GROUPS', keyed.name], keyed);
  return (
    <section class="stack groups">
      <h3>Consumer groups</h3>
      {error && <Failure text={error} again={again} />}
      {value?.length === 0 && <p class="quiet">This stream has no consumer groups.</p>}
      {value !== undefined && value.length > 0 && (
        <Table
          label="Consumer groups"
          rows={value}
          idOf={nameOf}
          open={(row) => setOpen(nameOf(row))}
          columns={groupColumns}
        />
      )}
      {open !== undefined && (
        <Consumers keyed={keyed} group={open} close={() => setOpen(undefined)} />
      )}
    </section>
  );
}

interface ConsumersProps {
  readonly keyed: OpenKey;
  readonly group: string;
  readonly close: () => void;
}

function Consumers({ close, group, keyed }: ConsumersProps): VNode {
  const { again, error, value } = useRows(['XINFO', 'CONSUMERS', keyed.name, group], keyed);
  return (
    <Dialog title="Consumers" close={close}>
      <p>
        Group <Bytes of={group} />
      </p>
      {error && <Failure text={error} again={again} />}
      {value?.length === 0 && <Empty>This group has no consumers.</Empty>}
      {value !== undefined && value.length > 0 && (
        <Table label="Consumers" rows={value} idOf={nameOf} columns={consumerColumns} />
      )}
    </Dialog>
  );
}
