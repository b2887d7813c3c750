/**
 * The simulated network between all machines of a simulation. It tracks listeners, latency and
 * partitions. A connection is a pair of `SimConnection`s (`connection.ts`). A route is one
 * direction between two machines.
 *
 * (1) Bytes in one direction arrive in order and exactly once. A partition delays them, as with
 *     TCP.
 * (2) There is no ordering between connections: each has its own latency.
 * (3) A partition (`cut`) blocks one route, so it is one-way.
 */
import type { Prng } from '../../../common/base/prng.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';
import { NameCache } from '../../../common/platform/name-cache.ts';
import type {
  Address,
  Connecting,
  Connection,
  ConnectionHandler,
  ConnectTo,
  ListenAt,
  Listening,
  Network,
  TcpEndpoint,
} from '../../../common/platform/network.ts';
import { bytesPerMs, type Conditions } from '../conditions/conditions.ts';
import { type StuckLookup, simResolver } from '../conditions/resolver.ts';
import type { SimEvent } from '../event-queue.ts';
import type { Machine, SimProcess } from '../machine.ts';
import type { World } from '../world.ts';
import { simClock } from './clock.ts';
import { SimConnection } from './connection.ts';
import { SimIoThreads } from './io-threads.ts';

const loopback = '127.0.0.1';
const anyAddress = '0.0.0.0';
const ephemeralPortMin = 32_768;
const ephemeralPortMax = 60_999;
/** A connection attempt fails after this long without a response. */
const connectTimeoutUs = 127_000_000;
/** Delay before the first SYN retransmission. The delay doubles with each retransmission. */
const repeatFirstUs = 1_000_000;
const inFlightBytes = 65_536;
const loopBytesMax = 64;
/** How much data one connection can queue at a link's bottleneck. */
const queueMs = 50;
/** A program counts as busy enough for I/O threads at a random time within this period. */
const idleUsMax = 2_000_000;

interface Listener {
  readonly simProcess: SimProcess;
  readonly isTls: boolean;
  readonly accepted: (connection: Connection) => void;
}

type Tcp = Extract<Address, { kind: 'tcp' }>;

export class Wire {
  readonly #world: World;
  readonly #random: Prng;
  /** Keyed by machine and endpoint: `10.0.0.1 tcp 0.0.0.0:6379`, `10.0.0.1 unix /tmp/x`. */
  readonly #listeners = new Map<string, Listener>();
  /** Partitioned routes, each with the deliveries that are waiting for it to heal. */
  readonly #cuts = new Map<number, (() => void)[]>();
  /** End times of timed partitions. */
  readonly #cutUntilUs = new Map<number, number>();
  /**
   * For each route on which `snip` has scheduled a connection to break, the number of bytes that
   * still get through.
   */
  readonly #snips = new Map<number, number>();
  /** Until when each route's bandwidth is taken. */
  readonly #busyUntilUs = new Map<number, number>();
  readonly stuckLookups: StuckLookup[] = [];
  /** Lets an observer see every write before it is sent. */
  tap: ((from: Machine, to: Machine, bytes: Uint8Array) => void) | undefined;
  /** The connections with writes deferred by the current `batchWrites` call, if one is running. */
  batch: SimConnection[] | undefined;
  /** One receive buffer for all connections, as on the real platform. */
  readonly received = new Uint8Array(65_536);
  #nextPort = ephemeralPortMin;
  /** A shared buffer for bytes in flight, which is cheaper than one buffer per write. */
  #inFlight = new Uint8Array(inFlightBytes);
  #inFlightEnd = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.forkRandom();
  }

  networkOf(simProcess: SimProcess): Network {
    let ioThreads: SimIoThreads | undefined;
    const { conditions } = this.#world.environment;
    const resolver = conditions && simResolver(simProcess, conditions, this.#random.fork());
    const names = resolver && new NameCache(simClock(simProcess), resolver);
    const serve = (at: ListenAt, accepted: (connection: Connection) => void) =>
      'host' in at && at.forClients === true
        ? (connection: Connection) => accepted(ioThreads?.serve(connection) ?? connection)
        : accepted;
    const startThreads: Network['startThreads'] = (count, ended, done) => {
      ioThreads = new SimIoThreads(simProcess, this.#random.fork());
      ioThreads.start(count, ended);
      simProcess.after(1000, () => done(undefined));
    };
    return {
      listen: (at, accepted, done) => this.#listen(simProcess, at, serve(at, accepted), done),
      startThreads,
      startThreadsWhenBusy: (count, ended, done) => {
        simProcess.after(this.#random.below(idleUsMax), () => startThreads(count, ended, done));
      },
      get threads() {
        return ioThreads?.threads ?? [];
      },
      connect: (to, handler, done) => {
        if (names === undefined || 'path' in to || /^[\d.]+$/.test(to.host))
          return this.#connect(simProcess, to, handler, done);
        return this.#connectByName({ simProcess, names, to }, handler, done);
      },
      resolve: (name, done) => {
        if (names === undefined) this.#resolve(simProcess, name, done);
        else names.lookUp(name, (found) => done(found instanceof Failure ? found : found[0]));
      },
      // Nothing is encrypted. Simulated TLS only checks that both ends use TLS, or that neither
      // does.
      secure: () => undefined,
      batchWrites: (work) => this.#batchWrites(work),
    };
  }

  /** Resolves a machine's name to its address. */
  #resolve(simProcess: SimProcess, name: string, done: Done<string>): void {
    const found = this.#world.machineNamed(name);
    simProcess.after(1 + this.#random.below(1000), () => done(found?.address ?? failure('ENOENT')));
  }

  #batchWrites(work: () => void): void {
    const writers: SimConnection[] = [];
    this.batch = writers;
    work();
    this.batch = undefined;
    for (const writer of writers) writer.sendPostponed();
  }

  /** Blocks all traffic from `from` to `to`. Bytes in flight are delayed until the route heals. */
  cut(from: Machine, to: Machine): void {
    const way = wayOf(from, to);
    if (!this.#cuts.has(way)) this.#cuts.set(way, []);
    this.#world.note(from.name, `cut from ${to.name}`, 0);
  }

  /** Partitions the route for `forUs`, or longer if another timed partition overlaps. */
  cutFor(from: Machine, to: Machine, forUs: number, healed: () => void): void {
    const way = wayOf(from, to);
    const endUs = Math.max(this.#world.nowUs + forUs, this.#cutUntilUs.get(way) ?? 0);
    this.#cutUntilUs.set(way, endUs);
    this.cut(from, to);
    this.#world.after(forUs, () => {
      if (this.#cutUntilUs.get(way) !== this.#world.nowUs) return;
      this.#cutUntilUs.delete(way);
      this.heal(from, to);
      healed();
    });
  }

  isCut(from: Machine, to: Machine): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(wayOf(from, to));
  }

  heal(from: Machine, to: Machine): void {
    const way = wayOf(from, to);
    const waiting = this.#cuts.get(way) ?? [];
    this.#cuts.delete(way);
    this.#cutUntilUs.delete(way);
    this.#world.note(from.name, `healed to ${to.name}`, waiting.length);
    for (const run of waiting) this.#world.after(0, run);
  }

  /**
   * Lets `afterBytes` more bytes (at least 1) through on this route, and breaks the connection that
   * sends the next byte.
   */
  snip(from: Machine, to: Machine, afterBytes: number): void {
    this.#world.note(from.name, `snips to ${to.name}`, afterBytes);
    this.#snips.set(wayOf(from, to), afterBytes);
  }

  /**
   * Returns how many of `length` bytes get through. That is fewer than `length` if a break
   * scheduled by `snip` falls within these bytes.
   */
  passing(from: Machine, to: Machine, length: number): number {
    if (this.#snips.size === 0) return length;
    const way = wayOf(from, to);
    const left = this.#snips.get(way);
    if (left === undefined) return length;
    if (left >= length) this.#snips.set(way, left - length);
    else this.#snips.delete(way);
    return Math.min(left, length);
  }

  /** Heals all partitions and cancels all pending breaks. */
  healAll(): void {
    this.#snips.clear();
    this.#cutUntilUs.clear();
    for (const [way, waiting] of this.#cuts) {
      this.#cuts.delete(way);
      for (const run of waiting) this.#world.after(0, run);
    }
  }

  /**
   * Runs a delivery now or, if the route is partitioned, when it heals. The caller is responsible
   * for delivering bytes in order (1).
   */
  arrive(from: Machine, to: Machine, run: () => void): void {
    const waiting = this.#cuts.get(wayOf(from, to));
    if (waiting === undefined) run();
    else waiting.push(run);
  }

  /** Returns a copy of the bytes. */
  copy(bytes: Uint8Array, start: number, length: number): Uint8Array {
    if (length > inFlightBytes / 8) return bytes.slice(start, start + length);
    if (this.#inFlightEnd + length > inFlightBytes) {
      this.#inFlight = new Uint8Array(inFlightBytes);
      this.#inFlightEnd = 0;
    }
    const at = this.#inFlightEnd;
    this.#inFlightEnd += length;
    // Avoid `copyBytes`: it creates a view of each source buffer, and most source buffers are used
    // only once.
    const flying = this.#inFlight;
    if (length > loopBytesMax) flying.set(bytes.subarray(start, start + length), at);
    else for (let i = 0; i < length; i++) flying[at + i] = bytes[start + i];
    return flying.subarray(at, this.#inFlightEnd);
  }

  /** Returns a random latency for the next bytes. */
  delayUs(from: Machine, to: Machine): number {
    if (from === to) return 5 + this.#random.below(40);
    // Occasionally a packet is much later than the others.
    const lateUs = this.#random.chance(0.01) ? this.#random.below(20_000) : 0;
    const distanceUs = 500 * (this.#conditionsOf(from, to)?.roundTripMs ?? 0);
    return 100 + this.#random.below(400) + lateUs + to.lateMs * 1000 + distanceUs;
  }

  /** Takes the route's bandwidth for some bytes. Returns when the last of them leaves. */
  transmit(from: Machine, to: Machine, bytes: number): number {
    const { nowUs } = this.#world;
    const conditions = this.#conditionsOf(from, to);
    if (conditions === undefined) return nowUs;
    const way = wayOf(from, to);
    const startUs = Math.max(nowUs, this.#busyUntilUs.get(way) ?? 0);
    const endUs = startUs + Math.ceil((1000 * bytes) / bytesPerMs(conditions));
    this.#busyUntilUs.set(way, endUs);
    return endUs;
  }

  /** The window that fills the route, if it has a bandwidth. Acknowledgements take no time. */
  windowBytes(from: Machine, to: Machine): number | undefined {
    const conditions = this.#conditionsOf(from, to);
    return conditions && bytesPerMs(conditions) * (conditions.roundTripMs / 2 + queueMs);
  }

  #conditionsOf(from: Machine, to: Machine): Conditions | undefined {
    const isNear = from === to || from.isNearby || to.isNearby;
    return isNear ? undefined : this.#world.environment.conditions;
  }

  #listen(
    simProcess: SimProcess,
    at: ListenAt,
    accepted: (connection: Connection) => void,
    done: Done<Listening>,
  ): void {
    const { address } = simProcess.machine;
    const port = 'path' in at ? 0 : at.port === 0 ? this.#takePort() : at.port;
    const place =
      'path' in at ? unixEndpoint(address, at.path) : tcpEndpoint(address, at.host, port);
    simProcess.after(0, () => {
      const refused = this.#refusal(simProcess, at, place);
      if (refused !== undefined) {
        done(refused);
        return;
      }
      const listener: Listener = { simProcess, isTls: isTls(at), accepted };
      this.#listeners.set(place, listener);
      const close = (): void => {
        if (this.#listeners.get(place) === listener) this.#listeners.delete(place);
      };
      simProcess.atEnd(close);
      this.#world.note(simProcess.machine.name, 'listens', port);
      done({ port, close });
    });
  }

  #refusal(simProcess: SimProcess, at: ListenAt, place: string): Failure | undefined {
    if (!('path' in at)) {
      const isOwn = [loopback, anyAddress, simProcess.machine.address].includes(at.host);
      if (!isOwn) return failure('EADDRNOTAVAIL');
    }
    return this.#listeners.has(place) ? failure('EADDRINUSE') : undefined;
  }

  #connectByName(
    { names, simProcess, to }: { names: NameCache; simProcess: SimProcess; to: TcpEndpoint },
    handler: ConnectionHandler,
    done: Done<Connection>,
  ): Connecting {
    let attempt: Connecting | undefined;
    let outcome: Connection | Failure | undefined;
    const answer: Done<Connection> = (result) => {
      outcome = result;
      done(result);
    };
    const cancel = (): void => {
      attempt?.cancel();
      if (attempt !== undefined || outcome !== undefined) return;
      outcome = failure('ECANCELED');
      simProcess.after(0, () => done(failure('ECANCELED')));
    };
    const found: Done<readonly string[]> = (result) => {
      if (outcome !== undefined) return;
      if (result instanceof Failure) answer(result);
      else attempt = this.#connect(simProcess, { ...to, host: result[0] }, handler, answer);
    };
    const close = (): void => (outcome instanceof SimConnection ? outcome.destroy() : cancel());
    names.lookUp(to.host, found, to.provesIdentity === true ? close : undefined);
    return { cancel };
  }

  #connect(
    simProcess: SimProcess,
    to: ConnectTo,
    handler: ConnectionHandler,
    done: Done<Connection>,
  ): Connecting {
    let isWaiting = true;
    const answer = (result: Connection | Failure): void => {
      timeout.run = undefined;
      if (isWaiting) done(result);
      isWaiting = false;
    };
    const isGivenUp = (): boolean => !isWaiting || simProcess.isOver;
    const fail = (why: Failure, delayUs: number): SimEvent =>
      simProcess.after(delayUs, () => answer(why));
    const timeout = fail(failure('ETIMEDOUT'), connectTimeoutUs);
    const target = this.#machineOf(simProcess, to);
    if (target === undefined) fail(failure('EHOSTUNREACH'), 1000);
    else this.#handshake(simProcess, target, to, handler, { answer, fail, isGivenUp });
    return {
      cancel: () => {
        if (isWaiting) fail(failure('ECANCELED'), 0);
      },
    };
  }

  /** Simulates the TCP handshake with the target. */
  #handshake(
    simProcess: SimProcess,
    target: Machine,
    to: ConnectTo,
    handler: ConnectionHandler,
    caller: {
      readonly answer: (result: Connection) => void;
      readonly fail: (why: Failure, delayUs: number) => SimEvent;
      readonly isGivenUp: () => boolean;
    },
  ): void {
    const { machine } = simProcess;
    let repeatUs = repeatFirstUs;
    const repeat = (): void => {
      this.#world.after(repeatUs, ask);
      repeatUs *= 2;
    };
    const request = (): void => {
      if (caller.isGivenUp()) return;
      // A target does not respond if it has no power or has moved to another address.
      if (!target.isPowered || this.#machineOf(simProcess, to) !== target) {
        repeat();
        return;
      }
      const listener = this.#listenerOf(target, to);
      const backUs = this.delayUs(target, machine);
      if (listener === undefined) {
        caller.fail(failure('path' in to ? 'ENOENT' : 'ECONNREFUSED'), backUs);
        return;
      }
      if (listener.isTls !== isTls(to)) {
        caller.fail(failure('ECONNRESET'), backUs);
        return;
      }
      if (listener.simProcess.isPaused) {
        // If the paused listener exits instead of resuming, the SYN is lost and is retransmitted.
        listener.simProcess.atEnd(repeat);
        listener.simProcess.after(0, () => {
          listener.simProcess.notAtEnd(repeat);
          request();
        });
        return;
      }
      const client = this.#pair(simProcess, handler, listener, to);
      client.openAfter(backUs, () => {
        if (caller.isGivenUp()) client.abandon();
        else caller.answer(client);
      });
    };
    const ask = (): void => {
      const arrival = (): void => this.arrive(machine, target, request);
      this.#world.after(this.delayUs(machine, target), arrival);
    };
    ask();
  }

  #pair(
    simProcess: SimProcess,
    handler: ConnectionHandler,
    listener: Listener,
    to: ConnectTo,
  ): SimConnection {
    const [near, far] = this.#addresses(simProcess, to);
    const client = new SimConnection(simProcess, near, far, this.#random.fork());
    const server = new SimConnection(listener.simProcess, far, near, this.#random.fork());
    client.handler = handler;
    client.isTls = listener.isTls;
    server.isTls = listener.isTls;
    client.joinWith(server);
    this.#world.note(
      listener.simProcess.machine.name,
      `accepts from ${simProcess.machine.name}`,
      0,
    );
    listener.accepted(server);
    return client;
  }

  #addresses(simProcess: SimProcess, to: ConnectTo): [near: Address, far: Address] {
    if ('path' in to) {
      const unix: Address = { kind: 'unix', path: to.path };
      return [unix, unix];
    }
    const far: Tcp = { kind: 'tcp', host: to.host, port: to.port };
    const host = to.from ?? (to.host === loopback ? loopback : simProcess.machine.address);
    return [{ kind: 'tcp', host, port: this.#takePort() }, far];
  }

  #machineOf(simProcess: SimProcess, to: ConnectTo): Machine | undefined {
    if ('path' in to || to.host === loopback) return simProcess.machine;
    return this.#world.machineAt(to.host) ?? this.#world.machineNamed(to.host);
  }

  #listenerOf(target: Machine, to: ConnectTo): Listener | undefined {
    if ('path' in to) return this.#listeners.get(unixEndpoint(target.address, to.path));
    return (
      this.#listeners.get(tcpEndpoint(target.address, to.host, to.port)) ??
      this.#listeners.get(tcpEndpoint(target.address, anyAddress, to.port))
    );
  }

  #takePort(): number {
    const port = this.#nextPort;
    this.#nextPort = port === ephemeralPortMax ? ephemeralPortMin : port + 1;
    return port;
  }
}

function wayOf(from: Machine, to: Machine): number {
  return (from.number << 8) | to.number;
}

function tcpEndpoint(address: string, host: string, port: number): string {
  return `${address} tcp ${host}:${port}`;
}

function unixEndpoint(address: string, path: string): string {
  return `${address} unix ${path}`;
}

function isTls(at: ListenAt | ConnectTo): boolean {
  return 'isTls' in at && at.isTls === true;
}
