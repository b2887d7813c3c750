/**
 * Access control: the users, permission checks and the handling of denials. The permission check
 * before each command (the `acl` gate) is enabled only for sessions whose user is restricted.
 */

import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { HeapUse } from '../../../storage/keyspace/heap-use.ts';
import { joinRequest } from '../args.ts';
import { clientLine } from '../client-line.ts';
import type { Command } from '../command.ts';
import type { Config } from '../config/config.ts';
import { modeOf } from '../config/mode.ts';
import type { Engine } from '../engine.ts';
import { noDefinitionRoom } from '../large-requests/heap-guard.ts';
import type { Request } from '../registry/key-specs.ts';
import type { Registry } from '../registry/registry.ts';
import type { Session } from '../session.ts';
import { AclLog, type DenialContext, type DenialReason } from './acl-log.ts';
import type { DatabaseContext } from './databases.ts';
import { ruleBytes } from './rule-bytes.ts';
import { denials } from './selector.ts';
import { User } from './user.ts';
import { type AclFile, defaultName, type UserDefaults, Users } from './users.ts';

/** Longer key and channel names are truncated in denials. */
const objectBytesMax = 1024;

/** All sessions of the server, by ID. */
type Sessions = ReadonlyMap<number, Session>;

/** The reason why a user is not allowed to run a request. */
export interface Denied {
  readonly reason: Exclude<DenialReason, 'auth' | 'tls-cert'>;
  /** The command, key, channel or database. */
  readonly object: string;
}

export class Acl implements UserDefaults {
  readonly users: Users;
  readonly log: AclLog;
  /** Number of denials by reason. */
  readonly counts: Record<DenialReason, number> = {
    auth: 0,
    database: 0,
    command: 0,
    key: 0,
    channel: 0,
    'tls-cert': 0,
  };
  hasAllChannels = false;
  /** True if the configuration has a `user` line for the default user. */
  isDefaultUserDeclared = false;
  /** Called after a change, with `user NAME` or `role NAME` if it concerns only that one. */
  changed: ((subject?: string) => void) | undefined;
  /** Called after CLIENT KILL has closed all of a user's connections to this server. */
  killed: ((name: string) => void) | undefined;
  /** In a Raft group, identifies the latest such command for each user name. */
  readonly lastKills = new Map<string, string>();
  readonly #heap: HeapUse;
  readonly #registry: Registry;
  readonly #databases: DatabaseContext;

  constructor(registry: Registry, config: Config, heap: HeapUse) {
    this.log = new AclLog(heap);
    const hasBus = modeOf(config).hasClusterBus;
    const name = hasBus ? 'cluster-databases' : 'databases';
    this.#registry = registry;
    this.#databases = { current: 0, count: config.integer(name) };
    config.watch(['acl-pubsub-default'], () => {
      this.hasAllChannels = config.enumeration('acl-pubsub-default') === 'allchannels';
    });
    config.watch(['acllog-max-len'], () => {
      this.log.lengthMax = config.integer('acllog-max-len');
    });
    this.users = new Users(registry, this);
    this.#heap = heap;
    heap.definitions.set('users', () => this.users.heapBytes);
    config.watch(['requirepass'], () => this.users.password.set(config.text('requirepass')));
  }

  /** If true, any credentials log in as the default user while it needs no password. For tests. */
  acceptsAnyLogin = false;

  /** True if new clients need no password. */
  get allowsUnauthenticated(): boolean {
    return this.users.default.needsNoPassword && this.users.default.isEnabled;
  }

  /** Sets the current database in the shared `DatabaseContext`, and returns that object. */
  placeIn(database: number): DatabaseContext {
    this.#databases.current = database;
    return this.#databases;
  }

  /** Returns the reason for denying the request in this database, or undefined if it is allowed. */
  denied(user: User, command: Command, request: Request, database: number): Denied | undefined {
    const denial = user.check(command, request, this.placeIn(database));
    switch (denial) {
      case denials.none:
        return undefined;
      case denials.database:
        return { reason: 'database', object: textOf(request, user.deniedAt) };
      case denials.command:
        return { reason: 'command', object: command.name };
      case denials.key:
        return { reason: 'key', object: textOf(request, user.deniedAt) };
      case denials.channel:
        return { reason: 'channel', object: textOf(request, user.deniedAt) };
    }
  }

  /** Returns true if the user may run this request, for features that reveal what it would. */
  allows(user: User | undefined, words: readonly (string | Uint8Array)[], database = 0): boolean {
    const request = joinRequest(
      words.map((one) => (typeof one === 'string' ? latin1Bytes(one) : one)),
    );
    const { bounds, bytes } = request;
    const command = this.#registry.findFullName(bytes, bounds[0], bounds[1]);
    if (command === undefined) return false;
    return user === undefined || this.denied(user, command, request, database) === undefined;
  }

  /** Counts a denial and adds it to the ACL log. */
  note(
    engine: Pick<Engine, 'context' | 'keyspace' | 'running'>,
    session: Session,
    denied: { readonly reason: DenialReason; readonly object: string },
    about: { readonly context?: DenialContext; readonly user?: string } = {},
  ): void {
    const { reason } = denied;
    // The object of a database denial is a database number or a command name. Convert it to lower
    // case so that repeated denials share one log entry.
    const object = reason === 'database' ? asciiLower(denied.object) : denied.object;
    this.counts[reason]++;
    const outer = session.transaction === undefined ? 'toplevel' : 'multi';
    const context = about.context ?? (session.isScript ? 'lua' : outer);
    const user = about.user ?? session.user?.name ?? '';
    const client = clientLine(engine, engine.running ?? session);
    this.log.add({ reason, object, context, user }, client, engine.keyspace.nowMs);
  }

  resetStats(): void {
    for (const reason of Object.keys(this.counts)) this.counts[reason as DenialReason] = 0;
  }

  // Changing users.

  /** Parses the file of ACL LOAD, if the heap has room for it beside the current users. */
  readFile(text: string, path: string): AclFile | string {
    const bytes = ruleBytes(text);
    const heap = this.#heap;
    if (heap.admitsDefinition(bytes - this.users.heapBytes, 'users') && heap.admits(bytes)) {
      return this.users.readFile(text, path);
    }
    return `${path}: ${noDefinitionRoom}`;
  }

  /**
   * Creates or replaces a user. Closes the user's sessions that are subscribed to a channel that
   * the new rules forbid. If the calling session, `self`, is among them, it is closed after its
   * reply.
   */
  put(sessions: Sessions, like: User, self: Session): void {
    const former = this.users.get(like.name);
    const wasFree = former?.isFree;
    this.users.put(like);
    const subject = `user ${like.name}`;
    // No session is logged in as a new user, and a session's gate depends only on `isFree`.
    if (former === undefined || wasFree === like.isFree) this.changed?.(subject);
    else this.refresh(sessions, subject);
    if (former !== undefined) this.#closeSubscribers(sessions, self, [like]);
  }

  /** Like `put`, for the users of a role that has changed. */
  roleChanged(sessions: Sessions, name: string, self: Session): void {
    this.refresh(sessions, `role ${name}`);
    this.#closeSubscribers(sessions, self, this.users.withRole(name));
  }

  /**
   * Replaces all users. Closes the sessions of deleted users, and the sessions that are subscribed
   * to a channel that their user's new rules forbid. If the calling session, `self`, is among them,
   * it is closed after its reply.
   */
  replaceAll(sessions: Sessions, next: AclFile, self: Session): void {
    for (const former of this.users.replaceAll(next)) {
      const user = this.users.get(former.name);
      if (user === undefined) {
        this.expel(sessions, former, self);
        continue;
      }
      for (const session of sessions.values()) if (session.user === former) session.user = user;
    }
    this.#closeSubscribers(sessions, self, this.users.all());
    this.refresh(sessions);
  }

  /** Recomputes each session's `acl` gate after users have changed. */
  refresh(sessions: Sessions, subject?: string): void {
    this.changed?.(subject);
    for (const session of sessions.values()) {
      const { user } = session;
      session.user = user;
    }
  }

  /**
   * Closes the sessions of a deleted user. If the calling session, `self`, is among them, it is
   * closed after its reply, and has no rights for the rest of its transaction.
   */
  expel(sessions: Sessions, user: User, self: Session | undefined): void {
    if (this.users.get(user.name) === undefined) this.changed?.(`user ${user.name}`);
    for (const session of sessions.values()) {
      if (session.user !== user) continue;
      session.user = new User(defaultName, this.users);
      session.isAuthenticated = false;
      session.carrier.close(session === self ? 'afterReplies' : 'now');
    }
    this.#closeSubscribers(sessions, self, [user]);
  }

  /**
   * Closes the sessions in which one of these users made a subscription that is no longer allowed,
   * even if the session has logged in as another user since.
   */
  #closeSubscribers(sessions: Sessions, self: Session | undefined, changed: readonly User[]): void {
    const users = new Map<string | undefined, User | undefined>();
    for (const { name } of changed) {
      const user = this.users.get(name);
      if (!user?.selectors.some(({ hasAllChannels }) => hasAllChannels)) users.set(name, user);
    }
    if (users.size === 0) return;
    for (const session of sessions.values()) {
      const { subscriptions } = session;
      if (subscriptions === undefined) continue;
      if (!subscriptions.hasChangedUser && !users.has(session.user?.name)) continue;
      const isRevoked = (['channels', 'patterns', 'shardChannels'] as const).some((kind) =>
        [...subscriptions[kind]].some(
          ([name, owner]) =>
            users.has(owner) && !users.get(owner)?.maySubscribe(name, kind === 'patterns'),
        ),
      );
      if (isRevoked) session.carrier.close(session === self ? 'afterReplies' : 'now');
    }
  }
}

/** Returns an argument, truncated to `objectBytesMax`. */
function textOf({ bounds, bytes }: Request, index: number): string {
  const start = bounds[2 * index];
  return latin1(bytes, start, Math.min(bounds[2 * index + 1], start + objectBytesMax));
}

/** Returns the NOPERM error for a denial. */
export function denialText(user: User, { object, reason }: Denied): string {
  if (reason === 'database') return 'NOPERM No permissions to access database';
  if (reason !== 'command') return `NOPERM No permissions to access a ${reason}`;
  return `NOPERM User ${user.name} has no permissions to run the '${object}' command`;
}
