/**
 * The commit barrier: the one place where a client's output waits until the changes that it reveals
 * are safe. A *policy* defines what safe means: fsynced (`appendfsync always`), acknowledged by
 * replicas (semi-synchronous writes), or committed by a Raft group.
 *
 *   the turn's output ──▶ each policy ──▶ no hold ───────────────────────▶ socket
 *                                     └─▶ held ──▶ offset committed ──▶ socket
 *
 * A *turn* is one iteration of the event loop. A *hold* covers one connection's output of one turn.
 *
 * (1) A connection's output leaves in order: it waits behind all of that connection's earlier
 *     holds.
 * (2) The connection keeps running requests meanwhile, so pipelines stay fast. Held bytes count
 *     toward its output buffer limit.
 * (3) Output leaves only while the barrier is open, which is at the end of a turn, after the turn's
 *     changes have been handed to the AOF and the replicas. Flushing a connection requires a
 *     `TurnEnd`, so code that runs in the middle of a turn can only schedule a flush.
 */
import { assert } from '../../../common/base/assert.ts';
import { ByteQueue } from '../../../common/base/byte-queue.ts';
import type { ReplyBuffers } from '../../../common/resp/reply-buffers.ts';
import type { ReplySink } from '../../../common/resp/reply-sink.ts';
import { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Session } from '../session.ts';

declare const turnEnd: unique symbol;

/** Shows that the barrier is open; see (3). Only the server's runtime creates one. */
export interface TurnEnd {
  readonly [turnEnd]: true;
}

export interface CommitPolicy {
  /**
   * Called at the end of a turn for each connection that may have new output. Returns what that
   * output must wait for, if anything. The policy calls `CommitBarrier.advance` when holds end.
   */
  holdFor(session: Session): Hold | undefined;
}

export interface Hold {
  /** True once the output may leave. */
  readonly isOver: boolean;
  /** The number of bytes held. Set by the barrier. */
  length: number;
  /** Writes the held bytes[start, end), or whatever replaces them, to `output`. */
  release(bytes: Uint8Array, start: number, end: number, output: ReplyWriter): void;
}

/** A hold that ends when a growing offset reaches `offset`. */
export class OffsetHold implements Hold {
  length = 0;
  readonly #offset: number;
  readonly #committedOffset: () => number;

  constructor(offset: number, committedOffset: () => number) {
    this.#offset = offset;
    this.#committedOffset = committedOffset;
  }

  get isOver(): boolean {
    return this.#committedOffset() >= this.#offset;
  }

  release(bytes: Uint8Array, start: number, end: number, output: ReplyWriter): void {
    output.raw(bytes, start, end);
  }
}

export class CommitBarrier {
  /** See (3). */
  isOpen = false;
  /** A turn's bytes belong to the last hold, so only the last policy can replace them. */
  #policies: readonly CommitPolicy[] = [];
  readonly #waiting = new Set<HeldOutput>();
  readonly #buffers: ReplyBuffers;

  constructor(buffers: ReplyBuffers) {
    this.#buffers = buffers;
  }

  get hasPolicies(): boolean {
    return this.#policies.length > 0;
  }

  /** Adds or removes a policy. Existing holds remain. */
  use(policy: CommitPolicy, how: 'first' | 'last' | 'off'): void {
    const others = this.#policies.filter((other) => other !== policy);
    if (how === 'off') this.#policies = others;
    else this.#policies = how === 'first' ? [policy, ...others] : [...others, policy];
  }

  /** Returns the session's queue of held output, and creates it on first use. */
  outputOf(session: Session): HeldOutput {
    session.heldOutput ??= new HeldOutput(session, this.#buffers, this.#waiting);
    return session.heldOutput;
  }

  /** Moves the session's new output behind the barrier if it has to wait. */
  submit(session: Session): void {
    for (const policy of this.#policies) {
      const hold = policy.holdFor(session);
      if (hold !== undefined) this.outputOf(session).add(hold);
    }
    session.heldOutput?.take(session.reply);
  }

  /** Releases the output whose holds have ended. It is sent at the end of the turn. */
  advance(): void {
    for (const output of this.#waiting) {
      if (output.release()) output.session.carrier.wake();
    }
  }
}

const noWait = (): number => 0;

/** One connection's output that is held, or released but not yet sent. */
export class HeldOutput implements ReplySink {
  readonly session: Session;
  /** Released output, which precedes everything that is still held. */
  readonly released: ReplyWriter;
  /** Oldest first. */
  readonly holds: Hold[] = [];
  readonly #bytes = new ByteQueue();
  readonly #waiting: Set<HeldOutput>;
  /** True if the latest hold was added in this turn, so that new bytes belong to it. */
  #isLatestOpen = false;

  constructor(session: Session, buffers: ReplyBuffers, waiting: Set<HeldOutput>) {
    this.session = session;
    this.released = new ReplyWriter(buffers);
    this.#waiting = waiting;
  }

  /** The number of bytes not yet sent. */
  get length(): number {
    return this.#bytes.length + this.released.length;
  }

  /** Adds a hold for the bytes that `write` receives next. */
  add(hold: Hold): void {
    if (this.holds.length === 0) this.#waiting.add(this);
    this.holds.push(hold);
    this.#isLatestOpen = true;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    assert(this.#isLatestOpen, 'barrier: held bytes belong to a hold of the same turn');
    this.#bytes.append(bytes, start, end);
    this.holds[this.holds.length - 1].length += end - start;
    return true;
  }

  /** Takes the session's new output if it has a hold or must follow earlier output; see (1). */
  take(reply: ReplyWriter): void {
    if (reply.length > 0 && (this.holds.length > 0 || this.released.length > 0)) {
      if (!this.#isLatestOpen) this.add(new OffsetHold(0, noWait));
      reply.send(this);
    }
    this.release();
  }

  /** Releases the leading holds that have ended. Returns true if there were any. */
  release(): boolean {
    const { holds } = this;
    this.#isLatestOpen = false;
    let count = 0;
    while (count < holds.length && holds[count].isOver) {
      const hold = holds[count++];
      const { bytes, start } = this.#bytes;
      hold.release(bytes, start, start + hold.length, this.released);
      // Releasing may have closed the connection, which discards the rest.
      if (holds.length === 0) return false;
      this.#bytes.drop(hold.length);
    }
    if (count === 0) return false;
    if (count === 1) holds.shift();
    else holds.splice(0, count);
    if (holds.length === 0) this.#waiting.delete(this);
    return true;
  }

  /** Drops the output that is still held. */
  discard(): void {
    this.holds.length = 0;
    this.#isLatestOpen = false;
    this.#bytes.drop(this.#bytes.length);
    this.#waiting.delete(this);
  }
}
