/** The keys that `--only` and `--match` select. Key strings hold one character per byte. */
import { latin1Bytes } from '../../common/base/bytes.ts';
import { keySlot } from '../../common/base/crc16.ts';
import { globMatch } from '../../common/base/glob.ts';
import type { Options } from './options.ts';

type KeyOptions = Pick<Options, 'keys' | 'patterns'>;

export class KeySelection {
  readonly keys: ReadonlySet<string>;
  readonly #patterns: readonly Uint8Array[];
  readonly #matchesAll: boolean;

  private constructor({ keys, patterns }: KeyOptions) {
    this.keys = new Set(keys);
    this.#patterns = patterns.map(latin1Bytes);
    // As in KEYS and SCAN, `*` also matches the empty key.
    this.#matchesAll = patterns.includes('*');
  }

  /**
   * Returns undefined if neither `--only` nor `--match` is given. The whole data set is then
   * restored.
   */
  static of(options: KeyOptions): KeySelection | undefined {
    const isPartial = options.keys.length + options.patterns.length > 0;
    return isPartial ? new KeySelection(options) : undefined;
  }

  get hasPatterns(): boolean {
    return this.#patterns.length > 0;
  }

  has(key: string): boolean {
    if (this.#matchesAll || this.keys.has(key)) return true;
    const bytes = latin1Bytes(key);
    return this.#patterns.some((glob) =>
      globMatch(glob, 0, glob.length, bytes, 0, bytes.length, false),
    );
  }

  mayBeIn(slots: ReadonlySet<number>): boolean {
    return this.hasPatterns || [...this.keys].some((key) => slots.has(slotOf(key)));
  }
}

export function slotOf(key: string): number {
  return keySlot(latin1Bytes(key), 0, key.length);
}
