/**
 * The received writes that a pause, a shutdown or a change of role has to wait for, because Redis
 * would have run them first. They keep their place in the queues, so other clients notice nothing.
 *
 * Redis runs 16 KiB of each client's input before it turns to the next client. The writes in that
 * part of the input therefore get much more time than the rest, and a long pipeline of slow writes
 * does not delay a failover for longer than it would on Redis. A write that waits for an index or
 * for MIGRATE gets only the shorter time, because such a wait can last for minutes.
 */
import type { Engine } from '../engine.ts';
import { mayChangeData } from '../scheduling/written-keys.ts';
import type { Session } from '../session.ts';
import { hasPassed, pendingRequests, startOfInput } from './pending-requests.ts';
import { waitsForWork } from './reasons.ts';

type EarlierWritesEngine = Pick<Engine, 'gates' | 'monotonicUs' | 'waits'>;

const firstBytes = 16 * 1024;
const firstMsMax = 10_000;
const restMsMax = 500;
/** Docker kills a process 10 seconds after SIGTERM, and the final save needs its share of those. */
export const shutdownMsMax = 4000;

interface Writer {
  readonly session: Session;
  /** The end of the first part of its input, and of all of it, at the time of the event. */
  readonly firstEndBytes: number;
  readonly endBytes: number;
  /** Its next write. The input is searched again only when this one has run. */
  next: { readonly startBytes: number; readonly endBytes: number } | undefined;
}

export interface EarlierWritesOptions {
  /** The client whose running command is the event. */
  readonly sender?: Session;
  /** Shortens the time limit. */
  readonly msMax?: number;
  /** The event is a MIGRATE, which has to outwait the earlier transfers (moving-keys.ts). */
  readonly isTransfer?: boolean;
}

export class EarlierWrites {
  readonly #engine: EarlierWritesEngine;
  readonly #writers: Writer[] = [];
  /** Later requests are not awaited, so two events cannot wait for each other. */
  readonly #ticket: number;
  readonly #startUs: number;
  readonly #msMax: number;
  readonly #isTransfer: boolean;

  constructor(engine: EarlierWritesEngine, options: EarlierWritesOptions = {}) {
    const { isTransfer = false, msMax = firstMsMax, sender } = options;
    this.#isTransfer = isTransfer;
    this.#engine = engine;
    this.#ticket = sender ? engine.waits.arrivals.ticketOf(sender) : Number.POSITIVE_INFINITY;
    this.#msMax = Math.min(msMax, firstMsMax);
    for (const session of engine.waits.delayedSessions()) {
      const { blocked, bytesRead: endBytes, carrier } = session;
      if (session === sender || !(waitsForWork(blocked) || carrier.isThrottled === true)) continue;
      const firstEndBytes = startOfInput(session) + firstBytes;
      this.#writers.push({ session, firstEndBytes, endBytes, next: undefined });
    }
    this.#startUs = this.#writers.length > 0 ? engine.monotonicUs() : 0;
  }

  /** Returns true if there is a write to wait for, and time to do so. */
  remain(): boolean {
    const writers = this.#writers;
    const { gates, monotonicUs } = this.#engine;
    // No write can run during a busy script.
    if (writers.length === 0 || gates.busy !== undefined) return false;
    const ms = (monotonicUs() - this.#startUs) / 1000;
    if (ms >= this.#msMax) return false;
    for (let last = writers.at(-1); last !== undefined; last = writers.at(-1)) {
      if (this.#isAwaited(last, ms)) return true;
      writers.pop();
    }
    return false;
  }

  #isAwaited(writer: Writer, ms: number): boolean {
    const { session } = writer;
    const { blocked, carrier, isClosing } = session;
    if (isClosing || (blocked !== undefined && !waitsForWork(blocked))) return false;
    if (writer.next === undefined || hasPassed(session, writer.next.endBytes))
      writer.next = this.#nextWrite(writer);
    if (writer.next === undefined) return false;
    const reason = blocked?.reason;
    const isOpenEnded = reason === 'index' || (reason === 'migration' && !this.#isTransfer);
    const isRest = writer.next.startBytes >= writer.firstEndBytes;
    if (ms >= restMsMax && (isRest || isOpenEnded)) return false;
    return (
      blocked !== undefined || carrier.isThrottled !== true || carrier.liftThrottle?.() === true
    );
  }

  #nextWrite(writer: Writer): Writer['next'] {
    for (const { command, endBytes, startBytes, ticket } of pendingRequests(writer.session)) {
      if (endBytes > writer.endBytes || ticket > this.#ticket) break;
      if (mayChangeData(command)) return { startBytes, endBytes };
    }
    return undefined;
  }
}
