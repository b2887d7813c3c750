/**
 * Reads keys on both sides, and says what each pair of readings is worth. Two readings of a key
 * that is being written prove nothing: a counter that has lost one increment has the other side's
 * value a moment later.
 *
 * (1) The _horizon_ is the time before which every write has reached both sides. If the sides are
 *     _linked_ by replication, their offsets show it. Otherwise it is assumed to be `settleMs` ago.
 * (2) A sample is proof if the key has not changed on either side since the horizon, or if both
 *     sides were read at the same replication offset.
 */
import { Info } from '../../common/replies/info.ts';
import { bytesOf } from '../../common/replies/reply.ts';
import { Changes } from './changes.ts';
import { absent, type Reading, readKey } from './reading.ts';
import { onBoth, type Side } from './side.ts';
import type { Steps } from './steps.ts';

export type Pair = readonly [Reading, Reading];

export interface Sample {
  readonly pair: Pair;
  /** `quiet` and `simultaneous` are the two cases of (2). */
  readonly worth: 'quiet' | 'simultaneous' | 'nothing';
}

const offsetPollsMax = 4;
const marksMax = 1000;

export class Sampler {
  readonly changes: Changes;
  isLinked = true;
  horizonMs = Number.NEGATIVE_INFINITY;
  readonly #sides: readonly Side[];
  readonly #settleMs: number;
  /** The offsets that one side had reached at some time, and the other has not reached yet. */
  #marks: { atMs: number; offset: number }[] = [];

  constructor(sides: readonly Side[], settleMs: number) {
    this.#sides = sides;
    this.#settleMs = settleMs;
    this.changes = new Changes(
      new Map(sides.flatMap((side) => side.addresses.map((at) => [at, () => side.connect(at)]))),
    );
  }

  async start(): Promise<void> {
    await this.changes.update();
    await this.#advanceHorizon();
  }

  async sample(keys: readonly string[]): Promise<Sample[]> {
    if (keys.length === 0) return [];
    await this.#advanceHorizon();
    const { changes, horizonMs, isLinked } = this;
    const read = isLinked && keys.length === 1 ? readAtOffsets : readKey;
    const [first, second] = await onBoth(this.#sides, (side) =>
      side.read<PlacedReading>(keys, read, absent),
    );
    await changes.update();
    return keys.map((key, i) => {
      const pair = [first[i], second[i]] as const;
      if (changes.isQuiet(key, horizonMs)) return { pair, worth: 'quiet' };
      if (pair[0].offsets && pair[0].offsets === pair[1].offsets)
        return { pair, worth: 'simultaneous' };
      return { pair, worth: 'nothing' };
    });
  }

  async #advanceHorizon(): Promise<void> {
    const atMs = performance.now();
    for (let poll = 0; this.isLinked && this.horizonMs < atMs && poll < offsetPollsMax; poll++) {
      const infos = (await onBoth(this.#sides, (side) => side.infos('replication'))).flat();
      this.isLinked = areLinked(infos) && !this.#sides.some(({ isRaft }) => isRaft);
      const offsets = infos.map(offsetOf);
      if (poll === 0 && this.#marks.length < marksMax)
        this.#marks.push({ atMs, offset: Math.max(...offsets) });
      const reached = Math.min(...offsets);
      this.horizonMs =
        this.#marks.findLast(({ offset }) => offset <= reached)?.atMs ?? this.horizonMs;
      this.#marks = this.#marks.filter(({ offset }) => offset > reached);
    }
    if (!this.isLinked) this.horizonMs = atMs - this.#settleMs;
  }
}

/** True for a primary and its connected replica, or two replicas of one primary. */
function areLinked(infos: readonly Info[]): boolean {
  const links = infos.map((info) => info.text('master_link_status'));
  const [first, second] = infos.map((info) => info.text('master_replid'));
  return infos.length === 2 && first === second && links.includes('up') && !links.includes('down');
}

function offsetOf(info: Info): number {
  return info.number(info.text('role') === 'slave' ? 'slave_repl_offset' : 'master_repl_offset');
}

interface PlacedReading extends Reading {
  /** The replication offset at each step of the read. Absent if it changed during a step. */
  readonly offsets?: string;
}

function* readAtOffsets(key: string): Steps<PlacedReading> {
  const info = ['INFO', 'replication'];
  const steps = readKey(key);
  const offsets: number[] = [];
  let state = steps.next();
  while (!state.done) {
    const replies = yield [info, ...state.value, info];
    const [before, after] = [replies[0], replies.at(-1)].map((reply) =>
      offsetOf(new Info(bytesOf(reply))),
    );
    offsets.push(before === after ? before : Number.NaN);
    state = steps.next(replies.slice(1, -1));
  }
  return offsets.includes(Number.NaN) ? state.value : { ...state.value, offsets: offsets.join() };
}
