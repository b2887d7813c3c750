/**
 * The keys that MIGRATE is transferring. Redis blocks all clients during a transfer. Here only the
 * commands that may write these keys wait for it (docs/decisions/scheduling.md).
 *
 * Which commands wait is a prediction, and a wrong one cannot lose a write: the keyspace reports
 * what is really written, and MIGRATE does not delete a key that has changed during its transfer.
 */
import { latin1, textBytesMax } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import type { KeyObserver } from '../../../storage/keyspace/observers.ts';
import { type Command, commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import { flagsWithin } from '../gates/gate.ts';
import { findKeys, KeyPositions, type Request } from '../registry/key-specs.ts';
import { mayWriteKeys } from '../scheduling/written-keys.ts';
import type { Session } from '../session.ts';

export interface TransferPlan {
  readonly database: number;
  readonly names: ReadonlySet<string>;
  /** The slot of the keys, if that slot is being migrated in a cluster. */
  readonly slot: number | undefined;
  /**
   * True if commands that name another key can change one of these, as they do the destination of a
   * compaction rule. Every write then waits for the transfer.
   */
  readonly hasLinks: boolean;
}

export interface Transfer extends TransferPlan {
  /** The keys that have been written since the transfer began. They must not be deleted. */
  readonly written: Set<string>;
}

export class MovingKeys implements KeyObserver {
  /**
   * Set once a command has had to wait for all transfers. The next MIGRATE then waits for the
   * writes that arrived before it (earlier-writes.ts), or a series of transfers would starve them.
   */
  delaysNextTransfer = false;
  readonly #engine: Engine;
  readonly #transfers = new Set<Transfer>();
  readonly #positions = new KeyPositions();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  begin(plan: TransferPlan): Transfer {
    const transfer = { ...plan, written: new Set<string>() };
    this.#transfers.add(transfer);
    this.delaysNextTransfer = false;
    this.#engine.keyspace.observers.add(this);
    this.#engine.gates.set('moving', true);
    return transfer;
  }

  /** The caller must then retry the waiting commands. */
  end(transfer: Transfer): void {
    this.#transfers.delete(transfer);
    if (this.#transfers.size > 0) return;
    this.#engine.keyspace.observers.remove(this);
    this.#engine.gates.set('moving', false);
  }

  has(database: number, key: Uint8Array, start: number, end: number): boolean {
    return this.#transferOf(key, start, end, database) !== undefined;
  }

  /** Returns true if the request in the context, or the transaction that it executes, must wait. */
  delays(session: Session, command: Command): boolean {
    const { transaction } = session;
    if (transaction !== undefined && command.name !== 'exec') return false;
    const changes = commandFlags.write | commandFlags.mayReplicate;
    if ((flagsWithin(this.#engine, session, command) & changes) === 0) return false;
    if (transaction === undefined) return this.#mayWrite(command, this.#engine.context.args);
    const { queue } = transaction;
    return queue.commands.some((queued, i) => this.#mayWrite(queued, queue.at(i)));
  }

  #mayWrite(command: Command, request: Request): boolean {
    if (!mayWriteKeys(command)) return false;
    const positions = this.#positions;
    findKeys(command, request, positions);
    const { bounds, bytes } = request;
    const at = 2 * positions.indexes[0];
    const ownSlot = positions.count > 0 ? keySlot(bytes, bounds[at], bounds[at + 1]) : undefined;
    // A script or a module command can write any key, and cannot wait once it has begun. It waits
    // for every transfer, except one from another slot that is being migrated. If it then does
    // write such a key, that call is refused, as it would be after the transfer.
    const isProgram = command.group === 'scripting' || command.group === 'module';
    for (const { hasLinks, slot } of this.#transfers) {
      const isElsewhere = slot !== undefined && ownSlot !== undefined && slot !== ownSlot;
      if (isElsewhere || !(isProgram || hasLinks || positions.count === 0)) continue;
      this.delaysNextTransfer = true;
      return true;
    }
    return this.isNamedBy(command, request);
  }

  /**
   * Returns true if the request names a moving key. Databases are not compared, because COPY, MOVE
   * and a transaction can write to another one.
   */
  isNamedBy(command: Command, request: Request): boolean {
    const positions = this.#positions;
    findKeys(command, request, positions);
    const { bounds, bytes } = request;
    for (let i = 0; i < positions.count; i++) {
      const at = 2 * positions.indexes[i];
      if (this.#transferOf(bytes, bounds[at], bounds[at + 1]) !== undefined) return true;
    }
    return false;
  }

  #transferOf(key: Uint8Array, start: number, end: number, database?: number) {
    if (this.#transfers.size === 0 || end - start > textBytesMax) return undefined;
    const name = latin1(key, start, end);
    for (const transfer of this.#transfers) {
      const isThere = database === undefined || database === transfer.database;
      if (isThere && transfer.names.has(name)) return transfer;
    }
    return undefined;
  }

  // The keyspace reports every real change, including those that `delays` did not predict.

  changed(database: number, key: Uint8Array, start: number, end: number): void {
    const { context, running } = this.#engine;
    // Expiry is not a write, because the target's copy expires too.
    if (running === undefined || !context.command.isWrite) return;
    this.#transferOf(key, start, end, database)?.written.add(latin1(key, start, end));
  }

  flushing(): void {}

  swapping(): void {
    this.loaded();
  }

  loaded(): void {
    for (const { names, written } of this.#transfers) for (const name of names) written.add(name);
  }
}
