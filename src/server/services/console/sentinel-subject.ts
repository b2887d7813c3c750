/** The console's view of a Sentinel and the servers that it monitors. */
import type { Address } from '../../../topologies/sentinel/address.ts';
import type { State } from '../../../topologies/sentinel/state.ts';
import type { AnyWatched, Primary } from '../../../topologies/sentinel/watched.ts';
import { sentinelJournal } from '../journal/journals.ts';
import type { NodeAddress } from './remote-nodes.ts';
import { endpointText, type KnownNode, type Subject } from './subject.ts';

export function sentinelSubject(state: State): Subject {
  return {
    journal: () => sentinelJournal(state),
    figures: () => ({ memoryBytes: Number.NaN, lagBytes: Number.NaN }),
    knownTopology(here) {
      const nodes = new Map<string, KnownNode>();
      const add = (node: KnownNode): void => {
        if (!nodes.has(node.id)) nodes.set(node.id, node);
      };
      add(ownNode(here));
      for (const primary of state.primaries.values()) {
        for (const one of watchedBy(primary)) add(one);
      }
      const all = [...nodes.values()];
      const more = { moves: [], askAlso: undefined, hereThere: '' };
      return { kind: 'sentinel', nodes: all, ...more, names: namesOf(state, here) };
    },
  };
}

/** Maps the Sentinels' run IDs to their addresses. */
function namesOf({ myId, primaries }: State, here: NodeAddress): ReadonlyMap<string, string> {
  const peers = [...primaries.values()].flatMap((primary) => [...primary.peers.values()]);
  return new Map([
    [myId, endpointText(here)],
    ...peers.map(({ address, runId }) => [runId, endpointText(endpointOf(address))] as const),
  ]);
}

const endpointOf = ({ host, ip, port }: Address): NodeAddress => ({
  host: ip === '' ? host : ip,
  port,
});

function ownNode(endpoint: NodeAddress): KnownNode {
  return {
    id: endpointText(endpoint),
    endpoint,
    role: 'sentinel',
    primary: null,
    offset: null,
    lag: null,
    state: 'online',
    slots: [],
    isHere: true,
  };
}

function watchedBy(primary: Primary): KnownNode[] {
  const nodeOf = (about: AnyWatched): KnownNode => {
    const endpoint = endpointOf(about.address);
    return {
      id: endpointText(endpoint),
      endpoint,
      lag: null,
      slots: [],
      isHere: false,
      role: about.kind,
      primary: about.kind === 'replica' ? endpointText(endpointOf(primary.address)) : null,
      offset: about.kind === 'replica' ? about.offset : null,
      state: stateOf(about),
    };
  };
  return [primary, ...primary.replicas.values(), ...primary.peers.values()].map(nodeOf);
}

function stateOf(about: AnyWatched): KnownNode['state'] {
  if (about.kind === 'primary' && about.isObjectivelyDown) return 'failed';
  return about.isDown ? 'suspected' : 'online';
}
