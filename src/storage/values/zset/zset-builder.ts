/**
 * Builds a sorted set from several inputs. Members and their running scores are collected in a hash
 * table and sorted at the end. Each member is stored with its score in a memory block called a
 * record. The result is also a record, which holds a database key and the finished sorted set.
 *
 *   begin() ──▶ add, find, setScore or remove, as often as needed ──▶ finish() ──▶ a record
 *
 * (1) The builder owns the table and the members' records between `begin` and `finish`.
 * (2) `setScore` and `remove` apply to the member last passed to `find`.
 */
import type { Arena } from '../../memory/arena.ts';
import type { Element } from '../../structures/element.ts';
import type { Tables } from '../../structures/table.ts';
import type { Records } from '../records.ts';
import { encodings, types } from '../value.ts';
import type { ValueHost } from '../value-host.ts';
import type { Zsets } from './zset.ts';
import { createMember, memberScore, setMemberScore } from './zset-member.ts';

export class ZsetBuilder {
  /** The score of the member that `find` last found. */
  score = 0;
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #records: Records;
  readonly #zsets: Zsets;
  #table = 0;
  #hash = 0;
  #record = 0;

  constructor(host: ValueHost, records: Records, zsets: Zsets) {
    this.#arena = host.arena;
    this.#tables = host.tables;
    this.#records = records;
    this.#zsets = zsets;
  }

  /** Starts a result with room for `expected` members. It may get more or fewer. */
  begin(expected: number): void {
    this.#table = this.#tables.createFor(this.#tables.canReserve(expected) ? expected : 0);
  }

  /** The number of members collected so far. */
  get count(): number {
    return this.#tables.count(this.#table);
  }

  find(hash: number, { bytes, end, start }: Element): boolean {
    this.#hash = hash;
    this.#record = this.#tables.find(this.#table, this.#hash, bytes, start, end);
    if (this.#record === 0) return false;
    this.score = memberScore(this.#arena, this.#record);
    return true;
  }

  /** Adds a member that is not in the result yet. */
  add(hash: number, { bytes, end, start }: Element, score: number): void {
    const record = createMember(this.#arena, score, bytes, start, end);
    this.#tables.insert(this.#table, hash, record);
  }

  setScore(score: number): void {
    setMemberScore(this.#arena, this.#record, score);
  }

  remove(): void {
    this.#tables.remove(this.#table, this.#hash, this.#record);
    this.#arena.free(this.#record);
  }

  /**
   * Sorts the members and returns a new record for `key`, whose value is the sorted set in the
   * `skiplist` encoding. The record is not added to a database.
   */
  finish(key: Uint8Array, start: number, end: number): number {
    this.#tables.trim(this.#table);
    const root = this.#zsets.adoptTable(this.#table);
    return this.#records.createCollection(key, start, end, types.zset, encodings.skiplist, root);
  }
}
