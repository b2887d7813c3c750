/** The console's view of a Raft group. The leader is shown as the primary of the other members. */
import type { RaftStatus } from './host.ts';
import type { NodeAddress } from './remote-nodes.ts';
import { endpointText, type KnownNode, type KnownTopology } from './subject.ts';

const states = { up: 'online', syncing: 'loading', down: 'failed' } as const;

export function raftTopology(status: RaftStatus, here: NodeAddress): KnownTopology {
  const { members, problem = null, term } = status;
  const leader = members.find(({ role }) => role === 'leader');
  const nodes = members.map((member): KnownNode => {
    const { endpoint, id, isHere, lagBytes, offset, role, state, stopRisk = null } = member;
    return {
      id,
      endpoint,
      isHere,
      role: member === leader ? 'primary' : 'replica',
      primary: member === leader ? null : (leader?.id ?? null),
      offset: state === 'down' ? null : offset,
      lag: state === 'down' ? null : lagBytes,
      state: states[state],
      slots: [],
      member: { role, stopRisk },
    };
  });
  // A server that has not joined yet, or was removed, still has events and metrics to show.
  if (!nodes.some(({ isHere }) => isHere)) nodes.push(outsider(here));
  const more = { moves: [], askAlso: undefined, hereThere: '', names: new Map() };
  return { kind: 'raft', nodes, group: { term, problem }, ...more };
}

function outsider(endpoint: NodeAddress): KnownNode {
  return {
    id: endpointText(endpoint),
    endpoint,
    isHere: true,
    role: 'replica',
    primary: null,
    offset: null,
    lag: null,
    state: 'online',
    slots: [],
    member: { role: 'non-member', stopRisk: null },
  };
}

/** Returns the largest lag of a member that is up, or NaN if there is none. */
export function raftLagBytes({ members }: RaftStatus): number {
  const lags = members.filter(({ state }) => state !== 'down').map(({ lagBytes }) => lagBytes);
  return lags.length === 0 ? Number.NaN : Math.max(...lags);
}
