/**
 * Follows a session that runs on the leader, and reports for each turn how much of its input was
 * consumed and how its state changed; see session-state.ts. A blocked command counts as consumed,
 * because it has become part of the state.
 */
import type { BlockedState } from '../../../database/engine/blocking.ts';
import type { RoutedConnection } from '../../../database/engine/clients/input-route.ts';
import { commandFlags } from '../../../database/engine/command.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { SubscriptionKind } from '../../../database/engine/pubsub.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Transaction } from '../../../database/engine/transaction.ts';
import { isOwnWait } from '../../../database/engine/waiting/reasons.ts';
import {
  type BlockedRequest,
  ChangeWriter,
  hasSettings,
  kinds,
  type Modes,
  type SessionState,
  type Settings,
  settingsOf,
  wordsOf,
} from './session-state.ts';

type SessionRecorderEngine = Pick<Engine, 'acl' | 'blocking' | 'deadlineSet' | 'tracking'>;

const writer = new ChangeWriter();

export class SessionRecorder {
  /** The input that has been given to the connection but not yet reported as consumed. */
  pendingBytes = 0;
  readonly #engine: SessionRecorderEngine;
  readonly #connection: RoutedConnection;
  #settings: Settings;
  #modes: Modes;
  #tracking: Session['tracking'];
  #transaction: Transaction | undefined;
  #queued = 0;
  #blocked: BlockedState | undefined;
  readonly #subscriptions: [SubscriptionKind, string, boolean][] = [];

  /** The connection's session must have just been restored from `state`. */
  constructor(
    engine: SessionRecorderEngine,
    connection: RoutedConnection,
    { modes, settings }: SessionState,
  ) {
    const { session } = connection;
    this.#engine = engine;
    this.#connection = connection;
    this.#settings = settings;
    this.#modes = modes;
    this.#tracking = session.tracking;
    this.#transaction = session.transaction;
    this.#queued = session.transaction?.queue.length ?? 0;
  }

  subscriptionChanged(kind: SubscriptionKind, name: string, isOn: boolean): void {
    this.#subscriptions.push([kind, name, isOn]);
  }

  /** Records settings that the client's own member already knows. */
  expect(settings: Settings): void {
    this.#settings = settings;
  }

  takeConsumedBytes(): number {
    const { queryBytes } = this.#connection;
    const consumed = this.pendingBytes - queryBytes;
    this.pendingBytes = queryBytes;
    return consumed;
  }

  takeChanges(): Uint8Array {
    const { session } = this.#connection;
    if (this.#settings.credentials !== '' || !hasSettings(session, this.#settings)) {
      this.#settings = settingsOf(session);
      writer.settings(this.#settings);
    }
    if (!this.#hasSameModes(session)) {
      this.#modes = modesOf(this.#engine, session);
      this.#tracking = session.tracking;
      writer.modes(this.#modes);
    }
    if (session.transaction !== undefined || this.#transaction !== undefined) {
      this.#writeQueue(session.transaction);
    }
    if (this.#subscriptions.length > 0) {
      for (const change of this.#subscriptions.splice(0)) writer.subscription(...change);
    }
    if (session.blocked !== this.#blocked) {
      this.#blocked = session.blocked;
      writer.blocked(session.blocked && blockedRequest(session.blocked));
    }
    return writer.take();
  }

  #hasSameModes(session: Session): boolean {
    const modes = this.#modes;
    return (
      modes.transaction === transactionMode(session) &&
      modes.isWatching === isWatching(session) &&
      modes.isMonitor === session.isMonitor &&
      (modes.isRedirectTarget ?? false) === this.#engine.tracking.isTarget(session) &&
      (modes.hasFieldSets ?? false) === hasFieldSets(session) &&
      (modes.hasChangedUser ?? false) === (session.subscriptions?.hasChangedUser ?? false) &&
      (modes.awaitsWork ?? false) === isOwnWait(session.blocked) &&
      this.#hasSameKill(session) &&
      this.#tracking === session.tracking &&
      modes.tracking?.isAfterClientCaching === session.tracking?.isAfterClientCaching
    );
  }

  #hasSameKill({ lastCommand, user }: Session): boolean {
    if (lastCommand === undefined || user === undefined) return true;
    const { lastKill } = this.#modes;
    const mark = this.#engine.acl.lastKills.get(user.name) ?? '';
    return lastKill?.user === user.name && lastKill.mark === mark;
  }

  #writeQueue(transaction: Transaction | undefined): void {
    if (transaction !== this.#transaction) {
      writer.clearQueue();
      this.#transaction = transaction;
      this.#queued = 0;
    }
    if (transaction === undefined) return;
    const { queue } = transaction;
    while (this.#queued < queue.length) writer.queue(wordsOf(queue.at(this.#queued++)));
  }
}

/** Returns the changes that turn a new session into this one, except for a blocked command. */
export function recordWhole(engine: SessionRecorderEngine, session: Session): Uint8Array {
  const { subscriptions, transaction } = session;
  writer.settings(settingsOf(session));
  writer.modes(modesOf(engine, session));
  for (let i = 0; transaction !== undefined && i < transaction.queue.length; i++)
    writer.queue(wordsOf(transaction.queue.at(i)));
  for (const kind of kinds) {
    for (const name of subscriptions?.[kind].keys() ?? []) writer.subscription(kind, name, true);
  }
  return writer.take();
}

/**
 * Runs input that begins with a command that was blocked on an earlier leader. If that command
 * blocks again, it keeps its deadline.
 */
export function withDeadline(
  engine: SessionRecorderEngine,
  session: Session,
  deadlineMs: number,
  run: () => void,
): void {
  const { commandsRun } = session;
  run();
  if (deadlineMs === 0 || session.blocked === undefined) return;
  if (session.commandsRun !== commandsRun || session.blocked.deadlineMs === 0) return;
  engine.blocking.setDeadline(session, deadlineMs);
  engine.deadlineSet.notify(deadlineMs);
}

function transactionMode({ transaction }: Session): Modes['transaction'] {
  if (transaction === undefined) return 'none';
  return transaction.isAborted ? 'aborted' : 'open';
}

function isWatching(session: Session): boolean {
  return session.watchedKeys > 0 || session.isDirtyByWatch;
}

function hasFieldSets({ fieldSets }: Session): boolean {
  return fieldSets !== undefined && fieldSets.size > 0;
}

/** Like `SessionState.isListener`, for a session on the leader. */
export function isListener({ tracking }: SessionRecorderEngine, session: Session): boolean {
  return session.subscriptions !== undefined || session.isMonitor || tracking.isTarget(session);
}

function modesOf(engine: SessionRecorderEngine, session: Session): Modes {
  const { isMonitor, tracking, user } = session;
  const modes = {
    transaction: transactionMode(session),
    isWatching: isWatching(session),
    isMonitor,
    isRedirectTarget: engine.tracking.isTarget(session),
    hasFieldSets: hasFieldSets(session),
    hasChangedUser: session.subscriptions?.hasChangedUser === true,
    awaitsWork: isOwnWait(session.blocked),
    lastKill: user && { user: user.name, mark: engine.acl.lastKills.get(user.name) ?? '' },
  };
  if (tracking === undefined) return modes;
  return { ...modes, tracking: { ...tracking, prefixes: [...tracking.prefixes] } };
}

/** A read, or a command that waits for keys, a pause or replicas, has had no effect yet. */
export function isRepeatable({ command, ended }: BlockedState): boolean {
  const { flags, traits } = command.command;
  return ended === undefined || traits.includes('waits') || (flags & commandFlags.readonly) !== 0;
}

function blockedRequest(blocked: BlockedState): BlockedRequest {
  const words = isRepeatable(blocked) ? wordsOf(blocked.command) : [];
  return { words, deadlineMs: blocked.deadlineMs };
}
