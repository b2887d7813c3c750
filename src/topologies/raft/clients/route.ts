/**
 * One client of this member: where its requests run, and what becomes of them in a failover.
 *
 *   local ─────┬─▶ forwarded ─────────────┬─▶ in doubt ──the log decides──▶ detached
 *   detached ──┴─▶ restored ──▶ direct ───┘
 *
 *   local      no leader has had the session
 *   forwarded  the session is open on another member. Requests about the data are sent there
 *   restored   the session is open on this member, which leads but does not serve yet
 *   direct     this member leads, and the connection runs its requests itself
 *   in doubt   the leader is gone. It may have committed requests, or sent messages that were lost
 *   detached   the session waits for the next leader
 *
 * The route keeps each request until its reply has been released, together with the session's state
 * at that point. After a failover it can therefore go back to that point and continue elsewhere.
 *
 * (1) A request is repeated only if the committed log proves that it had no effect. If it had an
 *     effect and its reply is unknown, the connection is closed.
 * (2) A request runs here only when all earlier requests are answered, so replies stay in order.
 * (3) The route itself replies with an error only to a request that has not run.
 * (4) After the client has closed its side, its requests are not kept for a later leader. It has
 *     probably given up, and continued on another member.
 * (5) A session continues on the next leader only with all its guarantees. A listener that may have
 *     missed a message is disconnected, which is how Redis tells it.
 */
import { assert } from '../../../common/base/assert.ts';
import { needMore, protocolError } from '../../../common/resp/request-parser.ts';
import { type Hold, OffsetHold } from '../../../database/engine/clients/commit-barrier.ts';
import { detach, endPushes } from '../../../database/engine/clients/detach.ts';
import type { InputRoute, RoutedConnection } from '../../../database/engine/clients/input-route.ts';
import type { Command } from '../../../database/engine/command.ts';
import type { Session } from '../../../database/engine/session.ts';
import { isOwnWait } from '../../../database/engine/waiting/reasons.ts';
import type { MessageOf } from '../transport/messages.ts';
import { type Attachment, noTurn, type Outcome, TurnHold } from './attachment.ts';
import { FlowControl, outputBytesMax } from './flow-control.ts';
import { PendingInput } from './pending-input.ts';
import type { Placement } from './placement.ts';
import type { Router } from './router.ts';
import { SessionMirror } from './session-mirror.ts';
import { isListener, isRepeatable, SessionRecorder, withDeadline } from './session-recorder.ts';
import { noChanges, type SessionState } from './session-state.ts';

const messageBytesMax = 256 * 1024;
/** A request that blocks each leader for long enough to depose it must not be repeated forever. */
const repeatsMax = 3;
const interrupted = 'NOLEADER The command was not run: the leader changed several times during it';
const unawaited =
  'NOLEADER The command was not run: a closing connection does not wait for a leader';

interface PhaseOf<Name, Where, Recorder> {
  readonly is: Name;
  /** Where the session is open, or was when the route came into doubt. */
  readonly attachment: Where;
  readonly recorder: Recorder;
}

type Phase =
  | PhaseOf<'local' | 'detached', undefined, undefined>
  | PhaseOf<'forwarded' | 'inDoubt', Attachment, undefined>
  | PhaseOf<'restored' | 'direct', Attachment, SessionRecorder>;

const local: Phase = { is: 'local', attachment: undefined, recorder: undefined };
const detached: Phase = { is: 'detached', attachment: undefined, recorder: undefined };

export class ClientRoute implements InputRoute {
  readonly session: Session;
  /** The entries that hold writes of this client whose replies have not been released. */
  writeIndexes: number[] = [];
  /** The replies to this client's writes up to this entry have been released. */
  answeredIndex = 0;
  /** Set by RAFT STALEREADS. */
  acceptsStaleReads = false;
  readonly #router: Router;
  readonly #connection: RoutedConnection;
  readonly #mirror: SessionMirror;
  readonly #state: SessionState;
  readonly #input: PendingInput;
  readonly #flow: FlowControl;
  #phase = local;
  /** `finished`: the client sends no more. `draining`: this member takes no more. */
  #intake: 'open' | 'finished' | 'draining' = 'open';
  /** The deadline of the first request, if it was blocked on the previous leader. */
  #deadlineMs = 0;
  /** How many leaders were lost while they had the first request. */
  #repeats = 0;
  /** True if the waiting requests are refused: after too many repeats, or because of (4). */
  #isRefusing = false;

  constructor(router: Router, connection: RoutedConnection) {
    this.#router = router;
    this.#connection = connection;
    this.session = connection.session;
    this.#mirror = new SessionMirror(router.raft, connection.session);
    this.#state = this.#mirror.state;
    this.#input = new PendingInput(router);
    this.#flow = new FlowControl(router.host, connection, this.#input);
  }

  get attachment(): Attachment | undefined {
    return this.#phase.attachment;
  }

  get recorder(): SessionRecorder | undefined {
    return this.#phase.recorder;
  }

  get isDirect(): boolean {
    return this.#phase.is === 'direct';
  }

  get isAway(): boolean {
    return this.#phase.is !== 'local' && this.#phase.is !== 'direct';
  }

  /** True if the client has a request without a reply. */
  get isWaiting(): boolean {
    return this.#input.length > 0 || this.#state.blocked !== undefined;
  }

  /** True if the session never moves to another leader. After a reset, that follows from (4). */
  get #isOver(): boolean {
    return this.session.isClosing || this.session.leftBy === 'reset';
  }

  get inputBytes(): number {
    return this.#input.length;
  }

  /** Keeps the input buffer between requests, for a connection that sends only large ones. */
  expectBulkInput(): void {
    this.#input.queue.idleBytesMax = 16 * messageBytesMax;
  }

  setKeepAlive(seconds: number): void {
    if (!this.session.isClosed) this.#connection.link.setKeepAlive(seconds);
  }

  // Called by the connection.

  takes(bytes: Uint8Array, start: number, end: number): boolean {
    const phase = this.#phase;
    if (this.#intake === 'draining') return true;
    this.#input.queue.append(bytes, start, end);
    if (phase.is !== 'direct') {
      this.resumed();
      return true;
    }
    phase.recorder.pendingBytes += end - start;
    this.#limitInput();
    return false;
  }

  finished(): boolean {
    if (this.#intake === 'draining') return true;
    this.#intake = 'finished';
    if (this.isDirect) return false;
    if (this.attachment === undefined && !this.#router.hasLeader) this.#isRefusing = true;
    this.resumed();
    if (this.#phase.is === 'forwarded' && !this.session.isClosing) {
      this.#phase.attachment.channel?.send({ type: 'finished', client: this.session.id });
    }
    return true;
  }

  resumed(): void {
    const { is } = this.#phase;
    if (this.#isOver) return;
    if (this.#intake === 'draining') {
      if (is === 'forwarded') this.#send();
    } else if (is !== 'direct' && is !== 'inDoubt') {
      if (this.#router.raft.isLeading) this.#becomeDirect();
      else if (is !== 'restored') this.#relay();
    }
    this.#limitInput();
  }

  closed(): void {
    if (this.#phase.is !== 'forwarded') return;
    this.#phase.attachment.channel?.send({ type: 'close', client: this.session.id });
  }

  #limitInput(): void {
    this.#flow.limitInput(this.isDirect, this.#state.blocked);
  }

  // Output.

  holdFor(): Hold | undefined {
    const { session } = this;
    const { attachment, recorder } = this.#phase;
    if (session.isReplica) {
      this.#retire();
      return undefined;
    }
    if (recorder === undefined) {
      // Output is never left in the session, where forwarded replies could overtake it.
      return session.reply.length === 0 ? undefined : new OffsetHold(0, () => 0);
    }
    const consumedBytes = recorder.takeConsumedBytes();
    const changes = recorder.takeChanges();
    if (consumedBytes === 0 && changes.length === 0 && session.reply.length === 0) return undefined;
    const turn = this.#isAboutMember(consumedBytes) ? noTurn : this.#router.currentTurn();
    return new TurnHold(this, attachment, turn, consumedBytes, changes);
  }

  /**
   * Returns true if the turn's output is the reply to one command such as INFO or PING. It reveals
   * no data, so an operator gets it even from a leader that is cut off.
   */
  #isAboutMember(consumedBytes: number): boolean {
    const { lastCommand, tracking } = this.session;
    const { host, placements } = this.#router;
    if (lastCommand === undefined) return false;
    if (placements.of(lastCommand) !== 'member' && lastCommand.name !== 'ping') return false;
    if (tracking !== undefined || isListener(host.engine, this.session)) return false;
    if (this.#holds.length > 0 || this.writeIndexes.length > 0) return false;
    if (consumedBytes === 0) return true;
    if (this.#state.blocked !== undefined) return false;
    return (this.#input.placementOfFirst(lastCommand, consumedBytes) ?? 'leader') !== 'leader';
  }

  get #holds(): readonly Hold[] {
    return this.session.heldOutput?.holds ?? [];
  }

  /** Takes the output of a turn on the leader. */
  replied(message: MessageOf<'reply'>): void {
    const { barrier } = this.#router.host;
    const { attachment, session } = this;
    const { bytes, consumedBytes } = message;
    if (attachment === undefined) return;
    if (session.reply.length > 0) barrier.submit(session);
    const changes = message.changes.length === 0 ? noChanges : new Uint8Array(message.changes);
    const output = barrier.outputOf(session);
    output.add(new TurnHold(this, attachment, message, consumedBytes, changes));
    output.write(bytes, 0, bytes.length);
    if (output.release()) this.#connection.wake();
    if (output.length > outputBytesMax) this.limitOutput();
  }

  /** Tells the leader whether to keep this client's replies. Returns true if it should. */
  limitOutput(): boolean {
    const hasChanged = this.#flow.limitOutput();
    const isPaused = this.#flow.isOutputPaused;
    if (hasChanged) {
      this.attachment?.channel?.send({ type: 'flow', client: this.session.id, isPaused });
      if (isPaused) this.#router.outputPaused.add(this);
      this.#connection.resumeSoon();
    }
    return isPaused;
  }

  /** Called when output is released: the requests that it answers will never be repeated. */
  answered({ changes, consumedBytes, entryIndex }: TurnHold): void {
    const { writeIndexes } = this;
    const input = this.#input;
    if (consumedBytes > (this.#phase.recorder === undefined ? input.sentBytes : input.length)) {
      // The leader has answered more than it was sent, so no later reply can be matched either.
      this.close();
      return;
    }
    input.queue.drop(consumedBytes);
    if (entryIndex > 0) this.#mirror.confirmed();
    if (entryIndex > this.answeredIndex) this.answeredIndex = entryIndex;
    while (writeIndexes.length > 0 && writeIndexes[0] <= entryIndex) writeIndexes.shift();
    if (consumedBytes > 0) {
      this.#resetRepeats();
      this.#deadlineMs = 0;
    }
    if (this.#phase.recorder !== undefined) {
      if (changes.length > 0) this.#state.apply(changes);
      if (this.#flow.isReadPaused) this.#connection.resumeSoon();
      return;
    }
    input.sentBytes -= consumedBytes;
    input.routedBytes -= consumedBytes;
    if (changes.length > 0) this.#mirror.changedOnLeader(changes);
    if (input.length > input.sentBytes || this.#intake === 'finished' || this.#flow.isReadPaused) {
      this.#connection.resumeSoon();
    }
  }

  /** A replica's connection carries only committed data, and never leaves this member. */
  #retire(): void {
    const connection = this.#connection;
    const { bytes, end, start } = this.#input.queue;
    this.closed();
    this.#router.retired(this, this.#mirror.unconfirmed);
    connection.route = undefined;
    if (this.#holds.some((hold) => !hold.isOver)) connection.close('now');
    else if (!this.isDirect && end > start) connection.runInput(bytes, start, end);
  }

  // Relaying.

  #relay(): void {
    const { session } = this;
    const { engine } = this.#router.host;
    const input = this.#input;
    const { parser, queue } = input;
    let isIncomplete = false;
    if (input.routedBytes === 0) this.#mirror.noteSettings();
    while (input.routedBytes < input.length && this.#connection.mayRun()) {
      const at = queue.start + input.routedBytes;
      const isIdle = input.routedBytes === 0 && this.#state.blocked === undefined;
      const needsLogin = this.#mirror.isExact && engine.needsAuthentication(session);
      // The limits of the parser depend on the outcome of a login that is under way.
      if (needsLogin && !isIdle) break;
      parser.authenticated = !needsLogin;
      const count = parser.next(queue.bytes, at, queue.end);
      isIncomplete = count === needMore;
      if (isIncomplete) break;
      const end = count === protocolError ? queue.end : parser.position;
      const step = this.#step(count, isIdle, needsLogin);
      parser.forget();
      if (step === 'wait') break;
      if (step === 'forward') input.routedBytes += end - at;
      else if (step === 'run') this.#runHere(end);
      else this.#refuse(step.command, end);
      if (session.isReplica) {
        this.#retire();
        return;
      }
    }
    this.#send();
    if (this.#intake !== 'finished' || session.isClosing) return;
    if (isOwnWait(session.blocked)) return;
    if (this.#state.blocked !== undefined && this.#state.modes.awaitsWork === true) return;
    const isAnswered = input.routedBytes === 0 && (isIncomplete || input.length === 0);
    const isBlocked = this.#state.blocked !== undefined || session.blocked !== undefined;
    if (isAnswered || isBlocked) this.close();
  }

  /** Decides what to do with the request that the parser holds. */
  #step(
    count: number,
    isIdle: boolean,
    needsLogin: boolean,
  ): 'forward' | 'run' | 'wait' | { readonly command: Command | undefined } {
    const router = this.#router;
    const { parser } = this.#input;
    if (count === protocolError) return isIdle ? 'run' : 'wait';
    const command = router.placements.commandOf(parser, count);
    const placement = router.placements.ofRequest(command, parser, count);
    const isLocal = needsLogin
      ? placement !== 'login' || !router.isAttached
      : this.#prefersHere(placement, count);
    if (isLocal) {
      if (!isIdle) return 'wait';
      const { isSubscribed, modes, settings } = this.#state;
      const isBound =
        modes.transaction !== 'none' ||
        (isSubscribed && (settings.protocol === 2 || placement === 'login'));
      // A member that is rolling back must not answer PING with a LOADING error.
      const isLoading = router.host.engine.isLoading && router.refusal === undefined;
      const needsData = placement === 'session' && command?.name !== 'select' && !needsLogin;
      if (!isBound && this.#mirror.isExact && !(isLoading && needsData)) return 'run';
    }
    if (router.isAttached && !this.#isRefusing) {
      router.forwarded++;
      if (command?.name === 'acl|load') router.aclFiles.send(router.attachment?.channel);
      return 'forward';
    }
    const isRefused = router.refusal !== undefined || this.#isRefusing;
    return isRefused && isIdle ? { command } : 'wait';
  }

  #prefersHere(placement: Placement, count: number): boolean {
    const router = this.#router;
    if (placement === 'leader') return false;
    if (placement === 'member') return true;
    if (placement === 'login') return !router.isAttached;
    if (placement === 'group') return !router.isAttached || this.#readsHere;
    if (placement === 'session') {
      return !router.isAttached || (this.#phase.is === 'local' && !router.pause.holdsReads);
    }
    // Only the leader can track a key, and a stale read would defeat WATCH.
    const { isMonitor, isWatching, tracking } = this.#state.modes;
    if (!this.#readsHere || tracking !== undefined || isWatching || isMonitor) return false;
    const needsLeader =
      placement === 'foreignScan' || router.placements.bringsScript(this.#input.parser, count);
    if (needsLeader && router.isAttached) return false;
    return router.raft.applier.isReadable && !router.pause.holdsReads;
  }

  /** Cluster clients send READONLY unasked, so that command alone does not permit a stale read. */
  get #readsHere(): boolean {
    if (!this.session.readsReplicas) return false;
    return this.acceptsStaleReads || this.#router.host.config.bool('raft-stale-reads');
  }

  #runHere(end: number): void {
    const { queue } = this.#input;
    const { bytes, start } = queue;
    assert(this.#input.routedBytes === 0, 'route: no request overtakes a forwarded one');
    this.#mirror.runHere(() => this.#connection.runInput(bytes, start, end));
    this.#connection.dropInput();
    queue.drop(end - start);
    this.#deadlineMs = 0;
    if (this.#phase.is === 'forwarded') this.#router.active.add(this);
    else if (this.#phase === local && this.#mustBeListed) this.#phase = detached;
  }

  /**
   * CLIENT LIST and CLIENT KILL must find a reader or a login even if it never needs the leader.
   */
  get #mustBeListed(): boolean {
    const { isAuthenticated, lastCommand, readsReplicas, user } = this.session;
    if (readsReplicas || (isAuthenticated && lastCommand?.has('login'))) return true;
    return user !== undefined && user !== this.#router.host.engine.acl.users.default;
  }

  /** Tells the leader, which applies the idle timeout, that the client is active. */
  reportActivity(): void {
    const { attachment, is } = this.#phase;
    if (is !== 'forwarded' || this.#input.routedBytes > 0) return;
    const client = this.session.id;
    attachment.channel?.send({ type: 'request', client, changes: noChanges, bytes: noChanges });
  }

  #refuse(command: Command | undefined, end: number): void {
    const { queue } = this.#input;
    const text = this.#router.refusal ?? (this.#intake === 'finished' ? unawaited : interrupted);
    assert(this.attachment === undefined, 'route: a refused client has no session on a leader');
    queue.drop(end - queue.start);
    this.#deadlineMs = 0;
    if (queue.length === 0) this.#resetRepeats();
    if (!this.#mirror.refuse(command, text)) this.close();
    this.#connection.wake();
  }

  #resetRepeats(): void {
    this.#repeats = 0;
    this.#isRefusing = false;
  }

  #send(): void {
    const router = this.#router;
    const { attachment, changeWriter } = router;
    const client = this.session.id;
    const input = this.#input;
    if (attachment?.channel === undefined || this.session.isClosing) return;
    const { channel } = attachment;
    if (this.attachment === undefined) {
      if (this.#isRefusing || (input.routedBytes === 0 && this.#phase === local)) return;
      const { link } = this.#connection;
      const { isTls = false, remote } = link;
      const addresses = JSON.stringify({ isTls, local: link.local, remote });
      this.#mirror.writeAll(changeWriter);
      const changes = changeWriter.take();
      channel.send({ type: 'open', client, addresses, deadlineMs: this.#deadlineMs, changes });
      this.#phase = { is: 'forwarded', attachment, recorder: undefined };
    }
    while (input.sentBytes < input.routedBytes) {
      if (channel.isCongested) {
        router.unsent.add(this);
        return;
      }
      this.#mirror.writeChanges(changeWriter);
      const bytes = input.takeUnsent(messageBytesMax);
      channel.send({ type: 'request', client, changes: changeWriter.take(), bytes });
    }
  }

  // Changes of leader.

  /** Re-creates the session on this member, which has become the leader. */
  restore(): void {
    const { attachment, host } = this.#router;
    const { session } = this;
    if (this.attachment !== undefined || this.#isOver || session.blocked !== undefined) return;
    if (attachment === undefined || this.#isRefusing || this.#intake === 'draining') return;
    if (session.reply.length > 0) host.barrier.submit(session);
    this.#mirror.noteSettings();
    if (!this.#state.restore(host.engine, session)) {
      this.close();
      return;
    }
    const recorder = new SessionRecorder(host.engine, this.#connection, this.#state);
    this.#phase = { is: 'restored', attachment, recorder };
    this.#router.raft.leader?.restored(session);
  }

  #becomeDirect(): void {
    const { session } = this;
    if (this.#isRefusing) this.#relay();
    if (this.#isRefusing) this.#resetRepeats();
    this.restore();
    const { attachment, recorder } = this.#phase;
    if (recorder === undefined || session.isClosing) return;
    const { bytes, end, length, start } = this.#input.queue;
    this.#phase = { is: 'direct', attachment, recorder };
    recorder.pendingBytes = length;
    this.#input.parser.forget();
    withDeadline(this.#router.host.engine, session, this.#deadlineMs, () => {
      if (length > 0) this.#connection.runInput(bytes, start, end);
    });
    if (this.#intake === 'finished') this.#connection.closeWhenDone();
  }

  /** Called when the attachment has ended. Returns true if the route is now in doubt. */
  detach(): boolean {
    const state = this.#state;
    const { attachment, is, recorder } = this.#phase;
    assert(attachment !== undefined, 'route: only an open session is detached');
    this.#phase = { is: 'inDoubt', attachment, recorder: undefined };
    if (recorder !== undefined) this.#leaveEngine(is === 'direct');
    const mayHaveWritten =
      recorder === undefined
        ? state.blocked !== undefined || !this.#input.hasSentOnlyReads
        : this.writeIndexes.length > 0;
    if (mayHaveWritten || state.hasPushes) return true;
    this.resolve({ isCommitted: () => false, hasGap: false });
    return false;
  }

  /** Takes the session's state out of the engine, except for a command such as RAFT TRANSFER. */
  #leaveEngine(wasDirect: boolean): void {
    const { engine } = this.#router.host;
    const { session } = this;
    const command = session.blocked?.command.command;
    const staysBlocked =
      command !== undefined &&
      this.#router.placements.of(command) === 'member' &&
      this.#state.blocked?.words.length === 0 &&
      this.#holds.length === 0;
    this.#input.markSent(wasDirect ? this.#input.length : 0);
    this.#connection.dropInput();
    session.reply.reset();
    if (staysBlocked) {
      this.#state.blocked = undefined;
      endPushes(engine, session);
    } else detach(engine, session);
    engine.discard(session);
    this.#mirror.refresh();
  }

  /** Ends the doubt. */
  resolve({ hasGap, isCommitted }: Outcome): void {
    const holds = this.#holds;
    const state = this.#state;
    // An entry that was committed proves that the reads before it were current, too.
    const last = holds.findLastIndex((hold) => {
      return hold instanceof TurnHold && hold.isOwnEntry && isCommitted(hold.entryIndex) === true;
    });
    for (const hold of holds.slice(0, last + 1)) if (hold instanceof TurnHold) hold.turn = 0;
    this.writeIndexes.sort((one, other) => one - other);
    this.session.heldOutput?.release();
    this.session.heldOutput?.discard();
    const hasLostReply = this.writeIndexes.some((index) => isCommitted(index) !== false);
    const { blocked } = state;
    if (this.#intake === 'finished') this.#isRefusing = true;
    else if (this.#input.sentBytes > 0 && blocked === undefined)
      this.#isRefusing ||= ++this.#repeats > repeatsMax;
    this.#phase = detached;
    this.writeIndexes = [];
    this.#flow.isOutputPaused = false;
    this.#input.markSent(0);
    state.blocked = undefined;
    this.#connection.wake();
    if (hasLostReply || blocked?.words.length === 0) {
      this.#router.abandoned++;
      this.close();
    } else if (
      (hasGap && state.isListener) ||
      state.modes.hasFieldSets ||
      state.modes.hasChangedUser
    ) {
      this.#interrupt();
    } else {
      if (blocked !== undefined) {
        this.#deadlineMs = blocked.deadlineMs;
        this.#input.prepend(blocked.words);
      }
      this.#connection.resumeSoon();
    }
  }

  /** Called when there has been no leader for too long, or its log cannot end the doubt. */
  giveUp(): void {
    const state = this.#state;
    if (this.#phase.is === 'inDoubt') {
      const isAsking = this.#input.sentBytes > 0 || state.blocked !== undefined;
      if (isAsking) this.writeIndexes.push(Number.POSITIVE_INFINITY);
      this.resolve({ isCommitted: () => undefined, hasGap: true });
    }
    // A client that expects messages must not wait in silence.
    if (state.hasPushes) this.#interrupt();
    else this.#connection.resumeSoon();
  }

  /** See (5). */
  #interrupt(): void {
    if (!this.session.isClosing) this.#router.interrupted++;
    this.close();
  }

  /** Closes the connection after the output that is, or will be, released. */
  close(): void {
    if (this.session.isClosing) return;
    detach(this.#router.host.engine, this.session);
    this.#connection.close('afterReplies');
  }

  // A shutdown.

  /** Ignores all requests that have not been passed to a leader yet. */
  drain(): void {
    this.#intake = 'draining';
  }

  /** Whether a request may still take effect, and if so, whether it only waits on the leader. */
  get activity(): 'none' | 'blocked' | 'running' {
    const { blocked } = this.#state;
    if (this.writeIndexes.length > 0) return 'running';
    if (this.#phase.recorder !== undefined) {
      const here = this.session.blocked;
      return here === undefined || isRepeatable(here) ? 'none' : 'running';
    }
    if (blocked === undefined) return this.#input.routedBytes > 0 ? 'running' : 'none';
    return this.#phase.is === 'forwarded' && blocked.words.length > 0 ? 'blocked' : 'running';
  }
}
