/**
 * Handles the nodes whose MEET is refused (`topologies/cluster/admission.ts`). Redis and Valkey
 * cannot prove a password on the bus, and `redis-cli --cluster` names them to no member. It also
 * waits for them without a time limit, whatever a member replies.
 *
 * (1) A node that has no slots and cannot send a proof gets the reply that any PING gets. It thus
 *     learns the members, and CLUSTER REPLICATE works on it. It is no member yet.
 * (2) Its primary meets it once it has logged in there as a replica. One replication connection
 *     introduces a node only once, so that CLUSTER FORGET is not undone.
 * (3) Any other MEET gets no reply, so the sender's handshake times out. The link stays open,
 *     because Redis would reconnect with PING, and take the reply to that for its admission.
 * (4) While the slots of a refused node have no owner, CLUSTER NODES fails for the client that
 *     creates the cluster, which has run CLUSTER SET-CONFIG-EPOCH. `redis-cli` prints that error.
 */
import { slotCount } from '../../common/base/crc16.ts';
import type { Session } from '../../database/engine/session.ts';
import { admits, isOpenToAll, type Meeting } from '../../topologies/cluster/admission.ts';
import type { LightPacket, Packet } from '../../topologies/cluster/bus/packet.ts';
import type { RefusedNodes } from '../../topologies/cluster/commands.ts';
import type { BusLink } from '../../topologies/cluster/node.ts';
import { hasSlot } from '../../topologies/cluster/slot-set.ts';
import type { Replica } from '../../topologies/replication/primary/replica.ts';
import type { Server } from '../server.ts';
import type { ClusterMode } from './cluster-mode.ts';

const refusedMax = 64;
const logPeriodMs = 1000;

interface Refused {
  /** The CLUSTER MEET that admits it. */
  readonly command: string;
  /** One of the slots that it claims. */
  readonly slot: number | undefined;
}

export class Applicants implements RefusedNodes {
  readonly #server: Server;
  readonly #mode: ClusterMode;
  /** By node ID, the oldest first. */
  readonly #refused = new Map<string, Refused>();
  readonly #introducers = new WeakSet<Replica>();
  readonly #creators = new WeakSet<Session>();
  #nextLogMs = 0;

  constructor(server: Server, mode: ClusterMode) {
    this.#server = server;
    this.#mode = mode;
  }

  /** Returns the packet as the cluster is to receive it, if at all. */
  screen(link: BusLink, packet: Packet | LightPacket): Packet | LightPacket | undefined {
    const { body, header } = packet;
    if (header === undefined || (body.is !== 'ping' && body.is !== 'meet')) return packet;
    const meeting = { link, header, proof: body.proof };
    if (body.is === 'ping') {
      this.#introduceReplica(meeting);
      return packet;
    }
    if (admits(this.#server.engine, this.#mode.cluster, meeting)) return packet;
    const { slot } = this.#refuse(meeting);
    if (slot !== undefined || body.proof !== undefined) return undefined;
    link.isOutsider = true;
    return { header, body: { ...body, is: 'ping' } };
  }

  #refuse({ header, link }: Meeting): Refused {
    const { busPort, host, port, sender, slots } = header;
    const command = `CLUSTER MEET ${host || link.remoteHost} ${port} ${busPort}`;
    let slot = 0;
    while (slot < slotCount && !hasSlot(slots, slot)) slot++;
    const refused = { command, slot: slot < slotCount ? slot : undefined };
    this.#refused.set(sender, refused);
    const [oldest] = this.#refused.keys();
    if (this.#refused.size > refusedMax) this.#refused.delete(oldest);
    const { nowMs } = this.#mode;
    if (nowMs < this.#nextLogMs) return refused;
    this.#nextLogMs = nowMs + logPeriodMs;
    this.#server.log.write(
      'warning',
      `Ignoring MEET from ${link.remoteHost}, which has not proved a password. ` +
        `To admit that node, run ${command} on this one.`,
    );
    return refused;
  }

  /** See (2). */
  #introduceReplica({ header, link, proof }: Meeting): void {
    const { engine, replication } = this.#server;
    const { members, myself, settings } = this.#mode.cluster;
    if (header.primary !== myself.id || proof !== undefined || isOpenToAll(engine)) return;
    const { busPort, otherPort, port, sender } = header;
    const host = header.host || link.remoteHost;
    const replica = [...replication.replicas.all()].find(
      (one) => one.host === host && one.port !== 0 && (one.port === port || one.port === otherPort),
    );
    if (replica === undefined || this.#introducers.has(replica)) return;
    this.#introducers.add(replica);
    if (members.get(sender) !== undefined) return;
    const ports = settings.hasTls
      ? { port: otherPort, tlsPort: port }
      : { port, tlsPort: otherPort };
    this.#server.log.write('notice', `Meeting node ${sender}, which has logged in as a replica.`);
    this.#mode.run(() => members.meet({ host, ...ports, busPort }));
  }

  noteCreator(session: Session): void {
    this.#creators.add(session);
  }

  /** See (4). */
  obstacleFor(session: Session): string | undefined {
    if (!this.#creators.has(session)) return undefined;
    const { members, slots } = this.#mode.cluster;
    const outside = [...this.#refused].filter(([id]) => members.get(id) === undefined);
    if (!outside.some(([, { slot }]) => slot !== undefined && !slots.owners[slot]))
      return undefined;
    const commands = outside.map(([, { command }]) => command).join(', ');
    return (
      'ERR The cluster waits for nodes that have not proved the password. To admit them, run on ' +
      `this node, in another connection: ${commands}`
    );
  }
}
