/**
 * An ACL user: whether it is enabled, its passwords and its permissions.
 *
 * (1) The first selector is the root selector, defined by the rules outside parentheses. It always
 *     exists.
 * (2) Passwords are stored only as SHA-256 digests.
 */
import { asciiLower } from '../../base/ascii.ts';
import { latin1Bytes } from '../../base/bytes.ts';
import { sha256Hex } from '../../base/sha256.ts';
import type { Command } from '../command.ts';
import { splitArgs } from '../config/split-args.ts';
import { KeyPositions, type Request } from '../registry/key-specs.ts';
import type { Registry } from '../registry/registry.ts';
import type { DatabaseContext } from './databases.ts';
import type { RuleError } from './rule-errors.ts';
import { type Denial, denials, Selector } from './selector.ts';

/** The channel permissions of new selectors (`acl-pubsub-default`). */
export interface UserDefaults {
  readonly hasAllChannels: boolean;
}

/** Scratch space for key positions. All checks can share it, because only one runs at a time. */
const keys = new KeyPositions();

export class User {
  readonly name: string;
  readonly #registry: Registry;
  readonly #defaults: UserDefaults;
  isEnabled = false;
  needsNoPassword = false;
  /**
   * The `skip-sanitize-payload` flag. It is shown but has no effect: payloads are always checked.
   */
  #skipsSanitizing = false;
  passwords: string[] = [];
  selectors: [Selector, ...Selector[]];
  /** Index of the argument that `check` last denied. */
  deniedAt = 0;

  constructor(name: string, registry: Registry, defaults: UserDefaults) {
    this.name = name;
    this.#registry = registry;
    this.#defaults = defaults;
    this.selectors = [this.#newSelector()];
  }

  #newSelector(): Selector {
    return new Selector(this.#registry, this.#defaults.hasAllChannels);
  }

  /** Copies everything except the name from another user. */
  become(other: User): void {
    this.isEnabled = other.isEnabled;
    this.needsNoPassword = other.needsNoPassword;
    this.#skipsSanitizing = other.#skipsSanitizing;
    this.passwords = [...other.passwords];
    const [own, ...others] = other.selectors;
    this.selectors = [own.copy(), ...others.map((selector) => selector.copy())];
  }

  // Rules.

  /** Applies a rule. Returns an error if it is invalid. */
  set(rule: string): RuleError | undefined {
    switch (asciiLower(rule)) {
      case '':
        return undefined;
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
      case 'clearselectors':
        this.selectors = [this.selectors[0]];
        return undefined;
      case 'reset':
        this.become(new User(this.name, this.#registry, this.#defaults));
        return undefined;
      default:
        return this.#setBySign(rule);
    }
  }

  #setBySign(rule: string): RuleError | undefined {
    const sign = rule[0];
    if (sign === '>' || sign === '#') return this.#addPassword(rule);
    if (sign === '<' || sign === '!') return this.#removePassword(rule);
    if (sign === '(' && rule.endsWith(')')) return this.#addSelector(rule);
    return this.selectors[0].set(rule);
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

  #addSelector(rule: string): RuleError | undefined {
    const selector = this.#newSelector();
    const words = splitArgs(rule.slice(1, -1));
    if (words === undefined) return 'syntax';
    for (const word of words) {
      // The ACL file stores words without quoting. A word that ends in `)` or contains a quote
      // would break the selector when the file is loaded.
      if (word.endsWith(')') || /["']/.test(word)) return 'syntax';
      const wrong = selector.set(word);
      if (wrong !== undefined) return wrong;
    }
    this.selectors.push(selector);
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
    const [own, ...others] = this.selectors;
    return [
      ...this.flags,
      ...this.passwords.map((digest) => `#${digest}`),
      own.text,
      ...others.map(({ text }) => `(${text})`),
    ].join(' ');
  }

  /** True if the user is unrestricted, so checks can be skipped. */
  get isFree(): boolean {
    return this.selectors.some(({ isFree }) => isFree);
  }

  /** Verifies a password. The comparison takes constant time. */
  knows(password: Uint8Array): boolean {
    if (!this.isEnabled) return false;
    if (this.needsNoPassword) return true;
    const given = sha256Hex(password);
    let isKnown = false;
    for (const digest of this.passwords) if (isSameDigest(digest, given)) isKnown = true;
    return isKnown;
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

  /** Whether any selector grants read access to a key in a database. */
  mayRead(key: Uint8Array, database: number): boolean {
    return this.selectors.some((selector) => selector.mayRead(key, database));
  }

  /** Returns true if a selector grants the `wanted` access to every key in the database. */
  mayAccessAllKeys(database: number, wanted: number): boolean {
    return this.selectors.some((one) => one.allowsDatabase(database) && one.hasFullAccess(wanted));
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

function isSameDigest(a: string, b: string): boolean {
  let difference = 0;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i);
  return difference === 0;
}
