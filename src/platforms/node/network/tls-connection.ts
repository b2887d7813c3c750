/**
 * A TLS connection. Node completes a TLS write only in a later event loop turn, while a plain
 * socket completes most writes immediately. So that the caller can reuse its buffer immediately,
 * short writes are copied and treated as complete. A write counts as pending only if it is long, or
 * if a slow client has let earlier output accumulate.
 *
 * (1) Every close that is not forced sends `close_notify`. Without that alert the peer cannot
 *     distinguish the close from a truncation attack, and clients report an error.
 */
import type { TLSSocket } from 'node:tls';
import type { CertificateNames } from '../../../common/platform/network.ts';
import { setImmediate } from '../timers.ts';
import { namesOf } from './certificate-names.ts';
import { lingerMsMax } from './keep-alive.ts';
import { SocketConnection } from './socket-connection.ts';
import { rangeOf, type SocketInternals } from './socket-internals.ts';

/** The limit on copied bytes that Node has not yet written. */
const copiedBytesMax = 64 * 1024;
const finishMsMax = 1000;

export class TlsConnection extends SocketConnection {
  readonly isTls = true;

  /** Speeds up receiving by using Node's internal socket API. Call this method before `start`. */
  useInternals(internals: SocketInternals): void {
    const { bytes } = internals.inbox;
    internals.divertReads(this.socket, (length) => {
      if (this.isOpen) this.handler.received(bytes, length);
    });
  }

  certificate(): CertificateNames | undefined {
    return namesOf(this.socket as TLSSocket);
  }

  override write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.isOpen || start === end) return true;
    const { socket } = this;
    if (socket.writableLength + end - start > copiedBytesMax) {
      return this.writeCounted(bytes, start, end);
    }
    const copy = Buffer.allocUnsafe(end - start);
    copy.set(rangeOf(bytes, start, end));
    socket.write(copy);
    return true;
  }

  override end(): void {
    if (!this.isOpen) return;
    this.socket.pause();
    this.#flushAndClose(lingerMsMax);
  }

  protected override finish(): void {
    this.#flushAndClose(finishMsMax);
  }

  /** Sends the remaining output, unless the peer reads none of it for `idleMsMax`. */
  #flushAndClose(idleMsMax: number): void {
    this.isOpen = false;
    this.socket.setTimeout(idleMsMax, () => this.socket.destroy());
    this.socket.destroySoon();
  }

  override destroy(): void {
    const { socket } = this;
    this.isOpen = false;
    if (socket.destroyed || socket.writableLength > 0 || !socket.writable) {
      socket.destroy();
      return;
    }
    socket.end();
    setImmediate(() => socket.destroy());
  }
}
