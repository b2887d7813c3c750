/**
 * Decompresses an RDB file that Valkey compressed as a whole: a prefix of 7 bytes, then one LZ4 or
 * Zstandard frame (docs/formats/rdb.md). Feed chunks to `input`, and call `next` for each block.
 *
 * Memory use is bounded by one block and the codec's window, whatever the frame declares.
 *
 * The codecs are loaded on first use.
 */
import { type Expansion, expansionRefusal } from '../rdb/expansion.ts';
import { type RdbError, report } from '../rdb/rdb-error.ts';
import { missing, RdbInput } from '../rdb/rdb-input.ts';
import { more, whole } from '../rdb/value-builder.ts';
import * as deferredLz4 from './lz4-frame.ts';
import * as deferredZstd from './zstd-frame.ts';

export interface FrameReader {
  /** The output of the last `step`, which may be empty. It is valid until the next `step`. */
  readonly block: Uint8Array;
  /** True once the frame's header has announced a checksum that covers the data. */
  readonly hasChecksum: boolean;
  /**
   * Reads the header, one block or the trailer. Returns `more`, `whole` (the frame has ended),
   * `missing` or `broken`. A call that returns `missing` changes nothing but the input position.
   */
  step(input: RdbInput): number;
}

const prefixBytes = 7;
const prefixVersion = 1;
const codecs = { lz4: 1, zstd: 2 } as const;
const rdbContents = 1;
const noBytes = new Uint8Array(0);

export class Decompressor {
  readonly input = new RdbInput();
  readonly #expansion: Expansion;
  #frame: FrameReader | undefined;
  #isDone = false;

  constructor(expansion: Expansion) {
    this.#expansion = expansion;
  }

  /** The output after `next` has returned 'block'. It is valid until the next call. */
  get block(): Uint8Array {
    return this.#frame?.block ?? noBytes;
  }

  get hasChecksum(): boolean {
    return this.#frame?.hasChecksum === true;
  }

  next(): 'block' | 'hungry' | 'done' | RdbError {
    if (this.#isDone) return 'done';
    const { input } = this;
    let outcome = input.isFilled ? (this.#frame?.step(input) ?? this.#prefix()) : missing;
    if (outcome === missing) {
      input.rewind();
      input.release();
      return 'hungry';
    }
    input.mark();
    if (outcome >= 0 && !this.#expansion.allows(this.block.length)) {
      outcome = input.refuse(expansionRefusal);
    }
    this.#isDone = outcome === whole;
    if (outcome >= 0) return 'block';
    if (!input.isRefused) return { kind: 'corrupt', lines: [report(input.position, input.reason)] };
    return { kind: 'refused', lines: [`Cannot load the compressed RDB file: ${input.reason}`] };
  }

  #prefix(): number {
    const { input } = this;
    if (input.skip(prefixBytes) < 0) return missing;
    const [version, codec, reserved, contents] = input.bytes.subarray(input.at - 4, input.at);
    if (version !== prefixVersion) return input.refuse(`prefix version ${version} is unknown`);
    if (reserved !== 0) return input.refuse(`prefix flags ${reserved} are unknown`);
    if (contents !== rdbContents) return input.refuse(`stream kind ${contents} is not an RDB file`);
    if (codec === codecs.lz4) this.#frame = new deferredLz4.Lz4Frame();
    else if (codec === codecs.zstd) this.#frame = new deferredZstd.ZstdFrame();
    else return input.refuse(`codec ${codec} is unknown`);
    return more;
  }
}
