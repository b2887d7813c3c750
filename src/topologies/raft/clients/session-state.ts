/**
 * A client's session as data, so that it can be re-created on another member, or by the next owner
 * of an embedded database.
 *
 * Where a session runs, a `SessionRecorder` encodes what changed in each turn. The changes travel
 * with the turn's replies. When those are released, the member that the client is connected to
 * applies the changes to its `SessionState`, which therefore matches what the client has been told.
 */

import { ByteQueue } from '../../../common/base/byte-queue.ts';
import { readOnlyRefusal } from '../../../database/engine/acl/read-only-token.ts';
import { Args, joinRequest } from '../../../database/engine/args.ts';
import type { QueuedCommand } from '../../../database/engine/command-queue.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { SubscriptionKind } from '../../../database/engine/pubsub.ts';
import { takes } from '../../../database/engine/registry/arity.ts';
import type { Session } from '../../../database/engine/session.ts';
import { Transaction } from '../../../database/engine/transaction.ts';
import {
  type Checked,
  isCount,
  isFlag,
  isInteger,
  isText,
  list,
  oneOf,
  optional,
  shape,
} from '../json-checks.ts';
import { FieldReader, FieldWriter, Malformed } from '../storage/fields.ts';

type SessionStateEngine = Pick<
  Engine,
  'acl' | 'heapUse' | 'keyspace' | 'monitors' | 'pubsub' | 'registry' | 'scriptGuard' | 'tracking'
>;

/** The part of a session that any member can hold. */
export type Settings = Checked<typeof isSettings>;
export const isSettings = shape({
  user: isText,
  /** Tells the user from an earlier one of the same name. */
  incarnation: isText,
  isAuthenticated: isFlag,
  /**
   * The user's credentials when a follower authenticated the client, or empty if a leader did. The
   * leader accepts the login only if they are current.
   */
  credentials: isText,
  database: isCount,
  protocol: oneOf(2, 3),
  name: isText,
  libName: isText,
  libVersion: isText,
  replyMode: oneOf('on', 'off', 'skipNext', 'skip'),
  noEvict: isFlag,
  noTouch: isFlag,
  isImportSource: isFlag,
  readsReplicas: isFlag,
  /** True for a REST request with a read-only token, whose scripts are restricted. */
  hasReadOnlyToken: isFlag,
  takesRedirects: isFlag,
  pagedOn: isText,
});

const isTracking = shape({
  mode: oneOf('all', 'optIn', 'optOut', 'broadcast'),
  redirect: isInteger,
  isSilent: isFlag,
  prefixes: list(isText),
  isAfterClientCaching: isFlag,
});

/** The part of a session that only the leader can hold, apart from lists that can be long. */
export type Modes = Checked<typeof isModes>;
export const isModes = shape({
  transaction: oneOf('none', 'open', 'aborted'),
  isWatching: isFlag,
  isMonitor: isFlag,
  /** Another client has named this one in CLIENT TRACKING REDIRECT. */
  isRedirectTarget: optional(isFlag),
  /** HIMPORT PREPARE has stored field names, which do not move to the next leader. */
  hasFieldSets: optional(isFlag),
  /** Some subscriptions may be an earlier user's, which the next leader would not know. */
  hasChangedUser: optional(isFlag),
  /** The latest CLIENT KILL USER for its user when the session last ran a command on a leader. */
  lastKill: optional(shape({ user: isText, mark: isText })),
  /** The blocked command waits only for the leader's own work, such as a snapshot. */
  awaitsWork: optional(isFlag),
  tracking: optional(isTracking),
});

export interface BlockedRequest {
  /** Empty if the command has begun work that another server cannot continue. */
  readonly words: readonly Uint8Array[];
  readonly deadlineMs: number;
}

export const noChanges = new Uint8Array(0);
const plainModes: Modes = { transaction: 'none', isWatching: false, isMonitor: false };
export const kinds: readonly SubscriptionKind[] = ['channels', 'patterns', 'shardChannels'];
const tags = { settings: 0, modes: 1, subscription: 2, clear: 3, queue: 4, block: 5, unblock: 6 };
const scratch = new FieldWriter();

/** Encodes changes of a session. */
export class ChangeWriter {
  readonly #writer = new FieldWriter();

  settings(settings: Settings): void {
    this.#writer.byte(tags.settings);
    this.#writer.text(JSON.stringify(settings));
  }

  modes(modes: Modes): void {
    this.#writer.byte(tags.modes);
    this.#writer.text(JSON.stringify(modes));
  }

  subscription(kind: SubscriptionKind, name: string, isOn: boolean): void {
    this.#writer.byte(tags.subscription);
    this.#writer.byte(kinds.indexOf(kind));
    this.#writer.byte(isOn ? 1 : 0);
    this.#writer.text(name);
  }

  clearQueue(): void {
    this.#writer.byte(tags.clear);
  }

  queue(words: readonly Uint8Array[]): void {
    this.#writer.byte(tags.queue);
    writeWords(this.#writer, words);
  }

  blocked(request: BlockedRequest | undefined): void {
    this.#writer.byte(request === undefined ? tags.unblock : tags.block);
    if (request === undefined) return;
    this.#writer.number(Math.min(Math.ceil(request.deadlineMs), Number.MAX_SAFE_INTEGER));
    writeWords(this.#writer, request.words);
  }

  take(): Uint8Array {
    const { bytes, length } = this.#writer;
    if (length === 0) return noChanges;
    const changes = bytes.slice(0, length);
    this.#writer.clear();
    return changes;
  }
}

export class SessionState {
  settings: Settings;
  modes = plainModes;
  blocked: BlockedRequest | undefined;
  /** The words of the queued commands, encoded because there can be millions. */
  #queue: ByteQueue | undefined;
  /** Each key is the digit of a subscription's kind, followed by its name. */
  #subscriptions: Set<string> | undefined;

  constructor(settings: Settings) {
    this.settings = settings;
  }

  get isSubscribed(): boolean {
    return (this.#subscriptions?.size ?? 0) > 0;
  }

  /** True if the client gets messages, and cannot tell when one is missing. */
  get isListener(): boolean {
    return this.isSubscribed || this.modes.isMonitor || this.modes.isRedirectTarget === true;
  }

  /** True if the client gets output that it has not asked for. */
  get hasPushes(): boolean {
    return this.isListener || this.modes.tracking !== undefined;
  }

  /** Applies encoded changes. The state may keep views of them. */
  apply(changes: Uint8Array): void {
    const reader = new FieldReader(changes);
    while (!reader.isDone) {
      const tag = reader.byte();
      if (tag === tags.settings) this.settings = JSON.parse(reader.text());
      else if (tag === tags.modes) this.modes = JSON.parse(reader.text());
      else if (tag === tags.clear) this.#queue = undefined;
      else if (tag === tags.queue) this.#keepQueued(readWords(reader));
      else if (tag === tags.block)
        this.blocked = { deadlineMs: reader.number(), words: readWords(reader) };
      else if (tag === tags.unblock) this.blocked = undefined;
      else if (tag === tags.subscription) {
        const [kind, isOn, name] = [reader.byte(), reader.byte() === 1, reader.text()];
        if (kind >= kinds.length) throw new Malformed('a kind of subscription is unknown');
        this.#subscriptions ??= new Set();
        if (isOn) this.#subscriptions.add(`${kind}${name}`);
        else this.#subscriptions.delete(`${kind}${name}`);
      } else throw new Malformed('a session change is unknown');
    }
  }

  #keepQueued(words: readonly Uint8Array[]): void {
    writeWords(scratch, words);
    this.#queue ??= new ByteQueue();
    this.#queue.append(scratch.bytes, 0, scratch.length);
    scratch.clear();
  }

  *#queued(): Generator<Uint8Array[]> {
    if (this.#queue === undefined) return;
    const reader = new FieldReader(this.#queue.bytes.subarray(0, this.#queue.end));
    while (!reader.isDone) yield readWords(reader);
  }

  /** Ends the transaction and forgets the watched keys, as EXEC does. */
  endTransaction(): void {
    this.#queue = undefined;
    this.modes = { ...this.modes, transaction: 'none', isWatching: false };
  }

  /** Writes the changes that turn a new session into this one, except for a blocked command. */
  write(to: ChangeWriter): void {
    to.settings(this.settings);
    to.modes(this.modes);
    for (const words of this.#queued()) to.queue(words);
    for (const key of this.#subscriptions ?? []) {
      to.subscription(kinds[Number(key[0])], key.slice(1), true);
    }
  }

  /**
   * Gives this state to a plain session on the leader. Watched keys count as changed, because
   * changes during the failover were not observed. Returns false if access has been revoked.
   */
  restore(engine: SessionStateEngine, session: Session): boolean {
    const { modes } = this;
    if (!applySettings(engine, session, this.settings, true)) return false;
    if (this.#isRevoked(engine, session)) return false;
    session.isDirtyByWatch = modes.isWatching;
    if (modes.isMonitor) engine.monitors.add(session);
    if (modes.tracking !== undefined) {
      const { isAfterClientCaching, isSilent, mode, prefixes, redirect } = modes.tracking;
      engine.tracking.begin(session, { isSilent, mode, redirect }, prefixes);
      if (session.tracking) session.tracking.isAfterClientCaching = isAfterClientCaching;
    }
    const mark = session.reply.mark();
    for (const key of this.#subscriptions ?? []) {
      engine.pubsub.subscribe(session, kinds[Number(key[0])], key.slice(1));
      session.reply.rewind(mark);
    }
    if (modes.transaction === 'none') return true;
    const transaction = new Transaction();
    session.transaction = transaction;
    transaction.isAborted = modes.transaction === 'aborted';
    for (const words of this.#queued()) {
      if (!enqueue(engine, transaction, words)) transaction.isAborted = true;
    }
    engine.heapUse.keep(session, 0, transaction.heapBytes);
    return true;
  }

  /**
   * CLIENT KILL and ACL changes cannot reach a session that no leader has. Such a session ends if
   * its user is disabled, has lost a subscribed channel, or was killed meanwhile.
   */
  #isRevoked({ acl }: SessionStateEngine, { isAuthenticated, user }: Session): boolean {
    if (user === undefined) return false;
    const { lastKill } = this.modes;
    if (lastKill?.user === user.name && lastKill.mark !== (acl.lastKills.get(user.name) ?? ''))
      return true;
    if (!isAuthenticated) return false;
    if (!user.isEnabled) return true;
    for (const key of this.#subscriptions ?? []) {
      if (!user.maySubscribe(key.slice(1), kinds[Number(key[0])] === 'patterns')) return true;
    }
    return false;
  }
}

function writeWords(writer: FieldWriter, words: readonly Uint8Array[]): void {
  writer.count(words.length);
  for (const word of words) writer.byteString(word);
}

function readWords(reader: FieldReader): Uint8Array[] {
  const words: Uint8Array[] = [];
  for (let count = reader.count(); count > 0; count--) words.push(reader.byteString());
  return words;
}

function enqueue(
  engine: SessionStateEngine,
  transaction: Transaction,
  words: readonly Uint8Array[],
): boolean {
  const { bounds, bytes, count } = joinRequest(words);
  const command = engine.registry.findRequested(bytes, bounds, count);
  const args = new Args();
  args.set(bytes, bounds, count);
  if (command === undefined || !takes(command, args)) return false;
  const script = command.group === 'scripting' ? engine.scriptGuard : undefined;
  transaction.add(command, args, script?.flagsOf(command, args) ?? command.flags);
  return true;
}

export function wordsOf({ bounds, bytes, count }: QueuedCommand): Uint8Array[] {
  return Array.from({ length: count }, (_, i) => bytes.subarray(bounds[2 * i], bounds[2 * i + 1]));
}

export function settingsOf(session: Session, credentials = ''): Settings {
  return {
    user: session.user?.name ?? '',
    incarnation: session.user?.incarnation ?? '',
    isAuthenticated: session.isAuthenticated,
    credentials,
    database: session.database,
    protocol: session.protocol,
    name: session.name,
    libName: session.libName,
    libVersion: session.libVersion,
    replyMode: session.replyMode,
    noEvict: session.noEvict,
    noTouch: session.noTouch,
    isImportSource: session.isImportSource,
    readsReplicas: session.readsReplicas,
    hasReadOnlyToken: session.scriptRestriction !== undefined,
    takesRedirects: session.takesRedirects,
    pagedOn: session.pagedOn,
  };
}

export function hasSettings(session: Session, settings: Settings): boolean {
  return (
    (session.user?.name ?? '') === settings.user &&
    settings.incarnation === (session.user?.incarnation ?? '') &&
    session.isAuthenticated === settings.isAuthenticated &&
    session.database === settings.database &&
    session.protocol === settings.protocol &&
    session.name === settings.name &&
    session.libName === settings.libName &&
    session.libVersion === settings.libVersion &&
    session.replyMode === settings.replyMode &&
    session.noEvict === settings.noEvict &&
    session.noTouch === settings.noTouch &&
    session.isImportSource === settings.isImportSource &&
    session.readsReplicas === settings.readsReplicas &&
    session.takesRedirects === settings.takesRedirects &&
    session.pagedOn === settings.pagedOn &&
    (session.scriptRestriction !== undefined) === settings.hasReadOnlyToken
  );
}

/** Returns a text that changes whenever the ways to log in as the session's user change. */
export function credentialsOf({ user }: Session): string {
  return user === undefined ? '' : [user.isEnabled, user.needsNoPassword, ...user.passwords].join();
}

/** Ends a login that no leader has confirmed, if its user's credentials have changed since. */
export function recheckLogin(
  { acl }: SessionStateEngine,
  session: Session,
  settings: Settings,
): void {
  if (settings.credentials === '' || session.user?.name !== settings.user) return;
  if (settings.credentials === credentialsOf(session)) return;
  session.user = acl.users.default;
  session.isAuthenticated = false;
}

/** Returns false, and changes nothing, if the user does not exist. */
export function applySettings(
  engine: SessionStateEngine,
  session: Session,
  settings: Settings,
  isLeader: boolean,
): boolean {
  const { acl, heapUse, keyspace } = engine;
  const user = acl.users.get(settings.user);
  if (user === undefined || !(settings.database < keyspace.databases.length)) return false;
  if (user.incarnation !== settings.incarnation) return false;
  session.user = user;
  session.isAuthenticated = settings.isAuthenticated;
  if (isLeader) recheckLogin(engine, session, settings);
  session.database = settings.database;
  session.reply.resp = settings.protocol;
  session.setClientInfo(heapUse, 'name', settings.name);
  session.setClientInfo(heapUse, 'libName', settings.libName);
  session.setClientInfo(heapUse, 'libVersion', settings.libVersion);
  session.replyMode = settings.replyMode;
  session.noEvict = settings.noEvict;
  session.noTouch = settings.noTouch;
  session.isImportSource = settings.isImportSource;
  session.readsReplicas = settings.readsReplicas;
  session.takesRedirects = settings.takesRedirects;
  session.pagedOn = settings.pagedOn;
  if (settings.hasReadOnlyToken) session.scriptRestriction = readOnlyRefusal;
  return true;
}
