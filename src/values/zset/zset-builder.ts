/**
 * Builds a sorted set from several inputs. Members and their running scores are collected in a hash
 * table and sorted at the end. Each member is stored with its score in a memory block called a
 * record. The result is also a record, which holds a database key and the finished sorted set.
 *
 *   begin() ──▶ find, then add, setScore or remove, as often as needed ──▶ finish() ──▶ a record
 *
 * (1) The builder owns the table and the members' records between `begin` and `finish`.
 * (2) `add`, `setScore` and `remove` apply to the member last passed to `find`.
 */
import type { Arena } from '../../memory/arena.ts';
import type { Hasher } from '../../structures/hasher.ts';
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
  readonly #hasher: Hasher;
  readonly #records: Records;
  readonly #zsets: Zsets;
  #table = 0;
  #hash = 0;
  #record = 0;

  constructor(host: ValueHost, records: Records, zsets: Zsets) {
    this.#arena = host.arena;
    this.#tables = host.tables;
    this.#hasher = host.hasher;
    this.#records = records;
    this.#zsets = zsets;
  }

  begin(): void {
    this.#table = this.#tables.create();
  }

  /** The number of members collected so far. */
  get count(): number {
    return this.#tables.count(this.#table);
  }

  find(bytes: Uint8Array, start: number, end: number): boolean {
    this.#hash = this.#hasher.hash(bytes, start, end);
    this.#record = this.#tables.find(this.#table, this.#hash, bytes, start, end);
    if (this.#record === 0) return false;
    this.score = memberScore(this.#arena, this.#record);
    return true;
  }

  /** Adds the member that the last call of `find` did not find. */
  add(score: number, bytes: Uint8Array, start: number, end: number): void {
    const record = createMember(this.#arena, score, bytes, start, end);
    this.#tables.insert(this.#table, this.#hash, record);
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
    const root = this.#zsets.adoptTable(this.#table);
    return this.#records.createCollection(key, start, end, types.zset, encodings.skiplist, root);
  }
}
