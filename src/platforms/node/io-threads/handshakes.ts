/**
 * TLS handshakes in an I/O thread. They use Node's TLS server, as on the main thread
 * (`src/platforms/node/network/tls.ts`).
 *
 * (1) The main thread can accept a client under new TLS settings that have not reached this thread
 *     yet. That client's handshake waits until the settings arrive.
 * (2) For each client, there is exactly one call to either `owner.secured` or `owner.lost`.
 */
import type { Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';
import { type Handle, socketOf } from '../network/socket-internals.ts';
import { tlsServer } from '../network/tls.ts';
import type { TlsMessage } from './io-thread.ts';

export interface HandshakeOwner {
  secured(id: number, socket: TLSSocket): void;
  refused(id: number, why: string): void;
  /** The socket closed before the handshake completed. */
  lost(id: number): void;
}

interface Client {
  readonly id: number;
  readonly handle: Handle;
  readonly settings: number;
}

export class Handshakes {
  readonly #owner: HandshakeOwner;
  #server: Server | undefined;
  /** The version of the current settings. */
  #settings = 0;
  #waiting: Client[] = [];
  /** Connection IDs of handshakes in progress, keyed by the underlying TCP socket. */
  readonly #ids = new Map<Socket, number>();

  constructor(owner: HandshakeOwner) {
    this.#owner = owner;
  }

  /** Applies new settings and starts the handshakes that waited for them. */
  follow({ number, parts }: TlsMessage): void {
    this.#settings = number;
    const accepted = (socket: TLSSocket): void => {
      const plain = this.#plainOf(socket);
      const id = plain === undefined ? undefined : this.#ids.get(plain);
      if (plain === undefined || id === undefined) {
        socket.destroy();
        return;
      }
      this.#ids.delete(plain);
      this.#owner.secured(id, socket);
    };
    this.#server = tlsServer(parts, accepted, (why, socket) => {
      const plain = this.#plainOf(socket);
      if (plain !== undefined) this.#owner.refused(this.#ids.get(plain) ?? 0, why);
    });
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const client of waiting) this.begin(client);
  }

  begin(client: Client): void {
    if (this.#server === undefined || client.settings > this.#settings) {
      this.#waiting.push(client);
      return;
    }
    const plain = socketOf(client.handle);
    this.#ids.set(plain, client.id);
    plain.on('error', () => {});
    plain.once('close', () => {
      if (this.#ids.delete(plain)) this.#owner.lost(client.id);
    });
    this.#server.emit('connection', plain);
  }

  /** Finds the underlying TCP socket through Node's `_parent`, or else by the peer's address. */
  #plainOf(socket: TLSSocket): Socket | undefined {
    const { _parent: parent } = socket as { _parent?: Socket };
    if (parent !== undefined && this.#ids.has(parent)) return parent;
    const { remoteAddress, remotePort } = socket;
    return [...this.#ids.keys()].find(
      (plain) => plain.remotePort === remotePort && plain.remoteAddress === remoteAddress,
    );
  }
}
