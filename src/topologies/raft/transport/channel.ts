/**
 * One connection between two servers, carrying framed messages. Messages are collected during a
 * turn and written together by `flush`.
 *
 * (1) Messages arrive in order. None is lost unless the channel closes.
 * (2) Until the peer has authenticated, frames are short.
 */
import { ByteQueue } from '../../../common/base/byte-queue.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import type { Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import { FieldReader, FieldWriter, Malformed } from '../storage/fields.ts';
import { type Identity, lengthBytes, type Message, readMessage, writeMessage } from './messages.ts';

const handshakeFrameBytesMax = 8 * 1024;
const frameBytesMax = 2 ** 31 - 1;
/** Senders that can wait stop adding messages when this many bytes are unsent. */
const congestedBytes = 4 * 1024 * 1024;

/** These callbacks run outside any server event. */
export interface ChannelOwner {
  message(channel: Channel, message: Message): void;
  /** Part of a long message has arrived. */
  receiving(channel: Channel): void;
  /** The channel has output to flush, or has room for more again. */
  wake(): void;
  closed(channel: Channel, reason: string): void;
}

export class Channel implements ConnectionHandler {
  /** The address that this server dialed, or undefined if the peer connected. */
  readonly dialed: string | undefined;
  connection: Connection | undefined;
  /** Set once the peer has authenticated. */
  peer: Identity | undefined;
  /** True if the peer has the group's key. With only the password, it can do nothing but join. */
  isMember = false;
  /** Proves that a beacon's signal is from the member that dialed this channel. */
  token = '';
  /** Encrypts or decrypts the group's key, if the peer has proved only a password. */
  seal = (_key: string): string => '';
  isClosed = false;
  /** For how long nothing has arrived. */
  silentMs = 0;
  /** When the latest ping arrived, on the monotonic clock. */
  pingedUs = Number.NEGATIVE_INFINITY;
  readonly #owner: ChannelOwner;
  readonly #input = new ByteQueue();
  readonly #output = new FieldWriter();
  #isDraining = false;

  constructor(owner: ChannelOwner, dialed: string | undefined) {
    this.#owner = owner;
    this.dialed = dialed;
  }

  /** The peer's member ID. */
  get id(): string {
    return this.peer?.id ?? '';
  }

  get heldBytes(): number {
    return this.#input.length + this.#unsentBytes;
  }

  get #unsentBytes(): number {
    return this.#output.length + (this.connection?.pendingBytes ?? 0);
  }

  get isCongested(): boolean {
    return this.#unsentBytes > congestedBytes;
  }

  send(message: Message): void {
    if (this.isClosed) return;
    if (this.#output.length === 0) this.#owner.wake();
    writeMessage(this.#output, message);
  }

  flush(): void {
    const { bytes, length } = this.#output;
    if (length === 0 || this.#isDraining || this.connection === undefined) return;
    this.#isDraining = !this.connection.write(bytes, 0, length);
    this.#output.clear(this.#isDraining);
    // A sender may be waiting for the room that this write has made.
    if (length > congestedBytes) this.#owner.wake();
  }

  /** Closes the channel. With `isGraceful`, the messages so far are sent first. */
  close(reason: string, isGraceful = false): void {
    if (this.isClosed) return;
    if (isGraceful) this.flush();
    this.isClosed = true;
    if (isGraceful) this.connection?.end();
    else this.connection?.destroy();
    this.#owner.closed(this, reason);
  }

  // Network callbacks.

  received(bytes: Uint8Array, end: number): void {
    const input = this.#input;
    this.silentMs = 0;
    if (input.length === 0) {
      const at = this.#deliver(bytes, 0, end);
      if (at < end && !this.isClosed) input.append(bytes, at, end);
      return;
    }
    input.append(bytes, 0, end);
    const used = this.#deliver(input.bytes, input.start, input.end) - input.start;
    input.drop(used);
    if (used === 0 && this.isMember && !this.isClosed) this.#owner.receiving(this);
  }

  /** Returns the position of the first incomplete frame. */
  #deliver(bytes: Uint8Array, start: number, end: number): number {
    const reader = new FieldReader(bytes, start, end);
    let at = start;
    while (end - at >= lengthBytes && !this.isClosed) {
      reader.at = at;
      reader.end = end;
      const length = reader.count();
      if (length > (this.isMember ? frameBytesMax : handshakeFrameBytesMax)) {
        // A server that is not in Raft mode answers with an error line.
        const line = latin1(bytes, at, Math.min(end, at + 120)).replace(/[^ -~].*/s, '');
        this.close(line.startsWith('-') ? `it answered ${line}` : 'it sent an invalid message');
        break;
      }
      if (reader.at + length > end) break;
      at = reader.at + length;
      reader.end = at;
      try {
        const message = readMessage(reader);
        if (message !== undefined) this.#owner.message(this, message);
      } catch (error) {
        if (!(error instanceof Malformed)) throw error;
        this.close(`it sent an invalid message: ${error.message}`);
      }
    }
    return at;
  }

  drained(): void {
    this.#isDraining = false;
    this.#owner.wake();
  }

  closed(reason: string): void {
    this.close(reason === '' ? 'the connection was closed' : reason);
  }
}
