/**
 * Wraps the real network so that tests can inject partitions, delays and pauses. A wire is a node's
 * end of a connection.
 *
 *   node ──▶ wire ──▶ real connection ··· another node's wire, or a client
 *
 * (1) During a partition or a pause, a wire is "held": it does not read. Incoming data waits in the
 *     kernel and arrives when the wire is released, as if a cable had been unplugged and
 *     reconnected.
 * (2) The two wires of a connection between nodes are paired. The number of bytes in flight is
 *     therefore known, and `isQuiet` is exact for traffic between nodes.
 */

import type { Timer } from '../../../common/platform/clock.ts';
import type { Done } from '../../../common/platform/failure.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type {
  Address,
  Connecting,
  Connection,
  ConnectionHandler,
  ConnectTo,
  Network,
  TakeShortRead,
} from '../../../common/platform/network.ts';
import { setImmediate } from '../../../platforms/node/timers.ts';
import type { Time } from './time.ts';

/** A node's connections and network faults. */
export class NetworkHost {
  readonly wires = new Set<Wire>();
  /** A paused node does not read, and its timers and callbacks do not run. */
  isPaused = false;
  /**
   * True if the node has been killed but its ports are still reserved. Connections from other nodes
   * are refused without a system call.
   */
  isDown = false;
  /** Callbacks deferred while the node is paused. */
  readonly #stalled: (() => void)[] = [];
  /** The delay applied to incoming data. */
  delayMs = 0;
  /** Wires that have delayed data to deliver. Some of these wires may already be closed. */
  readonly delaying = new Set<Wire>();
  /**
   * The hosts that this host is partitioned from. `clients` stands for every peer that is not a
   * node.
   */
  readonly cutFrom = new Set<NetworkHost | 'clients'>();

  pause(): void {
    this.isPaused = true;
    this.#updateHold();
  }

  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    this.#updateHold();
    // Schedule each callback separately, so that one that throws does not stop the others.
    for (const run of this.#stalled.splice(0)) setImmediate(run);
  }

  /** Turns the delay off, and immediately delivers all data that was being delayed. */
  endDelay(): void {
    this.delayMs = 0;
    for (const wire of [...this.delaying]) wire.deliverDelayed();
  }

  /** Runs `work` immediately, or after `resume` if the node is paused. */
  run(work: () => void): void {
    if (this.isPaused) this.#stalled.push(work);
    else work();
  }

  /** Returns true if the connection from `remote` (`HOST:PORT`) was opened by another node. */
  isNodeAt(remote: string): boolean {
    const port = Number(remote.slice(remote.lastIndexOf(':') + 1));
    for (const wire of this.wires) {
      if (wire.remote.kind === 'tcp' && wire.remote.port === port) return !wire.isOfClient;
    }
    return false;
  }

  #updateHold(): void {
    for (const wire of this.wires) wire.updateHold();
  }
}

/** A connection attempt that waits for a partition to heal. */
interface Waiting {
  readonly from: NetworkHost;
  readonly to: NetworkHost;
  readonly go: () => void;
}

const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export class Wires {
  readonly time: Time;
  /** The listening host for each port. */
  readonly #listeners = new Map<number, NetworkHost>();
  /** Unpaired wires, keyed by the ports of both ends. */
  readonly alone = new Map<string, Wire>();
  readonly #waiting = new Set<Waiting>();
  readonly all = new Set<Wire>();
  /** The number of connection attempts and system calls in progress. */
  pending = 0;
  /** Counts the network events of all nodes, including client traffic. */
  events = 0;

  constructor(time: Time) {
    this.time = time;
  }

  /** True if nothing is in flight between nodes. */
  get isQuiet(): boolean {
    if (this.pending > 0) return false;
    for (const wire of this.all) if (wire.isAwaiting) return false;
    return true;
  }

  placeAt(port: number): NetworkHost | undefined {
    return this.#listeners.get(port);
  }

  /** Forgets a killed node's reserved ports when the node is restarted or closed. */
  up(place: NetworkHost): void {
    place.isDown = false;
    for (const [port, owner] of this.#listeners) if (owner === place) this.#listeners.delete(port);
  }

  /** Wraps `real`, the network of one node. */
  networkOf(place: NetworkHost, real: Network): Pick<Network, 'listen' | 'connect'> {
    return {
      listen: (at, accepted, done) => {
        const take = (connection: Connection): void => {
          accepted(new Wire(this, place, connection, false));
        };
        real.listen(at, take, (result) => {
          if (result instanceof Failure || !('host' in at)) {
            done(result);
            return;
          }
          this.#listeners.set(result.port, place);
          const close = (): void => {
            const isLast = this.#listeners.get(result.port) === place && !place.isDown;
            if (isLast) this.#listeners.delete(result.port);
            result.close();
          };
          done({ port: result.port, close });
        });
      },
      connect: (to, handler, done) => this.#connect(place, real, { to, handler, done }),
    };
  }

  #connect(place: NetworkHost, real: Network, { done, handler, to }: Attempt): Connecting {
    const target = 'port' in to ? this.placeAt(to.port) : undefined;
    let connecting: Connecting | undefined;
    const go = (): void => {
      if (target?.isDown === true) {
        let why = failure('ECONNREFUSED');
        this.time.after(0, () => done(why));
        connecting = { cancel: () => (why = failure('ECANCELED')) };
        return;
      }
      this.pending++;
      connecting = real.connect(to, noHandler, (result) => {
        this.pending--;
        this.events++;
        if (result instanceof Failure) {
          done(result);
          return;
        }
        const wire = new Wire(this, place, result, true);
        wire.handler = handler;
        done(wire);
      });
    };
    if (target === undefined || !place.cutFrom.has(target)) {
      go();
      return { cancel: () => connecting?.cancel() };
    }
    const waiting: Waiting = { from: place, to: target, go };
    this.#waiting.add(waiting);
    return {
      cancel: () => {
        if (connecting !== undefined) connecting.cancel();
        else if (this.#waiting.delete(waiting)) {
          this.time.after(0, () => done(failure('ECANCELED')));
        }
      },
    };
  }

  /** Must be called after a partition is created or healed. */
  cutsChanged(): void {
    for (const wire of this.all) wire.updateHold();
    for (const waiting of [...this.#waiting]) {
      if (waiting.from.cutFrom.has(waiting.to)) continue;
      this.#waiting.delete(waiting);
      waiting.go();
    }
  }
}

interface Attempt {
  readonly to: ConnectTo;
  readonly handler: ConnectionHandler;
  readonly done: Done<Connection>;
}

export class Wire implements Connection, ConnectionHandler {
  handler: ConnectionHandler = noHandler;
  readonly remote: Address;
  readonly local: Address;
  readonly isTls: boolean;
  readonly giveShortReads?: (take: TakeShortRead, token: number) => void;
  readonly place: NetworkHost;
  readonly #wires: Wires;
  readonly #real: Connection;
  /** The ports of both ends, joined by `>`. For a Unix socket, both ports are empty strings. */
  readonly #key: string;
  /** The other end, if it belongs to a node. */
  partner: Wire | undefined;
  readonly #isOutgoing: boolean;
  #sent = 0;
  #got = 0;
  #isClosed = false;
  /** True if the peer has finished sending, and the node decides when the connection closes. */
  #isFinished = false;
  /** True if the node has closed the connection. */
  #isOver = false;
  /** True if the node has paused reading from this connection. */
  #isPaused = false;
  isHeld = false;
  /** Delayed events that have not been delivered yet; see `delayMs`. */
  readonly #late: (() => void)[] = [];
  readonly #lateTimers = new Set<Timer>();

  constructor(wires: Wires, place: NetworkHost, real: Connection, isOutgoing: boolean) {
    const { local, remote } = real;
    this.#wires = wires;
    this.#real = real;
    this.#isOutgoing = isOutgoing;
    this.place = place;
    this.local = local;
    this.remote = remote;
    this.isTls = real.isTls === true;
    if (real.giveShortReads !== undefined) {
      this.giveShortReads = (take, token) => {
        real.giveShortReads?.((_, bytes, start, end) => {
          this.#count(end - start);
          if (this.#isLate) this.#delay(bytes.slice(start, end));
          else take(token, bytes, start, end);
        }, token);
      };
    }
    real.handler = this;
    place.wires.add(this);
    wires.all.add(this);
    wires.events++;
    const ends = isOutgoing ? [local, remote] : [remote, local];
    this.#key = ends.map((end) => (end.kind === 'tcp' ? end.port : '')).join('>');
    this.#findPartner();
    this.updateHold();
  }

  #findPartner(): void {
    const { alone } = this.#wires;
    if (this.local.kind !== 'tcp') return;
    const partner = alone.get(this.#key);
    if (partner === undefined) {
      alone.set(this.#key, this);
      return;
    }
    alone.delete(this.#key);
    this.partner = partner;
    partner.partner = this;
    partner.updateHold();
  }

  /** True if data or a close from the partner wire is still in flight. */
  get isAwaiting(): boolean {
    const { partner } = this;
    if (partner === undefined || this.isHeld) return false;
    if (this.#isFinished && !this.#isOver) return false;
    return partner.#isClosed || partner.#sent !== this.#got;
  }

  /** True if the peer is a client rather than a node. */
  get isOfClient(): boolean {
    return !this.#isOutgoing && this.partner === undefined;
  }

  get descriptor(): number {
    return this.#real.descriptor;
  }

  get pendingBytes(): number {
    return this.#real.pendingBytes;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.#sent += end - start;
    this.#wires.events++;
    return this.#real.write(bytes, start, end);
  }

  pause(): void {
    this.#isPaused = true;
    this.updateHold();
  }

  resume(): void {
    this.#isPaused = false;
    this.updateHold();
  }

  /** Holds or releases the wire according to the current faults; see (1). */
  updateHold(): void {
    const { cutFrom, isPaused } = this.place;
    const isHeld = this.#isPaused || isPaused || cutFrom.has(this.partner?.place ?? 'clients');
    if (isHeld === this.isHeld || this.#isClosed) return;
    this.isHeld = isHeld;
    if (isHeld) this.#real.pause();
    else this.#real.resume();
  }

  setKeepAlive(seconds: number): void {
    this.#real.setKeepAlive(seconds);
  }

  end(): void {
    this.#isOver = true;
    this.#real.end();
  }

  destroy(): void {
    this.#isOver = true;
    this.#real.destroy();
  }

  // Events of the real connection.

  received(bytes: Uint8Array, end: number): void {
    this.#count(end);
    // A timer that was overdue may have closed the connection just now.
    if (this.#isOver) return;
    if (this.#isLate) this.#delay(bytes.slice(0, end));
    else this.handler.received(bytes, end);
  }

  drained(): void {
    this.handler.drained();
  }

  cut(range: Uint8Array): void {
    this.handler.cut?.(range);
  }

  finished(): void {
    const { handler } = this;
    if (handler.finished === undefined) {
      this.#real.destroy();
      return;
    }
    this.#isFinished = true;
    this.#count(0);
    const tell = (): void => {
      if (!this.#isOver) handler.finished?.();
    };
    if (this.#late.length === 0) tell();
    else this.#notifyLater(tell);
  }

  closed(reason: string): void {
    const { all, alone } = this.#wires;
    this.#isClosed = true;
    this.#wires.events++;
    all.delete(this);
    this.place.wires.delete(this);
    if (alone.get(this.#key) === this) alone.delete(this.#key);
    const { handler } = this;
    this.handler = noHandler;
    if (this.#late.length === 0) handler.closed(reason);
    else this.#notifyLater(() => handler.closed(reason));
  }

  #count(bytes: number): void {
    this.#wires.time.wakes();
    this.#got += bytes;
    this.#wires.events++;
  }

  // Delays.

  get #isLate(): boolean {
    return this.place.delayMs > 0 || this.#late.length > 0;
  }

  #delay(bytes: Uint8Array): void {
    const { handler } = this;
    this.#notifyLater(() => {
      if (!this.#isOver) handler.received(bytes, bytes.length);
    });
  }

  /**
   * Queues an event for delayed delivery. Each timer delivers the oldest queued event, not
   * necessarily the event for which it was set. Events therefore stay in order even if the delay
   * changes.
   */
  #notifyLater(tell: () => void): void {
    this.#late.push(tell);
    this.place.delaying.add(this);
    const timer = this.#wires.time.after(this.place.delayMs, () => {
      this.#lateTimers.delete(timer);
      this.#deliverOldest();
    });
    this.#lateTimers.add(timer);
  }

  deliverDelayed(): void {
    for (const timer of this.#lateTimers) timer.cancel();
    this.#lateTimers.clear();
    while (this.#late.length > 0) this.#deliverOldest();
  }

  #deliverOldest(): void {
    const deliver = this.#late.shift();
    if (this.#late.length === 0) this.place.delaying.delete(this);
    deliver?.();
  }
}
