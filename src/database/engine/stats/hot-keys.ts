/**
 * HOTKEYS: attributes the CPU time and network bytes of commands to keys.
 *
 *   active    ──▶ each command runs individually and its cost is split among its keys
 *   inactive  ──▶ nothing is measured
 *
 * (1) Each command of a transaction counts separately. Commands called by a script are charged to
 *     the script's declared keys.
 * (2) The tables that sum time and bytes have `countersPerKey` entries for each key to be reported.
 *     Key names longer than `nameBytesMax` are ignored. Tracking therefore uses at most a few
 *     megabytes.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Args } from '../args.ts';
import type { Command } from '../command.ts';
import { findKeys, KeyPositions } from '../registry/key-specs.ts';
import { HeavyKeys } from './heavy-keys.ts';

/** Tracking more keys than were requested makes the sums more accurate. */
const countersPerKey = 10;
const nameBytesMax = 4096;

export interface HotKeysOptions {
  readonly tracksTime: boolean;
  readonly tracksBytes: boolean;
  /** The number of keys to report. */
  readonly count: number;
  /** 0 means until stopped. */
  readonly durationMs: number;
  /** One in `ratio` commands is sampled. */
  readonly ratio: number;
  /** Undefined means all slots. */
  readonly slots: ReadonlySet<number> | undefined;
  readonly startMs: number;
}

/** The total time and bytes of a set of commands. */
export interface Cost {
  us: number;
  bytes: number;
}

/** The cost of one command. */
export interface KeyedCost extends Readonly<Cost> {
  /** The hash slot of the command's keys, or -1 if the slot was not computed. */
  readonly slot: number;
}

export class HotKeys {
  readonly options: HotKeysOptions;
  readonly byTime: HeavyKeys;
  readonly byBytes: HeavyKeys;
  readonly all: Cost = { us: 0, bytes: 0 };
  /** The cost of all commands in the selected slots, and of those among them that were sampled. */
  readonly selected: Cost = { us: 0, bytes: 0 };
  readonly sampled: Cost = { us: 0, bytes: 0 };
  /** Microseconds that the tracking itself has taken. */
  overheadUs = 0;
  /** Undefined while tracking is active. */
  #endMs: number | undefined;
  readonly #random: Prng;
  readonly #keys = new KeyPositions();

  constructor(options: HotKeysOptions, random: Prng) {
    this.options = options;
    this.#random = random;
    const places = options.count * countersPerKey;
    this.byTime = new HeavyKeys(options.tracksTime ? places : 0);
    this.byBytes = new HeavyKeys(options.tracksBytes ? places : 0);
  }

  isActive(nowMs: number): boolean {
    const { durationMs, startMs } = this.options;
    if (durationMs > 0 && nowMs >= startMs + durationMs) this.end(startMs + durationMs);
    return this.#endMs === undefined;
  }

  end(atMs: number): void {
    this.#endMs ??= atMs;
  }

  durationMs(nowMs: number): number {
    return (this.#endMs ?? nowMs) - this.options.startMs;
  }

  ran(command: Command, args: Args, { bytes, slot, us }: KeyedCost): void {
    const keys = this.#keys;
    findKeys(command, args, keys);
    if (keys.count === 0) return;
    const { ratio, slots } = this.options;
    add(this.all, us, bytes);
    if (slots !== undefined && !slots.has(slot)) return;
    add(this.selected, us, bytes);
    if (ratio > 1 && this.#random.below(ratio) > 0) return;
    add(this.sampled, us, bytes);
    for (let i = 0; i < keys.count; i++) {
      const at = keys.indexes[i];
      if (args.length(at) <= nameBytesMax) {
        this.#add(args.text(at), us / keys.count, bytes / keys.count);
      }
    }
  }

  #add(name: string, us: number, bytes: number): void {
    const { tracksBytes, tracksTime } = this.options;
    if (tracksTime) this.byTime.add(name, us);
    if (tracksBytes) this.byBytes.add(name, bytes);
  }
}

function add(effort: Cost, us: number, bytes: number): void {
  effort.us += us;
  effort.bytes += bytes;
}
