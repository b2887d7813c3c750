/**
 * Decides which units of a ledger can be replayed safely, and why the others cannot. A ledger is a
 * file of the writes that a server lost when its history diverged from that of its new primary
 * (ledger-file.ts). A unit is one command or transaction in that file.
 *
 *   SET a 1 ∙ SET b 2 ∙ MULTI b c EXEC ∙ SET d 3        three groups: a ∙ b and c ∙ d
 *
 * Units that share a key, directly or transitively, form a *group*. They depend on each other, so
 * either all of them are replayed or none.
 *
 * (1) A group is safe if none of its keys has changed since the divergence. Changes made by earlier
 *     replays from the same replication stream do not count. If the tracking of changed keys does
 *     not go back to the divergence, the group is safe only if none of its keys exists.
 * (2) A write is never replayed twice, even if it appears in several ledgers.
 * (3) A ledger can have millions of units and keys, so both are numbers rather than objects.
 */

import type { KeptRequest } from '../../../database/engine/args.ts';
import type { Command } from '../../../database/engine/command.ts';
import { findKeys, KeyPositions } from '../../../database/engine/registry/key-specs.ts';
import type { Hasher } from '../../../storage/structures/hasher.ts';
import { IntRows } from '../../../storage/structures/int-rows.ts';
import { NameMap } from '../../../storage/structures/name-map.ts';
import type { Ancestors } from './ancestors.ts';
import type { ChangedKeys, MayHaveChanged } from './changed-keys.ts';
import type { LedgerContent } from './ledger-file.ts';
import { type Range, ReplayedWrites, rangesMax } from './replayed-writes.ts';

/**
 * The verdicts on a key, from best to worst. A group gets the worst verdict of its keys.
 *
 *   safe      the key's writes can be replayed; see (1)
 *   unknown   the key might have changed since the divergence
 *   changed   the key has changed since the divergence
 *   moved     another cluster node owns the key
 */
export const verdicts = ['safe', 'unknown', 'changed', 'moved'] as const;
export type Verdict = (typeof verdicts)[number];

export interface LostKey {
  readonly database: number;
  readonly name: Uint8Array;
}

// The fields of a key. Verdicts are stored as indexes into `verdicts`.
const ownVerdictField = 0;
/** The key that this one's group was merged into, or 0 if it stands for its group (union-find). */
const parentField = 1;
const groupVerdictField = 2;
/** One more than the last unit that writes the key and is not present, or 0. */
const lastUnitField = 3;
const keyFields = 4;

/** One of the unit's keys, or 0. */
const keyColumn = 0;
const writesColumn = 1;
/**
 * 1 if the data set already includes the unit. Either the unit has been replayed, or the data
 * descends from a replication stream that contained it.
 */
const presentColumn = 2;
const unitColumns = 3;

const changedRank = verdicts.indexOf('changed');
const movedRank = verdicts.indexOf('moved');

type VisitWrite = (command: Command, request: KeptRequest, database: number) => void;

export interface ReplayHost {
  readonly replayed: ReplayedWrites;
  readonly ancestors: Ancestors;
  readonly changed: ChangedKeys;
  readonly hasher: Hasher;
  /** Returns the request's command if it is a write that can be replayed. */
  writeOf(request: KeptRequest, database: number): Command | undefined;
  /** Returns the database that COPY or MOVE writes, if the request names one that exists. */
  destinationOf(command: Command, request: KeptRequest): number | undefined;
  hasKey(database: number, name: Uint8Array): boolean;
  /** Returns true if the key still has the value that a replay of stream `id` produced. */
  isOurs(database: number, name: Uint8Array, id: string): boolean;
  /** Returns true if the request belongs to another cluster node. */
  isElsewhere(command: Command, request: KeptRequest): boolean;
}

export class ReplayPlan {
  /**
   * True if a unit that is not present has a command that names no keys but can change any key,
   * such as FLUSHALL. All units then depend on it, and share one verdict.
   */
  isWide = false;
  /** The number of write commands. */
  writes = 0;
  readonly #content: LedgerContent;
  readonly #host: ReplayHost;
  readonly #mayHaveChanged: MayHaveChanged | undefined;
  readonly #units = new IntRows(unitColumns);
  readonly #keys: NameMap;
  readonly #positions = new KeyPositions();
  readonly #sharedRank: number = 0;

  constructor(content: LedgerContent, host: ReplayHost) {
    this.#content = content;
    this.#host = host;
    this.#mayHaveChanged = content.divergedAt && host.changed.after(content.divergedAt);
    this.#keys = new NameMap(host.hasher, keyFields);
    while (this.#units.length < content.units) this.#plan(this.#units.add());
    for (let unit = 0; this.isWide && unit < content.units; unit++) {
      if (this.#stateOf(unit) !== 'present') this.#sharedRank = this.#rankOfUnit(unit);
    }
  }

  /** Keys are numbered from 1 to `keys`. */
  get keys(): number {
    return this.#keys.size;
  }

  keyAt(key: number): LostKey {
    const keys = this.#keys;
    const name = keys.names.subarray(keys.startOf(key), keys.endOf(key));
    return { database: keys.scopeOf(key), name };
  }

  /**
   * Returns the verdict on the key's group, or `present` if the data has all of the key's writes.
   */
  stateOfKey(key: number): Verdict | 'present' {
    return this.#keys.get(key, lastUnitField) === 0 ? 'present' : verdicts[this.#rankOfKey(key)];
  }

  /** Returns the verdict on the key, regardless of its group. */
  ownVerdictOf(key: number): Verdict {
    return verdicts[this.#keys.get(key, ownVerdictField)];
  }

  /** Returns the replication ID of the last write to a key that is not present. */
  streamOf(key: number): string | undefined {
    return this.#content.positionOf(this.#keys.get(key, lastUnitField) - 1)?.id;
  }

  /** Returns the key that stands for the group of `key`. */
  groupOf(key: number): number {
    const keys = this.#keys;
    let root = key;
    while (keys.get(root, parentField) !== 0) root = keys.get(root, parentField);
    // Path compression.
    for (let each = key; each !== root;) {
      const next = keys.get(each, parentField);
      keys.set(each, parentField, root);
      each = next;
    }
    return root;
  }

  /** Counts the write commands by verdict. Those that the data includes count as `present`. */
  sums(): Record<Verdict | 'present', number> {
    const sums = { safe: 0, unknown: 0, changed: 0, moved: 0, present: 0 };
    for (let unit = 0; unit < this.#units.length; unit++) {
      sums[this.#stateOf(unit)] += this.#units.get(unit, writesColumn);
    }
    return sums;
  }

  /**
   * Returns the units to replay. By default these are the safe units. With `isAll`, a unit is left
   * out only if it is already applied, or if its group has a key that another cluster node owns.
   * `groups` restricts the result to those groups.
   */
  chosen(isAll: boolean, groups?: ReadonlySet<number>): Int32Array {
    const chosen = new Int32Array(this.#units.length);
    let count = 0;
    for (let unit = 0; unit < chosen.length; unit++) {
      const key = this.#units.get(unit, keyColumn);
      if (groups !== undefined && (key === 0 || !groups.has(this.groupOf(key)))) continue;
      const state = this.#stateOf(unit);
      if (isAll ? state !== 'present' && state !== 'moved' : state === 'safe')
        chosen[count++] = unit;
    }
    return chosen.subarray(0, count);
  }

  /** Visits the units' write commands. A request is valid only during its visit. */
  eachWrite(units: Int32Array, visit: VisitWrite): void {
    const visitRequest = (request: KeptRequest, database: number): void => {
      const command = this.#host.writeOf(request, database);
      if (command !== undefined) visit(command, request, database);
    };
    for (const unit of units) this.#content.eachRequest(unit, visitRequest);
  }

  /**
   * Returns the ranges of stream offsets to record as replayed when the units are run, or undefined
   * if there are too many.
   */
  rangesOf(units: Int32Array): ReplayedWrites | undefined {
    const content = this.#content;
    const done = new ReplayedWrites();
    const ranges = new Map<string, Range[]>();
    let count = 0;
    for (const unit of units) {
      content.eachRepeat(unit, (line) => done.read(line));
      const position = content.positionOf(unit);
      if (position === undefined) continue;
      const own = ranges.get(position.id) ?? [];
      if (own.length === 0) ranges.set(position.id, own);
      const before = unit === 0 ? undefined : content.positionOf(unit - 1);
      const from = before?.id === position.id ? before.offset : position.offset - 1;
      const open = own.at(-1);
      if (open?.to === from) own[own.length - 1] = { from: open.from, to: position.offset };
      else if (++count > rangesMax) return undefined;
      else own.push({ from, to: position.offset });
    }
    for (const [id, own] of ranges) done.add(id, own);
    return done.isFull ? undefined : done;
  }

  #stateOf(unit: number): Verdict | 'present' {
    return this.#units.get(unit, presentColumn) === 1
      ? 'present'
      : verdicts[this.#rankOfUnit(unit)];
  }

  #rankOfUnit(unit: number): number {
    const key = this.#units.get(unit, keyColumn);
    if (key !== 0) return this.#rankOfKey(key);
    return Math.max(this.#sharedRank, this.#units.get(unit, writesColumn) > 0 ? changedRank : 0);
  }

  #rankOfKey(key: number): number {
    return Math.max(this.#sharedRank, this.#keys.get(this.groupOf(key), groupVerdictField));
  }

  #plan(unit: number): void {
    const isPresent = this.#isPresent(unit);
    const positions = this.#positions;
    let first = 0;
    let writes = 0;
    let hasKeyless = false;
    this.#content.eachRequest(unit, (request, database) => {
      const command = this.#host.writeOf(request, database);
      if (command === undefined) return;
      writes++;
      findKeys(command, request, positions);
      hasKeyless ||= positions.count === 0;
      this.isWide ||= positions.count === 0 && !isPresent && command.group !== 'scripting';
      const isElsewhere = this.#host.isElsewhere(command, request);
      const destination = this.#host.destinationOf(command, request);
      // The last key of COPY or MOVE counts once more, in the database that the command names.
      const count = positions.count + (destination === undefined ? 0 : 1);
      for (let i = 0; i < count; i++) {
        const scope = i < positions.count ? database : (destination as number);
        const at = 2 * positions.indexes[Math.min(i, positions.count - 1)];
        const [start, end] = [request.bounds[at], request.bounds[at + 1]];
        const key =
          this.#keys.find(scope, request.bytes, start, end) ||
          this.#keys.add(scope, request.bytes, start, end);
        if (isElsewhere) this.#judge(key, movedRank);
        // A unit that is already applied does not join its keys into a group.
        if (isPresent) continue;
        if (this.#keys.get(key, lastUnitField) === 0)
          this.#judge(key, verdicts.indexOf(this.#verdictFor(key, unit)));
        this.#keys.set(key, lastUnitField, unit + 1);
        if (first === 0) first = key;
        else this.#join(first, key);
      }
    });
    if (hasKeyless && first !== 0) this.#worsen(first, changedRank);
    this.writes += writes;
    this.#units.set(unit, keyColumn, first);
    this.#units.set(unit, writesColumn, writes);
    this.#units.set(unit, presentColumn, isPresent ? 1 : 0);
  }

  /** Implements invariant (2). */
  #isPresent(unit: number): boolean {
    const { ancestors, replayed } = this.#host;
    const position = this.#content.positionOf(unit);
    let isPresent =
      position !== undefined &&
      (ancestors.has(position) || replayed.has(position.id, position.offset));
    this.#content.eachRepeat(unit, (line) => {
      isPresent ||= replayed.hasAnyOf(line);
    });
    return isPresent;
  }

  #judge(key: number, rank: number): void {
    if (rank <= this.#keys.get(key, ownVerdictField)) return;
    this.#keys.set(key, ownVerdictField, rank);
    this.#worsen(key, rank);
  }

  #worsen(key: number, rank: number): void {
    if (rank > this.#rankOfKey(key)) this.#keys.set(this.groupOf(key), groupVerdictField, rank);
  }

  #join(one: number, other: number): void {
    const root = this.groupOf(one);
    const part = this.groupOf(other);
    if (root === part) return;
    this.#worsen(root, this.#rankOfKey(part));
    this.#keys.set(part, parentField, root);
  }

  /** Implements invariant (1). */
  #verdictFor(key: number, unit: number): Verdict {
    const { database, name } = this.keyAt(key);
    const mayConflict = this.#mayHaveChanged?.(database, name) ?? this.#host.hasKey(database, name);
    if (!mayConflict) return 'safe';
    if (this.#host.isOurs(database, name, this.#content.positionOf(unit)?.id ?? '')) return 'safe';
    return this.#mayHaveChanged === undefined ? 'unknown' : 'changed';
  }
}
