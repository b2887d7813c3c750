/**
 * A server's connections to the other members. It dials every address that it knows, and learns
 * from the handshake who is there. That is how a server finds its own address, and why members may
 * change theirs. Names are resolved again on each attempt.
 *
 * Two members have two connections. A request goes out on the one that its sender dialed, and its
 * reply returns on the same one. Everything between a leader and a follower therefore shares one
 * ordered connection.
 *
 * While a member's event loop is busy, its beacon opens a third connection. Instead of a handshake
 * it sends the token of the member's own connection, which counts as hearing from that member.
 *
 * (1) There is at most one outbound and one inbound channel for each member ID.
 * (2) A server that was reached but did not finish its handshake is probably short of CPU time.
 *     Each such attempt doubles the time that the next one gets, and the wait before it.
 */

import { assert } from '../../../common/base/assert.ts';
import type { BeaconTarget } from '../../../common/platform/beacon.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connecting, Connection, TcpEndpoint } from '../../../common/platform/network.ts';
import type { MemberId } from '../core/membership.ts';
import { printable } from '../settings/names.ts';
import { Channel, type ChannelOwner } from './channel.ts';
import { greeting, Handshake, type HandshakeStep, wrongSecret } from './handshake.ts';
import { frameOf, type Identity, type Message, type MessageOf } from './messages.ts';
import type { Transport, TransportHost } from './transport.ts';

const redialMs = 200;
/** An address that led to this server is checked again, because its DNS record may be stale. */
const selfRedialMs = 2000;
/** While all other members are connected, a stale record hides none, and the check can wait. */
const selfRedialDelayMs = 60_000;
/** See (2). */
const doublingsMax = 4;
const handshakesMax = 64;
const reportsMax = 256;
const needsTls = "with 'raft-tls yes', members must connect to the TLS port";
const inClear =
  'WARNING: Raft members talk in clear text, although this server has a TLS port. List the TLS ' +
  "ports in raft-members and set 'raft-tls yes', or set 'raft-tls no' to accept this.";

class Dial {
  channel: Channel | undefined;
  connecting: Connecting | undefined;
  waitMs = 0;
  /** The number of consecutive handshakes that took too long; see (2). */
  doublings = 0;
  /** The endpoint of the attempt, until it has had an answer or has found nobody listening. */
  unanswered: TcpEndpoint | undefined;
  isSelf = false;
  /** The server that was last found at the address, until an attempt fails. */
  id: MemberId | undefined;
  /** Why the last attempt failed, or empty. */
  problem = '';
}

export class Peers implements ChannelOwner {
  /** For each member, the channel on which this server sends requests to it. */
  readonly outbound = new Map<MemberId, Channel>();
  /** For each member, the channel on which it sends requests to this server. */
  readonly inbound = new Map<MemberId, Channel>();
  readonly #raft: TransportHost;
  readonly #transport: Transport;
  readonly #dials = new Map<string, Dial>();
  readonly #channels = new Set<Channel>();
  readonly #handshakes = new Map<Channel, Handshake>();
  readonly #inboundByToken = new Map<string, Channel>();
  readonly #reported = new Set<string>();

  constructor(raft: TransportHost, transport: Transport) {
    this.#raft = raft;
    this.#transport = transport;
  }

  /** All authenticated channels. */
  get channels(): Channel[] {
    return [...this.#channels].filter(({ peer }) => peer !== undefined);
  }

  /** The beacon uses IP addresses, so that it does not wait for DNS. */
  beaconTargets(term: number): BeaconTarget[] {
    return [...this.outbound.values()].map(({ connection, dialed = '', token }) => {
      const to = this.#transport.dialer.endpointOf(dialed);
      const host = connection?.remote.kind === 'tcp' ? connection.remote.host : to.host;
      return {
        to: { ...to, host, isTls: connection?.isTls === true },
        greeting,
        signal: frameOf({ type: 'busy', token, term }),
      };
    });
  }

  /** Returns the authenticated channel to the server at the address. */
  at(address: string): Channel | undefined {
    const channel = this.#dials.get(address)?.channel;
    return channel?.peer === undefined ? undefined : channel;
  }

  isSelf(address: string): boolean {
    return this.#dials.get(address)?.isSelf === true;
  }

  idAt(address: string): MemberId | undefined {
    return this.#dials.get(address)?.id;
  }

  problemAt(address: string): string {
    return this.#dials.get(address)?.problem ?? '';
  }

  /** True if the server at the address is up, but accepts none of this server's group keys. */
  isRefusedAt(address: string): boolean {
    const channel = this.at(address);
    if (channel === undefined) return this.problemAt(address) === wrongSecret;
    return !channel.isMember && channel.peer?.group !== '';
  }

  flush(): void {
    for (const channel of this.#channels) channel.flush();
  }

  /** Makes peers connect again, because what the handshake told them has changed. */
  reconnect(isAffected: (channel: Channel) => boolean = () => true): void {
    for (const channel of [...this.#channels].filter(isAffected)) channel.close('', true);
  }

  tick(elapsedMs: number): void {
    const addresses = this.#transport.addresses();
    const nowUs = this.#raft.host.engine.monotonicUs();
    for (const channel of [...this.#channels]) {
      // The ticks of an idle member are long, and a ping may have arrived at the end of one.
      channel.silentMs = Math.min(channel.silentMs + elapsedMs, (nowUs - channel.pingedUs) / 1000);
      this.#check(channel);
    }
    for (const [address, dial] of this.#dials) {
      if (addresses.has(address)) continue;
      dial.channel?.close('', true);
      this.#dials.delete(address);
    }
    for (const address of addresses) {
      const dial = this.#dials.get(address) ?? new Dial();
      this.#dials.set(address, dial);
      dial.waitMs -= elapsedMs;
      if (dial.channel !== undefined || dial.waitMs > 0) continue;
      const canWait =
        dial.isSelf && -dial.waitMs < selfRedialDelayMs && this.#reachesAll(addresses);
      if (!canWait) this.#dial(address, dial);
    }
  }

  /** True if each address but one leads to another member, and no member is missing. */
  #reachesAll(addresses: ReadonlySet<string>): boolean {
    const { length } = this.#raft.log.membership.members;
    return addresses.size === length && this.outbound.size === length - 1;
  }

  #check(channel: Channel): void {
    const { connection, dialed, peer, silentMs } = channel;
    const { timeoutMs, tls } = this.#transport;
    if (tls === 'refused' && connection !== undefined && connection.isTls !== true) {
      channel.close(needsTls);
    }
    if (silentMs <= timeoutMs) return;
    const dial = this.#dials.get(dialed ?? '');
    const isReached = connection !== undefined || dial?.connecting?.isReached === true;
    if (peer === undefined && isReached) {
      if (silentMs <= timeoutMs * 2 ** (dial?.doublings ?? doublingsMax)) return;
      if (dial !== undefined) dial.doublings = Math.min(dial.doublings + 1, doublingsMax);
    }
    channel.close('the connection timed out');
  }

  #dial(address: string, dial: Dial): void {
    const { host } = this.#raft;
    const to = this.#transport.dialer.endpointOf(address);
    const channel = new Channel(this, address);
    dial.channel = channel;
    dial.unanswered = to;
    this.#channels.add(channel);
    dial.connecting = host.platform.network.connect(to, channel, (result) => {
      if (dial.channel === channel) dial.connecting = undefined;
      if (result instanceof Failure) {
        if (result.code === 'ECONNREFUSED' && dial.channel === channel) {
          Object.assign(dial, { doublings: 0, unanswered: undefined });
        }
        channel.close(result.message);
      } else if (channel.isClosed) {
        result.destroy();
      } else {
        channel.connection = result;
        const handshake = new Handshake(this.#transport.credentials(true), host.randomId(), true);
        this.#handshakes.set(channel, handshake);
        result.write(greeting, 0, greeting.length);
      }
    });
  }

  /** Takes over a connection that began with the greeting. */
  accept(connection: Connection, isLocal: boolean): void {
    const { host } = this.#raft;
    const channel = new Channel(this, undefined);
    const handshake = new Handshake(this.#transport.credentials(isLocal), host.randomId(), false);
    if (this.#handshakes.size >= handshakesMax) {
      [...this.#handshakes.keys()].find(({ dialed }) => dialed === undefined)?.close('');
    }
    connection.handler = channel;
    channel.connection = connection;
    this.#channels.add(channel);
    this.#handshakes.set(channel, handshake);
    if (this.#transport.tls === 'refused' && connection.isTls !== true) {
      channel.send({ type: 'refusal', reason: needsTls });
      this.#refused(channel, needsTls);
    } else channel.send(handshake.challenge);
  }

  // Called by channels.

  message(channel: Channel, message: Message): void {
    if (channel.peer !== undefined) {
      const isForGuests = message.type === 'join' || message.type === 'adopt';
      if (channel.isMember || isForGuests) this.#raft.deliver(channel, message);
      return;
    }
    if (message.type === 'busy') {
      this.#busy(channel, message);
      return;
    }
    const handshake = this.#handshakes.get(channel) as Handshake;
    const dial = this.#dials.get(channel.dialed ?? '');
    if (dial !== undefined) dial.unanswered = undefined;
    const step = this.#admit(channel, handshake.take(message));
    if (step.send !== undefined) channel.send(step.send);
    if (step.is === 'failed') this.#refused(channel, step.reason);
    if (step.is !== 'done') return;
    this.#handshakes.delete(channel);
    const isSelf = this.#isOwn(step.peer);
    if (dial !== undefined) Object.assign(dial, { isSelf, id: step.peer.id, doublings: 0 });
    if (isSelf) {
      channel.close('', true);
      return;
    }
    if (dial !== undefined) dial.problem = '';
    if (this.#transport.tls === 'unexpected' && channel.connection?.isTls !== true)
      this.#warn(inClear);
    channel.peer = step.peer;
    channel.isMember = step.isMember;
    channel.token = handshake.token;
    if (step.isMember) this.#register(channel);
    else channel.seal = (key) => handshake.seal(key);
  }

  #admit({ dialed }: Channel, step: HandshakeStep): HandshakeStep {
    if (step.is !== 'done' || this.#isOwn(step.peer)) return step;
    const reason = this.#transport.copies.refusal(step.peer, dialed);
    if (reason === undefined) return step;
    return {
      is: 'failed',
      reason,
      ...(dialed === undefined && { send: { type: 'refusal', reason } }),
    };
  }

  #isOwn({ runId }: Identity): boolean {
    return runId === this.#transport.credentials(true).identity.runId;
  }

  #busy(beacon: Channel, { term, token }: MessageOf<'busy'>): void {
    const inbound = this.#inboundByToken.get(token);
    if (inbound === undefined) {
      beacon.close('');
      return;
    }
    for (const channel of [inbound, this.outbound.get(inbound.id) ?? inbound]) channel.silentMs = 0;
    // A member that has stepped down must not delay the election of its successor.
    const { consensus } = this.#raft;
    if (consensus.leadership !== undefined || term === consensus.term) this.receiving(inbound);
  }

  #refused(channel: Channel, reason: string): void {
    const remote = channel.connection?.remote;
    if (channel.dialed === undefined && remote?.kind === 'tcp') {
      this.#warn(`Refused a Raft connection from ${remote.host}: ${printable(reason)}`);
    }
    channel.close(printable(reason), true);
  }

  #warn(line: string): void {
    if (!this.#reported.has(line)) this.#raft.host.log.write('warning', line);
    if (this.#reported.size >= reportsMax) this.#reported.clear();
    this.#reported.add(line);
  }

  #register(channel: Channel): void {
    const { dialed, id } = channel;
    const known = dialed === undefined ? this.inbound : this.outbound;
    const other = known.get(id);
    // A second address of a connected member is kept only as a spare.
    if (other !== undefined && other.peer?.runId === channel.peer?.runId) {
      if (dialed !== undefined || other.silentMs < redialMs * 2) {
        this.#spare(channel);
        return;
      }
    }
    other?.close('the member connected again');
    assert(!known.has(id), 'raft: a member has one channel in each direction');
    known.set(id, channel);
    if (dialed === undefined) this.#inboundByToken.set(channel.token, channel);
    if (dialed === undefined && !this.outbound.has(id)) {
      for (const dial of this.#dials.values()) if (!dial.isSelf) dial.waitMs = 0;
    }
    this.#transport.connected(channel);
  }

  #spare(channel: Channel): void {
    const dial = this.#dials.get(channel.dialed ?? '');
    channel.close('', true);
    if (dial !== undefined) dial.waitMs = selfRedialMs;
  }

  receiving({ id }: Channel): void {
    this.#raft.event(() => this.#raft.perform(this.#raft.consensus.receiving(id)));
  }

  wake(): void {
    this.#raft.host.endTurnSoon(false);
  }

  closed(channel: Channel, reason: string): void {
    const { dialed, id } = channel;
    const dial = this.#dials.get(dialed ?? '');
    this.#channels.delete(channel);
    this.#handshakes.delete(channel);
    if (dial?.channel === channel) {
      dial.connecting?.cancel();
      dial.connecting = undefined;
      dial.channel = undefined;
      const waitMs = channel.peer === undefined ? redialMs * 2 ** dial.doublings : 0;
      dial.waitMs = dial.isSelf ? selfRedialMs : waitMs;
      if (dial.unanswered) this.#transport.dialer.unanswered(dialed as string, dial.unanswered);
      if (reason !== '' && reason !== dial.problem) {
        this.#raft.host.log.write('notice', `No Raft connection to ${dialed}: ${reason}`);
      }
      if (reason !== '') Object.assign(dial, { problem: reason, id: undefined, isSelf: false });
    }
    const known = dialed === undefined ? this.inbound : this.outbound;
    if (known.get(id) !== channel) return;
    known.delete(id);
    if (dialed === undefined) this.#inboundByToken.delete(channel.token);
    this.#transport.disconnected(channel);
  }
}
