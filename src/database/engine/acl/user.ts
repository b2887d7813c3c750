/**
 * An ACL user: whether it is enabled, its passwords and its permissions.
 *
 * (1) A request is allowed if one selector of the user or of its roles allows it.
 * (2) Passwords are stored only as SHA-256 digests.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import type { Command } from '../command.ts';
import { KeyPositions, type Request } from '../registry/key-specs.ts';
import type { DatabaseContext } from './databases.ts';
import { Permissions } from './permissions.ts';
import type { Roles } from './roles.ts';
import { isRoleName, type RuleError } from './rule-errors.ts';
import { access, allowsChannel, type Denial, denials, type Selector } from './selector.ts';

/** What all users of a server share. */
export interface UserHost {
  readonly newSelector: () => Selector;
  readonly roles: Roles;
}

/** Scratch space for key positions. All checks can share it, because only one runs at a time. */
const keys = new KeyPositions();

export class User {
  readonly name: string;
  readonly #host: UserHost;
  /** In a Raft group, tells this user from earlier ones of the same name. */
  incarnation = '';
  isEnabled = false;
  needsNoPassword = false;
  /**
   * The `skip-sanitize-payload` flag. It is shown but has no effect: payloads are always checked.
   */
  #skipsSanitizing = false;
  passwords: string[] = [];
  /** The permissions from the user's own rules. */
  own: Permissions;
  /** The names of the roles that add to those permissions. */
  roles: readonly string[] = [];
  /** Index of the argument that `check` last denied. */
  deniedAt = 0;

  constructor(name: string, host: UserHost) {
    this.name = name;
    this.#host = host;
    this.own = new Permissions(host.newSelector);
  }

  /** The user's own selectors, followed by those of its roles. */
  get selectors(): readonly Selector[] {
    const { selectors } = this.own;
    if (this.roles.length === 0) return selectors;
    const { roles } = this.#host;
    return selectors.concat(this.roles.flatMap((name) => roles.get(name)?.selectors ?? []));
  }

  /** Copies the flags, passwords and permissions of another user. */
  become(other: User): void {
    this.isEnabled = other.isEnabled;
    this.needsNoPassword = other.needsNoPassword;
    this.#skipsSanitizing = other.#skipsSanitizing;
    this.passwords = [...other.passwords];
    this.own = other.own.copy();
    this.roles = other.roles;
  }

  // Rules.

  /** Applies a rule. Returns an error if it is invalid. */
  set(rule: string): RuleError | undefined {
    switch (asciiLower(rule)) {
      case 'on':
      case 'off':
        this.isEnabled = asciiLower(rule) === 'on';
        return undefined;
      case 'skip-sanitize-payload':
      case 'sanitize-payload':
        this.#skipsSanitizing = asciiLower(rule) === 'skip-sanitize-payload';
        return undefined;
      case 'nopass':
      case 'resetpass':
        this.needsNoPassword = asciiLower(rule) === 'nopass';
        this.passwords = [];
        return undefined;
      case 'resetroles':
        this.roles = [];
        return undefined;
      case 'reset':
        this.become(new User(this.name, this.#host));
        return undefined;
      default:
        return this.#setBySign(rule);
    }
  }

  #setBySign(rule: string): RuleError | undefined {
    const sign = rule[0];
    if (sign === '>' || sign === '#') return this.#addPassword(rule);
    if (sign === '<' || sign === '!') return this.#removePassword(rule);
    if (/^role=/i.test(rule)) return this.#setRoles(rule.slice('role='.length));
    return this.own.set(rule);
  }

  #addPassword(rule: string): RuleError | undefined {
    const digest = digestOf(rule, '>');
    if (digest === undefined) return 'badHash';
    if (!this.passwords.includes(digest)) this.passwords.push(digest);
    this.needsNoPassword = false;
    return undefined;
  }

  #removePassword(rule: string): RuleError | undefined {
    const digest = digestOf(rule, '<');
    if (digest === undefined) return 'badHash';
    const at = this.passwords.indexOf(digest);
    if (at < 0) return 'noSuchPassword';
    this.passwords.splice(at, 1);
    return undefined;
  }

  #setRoles(text: string): RuleError | undefined {
    const names = text.split(',');
    if (!names.every(isRoleName)) return 'roleName';
    this.roles = [...new Set(names)];
    return undefined;
  }

  // Description.

  get flags(): string[] {
    const flags = [this.isEnabled ? 'on' : 'off'];
    if (this.needsNoPassword) flags.push('nopass');
    flags.push(this.#skipsSanitizing ? 'skip-sanitize-payload' : 'sanitize-payload');
    return flags;
  }

  /** The rules that reproduce this user, on one line. */
  get text(): string {
    return [
      ...this.flags,
      ...this.passwords.map((digest) => `#${digest}`),
      this.own.text,
      ...(this.roles.length === 0 ? [] : [`role=${this.roles.join(',')}`]),
    ].join(' ');
  }

  /** True if the user is unrestricted, so checks can be skipped. */
  get isFree(): boolean {
    return this.selectors.some(({ isFree }) => isFree);
  }

  knows(password: Uint8Array): boolean {
    return this.acceptedDigest(password) !== undefined;
  }

  /**
   * Returns the password's digest if it is accepted, which is empty if none is needed. The time for
   * a wrong password does not depend on how similar it is to a right one.
   */
  acceptedDigest(password: Uint8Array): string | undefined {
    if (!this.isEnabled) return undefined;
    if (this.needsNoPassword) return '';
    const given = sha256Hex(password);
    return this.passwords.find((digest) => isSameDigest(digest, given));
  }

  // Permission checks.

  /** Returns `denials.none` or the reason for denial, and sets `deniedAt`. */
  check(command: Command, request: Request, databases: DatabaseContext): Denial {
    let denial: Denial = denials.database;
    this.deniedAt = 0;
    for (const selector of this.selectors) {
      const found = selector.check(command, request, keys, databases);
      if (found === denials.none) return found;
      const { deniedAt } = selector;
      if (found > denial || (found === denial && deniedAt > this.deniedAt)) {
        denial = found;
        this.deniedAt = deniedAt;
      }
    }
    return denial;
  }

  /** Whether the user may keep a subscription. As in Redis, only the channel rules count. */
  maySubscribe(name: string, isPattern: boolean): boolean {
    const bytes = latin1Bytes(name);
    return this.selectors.some(
      ({ channels, hasAllChannels }) =>
        hasAllChannels || allowsChannel(channels, bytes, 0, bytes.length, isPattern),
    );
  }

  /** Whether the user may be told that a key has changed. For its value, see key-rights.ts. */
  mayTrack(key: Uint8Array, database: number): boolean {
    return this.selectors.some(
      (one) => one.allowsDatabase(database) && one.mayAccess(key, access.read),
    );
  }

  /**
   * Returns true if one selector both allows the request and grants the `wanted` access to all
   * keys. This is for requests that access keys that are not known in advance.
   */
  hasFullAccess(
    command: Command,
    request: Request,
    wanted: number,
    databases: DatabaseContext,
  ): boolean {
    return this.selectors.some(
      (selector) =>
        selector.hasFullAccess(wanted) &&
        selector.check(command, request, keys, databases) === denials.none,
    );
  }
}

/**
 * Returns the password digest of a rule. If the rule starts with the character `clear`, the rest is
 * a cleartext password and is hashed. Otherwise the rest must already be a digest.
 */
function digestOf(rule: string, clear: string): string | undefined {
  const word = rule.slice(1);
  if (rule[0] === clear) return sha256Hex(latin1Bytes(word));
  return /^[0-9a-f]{64}$/.test(word) ? word : undefined;
}

/** Takes the same time wherever the two differ. */
export function isSameDigest(a: string, b: string): boolean {
  let difference = 0;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i);
  return difference === 0;
}
