/**
 * Some commands affect WATCH differently on the two servers being compared. This filter removes
 * those commands from the test's steps while any connection is watching keys.
 */
import type { Command } from './checks.ts';
import type { Batch, Step } from './step.ts';
import type { Words } from './wire.ts';

export class Watches {
  readonly #isTold: (words: Words) => boolean;
  readonly #isWatching = [false, false];
  readonly #isQueueing = [false, false];

  /** `isTold` returns true for a command whose effect on WATCH differs. */
  constructor(isTold: (words: Words) => boolean) {
    this.#isTold = isTold;
  }

  without(step: Step): Step {
    if (step.is === 'batch') return this.#batch(step);
    return step.is === 'waiting' ? { ...step, batch: this.#batch(step.batch) } : step;
  }

  #batch(batch: Batch): Batch {
    const commands: Command[] = [];
    for (const command of batch.commands) {
      const { words, check } = command;
      if (this.#isWatching.includes(true) && this.#isTold(words)) continue;
      const isAlone = typeof check === 'string';
      commands.push(isAlone ? command : { words, check: this.#left(check) });
      this.#follow(batch.connection, words);
    }
    return { ...batch, commands };
  }

  /**
   * Filters the queued commands of an EXEC. The watch state cannot change while they are queued.
   */
  #left(queued: readonly Command[]): readonly Command[] {
    return this.#isWatching.includes(true)
      ? queued.filter(({ words }) => !this.#isTold(words))
      : queued;
  }

  #follow(at: 0 | 1, words: Words): void {
    const name = words[0].toLowerCase();
    if (name === 'watch' && words.length > 1 && !this.#isQueueing[at]) this.#isWatching[at] = true;
    if (words.length !== 1) return;
    const isEnd = this.#isQueueing[at] && (name === 'exec' || name === 'discard');
    if (name === 'multi') this.#isQueueing[at] = true;
    if (isEnd) this.#isQueueing[at] = false;
    if (isEnd || (name === 'unwatch' && !this.#isQueueing[at])) this.#isWatching[at] = false;
  }
}
