/**
 * The roles of a server, by name. A role is a set of selectors that users share. Users refer to
 * roles by name, so a change to a role applies to its users at once.
 */

import { untilNul } from '../config/c-text.ts';
import { mergeSelectors, Permissions, Unclosed } from './permissions.ts';
import { RuleSizes } from './rule-bytes.ts';
import { isRoleName, ruleErrors, shownRule } from './rule-errors.ts';
import type { Selector } from './selector.ts';

/** Throws if the role may not grow by `bytes`. */
type GrowthCheck = (bytes: number) => void;

export class Roles {
  sizes = new RuleSizes();
  readonly #newSelector: () => Selector;
  #roles = new Map<string, Permissions>();

  constructor(newSelector: () => Selector) {
    this.#newSelector = newSelector;
  }

  get(name: string): Permissions | undefined {
    return this.#roles.get(name);
  }

  /** The names, in byte order. */
  get names(): string[] {
    return [...this.#roles.keys()].sort();
  }

  /** One line for each role, with the role's name followed by its rules. */
  get lines(): string[] {
    return this.names.map((name) => `${name} ${this.#roles.get(name)!.text}`);
  }

  /** Creates a role or adds rules to it. On failure, returns a message and changes nothing. */
  change(name: string, rules: readonly string[], check?: GrowthCheck): string | undefined {
    const role = this.#built(name, this.#roles.get(name)?.copy(), rules);
    if (typeof role !== 'string') check?.(this.sizes.growth(name, role.text));
    return this.#put(name, role);
  }

  /** Like `change`, but the role has only these rules afterwards. */
  replace(name: string, rules: readonly string[]): string | undefined {
    return this.#put(name, this.#built(name, undefined, rules));
  }

  #built(
    name: string,
    base: Permissions | undefined,
    rules: readonly string[],
  ): Permissions | string {
    if (!isRoleName(name)) return ruleErrors.roleName;
    const merged = mergeSelectors(rules);
    if (merged instanceof Unclosed) {
      return `Unmatched parenthesis in acl selector starting at '${untilNul(merged.rule)}'.`;
    }
    const role = base ?? new Permissions(this.#newSelector);
    for (const rule of merged) {
      const wrong = role.set(rule);
      if (wrong === undefined) continue;
      return `Error in ACL SETROLE modifier '${untilNul(shownRule(rule))}': ${ruleErrors[wrong]}`;
    }
    return role;
  }

  #put(name: string, role: Permissions | string): string | undefined {
    if (typeof role === 'string') return role;
    this.#roles.set(name, role);
    this.sizes.set(name, role.text);
    return undefined;
  }

  /** Like `change`, for a `role` line. A file can define a role only once. */
  declare([name = '', ...rules]: readonly string[]): string | undefined {
    return this.#roles.has(name) ? `Duplicate role '${name}' found` : this.change(name, rules);
  }

  delete(name: string): boolean {
    this.sizes.delete(name);
    return this.#roles.delete(name);
  }

  become(other: Roles): void {
    const roles = other.#roles;
    this.#roles = new Map();
    this.sizes = new RuleSizes();
    for (const [name, role] of roles) this.#put(name, role);
  }
}
