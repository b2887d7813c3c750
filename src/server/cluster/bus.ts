/**
 * The cluster bus: its listeners and the connections to other nodes.
 *
 * (1) A `Link` is the cluster state machine's record of a connection to another node. Each link has
 *     one network connection, from connect or accept until either side closes the connection.
 * (2) A peer is disconnected if the data waiting to be sent to it exceeds
 *     `cluster-link-sendbuf-limit`.
 */

import { Failure } from '../../common/platform/failure.ts';
import type { Address, Connection } from '../../common/platform/network.ts';
import { EarlierWrites } from '../../database/engine/waiting/earlier-writes.ts';
import {
  headerBytes,
  type LightPacket,
  type Packet,
  type PacketType,
} from '../../topologies/cluster/bus/packet.ts';
import { BusLink } from '../../topologies/cluster/node.ts';
import { Listeners } from '../clients/listeners.ts';
import type { Server } from '../server.ts';
import { BusConnection, type BusOwner } from './bus-connection.ts';
import type { ClusterMode } from './cluster-mode.ts';

/**
 * The maximum size of a packet from an unknown node. This is large enough for a handshake with the
 * largest possible gossip section and some extensions.
 */
const unknownNodeBytesMax = 8 * 1024 * 1024;
const busPortMax = 65_535;

export class Bus implements BusOwner {
  /** Counts of links closed for exceeding the send buffer limit, and of dropped packets. */
  linksOverLimit = 0;
  packetsDropped = 0;
  /**
   * False until the data is loaded. While it is false, connections are refused and other nodes see
   * this node as failing.
   */
  isStarted = false;
  /** Received packets of this type are dropped (DEBUG DROP-CLUSTER-PACKET-FILTER). */
  unheard: PacketType | undefined;
  readonly #server: Server;
  readonly #mode: ClusterMode;
  readonly #listeners: Listeners;
  readonly #connections = new Map<BusLink, BusConnection>();
  #unsent: BusConnection[] = [];
  /** Forgets the request for a manual failover that waits, if there is one. */
  #cancelFailover: (() => void) | undefined;

  constructor(server: Server, mode: ClusterMode) {
    this.#server = server;
    this.#mode = mode;
    this.#listeners = new Listeners(
      server.platform.network,
      (connection) => this.#accepted(connection),
      (message) => server.log.write('warning', message),
    );
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  get heldBytes(): number {
    let bytes = 0;
    for (const connection of this.#connections.values()) bytes += connection.heldBytes;
    return bytes;
  }

  /** Opens the bus port. On failure, logs the reason and passes false to `done`. */
  listen(done: (isOpen: boolean) => void): void {
    const { config, log } = this.#server;
    const port = this.#mode.settings.listeningPort;
    if (port > busPortMax) {
      log.write(
        'warning',
        'Redis port number too high. Cluster communication port is 10,000 port numbers higher ' +
          'than your Redis port. Your Redis port number must be 55535 or less.',
      );
      done(false);
      return;
    }
    const ports = config.bool('tls-cluster') ? { port: 0, tlsPort: port } : { port, tlsPort: 0 };
    const plan = { ...this.#server.listenPlan(), ...ports, forClients: false };
    this.#listeners.listenTcp(plan, (failed) => {
      if (failed !== undefined) {
        log.write('warning', `Failed listening on port ${port} (cluster), aborting.`);
      }
      done(failed === undefined);
    });
  }

  #accepted(connection: Connection): void {
    if (!this.isStarted) {
      connection.destroy();
      return;
    }
    const link = new BusLink(undefined, this.#mode.cluster.nowMs);
    link.remoteHost = hostOf(connection.remote);
    link.localHost = hostOf(connection.local);
    const bus = new BusConnection(link, this);
    bus.connection = connection;
    connection.handler = bus;
    this.#connections.set(link, bus);
  }

  connect(link: BusLink, host: string, port: number): void {
    const { config, platform } = this.#server;
    const bus = new BusConnection(link, this);
    this.#connections.set(link, bus);
    const from = config.text('bind-source-addr');
    const target = { host, port, isTls: config.bool('tls-cluster') };
    const to = from === '' ? target : { ...target, from };
    bus.connecting = platform.network.connect(to, bus, (result) => {
      bus.connecting = undefined;
      if (this.#connections.get(link) !== bus) {
        if (!(result instanceof Failure)) result.destroy();
        return;
      }
      this.event(() => this.#connected(bus, result));
    });
  }

  #connected(bus: BusConnection, result: Connection | Failure): void {
    const { link } = bus;
    if (result instanceof Failure) {
      this.lost(link, result.message);
      return;
    }
    bus.connection = result;
    link.remoteHost = hostOf(result.remote);
    link.localHost = hostOf(result.local);
    this.#mode.run(() => this.#mode.cluster.ticks.opened(link));
  }

  disconnect(link: BusLink): void {
    this.#connections.get(link)?.close();
    this.#connections.delete(link);
  }

  /** Closes all connections without notifying the other nodes. */
  closeAll(): void {
    for (const link of [...this.#connections.keys()]) this.disconnect(link);
  }

  /**
   * Queues a packet. All packets that are queued in one iteration of the event loop are written
   * together at the end of that iteration.
   */
  send(link: BusLink, bytes: Uint8Array): void {
    const bus = this.#connections.get(link);
    if (bus?.queue(bytes) !== true) return;
    if (this.#unsent.length === 0) this.#server.endTurnSoon(false);
    this.#unsent.push(bus);
  }

  endTurn(): void {
    if (this.#unsent.length > 0) this.#server.platform.network.batchWrites(this.#flush);
  }

  readonly #flush = (): void => {
    const unsent = this.#unsent;
    this.#unsent = [];
    for (const bus of unsent) bus.flush();
  };

  pendingBytes(link: BusLink): number {
    return this.#connections.get(link)?.pendingBytes ?? 0;
  }

  tick(): void {
    const limit = this.#server.config.integer('cluster-link-sendbuf-limit');
    if (limit === 0) return;
    for (const [link, { pendingBytes }] of this.#connections) {
      if (pendingBytes <= limit) continue;
      const way = link.isInbound ? 'from' : 'to';
      this.#server.log.write(
        'warning',
        `Freeing cluster link(${way} node ${link.node?.id ?? ''}, used memory: ${pendingBytes}) ` +
          'due to exceeding send buffer memory limit.',
      );
      this.linksOverLimit++;
      this.disconnect(link);
      this.lost(link, '');
    }
  }

  // Connection callbacks.

  event(work: () => void): void {
    this.#server.event(work);
  }

  packet(link: BusLink, received: Packet | LightPacket): void {
    if (received.body.is === this.unheard) return;
    const packet = this.#mode.applicants.screen(link, received);
    if (packet === undefined) return;
    if (packet.body.is === 'mfstart') this.#requestFailover(link, packet);
    else this.#receive(link, packet);
  }

  #receive(link: BusLink, packet: Packet | LightPacket): void {
    this.#mode.run(() => this.#mode.cluster.reception.receive(link, packet));
  }

  /**
   * The reply gives the offset at which writes were paused, so the request waits for the earlier
   * writes. The replica keeps half of its timeout to catch up and win the election.
   */
  #requestFailover(link: BusLink, packet: Packet | LightPacket): void {
    const { engine } = this.#server;
    const msMax = this.#mode.cluster.settings.manualFailoverMs / 2;
    const writes = new EarlierWrites(engine, { msMax });
    this.#cancelFailover?.();
    if (!writes.remain()) {
      this.#receive(link, packet);
      return;
    }
    this.#cancelFailover = engine.waits.after(writes, () => {
      if (this.#connections.has(link)) this.#receive(link, packet);
    });
  }

  unread(link: BusLink, why: string): void {
    this.packetsDropped++;
    this.#server.log.write('warning', `${why} from ${link.remoteHost}`);
  }

  lost(link: BusLink, reason: string): void {
    this.#connections.delete(link);
    const { cluster } = this.#mode;
    if (reason !== '' && link.node !== undefined) {
      const { address, id } = link.node;
      const place = `${address.host}:${address.busPort}`;
      const words = `Connection with Node ${id} at ${place} failed: ${reason}`;
      this.#server.log.write('verbose', words);
    }
    this.#mode.run(() => cluster.ticks.lost(link));
  }

  packetBytesMax({ node }: BusLink): number {
    if (node === undefined || node.isInHandshake) return unknownNodeBytesMax;
    return headerBytes + 8 + 2 * this.#server.requestLimits.maxBulkBytes;
  }
}

function hostOf(address: Address): string {
  if (address.kind === 'unix') return '';
  return address.host.replace(/^::ffff:(?=\d+\.)/, '');
}
