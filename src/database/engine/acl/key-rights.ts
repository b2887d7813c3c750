/**
 * Decides whether a user may run a command on a key that the command's key specs do not describe:
 * one that the command finds through an index, a label or a pattern, or whose spec lacks flags.
 *
 * (1) Only the selectors that allow the command in its database count. The commands of one role
 *     therefore never combine with the keys of another.
 * (2) The rights refer to no request, so work that outlasts the command handler may keep them.
 */
import type { Command } from '../command.ts';
import type { Request } from '../registry/key-specs.ts';
import type { Selector } from './selector.ts';
import type { User } from './user.ts';

/** Only the first argument matters, for rules such as `+ft.search|index`. */
export interface Invocation {
  readonly command: Command;
  readonly args: Request;
}

/** Returns undefined if no restrictions apply. */
export function keyRightsOf(
  user: User | undefined,
  { args, command }: Invocation,
  database: number,
): KeyRights | undefined {
  if (user === undefined || user.isFree) return undefined;
  return new KeyRights(
    user.selectors.filter(
      (one) => one.allowsDatabase(database) && one.allowsCommand(command, args),
    ),
  );
}

/** In each method, `wanted` is `access.read`, `access.write` or both. */
export class KeyRights {
  readonly #selectors: readonly Selector[];

  constructor(selectors: readonly Selector[]) {
    this.#selectors = selectors;
  }

  /** True if no selector allows the request. */
  get isEmpty(): boolean {
    return this.#selectors.length === 0;
  }

  /** Rights with the same text allow the same keys. */
  get patternsText(): string {
    return JSON.stringify(this.#selectors.map(({ keysText }) => keysText));
  }

  allows(key: Uint8Array, wanted: number): boolean {
    return this.#selectors.some((one) => one.mayAccess(key, wanted));
  }

  /** Returns the rights that remain for the other keys of a request that uses this key. */
  alongWith(key: Uint8Array, wanted: number): KeyRights {
    return new KeyRights(this.#selectors.filter((one) => one.mayAccess(key, wanted)));
  }

  allowsAll(wanted: number): boolean {
    return this.#selectors.some((one) => one.hasFullAccess(wanted));
  }

  /** True if every key that begins with the prefix is allowed. */
  covers(prefix: string, wanted: number): boolean {
    return this.#selectors.some((one) => one.covers(prefix, wanted));
  }

  /** False if no key that begins with the prefix can be allowed. */
  overlaps(prefix: string, wanted: number): boolean {
    return this.#selectors.some((one) => one.overlaps(prefix, wanted));
  }
}
