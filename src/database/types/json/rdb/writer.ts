/**
 * Writes a JSON document as one RDB string. The string is normally JSON text (encoding version 3),
 * which every Redis 8 and valkey-json can read. A document that contains a float array (JSON.SET
 * ... FPHA) is written as CBOR (version 4), because JSON text cannot express the float format.
 */
import type { View } from '../../../../storage/memory/view.ts';
import type { ModuleOutput } from '../../../persistence/rdb/module-codec.ts';
import type { TypeWriter } from '../../../persistence/type-codecs.ts';
import { isTree, leafAt, linkedBlock, nextLink, treeWords } from '../layout.ts';
import { documentText } from '../serializer.ts';
import { reusedBytes, TextBuffer } from '../text-buffer.ts';
import { encodeCbor } from './cbor-writer.ts';

export class JsonWriter implements TypeWriter {
  readonly #view: View;
  readonly #output: ModuleOutput;
  readonly #text = new TextBuffer(reusedBytes);

  constructor(view: View, output: ModuleOutput) {
    this.#view = view;
    this.#output = output;
  }

  versionOf(root: number): number {
    return hasFloatArray(this.#view, root) ? 4 : 3;
  }

  begin(root: number): void {
    const text = documentText(this.#view, root, this.#text);
    const { bytes, end, start } = text.marks === 0 ? text : encodeCbor(text);
    this.#output.string(bytes, start, end);
  }

  step(): boolean {
    return true;
  }
}

function hasFloatArray(view: View, ref: number): boolean {
  if (!isTree(view, ref)) return false;
  if (view.i32(ref, treeWords.format) !== 0) return view.i32(ref, treeWords.count) > 0;
  for (let position = view.i32(ref, treeWords.leaves) - 1; position >= 0; position--) {
    const leaf = leafAt(view, ref, position);
    for (let at = nextLink(view, leaf, 0); at >= 0; at = nextLink(view, leaf, at + 1)) {
      if (hasFloatArray(view, linkedBlock(view, leaf, at))) return true;
    }
  }
  return false;
}
