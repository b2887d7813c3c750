/**
 * The stream of write commands that the source of a slot migration sends to the target. It contains
 * only writes to the migrating slots.
 *
 * (1) A unit is the set of writes made by one command, script or transaction. The target need not
 *     apply a unit atomically, because it hides the imported keys until the migration is complete.
 * (2) Commands without a key in these slots are dropped, except SELECT. A command that flushes the
 *     database ends the migration.
 * (3) Some changes to a stream are propagated as a PING, whose argument contains the key.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { RequestParser } from '../../../common/resp/request-parser.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import { FeedStream } from '../../../database/engine/feed.ts';
import { findKeys, KeyPositions } from '../../../database/engine/registry/key-specs.ts';
import { producedMark, readProduced } from '../../../storage/values/stream/produced-text.ts';

type SlotStreamEngine = Pick<Engine, 'keyspace' | 'registry'>;

export class SlotStream extends FeedStream {
  readonly #engine: SlotStreamEngine;
  readonly #slots: ReadonlySet<number>;
  readonly #parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  readonly #positions = new KeyPositions();
  /** Bytes before this offset have already been filtered. */
  #sortedTo = 0;

  constructor(engine: SlotStreamEngine, slots: readonly number[]) {
    super(engine.keyspace);
    this.#engine = engine;
    this.#slots = new Set(slots);
  }

  override unitEnds(): boolean {
    const hasEnded = super.unitEnds(false);
    if (hasEnded) this.#sort();
    return hasEnded;
  }

  override taken(count: number): void {
    super.taken(count);
    this.#sortedTo -= count;
  }

  #sort(): void {
    const { bytes, length } = this;
    let to = this.#sortedTo;
    for (let at = to; at < length;) {
      const count = this.#parser.next(bytes, at, length);
      const next = this.#parser.position;
      if (this.#isWanted(count)) {
        if (to < at) bytes.copyWithin(to, at, next);
        to += next - at;
      }
      at = next;
    }
    this.length = to;
    this.#sortedTo = to;
  }

  /** Returns true if the request that was just parsed should be sent to the target. */
  #isWanted(count: number): boolean {
    const { bounds, source: bytes } = this.#parser;
    const { registry } = this.#engine;
    const found = registry.find(bytes, bounds[0], bounds[1]);
    if (found === undefined) return false;
    const isWhole = found.subcommandNames === undefined || count === 1;
    const command = isWhole ? found : registry.findSubcommand(found, bytes, bounds[2], bounds[3]);
    if (command === undefined) return false;
    if (command.name === 'select') return true;
    if (command.name === 'ping' && count === 2) {
      return this.#changesStream(latin1(bytes, bounds[2], bounds[3]));
    }
    findKeys(command, { bytes, bounds, count }, this.#positions);
    if (this.#positions.count === 0) return false;
    const at = 2 * this.#positions.indexes[0];
    return this.#slots.has(keySlot(bytes, bounds[at], bounds[at + 1]));
  }

  /** See (3). */
  #changesStream(text: string): boolean {
    if (!text.startsWith(producedMark)) return false;
    const key = readProduced(text.slice(producedMark.length))?.key;
    return key !== undefined && this.#slots.has(keySlot(key, 0, key.length));
  }
}
