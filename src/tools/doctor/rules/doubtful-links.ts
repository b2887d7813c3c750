/**
 * Tracks the links between nodes that are not yet known to work or to be broken. A node needs
 * seconds to learn a new address, and more until a reply is late.
 *
 * (1) Doubt alone is no finding, because working links also reconnect and have pings in flight.
 * (2) A link that was seen working is dropped, so a large deployment does not prolong the wait.
 */
import {
  addressOf,
  isFlaggedDown,
  isRaftMember,
  isUnacknowledged,
  type Node,
  replicaRows,
  setting,
  watchedRows,
} from './node.ts';
import type { Survey } from './survey.ts';

interface Link {
  readonly address: string;
  readonly isBroken: boolean;
  readonly isDoubtful: boolean;
}

const clockMs = ({ info }: Node): number => info.number('server_time_usec') / 1000;

export class DoubtfulLinks {
  readonly #at: Survey['at'];
  readonly #busPorts = new Map<Node | undefined, number | undefined>();
  /** The addresses to which each node has such a link. */
  readonly #targets = new Map<Node, ReadonlySet<string>>();

  /** At first, every link between running nodes is doubtful, unless it is broken. */
  constructor({ at, nodes }: Pick<Survey, 'at' | 'nodes'>) {
    this.#at = at;
    for (const node of nodes) {
      const own = node.cluster?.find(({ address }) => at.get(address) === node);
      // The directive is what the node sends to the others.
      this.#busPorts.set(node, Number(setting(node, 'cluster-announce-bus-port')) || own?.busPort);
      const isOpen = ({ address, isBroken }: Link): boolean =>
        !isBroken && at.get(address) !== node && at.get(address)?.state === 'read';
      this.#keep(node, this.#linksOf(node).filter(isOpen));
    }
  }

  /** The nodes that have to be read again. */
  get nodes(): Node[] {
    return [...this.#targets.keys()];
  }

  /** If a link has broken, the later reading replaces the node's view of the others. */
  update(node: Node, later: Node): void {
    const names = node.watches?.map(({ primary }) => primary.get('name'));
    const watches = later.watches?.filter(({ primary }) => names?.includes(primary.get('name')));
    const elapsedMs = clockMs(later) - clockMs(node);
    const links = this.#linksOf({ ...later, watches }, elapsedMs).filter(({ address }) =>
      this.#targets.get(node)?.has(address),
    );
    if (new Set(links.map(({ address }) => address)).size !== this.#targets.get(node)?.size) {
      node.hasChanged = true;
      if (later.state !== 'read' && node.writes?.is === 'yes') node.writes = undefined;
    }
    if (links.some(({ isBroken }) => isBroken)) {
      node.cluster = later.cluster;
      node.watches = watches;
      node.info = later.info;
    }
    const doubtful = links.filter(({ isBroken, isDoubtful }) => isDoubtful && !isBroken);
    this.#keep(node, doubtful);
  }

  #keep(node: Node, links: readonly Link[]): void {
    if (links.length === 0) this.#targets.delete(node);
    else this.#targets.set(node, new Set(links.map(({ address }) => address)));
  }

  #linksOf(node: Node, elapsedMs = 0): Link[] {
    if (isRaftMember(node)) {
      return [...node.info.rows('raft_member').values()].map((row) => ({
        address: row.get('address') ?? '',
        isBroken: row.get('state') === 'down',
        isDoubtful: Number(row.get('silent_ms')) >= elapsedMs,
      }));
    }
    return [
      ...replicaRows(node).map((row) => ({
        address: addressOf(row),
        isBroken: isUnacknowledged(row),
        isDoubtful:
          row.get('state') === 'online' && Number(row.get('lag')) >= Math.floor(elapsedMs / 1000),
      })),
      ...watchedRows(node).map((row) => ({
        address: addressOf(row),
        isBroken: isFlaggedDown(row),
        isDoubtful: Number(row.get('last-ping-sent')) > 0,
      })),
      ...(node.cluster ?? []).map(({ address, busPort, isAwaited, isUnreachable }) => ({
        address,
        isBroken: isUnreachable,
        isDoubtful: isAwaited || busPort !== (this.#busPorts.get(this.#at.get(address)) ?? busPort),
      })),
    ];
  }
}
