/**
 * Tracks whether a replica is fenced. A fenced replica temporarily stops acknowledging its
 * primary's writes, while a new primary is being elected.
 */
import type { StreamPosition } from '../lost-writes/lost-writes.ts';

export class Fence {
  /** The replica's position when it was fenced, or undefined if it is not fenced. */
  #position: StreamPosition | undefined;
  #untilUs = 0;

  get isUp(): boolean {
    return this.#position !== undefined;
  }

  /** Fences the replica until `untilUs`. If it is already fenced, only the deadline changes. */
  raise({ id, offset }: StreamPosition, untilUs: number): void {
    this.#position ??= { id, offset };
    this.#untilUs = untilUs;
  }

  lift(): void {
    this.#position = undefined;
  }

  isOver(nowUs: number): boolean {
    return this.isUp && nowUs >= this.#untilUs;
  }

  /**
   * Returns the offset at which the replica stopped acknowledging writes, or undefined if it is not
   * fenced. The argument is the replica's current position. If the replica is fenced but its
   * replication ID has changed since the fencing, returns the current offset.
   */
  offsetIn({ id, offset }: StreamPosition): number | undefined {
    if (this.#position === undefined) return undefined;
    return this.#position.id === id ? this.#position.offset : offset;
  }
}
