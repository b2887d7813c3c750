/** The Topology view: each primary with its replicas, updated live. Role changes are animated. */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { bytes, count, counted } from '../../../common/replies/units.ts';
import {
  type Branch,
  branchesOf,
  isHealthy,
  type Missing,
  type Move,
  managedAs,
  ownersOf,
  roleName,
  slotCount,
  slotsMax,
  slotText,
  stateText,
  type Topology,
  type TopologyNode,
} from '../model/topology.ts';
import { readTopology } from './api.ts';
import type { ViewProps } from './app.tsx';
import { Doctor } from './doctor.tsx';
import { linkTo, useLoaded } from './hooks.ts';
import { useMay } from './may.ts';
import { type Migration, MigrationStatus } from './migration.tsx';
import { NodeDialog } from './node.tsx';
import { AddNode } from './node-adding.tsx';
import { Bytes, Empty, Failure, Loading } from './parts.tsx';
import { Elections, GroupState } from './raft.tsx';
import { Shards } from './shards.tsx';

const everyMs = 1000;
/** With more nodes than this, the page offers a filter and does not animate role changes. */
const fewNodes = 40;
/** The maximum number of shards shown. The user can find the other shards with the filter. */
const groupsMax = 200;
const addCalls = { cluster: 'cluster|meet', raft: 'raft|add' } as const;

export function TopologyView({ session }: ViewProps): VNode {
  const may = useMay();
  const loaded = useLoaded(readTopology, [], everyMs);
  const topology = useMoving(loaded.value);
  const [filter, setFilter] = useState('');
  const [openId, setOpenId] = useState<string>();
  const [isAdding, setAdding] = useState(false);
  const [checks, setChecks] = useState(0);
  const [started, setStarted] = useState<string | Migration>();
  const failure = loaded.error ? <Failure text={loaded.error} again={loaded.again} /> : undefined;
  if (topology === undefined) return failure ?? <Loading what="nodes" />;
  const { group, nodes } = topology;
  const open = nodes.find((node) => node.id === openId);
  const here = nodes.find((node) => node.isHere);
  const managed = managedAs(topology);
  return (
    <>
      {failure}
      <div class="bar">
        <b>{group ? membersOf(nodes) : countsOf(nodes)}</b>
        {nodes.length > fewNodes && (
          <input
            type="search"
            aria-label="Filter by address"
            placeholder="Filter by address"
            value={filter}
            onInput={(event) => setFilter(event.currentTarget.value)}
          />
        )}
        <button type="button" onClick={() => setChecks(checks + 1)}>
          Run doctor
        </button>
        {managed !== 'sentinel' && (managed === 'server' || may(addCalls[managed])) && (
          <button type="button" onClick={() => setAdding(true)}>
            Add node…
          </button>
        )}
      </div>
      {checks > 0 && here && <Doctor key={checks} address={here.address} />}
      {started && <Started what={started} />}
      {!failure && <Condition topology={topology} />}
      <Nodes topology={topology} filter={filter} isStale={Boolean(failure)} open={setOpenId} />
      {group && may('raft|elections') && !failure && <Elections />}
      {open && (
        <NodeDialog
          node={open}
          topology={topology}
          session={session}
          close={() => setOpenId(undefined)}
          started={setStarted}
          failure={failure}
        />
      )}
      {isAdding && <AddNode topology={topology} session={session} close={() => setAdding(false)} />}
    </>
  );
}

/** The statements that hold only while the topology is current. */
function Condition({ topology }: { topology: Topology }): VNode {
  const { group, kind, missing, moves, nodes } = topology;
  const may = useMay();
  return (
    <>
      {group && <GroupState group={group} />}
      <Silent missing={missing} />
      {kind === 'cluster' && <SlotStrip nodes={nodes} />}
      {kind === 'cluster' && group && may('shard|list') && may('shard|status') && <Shards />}
      <Moves moves={moves} nodes={nodes} />
    </>
  );
}

interface NodesProps {
  readonly topology: Topology;
  readonly filter: string;
  readonly isStale: boolean;
  readonly open: (id: string) => void;
}

function Nodes({ filter, isStale, open, topology }: NodesProps): VNode {
  const branches = drawnBranches(topology.nodes, filter);
  const owners = ownersOf(topology.nodes);
  return (
    <>
      {isStale && <p class="quiet">These were the nodes then. Their present state is unknown.</p>}
      {branches.length === 0 && <Empty>No node matches the filter.</Empty>}
      <ul class={isStale ? 'shards stale' : 'shards'} aria-label="Nodes">
        {branches.slice(0, groupsMax).map((branch) => (
          <li key={branch.node.id} class="shard">
            <Tree
              branch={branch}
              topology={topology}
              open={open}
              colour={colourOf(owners.indexOf(branch.node))}
            />
          </li>
        ))}
      </ul>
      {branches.length > groupsMax && (
        <p class="status">
          Showing {groupsMax} of {branches.length} shards. Filter by address to find the others.
        </p>
      )}
    </>
  );
}

function Silent({ missing }: { missing: readonly Missing[] }): VNode | null {
  if (missing.length === 0) return null;
  return (
    <p class="notice quiet">
      No statistics from {counted(missing.length, 'node')}:
      <span>
        {missing[0].node}, <Bytes of={missing[0].why} />
      </span>
    </p>
  );
}

function Started({ what }: { what: string | Migration }): VNode {
  if (typeof what !== 'string') return <MigrationStatus key={what} migration={what} />;
  return (
    <p class="fine" role="status">
      {what} <a href={linkTo('events')}>See events</a>
    </p>
  );
}

/** Returns the latest topology, and animates role changes if the browser supports that. */
function useMoving(latest: Topology | undefined): Topology | undefined {
  const [shown, setShown] = useState(latest);
  const targets = useRef('');
  useEffect(() => {
    if (latest === undefined) return;
    const now = latest.nodes.map(({ id, primary }) => `${id} ${primary}`).join();
    const isMoved = targets.current !== '' && targets.current !== now;
    targets.current = now;
    const prefersReducedMotion = matchMedia('(prefers-reduced-motion: reduce)').matches;
    const canMove = document.startViewTransition !== undefined && latest.nodes.length <= fewNodes;
    if (
      !isMoved ||
      prefersReducedMotion ||
      !canMove ||
      document.querySelector('dialog[open]') !== null
    ) {
      setShown(latest);
      return;
    }
    const { finished, ready } = document.startViewTransition(() => {
      setShown(latest);
      return new Promise<void>((done) => setTimeout(done));
    });
    // These promises reject if another topology change interrupts the transition.
    for (const end of [finished, ready]) end.catch(() => {});
  }, [latest]);
  return shown ?? latest;
}

/**
 * Returns the shards that match the filter. With more than `fewNodes` nodes, unhealthy shards come
 * first. Otherwise a shard's health does not affect the order.
 */
function drawnBranches(nodes: readonly TopologyNode[], filter: string): Branch[] {
  const found = branchesOf(nodes).filter((branch) => holds(branch, filter));
  if (nodes.length <= fewNodes) return found;
  return found.sort((a, b) => Number(isHealthy(a)) - Number(isHealthy(b)));
}

function holds({ followers, node }: Branch, filter: string): boolean {
  return node.address.includes(filter) || followers.some((branch) => holds(branch, filter));
}

function membersOf(nodes: readonly TopologyNode[]): string {
  return counted(nodes.filter(({ member }) => member?.role !== 'non-member').length, 'member');
}

function countsOf(nodes: readonly TopologyNode[]): string {
  const names = { primary: 'primaries', replica: 'replicas', sentinel: 'Sentinels' } as const;
  const ones = { primary: 'primary', replica: 'replica', sentinel: 'Sentinel' } as const;
  const roles = ['primary', 'replica', 'sentinel'] as const;
  return roles
    .map((role) => [role, nodes.filter((node) => node.role === role).length] as const)
    .filter(([, number]) => number > 0)
    .map(([role, number]) => `${number} ${number === 1 ? ones[role] : names[role]}`)
    .join(', ');
}

interface TreeProps {
  /** The colour of the node's slots. */
  readonly colour: string;
  readonly branch: Branch;
  readonly topology: Topology;
  readonly open: (id: string) => void;
}

function Tree({ branch, colour, open, topology }: TreeProps): VNode {
  const { followers, node } = branch;
  return (
    <>
      <NodeButton node={node} title={roleName(node, topology)} open={open} colour={colour} />
      {followers.length > 0 && (
        <ul class="followers" aria-label={`Replicas of ${node.address}`}>
          {followers.map((follower) => (
            <li key={follower.node.id}>
              <Tree branch={follower} topology={topology} open={open} colour="" />
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

interface NodeButtonProps {
  readonly node: TopologyNode;
  readonly title: string;
  readonly colour: string;
  readonly open: (id: string) => void;
}

function NodeButton({ colour, node, open, title }: NodeButtonProps): VNode {
  const { address, isHere, lag, member, memory, requestsPerSecond, role, slots, state } = node;
  const metrics = [
    requestsPerSecond === null ? '' : `${count(requestsPerSecond)}/s`,
    memory === null ? '' : bytes(memory),
    lag === null || role !== 'replica' ? '' : lagText(lag, node),
    member === undefined || state === 'failed'
      ? ''
      : `${member.stopRisk ? 'not ' : ''}safe to stop`,
    slots.length === 0 ? '' : counted(slotCount(slots), 'slot'),
  ];
  return (
    <button
      type="button"
      class={`node ${role} ${state} ${colour}`}
      style={{ 'view-transition-name': `node-${node.id.replace(/\W/g, '-')}` }}
      onClick={() => open(node.id)}
    >
      <span>
        <b>{address}</b> <span class="quiet">{isHere ? `${title}, this node` : title}</span>
      </span>
      <span class="quiet">{metrics.filter((text) => text !== '').join(' · ')}</span>
      {state !== 'online' && <strong>{stateText[state]}</strong>}
    </button>
  );
}

function lagText(lag: number, { member, state }: TopologyNode): string {
  if (lag === 0) return state === 'online' ? 'in sync' : '';
  return state === 'online' || member !== undefined ? `${bytes(lag)} lag` : '';
}

const colours = 6;
const colourOf = (index: number): string => (index < 0 ? '' : `owner-${index % colours}`);

/** Shows all slots from left to right, coloured by owner. */
export function SlotStrip({ nodes }: { nodes: readonly TopologyNode[] }): VNode {
  const owners = ownersOf(nodes);
  const served = owners
    .filter(({ state }) => state !== 'failed')
    .reduce((sum, node) => sum + slotCount(node.slots), 0);
  return (
    <section class="slots" aria-label="Slots">
      <svg viewBox={`0 0 ${slotsMax} 1`} preserveAspectRatio="none" role="img">
        <title>{served === slotsMax ? 'All slots are served' : `${served} slots are served`}</title>
        {owners.flatMap((node, i) =>
          node.slots.map(([from, to]) => (
            <rect
              key={from}
              class={node.state === 'failed' ? 'stale' : colourOf(i)}
              x={from}
              y={0}
              width={to - from + 1}
              height={1}
            >
              <title>{`${node.address}: ${slotText([[from, to]])}`}</title>
            </rect>
          )),
        )}
      </svg>
      {served < slotsMax && (
        <p class="bad">Not served by any node: {counted(slotsMax - served, 'slot')}.</p>
      )}
    </section>
  );
}

interface MovesProps {
  readonly moves: readonly Move[];
  readonly nodes: readonly TopologyNode[];
}

function Moves({ moves, nodes }: MovesProps): VNode | null {
  if (moves.length === 0) return null;
  const addressOf = (id: string): string => nodes.find((node) => node.id === id)?.address ?? id;
  return (
    <ul class="moves" aria-label="Slot migrations">
      {moves.map((move) => (
        <li key={`${move.from} ${move.to} ${slotText(move.slots)}`}>
          Migrating {counted(slotCount(move.slots), 'slot')} from {addressOf(move.from)} to{' '}
          {addressOf(move.to)}{' '}
          {move.done === null ? (
            <progress aria-label="In progress" />
          ) : (
            <progress value={move.done} aria-label="Progress" />
          )}
        </li>
      ))}
    </ul>
  );
}
