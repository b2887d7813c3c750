/**
 * The owner of all commands that wait before they take effect (docs/internals/waiting.md). Commands
 * that have run and are blocked, such as BLPOP or WAIT, belong to blocking.ts instead.
 *
 *   gate or handler ──▶ `begin` ──▶ `retry` of its reason, or its job runs ──▶ gates ──▶ handler
 *
 * A session has at most one wait, and runs no other request meanwhile. A waiting command has not
 * been counted or shown to MONITOR. It passes the gates again when it resumes, so it may wait
 * again, and in Raft mode it can be repeated on the next leader.
 *
 * No event makes a waiting command run early, because it would block the other clients. The event
 * waits instead (earlier-writes.ts), and so do later writes of the same keys (claims.ts).
 */
import { assert } from '../../../common/base/assert.ts';
import { finishBlocked } from '../blocked-commands.ts';
import type { Command } from '../command.ts';
import { keepArgs } from '../command-queue.ts';
import type { Engine } from '../engine.ts';
import { executeAgain, replyError } from '../execute.ts';
import type { Session } from '../session.ts';
import { Arrivals } from './arrivals.ts';
import { Claims } from './claims.ts';
import type { EarlierWrites } from './earlier-writes.ts';
import { isOwnWait, type WaitReason, waitKinds } from './reasons.ts';
import { type Wait, type WaitOptions, waitOf } from './wait.ts';

/** The input behind waiting commands takes memory that Redis would have freed. */
const budgetBytes = 8 * 1024 * 1024;
/** With this much input behind its waiting command, a client is not read. */
const inputBytesMax = 256 * 1024;

/** A pause, a shutdown or a change of role that waits. */
interface WaitingEvent {
  readonly writes: EarlierWrites;
  readonly run: () => void;
}

interface Queue {
  /** In the order in which they began. */
  readonly waits: Set<Wait>;
  commandBytes: number;
}

const noKeys: readonly string[] = [];

export class Waits {
  readonly arrivals = new Arrivals();
  readonly claims: Claims;
  /** The number of commands that have waited for `time`. */
  postponed = 0;
  /** The wait whose command is passing the gates again, or running. */
  resuming: Wait | undefined;
  /** True if the server must call `runDue` once no request is running. */
  hasDue = false;
  /** True during `runBeforeLeading`, when no read may be deferred. */
  isAboutToLead = false;
  /** The clients whose requests wait until they have read their replies. */
  readonly throttled = new Set<Session>();
  readonly #engine: Engine;
  readonly #queues = new Map<WaitReason, Queue>();
  readonly #due = new Set<Wait>();
  #isRunningDue = false;
  /** The buffered input of all clients whose wait Redis does not have. */
  #chargedBytes = 0;
  #isOverBudget = false;
  readonly #events = new Set<WaitingEvent>();

  constructor(engine: Engine) {
    this.#engine = engine;
    this.claims = new Claims(engine);
  }

  /** Returns the clients that wait or are throttled, in the order in which they connected. */
  delayedSessions(): Session[] {
    const all = new Set(this.throttled);
    for (const { waits } of this.#queues.values())
      for (const { session } of waits) all.add(session);
    return [...all].sort((one, other) => one.id - other.id);
  }

  /** Returns the number of waiting clients, or of those that INFO shows in this way. */
  count(shown?: 'blocked' | 'waiting'): number {
    let count = 0;
    for (const [reason, { waits }] of this.#queues) {
      if (shown === undefined || (waitKinds[reason] === 'work') === (shown === 'waiting'))
        count += waits.size;
    }
    return count;
  }

  /** Returns the number of this server's own clients that have left and still have a wait. */
  countDeparted(): number {
    let count = 0;
    for (const { waits } of this.#queues.values()) {
      for (const { session } of waits) if (session.leftBy && !session.isForwarded) count++;
    }
    return count;
  }

  /** Returns the size of the commands that wait for this reason. */
  commandBytes(reason: WaitReason): number {
    return this.#queues.get(reason)?.commandBytes ?? 0;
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
    assert(Number.isFinite(wait.ticket), 'waits: a waiting command has a place in the order');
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

  /**
   * Called when a client has sent input, has run requests after a wait, or has left. None of its
   * requests may be running.
   */
  inputChanged(session: Session): void {
    const wait = waitOf(session);
    if (wait !== undefined) {
      this.arrivals.record(session);
      this.#charge(wait);
    }
    this.#checkBudget();
    // The server would not notice the close of a client that it does not read. Over the budget, the
    // writes of every waiting client therefore claim their keys as if it had left.
    this.claims.update(session, session.leftBy !== undefined || this.#isOverBudget);
    this.checkEvents();
  }

  /**
   * Returns true if the client's connection may be read. The requests behind a waiting command
   * cannot run, so not reading is the only way to bound their memory.
   */
  allowsInput({ blocked, carrier }: Session): boolean {
    return !isOwnWait(blocked) || (!this.#isOverBudget && carrier.queryBytes < inputBytesMax);
  }

  /** Reading continues only at half of the budget, because stopping it visits every wait. */
  #checkBudget(): void {
    const wasOver = this.#isOverBudget;
    this.#isOverBudget = this.#chargedBytes > (wasOver ? budgetBytes / 2 : budgetBytes);
    if (this.#isOverBudget === wasOver) return;
    for (const { waits } of this.#queues.values())
      for (const { session } of waits) session.carrier.resumeSoon?.();
  }

  #charge(wait: Wait): void {
    const bytes = isOwnWait(wait) ? wait.session.carrier.queryBytes : 0;
    this.#chargedBytes += bytes - wait.chargedBytes;
    wait.chargedBytes = bytes;
  }

  /** Ends the session's wait, if it has one, without running the command. */
  end(session: Session): void {
    const wait = waitOf(session);
    if (wait === undefined) return;
    const queue = this.#queues.get(wait.reason) as Queue;
    assert(queue.waits.delete(wait), 'waits: a wait stays in the queue of its reason');
    queue.commandBytes -= wait.command.bytes.length;
    this.#chargedBytes -= wait.chargedBytes;
    assert(this.#chargedBytes >= 0, 'waits: a wait returns only what it was charged');
    session.blocked = undefined;
    wait.left?.();
    if (wait.job !== undefined) this.#engine.runQueue.remove(wait.job);
    session.carrier.setSuspended(false);
  }

  /** Fails the commands with this name that wait for this reason. Returns their number. */
  fail(reason: WaitReason, name: string, error: string): number {
    const engine = this.#engine;
    const all = [...(this.#queues.get(reason)?.waits ?? [])];
    const waits = all.filter(({ command }) => command.command.name === name);
    for (const { command, session } of waits) {
      this.end(session);
      replyError(engine, session, error);
      engine.stats.commands.failed[command.command.id]++;
      finishBlocked(engine, session, command);
    }
    return waits.length;
  }

  /** Discards the client's waiting command, and releases whatever waits for its requests. */
  forget(session: Session): void {
    this.end(session);
    this.claims.forget(session);
    this.#checkBudget();
    this.checkEvents();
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
    this.hasDue ||= this.#due.size > 0;
  }

  /**
   * Like `retry`, for one command. That of a departed client becomes a job, because thousands of
   * them can be waiting for each other.
   */
  retryOne(wait: Wait): void {
    const { runQueue, scheduler } = this.#engine;
    const { session, ticket } = wait;
    if (session.blocked !== wait) return;
    if (session.leftBy !== undefined && scheduler.slicesCommands) {
      wait.job ??= runQueue.add(session, ticket, { run: () => this.resume(wait) });
    } else {
      this.#due.add(wait);
      this.hasDue = true;
    }
  }

  /**
   * Resumes the retried commands in their order of arrival, each with the requests behind it. No
   * request may be running.
   */
  runDue(): void {
    const { gates, scheduler } = this.#engine;
    if (this.#isRunningDue) return;
    this.#isRunningDue = true;
    // A shutdown must not wait for the end of a busy script.
    if (gates.busy !== undefined) this.#runEvents();
    while (this.hasDue && gates.busy === undefined) {
      const waits = [...this.#due].sort((one, other) => one.ticket - other.ticket);
      this.#due.clear();
      this.hasDue = false;
      for (const wait of waits) {
        this.resume(wait);
        scheduler.resumeClients();
      }
      this.#runEvents();
    }
    this.#isRunningDue = false;
  }

  // Events.

  get hasEvent(): boolean {
    return this.#events.size > 0;
  }

  /** Has `runDue` call `run` once none of the writes remain. Returns a function that cancels it. */
  after(writes: EarlierWrites, run: () => void): () => void {
    const event = { writes, run };
    this.#events.add(event);
    return () => this.#events.delete(event);
  }

  #runEvents(): void {
    for (const event of this.#events) {
      if (!event.writes.remain()) {
        this.#events.delete(event);
        event.run();
      }
      // The search for writes can also lift a client's throttle.
      this.#engine.scheduler.resumeClients();
    }
  }

  /** Has `runDue` look at the waiting events. The tick calls this for their time limits. */
  checkEvents(): void {
    this.hasDue ||= this.#events.size > 0;
  }

  /**
   * Runs the waiting reads of a Raft follower that becomes the leader. No other event makes a
   * command run early. These replies do not wait for a commit, so they must not see the leader's
   * writes.
   */
  runBeforeLeading(): void {
    this.isAboutToLead = true;
    for (const { waits } of [...this.#queues.values()]) {
      for (const wait of [...waits])
        if (wait.job !== undefined && wait.reason !== 'reply') this.resume(wait);
    }
    this.isAboutToLead = false;
  }
}
