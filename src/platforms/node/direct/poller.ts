/**
 * An epoll set inside Node's event loop. The loop watches the set's descriptor like any other
 * descriptor, unless the set leads and watches the loop's descriptor instead (lead.ts).
 *
 * Node has no API for watching a descriptor, so the descriptor is opened as a pipe handle with an
 * empty read buffer. libuv then reports ENOBUFS whenever the descriptor is readable, and reads
 * nothing.
 *
 * (1) A descriptor that may have a duplicate, for example in another thread, is removed from the
 *     set before it is closed. Closing alone would leave it in the set.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Pipes } from '../io-threads/handle-pipe.ts';
import type { Handle } from '../network/socket-internals.ts';
import type { System } from './system.ts';

/** EPOLLIN, EPOLLOUT, and EPOLLERR | EPOLLHUP. epoll reports the last two even if not requested. */
export const readable = 1;
export const writable = 4;
export const broken = 8 | 16;

const add = 1;
const remove = 2;
const modify = 3;

export interface Watched {
  readonly fd: number;
  /**
   * The events that are being watched for on this descriptor. Only the poller changes this field.
   */
  interest: number;
}

export class Poller<Item extends Watched> {
  /** The number of polls so far. */
  round = 0;
  /** True if the last poll found that Node's event loop has events. */
  isLoopReady = false;
  readonly #system: System;
  readonly #fd: number;
  readonly #pipe: Handle & { ref(): void };
  /** Indexed by descriptor. */
  readonly #items: (Item | undefined)[] = [];
  #count = 0;
  /** The descriptor of the loop's epoll set while this set leads, and otherwise -1. */
  #loopFd = -1;

  /** Calls `ready` whenever the set has events. Throws if the set cannot be created. */
  constructor(system: System, pipes: Pipes, ready: () => void) {
    this.#system = system;
    this.#fd = system.createPoll();
    const pipe = new pipes.Pipe(pipes.socketKind);
    this.#pipe = pipe;
    if (this.#fd < 0 || pipe.open(this.#fd) !== 0) throw new Error('epoll is not available');
    // The empty view needs a non-empty buffer behind it, as Node ignores a view with no address.
    pipe.useUserBuffer(new Uint8Array(new ArrayBuffer(1), 0, 0));
    pipe.onread = () => {
      ready();
      return undefined;
    };
    pipe.readStart();
    pipe.unref();
  }

  /** Sets the events to watch for; 0 removes the item. Returns 0 or a negative error number. */
  watch(item: Item, interest: number): number {
    const before = item.interest;
    if (interest === before) return 0;
    const { fd } = item;
    const operation = before === 0 ? add : interest === 0 ? remove : modify;
    const result = this.#system.control(this.#fd, operation, fd, interest);
    if (result < 0 && operation !== remove) return result;
    item.interest = interest;
    // As in libuv, only watched sockets keep the process alive.
    if (operation === add) {
      while (this.#items.length < fd) this.#items.push(undefined);
      this.#items[fd] = item;
      if (this.#count++ === 0) this.#pipe.ref();
    } else if (operation === remove) this.#removed(item);
    return 0;
  }

  /**
   * Removes an item without a system call. The caller must then close the item's descriptor, which
   * must have no duplicates.
   */
  closing(item: Item): void {
    if (item.interest !== 0) this.#removed(item);
  }

  #removed(item: Item): void {
    item.interest = 0;
    this.#items[item.fd] = undefined;
    if (--this.#count === 0) this.#pipe.unref();
  }

  /**
   * Fills `ready` with the items that have events, and returns how many there are. All items are
   * looked up before any event is handled, because a handler can close a descriptor and open a new
   * one that gets the same number.
   */
  poll(ready: (Item | undefined)[], waitMs: number): number {
    const system = this.#system;
    this.round++;
    const count = system.poll(this.#fd, waitMs);
    this.isLoopReady = false;
    for (let i = 0; i < count; i++) {
      const fd = system.descriptorAt(i);
      if (fd === this.#loopFd) this.isLoopReady = true;
      ready[i] = this.#items[fd];
    }
    return count;
  }

  get size(): number {
    return this.#count;
  }

  get isLeading(): boolean {
    return this.#loopFd >= 0;
  }

  /** Takes this set out of the loop's set, and puts that one into it. Returns true on success. */
  lead(loopFd: number): boolean {
    if (this.#swap(loopFd, this.#fd)) this.#loopFd = loopFd;
    return this.isLeading;
  }

  /** Undoes `lead`. Returns true on success. */
  follow(): boolean {
    if (this.#swap(this.#fd, this.#loopFd)) this.#loopFd = -1;
    return !this.isLeading;
  }

  /** Two sets cannot contain each other. libuv, too, identifies an event by its descriptor. */
  #swap(outer: number, inner: number): boolean {
    const system = this.#system;
    if (system.control(outer, remove, inner, 0) < 0) return false;
    if (system.control(inner, add, outer, readable) === 0) return true;
    const restored = system.control(outer, add, inner, readable);
    assert(restored === 0, 'poller: an entry that was just removed can be added again');
    return false;
  }

  close(): void {
    this.#pipe.close(() => {});
  }
}
