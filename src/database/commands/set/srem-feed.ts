/**
 * Propagates SPOP as SREM commands that name the randomly chosen members. Each SREM has at most
 * `membersMax` members.
 */

import type { Element } from '../../../storage/structures/element.ts';
import type { Context } from '../../engine/context.ts';

const membersMax = 1024;

export class SremFeed {
  readonly #ctx: Context;
  readonly #members: Uint8Array[] = [];
  readonly #most: number;

  constructor(ctx: Context, expected: number) {
    this.#ctx = ctx;
    this.#most = Math.min(expected, membersMax);
  }

  add({ bytes, end, start }: Element): void {
    if (!this.#ctx.isFed) return;
    this.#members.push(bytes.slice(start, end));
    if (this.#members.length === this.#most) this.end();
  }

  /** Propagates the buffered members. */
  end(): void {
    if (this.#members.length === 0) return;
    this.#ctx.propagateAs('SREM', this.#ctx.args.slice(1), ...this.#members);
    this.#members.length = 0;
  }
}
