/**
 * Holds the state that is needed to replay lost writes safely. Lost writes are writes that a server
 * discarded because its history had diverged from its new primary's. The state records which writes
 * were replayed, which keys have changed since the divergence, and which replication streams the
 * data descends from. The state belongs to the data set, and is saved and replicated with the data:
 *
 *   in RDB files and full syncs    as aux fields
 *   in the stream and the AOF      as arguments of PING, which Redis and Valkey ignore
 */
import { latin1 } from '../../../common/base/bytes.ts';
import type { KeyObservers } from '../../../storage/keyspace/observers.ts';
import { Ancestors } from './ancestors.ts';
import { ChangedKeys } from './changed-keys.ts';
import { replayMark, type StreamPosition } from './lost-writes.ts';
import { ReplayedWrites } from './replayed-writes.ts';

/** An RDB aux field: its name and its value, as Latin-1 text. */
export type Memo = readonly [name: string, text: string];

interface ReplayedValue {
  /** The replication ID of the replayed writes. */
  readonly id: string;
  readonly digest: string;
}

export const replayedValuesMax = 10_000;
const changedMark = 'starling:changed ';
const divergedMark = 'starling:parted ';
const ancestorMark = 'starling:ancestor ';

export class DivergenceState {
  readonly replayed = new ReplayedWrites();
  readonly changed = new ChangedKeys();
  readonly ancestors = new Ancestors();
  /**
   * Digests of the values that replays produced, indexed by database and key. A key is included
   * only if the replay plan (replay-plan.ts) judged its writes safe to replay.
   */
  readonly #made = new Map<string, ReplayedValue>();
  readonly #observers: KeyObservers;

  /**
   * Changed keys are tracked through `observers`, from the first time that a replica is promoted.
   */
  constructor(observers: KeyObservers) {
    this.#observers = observers;
  }

  #watch(): void {
    if (this.changed.isOn) this.#observers.add(this.changed);
    else this.#observers.remove(this.changed);
  }

  /**
   * Records a value produced by a replay. As long as the key keeps this value, a later replay of
   * writes with the same replication ID does not treat the key as changed.
   */
  made(database: number, key: Uint8Array, value: ReplayedValue): void {
    const name = `${database}:${latin1(key, 0, key.length)}`;
    this.#made.delete(name);
    this.#made.set(name, value);
    if (this.#made.size <= replayedValuesMax) return;
    const [first] = this.#made.keys();
    this.#made.delete(first);
  }

  /** Returns the digest of the key's value after the last replay of stream `id`. */
  replayedDigest(database: number, key: Uint8Array, id: string): string | undefined {
    const value = this.#made.get(`${database}:${latin1(key, 0, key.length)}`);
    return value?.id === id ? value.digest : undefined;
  }

  /** The state as RDB aux fields. */
  get memos(): Memo[] {
    return [
      ...this.replayed.lines.map((line) => ['starling-replayed', line] as const),
      ...this.changed.texts.map((text) => ['starling-changed', text] as const),
      ...this.ancestors.lines.map((line) => ['starling-ancestor', line] as const),
    ];
  }

  /** The state as PING arguments. */
  get pings(): string[] {
    return [
      ...this.replayed.lines.map((line) => replayMark + line),
      ...this.changed.texts.map((text) => changedMark + text),
      ...this.ancestorPings,
    ];
  }

  take([name, text]: Memo): void {
    if (name === 'starling-replayed') this.replayed.read(text);
    else if (name === 'starling-changed') this.changed.read(text);
    else if (name === 'starling-ancestor') this.ancestors.read(text);
    this.#watch();
  }

  /** Handles the argument of a PING from the primary or the AOF. */
  readAnnotation(text: string): void {
    if (text.startsWith(replayMark)) this.replayed.read(text.slice(replayMark.length));
    else if (text.startsWith(changedMark)) this.changed.read(text.slice(changedMark.length));
    else if (text.startsWith(ancestorMark)) this.ancestors.read(text.slice(ancestorMark.length));
    else if (text.startsWith(divergedMark)) this.changed.parted(text.slice(divergedMark.length));
    this.#watch();
  }

  /**
   * Records a stream position from which other servers' histories may diverge from ours. Returns
   * the PING arguments that announce the position.
   */
  part(position: StreamPosition): string[] {
    this.changed.begin(position);
    this.#watch();
    return [`${divergedMark}${position.id}:${position.offset}`, ...this.ancestorPings];
  }

  get ancestorPings(): string[] {
    return this.ancestors.lines.map((line) => ancestorMark + line);
  }

  /** Replaces the state with the one in `memos`, the aux fields of a newly loaded data set. */
  become(memos: readonly Memo[]): void {
    this.replayed.clear();
    this.changed.clear();
    this.ancestors.clear();
    this.#made.clear();
    this.#watch();
    for (const memo of memos) this.take(memo);
  }
}
