/**
 * The one place that relates `requirepass` to the default user. The user owns the passwords, and
 * the directive is an input that replaces them.
 *
 * (1) `requirepass` is never ignored. If a file declares the default user without a password, that
 *     user gets it. A disabled user admits no client, and needs none.
 * (2) If the user's line has only other passwords, one of the two is outdated. A line that the
 *     server wrote has a *stamp*, which records the configured `requirepass` of that time. If the
 *     directive has changed since, it applies, and otherwise the line does.
 * (3) Without a stamp nothing tells which is outdated, so the file is refused.
 * (4) A stamp is a pair of rules that add and remove a digest for which no password is known.
 *     Redis, Valkey and earlier releases therefore read the line as if it had none.
 * (5) Once the directive has one of the line's passwords, the stamp follows it. Otherwise a return
 *     to the earlier directive would look as if it had never changed.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import type { User } from './user.ts';

/** The digests of a user's passwords, or only `nopass`. */
type Login = ReadonlySet<string>;

const stampPrefix = '0'.repeat(16);
const stamps = new RegExp(`(?<= [#!])${stampPrefix}[0-9a-f]{48}`, 'g');

export class DefaultPassword {
  readonly #user: User;
  #directive = '';
  /** The directive and the passwords as the server last read them from files, or wrote them. */
  #savedDirective = '';
  #savedLogin: Login = new Set();

  constructor(user: User) {
    this.#user = user;
  }

  /** Applies `requirepass`. */
  set(directive: string): void {
    this.#directive = directive;
    replacePasswords(this.#user, directive);
  }

  /** Combines the directive with the default user that these rules declare. False for (3). */
  combine(user: User, rules: readonly string[]): boolean {
    const directive = this.#directive;
    if (directive === '' || !(user.isEnabled || user.needsNoPassword)) return true;
    if (user.passwords.length === 0) replacePasswords(user, directive);
    if (user.passwords.includes(digestOf(directive))) return true;
    const stamp = rules.find((rule) => rule.startsWith(`!${stampPrefix}`))?.slice(1);
    if (stamp === undefined) return false;
    if (stamp !== stampOf(directive)) replacePasswords(user, directive);
    return true;
  }

  /** True if ACL rules have taken the directive's password from the user. */
  get isReplaced(): boolean {
    const { isEnabled, needsNoPassword, passwords } = this.#user;
    if (this.#directive === '' || !(isEnabled || needsNoPassword)) return false;
    return !passwords.includes(digestOf(this.#directive));
  }

  /** The user's line for a file, beside a configuration with this `requirepass`. */
  lineOf(user: User, directive = this.#savedDirective): string {
    const line = `user ${user.name} ${user.text}`;
    if (user.passwords.length === 0 || (directive === '' && this.#directive === '')) return line;
    return `${line} #${stampOf(directive)} !${stampOf(directive)}`;
  }

  /** Records that files have the user's current passwords, and this `requirepass`. */
  saved(directive = this.#savedDirective): void {
    this.#savedDirective = directive;
    // Such a line has no effect beside the directive; see (1).
    if (this.#user.needsNoPassword && directive !== '') return;
    this.#savedLogin = loginOf(this.#user);
  }

  /** Records that an edit of the files has overtaken the directive, which thus needs no saving. */
  superseded(): void {
    this.#savedLogin = new Set([this.#directive === '' ? 'nopass' : digestOf(this.#directive)]);
  }

  /** True if commands have since added or removed a password, and `stored` lacks that change. */
  hasUnsavedChange(stored?: User): boolean {
    const now = loginOf(this.#user);
    const there = stored === undefined ? this.#savedLogin : loginOf(stored);
    const changed = now.symmetricDifference(this.#savedLogin);
    return changed.values().some((one) => now.has(one) !== there.has(one));
  }
}

export function hasSameLogin(one: User, other: User): boolean {
  return loginOf(one).symmetricDifference(loginOf(other)).size === 0;
}

export function copyLogin(to: User, from: User): void {
  to.needsNoPassword = from.needsNoPassword;
  to.passwords = [...from.passwords];
}

/** Returns an ACL file's text with the stamp of this directive, if its line agrees; see (5). */
export function restamped(text: string, directive: string): string {
  return text.replace(/^user default .*/m, (line) =>
    line.includes(` #${digestOf(directive)}`) ? line.replace(stamps, stampOf(directive)) : line,
  );
}

/** The error for (3). The arguments say where the two lines are. */
export function passwordConflict(userPlace: string, passwordPlace?: string): string {
  const directive = passwordPlace === undefined ? 'requirepass' : `requirepass (${passwordPlace})`;
  return (
    `${directive} and 'user default' (${userPlace}) set different passwords. ` +
    'Remove the outdated one, or give both the same password.'
  );
}

function replacePasswords(user: User, directive: string): void {
  user.set('resetpass');
  user.set(directive === '' ? 'nopass' : `>${directive}`);
}

function loginOf({ needsNoPassword, passwords }: User): Login {
  return new Set(needsNoPassword ? ['nopass'] : passwords);
}

function digestOf(password: string): string {
  return sha256Hex(latin1Bytes(password));
}

function stampOf(directive: string): string {
  return stampPrefix + digestOf(directive).slice(stampPrefix.length);
}
