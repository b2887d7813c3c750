/**
 * Walks over streams and the values of unknown modules, checking their structure without building
 * them.
 */
import { latin1 } from '../../common/base/bytes.ts';
import { ModuleInput } from '../../database/persistence/rdb/module-codec.ts';
import { type RdbInput, RdbString } from '../../database/persistence/rdb/rdb-input.ts';
import { type RdbType, valueTypes } from '../../database/persistence/rdb/types.ts';
import { acceptListpack } from '../../storage/structures/listpack-check.ts';
import type { RdbSource } from './source.ts';

const timeBytes = 8;
const streamIdBytes = 16;

export class OtherValues {
  readonly #source: RdbSource;
  readonly #input: RdbInput;
  readonly #text = new RdbString();

  constructor(source: RdbSource) {
    this.#source = source;
    this.#input = source.input;
  }

  /** Returns true if this class can skip values of the given RDB type. */
  has(type: number): boolean {
    return type === valueTypes.module || isStream(type);
  }

  skip(type: RdbType): void {
    if (type === valueTypes.module) {
      this.#count();
      this.skipModule();
    } else {
      this.#skipStream(type);
    }
  }

  /** Skips a module's value or auxiliary data. The module ID must already have been read. */
  skipModule(): void {
    const items = new ModuleInput(this.#input);
    do this.#source.read(() => items.item());
    while (items.lastItem !== undefined);
  }

  #skipStream(type: RdbType): void {
    for (let left = this.#count('Stream listpacks len loading failed.'); left > 0; left--) {
      const idBytes = this.#string(
        'Stream master ID loading failed: invalid encoding or I/O error.',
      );
      if (idBytes !== streamIdBytes) {
        this.#source.fail('Stream node key entry is not the size of a stream ID');
      }
      this.#string('Stream listpacks loading failed.');
      const entries = acceptListpack(this.#text);
      if (entries < 0) this.#source.fail('Stream listpack integrity check failed.');
      if (entries === 0) this.#source.fail('Empty listpack inside stream');
    }
    const isFirst = type === valueTypes.streamListpacks;
    // Skip the length and the last ID. Newer RDB types also store the first ID, the maximum deleted
    // ID and the number of entries added.
    for (let i = isFirst ? 3 : 8; i > 0; i--) {
      this.#count('Stream object metadata loading failed.');
    }
    for (let left = this.#count('Stream cgroup count loading failed.'); left > 0; left--) {
      this.#string('Error reading the consumer group name from Stream');
      for (let i = 0; i < 2; i++) this.#count('Stream cgroup ID loading failed.');
      if (!isFirst) this.#count('Stream cgroup offset loading failed.');
      this.#skipConsumers(this.#pending(), type >= valueTypes.streamListpacks3);
      if (type < valueTypes.streamListpacks5) continue;
      for (let ids = this.#count(); ids > 0; ids--) this.#skip(streamIdBytes);
    }
    if (type >= valueTypes.streamListpacks4) this.#skipProducers();
  }

  /** Skips the idempotent producer state: two settings, the producers, and two counters. */
  #skipProducers(): void {
    for (let i = 0; i < 2; i++) this.#count();
    for (let producers = this.#count(); producers > 0; producers--) {
      this.#string();
      for (let messages = this.#count(); messages > 0; messages--) {
        this.#string();
        for (let i = 0; i < 2; i++) this.#count();
      }
    }
    for (let i = 0; i < 2; i++) this.#count();
  }

  /** Reads a group's PEL and returns its IDs. */
  #pending(): ReadonlySet<string> {
    const ids = new Set<string>();
    for (let left = this.#count('Stream PEL size loading failed.'); left > 0; left--) {
      ids.add(this.#streamId('Stream PEL ID loading failed.'));
      this.#skip(timeBytes, 'Stream PEL NACK loading failed.');
      this.#count('Stream PEL NACK loading failed.');
    }
    return ids;
  }

  #skipConsumers(pending: ReadonlySet<string>, withActiveTime: boolean): void {
    for (let left = this.#count('Stream consumers num loading failed.'); left > 0; left--) {
      this.#string('Error reading the consumer name from Stream group.');
      this.#skip(timeBytes, 'Stream short read reading seen time.');
      if (withActiveTime) this.#skip(timeBytes, 'Stream short read reading active time.');
      for (let ids = this.#count('Stream consumer PEL num loading failed.'); ids > 0; ids--) {
        if (!pending.has(this.#streamId('Stream short read reading PEL streamID.'))) {
          this.#source.fail('Consumer entry not found in group global PEL');
        }
      }
    }
  }

  // In the methods below, `ended` is the error message that Redis prints if the file ends before
  // the item has been read in full.

  /** Reads a stream ID and returns it as a string with one character per byte. */
  #streamId(ended: string): string {
    this.#skip(streamIdBytes, ended);
    const { at, bytes } = this.#input;
    return latin1(bytes, at - streamIdBytes, at);
  }

  #count(ended?: string): number {
    return this.#source.read(() => this.#input.length(), ended);
  }

  /** Reads a string and returns its length. */
  #string(ended?: string): number {
    this.#source.read(() => this.#input.string(this.#text), ended);
    return this.#text.length;
  }

  #skip(bytes: number, ended?: string): void {
    this.#source.read(() => this.#input.skip(bytes), ended);
  }
}

function isStream(type: number): boolean {
  switch (type) {
    case valueTypes.streamListpacks:
    case valueTypes.streamListpacks2:
    case valueTypes.streamListpacks3:
    case valueTypes.streamListpacks4:
    case valueTypes.streamListpacks5:
      return true;
    default:
      return false;
  }
}
