/**
 * Copies the cluster's newest search definitions (indexes, aliases, synonyms and dictionaries) to
 * all primaries. This happens before and after each change of the definitions, and when a query
 * finds that the shards' definitions differ. It also happens in the background when the set of
 * primaries changes.
 *
 * (1) Definitions are copied only from nodes that own slots. If a request to a node without slots
 *     fails, the synchronization still succeeds.
 * (2) Copying is idempotent, so any number of nodes may do it at once.
 */
import { latin1 } from '../../../../common/base/bytes.ts';
import type { Reply } from '../../../../common/resp/reply.ts';
import type { Engine } from '../../../engine/engine.ts';
import type { Primary, Shards } from '../../../engine/shards.ts';
import { parseJson } from './snapshot.ts';
import { compareStamps, isStamp, type Stamp, stampOf } from './stamp.ts';

type SynchronizerEngine = Pick<Engine, 'cluster' | 'keyspace'>;

interface State {
  readonly primary: Primary;
  readonly stamp: Stamp;
  readonly firstSlot?: number;
}

/**
 * The callback of a synchronization. On failure, it receives an error message. On success, it
 * receives the primaries that claim to own slot 0, because every change of the definitions must run
 * on the owner of that slot (change.ts).
 */
type Done = (outcome: string | readonly Primary[]) => void;

const retryMs = 1000;

const synchronizers = new WeakMap<SynchronizerEngine, Synchronizer>();

/** The engine must be in a cluster. */
export function synchronizerOf(engine: SynchronizerEngine): Synchronizer {
  if (!synchronizers.has(engine)) synchronizers.set(engine, new Synchronizer(engine));
  return synchronizers.get(engine)!;
}

export class Synchronizer {
  /** The error from the last call of `repair`, or undefined if that call succeeded. */
  lastError: string | undefined;
  readonly #engine: SynchronizerEngine;
  readonly #shards: Shards;
  /**
   * The set of primaries as it was when this node last synchronized them. Undefined if they need to
   * be checked again.
   */
  #members: string | undefined;
  #isRepairing = false;
  #nextCheckMs = 0;

  constructor(engine: SynchronizerEngine) {
    this.#engine = engine;
    this.#shards = engine.cluster!.shards();
  }

  /**
   * Records that some primary may lack the current definitions, so that `watch` synchronizes again.
   */
  markForCheck(): void {
    this.#members = undefined;
  }

  /**
   * Called periodically. Synchronizes if the set of primaries has changed or a check is pending.
   */
  watch(): void {
    const { keyspace } = this.#engine;
    if (this.#shards.firstSlot === undefined || keyspace.nowMs < this.#nextCheckMs) return;
    const primaries = this.#shards.primaries();
    if (primaries.length < 2 || membersOf(primaries) === this.#members) return;
    if (stampOf(keyspace).some((part) => part > 0)) this.repair();
  }

  repair(): void {
    if (this.#isRepairing) return;
    this.#isRepairing = true;
    this.run(false, (outcome) => {
      this.#isRepairing = false;
      this.lastError = typeof outcome === 'string' ? outcome : undefined;
      if (this.#members === undefined) this.#nextCheckMs = this.#engine.keyspace.nowMs + retryMs;
    });
  }

  run(skipsScan: boolean, done: Done): void {
    const primaries = this.#shards.primaries();
    this.#members = membersOf(primaries);
    this.runAmong(primaries, skipsScan, done);
  }

  runAmong(primaries: readonly Primary[], skipsScan: boolean, done: Done): void {
    const finish: Done = (outcome) => {
      if (typeof outcome === 'string') this.markForCheck();
      done(outcome);
    };
    this.requestAll(primaries, { database: 0, words: ['FT._SYNC', 'STATE'] }, (replies) => {
      if (typeof replies === 'string') return finish(replies);
      const states: State[] = [];
      for (const [primary, reply] of replies) {
        const state = parseJson(textOf(reply)) as State | undefined;
        if (!isStamp(state?.stamp)) return finish(named(primary, 'ERR invalid search state'));
        states.push({ ...state, primary });
      }
      this.#copyNewest(states, skipsScan, finish);
    });
  }

  #copyNewest(states: readonly State[], skipsScan: boolean, done: Done): void {
    const owners = states.filter(({ firstSlot }) => firstSlot !== undefined);
    const leaders = owners.filter(({ firstSlot }) => firstSlot === 0).map(({ primary }) => primary);
    const [newest] = owners.sort((a, b) => compareStamps(b.stamp, a.stamp));
    const stale = states.filter(({ stamp }) => newest && compareStamps(stamp, newest.stamp) !== 0);
    if (stale.length === 0) {
      done(leaders);
      return;
    }
    newest.primary.send(
      { database: 0, words: ['FT._SYNC', 'EXPORT'], isIdempotent: true },
      (reply) => {
        if (reply.is === 'error') return done(named(newest.primary, reply.text));
        const words = [
          'FT._SYNC',
          'ADOPT',
          textOf(reply),
          ...(skipsScan ? ['SKIPINITIALSCAN'] : []),
        ];
        const targets = stale.map(({ primary }) => primary);
        this.requestAll(targets, { database: 0, words }, (replies) => {
          done(typeof replies === 'string' ? replies : leaders);
        });
      },
    );
  }

  /**
   * Sends a request to the primaries, and calls `done` with the replies that are not errors. If a
   * primary that owns slots fails, `done` receives that error instead.
   */
  requestAll(
    primaries: readonly Primary[],
    { database, words }: { readonly database: number; readonly words: readonly string[] },
    done: (replies: string | ReadonlyMap<Primary, Reply>) => void,
  ): void {
    const replies = new Map<Primary, Reply>();
    let error: string | undefined;
    let left = primaries.length;
    if (left === 0) this.#shards.after(0, () => done('CLUSTERDOWN Hash slot not served'));
    for (const primary of primaries) {
      primary.send({ database, words, isIdempotent: true }, (reply) => {
        if (reply.is !== 'error') replies.set(primary, reply);
        else if (primary.ownsSlots) error ??= named(primary, reply.text);
        else this.markForCheck();
        if (--left === 0) done(error ?? replies);
      });
    }
  }
}

function membersOf(primaries: readonly Primary[]): string {
  return primaries.map(({ id, ownsSlots }) => `${id} ${ownsSlots}`).join();
}

function textOf(reply: Reply): string {
  return reply.is === 'bulk' ? latin1(reply.bytes, 0, reply.bytes.length) : '';
}

function named({ address }: Primary, error: string): string {
  return error.includes(address) ? error : `${error} (shard ${address})`;
}
