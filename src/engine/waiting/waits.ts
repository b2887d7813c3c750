/**
 * The owner of all commands that wait before they take effect (docs/internals/waiting.md). Commands
 * that have run and are blocked, such as BLPOP or WAIT, belong to blocking.ts instead.
 *
 *   gate or handler ──▶ `begin` ──▶ `retry` of its reason, or its job runs ──▶ gates ──▶ handler
 *
 * (1) A session has at most one wait, and runs no other request meanwhile.
 * (2) A waiting command has not been counted or shown. It passes the gates again when it resumes,
 *     so it may wait again, and in Raft mode it can be repeated on the next leader.
 * (3) What an event does to a wait depends only on the row of its reason (reasons.ts).
 */
import { assert } from '../../base/assert.ts';
import type { Command } from '../command.ts';
import { keepArgs } from '../command-queue.ts';
import type { Engine } from '../engine.ts';
import { executeAgain } from '../execute.ts';
import { mayChangeData } from '../scheduling/written-keys.ts';
import type { Session } from '../session.ts';
import { Arrivals } from './arrivals.ts';
import { isOwnWait, type WaitReason, waitRules } from './reasons.ts';
import { type Wait, type WaitOptions, waitOf } from './wait.ts';

/** Waiting requests take memory that Redis would have freed. */
const budgetBytes = 8 * 1024 * 1024;
/**
 * After a close, and before a pause, a shutdown or a change of role, each client runs as much input
 * as Redis takes in one read, and more while this time lasts. A long pipeline of slow writes cannot
 * block the server.
 */
const catchUp = { bytesMin: 16 * 1024, usMax: 100_000 };

export type ServerEvent = 'pause' | 'shutdown' | 'roleChange';

interface Queue {
  /** In the order in which they began. */
  readonly waits: Set<Wait>;
  commandBytes: number;
}

const noKeys: readonly string[] = [];

export class Waits {
  readonly arrivals = new Arrivals();
  /** The number of commands that have waited for `time`. */
  postponed = 0;
  /** The wait whose command is passing the gates again, or running. */
  resuming: Wait | undefined;
  /** True if the server must call `runDue` once no request is running. */
  hasDue = false;
  readonly #engine: Engine;
  readonly #queues = new Map<WaitReason, Queue>();
  readonly #due = new Set<Wait>();
  #isRunningDue = false;
  #chargedBytes = 0;
  /** Set while a client's requests, and those that they unblock, run because of an event. */
  #urged:
    | { session: Session; event: ServerEvent | 'close'; endBytes: number; endUs: number }
    | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Returns the number of waiting clients, or of those that INFO shows in this way. */
  count(shown?: 'blocked' | 'waiting'): number {
    let count = 0;
    for (const [reason, { waits }] of this.#queues) {
      if (shown === undefined || waitRules[reason].shown === shown) count += waits.size;
    }
    return count;
  }

  /** Returns the size of the commands that wait for this reason. */
  commandBytes(reason: WaitReason): number {
    return this.#queues.get(reason)?.commandBytes ?? 0;
  }

  /** Returns false if an event has ended the client's waits for this reason; see (3). */
  allows(session: Session, reason: WaitReason): boolean {
    const rule = waitRules[reason];
    const { bytesRead, carrier, leftBy } = session;
    if (leftBy === 'reset' && rule.reset === 'runs') return false;
    if (rule.overflow === 'runs' && this.#chargedBytes + carrier.queryBytes > budgetBytes)
      return false;
    const urged = this.#urged;
    if (urged === undefined || rule[urged.event] !== 'runs') return true;
    const isDue =
      urged.session === session && bytesRead - (carrier.laterBytes ?? 0) <= urged.endBytes;
    return !isDue && this.#engine.monotonicUs() > urged.endUs;
  }

  /** Makes the request in the context wait. */
  begin(session: Session, command: Command, reason: WaitReason, options: WaitOptions = {}): Wait {
    assert(session.blocked === undefined, 'waits: a session has one wait');
    const { context, runQueue } = this.#engine;
    const { args } = context;
    const { finish, left, replyBytes, returned, work } = options;
    // A retry may let only one of many commands pass, so the others keep their copies.
    const earlier = this.resuming?.command;
    const wait: Wait = {
      command: earlier?.bounds === args.bounds ? earlier : keepArgs(command, args),
      database: session.database,
      type: undefined,
      keys: noKeys,
      needsKey: false,
      deadlineMs: 0,
      session,
      reason,
      ticket: this.arrivals.issue(session),
      job: undefined,
      chargedBytes: 0,
      finish,
      left,
      replyBytes,
      returned,
    };
    if (work !== undefined) {
      const { blocker, run = () => this.resume(wait) } = work;
      wait.job = runQueue.add(session, wait.ticket, { blocker, run });
    }
    const queue = this.#queues.get(reason) ?? { waits: new Set(), commandBytes: 0 };
    this.#queues.set(reason, queue);
    queue.waits.add(wait);
    queue.commandBytes += wait.command.bytes.length;
    if (reason === 'time') this.postponed++;
    session.blocked = wait;
    this.#charge(wait);
    session.carrier.setSuspended(true);
    return wait;
  }

  /** Called when the input behind a client's command may have changed. */
  inputChanged(session: Session): void {
    const wait = waitOf(session);
    if (wait === undefined) return;
    this.arrivals.record(session);
    this.#charge(wait);
  }

  #charge(wait: Wait): void {
    const bytes = isOwnWait(wait) ? wait.command.bytes.length + wait.session.carrier.queryBytes : 0;
    this.#chargedBytes += bytes - wait.chargedBytes;
    wait.chargedBytes = bytes;
  }

  /** Ends the session's wait, if it has one, without running the command. */
  end(session: Session): void {
    const wait = waitOf(session);
    if (wait === undefined) return;
    const queue = this.#queues.get(wait.reason) as Queue;
    queue.waits.delete(wait);
    queue.commandBytes -= wait.command.bytes.length;
    this.#chargedBytes -= wait.chargedBytes;
    session.blocked = undefined;
    wait.left?.();
    if (wait.job !== undefined) this.#engine.runQueue.remove(wait.job);
    session.carrier.setSuspended(false);
  }

  /**
   * Ends a wait and runs its command. The requests behind it run when the server resumes clients.
   */
  resume(wait: Wait): void {
    if (wait.session.blocked !== wait) return;
    if (wait.finish === undefined) this.#execute(wait);
    else wait.finish(() => this.#execute(wait));
    const { blocking, gates } = this.#engine;
    if (blocking.hasReady && gates.busy === undefined) blocking.serve();
  }

  #execute(wait: Wait): void {
    const engine = this.#engine;
    const { session } = wait;
    if (session.blocked !== wait) return;
    this.end(session);
    // The first pass of the gates has used up the command's ASKING.
    session.isAsking ||= session.hasAsked;
    engine.time.pass(engine.stopwatch.read());
    const outer = this.resuming;
    this.resuming = wait;
    executeAgain(engine, session, wait.command, false);
    this.resuming = outer;
  }

  /** Has the commands that wait for these reasons resumed by `runDue`. */
  retry(...reasons: WaitReason[]): void {
    for (const reason of reasons) {
      for (const wait of this.#queues.get(reason)?.waits ?? []) this.#due.add(wait);
    }
    this.hasDue = this.#due.size > 0;
  }

  /**
   * Resumes the retried commands in their order of arrival, each with the requests behind it. No
   * request may be running.
   */
  runDue(): void {
    const { gates, monotonicUs, scheduler } = this.#engine;
    if (gates.busy !== undefined || this.#isRunningDue) return;
    this.#isRunningDue = true;
    const endUs = monotonicUs() + catchUp.usMax;
    while (this.hasDue) {
      const waits = [...this.#due].sort((one, other) => one.ticket - other.ticket);
      this.#due.clear();
      this.hasDue = false;
      for (const wait of waits) {
        const { session } = wait;
        if (session.blocked !== wait) continue;
        if (session.leftBy === 'close' && hasWrite(session)) {
          this.#urge(session, 'close', endUs);
        } else {
          this.resume(wait);
          scheduler.resumeClients();
        }
      }
    }
    this.#isRunningDue = false;
  }

  // Events.

  /** The application may go on with another connection, which must not overtake this one. */
  clientClosed(session: Session): void {
    const wait = waitOf(session);
    if (wait === undefined || session.isClosing) return;
    if (waitRules[wait.reason].close === 'runs' && hasWrite(session)) this.#due.add(wait);
    this.hasDue = this.#due.size > 0;
  }

  /** Returns the clients with received writes that must run before the event. */
  writersBefore(event: ServerEvent, sender?: Session): Session[] {
    const { gates, sessions } = this.#engine;
    if (gates.busy !== undefined || this.#urged !== undefined) return [];
    return [...sessions.values()].filter((session) => {
      const { blocked, carrier, isClosing } = session;
      if (session === sender || isClosing) return false;
      if (blocked === undefined) return carrier.isThrottled === true && hasWrite(session);
      if (blocked.reason === undefined || waitRules[blocked.reason][event] !== 'runs') return false;
      return hasWrite(session);
    });
  }

  /** Runs those clients' requests in their order of arrival. No request may be running. */
  runWritesBefore(event: ServerEvent, sender?: Session): void {
    const endUs = this.#engine.monotonicUs() + catchUp.usMax;
    const ticketOf = (session: Session): number => waitOf(session)?.ticket ?? 0;
    const writers = this.writersBefore(event, sender);
    writers.sort((one, other) => ticketOf(one) - ticketOf(other));
    for (const session of writers) this.#urge(session, event, endUs);
  }

  #urge(session: Session, event: ServerEvent | 'close', endUs: number): void {
    const outer = this.#urged;
    const endBytes = session.bytesRead - session.carrier.queryBytes + catchUp.bytesMin;
    this.#urged = { session, event, endBytes, endUs };
    const wait = waitOf(session);
    if (wait !== undefined) this.resume(wait);
    this.#engine.scheduler.resumeClients();
    session.carrier.liftThrottle?.();
    this.#urged = outer;
  }

  /** Runs the waiting commands, reads included, of a Raft follower that becomes the leader. */
  runBeforeLeading(): void {
    for (const [reason, { waits }] of [...this.#queues]) {
      if (reason === 'reply' || waitRules[reason].roleChange !== 'runs') continue;
      for (const wait of [...waits]) {
        this.#urged = { session: wait.session, event: 'roleChange', endBytes: 0, endUs: Infinity };
        this.resume(wait);
      }
    }
    this.#urged = undefined;
  }
}

/** Returns true if the client's waiting command, or a request behind it, may change data. */
function hasWrite({ blocked, carrier }: Session): boolean {
  if (blocked !== undefined && mayChangeData(blocked.command.command)) return true;
  for (const { command } of carrier.buffered?.() ?? [])
    if (command !== undefined && mayChangeData(command)) return true;
  return false;
}
