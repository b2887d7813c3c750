/**
 * A link to a server that is replicated from: a replica's primary, or a Raft group's source. It
 * connects, performs the handshake, and reconnects when `link-state-machine.ts` says so. A subclass
 * decides what becomes of the payload and the stream.
 *
 * (1) Callbacks of an abandoned connection are ignored.
 */

import { latin1 } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connecting, Connection } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { encodeRequests } from '../../../common/resp/request-writer.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { Engine, LogTopic } from '../../../database/engine/engine.ts';
import type { Handshake, HandshakeOutcome, HandshakeStep } from './handshake.ts';
import { type LinkEffect, type LinkState, LinkStateMachine } from './link-state-machine.ts';
import type { PrimaryStream } from './stream.ts';
import type { SyncFailures } from './sync-failures.ts';

const secondMs = 1000;
const newline = 10;
const lineBytesMax = 16 * 1024;
const keepAlive = Uint8Array.of(newline);

interface UpstreamHost {
  readonly config: Config;
  readonly engine: Pick<Engine, 'pause' | 'stats'>;
  readonly platform: Platform;
  readonly log: { readonly write: Engine['log'] };
}

export interface UpstreamOptions {
  readonly host: string;
  readonly port: number;
  /** True if a partial resync may be attempted. */
  readonly canResume: boolean;
  /** True to refuse a server that has no PSYNC, and so no offsets. */
  readonly needsOffsets?: boolean;
}

export abstract class UpstreamLink {
  readonly host: string;
  readonly port: number;
  /** True once any attempt has sent PSYNC. */
  hasSentPsync = false;
  protected readonly machine: LinkStateMachine;
  protected connection: Connection | undefined;
  protected abstract readonly stream: PrimaryStream;
  readonly #server: UpstreamHost;
  readonly #needsOffsets: boolean;
  #connecting: Connecting | undefined;
  /** The number of the connection attempt; see (1). */
  #attempt = 0;
  #handshake: Handshake | undefined;
  #line = '';
  /** The first error reply in the handshake. */
  #firstError = '';

  constructor(server: UpstreamHost, { canResume, host, needsOffsets, port }: UpstreamOptions) {
    this.#server = server;
    this.#needsOffsets = needsOffsets === true;
    this.host = host;
    this.port = port;
    this.machine = new LinkStateMachine(`${host}:${port}`, canResume);
  }

  protected abstract get nowMs(): number;
  /** Runs `work` as a server event. */
  protected abstract event(work: () => void): void;
  protected abstract newHandshake(connection: Connection): Handshake;
  protected abstract decided(outcome: HandshakeOutcome, handshake: Handshake): void;
  /** Returns the position after the bytes that belong to the payload. */
  protected abstract takePayload(bytes: Uint8Array, at: number, end: number): number;
  /** Also called while the payload is loaded, because the stream follows it without a pause. */
  protected abstract takeStream(bytes: Uint8Array, at: number, end: number): void;
  /** Called when the next sync must be a full one. */
  protected abstract losePosition(): void;
  /** Releases the state of the attempt. It must call `close` and `machine.disconnected`. */
  protected abstract abandon(): void;

  /** Called with the number of bytes that have arrived. */
  protected heard(_count: number): void {}

  /** Called with the reason why an attempt has failed before the end of its handshake. */
  protected setBack(_reason: string): void {}

  get state(): LinkState {
    return this.machine.state;
  }

  get syncFailures(): SyncFailures {
    return this.machine.syncFailures;
  }

  /**
   * True if a partial resync may be attempted. After a stall, it would only deliver the failing
   * command again.
   */
  get hasUsablePosition(): boolean {
    return this.machine.canResume && !this.syncFailures.isStalled;
  }

  /** Ends a stall without a full sync, because `propagation-error-behavior` has changed. */
  retryAfterPropagationError(): void {
    if (this.syncFailures.isStalled) this.syncFailures.clear();
  }

  connect(isQuiet = false): void {
    const { config, engine, platform } = this.#server;
    // The server is saving its data to exit. A full sync would cancel that save.
    if (engine.pause.isFrozen) return;
    this.perform(this.machine.begun(this.nowMs, isQuiet));
    const attempt = ++this.#attempt;
    const during = (work: () => void): void => {
      if (attempt === this.#attempt) this.event(work);
    };
    const from = config.text('bind-source-addr');
    const to = { host: this.host, port: this.port, isTls: config.bool('tls-replication') };
    this.#connecting = platform.network.connect(
      from === '' ? to : { ...to, from },
      {
        received: (bytes, end) => during(() => this.#received(bytes, end)),
        drained() {},
        closed: (reason) => during(() => this.lost(reason)),
      },
      (result) => during(() => this.#connected(result)),
    );
    this.log(isQuiet ? 'debug' : 'notice', 'MASTER <-> REPLICA sync started');
  }

  #connected(result: Connection | Failure): void {
    this.#connecting = undefined;
    if (result instanceof Failure) {
      this.setBack(result.message);
      this.perform(this.machine.failed(result.code, result.message));
      return;
    }
    this.connection = result;
    result.setKeepAlive(this.#server.config.integer('tcp-keepalive'));
    const handshake = this.newHandshake(result);
    this.#handshake = handshake;
    this.#line = '';
    this.#firstError = '';
    this.machine.state = 'handshake';
    this.#step(handshake, handshake.begin());
  }

  #received(bytes: Uint8Array, end: number): void {
    this.machine.lastIoMs = this.nowMs;
    this.#server.engine.stats.replicationBytesIn += end;
    this.heard(end);
    this.take(bytes, end);
  }

  protected take(bytes: Uint8Array, end: number): void {
    const attempt = this.#attempt;
    for (let at = 0; at < end && attempt === this.#attempt && this.connection !== undefined;) {
      if (this.state === 'handshake') at = this.#takeLine(bytes, at, end);
      else if (this.state === 'transfer') at = this.takePayload(bytes, at, end);
      else {
        this.takeStream(bytes, at, end);
        return;
      }
    }
  }

  #takeLine(bytes: Uint8Array, at: number, end: number): number {
    const found = bytes.subarray(at, end).indexOf(newline);
    const lineEnd = found < 0 ? end : at + found;
    this.#line += latin1(bytes, at, lineEnd);
    if (found >= 0) {
      const line = this.#line.replace(/\r$/, '');
      const handshake = this.#handshake;
      this.#line = '';
      if (line.startsWith('-')) this.#firstError ||= line.slice(1);
      if (handshake !== undefined) this.#step(handshake, handshake.line(line));
    } else if (this.#line.length > lineBytesMax) {
      this.log('warning', `MASTER sent a line longer than ${lineBytesMax} bytes`);
      this.setBack('the reply to the handshake is too long');
      this.abandon();
    }
    return lineEnd + 1;
  }

  #step(handshake: Handshake, { logs, outcome, sends }: HandshakeStep): void {
    const isUseless = this.#needsOffsets && outcome?.is === 'full' && outcome.offset < 0;
    for (const [level, line] of logs) this.log(level, line);
    if (sends.length > 0 && !isUseless) this.send(encodeRequests(sends));
    this.hasSentPsync ||= sends.some(([name]) => name === 'PSYNC');
    if (outcome === undefined) return;
    this.#handshake = undefined;
    if (isUseless || outcome.is === 'failed' || outcome.is === 'refused') {
      this.setBack(logs[0]?.[1] ?? 'the handshake failed');
    }
    if (isUseless) this.abandon();
    else this.decided(outcome, handshake);
  }

  protected perform(effects: readonly LinkEffect[]): void {
    for (const effect of effects) {
      if (effect.do === 'log') this.log(effect.level, effect.text, effect.topic);
      else if (effect.do === 'connect') this.connect(effect.isQuiet);
      else if (effect.do === 'forget') this.losePosition();
      else this.abandon();
    }
  }

  /** Call once a second. Ends an attempt that has timed out, or begins one that is due. */
  protected secondPassed(): void {
    const timeoutMs = this.#server.config.integer('repl-timeout') * secondMs;
    this.perform(this.machine.second(this.nowMs, timeoutMs));
  }

  /** Call when the stream could not be applied beyond `offset`. */
  protected streamFailed(offset: number): void {
    const { machine } = this;
    const { refusal } = this.stream;
    this.perform(
      refusal === undefined
        ? machine.protocolError()
        : machine.refused(refusal, offset, this.nowMs),
    );
  }

  protected lost(reason: string): void {
    if (this.#handshake !== undefined)
      this.setBack(this.#firstError || 'the connection was closed');
    this.perform(this.machine.lost(reason));
  }

  protected send(bytes: Uint8Array): void {
    this.#server.engine.stats.replicationBytesOut += bytes.length;
    this.connection?.write(bytes, 0, bytes.length);
  }

  /** Keeps the other server from timing out while there is no offset to acknowledge. */
  protected keepAlive(): void {
    if (this.connection !== undefined && this.#handshake === undefined) this.send(keepAlive);
  }

  protected close(): void {
    this.#attempt++;
    this.#connecting?.cancel();
    this.#connecting = undefined;
    this.connection?.destroy();
    this.connection = undefined;
    this.#handshake = undefined;
  }

  protected log(level: Parameters<Engine['log']>[0], line: string, topic?: LogTopic): void {
    this.#server.log.write(level, line, topic);
  }
}
