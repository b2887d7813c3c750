/** Implements the keyspace's generic value operations, such as copying and freeing, for JSON. */
import type { Digest } from '../../../common/base/digest.ts';
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import type { TypeStore } from '../../../storage/values/type-registry.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { JsonBuilder } from './builder.ts';
import { JsonEditor } from './editor.ts';
import { leafBytes, textBytesOf } from './layout.ts';
import { bytesOfValue, freeValue } from './leaves.ts';
import type { JsonHost } from './member-index.ts';
import { JsonNode } from './node.ts';
import { JsonParser } from './parser.ts';
import { relocateDocument } from './relocation.ts';
import { documentText } from './serializer.ts';
import type { JsonText } from './text.ts';
import { TextBuffer } from './text-buffer.ts';

export class JsonStore implements TypeStore {
  readonly host: JsonHost;
  readonly parser: JsonParser;
  readonly builder: JsonBuilder;

  constructor({ arena, hasher }: JsonHost) {
    this.host = { arena, hasher };
    this.parser = new JsonParser(hasher);
    this.builder = new JsonBuilder(this.host);
  }

  root(ref: number): JsonNode {
    return JsonNode.ofBlock(this.host, rootOf(this.host.arena, ref));
  }

  editor(ref: number): JsonEditor {
    return new JsonEditor(this.host, this.builder, ref);
  }

  /** A document has no element count, so this is the approximate number of its blocks. */
  length(ref: number): number {
    const { arena } = this.host;
    return Math.ceil(textBytesOf(arena, rootOf(arena, ref)) / leafBytes);
  }

  bytesUsed(ref: number): number {
    const { arena } = this.host;
    return bytesOfValue(arena, rootOf(arena, ref));
  }

  copy(ref: number): number {
    return this.builder.block(this.#text(ref));
  }

  freeSlice(ref: number, items: number): boolean {
    const { arena } = this.host;
    return freeValue(arena, rootOf(arena, ref), items) >= 0;
  }

  digest(ref: number, digest: Digest): void {
    const { bytes, end, start } = this.#text(ref);
    digest.mix(bytes, start, end);
  }

  defragment(root: Locator, mover: Relocator): Walk {
    return relocateDocument(mover, root);
  }

  #text(ref: number): JsonText {
    const { arena } = this.host;
    return documentText(arena, rootOf(arena, ref), new TextBuffer());
  }
}
