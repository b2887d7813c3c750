/** The dialog for one node: its metrics and the available actions. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { bytesOf, fieldsOf, listOf } from '../../../common/replies/reply.ts';
import { bytes, count, counted, grouped, timeOfDay } from '../../../common/replies/units.ts';
import { transferPlan } from '../model/raft.ts';
import {
  failoverPlan,
  lastSlots,
  managedAs,
  movePlan,
  outageOf,
  reachablePrimaries,
  roleName,
  slotCount,
  slotText,
  stateText,
  type Topology,
  type TopologyNode,
} from '../model/topology.ts';
import { runOne, type Session } from './api.ts';
import { useLoaded } from './hooks.ts';
import { useMay } from './may.ts';
import type { Migration } from './migration.tsx';
import { Action, Dialog, Fact, Loading } from './parts.tsx';
import { PlanPart } from './plan.tsx';

export interface NodeProps {
  readonly node: TopologyNode;
  readonly topology: Topology;
  readonly session: Session;
  readonly close: () => void;
  /** Says that the topology is out of date. */
  readonly failure: VNode | undefined;
  /** Called when an operation starts. `what` is a failover's status message or a slot migration. */
  readonly started: (what: string | Migration) => void;
}

const failoverCalls = {
  server: 'failover',
  cluster: 'cluster|failover',
  sentinel: 'sentinel|failover',
  raft: 'raft|transfer',
} as const;

export function NodeDialog(props: NodeProps): VNode {
  const { close, node, topology } = props;
  const [asks, setAsks] = useState<'failover' | 'move'>();
  const may = useMay();
  const isCandidate = topology.group ? node.member?.role === 'follower' : node.role === 'replica';
  const canPromote = isCandidate && may(failoverCalls[managedAs(topology)]);
  const canMove =
    !topology.group && node.slots.length > 0 && reachablePrimaries(topology).includes(node);
  const isSource = topology.moves.some((move) => move.from === node.id);
  return (
    <Dialog title={node.address} close={close}>
      {props.failure}
      {asks === undefined && (
        <>
          <NodeFacts node={node} topology={topology} />
          <footer>
            {canPromote && (
              <button type="button" class="main" onClick={() => setAsks('failover')}>
                {node.member ? 'Make leader…' : 'Promote to primary…'}
              </button>
            )}
            {canMove && may('cluster|migrateslots') && (
              <button type="button" onClick={() => setAsks('move')}>
                Migrate slots…
              </button>
            )}
            {isSource && may('cluster|migrateslots') && (
              <Action
                label="Cancel migrations"
                run={() => runOne(['CLUSTER', 'CANCELSLOTMIGRATIONS'], targetOf(node)).then(close)}
              />
            )}
          </footer>
        </>
      )}
      {asks === 'failover' && <FailoverPart {...props} />}
      {asks === 'move' && <MovePart {...props} />}
    </Dialog>
  );
}

const targetOf = (node: TopologyNode): { node: string | undefined } => ({
  node: node.isHere ? undefined : node.address,
});

function NodeFacts({ node, topology }: Pick<NodeProps, 'node' | 'topology'>): VNode {
  const primary = topology.nodes.find((one) => one.id === node.primary);
  return (
    <dl>
      <Fact name="Role">
        {roleName(node, topology)}
        {primary && ` of ${primary.address}`}
      </Fact>
      <Fact name="State">{stateText[node.state]}</Fact>
      {node.member && (
        <Fact name="Safe to stop">
          {node.member.stopRisk === null ? 'yes' : `no: ${unicodeText(node.member.stopRisk)}`}
        </Fact>
      )}
      {node.offset !== null && <Fact name="Offset">{grouped(node.offset)}</Fact>}
      {node.lag !== null && <Fact name="Lag">{bytes(node.lag)}</Fact>}
      {node.memory !== null && <Fact name="Memory">{bytes(node.memory)}</Fact>}
      {node.requestsPerSecond !== null && (
        <Fact name="Commands">{count(node.requestsPerSecond)}/s</Fact>
      )}
      {node.slots.length > 0 && (
        <Fact name="Slots">
          {grouped(slotCount(node.slots))}: {slotText(node.slots)}
        </Fact>
      )}
      {node.version !== null && <Fact name="Version">{node.version}</Fact>}
      {node.id !== node.address && <Fact name="ID">{node.id}</Fact>}
    </dl>
  );
}

function FailoverPart({ close, node, session, started, topology }: NodeProps): VNode {
  const kind = managedAs(topology);
  const primary = topology.nodes.find((one) => one.id === node.primary);
  const { value: group } = useLoaded(
    async () => (kind === 'sentinel' && primary ? groupAt(primary.address) : ''),
    [primary?.address],
  );
  if (primary === undefined) return <p>The primary of this replica is unknown.</p>;
  if (group === undefined) return <Loading what="the group" />;
  const plan =
    kind === 'raft'
      ? transferPlan(node)
      : failoverPlan({ kind, primary, replica: node, group, outage: outageOf(topology, primary) });
  const done = (): void => {
    started(`A failover of ${primary.address} was requested at ${timeOfDay(Date.now())}.`);
    close();
  };
  return <PlanPart plan={plan} label="Fail over" session={session} done={done} />;
}

/** Returns the name under which Sentinel monitors the primary at this address. */
async function groupAt(address: string): Promise<string> {
  const groups = listOf(await runOne(['SENTINEL', 'MASTERS'])).map(fieldsOf);
  const found = groups.find(
    (group) => `${bytesOf(group.get('ip'))}:${bytesOf(group.get('port'))}` === address,
  );
  return bytesOf(found?.get('name'));
}

function MovePart({ close, node, session, started, topology }: NodeProps): VNode {
  const others = reachablePrimaries(topology).filter((one) => one.id !== node.id);
  const all = slotCount(node.slots);
  const [toId, setToId] = useState(others.at(0)?.id);
  const [wanted, setWanted] = useState(String(Math.ceil(all / 2)));
  const to = others.find((one) => one.id === toId);
  if (others.length === 0) return <p class="bad">No other primary is reachable.</p>;
  const slots = Math.floor(Number(wanted));
  const isRight = slots >= 1 && slots <= all;
  const done = (target: TopologyNode): void => {
    started({ from: node, to: target, slots: lastSlots(node.slots, slots) });
    close();
  };
  return (
    <>
      <div class="bar">
        <label>
          Slots
          <input
            inputMode="numeric"
            value={wanted}
            onInput={(event) => setWanted(event.currentTarget.value)}
          />
        </label>
        <label>
          Target
          <select value={to?.id ?? ''} onChange={(event) => setToId(event.currentTarget.value)}>
            {others.map((other) => (
              <option key={other.id} value={other.id}>
                {other.address}, {counted(slotCount(other.slots), 'slot')}
              </option>
            ))}
          </select>
        </label>
      </div>
      {!isRight && <p class="bad">Enter a number from 1 to {grouped(all)}.</p>}
      {to === undefined && <p class="bad">The selected target is no longer reachable.</p>}
      {isRight && to && (
        <PlanPart
          plan={movePlan(node, to, slots)}
          label="Start migration"
          session={session}
          done={() => done(to)}
        />
      )}
    </>
  );
}
