/**
 * One cluster bus connection. It splits the byte stream into packets.
 *
 * (1) Memory is allocated for bytes that have arrived, not for the length that a packet declares.
 * (2) An invalid packet is dropped. If its length or signature is invalid, the connection is
 *     closed.
 */
import { joinBytes } from '../../common/base/bytes.ts';
import type { Connecting, Connection, ConnectionHandler } from '../../common/platform/network.ts';
import { decodePacket, packetLength, prefixBytes } from '../../topologies/cluster/bus/codec.ts';
import type { LightPacket, Packet } from '../../topologies/cluster/bus/packet.ts';
import type { BusLink } from '../../topologies/cluster/node.ts';

export interface BusOwner {
  /** Runs `work` as an event of the server. */
  event(work: () => void): void;
  packet(link: BusLink, packet: Packet | LightPacket): void;
  /** Called when a packet is dropped. */
  unread(link: BusLink, why: string): void;
  lost(link: BusLink, reason: string): void;
  packetBytesMax(link: BusLink): number;
}

const heldBytesMin = 4096;
const nothing = new Uint8Array(0);
/** A pool of small buffers that hold partly received packets. All connections share the pool. */
const spares: Uint8Array<ArrayBuffer>[] = [];
const sparesMax = 16;

export class BusConnection implements ConnectionHandler {
  readonly link: BusLink;
  connecting: Connecting | undefined;
  connection: Connection | undefined;
  readonly #owner: BusOwner;
  /** The received part of an incomplete packet. */
  #held = nothing;
  #heldBytes = 0;
  #isOver = false;
  #queue: Uint8Array[] = [];
  #queuedBytes = 0;

  constructor(link: BusLink, owner: BusOwner) {
    this.link = link;
    this.#owner = owner;
  }

  /** The number of unsent bytes. */
  get pendingBytes(): number {
    return this.#queuedBytes + (this.connection?.pendingBytes ?? 0);
  }

  /** The memory used by the connection's buffers. */
  get heldBytes(): number {
    return this.#held.length + this.pendingBytes;
  }

  /** Queues a packet until `flush`. Returns true if the queue was empty. */
  queue(bytes: Uint8Array): boolean {
    this.#queue.push(bytes);
    this.#queuedBytes += bytes.length;
    return this.#queue.length === 1;
  }

  flush(): void {
    const packets = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    if (packets.length === 0) return;
    const bytes = packets.length === 1 ? packets[0] : joinBytes(packets);
    this.connection?.write(bytes, 0, bytes.length);
  }

  /** Closes the connection without notifying the owner. */
  close(): void {
    this.#isOver = true;
    this.connecting?.cancel();
    this.connection?.destroy();
    this.#held = nothing;
    this.#queue = [];
    this.#queuedBytes = 0;
  }

  received(bytes: Uint8Array, end: number): void {
    this.#owner.event(() => this.#take(bytes, end));
  }

  drained(): void {}

  closed(reason: string): void {
    if (!this.#isOver) this.#owner.event(() => this.#end(reason));
  }

  #end(reason: string): void {
    this.close();
    this.#owner.lost(this.link, reason);
  }

  #take(bytes: Uint8Array, end: number): void {
    let at = 0;
    if (this.#heldBytes > 0) at = this.#complete(bytes, end);
    while (at < end && !this.#isOver) {
      const length = end - at < prefixBytes ? prefixBytes : this.#lengthAt(bytes, at);
      if (this.#isOver) return;
      if (at + length > end) {
        this.#hold(bytes, at, end);
        return;
      }
      this.#read(bytes.subarray(at, at + length));
      at += length;
    }
  }

  /** Appends to the incomplete packet. Returns the offset of the next packet in `bytes`. */
  #complete(bytes: Uint8Array, end: number): number {
    let at = 0;
    while (at < end && !this.#isOver) {
      const isLong = this.#heldBytes >= prefixBytes;
      const length = isLong ? this.#lengthAt(this.#held, 0) : prefixBytes;
      if (this.#isOver) return end;
      const taken = Math.min(end - at, length - this.#heldBytes);
      this.#hold(bytes, at, at + taken);
      at += taken;
      if (!isLong || this.#heldBytes < length) continue;
      this.#heldBytes = 0;
      const held = this.#held;
      this.#held = nothing;
      this.#read(held.subarray(0, length));
      if (held.length === heldBytesMin && spares.length < sparesMax) spares.push(held);
      return at;
    }
    return at;
  }

  #lengthAt(bytes: Uint8Array, at: number): number {
    const length = packetLength(bytes, at);
    if (length > 0 && length <= this.#owner.packetBytesMax(this.link)) return length;
    this.#owner.unread(this.link, 'Bad message length or signature received on the Cluster bus');
    this.#end('');
    return 0;
  }

  #hold(bytes: Uint8Array, start: number, end: number): void {
    const needed = this.#heldBytes + end - start;
    if (needed > this.#held.length) {
      const grown = needed <= heldBytesMin ? takeSpare() : new Uint8Array(2 * needed);
      grown.set(this.#held.subarray(0, this.#heldBytes));
      this.#held = grown;
    }
    this.#held.set(bytes.subarray(start, end), this.#heldBytes);
    this.#heldBytes = needed;
  }

  #read(bytes: Uint8Array): void {
    const packet = decodePacket(bytes);
    if (packet === 'broken') this.#owner.unread(this.link, 'Received an invalid packet');
    else if (packet !== 'foreign') this.#owner.packet(this.link, packet);
  }
}

function takeSpare(): Uint8Array<ArrayBuffer> {
  return spares.pop() ?? new Uint8Array(heldBytesMin);
}
