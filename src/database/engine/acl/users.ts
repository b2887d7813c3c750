/**
 * All users of a server, by name. The `default` user always exists, and new connections use it
 * until they authenticate as another user.
 *
 * (1) Rules are applied to a copy of the user first, so the user is unchanged if any rule is
 *     invalid.
 * (2) default-password.ts combines `requirepass` with the default user.
 */

import { trimEnds } from '../../../common/base/ascii.ts';
import { untilNul } from '../config/c-text.ts';
import type { Registry } from '../registry/registry.ts';
import { DefaultPassword, passwordConflict } from './default-password.ts';
import { mergeSelectors, Unclosed } from './permissions.ts';
import { Roles } from './roles.ts';
import { RuleSizes } from './rule-bytes.ts';
import { hasSpaces, type RuleError, resemblesRule, ruleErrors, shownRule } from './rule-errors.ts';
import { Selector } from './selector.ts';
import { User, type UserHost } from './user.ts';

export const defaultName = 'default';
export const defaultSubject = `user ${defaultName}`;

/** The channel permissions of new selectors (`acl-pubsub-default`). */
export interface UserDefaults {
  readonly hasAllChannels: boolean;
}

/** The contents of an ACL file. */
export interface AclFile {
  readonly users: Map<string, User>;
  readonly roles: Roles;
}

export class Users implements UserHost {
  readonly newSelector: () => Selector;
  readonly roles: Roles;
  readonly #users = new Map<string, User>();
  readonly default: User;
  readonly password: DefaultPassword;
  /** The lines as the configuration last gave them or was given them, by subject. */
  #saved = new Map<string, string>();
  readonly sizes = new RuleSizes();

  constructor(registry: Registry, defaults: UserDefaults) {
    this.newSelector = () => new Selector(registry, defaults.hasAllChannels);
    this.roles = new Roles(this.newSelector);
    this.default = this.#new(defaultName);
    this.password = new DefaultPassword(this.default);
    this.default.become(this.#freeUser());
    this.put(this.default);
  }

  #freeUser(): User {
    const user = this.#new(defaultName);
    for (const rule of ['+@all', '~*', '&*', 'on', 'nopass']) user.set(rule);
    this.password.combine(user, []);
    return user;
  }

  #new(name: string): User {
    return new User(name, this);
  }

  get(name: string): User | undefined {
    return this.#users.get(name);
  }

  /** Returns all users, sorted by name in byte order. */
  all(): User[] {
    return [...this.#users.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the users that have this role. */
  withRole(name: string): User[] {
    return this.all().filter(({ roles }) => roles.includes(name));
  }

  delete(name: string): User | undefined {
    const user = this.#users.get(name);
    this.#users.delete(name);
    this.sizes.delete(name);
    return user;
  }

  /** Returns a copy of the user with the rules applied, or an error message. */
  changed(name: string, rules: readonly string[]): User | string {
    const merged = mergeSelectors(rules);
    if (merged instanceof Unclosed) {
      return `Unmatched parenthesis in acl selector starting at '${shownRule(untilNul(merged.rule))}'.`;
    }
    const user = this.#new(name);
    const present = this.#users.get(name);
    if (present !== undefined) user.become(present);
    for (const rule of merged) {
      const wrong = applyRule(user, rule, this.roles);
      if (wrong === undefined) continue;
      return `Error in ACL SETUSER modifier '${shownRule(untilNul(rule))}': ${ruleErrors[wrong]}`;
    }
    return user;
  }

  /** Creates or updates the user with the name and settings of `like`. */
  put(like: User): User {
    const user = this.#users.get(like.name) ?? like;
    if (user !== like) user.become(like);
    this.#users.set(like.name, user);
    this.sizes.set(like.name, user.text);
    return user;
  }

  /** Records that the configuration has the current users and roles, except for these subjects. */
  saved(except: readonly string[] = []): void {
    const saved = this.#comparedLines;
    for (const subject of except) saved.set(subject, '');
    this.#saved = saved;
  }

  /** The users and roles that commands have changed since, apart from the default's passwords. */
  get unsavedSubjects(): ReadonlySet<string> {
    const [now, saved] = [this.#comparedLines, this.#saved];
    return new Set(
      [...now.keys(), ...saved.keys()].filter((one) => now.get(one) !== saved.get(one)),
    );
  }

  get #comparedLines(): Map<string, string> {
    const lines = new Map(this.lines.map((line) => [subjectOf(line), line]));
    const user = this.#new(defaultName);
    user.become(this.default);
    user.set('resetpass');
    return lines.set(defaultSubject, user.text);
  }

  /** True if the default user is the one that `requirepass` gives without a `user` line. */
  get hasImpliedDefault(): boolean {
    return this.default.text === this.#freeUser().text;
  }

  /**
   * Validates the arguments of a `user` directive and returns an error message, if any. Unknown
   * commands and roles are reported later, by `load`.
   */
  wrongLine([name, ...rules]: readonly string[]): string | undefined {
    const told = (word: string, text: string): string =>
      `Error in user declaration '${word}': ${text}`;
    const merged = mergeSelectors(rules);
    if (merged instanceof Unclosed) return told(shownRule(merged.rule), ruleErrors.syntax);
    const user = this.#new(name);
    for (const rule of merged) {
      const wrong = user.set(rule);
      if (wrong === undefined || wrong === 'unknown') continue;
      return told(resemblesRule(rule) ? shownRule(rule) : '(redacted)', ruleErrors[wrong]);
    }
    return undefined;
  }

  /** Creates a user from a `user` directive. Returns an error message on failure. */
  load([name, ...rules]: readonly string[]): string | undefined {
    if (hasSpaces(name)) return 'Spaces not allowed in ACL usernames';
    const merged = mergeSelectors(rules);
    if (merged instanceof Unclosed) return ruleErrors.syntax;
    const user = this.#new(name);
    for (const rule of merged) {
      const wrong = applyRule(user, rule, this.roles);
      if (wrong === undefined) continue;
      const why = ruleErrors[wrong];
      return `Error loading ACL rule '${shownRule(rule)}' for the user named '${name}': ${why}`;
    }
    this.put(user);
    return undefined;
  }

  /** The lines of ACL LIST and of an ACL file. */
  get lines(): string[] {
    const roles = this.roles.lines.map((line) => `role ${line}`);
    return [...roles, ...this.all().map(({ name, text }) => `user ${name} ${text}`)];
  }

  get heapBytes(): number {
    return this.sizes.bytes + this.roles.sizes.bytes;
  }

  /** The contents of an ACL file for all roles and users. */
  get text(): string {
    return `${this.lines.join('\n')}\n`;
  }

  /** Like `text`, for the file that `aclfile` names. */
  get fileText(): string {
    const own = this.password.lineOf(this.default);
    return this.lines
      .map((line) => `${subjectOf(line) === defaultSubject ? own : line}\n`)
      .join('');
  }

  /** Like `read`, for the file that `aclfile` names. */
  readFile(text: string, path: string, passwordPlace?: string): AclFile | string {
    const file = this.read(text, path);
    if (typeof file === 'string') return file;
    const user = file.users.get(defaultName);
    if (user === undefined || (this.password.isReplaced && user.passwords.length > 0)) return file;
    const lines = wordsOf(text);
    const at = lines.findIndex(([word, name]) => word === 'user' && name === defaultName);
    if (this.password.combine(user, lines[at])) return file;
    return passwordConflict(`${path}:${at + 1}`, passwordPlace);
  }

  /** Parses the lines of an ACL file. Returns its contents, or a message that lists all errors. */
  read(text: string, path: string): AclFile | string {
    const file: AclFile = { users: new Map(), roles: new Roles(this.newSelector) };
    const lines = wordsOf(text);
    let errors = '';
    // Roles are read first, because a user may refer to a role that follows it.
    for (const [i, [keyword, ...words]] of lines.entries()) {
      const wrong = keyword === 'role' ? file.roles.declare(words) : undefined;
      if (wrong !== undefined) errors += `${path}:${i + 1}: ${wrong}. `;
    }
    for (const [i, words] of lines.entries()) {
      if (words[0] === '' || words[0].startsWith('#') || words[0] === 'role') continue;
      errors += this.#readLine(words, `${path}:${i + 1}`, file, i + 1);
    }
    if (errors !== '') {
      return (
        `${errors}WARNING: ACL errors detected, no change to the previously active ACL rules was ` +
        'performed'
      );
    }
    return file;
  }

  #readLine(
    [keyword, name, ...rules]: readonly string[],
    place: string,
    { roles, users }: AclFile,
    line: number,
  ): string {
    if (keyword !== 'user' || name === undefined) {
      return `${place} should start with user keyword followed by the username. `;
    }
    if (hasSpaces(name))
      return `'${place}: username '${shownRule(name)}' contains invalid characters. `;
    if (users.has(name)) return `WARNING: Duplicate user '${name}' found on line ${line}. `;
    const user = this.#new(name);
    users.set(name, user);
    const merged = mergeSelectors(rules);
    if (merged instanceof Unclosed) {
      return `${place}: Unmatched parenthesis in selector definition.`;
    }
    let errors = '';
    let hasOther = false;
    for (const rule of merged) {
      const wrong = applyRule(user, trimEnds(rule, '\t\r\n'), roles);
      if (wrong === 'unknown') {
        const shown = shownRule(rule);
        errors += `${place}: Error in applying operation '${shown}': ${ruleErrors[wrong]}. `;
      } else if (wrong !== undefined && !hasOther) {
        errors += `${place}: ${ruleErrors[wrong]}. `;
        hasOther = true;
      }
    }
    return errors;
  }

  /** Replaces all users and roles. Returns the previous user objects, except `default`. */
  replaceAll({ roles, users }: AclFile): User[] {
    this.roles.become(roles);
    const gone: User[] = [];
    for (const user of this.all()) {
      if (user === this.default) continue;
      this.delete(user.name);
      const next = users.get(user.name);
      if (next !== undefined) next.incarnation = user.incarnation;
      gone.push(user);
    }
    this.put(users.get(defaultName) ?? this.#freeUser());
    for (const user of users.values()) if (user.name !== defaultName) this.put(user);
    return gone;
  }
}

function wordsOf(text: string): string[][] {
  const lines = text.split(text.includes('\n') ? '\n' : '\r');
  return lines.map((line) => trimEnds(line, ' \t\r\n').split(' '));
}

/** Returns the `user NAME` or `role NAME` with which a line of ACL LIST begins. */
export function subjectOf(line: string): string {
  return line.split(' ', 2).join(' ');
}

/** Applies a rule to a user. The roles that it names must be among `roles`. */
function applyRule(user: User, rule: string, roles: Roles): RuleError | undefined {
  const wrong = user.set(rule);
  if (wrong !== undefined || user.roles.every((name) => roles.get(name) !== undefined))
    return wrong;
  return 'noSuchRole';
}
