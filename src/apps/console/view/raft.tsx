/** The parts of the Topology view that only a Raft group has: its state and its elections. */
import type { VNode } from 'preact';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { bytesOf, fieldsOf, listOf } from '../../../common/replies/reply.ts';
import { grouped, timeOfDay } from '../../../common/replies/units.ts';
import type { Group } from '../model/topology.ts';
import { runOne } from './api.ts';
import { useLoaded } from './hooks.ts';
import { Bytes } from './parts.tsx';

const everyMs = 2000;
const electionsMax = 10;

export function GroupState({ group }: { group: Group }): VNode {
  if (group.problem === null) return <p class="fine">The group is serving in term {group.term}.</p>;
  return (
    <p class="bad" role="alert">
      Commands cannot run: <Bytes of={group.problem} />.
    </p>
  );
}

export function Elections(): VNode | null {
  const { value } = useLoaded(() => runOne(['RAFT', 'ELECTIONS']), [], everyMs);
  const elections = value === undefined ? [] : listOf(value).slice(0, electionsMax).map(fieldsOf);
  if (elections.length === 0) return null;
  return (
    <section>
      <h3>Elections that this member has seen</h3>
      <ul class="moves" aria-label="Elections">
        {elections.map((fields) => {
          const number = (name: string): number => Number(fields.get(name));
          const text = (name: string): string => unicodeText(bytesOf(fields.get(name)));
          return (
            <li key={number('term')}>
              {timeOfDay(number('time'))}: {text('leader')} won term {number('term')} after{' '}
              {grouped(number('leaderless-ms'))} ms without a leader ({text('reason')})
            </li>
          );
        })}
      </ul>
    </section>
  );
}
