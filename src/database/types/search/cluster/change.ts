/**
 * Coordinates a command that changes the search definitions (indexes, aliases, synonyms and
 * dictionaries) in a cluster. To synchronize means to copy the newest definitions to all primaries.
 *
 *   synchronize ──▶ delete the documents (DD) ──▶ run on the leader ──▶ synchronize ──▶ reply
 *
 * (1) The leader is the owner of slot 0. Every change runs on the leader, which serializes
 *     concurrent changes. The client receives the leader's reply.
 * (2) If a shard is unreachable at the start, nothing is changed. The command reports success only
 *     if all shards have the change.
 * (3) An index is dropped only after its documents have been deleted, so that repeating a failed
 *     command finishes the work.
 */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import type { Reply } from '../../../../common/resp/reply.ts';
import type { Handler } from '../../../engine/command.ts';
import type { Context } from '../../../engine/context.ts';
import type { Engine } from '../../../engine/engine.ts';
import { RequestBuilder } from '../../../engine/large-requests/request-builder.ts';
import { fail, ReplyError } from '../../../engine/reply-error.ts';
import type { Primary, Shards } from '../../../engine/shards.ts';
import { catalogOf } from '../catalog/catalog.ts';
import { changeCheckOf } from '../catalog/change-permissions.ts';
import { deletesDocuments, unknownIndex } from '../catalog/index-commands.ts';
import { advanceVersion } from './stamp.ts';
import { building } from './sync-command.ts';
import { type Synchronizer, synchronizerOf } from './synchronizer.ts';

const retryMs = 100;
const attemptsMax = 50;
const ok: Reply = { is: 'simple', text: 'OK' };
const leaderMoving = 'TRYAGAIN Slot 0, whose owner changes the indexes, is moving';

/** Runs a command that changes definitions, on a node of a cluster. */
export function changeDefinitions(ctx: Context, shards: Shards, local: Handler): void {
  const { args, command, engine, session } = ctx;
  const role = shards.roleOf(session);
  if (role !== 'coordinator') {
    if (shards.firstSlot !== 0) fail(leaderMoving);
    const { dirty } = engine.stats;
    local(ctx);
    if (engine.stats.dirty === dirty) return;
    // Dictionary commands rely on automatic propagation. `advanceVersion` propagates a command of
    // its own, which turns automatic propagation off. A dictionary command must therefore be
    // propagated here.
    if (command.name.includes('.dict')) RequestBuilder.of().addRange(args, 0).propagate(ctx);
    advanceVersion(ctx);
    if (role === 'alone') synchronizerOf(engine).markForCheck();
    return;
  }
  if (session.deniesBlocking) {
    fail('ERR A change to the indexes of several shards cannot run in a transaction or script');
  }
  const change = new Change(ctx, shards);
  shards.after(0, () => change.start());
}

class Change {
  readonly #engine: Pick<Engine, 'keyspace'>;
  readonly #shards: Shards;
  readonly #synchronizer: Synchronizer;
  readonly #database: number;
  readonly #words: readonly string[];
  /** The client's user, command and first argument. Empty if the user is unrestricted. */
  readonly #user: readonly string[];
  /** The leader runs the command as the nodes' user, so the client's rights are checked here. */
  readonly #check: (() => void) | undefined;
  readonly #isDrop: boolean;
  readonly #end: (reply: Reply) => void;
  readonly #isAbandoned: () => boolean;
  #attempts = 0;

  constructor(ctx: Context, shards: Shards) {
    const { args, command, db, engine, session } = ctx;
    this.#engine = engine;
    this.#shards = shards;
    this.#synchronizer = synchronizerOf(engine);
    this.#database = db.index;
    this.#words = [command.name, ...args.texts(1)];
    this.#user =
      session.user?.isFree === false ? [session.user.name, ...this.#words.slice(0, 2)] : [];
    this.#check = changeCheckOf(ctx);
    this.#isDrop = command.name.includes('drop');
    this.#end = shards.hold(ctx);
    this.#isAbandoned = () => session.isClosed;
  }

  start(): void {
    const again = () => this.start();
    this.#synchronizer.run(false, (leaders) => {
      if (typeof leaders === 'string') return this.#fail(leaders, again);
      if (leaders.length !== 1) return this.#fail(leaderMoving, again);
      try {
        this.#check?.();
      } catch (error) {
        if (!(error instanceof ReplyError)) throw error;
        return this.#end({ is: 'error', text: error.text });
      }
      if (!this.#isDrop) return this.#runOn(leaders[0], this.#words);
      const [command, name] = this.#words;
      const entry = catalogOf(this.#engine.keyspace).find(this.#database, name);
      if (entry === undefined) {
        const isLenient = command.endsWith('ifx');
        return this.#end(isLenient ? ok : { is: 'error', text: unknownIndex });
      }
      const deletes = deletesDocuments(entry, command, this.#words.slice(2));
      if (typeof deletes === 'string') return this.#end({ is: 'error', text: deletes });
      // PURGE deletes the index's documents on each shard. The second PURGE deletes keys that
      // migrated to a shard after that shard's first PURGE.
      const passes = [...(this.#user.length > 0 ? ['CHECK'] : []), 'PURGE', 'PURGE'];
      this.#purge(deletes ? passes : [], entry.definition.name, () => {
        this.#runOn(leaders[0], [command, entry.definition.name, '_FORCEKEEPDOCS']);
      });
    });
  }

  #purge([pass, ...rest]: readonly string[], index: string, next: () => void): void {
    if (pass === undefined) {
      next();
      return;
    }
    const request = { database: this.#database, words: ['FT._SYNC', pass, index, ...this.#user] };
    this.#synchronizer.requestAll(this.#shards.primaries(), request, (replies) => {
      if (typeof replies === 'string') this.#fail(replies, () => this.start());
      else this.#purge(rest, index, next);
    });
  }

  #runOn(leader: Primary, words: readonly string[]): void {
    leader.send({ database: this.#database, words, isIdempotent: false }, (reply) => {
      if (reply.is !== 'error') return this.#broadcast(reply);
      // If the connection was lost, the leader may have made the change anyway, and the other
      // primaries would lack it.
      if (reply.text.startsWith('CLUSTERDOWN')) this.#synchronizer.markForCheck();
      this.#fail(reply.text, () => this.start());
    });
  }

  #broadcast(reply: Reply): void {
    const skipsScan = this.#words.slice(2).some((word) => asciiUpper(word) === 'SKIPINITIALSCAN');
    this.#synchronizer.run(skipsScan, (outcome) => {
      if (typeof outcome === 'string') this.#fail(outcome, () => this.#broadcast(reply));
      else this.#end(reply);
    });
  }

  /**
   * Retries after TRYAGAIN and READONLY. Any other error is returned to the client. READONLY comes
   * from a primary that has just become a replica.
   */
  #fail(text: string, again: () => void): void {
    // Waiting for an index to be built does not count as an attempt. As on a standalone server, the
    // client waits however long the build takes.
    if (!text.startsWith(building)) this.#attempts++;
    const retries = /^(?:TRYAGAIN|READONLY) /.test(text) && this.#attempts < attemptsMax;
    if (retries && !this.#isAbandoned()) this.#shards.after(retryMs, again);
    else this.#end({ is: 'error', text });
  }
}
