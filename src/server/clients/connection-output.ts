/**
 * The output path of a client connection: from the session's replies, through the commit barrier,
 * to the link. It is a base class of `ClientConnection` rather than a separate object, so that
 * sending a reply touches no further memory.
 *
 * (1) A turn's replies are sent at the end of the turn. If earlier replies are still unsent, the
 *     new ones wait until the link has drained.
 * (2) Output leaves in this order: what the barrier has released, new replies, and the `outflow`.
 */
import { assert } from '../../common/base/assert.ts';
import type { Connection } from '../../common/platform/network.ts';
import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { ReplyShare } from '../../database/engine/clients/reply-share.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Runtime } from '../runtime.ts';

/** A client that reads fast would take a huge reply in one turn, while the others wait. */
const sliceBytes = 1024 * 1024;

/** Output that follows a connection's replies: a replica's RDB payload and command stream. */
export interface Outflow {
  /** Sends pending data. Returns false if the link must drain before the rest can be sent. */
  send(link: Connection): boolean;
  /** Called when the connection is about to be closed at its output buffer limit. */
  overflowed(): void;
  /** The number of unsent bytes in memory. */
  readonly pendingBytes: number;
}

export abstract class ConnectionOutput {
  readonly link: Connection;
  outflow: Outflow | undefined;
  abstract readonly session: Session;
  readonly #server: Runtime;
  readonly #share: ReplyShare;
  /** The bytes that had left the server when `stalledMs` last saw progress, and when that was. */
  #progressBytes = 0;
  #progressMs: number;
  #isDraining = false;
  /** The output that the last send has left. */
  #leftBytes = 0;

  constructor(server: Runtime, link: Connection, nowMs: number) {
    this.#server = server;
    this.link = link;
    this.#share = new ReplyShare(nowMs);
    this.#progressMs = nowMs;
  }

  /** Has the connection flushed at the end of the turn. */
  abstract wake(): void;

  /** Closes the connection if its unsent output exceeds a limit. */
  protected abstract checkOutput(): void;

  // Network callbacks.

  drained(): void {
    this.#server.beginEvent();
    this.#isDraining = false;
    this.wake();
    this.#server.endEvent();
  }

  cut(range: Uint8Array): void {
    this.#server.replyBuffers.lose(range);
    this.#isDraining = true;
    this.checkOutput();
  }

  // The state of the output.

  /** True if the connection sends only replies, not a replication stream, and is not closing. */
  get hasPlainOutput(): boolean {
    return this.outflow === undefined && !this.session.isClosing;
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  get outputBytes(): number {
    const flowing = this.outflow === undefined ? 0 : this.outflow.pendingBytes;
    return this.session.reply.length + this.earlierBytes + flowing;
  }

  /** Unsent output that has left the session's reply writer. */
  protected get earlierBytes(): number {
    return this.link.pendingBytes + (this.session.heldOutput?.length ?? 0);
  }

  get replyShareBytes(): number {
    return this.#share.bytes;
  }

  get replyPeakBytes(): number {
    return this.#share.peakBytes;
  }

  /** Returns for how long pending output has made no progress. Must be called regularly. */
  stalledMs(nowMs: number): number {
    const sentBytes = this.session.bytesWritten - this.link.pendingBytes;
    const waitsForClient = this.session.isForwarded ? this.outputBytes > 0 : this.#isDraining;
    if (sentBytes !== this.#progressBytes || !waitsForClient) this.#progressMs = nowMs;
    this.#progressBytes = sentBytes;
    return nowMs - this.#progressMs;
  }

  protected resizeShare(nowMs: number): void {
    const { stats, switches } = this.#server.engine;
    const had = this.#share.bytes;
    this.#share.resize(switches, this.outputBytes, nowMs);
    if (this.#share.bytes < had) stats.replyShrinks++;
    if (this.#share.bytes > had) stats.replyExpansions++;
  }

  // Sending.

  /** Sends what may leave at the end of a turn. Returns true if nothing is left. */
  protected sendOutput(): boolean {
    const { session } = this;
    const { barrier } = this.#server;
    this.#share.used(session.reply.length);
    if (barrier.hasPolicies || session.heldOutput !== undefined) barrier.submit(session);
    const { heldOutput } = session;
    if (heldOutput !== undefined) this.#send(heldOutput.released);
    this.#send(session.reply);
    if (heldOutput !== undefined && heldOutput.holds.length > 0) {
      if (heldOutput.length > this.#share.bytes) this.checkOutput();
      return false;
    }
    if (!this.#isDraining && this.outflow !== undefined) {
      this.#isDraining = !this.outflow.send(this.link);
    }
    if (!this.#isDraining) return true;
    this.checkOutput();
    return false;
  }

  /** Discards the replies for a link that is gone, which will never drain. */
  protected dropReplies(): void {
    this.session.reply.reset();
    this.#isDraining = false;
  }

  /** The only place where replies leave the server. */
  #send(reply: ReplyWriter): void {
    const before = reply.length;
    if (this.#isDraining || before === 0) return;
    const { barrier, engine } = this.#server;
    const { session } = this;
    assert(barrier.isOpen, "connection: replies leave only after the turn's changes are settled");
    // A slice also covers what was added since the last one, or a subscriber could never catch up.
    const oldBytes = this.#leftBytes || before;
    const isSliced = oldBytes > 2 * sliceBytes && engine.scheduler.slicesCommands;
    this.#isDraining = !reply.send(this.link, isSliced ? oldBytes - sliceBytes : 0);
    this.#leftBytes = reply.length;
    if (isSliced && !this.#isDraining && reply.length > 0) this.#continueSoon();
    const sent = before - reply.length;
    engine.stats.bytesOut += sent;
    session.bytesWritten += sent;
    engine.stats.writes++;
    session.lastInteractionMs = engine.keyspace.nowMs;
  }

  #continueSoon(): void {
    this.#isDraining = true;
    this.#server.platform.clock.soon(() => this.drained());
  }
}
