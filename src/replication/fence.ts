/** A fenced replica temporarily acknowledges no writes, while a new primary is being elected. */
import type { StreamPosition } from './lost-writes.ts';

export class Fence {
  /** The replica's position when it was fenced, or undefined if it is not fenced. */
  #position: StreamPosition | undefined;
  #untilUs = 0;

  get isUp(): boolean {
    return this.#position !== undefined;
  }

  /** Raises or extends the fence. Extending it keeps the original position. */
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
   * Returns the offset beyond which nothing was acknowledged, or undefined if not fenced. The
   * argument is the current position, whose offset is used if the replication ID has changed.
   */
  offsetIn({ id, offset }: StreamPosition): number | undefined {
    if (this.#position === undefined) return undefined;
    return this.#position.id === id ? this.#position.offset : offset;
  }
}
