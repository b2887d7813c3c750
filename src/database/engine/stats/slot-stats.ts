/**
 * Per-slot command costs for CLUSTER SLOT-STATS, collected while `cluster-slot-stats-enabled` is
 * on.
 *
 * (1) Each command of a transaction counts separately. Commands called by a script are charged to
 *     the slot of the script's declared keys.
 * (2) `network-bytes-in` counts the request, encoded as a RESP array. `network-bytes-out` counts
 *     the reply to the client.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import { integerLength } from '../../../common/base/number.ts';
import type { Args } from '../args.ts';
import type { Config } from '../config/config.ts';

const slotMetrics = ['cpu-usec', 'network-bytes-in', 'network-bytes-out'] as const;
export type SlotMetric = (typeof slotMetrics)[number];

/** The bytes of a RESP header other than its digits: the type byte and CRLF. */
const headerBytes = 3;
const lineEndBytes = 2;

export class SlotStats {
  /** For each slot, its metrics in the order of `slotMetrics`. */
  readonly #sums = new Float64Array(slotCount * slotMetrics.length);

  add(slot: number, us: number, args: Args, replyBytes: number): void {
    const at = slot * slotMetrics.length;
    this.#sums[at] += us;
    this.#sums[at + 1] += requestBytes(args);
    this.#sums[at + 2] += replyBytes;
  }

  of(slot: number, metric: SlotMetric): number {
    return Math.round(this.#sums[slot * slotMetrics.length + slotMetrics.indexOf(metric)]);
  }

  /** Resets the slots from `first` to `last`, inclusive. */
  reset(first = 0, last = slotCount - 1): void {
    this.#sums.fill(0, first * slotMetrics.length, (last + 1) * slotMetrics.length);
  }
}

function requestBytes(args: Args): number {
  let bytes = headerBytes + integerLength(args.count);
  for (let i = 0; i < args.count; i++) {
    const length = args.length(i);
    bytes += headerBytes + integerLength(length) + length + lineEndBytes;
  }
  return bytes;
}

/**
 * Returns the metrics that `cluster-slot-stats-enabled` selects. Its `mem` flag selects no metric.
 */
export function enabledMetrics(config: Config): SlotMetric[] {
  const flags = config.flags('cluster-slot-stats-enabled');
  return slotMetrics.filter(
    (metric) => flags.includes('yes') || flags.includes(metric === 'cpu-usec' ? 'cpu' : 'net'),
  );
}
