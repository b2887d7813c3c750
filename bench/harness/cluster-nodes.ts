/**
 * Starts local clusters in which all nodes run the same server program. The slots are divided
 * evenly among the primaries, and each primary has the same number of replicas. The cluster is
 * formed with CLUSTER commands, as an administration tool would form it.
 *
 * (1) In a one-node cluster, the node is pinned to the core reserved for servers. In a larger
 *     cluster, the nodes also use the client's core.
 * (2) A node's bus port is its port plus 10,000, so both ports must be free.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { slotCount } from '../../src/base/crc16.ts';
import { Connection } from './connection.ts';
import { Server, type ServerName, type ServerOptions } from './server.ts';

const portFirst = 23_000;
const portLast = 23_999;
export const busPortDistance = 10_000;
const deadlineMs = 120_000;
const checkIntervalMs = 50;
const startsAtOnce = 6;

export interface ClusterShape {
  readonly primaries: number;
  readonly replicasEach: number;
  readonly nodeTimeoutMs: number;
  /** The number of additional primaries that have no slots. */
  readonly empty?: number;
}

export class ClusterNode {
  readonly server: Server;
  readonly connection: Connection;
  readonly id: string;

  private constructor(server: Server, connection: Connection, id: string) {
    this.server = server;
    this.connection = connection;
    this.id = id;
  }

  static async start(name: ServerName, options: ServerOptions): Promise<ClusterNode> {
    const server = await Server.start(name, options);
    const connection = await Connection.open(server.port);
    const id = /[0-9a-f]{40}/.exec(await connection.ask(['CLUSTER', 'MYID']))?.[0] ?? '';
    return new ClusterNode(server, connection, id);
  }

  async stop(): Promise<void> {
    this.connection.close();
    await this.server.stop();
  }
}

export class BenchCluster {
  readonly shape: ClusterShape;
  /**
   * The primaries, then the first replica of each primary in the same order, then the second
   * replica of each, and so on. The primaries without slots come last.
   */
  readonly nodes: readonly ClusterNode[];

  private constructor(shape: ClusterShape, nodes: readonly ClusterNode[]) {
    this.shape = shape;
    this.nodes = nodes;
  }

  static async start(name: ServerName, shape: ClusterShape): Promise<BenchCluster> {
    const { empty = 0, nodeTimeoutMs, primaries, replicasEach } = shape;
    const count = primaries * (1 + replicasEach) + empty;
    const args = [
      ...['--cluster-enabled', 'yes', '--cluster-node-timeout', String(nodeTimeoutMs)],
      ...['--repl-diskless-sync-delay', '0'],
    ];
    const options = { args, usesBothCores: count > 1 };
    const nodes: ClusterNode[] = [];
    const cluster = new BenchCluster(shape, nodes);
    try {
      while (nodes.length < count) {
        const ports: number[] = [];
        while (ports.length < startsAtOnce && nodes.length + ports.length < count) {
          ports.push(await freePorts());
        }
        const starts = ports.map((port) => ClusterNode.start(name, { ...options, port }));
        nodes.push(...(await Promise.all(starts)));
      }
      await cluster.#found();
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  async stop(): Promise<void> {
    for (const node of this.nodes) await node.stop();
  }

  /** Returns the first and last slot of a primary. */
  slotsOf(primary: number): readonly [number, number] {
    const { primaries } = this.shape;
    const begin = (at: number): number => Math.floor((slotCount * at) / primaries);
    return [begin(primary), begin(primary + 1) - 1];
  }

  async #found(): Promise<void> {
    const { nodes } = this;
    const { primaries, replicasEach } = this.shape;
    for (const [i, { connection }] of nodes.entries()) {
      await connection.run(['CLUSTER', 'SET-CONFIG-EPOCH', String(i + 1)]);
      if (i >= primaries) continue;
      await connection.run(['CLUSTER', 'ADDSLOTSRANGE', ...this.slotsOf(i).map(String)]);
    }
    const [first] = nodes;
    for (const { server } of nodes.slice(1)) {
      await first.connection.run(['CLUSTER', 'MEET', '127.0.0.1', String(server.port)]);
    }
    await this.#until(async ({ connection }) => {
      const text = await connection.ask(['CLUSTER', 'NODES']);
      // A node in handshake is not yet known by its ID.
      return text.match(/ connected/g)?.length === nodes.length && !text.includes('handshake');
    });
    const replicas = nodes.slice(primaries, primaries * (1 + replicasEach));
    for (const [i, { connection }] of replicas.entries()) {
      await connection.run(['CLUSTER', 'REPLICATE', nodes[i % primaries].id]);
    }
    await this.#until(async ({ connection }) => {
      const state = await connection.ask(['CLUSTER', 'INFO']);
      const replication = await connection.ask(['INFO', 'replication']);
      return state.includes('cluster_state:ok') && !replication.includes('link_status:down');
    });
    await this.#until(async ({ connection }) => {
      const roles =
        (await connection.ask(['CLUSTER', 'NODES'])).match(/ (?:myself,)?slave /g) ?? [];
      return roles.length === replicas.length;
    });
  }

  async #until(isReady: (node: ClusterNode) => Promise<boolean>): Promise<void> {
    const deadline = performance.now() + deadlineMs;
    for (const node of this.nodes) {
      while (!(await isReady(node))) {
        if (performance.now() > deadline) throw new Error('the cluster does not come together');
        await sleep(checkIntervalMs);
      }
    }
  }
}

let nextPort = portFirst;

async function freePorts(): Promise<number> {
  for (let tries = portFirst; tries <= portLast; tries++) {
    const port = nextPort;
    nextPort = port === portLast ? portFirst : port + 1;
    if ((await isFree(port)) && (await isFree(port + busPortDistance))) return port;
  }
  throw new Error(`no port is free from ${portFirst} to ${portLast}`);
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1');
  try {
    await once(server, 'listening');
  } catch {
    return false;
  }
  server.close();
  await once(server, 'close');
  return true;
}
