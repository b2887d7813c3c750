/**
 * All users of a server, by name. The `default` user always exists, and new connections use it
 * until they authenticate as another user.
 *
 * (1) Rules are applied to a copy of the user first, so the user is unchanged if any rule is
 *     invalid.
 */
import { trimEnds } from '../../base/ascii.ts';
import { untilNul } from '../config/c-text.ts';
import type { Registry } from '../registry/registry.ts';
import { hasSpaces, ruleErrors } from './rule-errors.ts';
import { User, type UserDefaults } from './user.ts';

export const defaultName = 'default';

/** Prefixes of rules that contain a password or digest. Error messages must redact these rules. */
const secretRulePrefixes = new Set(['>', '#', '<', '!']);

export class Users {
  readonly #registry: Registry;
  readonly #defaults: UserDefaults;
  readonly #users = new Map<string, User>();
  readonly default: User;

  constructor(registry: Registry, defaults: UserDefaults) {
    this.#registry = registry;
    this.#defaults = defaults;
    this.default = this.#freeUser();
    this.#users.set(defaultName, this.default);
  }

  #freeUser(): User {
    const user = this.#new(defaultName);
    for (const rule of ['+@all', '~*', '&*', 'on', 'nopass']) user.set(rule);
    return user;
  }

  #new(name: string): User {
    return new User(name, this.#registry, this.#defaults);
  }

  get(name: string): User | undefined {
    return this.#users.get(name);
  }

  /** Returns all users, sorted by name in byte order. */
  all(): User[] {
    return [...this.#users.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  delete(name: string): User | undefined {
    const user = this.#users.get(name);
    this.#users.delete(name);
    return user;
  }

  /** Returns a copy of the user with the rules applied, or an error message. */
  changed(name: string, rules: readonly string[]): User | string {
    const merged = mergeSelectors(rules);
    if (merged instanceof Unclosed) {
      return `Unmatched parenthesis in acl selector starting at '${untilNul(merged.rule)}'.`;
    }
    const user = this.#new(name);
    const present = this.#users.get(name);
    if (present !== undefined) user.become(present);
    for (const rule of merged) {
      const wrong = user.set(rule);
      if (wrong === undefined) continue;
      return `Error in ACL SETUSER modifier '${untilNul(rule)}': ${ruleErrors[wrong]}`;
    }
    return user;
  }

  /** Creates or updates the user with the name and settings of `like`. */
  put(like: User): User {
    const user = this.#users.get(like.name) ?? like;
    if (user !== like) user.become(like);
    this.#users.set(like.name, user);
    return user;
  }

  /** Applies `requirepass`. */
  setDefaultPassword(password: string): void {
    this.default.set('resetpass');
    this.default.set(password === '' ? 'nopass' : `>${password}`);
  }

  /**
   * Validates the arguments of a `user` directive and returns an error message, if any. Unknown
   * commands are reported later, by `load`.
   */
  wrongLine([name, ...rules]: readonly string[]): string | undefined {
    const told = (word: string, text: string): string =>
      `Error in user declaration '${word}': ${text}`;
    const merged = mergeSelectors(rules);
    if (merged instanceof Unclosed) return told(merged.rule, ruleErrors.syntax);
    const user = this.#new(name);
    for (const rule of merged) {
      const wrong = user.set(rule);
      if (wrong === undefined || wrong === 'unknown') continue;
      return told(shown(rule), ruleErrors[wrong]);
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
      const wrong = user.set(rule);
      if (wrong === undefined) continue;
      const why = ruleErrors[wrong];
      return `Error loading ACL rule '${shown(rule)}' for the user named '${name}': ${why}`;
    }
    this.put(user);
    return undefined;
  }

  /** One line for each user, with the user's name followed by its rules. */
  get lines(): string[] {
    return this.all().map(({ name, text }) => `${name} ${text}`);
  }

  /** The contents of an ACL file for all users. */
  get text(): string {
    return this.lines.map((line) => `user ${line}\n`).join('');
  }

  /** Parses an ACL file. Returns its users, or a message that lists all errors. */
  read(text: string, path: string): ReadonlyMap<string, User> | string {
    const users = new Map<string, User>();
    let errors = '';
    for (const [i, line] of text.split(text.includes('\n') ? '\n' : '\r').entries()) {
      const words = trimEnds(line, ' \t\r\n').split(' ');
      if (words[0] !== '') errors += this.#readLine(words, `${path}:${i + 1}`, users, i + 1);
    }
    if (errors !== '') {
      return (
        `${errors}WARNING: ACL errors detected, no change to the previously active ACL rules was ` +
        'performed'
      );
    }
    return users;
  }

  #readLine(
    [keyword, name, ...rules]: readonly string[],
    place: string,
    users: Map<string, User>,
    line: number,
  ): string {
    if (keyword !== 'user' || name === undefined) {
      return `${place} should start with user keyword followed by the username. `;
    }
    if (hasSpaces(name)) return `'${place}: username '${name}' contains invalid characters. `;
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
      const wrong = user.set(trimEnds(rule, '\t\r\n'));
      if (wrong === 'unknown') {
        errors += `${place}: Error in applying operation '${rule}': ${ruleErrors[wrong]}. `;
      } else if (wrong !== undefined && !hasOther) {
        errors += `${place}: ${ruleErrors[wrong]}. `;
        hasOther = true;
      }
    }
    return errors;
  }

  /** Replaces all users. Returns the previous user objects, except `default`. */
  replaceAll(users: ReadonlyMap<string, User>): User[] {
    const gone: User[] = [];
    for (const user of this.all()) {
      if (user === this.default) continue;
      this.#users.delete(user.name);
      gone.push(user);
    }
    this.default.become(users.get(defaultName) ?? this.#freeUser());
    for (const user of users.values()) if (user.name !== defaultName) this.put(user);
    return gone;
  }
}

function shown(rule: string): string {
  return secretRulePrefixes.has(rule[0]) ? `${rule[0]}(redacted)` : rule;
}

/** A selector with an unmatched opening parenthesis. */
class Unclosed {
  readonly rule: string;

  constructor(rule: string) {
    this.rule = rule;
  }
}

/** Joins the words of each selector, such as `(~a` and `+get)`, into one rule. */
function mergeSelectors(rules: readonly string[]): string[] | Unclosed {
  const merged: string[] = [];
  let open: string | undefined;
  let first = '';
  for (const rule of rules) {
    if (open !== undefined) {
      open += ` ${rule}`;
      if (!rule.endsWith(')')) continue;
      merged.push(open);
      open = undefined;
    } else if (rule.startsWith('(') && !rule.endsWith(')')) {
      open = rule;
      first = rule;
    } else {
      merged.push(rule);
    }
  }
  return open === undefined ? merged : new Unclosed(first);
}
