/**
 * Processes incoming cluster bus packets. Every packet updates our record of the sender's epochs
 * and replication offset. PING, PONG and MEET also update the sender's role and slots, and carry
 * gossip.
 *
 * (1) We reply to a ping from an unknown node, but that node cannot change our view of the cluster
 *     unless it sends MEET. The server passes on only those that admission.ts accepts.
 * (2) Only a reply on the link that we opened can clear a node's PFAIL or FAIL flag. Packets on the
 *     link that the node opened only postpone our marking it as PFAIL.
 * (3) There are two connections to each node, so packets can arrive out of order.
 */
import { slotCount } from '../../common/base/crc16.ts';
import {
  type Body,
  candidacies,
  dialect,
  type Extensions,
  type Header,
  type Heartbeat,
  type HeartbeatType,
  isHeartbeat,
  type LightPacket,
  type Packet,
  type Update,
} from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import { isSameAddress } from './gossip.ts';
import { type BusLink, type ClusterNode, type NodeAddress, noAddress, nodeFlags } from './node.ts';
import { hasSlot } from './slot-set.ts';
import { type AddressView, parseViews } from './views.ts';

export class Reception {
  readonly #cluster: Cluster;
  /** Our own address as it was at start-up. */
  #savedHost: string | undefined;
  #isAddressConfirmed = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  receive(link: BusLink, { body, header }: Packet | LightPacket): void {
    const cluster = this.#cluster;
    cluster.received.set(body.is, (cluster.received.get(body.is) ?? 0) + 1);
    if (header === undefined) {
      const sender = this.#senderOf(link, link.senderId);
      if (sender === undefined) return;
      sender.dataReceivedMs = cluster.nowMs;
      cluster.effect({ do: 'publish', publication: body });
      return;
    }
    if (this.#dropIfMisdirected(link, header)) return;
    link.takesLightHeader = (header.flags & nodeFlags.lightHeader) !== 0;
    const sender = this.#senderOf(link, header.sender);
    if (sender !== undefined) this.#learn(sender, header);
    if (isHeartbeat(body)) {
      this.#handleHeartbeat(link, header, body, sender);
    } else if (sender !== undefined) {
      this.#handleMessage(link, header, body, sender);
    } else if (body.is === 'fail') {
      const words = `Ignoring FAIL message from unknown node ${header.sender} about ${body.id}`;
      cluster.log('notice', words);
    }
  }

  /**
   * Drops the link and returns true if a different node answers at the expected node's address. The
   * packet must not be attributed to the expected node. Otherwise we would record the packet's
   * epoch for that node, which could then wrongly take slots from their owners.
   */
  #dropIfMisdirected(link: BusLink, { sender }: Header): boolean {
    const cluster = this.#cluster;
    const { isInbound, node } = link;
    if (isInbound || node === undefined || node.isInHandshake || node.id === sender) return false;
    const words = `PONG contains mismatching sender ID. About node ${node.shown}`;
    cluster.log('notice', `${words}: its address ${node.address.host} now belongs to ${sender}`);
    node.set(nodeFlags.noAddress, true);
    node.address = noAddress;
    cluster.members.drop(link);
    cluster.changed();
    return true;
  }

  /** Returns the sender, or undefined if it is unknown. */
  #senderOf(link: BusLink, id: string): ClusterNode | undefined {
    const { node } = link;
    if (node !== undefined && !node.isInHandshake) return node;
    const { members, myself } = this.#cluster;
    link.senderId = id;
    const sender = members.get(id);
    if (sender === undefined || sender === myself) return undefined;
    if (link.isInbound) members.bindInbound(link, sender);
    return sender;
  }

  /** Updates the epochs, offset and capabilities from the header. */
  #learn(sender: ClusterNode, header: Header): void {
    const cluster = this.#cluster;
    const { nowMs } = cluster;
    sender.dataReceivedMs = nowMs;
    sender.retryMs = 0;
    if (sender.isInHandshake) return;
    if (header.currentEpoch > cluster.currentEpoch) {
      cluster.currentEpoch = header.currentEpoch;
      cluster.changedDurably();
    }
    this.#learnEpoch(sender, header);
    sender.offset = header.offset;
    this.#detectImplementation(sender, header);
    cluster.voter.heard(sender, header);
    cluster.manual.heard(sender, header);
  }

  /**
   * Updates the sender's config epoch. The epoch in a replica's header is ignored, because it is
   * the epoch of that replica's primary. Consider an old primary that has become a replica, but
   * that we still list as the owner of its slots. If we recorded the new primary's epoch for the
   * old primary, the two epochs would be equal, and we would reject the new primary's claim to
   * those slots.
   */
  #learnEpoch(sender: ClusterNode, { configEpoch, primary, slots }: Header): void {
    if (primary !== '' || configEpoch <= sender.configEpoch) return;
    sender.configEpoch = configEpoch;
    if (!sender.isPrimary) return;
    this.#cluster.changed();
    // Packets that we send can report the sender's slots together with its epoch. They must not
    // pair the new epoch with slots that the sender has given up. So any packet that raises the
    // epoch, even a vote or FAIL, must also update which slots the sender still claims.
    this.#cluster.slots.disclaim(sender, slots);
  }

  #detectImplementation(sender: ClusterNode, header: Header): void {
    const wasKnown = sender.isStarling && sender.is(nodeFlags.extensions);
    sender.isStarling = header.dialect === dialect;
    sender.isRedis = !sender.isStarling && (header.flags & nodeFlags.lightHeader) === 0;
    sender.candidacy = sender.isStarling ? header.candidacy : candidacies.unknown;
    if ((header.flags & nodeFlags.extensions) !== 0) sender.set(nodeFlags.extensions, true);
    if (!wasKnown && sender.isStarling && sender.is(nodeFlags.extensions))
      this.#sendAddressViews(sender);
  }

  /**
   * Immediately sends the node our address views, which are the addresses that we announce to
   * clients in specific networks (views.ts). The node needs them to redirect clients to us.
   */
  #sendAddressViews({ link }: ClusterNode): void {
    const { gossip, settings } = this.#cluster;
    if (settings.views !== '') gossip.sendHeartbeat(link, 'pong');
  }

  // PING, PONG and MEET.

  #handleHeartbeat(
    link: BusLink,
    header: Header,
    body: Heartbeat,
    sender: ClusterNode | undefined,
  ): void {
    const { gossip } = this.#cluster;
    if (body.is !== 'pong') {
      this.#learnOwnAddress(link, body.is, sender !== undefined);
      if (sender === undefined && body.is === 'meet') this.#handleMeet(link, header, body);
      gossip.sendHeartbeat(link, 'pong');
    }
    if (!link.isInbound && !this.#answered(link, header, body, sender)) return;
    if (sender === undefined) return;
    sender.set(nodeFlags.noFailover, (header.flags & nodeFlags.noFailover) !== 0);
    if (body.is === 'ping' && !sender.isInHandshake) this.#hasMoved(sender, link, header);
    // For a stale packet, ignore not only the role and slots but also the gossip. The sender was a
    // replica when it sent the packet, so its failure reports must not count. They would count if
    // we processed the gossip, because we now list the sender as a primary.
    if (this.#isStalePacket(sender, header)) return;
    this.#learnRole(sender, header);
    this.#learnSlots(sender, header);
    gossip.processEntries(body.gossip, sender);
    if (body.extensions !== undefined) this.#learnNames(sender, body.extensions);
  }

  /**
   * Learns our own address from an inbound connection. The address saved in nodes.conf may be
   * outdated, so we replace it the first time a known node pings us at another address. If a ping
   * later arrives at the saved address, the host must have several addresses. We then switch back
   * to the saved address, and later pings no longer change it.
   */
  #learnOwnAddress({ localHost }: BusLink, is: HeartbeatType, isMember: boolean): void {
    const cluster = this.#cluster;
    const { myself, settings } = cluster;
    const { host } = myself.address;
    if (settings.announcedHost !== '' || localHost === '') return;
    this.#savedHost ??= host;
    const isSaved = localHost === this.#savedHost;
    const hasMoved = isMember && host === this.#savedHost && !isLoopback(localHost);
    const isCorrection = !this.#isAddressConfirmed && (isSaved || hasMoved);
    this.#isAddressConfirmed ||= isSaved || is === 'meet';
    if (localHost === host || !(is === 'meet' || host === '' || isCorrection)) return;
    myself.address = { ...myself.address, host: localHost };
    cluster.log('notice', `IP address for this node updated to ${localHost}`);
    cluster.changed();
  }

  /** Handles MEET from an unknown node by starting a handshake with it. */
  #handleMeet(link: BusLink, header: Header, body: Heartbeat): void {
    const { gossip, members } = this.#cluster;
    const address = this.#addressOf(link, header);
    if (address.host === '') return;
    members.create(this.#cluster.randomId(), nodeFlags.handshake, address);
    gossip.processEntries(body.gossip, undefined);
  }

  /** Handles a packet on our outbound link. Returns false if the link has been dropped. */
  #answered(
    link: BusLink,
    header: Header,
    body: Heartbeat,
    sender: ClusterNode | undefined,
  ): boolean {
    const cluster = this.#cluster;
    const { failures, members, nowMs } = cluster;
    const { node } = link;
    if (node === undefined) return false;
    if (node.isInHandshake) {
      if (sender !== undefined || header.sender === cluster.myself.id) {
        // The node is already known, possibly under another address.
        if (sender !== undefined) this.#hasMoved(sender, link, header);
        members.delete(node);
        return false;
      }
      members.admit(node, header.sender);
      node.set(nodeFlags.handshake | nodeFlags.meet, false);
      node.set(header.flags & (nodeFlags.primary | nodeFlags.replica), true);
      node.dataReceivedMs = nowMs;
      this.#detectImplementation(node, header);
      cluster.log('debug', `Handshake with node ${node.id} completed.`);
      cluster.changed();
    }
    if (body.is !== 'pong') return true;
    node.pongReceivedMs = nowMs;
    node.pingSentMs = 0;
    failures.answered(node);
    return true;
  }

  #addressOf({ remoteHost }: BusLink, header: Header): NodeAddress {
    const { busPort, host, otherPort, port } = header;
    const { hasTls } = this.#cluster.settings;
    return {
      host: host === '' ? remoteHost : host,
      port: hasTls ? otherPort : port,
      tlsPort: hasTls ? port : otherPort,
      busPort,
    };
  }

  /** Updates a node's address if it connects from a different one. */
  #hasMoved(sender: ClusterNode, link: BusLink, header: Header): void {
    const address = this.#addressOf(link, header);
    if (link === sender.link || address.host === '') return;
    if (!isSameAddress(address, sender.address)) this.#cluster.members.relocate(sender, address);
  }

  /**
   * Returns true for a delayed packet, which the sender sent as a replica before it was promoted;
   * see (3). Accepting such a packet would leave the sender's slots unassigned. If the sender then
   * died, they would stay unassigned permanently.
   *
   * The sender might also really have become a replica again. To decide, we compare the packet's
   * epochs with the config epoch that we have recorded for the sender. If the packet's current
   * epoch is lower than the recorded epoch, the packet is stale no matter when it arrives.
   * Otherwise we accept the packet if its config epoch is at least the recorded epoch, or if it
   * arrives at least a node timeout after the promotion.
   */
  #isStalePacket(sender: ClusterNode, { configEpoch, currentEpoch, primary }: Header): boolean {
    const { nowMs, settings } = this.#cluster;
    if (sender.isVoter && primary !== '' && currentEpoch < sender.configEpoch) return true;
    const isNewPrimary = sender.isPrimary && nowMs - sender.promotedMs < settings.nodeTimeoutMs;
    return isNewPrimary && primary !== '' && configEpoch < sender.configEpoch;
  }

  #learnRole(sender: ClusterNode, { primary }: Header): void {
    const { members, roles } = this.#cluster;
    if (primary === '') roles.promote(sender);
    else roles.follows(sender, members.get(primary));
  }

  #learnSlots(sender: ClusterNode, header: Header): void {
    const { myself, roles } = this.#cluster;
    const { unclaimed } = this.#cluster.slots;
    const { configEpoch, slots } = header;
    if (!sender.isPrimary && sender.primary === undefined) return;
    if (!sender.head.slots.equals(slots)) {
      if (sender.isPrimary) roles.claimed(sender, configEpoch, slots);
      this.#correct(sender, configEpoch, slots);
    } else if (sender.isPrimary && unclaimed.size > 0) {
      // The claim matches the slots that we list for the sender. It must still be applied, because
      // the sender might have stopped claiming some of those slots and now claim them again.
      roles.claimed(sender, configEpoch, slots);
    }
    if (myself.isPrimary && sender.isPrimary && configEpoch === myself.configEpoch) {
      roles.collides(sender);
    }
  }

  /** Sends UPDATE if the sender claims a slot that another node owns with a higher epoch. */
  #correct(sender: ClusterNode, epoch: number, claimed: Uint8Array): void {
    const cluster = this.#cluster;
    const { owners, unclaimed } = cluster.slots;
    const { bits } = sender.slots;
    for (let slot = 0; slot < slotCount; slot++) {
      // Skip this group of 8 slots if the sender claims none of them, or if its claim matches the
      // slots that we list for it.
      if (claimed[slot >> 3] === 0 || claimed[slot >> 3] === bits[slot >> 3]) {
        slot |= 7;
        continue;
      }
      const owner = owners[slot];
      if (!hasSlot(claimed, slot) || owner === undefined || owner === sender) continue;
      if (unclaimed.has(slot) || owner.configEpoch <= epoch) continue;
      const words = `Node ${sender.id} has old slots configuration, sending an UPDATE message about`;
      cluster.log('verbose', `${words} ${owner.id}`);
      this.update(sender, owner);
      return;
    }
  }

  /** Sends `receiver` an UPDATE with the slots and epoch of `about`. */
  update(receiver: ClusterNode, about: ClusterNode): void {
    const cluster = this.#cluster;
    const { unclaimed } = cluster.slots;
    const slots = about.slots.bits.map((byte, i) => byte & ~unclaimed.bits[i]);
    const { configEpoch, id } = about;
    cluster.send(receiver.link, { is: 'update', update: { configEpoch, id, slots } });
  }

  #learnNames(sender: ClusterNode, extensions: Extensions): void {
    const cluster = this.#cluster;
    const { members, myself } = cluster;
    for (const { id, ttlSeconds } of extensions.forgotten) {
      const node = members.get(id);
      if (node === undefined || node === myself || node === myself.primary) continue;
      members.forgetAlso(node, ttlSeconds * 1000);
    }
    const { hostname, humanName } = extensions;
    if (sender.isStarling) this.#learnViews(sender, parseViews(extensions.views) ?? []);
    sender.openSlots = extensions.openSlots;
    // Redis 7.2 uses these extensions without setting the flag.
    if (extensions.shardId !== '') sender.set(nodeFlags.extensions, true);
    // A replica is in the shard of its primary, whatever it announces.
    const isOwn = extensions.shardId !== '' && sender.head === sender;
    const shardId = isOwn ? extensions.shardId : sender.head.shardId;
    const isSame =
      sender.hostname === hostname && sender.humanName === humanName && sender.shardId === shardId;
    if (isSame) return;
    sender.hostname = hostname;
    sender.humanName = humanName;
    sender.joinShard(shardId);
    cluster.changed();
  }

  /**
   * Stores a node's address views. When they first arrive, we send our own views in return, because
   * the node might have ignored our earlier packets while it did not know us.
   */
  #learnViews(sender: ClusterNode, views: readonly AddressView[]): void {
    const isFirst = sender.views.length === 0 && views.length > 0;
    sender.views = views;
    if (isFirst) this.#sendAddressViews(sender);
  }

  // All other packet types, which are accepted only from known nodes.

  #handleMessage(
    link: BusLink,
    header: Header,
    body: Exclude<Body, Heartbeat>,
    sender: ClusterNode,
  ): void {
    const cluster = this.#cluster;
    switch (body.is) {
      case 'fail':
        this.#hasFailed(body.id, sender);
        return;
      case 'publish':
      case 'publishshard':
        cluster.effect({ do: 'publish', publication: body });
        return;
      case 'auth-req':
        cluster.election.requested(sender, header.currentEpoch);
        cluster.voter.asked(sender, header);
        return;
      case 'auth-ack':
        cluster.election.voted(sender, header.currentEpoch);
        return;
      case 'mfstart':
        if (sender.primary === cluster.myself) cluster.manual.requested(sender, link);
        return;
      case 'update':
        this.#updated(body.update);
        return;
      case 'module':
        return;
    }
  }

  #hasFailed(id: string, sender: ClusterNode): void {
    const cluster = this.#cluster;
    const { failures, members, myself } = cluster;
    const node = members.get(id);
    if (node === undefined || node === myself || node.hasFailed) return;
    cluster.log('notice', `FAIL message received from ${sender.shown} about ${node.shown}`);
    failures.failed(node, `by=${sender.id}`);
  }

  #updated({ configEpoch, id, slots }: Update): void {
    const cluster = this.#cluster;
    const { election, members, myself, roles } = cluster;
    const node = members.get(id);
    if (node === undefined || node.configEpoch >= configEpoch) return;
    if (node === myself) {
      cluster.log('notice', 'Discarding UPDATE message about myself.');
      return;
    }
    roles.promote(node);
    node.configEpoch = configEpoch;
    cluster.changed();
    if (node === myself.primary) election.corrected();
    roles.claimed(node, configEpoch, slots);
  }
}

function isLoopback(host: string): boolean {
  return host === '::1' || /^(::ffff:)?127\./.test(host);
}
