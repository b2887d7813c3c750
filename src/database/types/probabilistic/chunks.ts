/**
 * The chunks of SCANDUMP and LOADCHUNK for Bloom and cuckoo filters. These commands identify each
 * chunk by a number, called its iterator. The first chunk is the header, and its iterator is 1. The
 * filter's data is stored in one or more byte arrays, called parts (layout.ts). The remaining
 * chunks cover these parts as one sequence of bytes. The iterator of such a chunk is its end offset
 * in that sequence, plus 1. A chunk never spans two parts.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { View } from '../../../storage/memory/view.ts';
import type { RequestOutput } from '../../persistence/aof/request-output.ts';
import type { TypeRewriter } from '../../persistence/type-codecs.ts';
import { pagesOf, partLength, partsOf } from './layout.ts';
import type { PartStore } from './store.ts';

export const headerIterator = 1;
const chunkBytesMax = 16 * 2 ** 20;

interface Position {
  readonly part: number;
  readonly at: number;
  /** The number of bytes from `at` to the end of the part. */
  readonly room: number;
}

function locate(view: View, root: number, offset: number): Position | undefined {
  let at = offset;
  for (const part of offset < 0 ? [] : partsOf(view, root)) {
    const length = partLength(view, root, part);
    if (at < length) return { part, at, room: length - at };
    at -= length;
  }
  return undefined;
}

/** Returns the chunk that follows `iterator`, or undefined at the end. */
export function chunkAfter(
  store: PartStore,
  root: number,
  iterator: number,
): Uint8Array | undefined {
  const found = locate(store.arena, root, iterator - 1);
  if (found === undefined) return undefined;
  return store.cursor.open(root, found.part).read(found.at, Math.min(found.room, chunkBytesMax));
}

export function replyChunk(reply: ReplyWriter, iterator: number, chunk?: Uint8Array): void {
  reply.array(2);
  reply.integer(iterator);
  if (chunk === undefined) reply.nullBulk();
  else reply.bulk(chunk, 0, chunk.length);
}

export function storeChunk(
  store: PartStore,
  root: number,
  { bytes, iterator }: { readonly bytes: Uint8Array; readonly iterator: number },
): 'stored' | 'outside' | 'tooLong' {
  const found = locate(store.arena, root, iterator - 1 - bytes.length);
  if (found === undefined) return 'outside';
  if (bytes.length > found.room) return 'tooLong';
  store.cursor.open(root, found.part).write(found.at, bytes);
  return 'stored';
}

/**
 * Writes a filter as LOADCHUNK commands for an AOF rewrite: one for the header, then one for each
 * page (up to 64 KiB of a part) that is not all zeros.
 */
export function chunkRewriter(
  view: View,
  output: RequestOutput,
  format: { readonly command: string; header(view: View, root: number): Uint8Array },
): TypeRewriter {
  function* chunksOf(root: number): Generator<readonly [number, Uint8Array] | undefined> {
    yield [headerIterator, format.header(view, root)];
    let iterator = headerIterator;
    for (const part of partsOf(view, root)) {
      for (const page of pagesOf(view, root, part)) {
        iterator += page.length;
        yield page.some((byte) => byte !== 0) ? [iterator, page] : undefined;
      }
    }
  }
  let chunks: ReturnType<typeof chunksOf>;
  return {
    begin(root) {
      chunks = chunksOf(root);
    },
    step(key) {
      const next = chunks.next();
      if (next.done === true) return true;
      if (next.value === undefined) return false;
      const [iterator, bytes] = next.value;
      output.head(4);
      output.text(format.command);
      output.element(key());
      output.text(String(iterator));
      output.bytes(bytes, 0, bytes.length);
      return false;
    },
  };
}

/** Reads the little-endian fields of a header. The caller must check the header's length first. */
export class HeaderReader {
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Reads an unsigned integer of `bytes` bytes. A value above 2^53 is rounded. */
  unsigned(bytes: number): number {
    let value = 0;
    for (let i = 0; i < bytes; i++) value += this.#view.getUint8(this.#at++) * 256 ** i;
    return value;
  }

  double(): number {
    this.#at += 8;
    return this.#view.getFloat64(this.#at - 8, true);
  }
}

export class HeaderWriter {
  readonly bytes: Uint8Array;
  #at = 0;

  constructor(length: number) {
    this.bytes = new Uint8Array(length);
  }

  unsigned(bytes: number, value: number): void {
    for (let i = 0; i < bytes; i++) this.bytes[this.#at++] = Math.floor(value / 256 ** i) % 256;
  }

  double(value: number): void {
    new DataView(this.bytes.buffer).setFloat64(this.#at, value, true);
    this.#at += 8;
  }
}
