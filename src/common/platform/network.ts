/**
 * The interface for inbound and outbound byte streams over TCP or Unix sockets.
 *
 * (1) `received` gets bytes[0, end) of a buffer that the network owns and overwrites after the
 *     call. The handler must copy any bytes that it needs later.
 * (2) `write` sends bytes[start, end) of the caller's buffer. If it returns true, all bytes were
 *     consumed and the caller can reuse the buffer. If it returns false, some bytes are pending,
 *     and the caller must leave the range unchanged until `drained` is called.
 * (3) After one or more writes have returned false, `drained` is called once, when the network no
 *     longer needs any of their ranges. Writes are sent in order.
 * (4) `closed` is called exactly once per connection, never from within one of the connection's
 *     methods, and it is the last callback. After `closed`, `end` or `destroy`, `write` returns
 *     true and sends nothing.
 * (5) `end` sends pending data and closes both directions; nothing is received after it. `destroy`
 *     discards pending data.
 * (6) An error closes the connection and is passed to `closed`. It is never thrown.
 * (7) Within `batchWrites`, a write can return true before the system call is made. The written
 *     range must stay unchanged until `batchWrites` returns. If the system then accepts only part
 *     of the range, the handler's `cut` is called. The handler must then act as if `write` had
 *     returned false.
 * (8) TLS is transparent. `accepted` and `done` are called after the handshake. A client whose
 *     handshake fails is reported only to `refused`. `secure` must be called before TLS is used.
 *     Later calls of `secure` apply to new connections.
 * (9) When the peer stops sending, a handler that implements `finished` gets that call once, after
 *     all of the peer's data. The connection then stays open for writing until the handler calls
 *     `end` or `destroy`, or a write fails. Any other handler gets `closed`.
 * (10) A Unix socket still holds all that its peer sent before it went away. If a write fails, that
 *     input is received just before `closed`, even if the connection is paused.
 */
import type { Done, Failure } from './failure.ts';

/** A read of fewer bytes than this is a short read; see `Connection.giveShortReads`. */
export const shortReadBytesMax = 4096;

/**
 * Receives a short read, bytes[start, end), from the connection that passed `token` to
 * `giveShortReads`. Invariant (1) applies.
 */
export type TakeShortRead = (token: number, bytes: Uint8Array, start: number, end: number) => void;

/** The ways to serve sockets, in order from the fastest to the most portable. */
export type NetworkBackend = 'io_uring' | 'aio' | 'libuv';

export interface Network {
  /** `accepted` must set the handler of the connection (or destroy it) before it returns. */
  listen(at: ListenAt, accepted: (connection: Connection) => void, done: Done<Listening>): void;

  connect(to: ConnectTo, handler: ConnectionHandler, done: Done<Connection>): Connecting;

  /** Resolves a host name to an IP address, using the system's resolver. */
  resolve(name: string, done: Done<string>): void;

  /** Sets the TLS settings. If they are invalid, returns the reason and keeps the previous ones. */
  secure(settings: TlsSettings): string | undefined;

  /**
   * Runs `work`. The network can send the writes of `work` as one batch at the end, which is
   * cheaper; see (7).
   */
  batchWrites(work: () => void): void;

  /**
   * Selects the `wanted` backend. If that backend does not work on this machine, falls back to the
   * next one in `NetworkBackend` order that works. Call this method at most once, before listening
   * or starting threads. Absent if the platform has only one backend.
   */
  useBackend?(wanted: NetworkBackend, done: () => void): void;

  /** The backend in use. If absent, the backend is libuv. */
  readonly backend?: NetworkBackend;

  /**
   * Starts I/O threads. They serve the connections that are accepted from now on, but only those of
   * listeners that have `forClients` set. `ended` is called when a thread exits; the exit closes
   * that thread's connections. Absent if the platform has no I/O threads.
   */
  startThreads?(count: number, ended: (why: Failure) => void, done: Done<undefined>): void;

  /**
   * Like `startThreads`, but waits until the main thread has been busy for a while. If that never
   * happens, `done` is never called.
   */
  startThreadsWhenBusy?(count: number, ended: (why: Failure) => void, done: Done<undefined>): void;

  /** Makes I/O threads serve sockets only while the main thread is busy. Off by default. */
  useThreadsByLoad?(isByLoad: boolean): void;

  /** The running I/O threads. */
  readonly threads?: readonly NetworkThread[];
}

export interface NetworkThread {
  /** Starts at 1. */
  readonly number: number;
  readonly connections: number;
  /** Totals since the thread started. */
  readonly reads: number;
  readonly writes: number;
}

/** Files are in PEM format. An empty string means that the setting is not set. */
export interface TlsSettings {
  /** The server's identity. Outgoing connections use it too, unless `client` is set. */
  readonly own: TlsIdentity;
  readonly client: TlsIdentity;
  /** The trusted CA certificates, in one file or in a directory with OpenSSL hash names. */
  readonly caFile: string;
  readonly caDirectory: string;
  readonly clientCertificates: 'no' | 'yes' | 'optional';
  /** Such as `TLSv1.2 TLSv1.3`. */
  readonly protocols: string;
  /** Ciphers for TLS 1.2 and earlier, in OpenSSL syntax. */
  readonly ciphers: string;
  /** Cipher suites for TLS 1.3. */
  readonly suites: string;
  readonly prefersOwnCiphers: boolean;
  readonly dhParametersFile: string;
  /** How long a client may resume its session. 0 disables resumption. */
  readonly sessionSeconds: number;
  /**
   * True if a working certificate must not be replaced by a defective one: one that has expired, is
   * not valid yet or does not match its key.
   */
  readonly keepsWorking?: boolean;
  /** Called for a defective certificate that is put to use. */
  readonly warn?: (text: string) => void;
  /** True if `Connection.certificate` will be used. Defaults to false. */
  readonly namesClients?: boolean;
}

/** The names are UTF-8 byte strings. */
export interface CertificateNames {
  /** Empty if the certificate has none. */
  readonly commonName: string;
  readonly uris: readonly string[];
}

export interface TlsIdentity {
  readonly certificateFile: string;
  readonly keyFile: string;
  readonly keyPassword: string;
}

export type ListenAt =
  | {
      /** An IP address or a host name. An IPv6 address accepts IPv6 connections only. */
      readonly host: string;
      /** 0 lets the system choose. */
      readonly port: number;
      readonly isTls?: boolean;
      /** Allows I/O threads to serve the connections; see `startThreads`. */
      readonly forClients?: boolean;
      readonly backlog: number;
      /** Called if a connection could not be accepted (`EMFILE`...). Listening continues. */
      readonly refused?: (why: Failure) => void;
    }
  | {
      /** An existing socket file is removed first. */
      readonly path: string;
      /** Permissions of the socket file. By default the process's umask determines them. */
      readonly mode?: number;
      readonly backlog: number;
      readonly refused?: (why: Failure) => void;
    };

export interface TcpEndpoint {
  readonly host: string;
  readonly port: number;
  readonly isTls?: boolean;
  /** The source address. By default the system chooses it. */
  readonly from?: string;
  /**
   * True if the peer must prove its identity before it gets a secret or changes anything. Only then
   * may the host's previous address be used while DNS is slow or down.
   */
  readonly provesIdentity?: boolean;
}

export type ConnectTo = TcpEndpoint | { readonly path: string };

export interface Listening {
  /** The actual port, even if the system chose it. It is 0 for a Unix socket. */
  readonly port: number;
  /** Stops accepting, but keeps existing connections. Removes the file of a Unix socket. */
  close(): void;
}

export interface Connecting {
  /** True once the peer has accepted the TCP connection, while the TLS handshake is under way. */
  readonly isReached?: boolean;
  /** Aborts the attempt: `done` gets `ECANCELED`. Does nothing if `done` was already called. */
  cancel(): void;
}

export type Address =
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number }
  | { readonly kind: 'unix'; readonly path: string };

export interface Connection {
  handler: ConnectionHandler;
  readonly remote: Address;
  readonly local: Address;
  /** Absent means false. */
  readonly isTls?: boolean;
  /**
   * Returns the names in a TLS client's certificate, if the client presented one. See
   * `TlsSettings.namesClients`.
   */
  certificate?(): CertificateNames | undefined;
  /** The file descriptor, for display only, or -1 if there is none. It may change. */
  readonly descriptor: number;
  /** The I/O thread that currently serves the connection. Absent or 0 means the main thread. */
  readonly thread?: number;

  /** See (2). Returns true for an empty range. */
  write(bytes: Uint8Array, start: number, end: number): boolean;

  /**
   * From the second read on, passes reads of fewer than `shortReadBytesMax` bytes to `take` instead
   * of the handler. `take` only buffers the data. When many sockets are read in succession,
   * buffering is cheaper than accessing each connection's objects between the system calls. A
   * later call replaces `take`. Absent on platforms where this gains nothing.
   */
  giveShortReads?(take: TakeShortRead, token: number): void;

  /**
   * Bytes written but not yet accepted by the system; 0 once closed. It may be positive even if all
   * writes returned true, in which case the network holds a copy of the unsent data.
   */
  readonly pendingBytes: number;

  /**
   * `pause` stops the calls of `received`, and `resume` restarts them. While the connection is
   * paused, a close by the peer might go unnoticed.
   */
  pause(): void;
  resume(): void;

  /**
   * Enables TCP keepalive probes after `seconds` of inactivity. 0 disables them. Until this method
   * is called, an accepted connection may have the setting of an earlier connection from the same
   * listener.
   */
  setKeepAlive(seconds: number): void;

  end(): void;
  destroy(): void;
}

export interface ConnectionHandler {
  received(bytes: Uint8Array, end: number): void;
  drained(): void;
  /**
   * Called if a batched write was only partly sent; see (7). The range must stay unchanged until
   * `drained`. A handler that writes within `batchWrites` must implement this method.
   */
  cut?(range: Uint8Array): void;
  /**
   * The peer has finished sending; see (9). It may still read, or it may be gone: TCP reveals the
   * difference only when a write fails. The handler must close the connection eventually.
   */
  finished?(): void;
  /** An empty reason means that either side closed the connection normally. */
  closed(reason: string): void;
}
