/**
 * Finds the current primaries of a deployment: one server, a Sentinel group or a cluster.
 *
 * (1) Several nodes are asked for their view of the topology. The view with the highest epoch wins,
 *     so a partitioned node cannot hide a failover. A view is ignored if its epoch is lower than
 *     that of a view already seen.
 */

import { Failure } from '../../common/platform/failure.ts';
import type { Info } from '../../common/replies/info.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { slotsOfRanges } from '../../topologies/cluster/slot-migration/slot-ranges.ts';
import { replyText } from '../cli/format.ts';
import { addressFrom, addressText, type NodeAddress } from './address.ts';
import { isPrimary, readNodes } from './cluster-node.ts';
import type { Login, Role } from './login.ts';
import { errorOf, fieldsOf, infoOf, NodeClient, textsOf } from './node-client.ts';
import { Pool } from './pool.ts';
import { refusal, required } from './refusal.ts';

export interface Primary extends NodeAddress {
  /** The node id in a cluster; otherwise empty. */
  readonly id: string;
  /** In a cluster, the ids of this primary's replicas. */
  readonly replicaIds: readonly string[];
  readonly epoch: number;
  /** Undefined outside a cluster. */
  readonly slots: readonly number[] | undefined;
}

interface View {
  readonly epoch: number;
  readonly primaries: readonly Primary[];
  /** Other nodes that can be asked. */
  readonly peers: readonly NodeAddress[];
}

/** How many nodes are asked at a time. */
const sampleSize = 3;

export class Deployment {
  kind: 'server' | 'sentinel' | 'cluster' = 'server';
  /** The name of the Sentinel group. */
  group: string;
  readonly seeds: readonly NodeAddress[];
  /** The credentials and TLS options for the data nodes. */
  readonly login: Login;
  readonly #links = new Pool<NodeClient>();
  #peers: readonly NodeAddress[] = [];
  #view: View | undefined;
  #round = 0;
  #olderViews = 0;

  private constructor(seeds: readonly NodeAddress[], login: Login, group: string) {
    this.seeds = seeds;
    this.login = login;
    this.group = group;
  }

  /**
   * Connects and detects the kind of deployment. With a `group`, the seeds must be Sentinels.
   * Throws a Failure if no address responds.
   */
  static async open(seeds: readonly NodeAddress[], login: Login, group = ''): Promise<Deployment> {
    const deployment = new Deployment(seeds, login, group);
    try {
      await deployment.#detect();
      return deployment;
    } catch (error) {
      deployment.close();
      throw error;
    }
  }

  async #detect(): Promise<void> {
    if (this.group !== '') {
      this.kind = 'sentinel';
      return;
    }
    const replies = await Promise.all(
      this.seeds.map((seed) => this.#ask(seed, 'unknown', ['INFO'])),
    );
    const at = Math.max(
      0,
      replies.findIndex((reply) => !(reply instanceof Failure)),
    );
    const info = infoOf(required(replies[at]));
    if (info.text('cluster_enabled') === '1') this.kind = 'cluster';
    if (info.text('sentinel_masters') === '') return;
    this.kind = 'sentinel';
    const groups = [...info.rows('master').values()].map((row) => row.get('name') ?? '');
    if (groups.length !== 1) {
      const names = groups.join(', ') || 'none';
      throw refusal(`Choose a group with --sentinel. This Sentinel monitors: ${names}`);
    }
    this.group = groups[0];
  }

  /**
   * Returns the primaries. In a cluster, only primaries that own slots are returned. Throws a
   * Failure if no node responds.
   */
  async primaries(): Promise<readonly Primary[]> {
    if (this.kind === 'server') return [await this.#standalonePrimary()];
    const known = new Map([...this.seeds, ...this.#peers].map((node) => [addressText(node), node]));
    const nodes = [...known.values()];
    const count = this.#view === undefined ? nodes.length : Math.min(sampleSize, nodes.length);
    const sample = Array.from({ length: count }, (_, i) => nodes[(this.#round + i) % nodes.length]);
    const results = await Promise.all(
      sample.map((node) =>
        this.kind === 'cluster' ? this.#clusterView(node) : this.#sentinelView(node),
      ),
    );
    const views = results.filter((view): view is View => !(view instanceof Failure));
    const [best] = views.sort((a, b) => b.epoch - a.epoch);
    const isOlder = best === undefined || best.epoch < (this.#view?.epoch ?? 0);
    this.#olderViews = isOlder ? this.#olderViews + 1 : 0;
    // If every node has been asked and all report a lower epoch, the deployment must have been
    // rebuilt, so the view with the lower epoch is accepted.
    const isStale = isOlder && this.#olderViews <= nodes.length;
    if (isStale || views.length < count) this.#round++;
    if (best === undefined) throw results[0];
    if (!isStale) {
      this.#view = best;
      this.#peers = best.peers;
    }
    return (this.#view ?? best).primaries;
  }

  /** For a tool that asks only once. The first view is that of the seeds, and names other nodes. */
  async confirmedPrimaries(): Promise<readonly Primary[]> {
    await this.primaries();
    return this.primaries();
  }

  /**
   * Returns the current primary if it still has that role, or else the first seed (an address from
   * the command line) that is a primary. A single seed is returned even if it is a replica.
   */
  async #standalonePrimary(): Promise<Primary> {
    const current = this.#view?.primaries[0] ?? this.seeds[0];
    let chosen: NodeAddress = current;
    for (const node of this.seeds.length > 1 ? [current, ...this.seeds] : []) {
      if ((await this.info(node, 'replication'))?.text('role') !== 'master') continue;
      chosen = node;
      break;
    }
    this.#view = { epoch: 0, primaries: [plainPrimary(chosen)], peers: [] };
    return this.#view.primaries[0];
  }

  async #clusterView(node: NodeAddress): Promise<View | Failure> {
    const reply = await this.ask(node, 'CLUSTER', 'NODES');
    if (reply instanceof Failure) return reply;
    const table = readNodes(replyText(reply) ?? '');
    if (table === undefined) return refusal(`${addressText(node)}: invalid CLUSTER NODES reply`);
    const nodes = table
      .filter(({ flags }) => !flags.includes('handshake'))
      // A node does not know its own address until another node has contacted it.
      .map((one) =>
        one.flags.includes('myself') && one.host === '' ? { ...one, ...addressOf(node) } : one,
      );
    const usable = nodes.filter(
      ({ flags }) => !flags.includes('fail') && !flags.includes('noaddr'),
    );
    const primaries = nodes
      .filter((one) => isPrimary(one) && one.slots.size > 0)
      .map(({ epoch, host, id, port, slots }) => ({
        id,
        host,
        port,
        epoch,
        slots: slotsOfRanges(slots.ranges()),
        replicaIds: nodes.filter(({ primaryId }) => primaryId === id).map((replica) => replica.id),
      }));
    if (primaries.length === 0) return refusal(`${addressText(node)}: no slots are assigned`);
    const epochs = primaries.map(({ epoch }) => epoch);
    return { epoch: Math.max(0, ...epochs), primaries, peers: usable.map(addressOf) };
  }

  async #sentinelView(node: NodeAddress): Promise<View | Failure> {
    const ask = (name: string) => this.#ask(node, 'sentinel', ['SENTINEL', name, this.group]);
    // The epoch is read first, so that it is never newer than the address.
    const state = await ask('MASTER');
    if (state instanceof Failure)
      return state.message.includes('NOPERM') ? this.#infoView(node, state) : state;
    const address = await ask('GET-MASTER-ADDR-BY-NAME');
    if (address instanceof Failure) return address;
    const others = await ask('SENTINELS');
    if (others instanceof Failure) return others;
    const [host, port] = textsOf(address);
    const peers = (others.is === 'array' ? others.items : []).map((other) => ({
      host: fieldsOf(other).get('ip') ?? '',
      port: Number(fieldsOf(other).get('port')),
    }));
    const primaries = [plainPrimary({ host, port: Number(port) })];
    return { epoch: Number(fieldsOf(state).get('config-epoch')) || 0, primaries, peers };
  }

  /** A user with no other permission can find the primary in a Sentinel's INFO, but no epoch. */
  async #infoView(node: NodeAddress, otherwise: Failure): Promise<View | Failure> {
    const reply = await this.#ask(node, 'sentinel', ['INFO']);
    const rows = reply instanceof Failure ? [] : [...infoOf(reply).rows('master').values()];
    const address = rows.find((row) => row.get('name') === this.group)?.get('address');
    if (address === undefined) return otherwise;
    return { epoch: 0, primaries: [plainPrimary(addressFrom(address))], peers: [] };
  }

  /** A section of a data node's INFO; undefined if the node does not respond. */
  async info(node: NodeAddress, section: string): Promise<Info | undefined> {
    const reply = await this.ask(node, 'INFO', section);
    return reply instanceof Failure ? undefined : infoOf(reply);
  }

  /** Sends a command to a data node. An error reply becomes a Failure that names the node. */
  ask(node: NodeAddress, ...words: readonly string[]): Promise<Reply | Failure> {
    return this.#ask(node, 'server', words);
  }

  async #ask(node: NodeAddress, role: Role, words: readonly string[]): Promise<Reply | Failure> {
    const name = addressText(node);
    const open = async (): Promise<NodeClient> => {
      const link = await NodeClient.open(node, { ...this.login, role });
      if (typeof link === 'string') throw refusal(link.replace('\n', ' '));
      return link;
    };
    try {
      return await this.#links.use(name, open, async (link) => {
        const reply = await link.askSoon(...words);
        const error = errorOf(reply);
        if (error === undefined) return reply;
        link.close();
        return refusal(`${words[0]} failed on ${name}: ${error}`);
      });
    } catch (error) {
      if (error instanceof Failure) return error;
      throw error;
    }
  }

  close(): void {
    this.#links.close();
  }
}

function plainPrimary(address: NodeAddress): Primary {
  return { ...addressOf(address), id: '', replicaIds: [], epoch: 0, slots: undefined };
}

function addressOf({ host, port }: NodeAddress): NodeAddress {
  return { host, port };
}
