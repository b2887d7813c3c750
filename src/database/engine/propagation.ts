/**
 * Passes the changes of commands to the engine's feed, and groups them into *units*, which replicas
 * and the AOF apply atomically. A command, a transaction or a script is one unit.
 */
import type { Args } from './args.ts';
import { commandFlags } from './command.ts';
import type { Engine } from './engine.ts';
import type { Feed, FeedPart } from './feed.ts';

type PropagationEngine = Pick<Engine, 'context' | 'fed' | 'feed' | 'running'>;

export class Propagation {
  /** Counts the commands that may have changed data without the AOF getting the change. */
  omissions = 0;
  readonly #engine: PropagationEngine;
  /** True if the running handler has said what to propagate. */
  #isReplaced = false;

  constructor(engine: PropagationEngine) {
    this.#engine = engine;
  }

  /** Propagates this command instead of the running one. */
  replace(database: number, parts: readonly FeedPart[]): void {
    this.#isReplaced = true;
    this.#engine.feed?.command(database, parts);
  }

  suppress(): void {
    this.#isReplaced = true;
  }

  /**
   * Propagates a finished command if it changed data, unless its handler has called `replace` or
   * `suppress`.
   */
  commandEnded(database: number, args: Args, isDirty: boolean): void {
    const { feed, running } = this.#engine;
    if (this.#isReplaced) this.#isReplaced = false;
    else if (isDirty) feed?.verbatim(database, args);
    if (feed !== undefined && running === undefined) this.#endUnit(feed);
  }

  /** Propagates the changes so far, but not the command itself, as when it has blocked. */
  settle(): void {
    const { feed, running } = this.#engine;
    this.#isReplaced = false;
    if (feed !== undefined && running === undefined) this.#endUnit(feed);
  }

  /**
   * Ends the unit of the running command, whose handler has propagated all of its changes. Returns
   * false in a transaction or a script, whose unit must stay whole.
   */
  endUnitEarly(): boolean {
    const { context, feed } = this.#engine;
    if (context.session.deniesBlocking) return false;
    if (feed !== undefined) this.#endUnit(feed);
    return true;
  }

  /**
   * If the command touches arbitrary keys, as SCAN does when it deletes expired keys, its changes
   * are not wrapped in MULTI.
   */
  #endUnit(feed: Feed): void {
    const { command, session } = this.#engine.context;
    const hasFed = feed.unitEnds((command.flags & commandFlags.touchesArbitraryKeys) === 0);
    if (hasFed) this.#engine.fed.notify(session);
  }
}
