/**
 * The state machine of a replica's link to its primary. It decides when to connect, wait or
 * disconnect. It takes events and returns effects, which are actions for the caller to carry out.
 *
 *   connect ──▶ connecting ──▶ handshake ──▶ transfer ──▶ loading ──▶ connected
 *      ▲                           └── partial resync ────────────────────▲
 *      └──── any failure, in any state ◀──────────────────────────────────┘
 *
 *   link lost               reconnect immediately, up to `fastRetriesMax` times a second
 *   transfer interrupted    reconnect immediately, at most once a second
 *   protocol error          reconnect immediately, at most once a second
 *   primary unreachable     retry 10 times a second, logging only at debug level
 *   RDB payload unusable    retry with exponential backoff (`sync-failures.ts`)
 *   a command fails         the same, with a full sync
 */

import type { LogTopic } from '../../../database/engine/engine.ts';
import type { StreamRefusal } from './stream.ts';
import { SyncFailures } from './sync-failures.ts';

export type LinkState =
  'connect' | 'connecting' | 'handshake' | 'transfer' | 'loading' | 'connected';

export type LinkEffect =
  | { readonly do: 'connect'; readonly isQuiet: boolean }
  /** Close the connection and discard any partial payload. */
  | { readonly do: 'disconnect' }
  /**
   * Invalidate the replication history. A transaction was only partly applied, so the data matches
   * no state that the primary ever had.
   */
  | { readonly do: 'forget' }
  | {
      readonly do: 'log';
      readonly level: 'debug' | 'notice' | 'warning';
      readonly text: string;
      readonly topic?: LogTopic;
    };

const secondMs = 1000;
const fastRetriesMax = 100;
const fastRetriesAfterProtocolError = 1;
const seekPeriodMs = 90;
const absences: readonly string[] = ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH'];

const disconnect = { do: 'disconnect' } as const;

export class LinkStateMachine {
  readonly syncFailures = new SyncFailures();
  state: LinkState = 'connect';
  /** True if a primary might know our replication ID, so that a partial resync is worth trying. */
  canResume: boolean;
  /**
   * The time at which data last arrived, and the time at which the link went down. `downSinceMs` is
   * 0 if the link is up or has never been up.
   */
  lastIoMs = 0;
  downSinceMs = 0;
  /** When the link last came up, and the total length of the outages that have ended. */
  upSinceMs = 0;
  outagesMs = 0;
  /** Connection attempts in all, and in the current outage or else in the latest one. */
  attempts = 0;
  recentAttempts = 0;
  readonly #address: string;
  /** The number of immediate reconnects in the current second. */
  #fastRetries = 0;
  /** The last attempt found the primary unreachable. */
  #isAbsent = false;
  /**
   * True if this attempt is one of the frequent retries to an unreachable primary. Those are logged
   * only at debug level.
   */
  #isQuiet = false;

  constructor(address: string, canResume: boolean) {
    this.#address = address;
    this.canResume = canResume;
  }

  // Events.

  begun(nowMs: number, isQuiet: boolean): LinkEffect[] {
    this.#isQuiet = isQuiet;
    this.#isAbsent = false;
    this.state = 'connecting';
    this.attempts++;
    this.recentAttempts++;
    this.lastIoMs = nowMs;
    return [this.#attemptLog(`Connecting to MASTER ${this.#address}`, 'notice')];
  }

  /** The connection attempt failed. */
  failed(code: string, message: string): LinkEffect[] {
    this.#isAbsent = absences.includes(code);
    return [
      this.#attemptLog(`Error condition on socket for SYNC: ${message}`, 'warning'),
      disconnect,
    ];
  }

  /** The connection was lost. */
  lost(reason: string): LinkEffect[] {
    const effects: LinkEffect[] = [];
    if (reason !== '') effects.push(log('notice', `Reading from client: ${reason}`));
    if (this.state === 'transfer') {
      effects.push(log('warning', 'I/O error trying to sync with MASTER: connection lost'));
    } else if (this.state === 'handshake') {
      const text = 'Master did not respond to command during SYNC handshake';
      effects.push(log('warning', text));
    }
    if (this.state === 'transfer') {
      return [
        ...effects,
        disconnect,
        ...this.#retryNow(this.#again, fastRetriesAfterProtocolError),
      ];
    }
    if (this.state !== 'connected') return [...effects, disconnect];
    effects.push(log('notice', 'Connection with master lost.', 'reach'));
    if (this.canResume) effects.push(log('notice', 'Caching the disconnected master state.'));
    const most = this.canResume ? fastRetriesMax : fastRetriesAfterProtocolError;
    return [...effects, disconnect, ...this.#retryNow(this.#again, most)];
  }

  get #again(): string {
    return `Reconnecting to MASTER ${this.#address}`;
  }

  /** Called after this server has closed the connection, as the `disconnect` effect requested. */
  disconnected(nowMs: number): void {
    if (this.state === 'connected') {
      this.downSinceMs = nowMs;
      this.recentAttempts = 0;
    }
    this.state = 'connect';
  }

  /** The RDB payload could not be used. */
  fullSyncFailed(reason: string, nowMs: number): LinkEffect[] {
    this.syncFailures.fullSyncFailed(reason, nowMs);
    const seconds = this.syncFailures.waitMs(nowMs) / secondMs;
    if (seconds === 0) {
      const why = `Reconnecting to MASTER ${this.#address} after failure`;
      return [disconnect, ...this.#retryNow(why, fastRetriesAfterProtocolError)];
    }
    const why = `The data set of the master cannot be used: ${reason}`;
    return [disconnect, log('warning', `${why}. Retrying the full sync in ${seconds} seconds.`)];
  }

  /**
   * Called if a full sync would discard writes that the primary lacks (lost writes), and saving
   * those writes to a file has failed.
   */
  unsaved(reason: string, nowMs: number): LinkEffect[] {
    this.syncFailures.fullSyncFailed(reason, nowMs);
    const seconds = Math.max(1, this.syncFailures.waitMs(nowMs) / secondMs);
    const text =
      `Lost writes: ${reason}. Until they are saved, this server keeps its data and does not ` +
      `replicate from ${this.#address}. Free some disk space. The next attempt is in ${seconds} ` +
      's; REPLICAOF with the same address retries immediately.';
    return [disconnect, log('warning', text, 'lostWrites')];
  }

  /** The stream contains a protocol error. */
  protocolError(): LinkEffect[] {
    this.canResume = false;
    return this.lost('');
  }

  /** The stream contains a command that cannot be run. Replication stops before that command. */
  refused({ isTorn, text }: StreamRefusal, offset: number, nowMs: number): LinkEffect[] {
    this.syncFailures.stall(text, nowMs);
    const line = log(
      'warning',
      `Replication stopped at offset ${offset}, before a command that this server cannot ` +
        `execute: ${text}. Requesting a full sync in ` +
        `${this.syncFailures.waitMs(nowMs) / secondMs} seconds. ` +
        'Set propagation-error-behavior to ignore to skip such commands instead.',
    );
    return isTorn ? [{ do: 'forget' }, disconnect, line] : [disconnect, line];
  }

  /** The sync is complete and streaming begins. */
  online(nowMs: number): void {
    this.state = 'connected';
    this.upSinceMs = nowMs;
    if (this.downSinceMs > 0) this.outagesMs += Math.max(0, nowMs - this.downSinceMs);
    this.downSinceMs = 0;
    this.canResume = true;
    this.syncFailures.clear();
  }

  // Timers.

  /** Called on every tick of the server's periodic timer. Retries an unreachable primary. */
  soon(nowMs: number): LinkEffect[] {
    const isDue = nowMs - this.lastIoMs >= seekPeriodMs;
    const seeks = this.#isAbsent && this.state === 'connect' && isDue;
    return seeks ? [{ do: 'connect', isQuiet: true }] : [];
  }

  /** Called once a second. */
  second(nowMs: number, timeoutMs: number): LinkEffect[] {
    this.#fastRetries = 0;
    // If the clock was set back, timestamps in the future would delay the timeout.
    this.lastIoMs = Math.min(this.lastIoMs, nowMs);
    this.downSinceMs = Math.min(this.downSinceMs, nowMs);
    if (nowMs - this.lastIoMs > timeoutMs) {
      if (this.state === 'connecting' || this.state === 'handshake') {
        return [
          log('warning', 'Timeout connecting to the MASTER...'),
          disconnect,
          ...this.#next(nowMs),
        ];
      }
      if (this.state === 'transfer') {
        const text =
          'Timeout receiving bulk data from MASTER... If the problem persists try to set the ' +
          "'repl-timeout' parameter in redis.conf to a larger value.";
        return [log('warning', text), disconnect, ...this.#next(nowMs)];
      }
      if (this.state === 'connected') {
        return [
          log('warning', 'MASTER timeout: no data nor PING received...', 'reach'),
          ...this.lost(''),
        ];
      }
    }
    return this.state === 'connect' ? this.#next(nowMs) : [];
  }

  #next(nowMs: number): LinkEffect[] {
    return this.syncFailures.waitMs(nowMs) === 0 ? [{ do: 'connect', isQuiet: false }] : [];
  }

  /**
   * Reconnects immediately, at most `most` times a second. Beyond that limit, the next attempt is
   * made by the once-a-second timer (the method `second`).
   */
  #retryNow(why: string, most: number): LinkEffect[] {
    if (this.#fastRetries >= most) return [];
    this.#fastRetries++;
    return [log('notice', why), { do: 'connect', isQuiet: false }];
  }

  #attemptLog(text: string, level: 'notice' | 'warning'): LinkEffect {
    return log(this.#isQuiet ? 'debug' : level, text);
  }
}

function log(level: 'debug' | 'notice' | 'warning', text: string, topic?: LogTopic): LinkEffect {
  return { do: 'log', level, text, ...(topic && { topic }) };
}
