/** The part of the Topology view that shows the shards of a cluster of Raft groups. */
import type { VNode } from 'preact';
import { bytesOf, fieldsOf, listOf } from '../../../common/replies/reply.ts';
import { grouped } from '../../../common/replies/units.ts';
import { runOne } from './api.ts';
import { useLoaded } from './hooks.ts';
import { Bytes, Failure } from './parts.tsx';
import { type Column, Table } from './table.tsx';

/** An entry of SHARD LIST. */
type Shard = ReturnType<typeof fieldsOf>;

const everyMs = 1000;

const textOf = (shard: Shard, name: string): string => bytesOf(shard.get(name));
const numberOf = (shard: Shard, name: string): number => Number(shard.get(name));

const columns: readonly Column<Shard>[] = [
  { title: 'Shard', isExtra: true, cell: (shard) => textOf(shard, 'id') },
  { title: 'Leader', cell: (shard) => <Bytes of={textOf(shard, 'leader')} /> },
  { title: 'State', cell: (shard) => <State shard={shard} /> },
  {
    title: 'Slots',
    width: '5rem',
    isNumber: true,
    cell: (shard) => grouped(numberOf(shard, 'slots')),
  },
  {
    title: 'Planned',
    width: '5rem',
    isNumber: true,
    cell: (shard) => grouped(numberOf(shard, 'planned')),
  },
];

export function Shards(): VNode | null {
  const { error, value } = useLoaded(
    () => Promise.all([runOne(['SHARD', 'STATUS']), runOne(['SHARD', 'LIST'])]),
    [],
    everyMs,
  );
  if (error !== undefined) return <Failure text={`Cannot read the shards: ${error}`} />;
  if (value === undefined) return null;
  const shards = listOf(value[1]).map(fieldsOf);
  // A cell would truncate the reason, so it is shown below the table.
  const failing = shards.filter((shard) => textOf(shard, 'problem') !== '');
  return (
    <section>
      <h3>Shards</h3>
      <p role="status">
        <Bytes of={bytesOf(listOf(value[0])[0])} />
      </p>
      <Table label="Shards" rows={shards} idOf={(shard) => textOf(shard, 'id')} columns={columns} />
      {failing.map((shard) => (
        <p key={textOf(shard, 'id')} class="bad">
          Shard {textOf(shard, 'id')}: <Bytes of={textOf(shard, 'problem')} />
        </p>
      ))}
    </section>
  );
}

function State({ shard }: { shard: Shard }): VNode {
  const state = textOf(shard, 'state');
  const [slots, planned] = [numberOf(shard, 'slots'), numberOf(shard, 'planned')];
  return (
    <span class={state === 'unreachable' ? 'bad' : ''}>
      {state} {slots < planned && <progress value={slots} max={planned} aria-label="Progress" />}
    </span>
  );
}
