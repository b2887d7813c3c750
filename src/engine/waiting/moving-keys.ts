/**
 * Keys that MIGRATE is transferring. A command that writes one of them waits until the transfer
 * succeeds or fails. Reads of these keys, and commands on other keys, are not affected.
 */

import { latin1, textBytesMax } from '../../base/bytes.ts';
import type { Args } from '../args.ts';
import type { Command } from '../command.ts';
import type { ServerGates } from '../gates/gates.ts';
import { findKeys, KeyPositions, type Request } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';

export class MovingKeys {
  /** Entries have the form `database:key`. */
  readonly #names = new Set<string>();
  readonly #positions = new KeyPositions();
  readonly #gates: ServerGates;

  constructor(gates: ServerGates) {
    this.#gates = gates;
  }

  begin(database: number, names: readonly string[]): void {
    for (const name of names) this.#names.add(`${database}:${name}`);
    this.#gates.set('moving', true);
  }

  end(database: number, names: readonly string[]): void {
    for (const name of names) this.#names.delete(`${database}:${name}`);
    this.#gates.set('moving', this.#names.size > 0);
  }

  has(database: number, name: string): boolean {
    return this.#names.has(`${database}:${name}`);
  }

  /**
   * Returns true if the command, or the transaction that it executes, may write a migrating key.
   */
  concerns({ database, transaction }: Session, command: Command, args: Args): boolean {
    if (transaction === undefined) return this.#isChanged(database, command, args);
    if (command.name !== 'exec') return false;
    const { queue } = transaction;
    return queue.commands.some((queued, i) => this.#isChanged(database, queued, queue.at(i)));
  }

  #isChanged(database: number, command: Command, request: Request): boolean {
    const isScript = command.group === 'scripting';
    if (!command.isWrite && !isScript) return false;
    const positions = this.#positions;
    findKeys(command, request, positions);
    // A command that declares no keys might write any key.
    if (positions.count === 0) return true;
    const { bounds, bytes } = request;
    for (let i = 0; i < positions.count; i++) {
      const at = 2 * positions.indexes[i];
      if (bounds[at + 1] - bounds[at] > textBytesMax) return true;
      if (this.#names.has(`${database}:${latin1(bytes, bounds[at], bounds[at + 1])}`)) return true;
    }
    return false;
  }
}
