/** The opcodes that precede a key in an RDB file: expiry, idle time, LFU counter and NO-EVICT. */
import { joinInt64 } from '../../../common/base/number.ts';
import { clockOfIdle, lfuClock } from '../../../storage/keyspace/access.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { setAccessClock, setExpiryHalves, setNoEvict } from '../../../storage/values/value.ts';
import { missing, type RdbInput } from './rdb-input.ts';
import { more } from './value-builder.ts';

type Target = Pick<Keyspace, 'arena' | 'clockOfNewKeys' | 'settings'>;

export class KeyMetadata {
  expires = false;
  isNoEvict = false;
  readonly #input: RdbInput;
  #expiryLow = 0;
  #expiryHigh = 0;
  #idleSeconds = -1;
  #frequency = -1;

  constructor(input: RdbInput) {
    this.#input = input;
  }

  readExpiry(isInMs: boolean): number {
    const input = this.#input;
    const bytes = isInMs ? 8 : 4;
    if (!input.has(bytes)) return missing;
    let low = input.int32(0);
    let high = isInMs ? input.int32(4) : 0;
    if (!isInMs) {
      const atMs = low * 1000;
      low = atMs | 0;
      high = Math.floor(atMs / 2 ** 32);
    }
    input.at += bytes;
    // -1 means no expiry.
    this.expires = low !== -1 || high !== -1;
    this.#expiryLow = low;
    this.#expiryHigh = high;
    return more;
  }

  readIdle(): number {
    const seconds = this.#input.length();
    if (seconds < 0) return seconds;
    this.#idleSeconds = seconds;
    return more;
  }

  readFrequency(): number {
    const frequency = this.#input.byte();
    if (frequency < 0) return frequency;
    this.#frequency = frequency;
    return more;
  }

  expiresBefore(nowMs: number): boolean {
    return this.expires && joinInt64(this.#expiryLow, this.#expiryHigh) < nowMs;
  }

  /** Sets the expiry and the LRU or LFU clock of the key that was just read. */
  apply(target: Target, ref: number, nowMs: number): void {
    if (this.expires) setExpiryHalves(target.arena, ref, this.#expiryLow, this.#expiryHigh);
    if (this.isNoEvict) setNoEvict(target.arena, ref, true);
    setAccessClock(target.arena, ref, this.#accessClock(target, nowMs));
  }

  #accessClock({ clockOfNewKeys, settings }: Target, nowMs: number): number {
    if (settings.usesLfu) {
      return this.#frequency < 0 ? clockOfNewKeys : lfuClock(nowMs, this.#frequency);
    }
    return this.#idleSeconds < 0 ? clockOfNewKeys : clockOfIdle(nowMs, this.#idleSeconds);
  }

  reset(): void {
    this.expires = false;
    this.isNoEvict = false;
    this.#idleSeconds = -1;
    this.#frequency = -1;
  }
}
