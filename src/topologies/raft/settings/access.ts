/**
 * Keeps the server's users, roles and `requirepass` in step with the log. They follow the commit
 * index, not the data set: a member that loads a snapshot, replays its log or waits for a repair
 * must not accept a password that it knows to be revoked.
 *
 * (1) Changes are applied one by one, so deleting a user closes its connections even if the user is
 *     created again at once.
 * (2) Each new user gets a new `incarnation`. It does the same for a member that
 *     skips entries, and lets the leader refuse a session that a lagging member still has.
 * (3) A line that cannot be applied removes the permissions of its user or role.
 * (4) A deleted user leaves a tombstone instead of its incarnation; see own-configuration.ts.
 * (5) CLIENT KILL USER is recorded, so that any leader can refuse the sessions that it missed.
 */

import { ruleErrors } from '../../../database/engine/acl/rule-errors.ts';
import type { Users } from '../../../database/engine/acl/users.ts';
import type { SettingChange } from '../storage/record.ts';
import { entriesBetween } from './change-log.ts';
import type { SettingsHost } from './host.ts';
import {
  createdPrefix,
  defaultUser,
  isAccess,
  isAcl,
  killedPrefix,
  labelOf,
  requirePass,
  rolePrefix,
  tombstone,
  userPrefix,
  withoutBrokenRules,
} from './names.ts';

const tombstonesMax = 4096;
const tombstoneBytesMax = 256 * tombstonesMax;

export class Access {
  /** The server has the changes of the entries up to here. */
  index = 0;
  readonly #raft: SettingsHost;
  /** What the server has, including a leader's changes that are in no entry yet. */
  #values = new Map<string, string>();
  #marks = 0;

  constructor(raft: SettingsHost) {
    this.#raft = raft;
  }

  /** The server's roles and users, by the names of their settings. */
  get lines(): Map<string, string> {
    return linesOf(this.#raft.host.engine.acl.users);
  }

  // On the leader.

  /** Returns what a command has changed in one user or role, or in any of them. */
  takeChanges(only: string | undefined): SettingChange[] {
    const names = only === undefined ? [...this.lines.keys(), ...this.#values.keys()] : [only];
    const changes: SettingChange[] = [];
    for (const name of names.filter(isAcl)) {
      const line = this.#lineOf(name);
      const before = this.#values.get(name);
      if (line === before) continue;
      if (line === undefined || before === undefined) changes.push(...this.#incarnate(name));
      changes.push(this.note([name, line]));
    }
    if (!changes.some(([, value]) => value === tombstone)) return changes;
    const tombstones = this.#tombstones;
    let bytes = 0;
    const lastDropped = tombstones.findLastIndex(([name], at) => {
      bytes += name.length;
      return bytes > tombstoneBytesMax || at < tombstones.length - tombstonesMax;
    });
    const oldest = tombstones.slice(0, lastDropped + 1);
    return changes.concat(oldest.map(([name]) => this.note([name, undefined])));
  }

  get #tombstones(): [string, string][] {
    return [...this.#values].filter(([name, value]) => value === tombstone && name !== requirePass);
  }

  /** Called when a user or role has been created or deleted; see (2). */
  #incarnate(name: string): SettingChange[] {
    const { host, state } = this.#raft;
    // The users that a founder restores are in the group's first snapshot, without incarnations.
    if (!name.startsWith(userPrefix) || state.group === '') return [];
    const user = host.engine.acl.users.get(subjectOf(name));
    if (user !== undefined) user.incarnation = this.#newMark();
    return [this.note([createdPrefix + subjectOf(name), user?.incarnation ?? tombstone])];
  }

  /** Returns the changes for (5). They also remove the records of users that no longer exist. */
  takeKill(name: string): SettingChange[] {
    const { host, isLeading } = this.#raft;
    const { lastKills, users } = host.engine.acl;
    if (!isLeading) return [];
    const deleted = [...lastKills.keys()].filter((one) => users.get(one) === undefined);
    return [
      ...deleted.map((one) => this.note([killedPrefix + one, undefined])),
      this.note([killedPrefix + name, this.#newMark()]),
    ];
  }

  /** The result is unique, because one process leads in each term. */
  #newMark(): string {
    return `${this.#raft.consensus.term}.${++this.#marks}`;
  }

  /** Records a value that the server has. */
  note(change: SettingChange): SettingChange {
    const [name, value] = change;
    if (name.startsWith(killedPrefix)) {
      const { lastKills } = this.#raft.host.engine.acl;
      if (value === undefined) lastKills.delete(name.slice(killedPrefix.length));
      else lastKills.set(name.slice(killedPrefix.length), value);
      return change;
    }
    // Tombstones are kept in the order of the deletions.
    if (value === undefined || value === tombstone) this.#values.delete(name);
    if (value !== undefined)
      this.#values.set(name, isAcl(name) ? withoutBrokenRules(value) : value);
    return change;
  }

  #lineOf(name: string): string | undefined {
    const { users } = this.#raft.host.engine.acl;
    const owner = name.startsWith(rolePrefix) ? users.roles : users;
    const text = owner.get(subjectOf(name))?.text;
    return text === undefined ? undefined : `${name} ${text}`;
  }

  /** The incarnations and tombstones of users, by the names of their settings. */
  get incarnations(): [string, string][] {
    const users = this.#raft.host.engine.acl.users.all().filter(({ incarnation }) => incarnation);
    return this.#tombstones.concat(
      users.map(({ incarnation, name }): [string, string] => [createdPrefix + name, incarnation]),
    );
  }

  // On a follower. The methods return the first error, and apply the other changes anyway.

  /** Applies the changes in order. */
  take(changes: readonly SettingChange[]): string | undefined {
    return changes
      .filter(([name]) => isAccess(name))
      .map((change) => this.#apply(this.note(change)[0]))
      .find((error) => error !== undefined);
  }

  /** Applies the entries up to `index`. */
  advance(index: number): string | undefined {
    const entries = entriesBetween(this.#raft.log, this.index, index);
    this.index = Math.max(this.index, index);
    return this.take(entries.flatMap(({ settings }) => settings));
  }

  /** Goes straight to the state after entry `index`, whatever the server has now. */
  rebuild(index: number): string | undefined {
    const { log, storage } = this.#raft;
    const snapshot = storage.snapshots.current;
    if (snapshot === undefined) return undefined;
    this.#values = new Map();
    this.#raft.host.engine.acl.lastKills.clear();
    this.index = Math.max(index, snapshot.index);
    for (const { settings } of [snapshot, ...entriesBetween(log, snapshot.index, index)]) {
      for (const change of settings) if (isAccess(change[0])) this.note(change);
    }
    // Roles sort before the users that refer to them.
    const names = [...new Set([...this.lines.keys(), ...this.#values.keys()])].filter(isAcl).sort();
    return [...names, requirePass]
      .map((name) => this.#apply(name))
      .find((error) => error !== undefined);
  }

  #apply(name: string): string | undefined {
    const value = this.#values.get(name);
    if (name === requirePass) return this.#setPassword(value ?? '');
    if (!isAcl(name)) return undefined;
    const incarnation = this.#values.get(createdPrefix + subjectOf(name)) ?? '';
    const user = this.#raft.host.engine.acl.users.get(subjectOf(name));
    if (name.startsWith(userPrefix) && user !== undefined && user.incarnation !== incarnation) {
      this.put(name, undefined);
    }
    if (this.#lineOf(name) === value) return undefined;
    const error = this.put(name, value, incarnation);
    if (error !== undefined) this.put(name, name, incarnation);
    return error;
  }

  #setPassword(password: string): string | undefined {
    const { config } = this.#raft.host;
    if (config.text('requirepass') === password) return undefined;
    const error = config.set([['requirepass', password]], { isLocal: true, isLoading: false });
    // The directive has overwritten the default user's passwords.
    return error ?? this.#apply(defaultUser);
  }

  /** Gives a user or role exactly the rules of a line, or deletes it. */
  put(name: string, line: string | undefined, incarnation = ''): string | undefined {
    const { applier, host } = this.#raft;
    const { acl, sessions } = host.engine;
    const subject = subjectOf(name);
    const rules = line?.split(' ').slice(2) ?? [];
    // The error of a rule may quote a password.
    const invalid = (error: unknown): string => {
      const isUnknown = String(error).includes(ruleErrors.unknown);
      const cause = isUnknown ? ': they name an unknown command, perhaps of a missing module' : '';
      return `the rules of ${labelOf(name, host.engine)} are invalid${cause}`;
    };
    if (name.startsWith(rolePrefix)) {
      if (line === undefined) acl.users.roles.delete(subject);
      const error = line === undefined ? undefined : acl.users.roles.replace(subject, rules);
      if (error !== undefined) return invalid(error);
      acl.roleChanged(sessions, subject, applier.session);
    } else if (line !== undefined || name === defaultUser) {
      const user = acl.users.changed(subject, ['reset', ...rules]);
      if (typeof user === 'string') return invalid(user);
      user.incarnation = incarnation;
      acl.put(sessions, user, applier.session);
    } else {
      const user = acl.users.delete(subject);
      if (user !== undefined) acl.expel(sessions, user, undefined);
    }
    return undefined;
  }
}

export function linesOf({ lines }: Users): Map<string, string> {
  return new Map(lines.map((line) => [line.split(' ', 2).join(' '), line]));
}

export function subjectOf(name: string): string {
  return name.slice(name.indexOf(' ') + 1);
}
