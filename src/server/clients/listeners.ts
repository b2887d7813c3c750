/**
 * The server's TCP and Unix socket listeners, including changes made by CONFIG SET.
 *
 * (1) An address with the prefix `-` is optional: it is not an error if the address is unavailable.
 * (2) A change opens the new listeners before it closes the old ones. If a new listener cannot be
 *     opened, the old ones stay open. An unchanged address is not reopened.
 * (3) If an old listener conflicts with a new one (127.0.0.1 and the wildcard on one port), the old
 *     listener is closed first. It is reopened if the change fails.
 */
import { type Done, Failure } from '../../common/platform/failure.ts';
import type { Connection, Listening, Network } from '../../common/platform/network.ts';

export interface ListenPlan {
  readonly addresses: readonly string[];
  /** 0 disables plaintext TCP. */
  readonly port: number;
  /** 0 disables TLS. */
  readonly tlsPort: number;
  /** A Raft member's `raft-sentinel-port`. */
  readonly sentinel?: { readonly port: number; readonly isTls: boolean } | undefined;
  readonly backlog: number;
  readonly forClients: boolean;
}

export interface ListenFailure {
  readonly port: number;
  readonly isTls: boolean;
  readonly failure: Failure;
}

/** One address and port of a `ListenPlan`. */
interface ListenAddress {
  /** The address as written in the configuration. */
  readonly written: string;
  readonly host: string;
  readonly port: number;
  readonly isTls: boolean;
  readonly isSentinel: boolean;
}

type Accepted = (connection: Connection, isSentinel: boolean) => void;

const wildcards = new Map([
  ['*', '0.0.0.0'],
  ['::*', '::'],
]);

interface TcpListener extends ListenAddress {
  readonly listening: Listening;
}

/** New listeners that are open alongside the old ones until the change is adopted or dropped. */
export interface Opened {
  /** Commits the change by closing the old listeners. */
  adopt(): void;
  /** Rolls back: closes the new listeners and restores the old ones, then calls `done`. */
  drop(done: () => void): void;
}

const unknownNameCodes = new Set(['ENOTFOUND', 'EAI_AGAIN']);

/** These errors mean that the host does not support the address family. They are never fatal. */
const unknownProtocolCodes = new Set(['EAFNOSUPPORT', 'EPROTONOSUPPORT']);

export class Listeners {
  readonly #network: Network;
  readonly #accepted: Accepted;
  readonly #warn: (message: string) => void;
  #backlog = 0;
  #forClients = false;
  #tcp: readonly TcpListener[] = [];
  #unix: Listening | undefined;

  constructor(network: Network, accepted: Accepted, warn: (message: string) => void) {
    this.#network = network;
    this.#accepted = accepted;
    this.#warn = warn;
  }

  get tcpCount(): number {
    return this.#tcp.length;
  }

  /** The number of TCP listeners that use TLS. */
  get tlsCount(): number {
    return this.#tcp.filter(({ isTls }) => isTls).length;
  }

  get hasUnixSocket(): boolean {
    return this.#unix !== undefined;
  }

  /** The listener types, as named in the log. */
  get kinds(): readonly string[] {
    const kinds = new Set(this.#tcp.map(({ isTls }) => (isTls ? 'tls' : 'tcp')));
    return [...kinds, ...(this.hasUnixSocket ? ['unix'] : [])];
  }

  /** Replaces the TCP listeners. `done` receives the first fatal failure, if any. */
  listenTcp(plan: ListenPlan, done: (failure: ListenFailure | undefined) => void): void {
    this.open(plan, (result) => {
      if ('failure' in result) {
        done(result);
        return;
      }
      result.adopt();
      done(undefined);
    });
  }

  /** Opens the plan's new listeners. The caller then adopts or drops the result. */
  open(plan: ListenPlan, done: (result: Opened | ListenFailure) => void): void {
    this.#backlog = plan.backlog;
    this.#forClients = plan.forClients;
    new Change(this.#tcp, plan, {
      listen: (place, opened) => this.#listen(place, opened),
      adopt: (tcp) => {
        this.#tcp = tcp;
      },
      warn: this.#warn,
    }).run(done);
  }

  listenUnix(path: string, mode: number | undefined, done: (failure?: Failure) => void): void {
    const at = { path, backlog: this.#backlog, ...(mode === undefined ? {} : { mode }) };
    const accepted = (connection: Connection): void => this.#accepted(connection, false);
    this.#network.listen(at, accepted, (result) => {
      if (result instanceof Failure) {
        done(result);
        return;
      }
      this.#unix = result;
      done();
    });
  }

  close(): void {
    for (const { listening } of this.#tcp) listening.close();
    this.#tcp = [];
    this.#unix?.close();
    this.#unix = undefined;
  }

  #listen({ host, isSentinel, isTls, port }: ListenAddress, opened: Done<Listening>): void {
    const refused = ({ message }: Failure): void => {
      this.#warn(`Error accepting a client connection: ${message}`);
    };
    const at = {
      host,
      port,
      isTls,
      forClients: this.#forClients,
      backlog: this.#backlog,
      refused,
    };
    this.#network.listen(at, (connection) => this.#accepted(connection, isSentinel), opened);
  }
}

/** The operations that a `Change` needs from `Listeners`. */
interface ChangeHost {
  listen(place: ListenAddress, opened: Done<Listening>): void;
  adopt(tcp: readonly TcpListener[]): void;
  warn(message: string): void;
}

class Change implements Opened {
  readonly #host: ChangeHost;
  readonly #places: readonly ListenAddress[];
  /** Old listeners that are not in the new plan. */
  #leaving: TcpListener[];
  /** Old listeners that were closed early because of a conflict. */
  #closed: TcpListener[] = [];
  readonly #staying: TcpListener[];
  readonly #opened: TcpListener[] = [];

  constructor(old: readonly TcpListener[], plan: ListenPlan, host: ChangeHost) {
    this.#places = placesOf(plan);
    const stays = (listener: TcpListener): boolean =>
      this.#places.some((place) => isSame(place, listener));
    this.#staying = old.filter(stays);
    this.#leaving = old.filter((listener) => !stays(listener));
    this.#host = host;
  }

  run(done: (result: Opened | ListenFailure) => void): void {
    this.#next(0, done);
  }

  adopt(): void {
    for (const { listening } of this.#leaving) listening.close();
    this.#host.adopt([...this.#staying, ...this.#opened]);
  }

  drop(done: () => void): void {
    for (const { listening } of this.#opened) listening.close();
    this.#reopen([...this.#staying, ...this.#leaving], done);
  }

  #next(index: number, done: (result: Opened | ListenFailure) => void): void {
    if (index === this.#places.length) {
      done(this);
      return;
    }
    const place = this.#places[index];
    if (this.#staying.some((listener) => isSame(place, listener))) {
      this.#next(index + 1, done);
      return;
    }
    this.#host.listen(place, (result) => {
      if (!(result instanceof Failure)) {
        this.#opened.push({ ...place, listening: result });
        this.#next(index + 1, done);
      } else if (result.code === 'EADDRINUSE' && this.#closeListenersOnPort(place.port)) {
        this.#next(index, done);
      } else if (this.#isTolerable(place, result)) {
        this.#next(index + 1, done);
      } else {
        const { isTls, port } = place;
        this.drop(() => done({ port, isTls, failure: result }));
      }
    });
  }

  /** Closes the old listeners on the port. Returns false if there are none. */
  #closeListenersOnPort(wanted: number): boolean {
    const conflicting = this.#leaving.filter(({ port }) => port === wanted);
    for (const { listening } of conflicting) listening.close();
    this.#leaving = this.#leaving.filter(({ port }) => port !== wanted);
    this.#closed = [...this.#closed, ...conflicting];
    return conflicting.length > 0;
  }

  /** Logs the failure and returns true if it is not fatal. */
  #isTolerable({ port, written }: ListenAddress, { code, message }: Failure): boolean {
    const address = addressOf(written);
    const step = unknownNameCodes.has(code) ? '' : 'bind: ';
    this.#host.warn(
      `Warning: Could not create server TCP listening socket ${address}:${port}: ${step}${message}`,
    );
    const isOptional = written.startsWith('-');
    return unknownProtocolCodes.has(code) || (isOptional && code === 'EADDRNOTAVAIL');
  }

  /** Reopens the listeners that were closed early. `open` lists those already open. */
  #reopen(open: readonly TcpListener[], done: () => void): void {
    const next = this.#closed.pop();
    if (next === undefined) {
      this.#host.adopt(open);
      done();
      return;
    }
    const { host, port } = next;
    this.#host.listen(next, (result) => {
      if (result instanceof Failure) {
        this.#host.warn(`Could not listen on ${host}:${port} again: ${result.message}`);
        this.#reopen(open, done);
      } else {
        this.#reopen([...open, { ...next, listening: result }], done);
      }
    });
  }
}

function placesOf({ addresses, port, sentinel, tlsPort }: ListenPlan): ListenAddress[] {
  const ports = [
    { port, isTls: false, isSentinel: false },
    { port: tlsPort, isTls: true, isSentinel: false },
    { port: 0, isTls: false, ...sentinel, isSentinel: true },
  ].filter((at) => at.port !== 0);
  return ports.flatMap((at) =>
    addresses.map((written) => ({ written, host: hostOf(written), ...at })),
  );
}

function isSame(one: ListenAddress, other: ListenAddress): boolean {
  const isSameKind = one.isTls === other.isTls && one.isSentinel === other.isSentinel;
  return isSameKind && one.host === other.host && one.port === other.port;
}

function addressOf(written: string): string {
  return written.startsWith('-') ? written.slice(1) : written;
}

function hostOf(written: string): string {
  const address = addressOf(written);
  return wildcards.get(address) ?? address;
}
